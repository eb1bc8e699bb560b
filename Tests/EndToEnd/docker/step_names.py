"""Steps of different Dockerfile stages have different names in the log: those that `weft explain` takes."""
import json
import re

from mesh_world import Mesh
from world import SHELL, busybox, image, werf

DOCKERFILE = SHELL.replace('FROM scratch', 'FROM scratch AS shell') + '''FROM shell AS tools
RUN echo said-$((1)) | tee /a
FROM shell
RUN echo said-$((2)) | tee /b
FROM shell
RUN echo said-$((3))
COPY --from=tools /a /a
COPY --from=2 /b /b
'''
NAMES = ['app/RUN1', 'app/RUN1.2', 'app/RUN1.3']


def project_of(world, dockerfile=DOCKERFILE, **more):
    return world.project({'Dockerfile': dockerfile, 'busybox': busybox(), 'werf.yaml': werf(image('app', **more))})


def speakers(run):
    return [re.search(rf'(\S+) +said-{number}$', run.all, re.M)[1] for number in (1, 2, 3)]


def test_in_output_errors_and_explanations(world):
    project = project_of(world)
    assert speakers(world.build(project)) == NAMES
    assert 'said-$((2))' in json.loads(world.weft(project, 'explain', NAMES[1], '--json').output)['text']
    project.write({'Dockerfile': DOCKERFILE.replace('tee /b', 'false')})
    project.commit()
    run = world.fails(project, 'build')
    assert NAMES[1] in run.errors, run


def test_staged_with_a_repeated_stage_name(world):
    dockerfile = DOCKERFILE.replace('FROM shell\n', 'FROM shell AS tools\n', 1).replace('--from=tools', '--from=1')
    run = world.build(project_of(world, dockerfile, staged=True))
    assert speakers(run) == ['app/stage/tools/RUN1', 'app/stage/tools/RUN1.2', 'app/RUN1']
    assert {stage['Name'] for stage in run.report['Images']['app/stage/tools']['Stages']} == {'RUN'}


def test_with_platforms(world):
    dockerfile = 'FROM scratch AS first\nCOPY busybox /a\nFROM scratch\nCOPY --from=first /a /b\n'
    run = world.build(project_of(world, dockerfile), '--platform=linux/amd64,linux/arm64')
    assert set(re.findall(r'app \[linux/(\w+)\]/(COPY\S+)', run.all)) == {
        (platform, name) for platform in ('amd64', 'arm64') for name in ('COPY1', 'COPY1.2')}, run


def test_on_a_mesh(world):
    mesh = Mesh(world, 'a')
    assert speakers(mesh.build(project_of(world))) == NAMES
    assert set(NAMES) <= set(mesh['a'].titles())
