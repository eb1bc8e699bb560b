#!/usr/bin/env python3
"""Measures what `weft docker serve` uses beside a store with many contents.

    sudo benchmarks/peers/large_store.py [--large] [--contents N...] [--baseline PATH] [--weft PATH]

The contents are empty files among the blobs of a new store, where no index has heard of them. Each program then runs:

  first start    until the server reports the store's size
  later start    the same again, so without a scan if the program keeps an index
  idle minute    the 65 s after the later start, which have one routine measurement and the samples of the disk

CPU time is that of the server, and memory its peak resident size (VmHWM). Needs root and an OCI runtime.
"""
# mypy: allow-untyped-calls
import argparse
import contextlib
import hashlib
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Iterator

sys.dont_write_bytecode = True
import bounds  # noqa: E402
import footprint  # noqa: E402
import rounds  # noqa: E402

HERE = pathlib.Path(__file__).resolve().parent
METRICS = '127.0.0.1:9464'
IDLE_SECONDS = 65


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--contents', type=rounds.positive, nargs='+', metavar='N',
                        help='default: 30000, or 300000 and 3000000 with --large')
    parser.add_argument('--weft', default=str(HERE / '../../.build/release/weft'), metavar='PATH')
    parser.add_argument('--baseline', metavar='PATH', help='a release build of an earlier commit')
    parser.add_argument('--json', metavar='FILE', help='everything that was measured, for other programs')
    parser.add_argument('--markdown', metavar='FILE', help='the table that is printed')
    return bounds.parse(parser)


def has_measured() -> bool:
    try:
        with urllib.request.urlopen(f'http://{METRICS}/metrics', timeout=30) as answer:
            return b'\nweft_server_store_bytes' in answer.read()
    except OSError:
        return False


@contextlib.contextmanager
def serving(program: str, work: str) -> Iterator[int]:
    """Gives the process ID of a server that has measured its store."""
    words = [program, 'docker', 'serve', f'--listen=unix://{work}/socket', f'--backend-storage-path={work}/store',
             f'--metrics-listen={METRICS}', '--store-reserve=1MiB']
    with open(f'{work}/log', 'w') as log, subprocess.Popen(words, stdout=log, stderr=log) as server:
        try:
            while not has_measured():
                if server.poll() is not None:
                    raise SystemExit(pathlib.Path(log.name).read_text())
                time.sleep(0.2)
            yield server.pid
        finally:
            server.terminate()


def usage(pid: int, cpu_before: float = 0) -> str:
    peak_kib = pathlib.Path(f'/proc/{pid}/status').read_text().partition('VmHWM:')[2].split()[0]
    return f'{footprint.cpu_seconds(pid) - cpu_before:.2f} s, {int(peak_kib) * 1024 / 1e6:.0f} MB'


def measure(program: str, count: int) -> list[str]:
    with tempfile.TemporaryDirectory(prefix='store-') as work:
        with serving(program, work):
            pass
        subprocess.run(['rm', '-rf', f'{work}/store/index'], check=True)
        for number in range(count):
            os.mknod(f'{work}/store/blobs/sha256/{hashlib.sha256(str(number).encode()).hexdigest()}')
        with serving(program, work) as pid:
            first = usage(pid)
        with serving(program, work) as pid:
            later, cpu = usage(pid), footprint.cpu_seconds(pid)
            time.sleep(IDLE_SECONDS)
            return [first, later, usage(pid, cpu)]


def main() -> None:
    options = parse()
    paths = {'weft': options.weft, 'baseline': options.baseline}
    programs = {name: rounds.weft_program(path) for name, path in paths.items() if path}
    bounds.enter(options)
    load = os.getloadavg()
    counts = options.contents or ([300_000, 3_000_000] if options.large else [30_000])
    rows = [[name, f'{count:,}', *measure(program, count)] for count in counts for name, program in programs.items()]
    versions = {name: rounds.first_line([program, '--version']) for name, program in programs.items()}
    report = {'machine': rounds.machine(tempfile.gettempdir(), load), 'versions': versions, 'rounds': 1, 'rows': rows}
    heads = ['Program', 'Contents', 'First start', 'Later start', 'Idle minute']
    rounds.write(options, report, rounds.heading(report) + rounds.markdown_table(heads, rows))


if __name__ == '__main__':
    main()
