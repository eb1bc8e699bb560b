"""Nodes that start with `weft node --from-env`, as in containers."""
import json
import signal
import subprocess
from pathlib import Path

from mesh_world import NET
from services import wait_until

from support.joined_hosts import SMALL, Hosts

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
        self.plug(host, f'{NET}.{number}')

    def wait_alive(self, name, host):
        wanted = (name, f'{self.addresses[host]}:5090', 'alive')

        def rows():
            return [(row['name'], row['address'], row['state']) for row in json.loads(self.ask('members', '--json').output)]
        wait_until(lambda: wanted in rows(), f'the member {wanted}', pause=0.2)

    def joining(self, *words):
        return dict(zip(('JOIN', 'TOKEN'), self.token(*words)[2:], strict=True))
