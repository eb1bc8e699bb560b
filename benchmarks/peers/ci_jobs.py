#!/usr/bin/env python3
"""Times CI jobs of a monorepo, each with a fresh clone and an empty client: weft beside a warm BuildKit.

    sudo benchmarks/peers/ci_jobs.py (--buildkitd PATH | --only ENGINE…) [--large] [--files N] [--jobs N] [--with-sources]

  cold       an empty cache, and a registry that has only the base image
  one file   --jobs further jobs, each for a commit that changes one file
  unchanged  one more job for the last commit

A job builds and pushes four images. Each has a step of its own, then `COPY . .` of the whole repository, and a RUN that bundles
its service's quarter of the files. The image gets that bundle's checksums, and with --with-sources the copied files too.

  BuildKit  `docker buildx bake` on buildkitd, which runs as in platforms.py
  bake      the same command on `weft docker serve`
  nodes     four `weft docker build` at once, with an empty store, on two nodes that upload the layers
  one host  the same four commands, with a store that stays
  werf      `weft build` of a werf.yaml with the same images, with a store that stays

In every round each engine has new stores and a new loopback registry. Every job has a new clone, home directory and buildx
configuration. The clock runs around the build command, without the clone. No image has provenance, and layers are gzip at each
builder's default level. CPU time is that of the whole machine. Growth is that of all stores during a job, less the registry's.
Memory is the largest resident size of a weft process, sampled every 50 ms. After each job the images are pulled, and must have
the checksums of the clone's files. A missed goal is only reported.
Needs root, git, runc, docker-registry, a static busybox, and Docker's CLI with docker-buildx on the PATH; for buildkitd
qemu-user-static. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import contextlib
import hashlib
import json
import os
import pathlib
import random
import shlex
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path += [f'{HERE}/../../Tests/Conformance', f'{HERE}/../../Tests/EndToEnd']
import bounds  # noqa: E402
import chains  # noqa: E402
import docker_peer  # noqa: E402
import images  # noqa: E402
import installed_buildkit  # noqa: E402
import meshnodes  # noqa: E402
import rounds  # noqa: E402
from emulating_buildkit import EmulatingBuildKit  # noqa: E402
from support.buildx_world import CREATE, Server, add_builder, docker_variables  # noqa: E402
from world import Project, World, busybox, image, werf  # noqa: E402

ENGINES = ('BuildKit', 'bake', 'nodes', 'one host', 'werf')
CASES = ('cold', 'one file', 'unchanged')
SERVICES = ('accounts', 'billing', 'catalog', 'orders')
FILES_PER_DIRECTORY = 25
# Nodes grant no claim for so long after they have met (ClaimLimits.settleTime).
SETTLE_SECONDS = 3
SPEED_GOALS = {('one file', 'bake'): 2.5, ('one file', 'nodes'): 2.5, ('one file', 'werf'): 4}
GROWTH_GOAL_MB, COLD_NODES_GOAL = 5, 1.5
DOCKERFILE = '''FROM {base} AS build
RUN echo {name} > /service
WORKDIR /app
COPY . .
RUN cd services/{name} && find . -type f | sort | busybox xargs cat | sha256sum > /bundle.sum
FROM {final}
COPY --from=build /bundle.sum /{name}.sum
'''

Sample = dict[str, float]
Samples = dict[tuple[str, str], list[Sample]]


def disk_bytes(*paths: str) -> int:
    present = [path for path in paths if os.path.exists(path)]
    # A daemon may remove its temporary files meanwhile, which du reports and survives.
    lines = subprocess.run(['du', '-scx', '--block-size=1', *present], capture_output=True, text=True).stdout
    return int(lines.splitlines()[-1].split()[0]) if present else 0


@contextlib.contextmanager
def watching_memory(program: str) -> Iterator[list[int]]:
    """Collects the peak resident KiB of the processes that run `program`."""
    peaks, done = [0], threading.Event()

    def watch() -> None:
        while not done.wait(0.05):
            for process in pathlib.Path('/proc').glob('[0-9]*'):
                with contextlib.suppress(OSError, IndexError):
                    if os.readlink(process / 'exe') == program:
                        peaks.append(int((process / 'status').read_text().split('VmHWM:')[1].split()[0]))

    thread = threading.Thread(target=watch)
    thread.start()
    try:
        yield peaks
    finally:
        done.set()
        thread.join()


def generated_sources(world: World, count: int) -> Project:
    """Files of about 7 kB. No two are equal, and git stores none as a delta."""
    texts = docker_peer.source_texts()
    parts, chance = [next(texts) for _ in range(4000)], random.Random(0)
    sources: Project = world.project({}, name='sources')
    # It would go on in the background, during a build.
    sources.git('config', 'gc.auto', '0')
    sources.write({f'services/{name}/package{number // FILES_PER_DIRECTORY}/file{number}.js':
                   f'// {name} {number}\n' + ''.join(chance.choices(parts, k=4))
                   for name in SERVICES for number in range(count // len(SERVICES))})
    sources.git('config', 'core.compression', '1')
    sources.commit()
    sources.git('repack', '-qad', '--window=0')
    return sources


def commit(project: Project, files: dict[str, str]) -> None:
    """The work tree needs no other file."""
    project.write(files)
    project.git('add', *files)
    project.git('commit', '-qm', 'Change')


class Bench:
    """One round of one engine."""

    def __init__(self, world: World, engine: str, sources: Project, options: argparse.Namespace,
                 stack: contextlib.ExitStack) -> None:
        self.world, self.engine, self.jobs, self.registry = world, engine, 0, world.registry()
        self.origin = self.repository(sources, options.with_sources)
        self.create, self.stores = '', [world.store]
        self.flags: list[str] = []
        if engine == 'BuildKit':
            daemon = stack.enter_context(EmulatingBuildKit(installed_buildkit.programs(options), world.path('buildkitd')))
            self.create, self.stores = CREATE + daemon.address, [world.path('buildkitd')]
        elif engine == 'bake':
            self.create = Server(world, store=world.store).create
        elif engine == 'nodes':
            settings = {'uploads': [{'registry': self.registry.host, 'plainHTTP': True}]}
            mesh = meshnodes.Mesh(world.program, world.path('mesh'), 'ab', slots=2, settings=settings)
            world.services.append(mesh)
            time.sleep(SETTLE_SECONDS)
            self.flags = [f'--mesh={mesh.client(here="never")}', '--require-mesh']
            self.stores = [world.path('mesh/stores'), world.path('client-stores')]
            os.mkdir(self.stores[1])

    def repository(self, sources: Project, with_sources: bool) -> Project:
        """The sources, and the files that name this round's registry."""
        origin: Project = self.world.project({})
        origin.git('config', 'gc.auto', '0')
        origin.git('fetch', '-q', '--keep', sources.folder)
        origin.git('reset', '-q', 'FETCH_HEAD')
        base = images.push_shell(self.registry, busybox())
        targets = {name: {'dockerfile': f'{name}.Dockerfile', 'network': 'none', 'tags': [self.name(name)]} for name in SERVICES}
        files = {f'{name}.Dockerfile': DOCKERFILE.format(base=base, name=name, final='build' if with_sources else base)
                 for name in SERVICES}
        files['werf.yaml'] = werf(*(image(name, f'{name}.Dockerfile', network='none') for name in SERVICES))
        files['docker-bake.json'] = json.dumps({'group': {'default': {'targets': SERVICES}}, 'target': targets})
        commit(origin, files | {'.dockerignore': '.git\n'})
        return origin

    def name(self, service: str) -> str:
        return f'{self.registry.host}/shop:{service}'

    def command(self, job: pathlib.Path) -> rounds.Command:
        environment, clone = self.world.environment(HOME=str(job / 'user')), str(job / 'clone')
        store = self.world.path(f'client-stores/{job.name}') if self.engine == 'nodes' else self.world.store

        def weft(*words: str) -> list[str]:
            return list(self.world.command(*words, *self.flags, store=store, home=str(job / 'home')))

        if self.create:
            environment |= docker_variables(str(job / 'docker'))
            add_builder(self.create, environment)
            bake = ['docker', 'buildx', 'bake', '--push', '--provenance=false']
            return rounds.Command(bake, folder=clone, environment=environment)
        if self.engine == 'werf':
            words = weft('build', f'--repo={self.registry.host}/shop', '--add-custom-tag=%image%', '--insecure-registry')
            return rounds.Command(words, folder=clone, environment=environment)
        builds = [weft('docker', 'build', '--push', '--provenance=false', '--network=none', '--insecure-registry',
                       f'--file={name}.Dockerfile', f'--tag={self.name(name)}', '.') for name in SERVICES]
        script = ''.join(f'{shlex.join(words)} & pids+=($!); ' for words in builds)
        return rounds.Command(script + 'for p in ${pids[@]}; do wait $p || exit; done',
                              shell=True, folder=clone, environment=environment)

    def job(self, case: str) -> Sample:
        self.jobs += 1
        job, name = pathlib.Path(self.world.path(f'job-{self.jobs}')), f'{case}, {self.engine}'
        if case == 'one file':
            commit(self.origin,
                   {f'services/{SERVICES[self.jobs % len(SERVICES)]}/package0/file0.js': f'// {self.jobs}\n' * 800})
        (job / 'user').mkdir(parents=True)
        self.origin.git('clone', '-q', '.', str(job / 'clone'))
        command, before = self.command(job), self.stored_bytes()
        with watching_memory(self.world.program) as peaks:
            run = docker_peer.measure(command, name)
        self.check(job / 'clone', name)
        # Daemons remove their temporary files after the answer.
        time.sleep(1)
        print(f'{name}: {run.wall:.2f} s, {run.cpu:.2f} s of CPU', file=sys.stderr, flush=True)
        return {'wall': run.wall, 'cpu': run.cpu, 'growth': (self.stored_bytes() - before) / 1e6,
                'memory': max(peaks) * 1024 / 1e6}

    def stored_bytes(self) -> int:
        return disk_bytes(*self.stores) - disk_bytes(self.registry.folder)

    def check(self, clone: pathlib.Path, what: str) -> None:
        for service in SERVICES:
            paths = sorted(str(path) for path in (clone / 'services' / service).rglob('*.js'))
            line = hashlib.sha256(b''.join(pathlib.Path(path).read_bytes() for path in paths)).hexdigest() + '  -\n'
            found = docker_peer.image_files(self.registry, 'shop', service)[f'{service}.sum']
            if found[-1] != hashlib.sha256(line.encode()).hexdigest():
                sys.exit(f'{what}: the image of {service} is not that of the clone')


