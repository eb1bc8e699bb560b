"""Build checks and `--call`, through buildx and in `weft docker build`."""
import concurrent.futures
import json
import os
import re

from mesh_world import Mesh
from support.buildx_mesh_world import on_nodes
from support.buildx_world import Buildx, assert_refused, both_ways, served
from support.docker_world import STAMP, commands_run
from tiers import slow

FLAWED = 'FROM scratch AS unused\nENV OLD form\nFROM scratch as app\nENV DB_PASSWORD=plain\nCOPY Dockerfile *.log /\n'
DESCRIBED = '''# VERSION of the release
ARG VERSION=1
ARG UNUSED=2
# build compiles
FROM scratch AS build
ARG VERSION
RUN --mount=type=secret,id=npm,required --mount=type=ssh false
FROM build
'''


def findings(run):
    return [(each['ruleName'], each['location']['ranges'][0]['start']['line']) for each in json.loads(run.output)['warnings']]


@slow
def test_checks_warn_in_a_build_and_fail_it_on_request(world):
    built = [('FromAsCasing', 3), ('SecretsUsedInArgOrEnv', 4), ('CopyIgnoredFile', 5)]
    for builder in both_ways(world):
        directory = builder.directory(FLAWED, {'.dockerignore': '*.log\n'})
        run = builder.build(directory, '--platform=linux/amd64,linux/arm64')
        # Once when it is found, and once at the end.
        assert [run.errors.count(rule) for rule, _ in built] == [2] * 3 and 'Legacy' not in run.errors, run
        run = builder.run(directory, '--call=check,format=json')
        assert run.code == 1 and findings(run) == [('LegacyKeyValueFormat', 2), *built], run
        assert findings(builder.build(directory, '--call=check,format=json,ignorestatus=true', '--target=app')) == built
        run = builder.run(directory, '--check')
        assert run.code == 1 and 'Dockerfile:4' in run.output and 'DB_PASSWORD' in run.output, run

        directory.write({'Dockerfile': '# check=error=true\n' + FLAWED})
        builder.fails(directory, '--push', '-t', builder.name('1'), says=['Dockerfile:4', 'SecretsUsedInArgOrEnv'])
        builder.build(directory, '--build-arg=BUILDKIT_DOCKERFILE_CHECK=skip=all;error=true')
        directory.write({'Dockerfile': '# check=eror=true\nFROM scratch\n'})
        assert 'eror=true' in builder.build(directory).errors
        builder.fails(directory, '--check', says=['eror=true'])

        builder.build(builder.directory('ENV PATH=$PATH:/x\nRUN false\n'), '--check', '--push', '-t', builder.name('1'))
        assert builder.registry.tags('app') == []
        for steps, says in ('COPPY a b\n', 'Dockerfile:2'), ('EXPOSE x\n', 'Dockerfile:2'), ('FROM BASE-absent\n', '1-absent'):
            builder.fails(builder.directory(steps), '--check', says=[says])


def test_targets_and_outline(world):
    for builder in both_ways(world):
        directory = builder.directory('', {'Dockerfile': DESCRIBED})
        assert builder.build(directory, '--call=targets').output.split()[2:] == ['build', 'compiles', '(default)']
        assert 'VERSION 1 of the release' in ' '.join(builder.build(directory, '--call=outline').output.split())
        outline = json.loads(builder.build(directory, '--call=outline,format=json', '--target=build').output)
        assert (outline['name'], outline['description']) == ('build', 'compiles'), outline
        assert [(each['name'], each.get('required')) for kind in ('args', 'secrets', 'ssh') for each in outline[kind]] == [
            ('VERSION', None), ('npm', True), ('default', None)], outline
        builder.fails(directory, '--call=other', says=['--call=other', 'plan'])


def reasons(plan):
    return [step.get('reason', step['action']) for platform in plan['platforms'] for step in platform['steps']]


