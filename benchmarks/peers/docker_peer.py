"""What docker_build.py and bake.py share: Docker's client and daemon, generated sources, and timing and comparing builds."""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import json
import os
import pathlib
import random
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

sys.path.append(f'{pathlib.Path(__file__).resolve().parent}/../../Tests/EndToEnd')
import bounds  # noqa: E402
import chains  # noqa: E402
import images  # noqa: E402
import rounds  # noqa: E402
from services import Registry, wait_until  # noqa: E402
from world import World  # noqa: E402

WARM_BYTES = 1 << 30
# BuildKit leaves these empty directories behind where a step's root had none.
MOUNT_POINTS = ('dev', 'proc', 'sys')
# An attribute of the output. dockerd 28 ignores unpack=false, but unpacks only what it stores.
PUSH_ONLY = 'store=false'

Files = dict[str, Any]


class DockerClient:
    """The client and buildx below `root`. Its configuration and the socket of its daemon, if any, are the world's."""

    def __init__(self, root: str, world: World) -> None:
        self.root, self.directory = os.path.abspath(root), pathlib.Path(world.path('docker'))
        self.directory.mkdir()
        plugins = {'cliPluginsExtraDirs': [f'{self.root}/usr/libexec/docker/cli-plugins']}
        (self.directory / 'config.json').write_text(json.dumps(plugins))
        self.address = f'unix://{self.directory}/socket'
        self.docker = ['env', f'DOCKER_CONFIG={self.directory}', f'DOCKER_HOST={self.address}', f'{self.root}/usr/bin/docker']
        self.buildx = [*self.docker, 'buildx']


class Dockerd:
    """The daemon below `root`, with its state in the world's directory."""

    def __init__(self, root: str, world: World) -> None:
        # With --bridge=none, dockerd deletes the docker0 of its network namespace.
        bounds.require()
        self.client = DockerClient(root, world)
        root, self.directory = self.client.root, self.client.directory
        (self.directory / 'daemon.json').write_text(json.dumps({
            'data-root': f'{self.directory}/data', 'exec-root': '/run/docker', 'pidfile': '/run/docker.pid', 'bridge': 'none',
            'iptables': False, 'ip6tables': False, 'features': {'containerd-snapshotter': True}}))
        # An empty /run hides the socket of the host's containerd, which dockerd would use.
        with open(self.directory / 'log', 'w') as log:
            self.process = subprocess.Popen(
                ['unshare', '--mount', 'sh', '-c', 'mount -t tmpfs tmpfs /run && exec "$@"', 'sh', f'{root}/usr/sbin/dockerd',
                 f'--config-file={self.directory}/daemon.json', f'--host={self.client.address}'], stdin=subprocess.DEVNULL,
                stdout=log, stderr=log, env=world.environment(PATH=f'{root}/usr/sbin:{root}/usr/bin:{os.environ["PATH"]}'))
        world.services.append(self)
        wait_until(self.answers, 'dockerd', seconds=60)

    def answers(self) -> bool:
        if self.process.poll() is not None:
            sys.exit(f'dockerd ended:\n{(self.directory / "log").read_text()[-3000:]}')
        return subprocess.run([*self.client.docker, 'version'], capture_output=True).returncode == 0

    def version(self) -> str:
        engine = subprocess.check_output([*self.client.docker, 'version', '--format={{.Server.Version}}'], text=True).strip()
        return f'that of dockerd {engine}'

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait()


def source_texts() -> Iterator[str]:
    """Always the same texts of 0.2 to 16 KiB."""
    chance = random.Random(0)
    # Words of a small vocabulary compress about as source code does.
    words = [chance.randbytes(chance.randint(1, 5)).hex() for _ in range(2000)]
    while True:
        yield ' '.join(chance.choices(words, k=min(int(30 + chance.expovariate(1 / 270)), 2300)))


def measure(command: rounds.Command, name: str) -> rounds.Sample:
    """The sample's CPU time is that of the whole machine, because daemons do the work."""
    os.sync()
    # A virtual machine may have given its free pages back to its host, and the first to touch them pays for that.
    bytearray(WARM_BYTES)
    before = chains.busy_cores_seconds()
    sample: rounds.Sample = rounds.run(command, name)
    sample.cpu = chains.busy_cores_seconds() - before
    if ' unpacking to ' in sample.errors:
        sys.exit(f'{name}: dockerd unpacked the image, which weft is not asked to do')
    return sample


def image_files(registry: Registry, repository: str, reference: str) -> Files:
    return {path: file for path, file in images.files(registry, repository, reference).items() if path not in MOUNT_POINTS}


def require_equal(files: Files, first: Files, what: str) -> None:
    if wrong := sorted({path for path, _ in files.items() ^ first.items()}):
        sys.exit(f'{what} differs from the first one built in {len(wrong)} paths: '
                 f'{[(path, files.get(path), first.get(path)) for path in wrong[:5]]}')
