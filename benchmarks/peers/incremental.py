#!/usr/bin/env python3
"""Times a cold build and the rebuild after one file has changed, with the push to a loopback registry.

    sudo benchmarks/peers/incremental.py CASE... [--buildkitd PATH] [--baseline PATH] [--rounds N]

  copy-from    A stage's last steps are rebuilt, and COPY --from takes 100,000 files of an earlier step of that stage.
  rewritten    The same, but the step that writes the files runs again, and gives them the same contents.
  unpublished  A stage that is in no image writes 1 GiB.
  context      COPY of a context of 20,000 files.
  mesh         20 images: each writes 500 files, sorts and compresses 100,000 lines, and copies both onto the base.
               One host stands beside three nodes whose client has an empty store for every build.

Files have 2 KiB, 100 to a directory. Without --large, the counts and sizes are a tenth.
In every round each builder has a new store and registry. The clock runs around the whole command; daemons are running already.
CPU time is that of the whole machine, with the registry's. Every changed image is pulled, and its files are checked.
BuildKit runs as in platforms.py. TMPDIR should have a journal: ext4 without one creates files slowly after many were deleted.
Needs root, git, runc, etcd, docker-registry and a static busybox. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import contextlib
import hashlib
import io
import json
import os
import pathlib
import random
import sys
import tarfile
from collections.abc import Callable
from dataclasses import dataclass, field

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path += [f'{HERE}/../../Tests/Conformance', f'{HERE}/../../Tests/EndToEnd']
import bounds  # noqa: E402
import chains  # noqa: E402
import images  # noqa: E402
import installed_buildkit  # noqa: E402
import rounds  # noqa: E402
from emulating_buildkit import EmulatingBuildKit  # noqa: E402
from support import multiarch  # noqa: E402
from world import World, busybox, image, werf  # noqa: E402

FILE_BYTES = 2048
FILES_PER_DIRECTORY = 100
WARM_BYTES = 2 << 30
BUILDS = ('cold', 'rebuild')


@dataclass
class Workload:
    """Each image has its context's `source` as /app/source, and `file_count` files named part* below /app."""

    dockerfile: str
    file_count: int = 0
    context: dict[str, bytes] = field(default_factory=dict)
    image_count: int = 1


