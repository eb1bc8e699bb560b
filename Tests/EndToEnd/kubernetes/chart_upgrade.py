"""`helm upgrade` takes a mesh from the last release's chart and program to the present ones (ChartOperation.md)."""
import json
import re
from pathlib import Path

from images import HandMade, entry, files, tar
from mesh_world import built_by
from support import released_world as released
from support.chart_bakes import Caller
from support.debian_package import bootstrap
from support.docker_world import SERIALS
from support.kubelet_world import need_kubernetes
from support.programs import output
from support.running_release import VOTERS, RunningRelease
from support.thin_world import small
from tiers import host_network, very_long
from workers import leave_host_network

CHART = 'cluster-config/chart'
WAIT = '--wait', '--timeout=8m'
MOUNT = '--mount=type=cache,target=/cache'
# The image of a node has these. Only a release build can be packaged, so the test adds the program itself.
PACKAGES = ('bash-static,ca-certificates,crun,etcd-server,git,libarchive13,libcurl4,libdeflate0,libisal2,libyaml-0-2,mount,'
            'libsqlite3-0,netbase,nftables,slirp4netns,tini')
CONFIG = {'Env': ['PATH=/usr/sbin:/usr/bin:/sbin:/bin', 'LANG=C.UTF-8'], 'Entrypoint': ['tini', '--'],
          'Cmd': ['weft', 'node', '--from-env']}


def program_layer(program):
    """A debug build also needs Swift's shared libraries."""
    libraries = [path for path in re.findall(r'=> (/\S+)', output('ldd', program)) if '/swift/' in path]
    sources = {'usr/bin/weft': program} | {f'usr/lib/{Path(path).name}': path for path in libraries}
    return tar([entry(name, Path(path).read_bytes(), 0o755) for name, path in sources.items()])


def push_images(world, registry, *programs):
    debian = Path(bootstrap(world.path('debian.tar'), '--variant=essential', f'--include={PACKAGES}')).read_bytes()
    return [HandMade([debian, program_layer(program)], CONFIG).push(registry, 'weft/node', str(number))
            for number, program in enumerate(programs)]


def build(release, project, repo):
    """Builds as a CI job with an empty store. Returns the run, with the `tag` of its image."""
    world, address = release.world, release.get('services/weft')['spec']['clusterIP']
    variables = {'WEFT_MESH': '', 'WEFT_MESH_IDENTITY': release.secret('ci')['identity'], 'WEFT_MESH_JOIN': f'{address}:5090'}
    run = world.build(project, '--require-mesh', '--insecure-registry', f'--repo={release.registry_host}/{repo}', env=variables,
                      store=world.path(f'store-{next(SERIALS)}'))
    run.tag = run.report['Images']['app']['DockerTag']
    return run


def asked(release, *words):
    return json.loads(release.on_voter('weft', 'mesh', *words, '--json'))


def lasting_state(release):
    return {'ca': release.secret('ca'), 'policy': release.on_voter('weft', 'mesh', 'policy', 'show'),
            'records': asked(release, 'ledger', 'show', f'{release.registry_host}/shop')}


def versions(release):
    """Node → version."""
    return {row['name']: row['version'] for row in asked(release, 'status') if row['state'] == 'alive'}


@very_long
@host_network
def test_the_upgrade_completes_and_keeps_the_ledger_and_the_cache_hits(world):
    need_kubernetes()
    old, registry = released.released_binary(), world.registry()
    old_image, new_image = push_images(world, registry, old, world.program)
    registry.stop()
    leave_host_network()
    registry.start()
    released.RELEASES[-1].check_out(world.path('released'), CHART)

    release = RunningRelease(world, registry)
    # A worker's store goes with its pod, and no worker of another version takes its steps.
    release.values |= {'image': old_image, 'cache': {'repo': f'{release.registry_host}/cache', 'plainHTTP': True}}
    release.values['workers']['replicas'] = release.values['buildx']['replicas'] = 1
    release.apply(chart=world.path('released', CHART))
    caller = Caller(release)
    release.settle()
    project = small(world, f'RUN {MOUNT} cat /proc/sys/kernel/random/uuid >/stamp && cp /stamp /cache/\n')
    with released.running(world, old):
        first = build(release, project, 'shop')
        assert set(versions(release).values()) == {f'weft-{released.version(world)}'}
    before = lasting_state(release)
    assert [(row['stage'], row['state']) for row in before['records']] == [(first.tag, 'tagged')], before['records']

    release.values['image'] = new_image
    release.apply(*WAIT)
    # This also fails if a container has restarted, as a new worker would that gave up on the old voters.
    release.settle()
    workers = release.pods('worker')
    assert (found := versions(release)) == dict.fromkeys([*VOTERS, *workers], f'weft-{released.version(world)}'), found
    assert released.cut_to(lasting_state(release), before) == before, 'the CA, the policy or the ledger has changed'
    again = build(release, project, 'shop')
    assert again.tag == first.tag and not any(built_by(again).values()), again

    with open(f'{project.folder}/Dockerfile', 'a') as file:
        file.write(f'RUN {MOUNT} cp /cache/stamp /seen\n')
    project.commit()
    run = build(release, project, 'afterwards')
    assert {name: count for name, count in built_by(run).items() if count} == dict.fromkeys(workers, 1), run
    stamp, image = files(registry, 'shop', first.tag)['stamp'][-1], files(registry, 'afterwards', run.tag)
    assert image['stamp'][-1] == image['seen'][-1] == stamp, run
    caller.connect()
    caller.bake().succeeds()
    # Workers that are killed would leave the empty cgroups of their steps.
    release.uninstall()
