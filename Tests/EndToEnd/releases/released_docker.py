"""A store in which a release ran `weft docker build` keeps its results, steps and cache mounts."""
from support.buildx_world import Buildx, Server
from support.docker_world import below
from support.image_contents import ImageReader
from support.released_world import DOCKER_RELEASES, for_each
from tiers import quick
from world import busybox

MOUNTS = '--mount=type=cache,target=/cache --mount=type=cache,id=named,target=/named,uid=7,mode=0750,sharing=locked'


def pushed(world, context, registry, *flags, **options):
    """What is recorded of the image that `weft docker build --push` makes of the context."""
    world.weft(context, 'docker', 'build', '--push', '-t', f'{registry.host}/app:1', *flags, '.', **options)
    return {'digest': registry.digests('app')['1'], 'layers': registry.config('app', '1')['rootfs']['diff_ids'],
            'stamp': ImageReader([]).from_registry(registry, 'app', '1')['/stamp'].data.hex()}


def assert_mounts_are_kept(world, context, registry, recorded, *flags, **options):
    """Builds one more step on the stored ones. The stored RUN wrote its random bytes into both cache mounts."""
    context.write({'busybox': busybox()})
    with open(f'{context.folder}/Dockerfile', 'a') as file:
        file.write(f'COPY --chmod=755 busybox /\nRUN {MOUNTS} ["/busybox", "cp", "-a", "/cache", "/named", "/data/"]\n')
    found = pushed(world, context, registry, *flags, **options)
    assert found['layers'][:-2] == recorded['layers'], found
    image, stamp = ImageReader([]).from_registry(registry, 'app', '1'), bytes.fromhex(recorded['stamp'])
    # Path → mode, owner, group and data.
    wanted = {'cache': ('0o755', 0, 0, b''), 'cache/stamp': ('0o640', 0, 0, stamp), 'cache/link': ('0o777', 0, 0, b'stamp'),
              'named': ('0o750', 7, 0, b''), 'named/stamp': ('0o640', 7, 8, stamp)}
    files = {path: entry[1:] for path, entry in below(image, '/data').items() if path.startswith(('cache', 'named'))}
    assert files == wanted, files


@for_each(DOCKER_RELEASES)
@quick
def an_unchanged_build_pushes_the_same_digest_and_a_new_step_finds_the_cache_mounts(world, release):
    context, registry = release.project(world, 'docker.tar.gz', 'service'), world.registry()
    recorded = release.expected('docker')
    assert (found := pushed(world, context, registry)) == recorded, found
    assert_mounts_are_kept(world, context, registry, recorded)


@for_each(DOCKER_RELEASES)
def a_server_on_the_store_runs_no_step(world, release):
    context, recorded = release.project(world, 'docker.tar.gz', 'service'), release.expected('docker')
    buildx = Buildx(world, Server(world, store=world.store).create)
    assert buildx.image(context)['/stamp'].data.hex() == recorded['stamp']