def measure(options: argparse.Namespace) -> Samples:
    samples: Samples = {(case, engine): [] for case in CASES for engine in options.only}
    count = rounds.round_count(options)
    # Stores are removed at the end, so that no build follows the removal of many files.
    with contextlib.ExitStack() as worlds:
        sources = generated_sources(worlds.enter_context(chains.new_world(options.weft)), options.files)
        for number in range(count):
            rounds.say_round(number, count)
            for engine in rounds.rotated(options.only, number):
                world = worlds.enter_context(chains.new_world(options.weft))
                with contextlib.ExitStack() as stack:
                    bench = Bench(world, engine, sources, options, stack)
                    for case in ['cold', *['one file'] * options.jobs, 'unchanged']:
                        samples[case, engine].append(bench.job(case))
                while world.services:
                    world.services.pop().stop()
    return samples


def ratio(samples: Samples, one: tuple[str, str], other: tuple[str, str], key: str) -> float | None:
    if one == other or one not in samples or other not in samples:
        return None
    return float(rounds.median(samples[one], key) / rounds.median(samples[other], key))


def table(samples: Samples) -> str:
    rows = [[case, engine, *rounds.spread(found, 'wall'),
             f'{speed:.2f}' if (speed := ratio(samples, (case, 'BuildKit'), (case, engine), 'wall')) else '',
             f'{rounds.median(found, "cpu"):.2f}', f'{rounds.median(found, "growth"):.1f}',
             f'{max(sample["memory"] for sample in found):.0f}' if engine != 'BuildKit' else '']
            for (case, engine), found in samples.items()]
    heads = ['Case', 'Engine', 'Median s', 'Min', 'Max', 'Times as fast as BuildKit', 'CPU s', 'Growth MB', 'Memory MB']
    return str(rounds.markdown_table(heads, rows, text_columns=2))


