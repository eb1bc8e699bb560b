"""rootless.tar.gz: the CA, the config and the store of a node that a user ran, and the two projects that it built."""
from record_docker import make_large_context
from record_store import make_project
from recording import pack
from support.changed_files_world import listed
from support.released_hosts import START_SECONDS_MAX, RootlessNode
from support.released_world import pushed
from support.rootless_user import FIRST_ID

NODE = '''name: a
store: store
tls:
  certificate: ca/nodes/a/a.pem
  key: ca/nodes/a/a.key
  authority: ca/authority.pem
peers:
  listen: {address}:5090
capacity:
  slots: 2
  memory: 1GiB
  reserve: 1MiB
log:
  level: debug
'''


def record_rootless(world, out, _):
    host, project, context = RootlessNode(world, 0), make_project(world), make_large_context(world)
    host.mesh.ca('init', f'--node=a={host.node.address}', '--client=me', '--voters=0', **host.clock)
    (host.home / 'node.yaml').write_text(NODE.format(address=host.node.address))
    host.user.own(host.home)
    host.start()
    recorded = {'image': pushed(world, context, host.registry, *host.flags, env=host.clock), 'export': host.exported(project)}
    assert host.node.stop(START_SECONDS_MAX) == 0, host.node.log[-2000:]
    store = host.home / 'store'
    assert store.stat().st_uid == FIRST_ID and listed(store), sorted(store.iterdir())
    pack(f'{out}/rootless.tar.gz', world.folder, 'shop', 'service', host.HOME)
    return {'rootless': recorded}
