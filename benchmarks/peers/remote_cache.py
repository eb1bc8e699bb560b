#!/usr/bin/env python3
"""Times throw-away runners with a remote cache: `weft docker build --push` beside BuildKit, both with mode=max in a registry.

    sudo benchmarks/peers/remote_cache.py (--buildkitd PATH | --only weft) [--rounds N] [--pip-mount] [--latency MS]

  cold         no cache flags, and a registry that has only the base
  export       the same with --cache-from and --cache-to, as in all cases below
  unchanged    the registry has the cache and the image of `export`
  edit         then one source file has changed
  requirement  only with --pip-mount, which gives pip a cache mount: then one requirement has another version

The project is a Flask application on Debian 12 with Python. One stage installs gcc with apt and fills a virtual environment with
pip, which compiles one package. The other installs libraries with apt, copies the environment and the sources, and imports the
application. So after an edit a RUN step needs every layer of the image.

Every build has an empty store and a new copy of the project. Base, cache and image are in one loopback registry, behind
slowlink.py, which counts bytes and layers. Both builders get the same gzip level and add no provenance. The clock runs around the
whole command; buildkitd is running already, as in platforms.py. CPU time is that of the whole machine, with the registry's.
`No RUN` is the time during which no RUN command ran: it shows the cost of an export without the noise of apt and pip.

After each build the number of RUN commands that ran is checked, and the image is pulled. It must have the present sources and
requirements, all that was cached byte for byte, and the files of the other builder's image, but for the content of those
that record a time or a temporary path. A wrong image ends the run; a missed goal is only reported.

The first run makes the base with mmdebstrap and downloads packages into --cache; builds get them from a server on loopback, and
those bytes are not counted. TMPDIR needs 5 GB for each round, and should have a journal, as in docker_build.py.
Needs root, pip, runc, docker-registry and mmdebstrap, and for buildkitd qemu-user-static. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import contextlib
import hashlib
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import zlib
from collections.abc import Iterator

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path += [f'{HERE}/../../Tests/Conformance', f'{HERE}/../../Tests/EndToEnd']
import bounds  # noqa: E402
import chains  # noqa: E402
import docker_peer  # noqa: E402
import installed_buildkit  # noqa: E402
import real_steps  # noqa: E402
import rounds  # noqa: E402
from emulating_buildkit import EmulatingBuildKit  # noqa: E402
from slowlink import SlowLink, Traffic  # noqa: E402
from world import World  # noqa: E402

ENGINES = ('weft', 'BuildKit')
# How many RUN commands each case runs.
CASES = {'cold': 4, 'export': 4, 'unchanged': 0, 'edit': 1, 'requirement': 2}
BUILD_PACKAGES = ['gcc', 'libc6-dev', 'libpython3-dev']
RUNTIME_PACKAGES = ['curl', 'libpq5']
WHEELS = ['flask==3.0.3', 'gunicorn==23.0.0', 'psycopg==3.2.3', 'pillow==10.4.0', 'requests==2.32.3']
COMPILED = 'hiredis==3.0.0'
OLD_REQUIREMENT, NEW_REQUIREMENT = 'redis==5.0.8', 'redis==5.2.0'
MODULES = 200
# What an edit, and what a new requirement may change in the image.
CHANGES = {'unchanged': (), 'edit': ('app/',), 'requirement': ('app/', 'opt/venv/')}
UNREPRODUCIBLE = re.compile(r'\.pyc$|^var/(log|cache)/|/hiredis[^/]*/(RECORD|[^/]*\.so)$')
GZIP, ZSTD = b'\x1f\x8b', b'\x28\xb5\x2f\xfd'

Sample = dict[str, float]
Samples = dict[tuple[str, str], list[Sample]]


# ---- the project

def prepare(inputs: pathlib.Path) -> None:
    real_steps.prepare(inputs, {'slim': ['--include=python3-venv']}, BUILD_PACKAGES + RUNTIME_PACKAGES,
                       [*WHEELS, OLD_REQUIREMENT, 'async-timeout==4.0.3', 'setuptools==75.1.0', 'wheel==0.44.0'])
    wheels = inputs / 'served/wheels'
    if not all(any(wheels.glob(f'{name.replace("==", "-")}*')) for name in (COMPILED, NEW_REQUIREMENT)):
        subprocess.run([sys.executable, '-m', 'pip', 'download', '--quiet', '--no-deps', f'--dest={wheels}',
                        f'--no-binary={COMPILED.partition("==")[0]}', COMPILED, NEW_REQUIREMENT], check=True)


def dockerfile(base: str, server: str, has_mount: bool) -> str:
    def apt(packages: list[str]) -> str:
        return real_steps.timed(f'echo "deb [trusted=yes] {server}/debs ./" > /etc/apt/sources.list && apt-get update -qq && '
                                f'apt-get install -qq --no-install-recommends {" ".join(packages)} && '
                                'apt-get clean && rm -r /var/lib/apt/lists')
    pip = real_steps.timed(f'python3 -m venv /opt/venv && /opt/venv/bin/pip install {"" if has_mount else "--no-cache-dir "}'
                           f'--use-pep517 --no-index --find-links={server}/wheels/ -r requirements.txt')
    if has_mount:
        pip = pip.replace('RUN', 'RUN --mount=type=cache,target=/root/.cache/pip', 1)
    return (f'FROM {base} AS build\n{apt(BUILD_PACKAGES)}COPY requirements.txt .\n{pip}\n'
            f'FROM {base}\n{apt(RUNTIME_PACKAGES)}COPY --from=build /opt/venv /opt/venv\n'
            'ENV PATH=/opt/venv/bin:$PATH\nWORKDIR /app\nCOPY shop shop\n'
            + real_steps.timed('python -m compileall -q shop && python -c "import shop.main"')
            + 'USER nobody\nCMD ["gunicorn", "shop.main:app"]\n')


def requirements(case: str) -> list[str]:
    return [*WHEELS, COMPILED, NEW_REQUIREMENT if case == 'requirement' else OLD_REQUIREMENT]


def sources(case: str) -> dict[str, str]:
    texts, version = docker_peer.source_texts(), 2 if case in ('edit', 'requirement') else 1
    return {'shop/main.py': f'import flask, hiredis, PIL.Image, psycopg\napp = flask.Flask(__name__)\nVERSION = {version}\n',
            **{f'shop/view{number}.py': f'TEXT = "{next(texts)}"\n' for number in range(MODULES)}}


# ---- measuring

class Bench:
    """A new registry, and the runners of one builder that use it."""

    def __init__(self, world: World, engine: str, options: argparse.Namespace, inputs: pathlib.Path, server: str) -> None:
        self.world, self.engine, self.options, self.registry = world, engine, options, world.registry()
        real_steps.push_bases(inputs, self.registry)
        # Otherwise BuildKit uploads the base again, which would count against its cold builds.
        base = self.registry.manifest('slim', '1')[0]['layers'][0]['digest']
        self.registry.request('POST', f'/v2/shop/blobs/uploads/?mount={base}&from=slim', b'')
        self.link = SlowLink(self.registry.port, options.latency)
        world.services.append(self.link)
        self.dockerfile = dockerfile(f'{self.link.host}/slim:1', server, options.pip_mount)
        self.previous: docker_peer.Files = {}

    def check_out(self, case: str) -> pathlib.Path:
        context = pathlib.Path(self.world.path(case, 'project'))
        (context / 'shop').mkdir(parents=True)
        files = {'Dockerfile': self.dockerfile, 'requirements.txt': '\n'.join(requirements(case)), **sources(case)}
        for name, text in files.items():
            (context / name).write_text(text)
        return context

    @contextlib.contextmanager
    def runner(self, case: str) -> Iterator[list[str]]:
        """The command that builds on an empty runner."""
        context, store = self.check_out(case), self.world.path(case, 'store')
        gzip = f'compression=gzip,compression-level={self.options.gzip_level}'
        flags = ['--progress=plain', f'--output=type=image,name={self.link.host}/shop:{case},push=true,{gzip}']
        if case != 'cold':
            cache = f'type=registry,ref={self.link.host}/shop:buildcache'
            read, write = ('--cache-from', '--cache-to') if self.engine == 'weft' else ('--import-cache', '--export-cache')
            flags += [f'{read}={cache}', f'{write}={cache},mode=max,{gzip}' + ',mounts=true' * (self.engine == 'weft')]
        if self.engine == 'weft':
            home = self.world.path(case, 'home')
            yield self.world.command('docker', 'build', '--network=host', *flags, str(context), store=store, home=home)
        else:
            with EmulatingBuildKit(installed_buildkit.programs(self.options), store) as daemon:
                yield [*daemon.buildctl, 'build', '--frontend=dockerfile.v0', f'--local=context={context}',
                       f'--local=dockerfile={context}', *flags]

    def build(self, case: str) -> Sample:
        name = f'{case}, {self.engine}'
        with self.runner(case) as words:
            self.link.traffic = traffic = Traffic()
            run = docker_peer.measure(rounds.Command(words, environment=self.world.environment()), name)
        output, requests = run.output + run.errors, self.link.take()
        if self.options.verbose:
            print(output, dict(requests), sep='\n', file=sys.stderr)
        print(f'{name}: {run.wall:.2f} s', file=sys.stderr, flush=True)
        spans = real_steps.run_spans(output)
        if len(spans) != CASES[case]:
            sys.exit(f'{name}: {len(spans)} RUN commands ran, not {CASES[case]}:\n{output[-3000:]}')
        return {'wall': run.wall, 'no RUN': run.wall - real_steps.covered(spans), 'cpu': run.cpu, 'down': traffic.down / 1e6,
                'up': traffic.up / 1e6, 'layers': sum(map(self.is_layer, traffic.blobs)), 'requests': requests.total()}

    def is_layer(self, digest: str) -> bool:
        """weft's records of steps are gzip blobs too."""
        start: bytes = self.registry.request('GET', f'/v2/shop/blobs/{digest}', Range='bytes=0-1023')[2]
        if start.startswith(GZIP):
            return not zlib.decompressobj(wbits=31).decompress(start).startswith(b'weft-cache ')
        return start.startswith(ZSTD)

    def checked_image(self, case: str) -> docker_peer.Files:
        """What every builder's image of this case must have."""
        files, what = docker_peer.image_files(self.registry, 'shop', case), f'{case}: the image of {self.engine}'
        for name, text in sources(case).items():
            if hashlib.sha256(text.encode()).hexdigest() not in files.get(f'app/{name}', ()):
                sys.exit(f'{what} lacks the present {name}')
        for name in requirements(case):
            if f'opt/venv/lib/python3.11/site-packages/{name.replace("==", "-")}.dist-info' not in files:
                sys.exit(f'{what} lacks {name}')
        if case in CHANGES:
            now, before = ({path: file for path, file in found.items() if not path.startswith(CHANGES[case])}
                           for found in (files, self.previous))
            docker_peer.require_equal(now, before, f'{what}, in what was cached,')
        self.previous = files
        return {path: file[:-1] if UNREPRODUCIBLE.search(path) else file for path, file in files.items()}