def goals(samples: Samples) -> str:
    results = [(f'{case}, {engine}: at least {goal} times as fast as BuildKit', speed >= goal, speed)
               for (case, engine), goal in SPEED_GOALS.items()
               if (speed := ratio(samples, (case, 'BuildKit'), (case, engine), 'wall'))]
    for (case, engine), found in samples.items():
        if case == 'one file' and engine != 'BuildKit':
            growth = rounds.median(found, 'growth')
            results.append((f'{case}, {engine}: stores grow by less than {GROWTH_GOAL_MB} MB', growth < GROWTH_GOAL_MB, growth))
    if cost := ratio(samples, ('cold', 'nodes'), ('cold', 'one host'), 'cpu'):
        results.append((f'cold, nodes: at most {COLD_NODES_GOAL} times the CPU of one host', cost <= COLD_NODES_GOAL, cost))
    rows = [[goal, 'met' if is_met else 'missed', f'{value:.2f}'] for goal, is_met, value in results]
    return '\n' + str(rounds.markdown_table(["weft's goal", 'Result', 'Measured'], rows, text_columns=2)) if rows else ''


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    rounds.add_options(parser, count=bounds.Sized(1, 3))
    installed_buildkit.add_option(parser)
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--only', choices=ENGINES, nargs='+', default=ENGINES, help='run these engines')
    parser.add_argument('--files', type=rounds.positive, default=bounds.Sized(1000, 8000), metavar='N',
                        help=f'{len(SERVICES)} or more; default: %(default)s')
    parser.add_argument('--jobs', type=rounds.positive, default=3, metavar='N', help='with a changed file; default: %(default)s')
    parser.add_argument('--with-sources', action='store_true', help='push the copied files too')
    options = bounds.parse(parser)
    if options.files < len(SERVICES):
        parser.error(f'--files is at least {len(SERVICES)}')
    options.weft = os.path.realpath(rounds.weft_program(options.weft))
    programs = {'weft': options.weft}
    if 'BuildKit' in options.only:
        programs['BuildKit'] = installed_buildkit.programs(options)[0]
    if os.geteuid() != 0:
        sys.exit('ci_jobs: only root may build: sudo benchmarks/peers/ci_jobs.py')
    rounds.need_programs({'git': 'git', 'runc': 'runc', 'docker-registry': 'docker-registry'})
    os.umask(0o022)
    bounds.enter(options)
    load = os.getloadavg()
    samples = measure(options)
    report = {'machine': rounds.machine(tempfile.gettempdir(), load), 'rounds': rounds.round_count(options),
              'versions': {name: rounds.first_line([program, '--version']) for name, program in programs.items()},
              'files': options.files, 'jobs': options.jobs, 'with_sources': options.with_sources,
              'rows': [{'case': case, 'engine': engine, 'samples': found} for (case, engine), found in samples.items()]}
    rounds.write(options, report, rounds.heading(report) + table(samples) + goals(samples))


if __name__ == '__main__':
    main()
