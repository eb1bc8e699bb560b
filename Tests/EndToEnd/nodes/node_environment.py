"""`weft node --from-env` on plain hosts: the first node, pool tokens, new addresses, and workers that are gone."""
import shutil

from mesh_world import NET, built_by
from support.joined_hosts import SMALL, shop
from support.node_containers import Containers
from tiers import long


def test_a_worker_joins_once_and_keeps_its_name_at_a_new_address(world):
    hosts = Containers(world)
    hosts.refuses('a', 'needs exactly one of')
    hosts.refuses('a', '$WEFT_NODE_PEER_PORT: write 1 to 65535', INIT=1, PEER_PORT='x')
    hosts.extra.write_text('capacity: {slots: 0, reserve: 1MiB}\n')
    hosts.up('a', INIT='true')
    assert 'only for node tokens' in hosts.run('a', 'mesh', 'token', 'create', 'voter', '--pool').errors
    hosts.refuses('b', "the token is a client's", **hosts.joining('client'))
    pool = hosts.joining('node', '--pool')
    hosts.up('b', **pool)
    hosts.move('b', 99)
    hosts.extra.write_text(SMALL)
    hosts.up('b', NAME='another-host-name', **pool)
    hosts.wait_alive('b', 'b')

    hosts.wait_for_voters('a')
    repo = f'--repo={hosts.network.registry().host}/shop'
    run = world.build(shop(world), repo, '--insecure-registry', '--require-mesh', f'--mesh={hosts.directory("a")}/mesh.yaml')
    assert set(built_by(run)) == {'b'}, run
    assert pool['TOKEN'][-32:] not in hosts.log('a') + hosts.log('b')

    hosts.ok('a', 'mesh', 'token', 'revoke', '--all', WEFT_NODE_DIR=str(hosts.directory('a')))
    hosts.refuses('c', 'mistyped or was revoked', **pool)
    hosts.kill('b')
    hosts.up('b', **pool)
    hosts.move('b', 98)
    hosts.up('b', **pool)
    hosts.wait_alive('b', 'b')
    hosts.ok('a', 'ca', 'deny', 'b', '--dir', hosts.directory('a') / 'ca')
    hosts.move('b', 97)
    hosts.refuses('b', f'b has to join again, as its address is no longer {NET}.98', **pool)


@long
def test_a_gone_worker_is_forgotten_and_cannot_take_its_name_back(world):
    hosts = Containers(world)
    hosts.up('a', INIT=1)
    pool = hosts.joining('node', '--pool', '--forget-after=1s')
    hosts.up('kept', **hosts.joining('node'))
    hosts.up('b', **pool)
    hosts.wait_alive('b', 'b')
    hosts.kill('b', 'kept')
    hosts.wait_log('a', 'forgot a worker')
    assert {path.name for path in hosts.directory('a').glob('ca/nodes/*')} == {'a', 'kept'}

    # The restart drops the dead members, which gossip would keep for an hour.
    authority = (hosts.directory('a') / 'authority.pem').read_text()
    hosts.move('a', 99)
    pool['JOIN'] = hosts.addresses['a']
    hosts.launch('c', NAME='b', **pool)
    hosts.wait_log('c', 'retrying')
    hosts.up('a', INIT=1, NAME='another-host-name')
    hosts.wait_for_voters('a')
    assert (hosts.directory('a') / 'authority.pem').read_text() == authority
    hosts.wait_alive('b', 'c')
    hosts.up('b', **pool)
    hosts.wait_alive('b-2', 'b')

    hosts.up('kept', **pool)
    hosts.move('kept', 97)
    hosts.up('kept', INHERIT='false', **pool)
    hosts.wait_alive('kept-2', 'kept')
    assert 'administrators' not in (hosts.directory('kept') / 'node.yaml').read_text()

    hosts.ok('a', 'ca', 'deny', 'b-2', '--dir', hosts.directory('a') / 'ca')
    hosts.move('b', 98)
    hosts.refuses('b', '`b-2` is revoked', **pool)
    hosts.kill('a')
    shutil.rmtree(hosts.directory('a') / 'ca')
    hosts.refuses('a', 'has a ledger, but', INIT=1)
