#!/usr/bin/env python3
"""Times builds of a monorepo of Stapel images beside the Dockerfile monorepo of benchmarks/peers/nothing.

    sudo benchmarks/peers/stapel.py [--keep DIR] [--large] [--images N] [--files N] [--commits N] [--rounds N]

The repository is made by stapel_monorepo.py. Its modules are first built in --slices groups, each at another commit of the
first tenth of the history, so every later build has that many old commits to check and to compare with. Stages are kept in
the local store.

  nothing to do   dockerfile: as many Dockerfile images and files
                  stapel: werf-rendered.yaml, so without rendering
                  stapel with templates: werf.yaml
  one file        a new commit changes one source file, which rebuilds three images of its module and `bundle`: in a clone
                  with a tenth of the history, and with all of it

Peak memory and git processes come from one more run of each. Large first builds take minutes: --keep DIR keeps repositories
and stores for the next run of the same size. Needs root, git and what `weft doctor` asks for. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls
import argparse
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from typing import Any

sys.dont_write_bytecode = True
import bounds  # noqa: E402
import monorepo  # noqa: E402
import rounds  # noqa: E402
from stapel_monorepo import Shape, name, source_path  # noqa: E402

HERE = pathlib.Path(__file__).resolve().parent
RENDERED = '--config=werf-rendered.yaml'
# src, build, module and bundle.
REBUILT = 4

Cases = dict[str, dict[str, rounds.Command]]


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    rounds.add_options(parser)
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    for size, large in vars(Shape()).items():
        parser.add_argument(f'--{size}', type=rounds.positive, default=bounds.Sized(large // 10, large),
                            help='default: %(default)s')
    parser.add_argument('--slices', type=rounds.positive, default=bounds.Sized(4, 20), help='default: %(default)s')
    parser.add_argument('--keep', type=pathlib.Path, metavar='DIR', help='default: a temporary directory')
    return bounds.parse(parser)


def git(folder: pathlib.Path, *arguments: str) -> str:
    identity = ['-c', 'user.name=weft', '-c', 'user.email=weft@example.com', '-c', 'gc.auto=0']
    return subprocess.check_output(['git', '-C', str(folder), *identity, *arguments], text=True)


class Benchmark:
    def __init__(self, options: argparse.Namespace, root: pathlib.Path) -> None:
        self.shape = Shape(options.images, options.files, options.commits)
        self.slices: int = min(options.slices, max(self.shape.modules, 1))
        self.weft: str = rounds.weft_program(options.weft)
        self.work = root.resolve() / f'{options.images}-{options.files}-{options.commits}-{self.slices}'
        self.long, self.short, self.dockerfiles = (self.work / part for part in ('long', 'short', 'dockerfiles'))

    def build(self, folder: pathlib.Path, *more: str, rebuilt: int | None = None) -> rounds.Command:
        """With `rebuilt`, all other images must be reused."""
        def check(output: str) -> str | None:
            reused = len(re.findall(r'seconds\) reused\b', output))
            expected = reused if rebuilt is None else self.shape.images - rebuilt
            return None if reused == expected else f'{reused} images were reused instead of {expected}'
        store = self.work / ('dockerfile-store' if folder == self.dockerfiles else 'stapel-store')
        words = [self.weft, 'build', f'--dir={folder}', f'--backend-storage-path={store}', f'--home-dir={store}-home']
        return rounds.Command([*words, *more], folder=folder, environment={'WEFT_MESH': 'none'}, check=check)

    def generate(self) -> None:
        for folder in (self.long, self.short, self.dockerfiles):
            shutil.rmtree(folder, ignore_errors=True)
        # In a process of its own: a child's peak memory counts that of its parent.
        sizes = [f'--{key}={value}' for key, value in vars(self.shape).items()]
        subprocess.run([sys.executable, HERE / 'stapel_monorepo.py', self.long, *sizes], check=True)
        git(self.work, 'clone', '--quiet', '--no-local', '--single-branch', '--branch=short', 'long', 'short')
        monorepo.make(self.dockerfiles, self.shape.images, self.shape.files)

    def build_slices(self) -> None:
        commits = git(self.short, 'rev-list', '--reverse', 'short').split()
        for number in range(self.slices):
            git(self.short, 'checkout', '--quiet', '--detach', commits[number * len(commits) // self.slices])
            modules = [f'module-{name(module)}' for module in range(number, self.shape.modules, self.slices)]
            seconds = rounds.run(self.build(self.short, RENDERED, *modules), 'a first build').wall
            print(f'slice {number + 1} of {self.slices}: {seconds:.1f} s', file=sys.stderr, flush=True)
        git(self.short, 'checkout', '--quiet', 'short')

    def prepare(self) -> None:
        """Goes on where an earlier run with the same directory ended."""
        self.work.mkdir(parents=True, exist_ok=True)
        for step in (self.generate, self.build_slices):
            done = self.work / f'{step.__name__}.done'
            if not done.exists():
                step()
                done.touch()
        for folder in (self.short, self.long, self.dockerfiles):
            git(folder, 'reset', '--quiet', '--hard')
            rounds.run(self.build(folder), f'the first build of {folder.name}')

    def one_file(self, folder: pathlib.Path) -> rounds.Command:
        def commit() -> None:
            (folder / source_path(self.shape.modules - 1, 0)).write_text(f'{time.time_ns()}\n')
            git(folder, 'commit', '--quiet', '--all', '--message=One file')
        command = self.build(folder, RENDERED, rebuilt=REBUILT)
        command.before = commit
        return command

    def cases(self) -> Cases:
        return {
            'nothing to do': {
                'dockerfile': self.build(self.dockerfiles, rebuilt=0),
                'stapel': self.build(self.long, RENDERED, rebuilt=0),
                'stapel with templates': self.build(self.long, rebuilt=0)},
            'one file': {
                f'{self.shape.commits // 10:,} commits': self.one_file(self.short),
                f'{self.shape.commits:,} commits': self.one_file(self.long)}}

    def resources(self, command: rounds.Command) -> tuple[float, int]:
        """Peak MB of the largest process, and how many times git was started."""
        with tempfile.TemporaryDirectory(dir=self.work) as folder:
            shim, log = pathlib.Path(folder, 'git'), pathlib.Path(folder, 'log')
            real = shlex.quote(shutil.which('git') or 'git')
            shim.write_text(f'#!/bin/sh\necho >> {shlex.quote(str(log))}\nexec {real} "$@"\n')
            shim.chmod(0o755)
            if command.before:
                command.before()
            environment = {**os.environ, **command.environment, 'PATH': f'{folder}:{os.environ["PATH"]}'}
            process = subprocess.Popen(command.words, cwd=command.folder, env=environment, stdout=subprocess.DEVNULL)
            _, status, usage = os.wait4(process.pid, 0)
            process.returncode = os.waitstatus_to_exitcode(status)
            if process.returncode:
                raise SystemExit(f'exit code {process.returncode}: {shlex.join(command.words)}')
            return usage.ru_maxrss * 1024 / 1e6, len(log.read_bytes())

    def rows(self, count: int) -> list[dict[str, Any]]:
        """Ratios are to the first engine of each case."""
        rows: list[dict[str, Any]] = []
        for case, engines in self.cases().items():
            for row in rounds.summarize(rounds.measure({case: engines}, count, warm=1), own=next(iter(engines))):
                row['peak_mb'], row['git_processes'] = self.resources(engines[row['engine']])
                rows.append(row)
        order = [engine for engines in self.cases().values() for engine in engines]
        return sorted(rows, key=lambda row: order.index(row['engine']))


def report(options: argparse.Namespace, root: pathlib.Path) -> None:
    load, count = os.getloadavg(), rounds.round_count(options)
    benchmark = Benchmark(options, root)
    benchmark.prepare()
    rows = benchmark.rows(count)
    versions = {'weft': rounds.first_line([benchmark.weft, '--version']), 'git': rounds.first_line(['git', '--version'])}
    results = {'machine': rounds.machine(str(root), load), 'versions': versions, 'rounds': count,
               'shape': vars(benchmark.shape), 'rows': rows}
    table = rounds.markdown_table(
        ['Case', 'Project', 'Median ms', 'Min', 'Max', 'Ratio', 'CPU ms', 'Ratio of CPU', 'Peak MB', 'git processes'],
        [[row['case'], row['engine'], *(f'{row[key] * 1000:.0f}' for key in ('median', 'min', 'max')),
          f'{row["ratio"]:.2f}', f'{row["cpu"] * 1000:.0f}', f'{row["cpu_ratio"]:.2f}', f'{row["peak_mb"]:.0f}',
          str(row['git_processes'])] for row in rows], text_columns=2)
    rounds.write(options, results, rounds.heading(results) + table)


def main() -> None:
    options = parse()
    if os.geteuid() != 0:
        sys.exit('stapel: only root may build: sudo benchmarks/peers/stapel.py')
    bounds.enter(options)
    if options.keep:
        report(options, options.keep)
        return
    with tempfile.TemporaryDirectory(prefix='stapel-') as root:
        report(options, pathlib.Path(root))


if __name__ == '__main__':
    main()