@slow
def test_a_plan_tells_what_the_build_then_runs(world):
    steps = (f'FROM BASE AS build\nCOPY lock /\n{STAMP}COPY src /src\nRUN cp /src/main /app\n'
             'FROM scratch\nCOPY --from=build /app /\n')
    for builder in both_ways(world):
        directory = builder.directory(steps, {'lock': '', 'src/main': 'one', 'notes': ''})

        def plan(*flags, builder=builder, directory=directory):
            return json.loads(builder.build(directory, '--call=plan,format=json', '-o', '../out', *flags).output)

        cold = plan()
        assert reasons(cold) == ['not-cached'] + ['input'] * 4 and not cold['cached'] and plan() == cold, cold
        assert not os.path.exists(world.path('out/app'))
        builder.build(directory)
        directory.write({'notes': 'changed'})
        warm = plan()
        assert reasons(warm) == ['cached'] * 5 and warm['cached'], warm
        assert warm['platforms'][0]['key'] == cold['platforms'][0]['key']
        assert plan('--label=a=b')['platforms'][0]['key'] != warm['platforms'][0]['key']
        assert reasons(plan('--no-cache')) == ['no-cache'] * 5

        directory.write({'Dockerfile': builder.dockerfile(steps + 'CMD ["app"]\n')})
        assert plan()['cached'] and plan()['platforms'][0]['key'] != warm['platforms'][0]['key']
        directory.write({'src/main': 'other'})
        assert reasons(plan()) == ['cached', 'cached', 'not-cached', 'input', 'input']
        text = ' '.join(builder.build(directory, '--call=plan').output.split())
        assert '3 of 5 steps would run' in text and 'run [build 5/5] RUN cp /src/main /app needs [build 4/5]' in text, text

        directory.write({'Dockerfile': 'FROM scratch\nCOPY lock /\nCOPY --link src /src\n'})
        builder.build(directory)
        directory.write({'lock': 'changed'})
        assert reasons(plan()) == ['not-cached', 'cached']
        assert re.search(r'cached step \[2/2]|\[2/2].*\n#\d+ CACHED', builder.build(directory).errors)


TARGETS = {'base': ('ENV HOME=/home\nCOPY shared /\n' + STAMP, None), 'alias': ('FROM parent\n', 'base'),
           'api': ('FROM parent\nCOPY api $HOME/\n' + STAMP, 'alias'), 'web': ('COPY web /\n' + STAMP, None)}


def monorepo(buildx, **changes):
    directory = buildx.bake_directory(TARGETS)
    directory.write({'shared': '', 'api': '', 'web': '', **changes})
    return directory


@slow
def test_fresh_jobs_learn_from_the_mesh_which_targets_a_commit_affects(world):
    mesh = Mesh(world, 'ab')
    registry = mesh.registry()
    first, *jobs = (Buildx(world, on_nodes(world, mesh).create, registry) for _ in range(4))

    def affected(buildx, changes):
        run = buildx.docker('buildx', 'bake', '--call=plan,format=json', directory=monorepo(buildx, **changes))
        assert run.code == 0, run
        plans = {name: target['plan'] for name, target in json.loads(run.output)['target'].items()}
        return {name: reasons(plan)[:1] for name, plan in plans.items() if not plan['cached']}

    assert set(affected(first, {})) == set(TARGETS) and not commands_run(mesh)
    run = first.docker('buildx', 'bake', directory=monorepo(first))
    assert run.code == 0 and len(commands_run(mesh)) == 3, run
    with concurrent.futures.ThreadPoolExecutor() as pool:
        found = list(pool.map(affected, jobs, [{}, {'api': 'new'}, {'shared': 'new'}]))
    assert found == [{}, {'api': ['not-cached']}, {'base': ['not-cached'], 'alias': [], 'api': ['linked-target']}], found
    assert len(commands_run(mesh)) == 3


@slow
def test_linked_targets_are_checked_with_their_variables_and_never_built_on_an_answer(world):
    _, buildx = served(world)
    directory = monorepo(buildx)
    for call in 'check', 'outline', 'targets', 'plan':
        run = buildx.docker('buildx', 'bake', f'--call={call}', 'api', directory=directory)
        assert run.code == 0, run
        run = buildx.docker('buildx', 'bake', f'--set=base.call={call}', '--push', 'api', directory=directory)
        assert_refused(run, 'another `call`')
    assert buildx.registry.tags('app') == []
