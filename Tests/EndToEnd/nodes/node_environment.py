"""`weft node --from-env` on plain hosts: the first node, pool tokens, new addresses, and workers that are gone."""
import json
import shutil
import signal
import subprocess
from pathlib import Path

from mesh_world import NET, built_by, ip
from services import wait_until
from tiers import long

from nodes.mesh_join import SMALL, Hosts, shop

SECONDS_MAX = 90


class Containers(Hosts):
    """Each node runs in the foreground, and is started the same way every time."""

    def __init__(self, world):
        super().__init__(world)
        self.processes, self.extra = {}, Path(world.path('extra.yaml'))
        self.extra.write_text(SMALL)

    def launch(self, host, prefix=(), program=None, environment=None, **variables):
        if host not in self.addresses:
            self.addresses[host] = self.network.plug(host)
        directory = self.directory(host)
        directory.mkdir(parents=True, exist_ok=True)
        self.directories.append(directory)
        variables = {'NAME': host, 'DIR': directory, 'STORE': directory / 'store', 'EXTRA_CONFIG': self.extra, **variables}
        environment = {**{f'WEFT_NODE_{name}': str(value) for name, value in variables.items()}, **(environment or {})}
        with open(directory / 'node.log', 'w') as log:
            self.processes[host] = subprocess.Popen(
                [*self.network.inside(host), *prefix, program or self.world.program, 'node', '--from-env'], cwd='/',
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=self.network.environment(**environment))
        self.network.started.append(self.processes[host].pid)
        (directory / 'node.pid').write_text(str(self.processes[host].pid))

    def wait_log(self, host, text):
        wait_until(lambda: text in self.log(host) or self.processes[host].poll() is not None, f'{host}: {text}', SECONDS_MAX)
        assert text in self.log(host), self.log(host)

    def up(self, host, **variables):
        self.launch(host, **variables)
        self.wait_log(host, 'is up')

    def refuses(self, host, says, **variables):
        self.launch(host, **variables)
        assert self.processes[host].wait(SECONDS_MAX) == 1 and says in self.log(host), self.log(host)

    def kill(self, *hosts):
        for host in hosts:
            self.end(host, signal.SIGKILL)
            self.processes[host].wait()

    def move(self, host, number):
        self.kill(host)
        self.addresses[host], space = f'{NET}.{number}', self.network.space(host)
        ip('-n', space, 'addr', 'flush', 'dev', 'eth0')
        ip('-n', space, 'addr', 'add', f'{self.addresses[host]}/24', 'dev', 'eth0')
        ip('-n', space, 'route', 'add', 'default', 'via', f'{NET}.1')

    def wait_alive(self, name, host):
        wanted = (name, f'{self.addresses[host]}:5090', 'alive')

        def rows():
            return [(row['name'], row['address'], row['state']) for row in json.loads(self.ask('members', '--json').output)]
        wait_until(lambda: wanted in rows(), f'the member {wanted}', pause=0.2)

    def joining(self, *words):
        return dict(zip(('JOIN', 'TOKEN'), self.token(*words)[2:], strict=True))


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
    hosts.refuses('b', f'b has to join again, as its address is no longer {NET}.99', **pool)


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
