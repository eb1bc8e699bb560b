"""joined.tar.gz: the directories of a first node, a joined node and a joined client, after a build."""
import signal

from mesh_world import built_by
from record_store import make_project
from recording import pack_hosts
from support import released_world as released
from support.released_hosts import JoinedHosts

# `--store` would put an absolute path into the config.
STORE = 'store: store\n'


def join(hosts):
    """Sets up a, b and me. Returns the command with which the client joined."""
    registry = f"registry: {{listen: '{hosts.registry}', push: [{{repos: [shop], who: ['class:default']}}]}}\n"
    voter, _ = hosts.init(extra=STORE + registry)
    client = hosts.token('client', '--ttl=7d')
    hosts.ok('b', *voter, *hosts.flags('b', STORE))
    hosts.ok('me', *client, '--name=me', '--dir', hosts.directory('me'))
    return client


def record_joined(world, out, _):
    hosts, project = JoinedHosts(world, 0), make_project(world)
    client = join(hosts)
    hosts.leave_work_to_b()
    run = hosts.build(project)
    assert {name for name, count in built_by(run).items() if count} == {'b'}, run
    recorded = {'tag': run.report['Images']['unstaged']['DockerTag'], 'export': hosts.exported(project),
                'publications': released.publications(hosts), 'used token': client,
                'unused token': hosts.token('client', '--ttl=7d')}
    # Killed, so that no results are handed over, and the stores are as after a crash.
    for host in 'ab':
        hosts.end(host, signal.SIGKILL)
    pack_hosts(f'{out}/joined.tar.gz', world, 'shop')
    return {'joined': recorded}
