#!/usr/bin/env python3
"""Times a monorepo with real apt, pip and gcc steps, pushed to a loopback registry: weft beside BuildKit and an earlier weft.

    sudo benchmarks/peers/real_steps.py [--images N] [--baseline PATH] [--rounds N] [--no-buildkit]

The images take turns: Debian packages on a minimal Debian 12; wheels on a Debian 12 with Python and gcc; a C program that is
compiled there and copied onto the minimal one. No two images install the same set.

  cold      an empty store and a new repository: the bases are pulled, every step runs
  one file  a new commit in which the source of one C program has changed

The clock runs around the whole command. What is not the RUN commands' is told in two ways:

  no RUN    the time during which no RUN command was running; each prints the clock when it begins and when it ends
  own CPU   the CPU time of the weft process without its children

In a cold build, most of weft's own CPU time goes into unpacking and verifying the bases.
After each build the number of RUN commands that ran is checked, and that every image has the present text of its source.
The first run makes the bases with mmdebstrap and downloads packages and wheels into --cache; builds get them from a server on
loopback, through `network: host`. BuildKit is the dockerd of benchmarks/peers/stages, with `docker buildx bake`.
Needs root, git, pip, a runtime, docker-registry and mmdebstrap. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import contextlib
import functools
import gzip
import hashlib
import http.server
import json
import os
import pathlib
import re
import runpy
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from typing import Any, Protocol

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.append(f'{HERE}/../../Tests/EndToEnd')
import bounds  # noqa: E402
import images  # noqa: E402
import rounds  # noqa: E402
from services import Registry  # noqa: E402

BASES = {'slim': [], 'tools': ['--include=gcc,libc6-dev,python3-pip']}
PACKAGES = ['jq', 'sqlite3', 'procps', 'make', 'file', 'rsync', 'less']
WHEELS = ['requests==2.32.3', 'flask==3.0.3', 'pyyaml==6.0.2', 'lxml==5.3.0', 'pillow==10.4.0', 'redis==5.0.8', 'httpx==0.27.2']
PATH = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
C_IMAGE = 'app2'


# ---- what is downloaded once

def prepare(cache: pathlib.Path, bases: dict[str, list[str]], packages: list[str], wheels: list[str]) -> None:
    """`bases` has the flags of mmdebstrap. The packages come with all that the base `slim` lacks for them."""
    if (cache / 'complete').exists():
        return
    print('making Debian 12 bases and downloading packages (some minutes) …', file=sys.stderr, flush=True)
    shutil.rmtree(cache, ignore_errors=True)
    debs = cache / 'served/debs'
    debs.mkdir(parents=True)
    download = [f'--customize-hook=chroot "$1" apt-get install -qq --download-only --no-install-recommends {" ".join(packages)}',
                f'--customize-hook=mv "$1"/var/cache/apt/archives/*.deb {debs}']
    for name, flags in bases.items():
        subprocess.run(['mmdebstrap', '--quiet', '--variant=minbase', *flags, *(download if name == 'slim' else []),
                        '--dpkgopt=force-unsafe-io', 'bookworm', cache / f'{name}.tar'], check=True)
        tar = (cache / f'{name}.tar').read_bytes()
        (cache / f'{name}.gz').write_bytes(gzip.compress(tar, compresslevel=6, mtime=0))
        (cache / f'{name}.id').write_text(images.sha256(tar))
        (cache / f'{name}.tar').unlink()
    entries = []
    for number, downloaded in enumerate(sorted(debs.iterdir())):
        # apt's own names have percent signs.
        deb = downloaded.rename(debs / f'{number}.deb')
        content = deb.read_bytes()
        entries.append(subprocess.check_output(['dpkg-deb', '--field', deb], text=True)
                       + f'Filename: {deb.name}\nSize: {len(content)}\nSHA256: {hashlib.sha256(content).hexdigest()}\n')
    (debs / 'Packages').write_text('\n'.join(entries))
    subprocess.run([sys.executable, '-m', 'pip', 'download', '--quiet', '--only-binary=:all:', '--python-version=3.11',
                    f'--dest={cache}/served/wheels', *wheels], check=True)
    (cache / 'complete').touch()


def push_bases(cache: pathlib.Path, registry: Registry) -> None:
    for name in sorted(path.stem for path in cache.glob('*.gz')):
        image = images.HandMade([], {'Env': [PATH]})
        blob = (cache / f'{name}.gz').read_bytes()
        image.blobs = [blob]
        image.layers = [{'mediaType': images.LAYER_TYPE, 'size': len(blob), 'digest': images.sha256(blob)}]
        image.config['rootfs']['diff_ids'] = [(cache / f'{name}.id').read_text()]
        image.push(registry, name, '1')


@contextlib.contextmanager
def served(folder: pathlib.Path) -> Iterator[str]:
    class Handler(http.server.SimpleHTTPRequestHandler):
        def log_message(self, *_: object) -> None:
            pass
    with http.server.ThreadingHTTPServer(('127.0.0.1', 0), functools.partial(Handler, directory=str(folder))) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f'http://127.0.0.1:{server.server_port}'
        server.shutdown()


# ---- the project

def timed(command: str) -> str:
    return f'RUN began=$(date +%s.%N) && {command} && echo "ran from $began to $(date +%s.%N)"\n'


def run_spans(output: str) -> set[tuple[float, float]]:
    """When each `timed` command of a build began and ended."""
    return {(float(began), float(ended)) for began, ended in re.findall(r'ran from ([\d.]+) to ([\d.]+)', output)}


def dockerfile(number: int, registry: str, server: str) -> str:
    turn, kind = divmod(number, 3)
    if kind == 0:
        return (f'FROM {registry}/slim:1\n'
                + timed(f'echo "deb [trusted=yes] {server}/debs ./" > /etc/apt/sources.list && apt-get update -qq'
                        f' && apt-get install -qq --no-install-recommends {PACKAGES[turn]} && rm -r /var/lib/apt/lists')
                + 'COPY src /app/\n')
    if kind == 1:
        return (f'FROM {registry}/tools:1\nCOPY requirements.txt /app/\n'
                + timed(f'pip install --quiet --break-system-packages --no-cache-dir --no-index --find-links={server}/wheels/'
                        ' -r /app/requirements.txt')
                + 'COPY src /app/\n')
    return (f'FROM {registry}/tools:1 AS build\nCOPY src /src/\n' + timed('gcc -O2 -static -o /program /src/*.c')
            + f'FROM {registry}/slim:1\nCOPY --from=build /program /usr/local/bin/\n')


class Engine:
    """One builder and its copy of the project. A subclass has the builder's commands."""

    def __init__(self, directory: pathlib.Path, count: int, registry: Registry, server: str) -> None:
        self.directory, self.registry, self.project = directory, registry, directory / 'project'
        self.versions = {f'app{number}': 0 for number in range(count)}
        self.cold_builds = 0
        for number, name in enumerate(self.versions):
            (self.project / name / 'src').mkdir(parents=True)
            (self.project / name / 'Dockerfile').write_text(dockerfile(number, registry.host, server))
            (self.project / name / 'requirements.txt').write_text(WHEELS[number // 3] + '\n')
            for part in range(8):
                (self.project / name / f'src/part{part}.c').write_text(f'int {name}_{part}(int x) {{ return x * {part}; }}\n')

    @property
    def repository(self) -> str:
        return f'{self.directory.name}-{self.cold_builds}'

    def text(self, name: str) -> str:
        return f'{name} of {self.repository} in version {self.versions[name]}.'

    def edit(self, name: str) -> None:
        self.versions[name] += 1
        (self.project / name / 'src/main.c').write_text(f'#include <stdio.h>\nint main(void) {{ puts("{self.text(name)}"); }}\n')

    def empty(self) -> None:
        raise NotImplementedError

    def command(self) -> list[str]:
        """Also makes the project ready for it."""
        raise NotImplementedError

    def tag(self, name: str) -> str:
        raise NotImplementedError

    def build(self, is_cold: bool) -> dict[str, float]:
        if is_cold:
            self.cold_builds += 1
            self.empty()
        edited = list(self.versions) if is_cold else [C_IMAGE]
        for name in edited:
            self.edit(name)
        command = self.command()
        os.sync()
        seconds, cpu, output = run(command, self.project)
        spans = run_spans(output)
        if len(spans) != len(edited):
            sys.exit(f'{self.directory.name}: {len(spans)} RUN commands ran, not {len(edited)}:\n{output[-3000:]}')
        for name in self.versions:
            last = self.registry.manifest(self.repository, self.tag(name))[0]['layers'][-1]
            if self.text(name).encode() not in gzip.decompress(self.registry.blob(self.repository, last['digest'])):
                sys.exit(f'{self.directory.name}: the image {name} lacks {self.text(name)!r}')
        return {'whole': seconds, 'no RUN': seconds - covered(spans), 'own CPU': cpu}


class Weft(Engine):
    def __init__(self, program: str, directory: pathlib.Path, count: int, registry: Registry, server: str) -> None:
        super().__init__(directory, count, registry, server)
        self.program, self.state = program, directory / 'state'
        (self.project / 'werf.yaml').write_text('configVersion: 1\nproject: bench\n' + ''.join(
            f'---\nimage: {name}\ncontext: {name}\ndockerfile: Dockerfile\nnetwork: host\n' for name in self.versions))
        self.git('init', '--quiet')

    def git(self, *arguments: str) -> None:
        identity = ['-c', 'user.name=weft', '-c', 'user.email=weft@example.com']
        subprocess.run(['git', *identity, *arguments], cwd=self.project, check=True)

    def empty(self) -> None:
        # Not removed: ext4 without a journal creates files slowly after many were deleted.
        if self.state.exists():
            self.state.rename(self.directory / f'state-{self.cold_builds}')

    def command(self) -> list[str]:
        self.git('add', '--all')
        self.git('commit', '--quiet', '--message=Edit')
        return [self.program, 'build', f'--repo={self.registry.host}/{self.repository}',
                f'--backend-storage-path={self.state}/store', f'--home-dir={self.state}/home',
                '--save-build-report', f'--build-report-path={self.directory}/report.json']

    def tag(self, name: str) -> str:
        return str(json.loads((self.directory / 'report.json').read_text())['Images'][name]['DockerTag'])


class Daemon(Protocol):
    """The dockerd that benchmarks/peers/stages starts."""

    root: str
    environment: dict[str, str]

    def client(self, *command: str, check: bool) -> object: ...

    def inside(self, path: str) -> str: ...


class BuildKit(Engine):
    def __init__(self, daemon: Daemon, directory: pathlib.Path, count: int, registry: Registry, server: str) -> None:
        super().__init__(directory, count, registry, server)
        self.daemon = daemon

    def empty(self) -> None:
        self.daemon.client('docker', 'system', 'prune', '--all', '--force', check=True)

    def command(self) -> list[str]:
        # buildx 0.13 takes a network from a Compose file only.
        services = {name: {'build': {'context': name, 'network': 'host'},
                           'image': f'{self.registry.host}/{self.repository}:{name}'} for name in self.versions}
        (self.project / 'compose.yaml').write_text(json.dumps({'services': services}))
        return ['chroot', self.daemon.root, 'env', f'--chdir={self.daemon.inside(str(self.project))}',
                *(f'{name}={value}' for name, value in self.daemon.environment.items()),
                'docker', 'buildx', 'bake', '--progress=plain', '--provenance=false', '--push']

    def tag(self, name: str) -> str:
        return name


# ---- measuring

def run(command: list[str], folder: pathlib.Path) -> tuple[float, float, str]:
    """Seconds of the clock, seconds of CPU without the children's, and the output."""
    with tempfile.TemporaryFile() as log:
        start = time.monotonic()
        process = subprocess.Popen(command, cwd=folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                   env={**os.environ, 'WEFT_MESH': 'none'})
        # The process's CPU clock can be read until it is reaped; the id is that of clock_getcpuclockid(3).
        os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
        seconds, cpu = time.monotonic() - start, time.clock_gettime(~process.pid << 3 | 2)
        log.seek(0)
        output = log.read().decode(errors='replace')
    if process.wait():
        sys.exit(f'exit code {process.returncode}: {" ".join(command)}\n{output[-3000:]}')
    return seconds, cpu, output


def covered(spans: set[tuple[float, float]]) -> float:
    """The length of their union."""
    total = reached = 0.0
    for began, ended in sorted(spans):
        total += max(0, ended - max(began, reached))
        reached = max(reached, ended)
    return total


def measure(engines: dict[str, Engine], count: int) -> list[dict[str, Any]]:
    samples: dict[tuple[str, str], list[dict[str, float]]] = {}
    for number in range(count):
        rounds.say_round(number, count)
        for case in ['cold'] + ['one file'] * 3:
            for name in rounds.rotated(engines, number):
                samples.setdefault((case, name), []).append(engines[name].build(is_cold=case == 'cold'))
    return [{'case': case, 'engine': name, 'rounds': found, **{key: rounds.median(found, key) for key in found[0]}}
            for (case, name), found in samples.items()]


def table(rows: list[dict[str, Any]]) -> str:
    own = {row['case']: row for row in rows if row['engine'] == 'weft'}

    def cells(row: dict[str, Any], key: str) -> list[str]:
        # BuildKit's CPU time is its daemon's.
        is_unknown = key == 'own CPU' and row['engine'] == 'BuildKit'
        return ['', ''] if is_unknown else [f'{row[key] * 1000:.0f}', f'{row[key] / own[row["case"]][key]:.2f}']
    keys = ('whole', 'no RUN', 'own CPU')
    return str(rounds.markdown_table(
        ['Case', 'Engine', *(title for key in keys for title in (f'{key}, ms', 'Ratio to weft'))],
        [[row['case'], row['engine'], *(cell for key in keys for cell in cells(row, key))] for row in rows], text_columns=2))


def report(options: argparse.Namespace, stack: contextlib.ExitStack) -> None:
    load, count, cache = os.getloadavg(), rounds.round_count(options), pathlib.Path(options.cache).resolve()
    inputs, place = cache / 'real-steps', None
    bounds.enter_setup()
    prepare(inputs, BASES, PACKAGES, WHEELS)
    if not options.no_buildkit:
        stages = runpy.run_path(f'{HERE}/stages')
        reference = stages['load_reference']()
        root = reference.make_root(str(cache))
    bounds.enter(options, str(cache))
    if not options.no_buildkit:
        stack.enter_context(reference.mounted(root))
        place = pathlib.Path(root, 'root')
    work = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix='real-steps-', dir=place)))
    registry = Registry(f'{work}/registry')
    stack.callback(registry.stop)
    registry.start()
    push_bases(inputs, registry)
    shared = options.images, registry, stack.enter_context(served(inputs / 'served'))
    paths = {'weft': options.weft, 'baseline': options.baseline}
    programs = {name: rounds.weft_program(path) for name, path in paths.items() if path}
    engines: dict[str, Engine] = {name: Weft(program, work / name, *shared) for name, program in programs.items()}
    versions = {name: rounds.first_line([program, '--version']) for name, program in programs.items()}
    if not options.no_buildkit:
        daemon = stages['make_buildkit'](reference, root, str(work), None)
        stack.callback(daemon.end)
        engines['BuildKit'], versions['BuildKit'] = BuildKit(daemon, work / 'buildkit', *shared), daemon.version()
    rows = measure(engines, count)
    results = {'machine': rounds.machine(str(work), load), 'versions': versions, 'rounds': count, 'rows': rows}
    rounds.write(options, results, rounds.heading(results) + table(rows))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    rounds.add_options(parser, count=bounds.Sized(1, 3))
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--baseline', metavar='PATH', help='a build of an earlier commit')
    parser.add_argument('--images', type=int, choices=range(3, 21), default=bounds.Sized(3, 12), metavar='N',
                        help='3 to 20; default: %(default)s')
    parser.add_argument('--no-buildkit', action='store_true')
    parser.add_argument('--cache', default=os.path.expanduser('~/.cache/weft-conformance'))
    options = bounds.parse(parser)
    if os.geteuid() != 0:
        sys.exit('real_steps: only root may build: sudo benchmarks/peers/real_steps.py')
    rounds.need_programs({'git': 'git', 'docker-registry': 'docker-registry', 'mmdebstrap': 'mmdebstrap'})
    with contextlib.ExitStack() as stack:
        report(options, stack)


if __name__ == '__main__':
    main()
