"""`buildx history`, and what pipelines read after a build: the metadata file and the index."""
import json
import tarfile
from pathlib import Path

from mesh_world import CLIENT, Mesh
from services import wait_until
from support.blocked_steps import release_all, running
from support.buildx_mesh_world import NetworkServer
from support.buildx_world import both_ways, served
from support.docker_world import NEVER, SERIALS
from tiers import quick, slow

PROVENANCE = 'buildx.build.provenance'
PRINT = 'RUN echo line-$((6 * 7))\n'


def history(buildx, *words):
    run = buildx.docker('buildx', 'history', *words)
    assert run.code == 0, run
    return run


def listed(buildx):
    """Ref → status, the newest first."""
    rows = map(json.loads, history(buildx, 'ls', '--format=json').output.splitlines())
    return {row['ref'].rpartition('/')[2]: row['status'].lower() for row in rows}


def metadata(builder, directory, *flags, **options):
    path = builder.world.path(f'metadata-{next(SERIALS)}.json')
    builder.build(directory, f'--metadata-file={path}', *flags, **options)
    return json.loads(Path(path).read_text())


def ref_of(buildx, directory, *flags):
    return metadata(buildx, directory, *flags)['buildx.build.ref'].rpartition('/')[2]


def exported(buildx, ref):
    """All bytes of the bundle that docker/build-push-action makes."""
    path = buildx.world.path(f'{next(SERIALS)}.dockerbuild')
    history(buildx, 'export', '--finalize', '-o', path, ref)
    with tarfile.open(path) as bundle:
        return b''.join(bundle.extractfile(member).read() for member in bundle if member.isfile())


@quick
def test_builds_are_listed_inspected_printed_exported_and_removed(world):
    _, buildx = served(world)
    directory = buildx.directory(f'ARG TOKEN\n{PRINT}')
    first = ref_of(buildx, directory, '--build-arg=TOKEN=hunter2')
    second = ref_of(buildx, directory, '--build-arg=TOKEN=hunter2')
    buildx.fails(buildx.directory('RUN echo why-$((1 + 1)) && false\n'), says=['exit'])
    [failed, *others] = found = listed(buildx)
    assert others == [second, first] and list(found.values()) == ['error', 'completed', 'completed'], found

    records = [json.loads(history(buildx, 'inspect', '--format=json', ref).output) for ref in (first, second, failed)]
    assert [record['NumCachedSteps'] > 0 for record in records[:2]] == [False, True], records
    assert records[0]['Materials'][0]['URI'].startswith('pkg:docker/') and 'exit' in records[2]['Error']['Message'], records
    assert 'line-42' in history(buildx, 'logs', first).errors and 'why-2' in history(buildx, 'logs').errors
    bundle = exported(buildx, first)
    assert b'line-42' in bundle and b'resolvedDependencies' in bundle and b'hunter2' not in bundle
    history(buildx, 'rm', first)
    assert list(listed(buildx)) == [failed, second] and buildx.docker('buildx', 'history', 'inspect', first).code == 1


@slow
def test_a_running_build_is_followed_and_a_long_log_is_cut(world):
    _, buildx = served(world)
    directory = buildx.directory(f'{PRINT}RUN sleep 2086; seq 200000\n')
    build = buildx.start(directory, 'build', '.')
    wait_until(lambda: build.still(running(world, 'sleep 2086')), 'the step runs')
    [(ref, status)] = listed(buildx).items()
    assert status == json.loads(history(buildx, 'inspect', '--format=json').output)['Status'] == 'running'
    follower = buildx.start(directory, 'history', 'logs', ref)
    wait_until(lambda: follower.still('line-42' in follower.log), 'the log so far is printed')
    release_all(running(world, 'sleep 2086'))
    assert build.finish().code == 0 and follower.finish().code == 0
    assert [f' {number}\n' in follower.log for number in (1000, 100_000, 200_000)] == [True, False, True], follower.log[-600:]
    assert 'lines are missing' in follower.log, follower.log[:1500]


