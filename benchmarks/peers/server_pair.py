"""The servers of server_soak.py: two `weft docker serve` behind one address, with round robin as kube-proxy does it."""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import subprocess
import urllib.request

import meshnodes
from shared_pool import Pool
from support.buildx_world import CREATE, Server

FRONT, BACKENDS = '127.0.78.100', ('127.0.78.1', '127.0.78.2')
PORT = 7411
BUDGET_MIB = 8
DRAIN_DELAY_SECONDS = 3
EXIT_SECONDS_MAX = 180


class Replica:
    """Keeps its address and its store when it restarts."""

    def __init__(self, pool: Pool, address: str, flags: list[str]) -> None:
        self.world, self.address, self.store = pool.world, address, pool.new_path('server-store')
        self.flags = [*pool.flags, *flags, f'--metrics-listen={address}:{meshnodes.METRICS_PORT}',
                      f'--store-budget={BUDGET_MIB}MiB', f'--drain-delay={DRAIN_DELAY_SECONDS}s']
        self.start()

    def start(self) -> None:
        self.server = Server(self.world, *self.flags, listen=f'tcp://{self.address}:{PORT}', store=self.store)
        meshnodes.wait_until(self.is_healthy, f'the server at {self.address} is healthy')

    def get(self, path: str) -> str:
        with urllib.request.urlopen(f'http://{self.address}:{meshnodes.METRICS_PORT}{path}', timeout=30) as answer:
            return str(answer.read().decode())

    def is_healthy(self) -> bool:
        try:
            self.get('/health')
        except OSError:
            return False
        return True

    def builds(self) -> int:
        """The number that the present process has ended."""
        lines = self.get('/metrics').splitlines()
        return sum(int(float(line.split()[-1])) for line in lines if line.startswith('weft_server_builds_total'))

    def store_mib(self) -> float:
        """du counts each file once. It fails for one that vanishes, and still prints the sum."""
        return int(subprocess.run(['du', '-sk', self.store], capture_output=True, check=False).stdout.split()[0]) / 1024


class ServerPair:
    def __init__(self, pool: Pool) -> None:
        self.mesh, self.certificate, key = pool.mesh, pool.world.path('server.pem'), pool.world.path('server.key')
        subprocess.run(['openssl', 'req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=builder', '-addext',
                        f'subjectAltName=IP:{FRONT}', '-out', self.certificate, '-keyout', key], check=True, capture_output=True)
        self.replicas = [Replica(pool, address, [f'--tls-cert={self.certificate}', f'--tls-key={key}']) for address in BACKENDS]
        self.balance()

    def admit(self, name: str) -> str:
        """Issues a caller's certificate, and gives the command that creates its builder."""
        self.mesh.weft('ca', 'issue', 'client', name, f'--dir={self.mesh.folder}/tls')
        own = f'{self.mesh.folder}/tls/clients/{name}/{name}'
        return f'{CREATE}--driver-opt cacert={self.certificate},cert={own}.pem,key={own}.key tcp://{FRONT}:{PORT}'

    def balance(self) -> None:
        """New connections go to the healthy servers in turn. Open ones stay where they are."""
        healthy = [replica.address for replica in self.replicas if replica.is_healthy()]
        if not healthy:
            raise SystemExit('no server is healthy')
        turns = ', '.join(f'{number}: {address}' for number, address in enumerate(healthy))
        subprocess.run(['nft', '-f', '-'], text=True, check=True, input=f'''add table ip servers
            add chain ip servers front {{ type nat hook output priority -100; }}
            flush chain ip servers front
            add rule ip servers front ip daddr {FRONT} dnat to numgen inc mod {len(healthy)} map {{ {turns} }}
        ''')

    def restart(self, replica: Replica) -> None:
        """The balancer learns of it only from /health."""
        replica.server.process.terminate()
        meshnodes.wait_until(lambda: not replica.is_healthy(), f'the server at {replica.address} drains')
        self.balance()
        if replica.server.process.wait(EXIT_SECONDS_MAX):
            raise SystemExit(f'the server at {replica.address} did not stop cleanly:\n{replica.server.log[-2000:]}')
        replica.start()
        self.balance()
