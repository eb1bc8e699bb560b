#!/usr/bin/env python3
"""Measures what build records cost: the same builds on three nodes, with `record: true` and `record: false`.

    sudo benchmarks/peers/records.py [--large] [--weft PATH] [--json FILE]

    example   cluster-config/example with --no-cache
    no-op     the same, with every image cached; ten times the rounds
    output    one step that does nothing but print 100,000 lines

Rounds are interleaved. A second series without records shows the noise. Needs root, git, busybox-static and an OCI runtime.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
import bounds  # noqa: E402
import meshnodes  # noqa: E402
import rounds  # noqa: E402
import soak  # noqa: E402

SERIES = {'off': False, 'on': True, 'off again': False}
PRINTING = '''FROM scratch
COPY busybox /busybox
RUN ["/busybox", "sh", "-c", "/busybox yes compiling src/module/component/file.c -o build/file.o | /busybox head -n 100000"]
'''
FILES = {'Dockerfile': PRINTING, 'werf.yaml': 'configVersion: 1\nproject: output\n---\nimage: app\ndockerfile: Dockerfile\n'}


def project_with_busybox(path: pathlib.Path, files: dict[str, str]) -> str:
    path.mkdir()
    shutil.copy('/bin/busybox', path)
    for name, text in files.items():
        (path / name).write_text(text)
    for words in (['init', '-q'], ['add', '-A'], ['commit', '-qm', 'Add the project']):
        subprocess.run(['git', '-c', 'user.name=bench', '-c', 'user.email=bench@localhost', *words], cwd=path, check=True)
    return str(path)


def commands(mesh: meshnodes.Mesh, project: str, *flags: str) -> dict[str, rounds.Command]:
    found = {}
    for name, is_recorded in SERIES.items():
        config = pathlib.Path(mesh.folder, f'record-{is_recorded}.yaml')
        config.write_text(json.dumps(json.loads(pathlib.Path(mesh.client()).read_text()) | {'record': is_recorded}))
        words = mesh.command(project, *flags)
        words[words.index('--mesh') + 1] = str(config)
        found[name] = rounds.Command(words)
    return found


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--weft', default=soak.ROOT / '.build/release/weft', metavar='PATH')
    rounds.add_options(parser, bounds.Sized(3, 45))
    options, load = bounds.parse(parser), os.getloadavg()
    if os.geteuid():
        sys.exit('records: only root may run nodes: sudo benchmarks/peers/records.py')
    program, count = rounds.weft_program(options.weft), rounds.round_count(options)
    bounds.enter(options)
    with (tempfile.TemporaryDirectory(prefix='weft-records-') as work,
          meshnodes.Mesh(program, f'{work}/mesh', 'abc', slots=2) as mesh):
        example, printing = f'{work}/example', project_with_busybox(pathlib.Path(work, 'output'), FILES)
        subprocess.run([soak.ROOT / 'cluster-config/copy-example', example], check=True, stdout=subprocess.DEVNULL)
        samples = rounds.measure({'no-op': commands(mesh, example)}, 10 * count, warm=1)
        for case, project in (('example', example), ('output', printing)):
            samples |= rounds.measure({case: commands(mesh, project, '--no-cache')}, count, warm=1)
        builds = json.loads(mesh.weft('mesh', 'builds', '--json', '--limit=10000', '--mesh', mesh.client()))
        if [(build['outcome'], len(build['replicas'])) for build in builds] != [('succeeded', 2)] * (12 * count + 3):
            sys.exit('records: not every build with `record: true` has two replicas')
        rows = rounds.summarize(samples, own='off')
        report = {'machine': rounds.machine(work, load), 'rounds': count, 'rows': rows,
                  'versions': {'weft': rounds.first_line([program, '--version'])}}
    rounds.write(options, report, rounds.heading(report) + rounds.table(rows, own='off'))


if __name__ == '__main__':
    main()
