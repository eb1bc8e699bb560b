#!/usr/bin/env python3
"""Counts and times the requests of builds that publish many small images to a docker-registry, beside an earlier weft.

    sudo benchmarks/peers/registry.py [--baseline PATH] [--images N] [--latency MS]... [--case NAME]... [--rounds N] [--kinds]

  first     an empty repo and an empty store: every image is built and published
  commit    then a new commit that changes no image: each gets a `meta-` tag

Each image is FROM scratch with one COPY of a file of its own. In every round each weft gets a new registry and a new store.
Requests pass through slowlink.py, which counts them and adds the round-trip time of --latency. After each build the repo must
have every image's stage and service tags, each with a manifest digest of its own.
Without latency, the registry's own CPU time limits a first build on a host with few cores.
Needs root, git and docker-registry. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import collections
import json
import os
import pathlib
import statistics
import sys
from collections.abc import Callable
from dataclasses import dataclass

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.append(f'{HERE}/../../Tests/EndToEnd')
import bounds  # noqa: E402
import rounds  # noqa: E402
from slowlink import SlowLink  # noqa: E402
from world import World, image, werf  # noqa: E402

REPOSITORY = 'shop'


@dataclass
class Sample:
    seconds: float
    cpu: float
    registry_cpu: float
    requests: collections.Counter[str]


def project_files(images: int) -> dict[str, str]:
    names = [f'service-{number:04}' for number in range(images)]
    files = {'werf.yaml': werf(*(image(name, context=name) for name in names))}
    for name in names:
        files[f'{name}/Dockerfile'] = f'FROM scratch\nCOPY main.txt /app/\nCMD ["/app/{name}"]\n'
        files[f'{name}/main.txt'] = f'{name}\n' * 100
    return files


class Bench:
    """One weft with a project, a store and a registry behind a slow link."""

    def __init__(self, world: World, images: int, latency: float) -> None:
        self.world, self.images = world, images
        self.project = world.project(project_files(images))
        self.registry = world.registry()
        self.link = SlowLink(self.registry.port, latency)
        world.services.append(self.link)

    def registry_cpu(self) -> float:
        fields = pathlib.Path(f'/proc/{self.registry.process.pid}/stat').read_text().rpartition(')')[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf('SC_CLK_TCK')

    def build(self, rebuilt: bool, store: str | None = None) -> Sample:
        report = self.world.path('report.json')
        words = self.world.command('build', f'--repo={self.link.host}/{REPOSITORY}', '--save-build-report',
                                   f'--build-report-path={report}', store=store)
        os.sync()
        before = self.registry_cpu()
        run = rounds.run(rounds.Command(words, folder=self.project.folder, environment=self.world.environment()), 'weft build')
        sample = Sample(run.wall, run.cpu, self.registry_cpu() - before, self.link.take())
        self.check(report, rebuilt)
        return sample

    def check(self, report: str, rebuilt: bool) -> None:
        records = json.loads(pathlib.Path(report).read_text())['Images']
        if len(records) != self.images or any(record['Rebuilt'] != rebuilt for record in records.values()):
            sys.exit(f'registry: not all of {self.images} images were {"built" if rebuilt else "reused"}')
        folder = pathlib.Path(self.registry.folder, 'data/docker/registry/v2/repositories', REPOSITORY, '_manifests/tags')
        digests = {tag.name: (tag / 'current/link').read_text() for tag in folder.iterdir()}
        commit = self.project.git('rev-parse', 'HEAD').strip()
        kept = {tag.rpartition('_')[2] for tag in digests if tag.startswith('meta-') and f'_{commit}_' in tag}
        for name, record in records.items():
            stage = record['DockerTag']
            if digests.get(stage) != record['DockerImageDigest'] or stage not in kept or f'managed-image-{name}' not in digests:
                sys.exit(f'registry: the repo lacks the stage or a service tag of {name}')
        if len(set(digests.values())) != len(digests):
            sys.exit('registry: two tags share a manifest')


def first_build(bench: Bench) -> Sample:
    return bench.build(rebuilt=True)


def new_commit(bench: Bench) -> Sample:
    bench.project.commit()
    return bench.build(rebuilt=False)


# In the order in which they run on one bench.
CASES: dict[str, Callable[[Bench], Sample]] = {'first': first_build, 'commit': new_commit}


def measure(program: str, cases: list[str], images: int, latency: float) -> dict[str, Sample]:
    world = World(program, 0)
    try:
        bench = Bench(world, images, latency)
        if 'first' not in cases:
            bench.link.seconds = 0
            first_build(bench)
            bench.link.seconds = latency / 1000
        return {name: case(bench) for name, case in CASES.items() if name in cases}
    finally:
        world.close()


def table(samples: dict[tuple[str, float, str], list[Sample]], images: int, kinds: bool) -> str:
    rows = []
    for (case, latency, engine), found in sorted(samples.items(), key=lambda item: (list(CASES).index(item[0][0]), item[0][1:])):
        times = [sample.seconds for sample in found]
        most = max((sample.requests for sample in found), key=lambda requests: requests.total())
        baseline = samples.get((case, latency, 'baseline'))
        ratio = f'{statistics.median(s.seconds for s in baseline) / statistics.median(times):.2f}' if baseline else ''
        rows.append([case, f'{latency:g} ms', engine, str(most.total()), f'{most.total() / images:.2f}',
                     *(f'{pick(times):.2f}' for pick in (statistics.median, min, max)), ratio,
                     f'{statistics.median(s.cpu for s in found):.2f}', f'{statistics.median(s.registry_cpu for s in found):.2f}',
                     *([', '.join(f'{count} {kind}' for kind, count in most.most_common())] if kinds else [])])
    heads = ['Case', 'Latency', 'Engine', 'Most requests', 'Per image', 'Median s', 'Min', 'Max', 'Times as fast', 'CPU s',
             'Registry CPU s']
    return str(rounds.markdown_table(heads + ['Kinds'] * kinds, rows, text_columns=3))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    rounds.add_options(parser, count=bounds.Sized(1, 3))
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--baseline', metavar='PATH', help='a build of an earlier commit')
    parser.add_argument('--images', type=rounds.positive, default=bounds.Sized(60, 300), help='default: %(default)s')
    parser.add_argument('--latency', type=float, action='append', metavar='MS',
                        help='round-trip time; may be repeated (default: 0 and 30)')
    parser.add_argument('--case', choices=list(CASES), action='append', help='may be repeated (default: all)')
    parser.add_argument('--kinds', action='store_true', help='also print the requests by method and kind')
    options = bounds.parse(parser)
    rounds.need_programs({'git': 'git', 'docker-registry': 'docker-registry'})
    paths = {'weft': options.weft, 'baseline': options.baseline}
    programs = {name: rounds.weft_program(path) for name, path in paths.items() if path}
    bounds.enter(options)
    load, count = os.getloadavg(), rounds.round_count(options)
    samples: dict[tuple[str, float, str], list[Sample]] = {}
    for number in range(count):
        rounds.say_round(number, count)
        for latency in options.latency or [0, 30]:
            for engine in rounds.rotated(programs, number):
                for case, sample in measure(programs[engine], options.case or list(CASES), options.images, latency).items():
                    samples.setdefault((case, latency, engine), []).append(sample)
    report = {'machine': rounds.machine(os.environ.get('TMPDIR', '/tmp'), load), 'rounds': count, 'images': options.images,
              'versions': {name: rounds.first_line([path, '--version']) for name, path in programs.items()},
              'rows': [{'case': case, 'latency': latency, 'engine': engine, 'samples': [vars(sample) for sample in found]}
                       for (case, latency, engine), found in samples.items()]}
    rounds.write(options, report, rounds.heading(report) + table(samples, options.images, options.kinds))


if __name__ == '__main__':
    main()