def measure(options: argparse.Namespace, engines: list[str], inputs: pathlib.Path) -> Samples:
    cached = ['export', 'unchanged', 'edit'] + ['requirement'] * options.pip_mount
    samples: Samples = {(case, engine): [] for case in ['cold', *cached] for engine in engines}
    first_images: dict[str, docker_peer.Files] = {}
    count, series = rounds.round_count(options), [(engine, cases) for engine in engines for cases in (['cold'], cached)]
    # Stores are removed at the end, so that no build follows the removal of many files.
    with real_steps.served(inputs / 'served') as server, contextlib.ExitStack() as worlds:
        for number in range(count):
            rounds.say_round(number, count)
            for engine, cases in series[::-1] if number % 2 else series:
                world = worlds.enter_context(chains.new_world(os.path.abspath(options.weft)))
                bench = Bench(world, engine, options, inputs, server)
                for case in cases:
                    samples[case, engine].append(bench.build(case))
                    files = bench.checked_image(case)
                    first = first_images.setdefault('cold' if case == 'export' else case, files)
                    docker_peer.require_equal(files, first, f'{case}: the image of {engine}')
                while world.services:
                    world.services.pop().stop()
    return samples


# ---- telling

def ratio(samples: Samples, key: str, one: tuple[str, str], other: tuple[str, str]) -> float:
    return float(rounds.median(samples[one], key) / rounds.median(samples[other], key))


