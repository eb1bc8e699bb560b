"""Which node of a mesh runs the steps of a platform."""
import re

from images import files, sha256
from mesh_world import Mesh
from services import wait_until
from support.docker_world import NEVER
from support.multiarch import FOREIGN, HOST, MACHINE, index_entries
from support.platform_projects import shop, started
from tiers import long
from world import finish

BOTH = f'--platform={HOST},{FOREIGN}'


def steps(label):
    return {f'{label}/RUN1', f'{label}/RUN2'}


def assert_machine(registry, reference, platform):
    assert files(registry, 'shop', reference)['machine'][-1] == sha256(f'{MACHINE[platform]}\n'.encode())[7:]


def test_steps_go_to_the_native_node_and_are_emulated_when_it_is_killed(world):
    mesh = Mesh(world, 'ab', start=False)
    emulating, native = mesh['a'], mesh['b']
    native.settings = {'platforms': {'native': FOREIGN}}
    mesh.start()
    status = mesh.status()
    assert status['a']['platform'] == status['a']['nativePlatforms'][0] == HOST, status
    assert FOREIGN in status['a']['emulatedPlatforms'] and HOST in status['b']['emulatedPlatforms'], status
    assert (status['b']['platform'], status['b']['nativePlatforms']) == (FOREIGN, [FOREIGN]), status
    assert re.search(rf'^b .* {FOREIGN} +{HOST.removeprefix("linux/")},', mesh.weft('mesh', 'status').output, re.MULTILINE)

    project, registry, repo = shop(world, mesh)
    run = mesh.build(project, 'app', BOTH, *repo)
    assert started(native) == steps(f'app [{FOREIGN}]') and started(emulating) == steps(f'app [{HOST}]'), run
    entries = index_entries(registry, 'shop', run.report['Images']['app']['DockerTag'])
    for platform in HOST, FOREIGN:
        assert_machine(registry, entries[platform], platform)

    process = mesh.start_build(project, 'slow', f'--platform={FOREIGN}', *repo)
    wait_until(lambda: 'slow/RUN1' in started(native), 'the step has begun on the native node', 60)
    assert not started(emulating) & steps('slow')
    native.kill()
    run = finish(process)
    assert run.code == 0 and 'node b was lost' in run.all and steps('slow') <= started(emulating), run
    run = mesh.build(project, 'slow', f'--platform={FOREIGN}', *repo)
    assert_machine(registry, run.report['Images']['slow']['DockerTag'], FOREIGN)


@long
def test_configs_forbid_emulation(world):
    mesh = Mesh(world, 'a', platforms={'emulate': False})
    assert mesh.status()['a']['emulatedPlatforms'] == []
    project, registry, repo = shop(world, mesh)
    world.fails(project, 'build', 'app', BOTH, *repo, *mesh.flags(work=NEVER), says=[FOREIGN, 'qemu-user-static'])
    # With `work.here: auto` the client emulates what no node runs, and only that.
    run = mesh.build(project, 'app', BOTH, '--verify', *repo)
    assert started(mesh['a']) == steps(f'app [{HOST}]'), run
    assert_machine(registry, index_entries(registry, 'shop', run.report['Images']['app']['DockerTag'])[FOREIGN], FOREIGN)

    mesh.add('b').start()
    world.fails(project, 'build', 'web', f'--platform={FOREIGN}', *repo, *mesh.flags(work={'emulate': False}),
                says=[FOREIGN, 'work.emulate'])
    assert not started(mesh['b'])


@long
def test_a_node_does_not_start_with_a_platform_that_it_cannot_run(world):
    node = Mesh(world, 'a', start=False, platforms={'native': 'linux/wasm'})['a']
    node.start(waits=False)
    assert node.process.wait(30) == 1 and '`platforms.native` is linux/wasm' in node.log, node.log
