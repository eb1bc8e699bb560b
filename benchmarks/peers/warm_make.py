#!/usr/bin/env python3
"""Times CI jobs of a C project whose objects are in a cache mount: weft beside a warm BuildKit, with the same Dockerfile.

    sudo benchmarks/peers/warm_make.py (--buildkitd PATH | --only ENGINE…) [--files N] [--jobs N] [--rounds N] [--undeclared]

  cold      an empty store, so the base is pulled and every file is compiled
  one file  --jobs further jobs on the same builder. Each has a fresh checkout, in which one more file has changed.

The engines are `weft docker build`, buildx with `weft docker serve`, and buildctl with buildkitd. The Dockerfile copies the
sources and runs make, with gcc -O2 on all cores. It declares the C files as inputs, unless --undeclared is given.
Each file includes three headers of libc and has 20 small functions. A checkout
gives all files the present time, as git does, and always has the same path. The base has the host's gcc and make.

In every round each engine has a new store and a new loopback registry. The clock runs around the whole command, which writes the
program to a directory; the daemons are running already, buildkitd as in platforms.py. CPU time is that of the whole machine.
After each build the program is run, and must print the version of every source. A wrong program ends the run; a missed goal is
only reported. TMPDIR should have a journal, as in docker_build.py.
Needs root, runc, docker-registry, gcc, make and a static busybox; for buildx Docker's CLI and docker-buildx on the PATH, and for
buildkitd qemu-user-static. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import contextlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path += [f'{HERE}/../../Tests/Conformance', f'{HERE}/../../Tests/EndToEnd']
import bounds  # noqa: E402
import chains  # noqa: E402
import docker_peer  # noqa: E402
import installed_buildkit  # noqa: E402
import rounds  # noqa: E402
from emulating_buildkit import EmulatingBuildKit  # noqa: E402
from support import toolchains  # noqa: E402
from support.buildx_world import Server, add_builder, docker_variables  # noqa: E402
from world import World  # noqa: E402

ENGINES = ('weft', 'buildx', 'BuildKit')
CASES = ('cold', 'one file')
SPEED_GOAL = 5
FUNCTIONS = 20
# Times in layers are whole seconds, and a checkout must be later than the objects of the job before it.
PAUSE_SECONDS = 1.1
DOCKERFILE = '''FROM {base} AS build
WORKDIR /src
COPY . .
ARG WEFT_DECLARED_INPUTS={declared}
RUN --mount=type=cache,target=/objects touch /compiled && make -s -j{cores} && cp /objects/program /
FROM scratch
COPY --from=build /program /compiled /
'''
MAKEFILE = '''/objects/program: $(patsubst %.c,/objects/%.o,$(wildcard *.c))
\t$(CC) -o $@ $^
/objects/%.o: %.c project.h
\techo $< >> /compiled
\t$(CC) -O2 -c -o $@ $<
'''
FUNCTION = '''int {name}(char *text, const int *values, int count) {{
    int sum = {number};
    for (int i = 0; i < count; i++) sum = values[i] % {number} ? sum * 31 + values[i] : sum ^ (int)strlen(text);
    return snprintf(text, 16, "%d", abs(sum));
}}
'''

Sample = dict[str, float]
Samples = dict[tuple[str, str], list[Sample]]


def sources(versions: list[int]) -> dict[str, str]:
    """The program prints the version of each part."""
    names = [f'part{number}' for number in range(len(versions))]
    files = {'Makefile': MAKEFILE,
             'project.h': ''.join(f'#include <{name}.h>\n' for name in ('stdio', 'stdlib', 'string'))
             + ''.join(f'int {name}(void);\n' for name in names),
             'main.c': '#include "project.h"\nint main(void) {\n'
             + ''.join(f'    printf("%d\\n", {name}());\n' for name in names) + '}\n'}
    for name, version in zip(names, versions, strict=True):
        functions = ''.join(FUNCTION.format(name=f'{name}_{number}', number=number + 2) for number in range(FUNCTIONS))
        files[f'{name}.c'] = f'#include "project.h"\n{functions}int {name}(void) {{ return {version}; }}\n'
    return files


class Bench:
    """One round of one engine."""

    def __init__(self, world: World, engine: str, layers: list[bytes], declared: str) -> None:
        self.world, self.engine = world, engine
        self.context, self.output = pathlib.Path(world.path('checkout')), pathlib.Path(world.path('output'))
        base = toolchains.push_toolchain(world.registry(), *layers)
        self.dockerfile = DOCKERFILE.format(base=base, declared=declared, cores=len(os.sched_getaffinity(0)))

    def start(self, options: argparse.Namespace, stack: contextlib.ExitStack) -> rounds.Command:
        """The command of every job."""
        flags, environment = ['--progress=plain', f'--output=type=local,dest={self.output}'], self.world.environment()
        if self.engine == 'weft':
            words = self.world.command('docker', 'build', '--network=host', *flags, str(self.context))
        elif self.engine == 'buildx':
            environment |= docker_variables(self.world.path('docker'))
            add_builder(Server(self.world).create, environment)
            words = ['docker', 'buildx', 'build', '--network=host', '--provenance=false', *flags, str(self.context)]
        else:
            daemon = stack.enter_context(EmulatingBuildKit(installed_buildkit.programs(options), self.world.path('buildkitd')))
            words = [*daemon.buildctl, 'build', '--frontend=dockerfile.v0', f'--local=context={self.context}',
                     f'--local=dockerfile={self.context}', *flags]
        return rounds.Command(words, environment=environment)

    def check_out(self, versions: list[int]) -> None:
        for directory in self.context, self.output:
            shutil.rmtree(directory, ignore_errors=True)
        time.sleep(PAUSE_SECONDS)
        self.context.mkdir()
        for name, text in {'Dockerfile': self.dockerfile, **sources(versions)}.items():
            (self.context / name).write_text(text)

    def job(self, command: rounds.Command, case: str, versions: list[int]) -> Sample:
        name = f'{case}, {self.engine}'
        self.check_out(versions)
        run = docker_peer.measure(command, name)
        if list(map(int, subprocess.check_output([self.output / 'program']).split())) != versions:
            sys.exit(f'{name}: the program is not that of the sources')
        print(f'{name}: {run.wall:.2f} s', file=sys.stderr, flush=True)
        return {'wall': run.wall, 'cpu': run.cpu, 'compiled': len((self.output / 'compiled').read_text().split())}


def measure(options: argparse.Namespace, engines: list[str]) -> Samples:
    samples: Samples = {(case, engine): [] for case in CASES for engine in engines}
    count, layers = rounds.round_count(options), [toolchains.make_layer(), toolchains.gcc_layer()]
    # Stores are removed at the end, so that no build follows the removal of many files.
    with contextlib.ExitStack() as worlds:
        for number in range(count):
            rounds.say_round(number, count)
            for engine in rounds.rotated(engines, number):
                world = worlds.enter_context(chains.new_world(os.path.abspath(options.weft)))
                with contextlib.ExitStack() as stack:
                    bench = Bench(world, engine, layers, '' if options.undeclared else '**/*.c')
                    versions = [0] * (options.files - 1)
                    command = bench.start(options, stack)
                    samples['cold', engine].append(bench.job(command, 'cold', versions))
                    for job in range(options.jobs):
                        versions[job % len(versions)] += 1
                        samples['one file', engine].append(bench.job(command, 'one file', versions))
                while world.services:
                    world.services.pop().stop()
    return samples


def speed_up(samples: Samples, case: str, engine: str) -> float | None:
    if engine == 'BuildKit' or (case, 'BuildKit') not in samples:
        return None
    return float(rounds.median(samples[case, 'BuildKit'], 'wall') / rounds.median(samples[case, engine], 'wall'))


def table(samples: Samples) -> str:
    rows = [[case, engine, *rounds.spread(found, 'wall'), f'{speed:.2f}' if (speed := speed_up(samples, case, engine)) else '',
             f'{rounds.median(found, "cpu"):.2f}', f'{rounds.median(found, "compiled"):.0f}']
            for (case, engine), found in samples.items()]
    heads = ['Case', 'Engine', 'Median s', 'Min', 'Max', 'Times as fast as BuildKit', 'CPU s', 'Files compiled']
    return str(rounds.markdown_table(heads, rows, text_columns=2))


def goals(samples: Samples) -> str:
    rows = [[f'{case}, {engine}: at least {SPEED_GOAL} times as fast as BuildKit', 'met' if speed >= SPEED_GOAL else 'missed',
             f'{speed:.2f}'] for case, engine in samples if case != 'cold' and (speed := speed_up(samples, case, engine))]
    return '\n' + str(rounds.markdown_table(["weft's goal", 'Result', 'Measured'], rows, text_columns=2)) if rows else ''


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    rounds.add_options(parser, count=bounds.Sized(1, 3))
    installed_buildkit.add_option(parser)
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--only', choices=ENGINES, nargs='+', default=ENGINES, help='run these engines')
    parser.add_argument('--files', type=rounds.positive, default=bounds.Sized(60, 300), metavar='N',
                        help='C files, 2 or more; default: %(default)s')
    parser.add_argument('--jobs', type=rounds.positive, default=3, metavar='N', help='after the cold one; default: %(default)s')
    parser.add_argument('--undeclared', action='store_true', help='declare no inputs, so that each job compiles all files')
    options = bounds.parse(parser)
    if options.files < 2:
        parser.error('--files is at least 2')
    programs = {engine: installed_buildkit.programs(options)[0] if engine == 'BuildKit' else rounds.weft_program(options.weft)
                for engine in ENGINES if engine in options.only}
    if os.geteuid() != 0:
        sys.exit('warm_make: only root may build: sudo benchmarks/peers/warm_make.py')
    rounds.need_programs({'runc': 'runc', 'docker-registry': 'docker-registry', 'gcc': 'gcc', 'make': 'make'})
    if 'buildx' in programs and not (shutil.which('docker') and shutil.which(os.environ.get('WEFT_BUILDX') or 'docker-buildx')):
        sys.exit('warm_make: put docker and docker-buildx on the PATH, or leave buildx out with --only')
    os.umask(0o022)
    bounds.enter(options)
    load = os.getloadavg()
    samples = measure(options, list(programs))
    versions = {'BuildKit' if engine == 'BuildKit' else 'weft': program for engine, program in programs.items()} | {'gcc': 'gcc'}
    report = {'machine': rounds.machine(tempfile.gettempdir(), load), 'rounds': rounds.round_count(options),
              'versions': {name: rounds.first_line([program, '--version']) for name, program in versions.items()},
              'files': options.files, 'jobs': options.jobs, 'undeclared': options.undeclared,
              'rows': [{'case': case, 'engine': engine, 'samples': found} for (case, engine), found in samples.items()]}
    rounds.write(options, report, rounds.heading(report) + table(samples) + goals(samples))


if __name__ == '__main__':
    main()
