#!/usr/bin/env python3
"""Counts the work of real package managers and compilers with cache mounts: weft beside BuildKit, with the same Dockerfiles.

    sudo benchmarks/peers/real_tools.py (--buildkitd PATH [--record] | --only weft) [--tools NAME…]

Both engines play the history of the test Tests/EndToEnd/tools through buildx, on one host: once from fresh checkouts, and once
in a kept tree. Steps report to the server from which they get their packages, and it counts the RUN steps, the downloaded
packages and the compiler calls. An image is wrong if its program does not print what the sources of its commit say. Nothing is
timed, so several histories run at once, each with its own store, registry and network namespace.

The test's limits are BuildKit's counts in Tests/EndToEnd/tools/buildkit_counts.json. The run fails if it measures others;
--record writes them there. With `--only weft` the table shows those.
Needs root, runc, qemu-user-static, docker-buildx on the PATH, and the programs that this command installs:
cluster-config/test end-to-end tools/
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import contextlib
import functools
import json
import os
import pathlib
import sys
import tempfile
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path += [f'{HERE}/../../Tests/Conformance', f'{HERE}/../../Tests/EndToEnd']
import bounds  # noqa: E402
import installed_buildkit  # noqa: E402
import rounds  # noqa: E402
import workers  # noqa: E402
from emulating_buildkit import EmulatingBuildKit  # noqa: E402
from tools import limits  # noqa: E402
from tools.builders import TREES, Builder, Setting, base_images  # noqa: E402
from tools.catalog import RECIPES  # noqa: E402
from tools.package_server import MEASURES  # noqa: E402
from tools.play import Play, wrong_outputs  # noqa: E402
from world import World  # noqa: E402

ENGINES = ('weft', 'BuildKit')
# Histories mostly wait.
HISTORIES_PER_CORE = 3

# Event → the count of each measure, and `is_right`.
Events = dict[str, dict[str, int]]
# Engine → tool → tree → its events.
Counts = dict[str, dict[str, dict[str, Events]]]


def play(options: argparse.Namespace, engine: str, tool: str, tree: str, result: pathlib.Path, world: World) -> None:
    """Runs in a process of its own, and writes its events to `result`."""
    with contextlib.ExitStack() as stack:
        address = None
        if engine == 'BuildKit':
            daemon = EmulatingBuildKit(installed_buildkit.programs(options), world.path('buildkitd'))
            address = stack.enter_context(daemon).address
        builder = Builder(world, RECIPES[tool], base_images(RECIPES[tool]), Setting('buildx', 'host', tree), address)
        events = {event: {name: len(work[name]) for name in MEASURES} | {'is_right': not wrong_outputs(images)}
                  for event, (work, images) in Play(builder).events()}
    result.write_text(json.dumps(events))


def measure(options: argparse.Namespace) -> Counts:
    directory = pathlib.Path(tempfile.mkdtemp())
    cases = {f'{tool}, {tree}, {engine}': (engine, tool, tree)
             for tool in options.tools for tree in TREES for engine in options.only}
    plays = {title: functools.partial(play, options, *case, directory / title) for title, case in cases.items()}
    runner = argparse.Namespace(weft=os.path.abspath(options.weft), seed=0, keep=False, keep_failed=False,
                                jobs=HISTORIES_PER_CORE * len(os.sched_getaffinity(0)))
    for title, outcome in workers.run(plays, runner):
        print(f'{title}: {outcome.result} after {outcome.seconds:.0f} s {outcome.reason}', file=sys.stderr, flush=True)
    counts: Counts = {}
    for title, (engine, tool, tree) in cases.items():
        if (directory / title).exists():
            counts.setdefault(engine, {}).setdefault(tool, {})[tree] = json.loads((directory / title).read_bytes())
    return counts


def table(counts: Counts, tools: list[str]) -> str:
    """The sums of each history, with the engines side by side in each cell."""
    rows = []
    for tool in tools:
        for tree in TREES:
            histories = [list(each[tool][tree].values()) for each in counts.values() if tree in each.get(tool, {})]
            sums = [[sum(event[name] for event in events) for events in histories] for name in MEASURES]
            wrong = [sum(not event['is_right'] for event in events) for events in histories]
            rows.append([tool, tree, *('; '.join(map(str, numbers)) for numbers in [*sums, wrong])])
    heads = ['Recipe', 'Tree', 'Steps run', 'Downloads', 'Compiler calls', 'Events with a wrong image']
    return f'Each cell is {"; ".join(counts)}.\n\n{rounds.markdown_table(heads, rows, text_columns=2)}'


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    installed_buildkit.add_option(parser)
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--only', choices=ENGINES, nargs=1, default=ENGINES, help='run this engine')
    parser.add_argument('--tools', choices=RECIPES, nargs='+', metavar='NAME',
                        help=f'of {", ".join(RECIPES)}; default: uv and make, or all with --large')
    parser.add_argument('--record', action='store_true', help="make BuildKit's counts the limits of the test")
    parser.add_argument('--json', metavar='FILE', help='the counts of each event, for other programs')
    parser.add_argument('--markdown', metavar='FILE', help='the table that is printed')
    options = bounds.parse(parser)
    options.tools = options.tools or (list(RECIPES) if options.large else ['uv', 'make'])
    programs = {engine: installed_buildkit.programs(options)[0] if engine == 'BuildKit' else rounds.weft_program(options.weft)
                for engine in options.only}
    if os.geteuid() != 0:
        sys.exit('real_tools: only root may build: sudo benchmarks/peers/real_tools.py')
    os.umask(0o022)
    bounds.enter(options)
    load = os.getloadavg()
    counts = measure(options)
    report: dict[str, Any] = {
        'machine': rounds.machine(tempfile.gettempdir(), load), 'rounds': 1, 'counts': counts,
        'versions': {engine: rounds.first_line([program, '--version']) for engine, program in programs.items()}}
    shown = counts if 'BuildKit' in programs else counts | {'BuildKit, as recorded': limits.recorded()}
    rounds.write(options, report, rounds.heading(report) + table(shown, options.tools))
    if options.record:
        limits.record(limits.recorded() | counts.get('BuildKit', {}))
    if sum(len(trees) for tools in counts.values() for trees in tools.values()) < len(programs) * len(options.tools) * len(TREES):
        sys.exit('real_tools: a history has failed, and is not in the table')
    if others := [tool for tool, trees in counts.get('BuildKit', {}).items() if trees != limits.recorded().get(tool)]:
        sys.exit(f"real_tools: BuildKit's counts for {', '.join(others)} are not those of {limits.FILE.name}")


if __name__ == '__main__':
    main()
