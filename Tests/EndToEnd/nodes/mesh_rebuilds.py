"""Why did it rebuild? Each build has an empty store, so only the mesh knows the one before it."""
import json
import os
from pathlib import Path

from images import push_shell
from mesh_world import CLIENT, Mesh
from support import buildx_mesh_world, docker_world
from support.buildx_world import Buildx
from support.docker_world import NEVER, SERIALS, build_at_once
from support.recorded_builds import builds, causes
from support.store_index import records
from tiers import slow
from world import busybox, image, need, werf

STEPS = 'COPY src /src\nARG TOKEN\nRUN echo one > /one\nRUN echo two > /two\n'
FILES = {'src/kept': '1', 'src/edited': '1', 'src/gone': '1'}


def recorded(mesh):
    reasons = [stage.get('missReason') or '' for stage in builds(mesh, builds(mesh)[0]['id'])['stages']]
    return sorted(reason.partition(': ')[2] for reason in reasons if reason.startswith('changed since '))


def checkout(builder, origin, files):
    project = builder.world.project({'Dockerfile': builder.dockerfile(STEPS), **files}, folder=f'job-{next(SERIALS)}')
    project.git('remote', 'add', 'origin', origin)
    return project


def test_another_server_names_files_and_arguments(world):
    mesh = Mesh(world, 'a')
    registry = mesh.registry()
    first, second = [Buildx(world, buildx_mesh_world.on_nodes(world, mesh).create, registry) for _ in range(2)]
    old = checkout(first, 'https://git.test/shop.git', FILES)
    assert causes(first.build(old, '--build-arg=TOKEN=hunter22')) == {}
    assert causes(first.build(checkout(first, 'https://git.test/blog.git', {'src/post': '1'}))) == {}
    new = checkout(second, 'git@git.test:shop', {'src/kept': '1', 'src/edited': '2', 'src/new': '1'})
    files = 'file src/edited, file src/gone (removed), file src/new (added)'
    assert files in second.build(new, '--call=plan').output
    run = second.build(new, '--build-arg=TOKEN=hunter33')
    assert causes(run) == {'[2/4]': files, '[3/4]': 'argument TOKEN'}, run
    assert f'changed since {old.git("rev-parse", "HEAD")[:8]}: ' in run.errors, run
    assert recorded(mesh) == ['argument TOKEN', files]
    stored = b''.join([*(path.read_bytes() for path in Path(mesh['a'].store, 'builds').iterdir()),
                       *records(mesh['a'].store, 'mesh-fingerprints')])
    assert b'src/kept' in stored and b'hunter' not in stored

    new.write({'src/kept': '2'})
    run = docker_world.on_nodes(world, mesh, registry).build(new, '--build-arg=TOKEN=hunter33', '-f', 'Dockerfile')
    assert causes(run) == {'[2/4]': 'file src/kept'}, run


@slow
def test_docker_build_names_bases_and_instructions(world):
    mesh = Mesh(world, 'ab', clients={CLIENT: 'default', 'guest': 'pr'}, classes=[{'name': 'default'}, {'name': 'pr'}])
    builder = docker_world.on_nodes(world, mesh, mesh.registry())
    steps = f'FROM BASE AS build\n{STEPS}FROM scratch\nARG TO\nCOPY --link src/kept /$TO\nCOPY --from=build /two /\n'
    directory = builder.directory(steps, FILES)

    def build(*flags, **config):
        job = builder.with_empty_store()
        job.flags = [*mesh.flags(work=NEVER, **config), '--insecure-registry']
        return causes(job.attempt(directory, *flags)[0])

    assert build() == {}
    push_shell(builder.registry, busybox() + b'\0')
    assert build() == {'[build 2/4]': f'base image {builder.base}'}
    assert list(build('--build-arg=TO=there').values()) == ['argument TO (added), destination, flags']
    os.chmod(directory.path('src/edited'), 0o700)
    assert build() == {'[build 2/4]': 'file src/edited'}
    directory.write({'Dockerfile': builder.dockerfile(steps.replace('echo one', 'false'))})
    assert build() == {'[build 3/4]': 'instruction'} and recorded(mesh) == ['instruction']
    assert build('--no-cache') == build(record=False) == build(client='guest', **{'class': 'pr'}) == {}

    jobs = [(builder.with_empty_store(), builder.directory(steps, {**FILES, f'src/{name}': '1'})) for name in 'xyz']
    for name, (run, _) in zip('xyz', build_at_once(jobs), strict=True):
        assert f'file src/{name} (added)' in causes(run)['[build 2/4]'], run


@slow
def test_build_and_explain_name_the_files_of_each_kind_of_image(world):
    need('bash-static')
    mesh = Mesh(world, 'a')
    registry = mesh.registry()
    base = push_shell(registry, busybox())
    stapel = f'image: stapel\nfrom: {base}\ngit: [{{add: /src, to: /src, stageDependencies: {{install: [edited]}}}}]\n'
    config = werf(image('app'), image('staged', 'Staged', staged=True), stapel + 'shell: {install: [echo > /one]}')
    project = world.project({'werf.yaml': config, 'Dockerfile': f'FROM {base}\n{STEPS}',
                             'Staged': f'FROM {base}\nCOPY src /other\nRUN echo > /one\n', **FILES})

    def weft(*words):
        return world.weft(project, *words, *mesh.flags(work=NEVER), f'--repo={registry.host}/shop', '--insecure-registry',
                          store=world.path(f'store-{next(SERIALS)}'))

    assert causes(weft('build')) == {}
    for name, stage in ('src/edited', 'stapel/install'), ('src/kept', 'stapel/gitLatestPatch'):
        cause = f'changed since {project.git("rev-parse", "HEAD")[:8]}: file {name}'
        project.write({name: '2'})
        project.commit()
        assert f'app/COPY1: {cause}' in weft('explain', 'app').output
        assert json.loads(weft('explain', stage, '--json').output)['meshCauses'] == [{'stage': stage, 'cause': cause}]
        run = weft('build')
        assert causes(run) == dict.fromkeys(['app/COPY1', 'staged/COPY1', stage], f'file {name}'), run
        assert recorded(mesh) == [f'file {name}'] * 3
    project.write({'Dockerfile': f'FROM {base}\n{STEPS}CMD ["true"]\n'})
    project.commit()
    assert causes(weft('build')) == {'app/dockerfile': 'image config'}
