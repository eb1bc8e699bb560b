"""Blobs of a store that are gone, empty, or filled with zeros: no build fails, and no output or cache gets their bytes."""
from pathlib import Path

from damage_world import NUMBERS, OUTPUTS, Jobs, Shop, WerfClient, empty, files_of_output, stored, zero
from docker_world import Builder
from mesh_world import Mesh
from remote_cache_world import UNWRITABLE, both_kinds, ran
from tiers import slow


@slow
def test_an_output_of_damaged_blobs(world):
    builder = Builder(world)
    shop = Shop(world, builder.registry, is_whole=True)
    files_of_output(world, builder, shop.project, 'oci')
    for damage in empty, Path.unlink, zero:
        for kind in OUTPUTS:
            for path in stored(world.store, 'blobs/sha256/*'):
                damage(path)
            assert files_of_output(world, builder, shop.project, kind) == [NUMBERS] * 2, (kind, damage.__name__)


@slow
def test_a_remote_cache_gets_no_damaged_blob(world):
    builder = Builder(world)
    shop = Shop(world, builder.registry, is_whole=True)
    shop.build(builder)
    for cache in both_kinds(world):
        for path in stored(world.store, 'blobs/sha256/*'):
            zero(path)
        run = builder.build(shop.project, cache.write, '-o', 'type=cacheonly')
        assert UNWRITABLE not in run.all, run
        cache.check_format()
        assert ran(shop.build(builder.with_empty_store(), cache.read)) == 'last'


@slow
def test_lost_and_empty_blobs_of_local_images(world):
    """Their manifests and configs are blobs, and an export needs those of the base."""
    client = WerfClient(world, has_repo=False)
    check_blobs(Shop(world, client.registry, is_whole=True, staged=True), client, world.store, (Path.unlink, empty))


@slow
def test_damaged_blobs_on_a_node(world):
    """The files of contexts are blobs there."""
    mesh = Mesh(world, 'a')
    jobs = Jobs(world, mesh)
    check_blobs(Shop(world, jobs.registry, start='--mount=source=serial,target=/in'), jobs, mesh['a'].store)


def check_blobs(shop, client, store, damages=(Path.unlink, empty, zero)):
    shop.build(client)
    for damage in damages:
        for is_edited in False, True:
            for path in stored(store, 'blobs/sha256/*'):
                damage(path)
            if is_edited:
                shop.edit()
            shop.build(client, says=f'blobs: {damage.__name__}')