def table(samples: Samples) -> str:
    columns = {'no RUN': ('No RUN s', 2), 'cpu': ('CPU s', 2), 'down': ('Down MB', 2), 'up': ('Up MB', 2),
               'layers': ('Layers moved', 0), 'requests': ('Requests', 0)}
    rows = []
    for (case, engine), found in samples.items():
        is_compared = engine != 'weft' and (case, 'weft') in samples
        rows.append([case, engine, *rounds.spread(found, 'wall'),
                     f'{ratio(samples, "wall", (case, engine), (case, "weft")):.2f}' if is_compared else '',
                     *(f'{rounds.median(found, key):.{digits}f}' for key, (_, digits) in columns.items())])
    heads = ['Case', 'Engine', 'Median s', 'Min', 'Max', 'Ratio to weft', *(head for head, _ in columns.values())]
    return str(rounds.markdown_table(heads, rows, text_columns=2))


def goals(samples: Samples) -> str:
    if ('cold', 'weft') not in samples:
        return ''
    export = ratio(samples, 'wall', ('export', 'weft'), ('cold', 'weft'))
    layers = max(sample['layers'] for sample in samples['unchanged', 'weft'])
    found = [('export: at most 1.1 times as long as cold', export, export <= 1.1),
             ('unchanged: no layer moves', layers, not layers)]
    if ('edit', 'BuildKit') in samples:
        speed = ratio(samples, 'wall', ('edit', 'BuildKit'), ('edit', 'weft'))
        down = ratio(samples, 'down', ('edit', 'weft'), ('edit', 'BuildKit'))
        found += [('edit: at least 1.5 times as fast as BuildKit', speed, speed >= 1.5),
                  ("edit: at most 1.0 times BuildKit's download", down, down <= 1)]
    rows = [[goal, 'met' if is_met else 'missed', f'{value:.4g}'] for goal, value, is_met in found]
    return '\n' + str(rounds.markdown_table(["weft's goal", 'Result', 'Measured'], rows, text_columns=2))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    rounds.add_options(parser, count=bounds.Sized(1, 3))
    installed_buildkit.add_option(parser)
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--only', choices=ENGINES, help='run one builder')
    parser.add_argument('--pip-mount', action='store_true', help='give pip a cache mount, and add the case `requirement`')
    parser.add_argument('--gzip-level', type=int, choices=range(1, 10), default=1, metavar='N', help='default: %(default)s')
    parser.add_argument('--latency', type=float, default=0, metavar='MS', help="the registry's round-trip time")
    parser.add_argument('--verbose', action='store_true', help="print each build's output and requests")
    parser.add_argument('--cache', default=os.path.expanduser('~/.cache/weft-conformance'), metavar='DIR')
    options = bounds.parse(parser)
    programs = {engine: rounds.weft_program(options.weft) if engine == 'weft' else installed_buildkit.programs(options)[0]
                for engine in ENGINES if options.only in (None, engine)}
    if os.geteuid() != 0:
        sys.exit('remote_cache: only root may build: sudo benchmarks/peers/remote_cache.py')
    rounds.need_programs({'runc': 'runc', 'docker-registry': 'docker-registry', 'mmdebstrap': 'mmdebstrap'})
    os.umask(0o022)
    inputs = pathlib.Path(options.cache).resolve() / 'remote-cache'
    bounds.enter_setup()
    prepare(inputs)
    bounds.enter(options)
    load = os.getloadavg()
    samples = measure(options, list(programs), inputs)
    report = {'machine': rounds.machine(tempfile.gettempdir(), load), 'rounds': rounds.round_count(options),
              'versions': {engine: rounds.first_line([program, '--version']) for engine, program in programs.items()},
              'gzip_level': options.gzip_level, 'latency': options.latency, 'pip_mount': options.pip_mount,
              'rows': [{'case': case, 'engine': engine, 'samples': found} for (case, engine), found in samples.items()]}
    rounds.write(options, report, rounds.heading(report) + table(samples) + goals(samples))


if __name__ == '__main__':
    main()
