"""remote-cache.tar.gz: a context, and what `--cache-to` wrote to a registry and to a directory.

caching-mesh.tar.gz: a node's CA, config and fingerprints, the registry of its `cache.repo`, and the two contexts that it built.
"""
import shutil
from pathlib import Path

from record_ca import LOGIN
from record_changed_files import STAMP
from record_docker import make_context
from recording import pack, past_clock, program
from support.mesh_cache_world import WAIT_SECONDS_MAX
from support.released_hosts import BUILD_FLAGS, CachingMesh
from support.released_world import FixtureRegistry, pushed
from support.remote_cache_world import LocalCache, RegistryCache
from support.store_index import query, records

NODE = '''name: a
store: node-store
tls:
  certificate: ca/nodes/a/a.pem
  key: ca/nodes/a/a.key
  authority: ca/authority.pem
  authorityKey: ca/authority.key
peers:
  listen: {address}:5090
capacity:
  slots: 2
  memory: 1GiB
  reserve: 1MiB
classes:
  - name: default
  - name: release
    publish: ['**']
cache:
  repo: {registry}/cache
  plainHTTP: true
'''
# Without the image's repository, only the cache has the layers.
WITHOUT_IMAGE = ['repositories/app']


def assert_steps_and_mounts(cache):
    """Returns the text of the cache's segments."""
    text = '\n'.join(cache.text(manifest) for manifest in cache.segments().values())
    assert text.count('\nstep ') >= 4 and text.count('\nmount ') == 2 and '\n blob ' in text, text
    return text


def record_remote_cache(world, out, _):
    context, registry = make_context(world), FixtureRegistry(world)
    caches = RegistryCache(registry), LocalCache(world.path('cache'))
    recorded = pushed(world, context, registry, *[cache.write for cache in caches], env=past_clock(world))
    for cache in caches:
        assert_steps_and_mounts(cache)
    pack(f'{out}/remote-cache.tar.gz', world.folder, 'service', 'cache', registry.DATA, without=WITHOUT_IMAGE)
    return {'remote cache': recorded}


def make_checkout(world):
    project = world.project({
        'Dockerfile': 'FROM scratch\nCOPY --chmod=755 tool /\nCOPY src /src\nARG KEPT=kept\nARG EDITED\nRUN ["/tool"]\n',
        'tool': program(world, STAMP), 'src/kept': 'kept\n', 'src/edited': 'one\n'})
    # The remote identifies the image on every host.
    project.git('remote', 'add', 'origin', 'https://git.test/shop.git')
    shutil.rmtree(f'{project.folder}/.git/hooks', ignore_errors=True)
    return project


def record_caching_mesh(world, out, _):
    team = CachingMesh(world, 0)
    team.mesh.ca('init', f'--node=a={team.node.address}', '--voters=0', **team.clock)
    Path(world.path('node.yaml')).write_text(NODE.format(address=team.node.address, registry=team.registry.host) + LOGIN)
    Path(world.path('issuer-token')).write_text('token\n')
    team.start()
    recorded = pushed(world, make_context(world), team.registry, *BUILD_FLAGS, env=team.job())
    team.build(make_checkout(world), '--build-arg=EDITED=one')
    # A node finishes its writes to the cache before it stops.
    assert team.node.stop(WAIT_SECONDS_MAX) == 0, team.node.log[-2000:]
    store, text = world.path('node-store'), assert_steps_and_mounts(RegistryCache(team.registry))
    assert text.count('\n seal ') == text.count('\nstep ') + text.count('\nmount '), text
    assert any(b'src/edited' in body for body in records(store, 'mesh-fingerprints')), 'no fingerprint'
    # The steps must come from the remote cache.
    query(store, 'DELETE FROM steps')
    pack(f'{out}/caching-mesh.tar.gz', world.folder, 'service', 'shop', 'ca', 'node.yaml', 'issuer-token', 'node-store/index',
         'node-store/store-version', FixtureRegistry.DATA, without=WITHOUT_IMAGE)
    return {'caching mesh': recorded}
