"""Whose writes to a cache mount a build on a mesh gets: secrets, revocations, and nodes that come back."""
import os

from mesh_world import CLIENT, Mesh
from services import wait_until
from support.cache_mount_world import RUN, SERIALS, build, only
from support.docker_world import on_nodes
from support.mesh_cache_world import RANDOM
from support.remote_cache_world import RegistryCache
from support.scope_world import FEATURE, FIX, SHOP, Tenants
from tiers import slow

APPEND = f'ARG WORD\n{RUN} echo $WORD >> /kept/list && cp /kept/list /list\n'
LOGIN = f'{RUN} --mount=type=secret,id=key cat /run/secrets/key >> /kept/list && echo >> /kept/list && touch /done\n'


def words(job, word, steps=APPEND, key=None):
    secret = ['--secret=id=key,env=KEY'] * bool(key)
    image = job.image(job.directory(steps), f'--build-arg=WORD={word}', *secret, env={'KEY': key or ''})
    return image['/list'].data.decode().split()


def deny(mesh, name):
    before = {node: node.log.count('revocation list updated') for node in mesh.nodes.values() if node.name != name}
    mesh.ca('deny', name, space=CLIENT)
    wait_until(lambda: all(node.log.count('revocation list updated') > count for node, count in before.items()),
               'the nodes have the list')


def test_what_a_step_with_a_secret_wrote_stays_with_its_client(world):
    tenants = Tenants(world, 'ab').start()
    client, mesh = tenants.client, tenants.mesh
    only(mesh, 'a')
    assert words(client('bob'), 'open') == ['open']
    assert words(client('ann'), 'ann1', LOGIN + APPEND, 'anns-key') == ['open', 'anns-key', 'ann1']
    assert words(client('bob'), 'bob1') == ['open', 'bob1']
    assert words(client('bob'), 'bob2', LOGIN + APPEND, 'bobs-key') == ['open', 'bob1', 'bobs-key', 'bob2']
    # The result of this step is a cache hit for Bob, so it must not have Ann's files either.
    assert words(client('ann'), 'ann2') == ['open', 'bob1', 'ann2']
    only(mesh, 'b')
    wait_until(lambda: 'cache mounts were handed over' in mesh['a'].log, 'the mounts have moved')
    assert words(client('ann'), 'ann3', LOGIN + APPEND, 'anns-key') == ['open', 'anns-key', 'ann3']
    assert words(client('bob'), 'bob3') == ['open', 'bob1', 'ann2', 'bob3']


def test_a_step_that_needs_the_writes_of_one_with_a_secret_is_personal_too(world):
    """`side` has no secret, and runs on the other stage's snapshot because the last step needs both."""
    client = Tenants(world).start().client
    steps = (f'FROM BASE AS login\n{LOGIN}FROM BASE AS side\nRUN sleep 1\n{APPEND}'
             f'FROM side\nCOPY --from=login /done /\n{RUN} cp /kept/list /list\n')
    assert words(client('ann'), 'side', steps, 'anns-key') == ['anns-key', 'side']
    assert words(client('bob'), 'side', f'RUN sleep 1\n{APPEND}') == ['side']


def test_no_build_gets_the_writes_of_a_revoked_client(world):
    tenants = Tenants(world).start()
    client = tenants.client
    assert [words(client(name), word)[-1] for name, word in (('bob', 'before'), ('ann', 'stolen'))] == ['before', 'stolen']
    assert words(client('bob'), 'after') == ['before', 'stolen', 'after']
    assert words(client('bob'), 'own', LOGIN + APPEND, 'key') == ['before', 'stolen', 'after', 'key', 'own']
    deny(tenants.mesh, 'ann')
    # Bob's own steps have read them, and are no cache hits.
    assert words(client('bob'), 'after') == ['before', 'after']
    assert words(client('bob'), 'own', LOGIN + APPEND, 'key') == ['before', 'after', 'key', 'own']


@slow
def test_no_build_gets_the_writes_of_a_revoked_node(world):
    mesh = Mesh(world, 'abc')
    builder = on_nodes(world, mesh, mesh.registry())
    only(mesh, 'c')
    assert words(builder.with_empty_store(), 'on-c') == ['on-c']
    only(mesh, 'a')
    wait_until(lambda: 'cache mounts were handed over' in mesh['c'].log, 'the mount has moved')
    assert words(builder.with_empty_store(), 'first') == ['on-c', 'first']
    deny(mesh, 'c')
    assert words(builder.with_empty_store(), 'second') == ['second']


@slow
def test_an_emptied_mount_and_a_refreshed_step_stay_so_when_a_node_returns(world):
    """Node b alone knows of both, and is gone when a builds again. Node v only carries the news."""
    mesh = Mesh(world, 'abv', start=False)
    mesh['v'].settings = {**mesh['v'].settings, 'capacity': {'slots': 0}}
    registry = mesh.registry()
    mesh.start()

    def job(*flags):
        builder = on_nodes(world, mesh, registry)
        directory = builder.directory(f'RUN {RANDOM} > /packages\n{APPEND}')
        image = build(builder, directory, f'--build-arg=WORD={next(SERIALS)}', *flags)[1]
        return image['/packages'].data, len(image['/list'].data.split())

    def switch(off, on):
        mesh[off].kill()
        if on:
            mesh[on].start()
        mesh.wait_for_members({name: 'alive' if node.is_running else 'dead' for name, node in mesh.nodes.items()})

    def knows(name):
        return os.path.exists(f'{mesh[name].store}/refreshes')

    switch('b', None)
    old, _ = job()
    assert job() == (old, 2)
    switch('a', 'b')
    new, count = job('--no-cache')
    assert new != old and count == 1
    wait_until(lambda: knows('v'), 'v has heard of it')
    switch('b', 'a')
    wait_until(lambda: knows('a'), 'a has heard of it')
    mesh['a'].kill()
    mesh['a'].start()
    again, count = job()
    assert again != old and count == 1
    assert job() == (again, 2)


def stored_bytes(cache):
    return sum(path.stat().st_size for path in cache.blob_paths())


LARGE = f'ARG WORD\n{RUN} [ -e /kept/large ] || head -c 3000000 /dev/urandom > /kept/large\n{APPEND}'


@slow
def test_a_review_uploads_only_what_it_added(world):
    tenants = Tenants(world)
    node, cache = tenants.mesh['a'], RegistryCache(tenants.mesh.registry())
    node.settings = {**node.settings, 'cache': {'repo': f'{cache.registry.host}/cache', 'plainHTTP': True}}
    tenants.start()
    sizes = []
    for tenant in SHOP, FIX, FEATURE:
        assert words(tenants.direct(tenant), tenant.ref, LARGE)[0] == 'main'
        # A node that stops finishes its writes.
        node.stop()
        node.start()
        sizes.append(stored_bytes(cache))
    assert sizes[0] > 3_000_000 and sizes[-1] - sizes[0] < 500_000, sizes
