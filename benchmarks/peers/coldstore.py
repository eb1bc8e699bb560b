#!/usr/bin/env python3
"""Counts and times builds of published images from an empty store, as in a CI job, beside an earlier weft.

    sudo benchmarks/peers/coldstore.py [--baseline PATH] [--images N] [--latency MS]... [--case NAME]... [--rounds N]

  same, commit             alone: the commit that was published, or a new one that changes no image
  mesh-same, mesh-commit   the same as the client of a mesh with one node, which is the ledger's voter

The images of registry.py are published once, through the mesh. Every build has a new store and home directory, and must report
the published digests. The tags that it adds are removed afterwards. The mesh cases leave out --baseline, since a
node refuses a client of another version. --latency delays only the registry.
Needs root, git, etcd and docker-registry. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import json
import os
import pathlib
import shutil
import statistics
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.append(f'{HERE}/../../Tests/EndToEnd')
import bounds  # noqa: E402
import meshnodes  # noqa: E402
import registry  # noqa: E402
import rounds  # noqa: E402
import soak  # noqa: E402
from world import World  # noqa: E402

CASES = ['same', 'commit', 'mesh-same', 'mesh-commit']
Samples = dict[tuple[str, float, str], list[registry.Sample]]


class Published:
    """A repo that has all images of the project."""

    def __init__(self, world: World, mesh: meshnodes.Mesh, images: int) -> None:
        self.world, self.bench = world, registry.Bench(world, images, 0)
        self.mesh_flag = f'--mesh={mesh.client()}'
        self.folder = pathlib.Path(self.bench.registry.folder, 'data/docker/registry/v2/repositories', registry.REPOSITORY,
                                   '_manifests/tags')
        self.commit = self.bench.project.git('rev-parse', 'HEAD').strip()
        self.runs = 0
        self.run(world.program, [self.mesh_flag])
        self.tags, self.digests = set(self.folder.iterdir()), self.reported()

    def reported(self) -> dict[str, str]:
        records = json.loads(pathlib.Path(self.world.path('report.json')).read_text())['Images']
        return {name: record['DockerImageDigest'] for name, record in records.items()}

    def run(self, program: str, flags: list[str]) -> registry.Sample:
        bench = self.bench
        self.runs += 1
        words = [program, 'build', f'--repo={bench.link.host}/{registry.REPOSITORY}', *flags, '--save-build-report',
                 f'--build-report-path={self.world.path("report.json")}', f'--home-dir={self.world.path(f"home-{self.runs}")}',
                 f'--backend-storage-path={self.world.path(f"store-{self.runs}")}']
        os.sync()
        before = bench.registry_cpu()
        run = rounds.run(rounds.Command(words, folder=bench.project.folder, environment=self.world.environment()), 'weft build')
        return registry.Sample(run.wall, run.cpu, bench.registry_cpu() - before, bench.link.take())

    def measure(self, program: str, case: str, latency: float) -> registry.Sample:
        project = self.bench.project
        self.bench.link.seconds = latency / 1000
        if case.endswith('commit'):
            project.write({'README': f'{self.runs}\n'})
            project.commit()
        sample = self.run(program, [self.mesh_flag] if case.startswith('mesh') else [])
        self.bench.check(self.world.path('report.json'), rebuilt=False)
        if self.reported() != self.digests:
            sys.exit(f'coldstore: {program} reports other digests than the published ones')
        project.git('reset', '-q', '--hard', self.commit)
        for tag in set(self.folder.iterdir()) - self.tags:
            shutil.rmtree(tag)
        return sample


def table(samples: Samples) -> str:
    rows = []
    for (case, latency, engine), found in sorted(samples.items(), key=lambda item: (CASES.index(item[0][0]), item[0][1:])):
        times = [sample.seconds for sample in found]
        baseline = samples.get((case, latency, 'baseline'))
        ratio = f'{statistics.median(s.seconds for s in baseline) / statistics.median(times):.2f}' if baseline else ''
        rows.append([case, f'{latency:g} ms', engine, str(max(sample.requests.total() for sample in found)),
                     *(f'{pick(times):.2f}' for pick in (statistics.median, min, max)), ratio,
                     f'{statistics.median(s.cpu for s in found):.2f}', f'{statistics.median(s.registry_cpu for s in found):.2f}'])
    heads = ['Case', 'Latency', 'Engine', 'Most requests', 'Median s', 'Min', 'Max', 'Times as fast', 'CPU s', 'Registry CPU s']
    return str(rounds.markdown_table(heads, rows, text_columns=3))


def measure(options: argparse.Namespace, programs: dict[str, str], count: int) -> Samples:
    samples: Samples = {}
    world = World(programs['weft'], 0)
    try:
        with soak.start_mesh(programs['weft'], world.path('nodes'), 'a') as mesh:
            mesh.weft('mesh', 'ledger', 'init', '--mesh', mesh.client())
            published = Published(world, mesh, options.images)
            for number in range(count):
                rounds.say_round(number, count)
                for case in options.case or CASES:
                    for latency in options.latency or [0, 30]:
                        for engine in ['weft'] if case.startswith('mesh') else rounds.rotated(programs, number):
                            sample = published.measure(programs[engine], case, latency)
                            samples.setdefault((case, latency, engine), []).append(sample)
    finally:
        world.close()
    return samples


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    rounds.add_options(parser, count=bounds.Sized(1, 3))
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--baseline', metavar='PATH', help='a build of an earlier commit')
    parser.add_argument('--images', type=rounds.positive, default=bounds.Sized(60, 300), help='default: %(default)s')
    parser.add_argument('--latency', type=float, action='append', metavar='MS',
                        help='round-trip time; may be repeated (default: 0 and 30)')
    parser.add_argument('--case', choices=CASES, action='append', help='may be repeated (default: all)')
    options = bounds.parse(parser)
    rounds.need_programs({'git': 'git', 'docker-registry': 'docker-registry', 'etcd': 'etcd-server'})
    paths = {'weft': options.weft, 'baseline': options.baseline}
    programs = {name: rounds.weft_program(path) for name, path in paths.items() if path}
    bounds.enter(options)
    load, count = os.getloadavg(), rounds.round_count(options)
    samples = measure(options, programs, count)
    report = {'machine': rounds.machine(os.environ.get('TMPDIR', '/tmp'), load), 'rounds': count, 'images': options.images,
              'versions': {name: rounds.first_line([path, '--version']) for name, path in programs.items()},
              'rows': [{'case': case, 'latency': latency, 'engine': engine, 'samples': [vars(sample) for sample in found]}
                       for (case, latency, engine), found in samples.items()]}
    rounds.write(options, report, rounds.heading(report) + table(samples))


if __name__ == '__main__':
    main()
