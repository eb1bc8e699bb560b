#!/usr/bin/env python3
"""What a build costs when little or nothing of a large input has changed: `weft docker build --push` beside BuildKit.

    sudo benchmarks/peers/changed_inputs.py [CASE...] [--buildkitd PATH] [--baseline PATH] [--node] [--rounds N]

  bind        Four steps bind-mount a context of 40 MiB in 2,000 files. One byte changes.
  bind-rw     The same with `rw`.
  bind-fresh  The same as `bind`, and every file has a new time, as in a fresh checkout.
  from-stage  A stage is rebuilt, and a step that takes a second mounts an unchanged directory of it.
  copy        COPY of 20,000 files of 2 KiB. One byte changes.
  copy-fresh  The same, and every file has a new time.
  url         ADD of 100 MiB from a server on loopback that sends an ETag. Nothing changes.
  git         The files of `copy` as a git context. Nothing changes.
  size        COPY of this Python's standard library with each builder's default compression. One byte changes.
  equal-size  The same with weft at gzip level 6.

Without --large, counts and sizes are a tenth. In every round each builder has a new store and registry. With --node, weft also
builds on a mesh of one node, and its client has an empty store for every build. The clock runs around the whole command;
daemons are running already, BuildKit as in platforms.py. CPU time and written bytes (dirtied pages) are those of the whole
machine, with the registry's. Every image is pulled and checked. TMPDIR should have a journal, as in incremental.py. A loop
device needs direct I/O, or its own writes count too.
Needs root, git, runc, docker-registry and a static busybox. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import contextlib
import hashlib
import os
import pathlib
import random
import shutil
import sys
import sysconfig
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path += [f'{HERE}/../../Tests/Conformance', f'{HERE}/../../Tests/EndToEnd']
import bounds  # noqa: E402
import chains  # noqa: E402
import docker_peer  # noqa: E402
import images  # noqa: E402
import incremental  # noqa: E402
import installed_buildkit  # noqa: E402
import meshnodes  # noqa: E402
import rounds  # noqa: E402
from emulating_buildkit import EmulatingBuildKit  # noqa: E402
from support import git_servers  # noqa: E402
from support.docker_world import SETTLE_SECONDS, Directory  # noqa: E402
from support.file_server import Files  # noqa: E402
from world import World, busybox  # noqa: E402

CASES = ('bind', 'bind-rw', 'bind-fresh', 'from-stage', 'copy', 'copy-fresh', 'url', 'git', 'size', 'equal-size')
ON_NODE = 'weft, on a node'
Sample = dict[str, float]


def written_mebibytes() -> float:
    counters = dict(line.split() for line in pathlib.Path('/proc/vmstat').read_text().splitlines())
    return int(counters['nr_dirtied']) * os.sysconf('SC_PAGE_SIZE') / (1 << 20)


def workload(case: str, tenths: int, world: World) -> tuple[str, dict[str, bytes]]:
    """A Dockerfile whose image has the context's `source` as /app/source, and the other files of the context."""
    if case.startswith('bind'):
        mount = f'RUN --mount=target=/src{",rw" * (case == "bind-rw")} mkdir -p /app && cp /src/source /app/'
        return ('FROM BASE\n' + ''.join(f'{mount}{name}\n' for name in ('version', 'lint', 'test', 'source')),
                {f'vendor/{number}': random.Random(number).randbytes(21_000) for number in range(200 * tenths)})
    if case == 'from-stage':
        return ('FROM BASE AS build\nCOPY source /\nRUN mkdir /out && echo same > /out/file\nFROM BASE\n'
                'RUN --mount=from=build,source=/out,target=/in sleep 1 && cp /in/file /\nCOPY source /app/\n', {})
    if case == 'url':
        web = Files(world)
        web.body, web.headers = random.Random(0).randbytes(10 * tenths << 20), {'ETag': '"1"'}
        return f'FROM BASE\nADD {web.url} /\nCOPY source /app/\n', {}
    copy = incremental.WORKLOADS['context'](0 if case.endswith('size') else tenths)
    return copy.dockerfile, copy.context


