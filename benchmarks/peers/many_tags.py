#!/usr/bin/env python3
"""Times a first build without a mesh into a repo with many tags, beside the same build into an empty repo.

    sudo benchmarks/peers/many_tags.py [--registry crane|docker-registry] [--tags N] [--images N] [--latency MS] [--baseline PATH]

The images are those of registry.py, and the tags those of cleanup.py. Every build has a new store and registry.
`crane registry serve` honours `last=`, but sorts all tags for each page. docker-registry 2.8 always sends all tags.
Requests pass through slowlink.py, which counts them and adds --latency. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import contextlib
import os
import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
import bounds  # noqa: E402
import chains  # noqa: E402
import cleanup  # noqa: E402
import registry  # noqa: E402
import rounds  # noqa: E402
from slowlink import SlowLink  # noqa: E402

TAGS_PER_IMAGE = 3


def measure(program: str, options: argparse.Namespace, tags: int) -> dict[str, float]:
    kind = cleanup.Crane if options.registry == 'crane' else cleanup.DockerRegistry
    with chains.new_world(program) as world, contextlib.closing(kind(pathlib.Path(world.folder))) as server:
        server.start()
        server.image('cleanup', {})
        for number in range(tags // TAGS_PER_IMAGE):
            server.build(number, f'{number:040x}')
        link = SlowLink(server.port, options.latency)
        world.services.append(link)
        project = world.project(registry.project_files(options.images))
        words = world.command('build', f'--dir={project.folder}', f'--repo={link.host}/shop')
        before, cpu = server.tag_count(), server.usage()[0]
        run = chains.build(world, words, options.images, rebuilt=True)[0]
        cpu = server.usage()[0] - cpu
        if server.tag_count() != before + TAGS_PER_IMAGE * options.images:
            sys.exit(f'many_tags: not every image has {TAGS_PER_IMAGE} tags')
        return {'Median s': run.wall, 'CPU s': run.cpu, 'Registry CPU s': cpu, 'Pages': link.take()['GET tags']}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    rounds.add_options(parser, count=bounds.Sized(1, 3))
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--baseline', metavar='PATH', help='a build of an earlier commit')
    parser.add_argument('--registry', choices=['crane', 'docker-registry'], default='crane')
    parser.add_argument('--tags', type=rounds.positive, default=bounds.Sized(6000, 20_000), help='default: %(default)s')
    parser.add_argument('--images', type=rounds.positive, default=bounds.Sized(30, 300), help='default: %(default)s')
    parser.add_argument('--latency', type=float, default=30, metavar='MS', help='round-trip time (default: %(default)s)')
    options = bounds.parse(parser)
    rounds.need_programs({'git': 'git', options.registry: options.registry})
    paths = {'weft': options.weft, 'baseline': options.baseline}
    programs = {name: rounds.weft_program(path) for name, path in paths.items() if path}
    bounds.enter(options)
    load, count = os.getloadavg(), rounds.round_count(options)
    samples: dict[tuple[str, int], list[dict[str, float]]] = {(name, tags): [] for name in programs for tags in (0, options.tags)}
    for number in range(count):
        rounds.say_round(number, count)
        for name, tags in rounds.rotated(samples, number):
            samples[name, tags].append(measure(programs[name], options, tags))
    columns = list(samples['weft', 0][0])
    rows = [[name, str(tags), *(f'{rounds.median(found, column):.4g}' for column in columns),
             f'{rounds.median(found, "Median s") / rounds.median(samples[name, 0], "Median s"):.2f}']
            for (name, tags), found in samples.items()]
    table = rounds.markdown_table(['Engine', 'Tags', *columns, 'Ratio to the empty repo'], rows)
    report = {'machine': rounds.machine(os.environ.get('TMPDIR', '/tmp'), load), 'rounds': count, 'table': table,
              'versions': {name: rounds.first_line([path, '--version']) for name, path in programs.items()}}
    rounds.write(options, report, rounds.heading(report) + table)


if __name__ == '__main__':
    main()
