"""The node of a history that is less than a server: a user without root runs it, or its address changes, or both."""
import json
import os
import shutil
import subprocess
from pathlib import Path

from mesh_world import NET, PORT, SLOTS, Node, ip
from services import wait_until
from support.rootless_user import FIRST_ID, NAME, RootlessUser
from world import RUN_SECONDS_MAX

RETURN_SECONDS_MAX = 60
# The step `archive` has a file of user 70000.
FEW_IDS, ENOUGH_IDS = 65536, 131072


class Laptop(Node):
    """Takes the place of `node`. One that moves joins with a token of the node `first`, and then keeps its own config."""

    def __init__(self, node, first, settings):
        super().__init__(node.mesh, node.name, node.address, node.settings)
        world = self.mesh.world
        self.first, self.moves, self.user = first, 'moving_node' in settings, None
        # The place in its log at which its address first changed.
        self.moved_at = None
        self.home = Path(world.path('laptop/home'))
        self.home.mkdir(parents=True)
        has_few_ids = {'rootless_node', 'few_ids'} <= set(settings)
        self.needs_first = self.moves or has_few_ids
        if 'rootless_node' in settings:
            os.chmod(world.folder, 0o755)
            self.user = RootlessUser(str(self.home.parent), world.program, self.home)
            self.user.grant(f'{NAME}:{FIRST_ID}:{FEW_IDS if has_few_ids else ENOUGH_IDS}\n')
            self.user.own(self.home, self.store)

    @property
    def program(self):
        """Begins a command line of the user who runs the node."""
        return [*self.user.prefix, self.user.program] if self.user else [self.mesh.world.program]

    def start(self, waits=True):
        if self.moves:
            if not (self.home / 'node.yaml').exists():
                self.join()
            self.launch(self.home / 'node.yaml')
        else:
            if not self.process:
                self.settings['tls'] = {key: shutil.copy(path, self.home) for key, path in self.settings['tls'].items()}
                self.user.own(self.home)
            super().start(waits=False)
        if waits:
            self.wait_up()

    def launch(self, config):
        self.log_start = len(self.log)
        with open(self.log_path, 'ab') as log:
            self.process = subprocess.Popen(
                [*self.mesh.inside(self.name), *self.program, 'node', '--config', config], stdin=subprocess.DEVNULL, stdout=log,
                stderr=log, cwd=self.home, env=self.mesh.environment(HOME=str(self.home)))
        self.mesh.started.append(self.process.pid)

    def run(self, *words):
        done = subprocess.run([*self.mesh.inside(self.name), *words], env=self.mesh.environment(HOME=str(self.home)),
                              capture_output=True, text=True, timeout=RUN_SECONDS_MAX)
        assert done.returncode == 0, done
        return done.stdout

    def join(self):
        self.first.wait_up()
        world = self.mesh.world
        shutil.copy(world.path(f'mesh/{self.first.name}.yaml'), world.path('mesh/node.yaml'))
        command = self.run(world.program, 'mesh', 'token', 'create', 'node', f'--name={self.name}', f'--dir={world.path("mesh")}')
        extra = self.home / 'extra.yaml'
        settings = {'capacity': {'slots': SLOTS, 'memory': '1GiB', 'reserve': '1MiB'}, 'log': {'level': 'debug'}, **self.settings}
        extra.write_text(''.join(f'{key}: {json.dumps(value)}\n' for key, value in settings.items()))
        self.run(*self.program, *command.split()[1:], f'--dir={self.home}', f'--store={self.store}', '--service=manual',
                 f'--extra-config={extra}')

    def change_address(self):
        """The old one is never used again."""
        ip('-n', self.space, 'addr', 'del', f'{self.address}/24', 'dev', 'eth0')
        self.address = f'{NET}.{self.mesh.next}'
        self.mesh.next += 1
        ip('-n', self.space, 'addr', 'add', f'{self.address}/24', 'dev', 'eth0')
        ip('-n', self.space, 'route', 'replace', 'default', 'via', f'{NET}.1')
        self.moved_at = self.moved_at or len(self.log)

    def wait_for_return(self):
        def is_back():
            assert self.is_running, f'node {self.name} ended: {self.log[-2000:]}'
            run = self.mesh.weft('mesh', 'members', '--json', mesh=self.mesh.config(via=[self.first.name]))
            rows = json.loads(run.output) if run.code == 0 else []
            return (self.name, 'alive', f'{self.address}:{PORT}') in [(row['name'], row['state'], row['address']) for row in rows]
        wait_until(is_back, f'node {self.name} is back at {self.address}', RETURN_SECONDS_MAX, pause=0.2)

    def counts(self):
        def commands(after):
            return sum('/RUN' in title for title in self.titles(after, that='built'))
        return {'steps on a rootless node': commands(0) if self.user else 0,
                'steps on a moved node': commands(self.moved_at) if self.moved_at else 0}