class Bench:
    """One case for one builder."""

    def __init__(self, world: World, case: str, options: argparse.Namespace) -> None:
        self.world, self.case, self.options, self.registry = world, case, options, world.registry()
        dockerfile, context = workload(case, 10 if options.large else 1, world)
        files = {**context, 'source': '0', 'Dockerfile': dockerfile.replace('BASE', images.push_shell(self.registry, busybox()))}
        self.copied = {f'app/{name}' for name in context if 'COPY . ' in dockerfile}
        if case == 'git':
            self.project = git_servers.repository(world, 'app', {'source': '0'})
            self.project.git('config', 'gc.auto', '0')
            git_servers.push(self.project, files)
            self.project.git('repack', '-adq')
            self.context = git_servers.Daemon(world).url(self.project)
        else:
            self.project = Directory(world.path('app'), files)
            self.context = self.project.folder
        if case.endswith('size'):
            shutil.copytree(sysconfig.get_path('stdlib'), f'{self.context}/lib', symlinks=True,
                            ignore=shutil.ignore_patterns('site-packages'))

    def commands(self, engine: str, stack: contextlib.ExitStack) -> list[list[str]]:
        """For the cold build and the rebuild."""
        output = f'--output=type=image,name={self.registry.host}/app:latest,push=true'
        if engine == 'BuildKit':
            programs = installed_buildkit.programs(self.options)
            daemon = stack.enter_context(EmulatingBuildKit(programs, self.world.path('buildkitd')))
            inputs = ['--opt=context'] if self.case == 'git' else ['--local=context', '--local=dockerfile']
            inputs = [f'{each}={self.context}' for each in inputs]
            return [[*daemon.buildctl, 'build', '--frontend=dockerfile.v0', *inputs, output]] * 2
        words = ['docker', 'build', output + ',compression-level=6' * (self.case == 'equal-size'), self.context]
        if engine != ON_NODE:
            return [self.world.command(*words, '--network=host')] * 2
        mesh = meshnodes.Mesh(self.world.program, self.world.path('mesh'), chains.NODES[:1], 2)
        self.world.services.append(mesh)
        return [self.world.command(*words, f'--mesh={mesh.client()}', '--require-mesh', store=self.world.path(name))
                for name in incremental.BUILDS]

    def edit(self) -> None:
        if self.case not in ('url', 'git'):
            self.project.write({'source': '1'})
        if self.case.endswith('fresh'):
            for path in pathlib.Path(self.context).rglob('*'):
                path.touch()

    def build(self, words: list[str]) -> Sample:
        time.sleep(SETTLE_SECONDS)
        # On a loop device, writing back dirties pages again.
        os.sync()
        before = written_mebibytes()
        run = docker_peer.measure(rounds.Command(words, environment=self.world.environment()), self.case)
        written = written_mebibytes() - before
        files, source = images.files(self.registry, 'app', 'latest'), pathlib.Path(self.project.folder, 'source').read_bytes()
        if files['app/source'][-1] != hashlib.sha256(source).hexdigest() or not self.copied <= set(files):
            sys.exit(f'changed_inputs: wrong image after {" ".join(words)}')
        layers = self.registry.manifest('app', 'latest')[0]['layers'][1:]
        return {'wall': run.wall, 'cpu': run.cpu, 'written': written, 'size': sum(layer['size'] for layer in layers) / 1e6}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('cases', nargs='*', metavar='CASE', default=CASES)
    rounds.add_options(parser, count=bounds.Sized(1, 2))
    installed_buildkit.add_option(parser)
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--baseline', metavar='PATH', help='a build of an earlier commit')
    parser.add_argument('--node', action='store_true', help='also build on a node')
    options = bounds.parse(parser)
    if not set(options.cases) <= set(CASES):
        parser.error(f'the cases are {", ".join(CASES)}')
    if os.geteuid() != 0:
        sys.exit('changed_inputs: only root may build: sudo benchmarks/peers/changed_inputs.py')
    rounds.need_programs({'git': 'git', 'runc': 'runc', 'docker-registry': 'docker-registry'})
    bounds.enter(options)
    engines = incremental.engines('context', options)
    engines |= {ON_NODE: engines['weft']} if options.node else {}
    load, count = os.getloadavg(), rounds.round_count(options)
    samples: dict[tuple[str, str], list[Sample]] = {}
    for case in options.cases:
        for number in range(count):
            rounds.say_round(number, count)
            for engine, program in rounds.rotated(engines.items(), number):
                with chains.new_world(program) as world, contextlib.ExitStack() as stack:
                    bench = Bench(world, case, options)
                    first, second = bench.commands(engine, stack)
                    cold = bench.build(first)
                    bench.edit()
                    samples.setdefault((case, engine), []).append({'cold': cold['wall'], **bench.build(second)})
                    print(case, engine, *(f'{value:.2f}' for value in samples[case, engine][-1].values()), file=sys.stderr)
    rows = [[*key, *(f'{rounds.median(found, name):.2f}' for name in found[0])] for key, found in samples.items()]
    programs = {'weft': options.weft, 'BuildKit': options.buildkitd or 'buildkitd'}
    report = {'machine': rounds.machine(os.environ.get('TMPDIR', '/tmp'), load), 'rounds': count, 'rows': rows,
              'versions': {name: rounds.first_line([path, '--version']) for name, path in programs.items()}}
    header = ['Case', 'Engine', 'Cold s', 'Rebuild s', 'Its CPU s', 'Its MiB written', 'Own layers MB']
    rounds.write(options, report, rounds.heading(report) + rounds.markdown_table(header, rows, text_columns=2))


if __name__ == '__main__':
    main()
