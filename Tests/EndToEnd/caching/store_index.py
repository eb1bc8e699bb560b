"""The index of a store: its budget counts blocks, its order needs no clock, and its damage costs time and never an image."""
import subprocess

from cleanups import clean
from support.damage_world import Shop, serve
from support.docker_world import Builder
from support.remote_cache_world import ran
from support.step_runs import says
from support.store_index import INDEX_DAMAGES, shift_uses
from tiers import quick, slow
from world import SHELL, busybox, image, werf

MIB = 1 << 20
SMALL_FILES = 'for n in $(seq 250); do mkdir -p p$n/lib; echo $V | tee p$n/index.js > p$n/lib/a.js; done'


def disk_used(path):
    return int(subprocess.check_output(['du', '-sB1', path]).split()[0])


def builds_of(world, fill):
    """Returns a function that builds a version, and says whether its step ran."""
    builder = Builder(world)
    directory = builder.directory(f'ARG V\nRUN echo ran-fill; {fill}\n')
    return lambda version: 'fill' in ran(builder.build(directory, f'--build-arg=V={version}'))


@quick
def test_a_budget_holds_for_layers_of_small_files(world):
    build = builds_of(world, SMALL_FILES)
    for version in range(5):
        build(version)
    assert disk_used(world.store) > 20 * MIB
    clean(world, '--budget=14MiB')
    assert 7 * MIB < disk_used(world.store) <= 1.05 * 14 * MIB


@quick
def test_the_least_recently_used_goes_first_after_the_clock_was_set_back(world):
    build = builds_of(world, f'echo $V > /v; head -c {4 * MIB} /dev/urandom > /big')
    for version in ('used again', 'old'):
        build(version)
    shift_uses(world.store, 400 * 86_400)
    assert (build('used again'), build('new')) == (False, True)
    clean(world, f'--budget={(disk_used(world.store) - 2 * MIB) >> 10}KiB')
    assert [build(version) for version in ('used again', 'new', 'old')] == [False, False, True]


def test_a_damaged_index_loses_no_local_image(world):
    project = world.project({
        'busybox': busybox(), 'large': world.random.randbytes(2 * MIB), 'werf.yaml': werf(image('app')),
        'Dockerfile': SHELL + 'COPY large /\n' + says('made')})
    world.build(project)

    def contents():
        return world.weft(project, 'run', 'app', '--', 'md5sum', '/made', '/large').output

    first = contents()
    for name, damage in INDEX_DAMAGES.items():
        clean(world, '--dry-run')
        damage(world.store, world.random)
        clean(world, '--budget=0B')
        assert (ran(world.build(project)), contents()) == ('', first), name


@slow
def test_a_server_goes_on_when_its_index_is_damaged(world):
    server, client = serve(world)
    shop = Shop(world, client.registry)
    shop.build(client)
    for name, damage in INDEX_DAMAGES.items():
        damage(world.store, world.random)
        shop.build(client, says=name)
    INDEX_DAMAGES['remove'](world.store, None)
    shop.build(client)
    assert ran(shop.build(client)) == 'last'
    server.stop()