def text(seed: int) -> bytes:
    return random.Random(seed).randbytes(FILE_BYTES // 2).hex().encode()


def package() -> bytes:
    with io.BytesIO() as output:
        with tarfile.open(fileobj=output, mode='w') as archive:
            for number in range(FILES_PER_DIRECTORY):
                entry = tarfile.TarInfo(f'part{number}')
                entry.size = FILE_BYTES
                archive.addfile(entry, io.BytesIO(text(number)))
        return output.getvalue()


def with_modules(steps: str, file_count: int, image_count: int = 1) -> Workload:
    install = (f'COPY package /\nRUN for n in $(seq {file_count // FILES_PER_DIRECTORY}); do mkdir -p /app/modules/$n && '
               'busybox tar -xmf /package -C /app/modules/$n; done; echo IMAGE > /app/modules/name\n')
    return Workload(
        f'FROM BASE AS build\n{steps.replace("INSTALL", install)}\n'
        'FROM BASE\nCOPY --from=build /app/modules /app/modules\nCOPY --from=build /app/out /app\n',
        file_count, {'package': package()}, image_count)


COMPILE = 'COPY source /app/\nRUN mkdir /app/out && cp /app/source /app/out/'
# By tenths of the full size.
WORKLOADS: dict[str, Callable[[int], Workload]] = {
    'copy-from': lambda size: with_modules(f'INSTALL{COMPILE}', 10_000 * size),
    'rewritten': lambda size: with_modules(f'{COMPILE}\nINSTALL', 10_000 * size),
    'unpublished': lambda size: Workload(
        f'FROM BASE AS build\n{COMPILE} && busybox dd if=/dev/zero of=/objects bs=1M count={1024 * size // 10}\n'
        'FROM BASE\nCOPY --from=build /app/out /app\n'),
    'context': lambda size: Workload(
        'FROM BASE\nCOPY . /app\n', 2000 * size,
        {f'src/{number // FILES_PER_DIRECTORY}/part{number}': text(number) for number in range(2000 * size)}),
    'mesh': lambda size: with_modules(
        f'INSTALL{COMPILE} && seq 100000 | sort -r | busybox gzip > /app/out/table', 500, 2 * size),
}


class Bench:
    """A project with a registry of its own. Only its first image changes."""

    def __init__(self, world: World, workload: Workload) -> None:
        self.world, self.workload, self.registry = world, workload, world.registry()
        self.repo, self.report = f'{self.registry.host}/shop', pathlib.Path(world.path('report.json'))
        dockerfile = workload.dockerfile.replace('BASE', images.push_shell(self.registry, busybox()))
        names = [f'app{number}' for number in range(workload.image_count)]
        files = {'werf.yaml': werf(*(image(name, context=name) for name in names))}
        for name in names:
            context = {**workload.context, 'Dockerfile': dockerfile.replace('IMAGE', name), 'source': name}
            files |= {f'{name}/{path}': content for path, content in context.items()}
        self.project = world.project({})
        # Packed like a clone, and not by a git that works in the background.
        self.project.git('config', 'gc.auto', '0')
        self.project.write(files)
        self.project.commit()
        self.project.git('repack', '-adq')

    def commands(self, engine: str, options: argparse.Namespace, stack: contextlib.ExitStack) -> list[list[str]]:
        """One for each of BUILDS."""
        if engine == 'BuildKit':
            daemon = stack.enter_context(EmulatingBuildKit(installed_buildkit.programs(options), self.world.path('buildkitd')))
            return [daemon.build_command(f'{self.project.folder}/app0', [multiarch.HOST], f'{self.repo}:latest')] * len(BUILDS)
        report = ['--save-build-report', f'--build-report-path={self.report}']
        if engine.endswith('nodes'):
            mesh = chains.start_mesh(self.world, self.registry.host, slots=2)
            return [mesh.command(self.project.folder, store=build, repo=self.repo) + report for build in BUILDS]
        return [self.world.command('build', f'--dir={self.project.folder}', f'--repo={self.repo}', *report)] * len(BUILDS)

    def build(self, words: list[str], source: str) -> rounds.Sample:
        self.project.write({'app0/source': source})
        self.project.commit()
        os.sync()
        # A virtual machine may have given its free pages back to its host, and whoever touches them first pays for that.
        bytearray(WARM_BYTES)
        before = chains.busy_cores_seconds()
        sample: rounds.Sample = rounds.run(rounds.Command(words, environment=self.world.environment()), source)
        sample.cpu = chains.busy_cores_seconds() - before
        tag = json.loads(self.report.read_text())['Images']['app0']['DockerTag'] if self.report.exists() else 'latest'
        files = images.files(self.registry, 'shop', tag)
        count = sum(path.startswith('app/') and '/part' in path for path in files)
        if files['app/source'][-1] != hashlib.sha256(source.encode()).hexdigest() or count != self.workload.file_count:
            sys.exit(f'incremental: wrong image after {" ".join(words)}')
        return sample


def engines(case: str, options: argparse.Namespace) -> dict[str, str]:
    """With the weft program of each one's world."""
    paths = {'weft': options.weft, 'baseline': options.baseline}
    found = {name: rounds.weft_program(path) for name, path in paths.items() if path}
    if case == 'mesh':
        return found | {f'{name}, three nodes': path for name, path in found.items()}
    return found | ({'BuildKit': found['weft']} if options.buildkitd else {})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('cases', choices=list(WORKLOADS), nargs='+', metavar='CASE')
    rounds.add_options(parser, count=bounds.Sized(1, 2))
    installed_buildkit.add_option(parser)
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--baseline', metavar='PATH', help='a build of an earlier commit')
    options = bounds.parse(parser)
    if os.geteuid() != 0:
        sys.exit('incremental: only root may build: sudo benchmarks/peers/incremental.py')
    rounds.need_programs({'git': 'git', 'runc': 'runc', 'docker-registry': 'docker-registry', 'etcd': 'etcd-server'})
    bounds.enter(options)
    load, count = os.getloadavg(), rounds.round_count(options)
    samples: dict[tuple[str, str], list[rounds.Sample]] = {}
    for case in options.cases:
        workload = WORKLOADS[case](10 if options.large else 1)
        for number in range(count):
            rounds.say_round(number, count)
            for engine, program in rounds.rotated(engines(case, options).items(), number):
                with chains.new_world(program) as world, contextlib.ExitStack() as stack:
                    bench = Bench(world, workload)
                    for build, words in zip(BUILDS, bench.commands(engine, options, stack), strict=True):
                        samples.setdefault((f'{case}, {build}', engine), []).append(bench.build(words, build))
    rows = sorted(rounds.summarize(samples, own='weft'), key=lambda row: row['case'])
    programs = {'weft': options.weft, 'BuildKit': options.buildkitd or 'buildkitd'}
    report = {'machine': rounds.machine(os.environ.get('TMPDIR', '/tmp'), load), 'rounds': count, 'rows': rows,
              'versions': {name: rounds.first_line([path, '--version']) for name, path in programs.items()}}
    rounds.write(options, report, rounds.heading(report) + rounds.table(rows, unit='s', scale=1))


if __name__ == '__main__':
    main()
