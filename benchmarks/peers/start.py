#!/usr/bin/env python3
"""Times the start of weft beside an empty C program, and optionally an earlier build of weft.

    benchmarks/peers/start.py [--baseline PATH] [--weft PATH] [--rounds N] [--json FILE] [--markdown FILE]

  --version      the dynamic loader and the Swift runtime, which every command pays for
  config list    also parses flags, starts git and reads a project of one image

The empty program is the floor for whatever is linked dynamically. Needs git and cc. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls
import argparse
import os
import pathlib
import re
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
import bounds  # noqa: E402
import monorepo  # noqa: E402
import rounds  # noqa: E402

HERE = pathlib.Path(__file__).resolve().parent


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    rounds.add_options(parser, count=100)
    parser.add_argument('--weft', default=str(HERE / '../../.build/release/weft'), metavar='PATH')
    parser.add_argument('--baseline', metavar='PATH', help='a release build of an earlier commit')
    return bounds.parse(parser)


def printing(pattern: str, words: list[str]) -> rounds.Command:
    return rounds.Command(words, check=lambda text: None if re.match(pattern, text) else f'it did not print {pattern}')


def main() -> None:
    options = parse()
    rounds.need_programs({'git': 'git', 'cc': 'gcc'})
    paths = {'weft': options.weft, 'baseline': options.baseline}
    programs = {name: rounds.weft_program(path) for name, path in paths.items() if path}
    bounds.enter(options)
    load, count = os.getloadavg(), rounds.round_count(options)
    with tempfile.TemporaryDirectory(prefix='start-') as work:
        subprocess.run(['cc', '-O2', '-xc', '-', '-o', f'{work}/empty'], input=b'int main(void) { return 0; }', check=True)
        monorepo.make(f'{work}/repo', 1, 10)
        cases = {
            '--version': {name: printing(r'\d+\.\d+\.\d+', [program, '--version']) for name, program in programs.items()}
            | {'empty C program': rounds.Command([f'{work}/empty'])},
            'config list': {name: printing('service-0000$', [program, 'config', 'list', '--dir', f'{work}/repo'])
                            for name, program in programs.items()}}
        rows = rounds.summarize(rounds.measure(cases, count, warm=3), own='weft')
        versions = {name: rounds.first_line([program, '--version']) for name, program in programs.items()}
        report = {'machine': rounds.machine(work, load), 'versions': versions, 'rounds': count, 'rows': rows}
    rounds.write(options, report, rounds.heading(report) + rounds.table(rows))


if __name__ == '__main__':
    main()
