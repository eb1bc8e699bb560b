"""Nodes on loopback addresses, run by root or by a user with subordinate IDs. The caller has a network namespace of its own."""
import json
import os
import subprocess
from pathlib import Path

from mesh_world import CLIENT, CRASH, PORT
from services import wait_until

from support.rootless_user import RootlessUser

STOP_SECONDS_MAX = 60


class LoopbackNodes:
    """A mesh without a ledger, in the new directory `folder`. Meshes that run side by side differ in `network`."""

    def __init__(self, folder, program, environment, count, is_rootless, network='127.0.1', **settings):
        self.folder, self.program, self.environment = Path(folder), program, environment
        self.is_rootless, self.settings, self.processes = is_rootless, settings, {}
        self.addresses = {f'n{number}': f'{network}.{number}' for number in range(1, count + 1)}
        self.join = [f'{address}:{PORT}' for address in self.addresses.values()]
        self.client_config = self.folder / 'mesh.yaml'

    def weft(self, *words):
        return subprocess.run([self.program, *words], env=self.environment, stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, check=True).stdout

    def log(self, name):
        return (self.folder / f'{name}.log').read_text(errors='replace')

    def start(self):
        """Afterwards a client with `client_config` has all its steps run by the nodes."""
        self.folder.mkdir()
        self.folder.chmod(0o755)
        self.weft('ca', 'init', f'--dir={self.folder}/ca', '--voters=0', f'--client={CLIENT}',
                  *(f'--node={name}={address}' for name, address in self.addresses.items()))
        keys = f'{self.folder}/ca/clients/{CLIENT}/{CLIENT}'
        self.client_config.write_text(json.dumps({
            'certificate': f'{keys}.pem', 'key': f'{keys}.key', 'authority': f'{self.folder}/ca/authority.pem',
            'join': self.join, 'work': {'here': 'never'}}))
        for name in self.addresses:
            self.launch(name)
        for name, process in self.processes.items():
            wait_until(lambda name=name, process=process: 'is up' in self.log(name) or process.poll() is not None,
                       f'node {name} is up')
            assert process.poll() is None, f'node {name} ended at once: {self.log(name)[-2000:]}'
        wait_until(lambda: self.alive() == set(self.addresses), 'the nodes know each other', pause=0.2)

    def alive(self):
        rows = json.loads(self.weft('mesh', 'members', '--json', f'--mesh={self.client_config}'))
        return {row['name'] for row in rows if row['state'] == 'alive'}

    def launch(self, name):
        home, address = self.folder / name / 'home', self.addresses[name]
        home.parent.mkdir()
        (self.folder / 'ca/nodes' / name).rename(home)
        (home / 'authority.pem').write_bytes((self.folder / 'ca/authority.pem').read_bytes())
        (home / 'node.yaml').write_text(json.dumps({
            'name': name, 'store': f'{home}/store',
            'tls': {'certificate': f'{name}.pem', 'key': f'{name}.key', 'authority': 'authority.pem'},
            'peers': {'listen': f'{address}:{PORT}', 'join': self.join},
            'registry': {'listen': f'{address}:5080'}, 'metrics': {'listen': f'{address}:5070'},
            'capacity': {'slots': 2, 'reserve': '1MiB'}, **self.settings}))
        program = [self.program]
        if self.is_rootless:
            user = RootlessUser(str(home.parent), self.program, home)
            user.own(home)
            program = [*user.prefix, user.program]
        with open(self.folder / f'{name}.log', 'wb') as log:
            self.processes[name] = subprocess.Popen(
                [*program, 'node', f'--config={home}/node.yaml'], cwd=home, env=self.environment | {'HOME': str(home)},
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def steps_started(self):
        return sum(self.log(name).count('stage started') for name in self.processes)

    def store_owners(self):
        return {os.stat(self.folder / name / 'home/store/layers').st_uid for name in self.processes}

    def stop(self):
        """The complaints about nodes that crashed, or did not end cleanly."""
        for process in self.processes.values():
            process.terminate()
        return [f'node {name} ended with {process.returncode}: {self.log(name)[-2000:]}'
                for name, process in self.processes.items() if process.wait(STOP_SECONDS_MAX) or CRASH.search(self.log(name))]