def test_each_caller_has_its_own_history_on_every_replica(world):
    mesh = Mesh(world, 'a', clients=dict.fromkeys([CLIENT, 'server', 'ann', 'bob'], 'default'))
    first, second = (NetworkServer(world, mesh, client='server', work=NEVER) for _ in range(2))
    ann, bob = first.caller('ann'), first.caller('bob')
    own = ref_of(ann, ann.directory(PRINT))
    other = ref_of(bob, bob.directory('RUN echo other\n'))
    stranger = NetworkServer(world, mesh, work=NEVER).caller('ann')
    ref_of(stranger, stranger.directory('RUN echo of another identity\n'))
    for caller in ann, second.caller('ann'):
        assert listed(caller) == {own: 'completed'}
        assert 'line-42' in history(caller, 'logs').errors and b'line-42' in exported(caller, own)
        for command in 'inspect', 'logs':
            assert 'no record found' in caller.docker('buildx', 'history', command, other).errors
    assert "can't be removed" in ann.docker('buildx', 'history', 'rm', own).errors


def test_the_metadata_file_has_provenance_and_the_index_the_order_of_platforms(world):
    platforms = ['linux/arm64', 'linux/amd64', 'linux/arm/v7', 'linux/386']
    buildx, command = both_ways(world)
    base, found = buildx.registry.manifest('base', '1')[1], []
    for builder in buildx, command:
        directory = builder.directory('ARG TOKEN\nCOPY Dockerfile /\n')
        provenance = metadata(builder, directory, '--build-arg=TOKEN=hunter2')[PROVENANCE]
        assert [f'sha256:{each["digest"]["sha256"]}' for each in provenance['materials']] == [base], provenance
        assert 'hunter2' not in str(provenance) and 'metadata' not in provenance
        found.append((provenance['buildType'], provenance['materials'], provenance['invocation']['configSource']))
        full = metadata(builder, directory, '--build-arg=TOKEN=hunter2', '--provenance=mode=max',
                        env={'BUILDX_METADATA_PROVENANCE': 'max'})
        assert {'buildConfig', 'metadata'} <= full[PROVENANCE].keys() and 'hunter2' in str(full)
        assert PROVENANCE not in metadata(builder, directory, env={'BUILDX_METADATA_PROVENANCE': 'disabled'})

        flags = [f'--platform={",".join(platforms)}', '--provenance=version=v0.2', '--push', '-t', builder.name('all')]
        keys = metadata(builder, builder.directory('FROM scratch\nCOPY Dockerfile /\n'), *flags).keys()
        assert {key for key in keys if key.startswith(PROVENANCE)} == {f'{PROVENANCE}/{each}' for each in platforms}
        entries = builder.registry.manifest('app', 'all')[0]['manifests']
        names = ['/'.join(filter(None, map(each['platform'].get, ('os', 'architecture', 'variant')))) for each in entries]
        assert names == platforms + ['unknown/unknown'] * len(platforms)
        [layer] = builder.registry.manifest('app', entries[-1]['digest'])[0]['layers']
        statement = json.loads(builder.registry.blob('app', layer['digest']))
        assert statement['predicateType'] == 'https://slsa.dev/provenance/v0.2' and 'invocation' in statement['predicate']
    assert found[0] == found[1]


def test_no_error_names_an_image_that_the_user_has_not_named(world):
    for builder in both_ways(world):
        for steps in f'FROM {builder.registry.host}/absent\n', 'FROM scratch\nCOPY --chmod=wrong Dockerfile /\n':
            directory = builder.directory(steps)
            errors = builder.fails(directory, says=[]).errors
            assert 'image image' not in errors and 'image context' not in errors, errors
        builder.fails(directory, '--platform=linux/arm64,linux/386', says=['linux/', ': Dockerfile:2'])
