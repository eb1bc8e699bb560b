#!/usr/bin/env python3
"""Measures the dashboard in headless Chromium, beside the commands that print the same record of one real build.

    sudo benchmarks/peers/dashboard.py [--large] [--weft PATH] [--json FILE]

    stages     from opening the link to the timeline and the list; `weft mesh builds ID`
    log        from opening the link to the end of the whole log; `weft mesh logs ID`
    search     for the last line that the noisy step printed; `weft mesh logs ID | grep`
    one stage  from a key press to that stage's log; `weft mesh logs ID STAGE`

Needs root, git, busybox-static, an OCI runtime, chromium and chromium-driver.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import json
import os
import pathlib
import shlex
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
import bounds  # noqa: E402
import meshnodes  # noqa: E402
import records  # noqa: E402
import rounds  # noqa: E402
import soak  # noqa: E402

sys.path.append(str(soak.ROOT / 'Tests/EndToEnd'))
from support import browser  # noqa: E402

STAGES_PER_IMAGE = 50
# Resolves in the frame after the one in which the element has the text.
PAINTED = """new Promise(function look(done) {
    const isThere = document.querySelector(%s)?.textContent.includes(%s);
    requestAnimationFrame(() => isThere ? done() : look(done));
})"""


def files(stages: int, megabytes: int) -> dict[str, str]:
    noise = f'/busybox yes {"x" * 79} | /busybox head -c {megabytes}000000; echo needle-$((6*7)); /busybox sleep 5'
    found = {'noisy': f'FROM scratch\nCOPY busybox /\nRUN ["/busybox", "sh", "-c", "{noise}"]\n'}
    for image in range(stages // STAGES_PER_IMAGE):
        found[f'i{image}'] = 'FROM scratch\n' + ''.join(f'COPY noisy /{image}-{step}\n' for step in range(STAGES_PER_IMAGE - 1))
    images = ''.join(f'---\nimage: {name}\ndockerfile: {name}\n' for name in found)
    return found | {'werf.yaml': 'configVersion: 1\nproject: large\n' + images}


def visit(page: browser.Browser, link: str) -> dict[str, float]:
    def until(selector: str, text: str) -> float:
        page.evaluate(PAINTED % (json.dumps(selector), json.dumps(text)))
        return time.monotonic() - start

    page.open('about:blank')
    start = time.monotonic()
    page.open(link)
    seconds = {'stages': until('#stages .name', '/'), 'log': until('#log-status', 'lines')}
    page.click('#find')
    page.keys('needle-42')
    start = time.monotonic()
    page.keys(browser.ENTER)
    seconds['search'] = until('#log .match', 'needle-42')
    page.screenshot('benchmark')
    page.evaluate('document.getElementById("stages").focus()')
    start = time.monotonic()
    page.keys(browser.HOME)
    return seconds | {'one stage': until('#log .text', 'COPY')}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--weft', default=soak.ROOT / '.build/release/weft', metavar='PATH')
    parser.add_argument('--stages', type=rounds.positive, default=bounds.Sized(500, 10_000), help='default: %(default)s')
    parser.add_argument('--megabytes', type=rounds.positive, default=bounds.Sized(5, 50), help='of the log; default: %(default)s')
    rounds.add_options(parser)
    options, load = bounds.parse(parser), os.getloadavg()
    if os.geteuid():
        sys.exit('dashboard: only root may run nodes: sudo benchmarks/peers/dashboard.py')
    rounds.need_programs({'chromium': 'chromium', 'chromedriver': 'chromium-driver'})
    program, count = rounds.weft_program(options.weft), rounds.round_count(options)
    bounds.enter(options)
    with (tempfile.TemporaryDirectory(prefix='weft-dashboard-') as work,
          meshnodes.Mesh(program, f'{work}/mesh', 'abc', slots=2) as mesh):
        project = records.project_with_busybox(pathlib.Path(work, 'large'), files(options.stages, options.megabytes))
        with subprocess.Popen(mesh.command(project), stdout=subprocess.PIPE, text=True) as process:
            (link,) = [line.split()[-1] for line in process.stdout or [] if line.startswith('Mesh build')]
        build, client = link.rpartition('/')[2], f'--mesh={mesh.client()}'
        record = json.loads(mesh.weft('mesh', 'builds', build, '--json', client))
        if record['outcome'] != 'succeeded' or record['logTruncated']:
            sys.exit('dashboard: the build failed, or its record lacks lines')
        link += '?token=' + json.loads(mesh.weft('mesh', 'dashboard', '--token', '--json', client))['token']
        logs = shlex.join([program, 'mesh', 'logs', client, build])
        commands = {'stages': shlex.join([program, 'mesh', 'builds', client, build]), 'log': logs,
                    'search': f'{logs} | grep -c needle-42', 'one stage': f'{logs} {record["stages"][0]["name"]}'}
        page, ours, theirs = browser.Browser(f'{work}/browser'), [], []
        try:
            for _ in range(count):
                ours.append(visit(page, link))
                theirs.append({case: rounds.run(rounds.Command(f'{line} >/dev/null', shell=True)).wall
                               for case, line in commands.items()})
        finally:
            page.stop()
        report = {'machine': rounds.machine(work, load), 'rounds': count, 'page': ours, 'command': theirs,
                  'versions': {'weft': rounds.first_line([program, '--version']),
                               'chromium': rounds.first_line(['chromium', '--version'])}}
    rows = [[case, *rounds.spread(ours, case), rounds.spread(theirs, case)[0],
             f'{rounds.median(ours, case) / rounds.median(theirs, case):.2f}'] for case in commands]
    names = [f'{len(record["stages"])} stages, {options.megabytes} MB', 'Page, s', 'Min', 'Max', 'Command, s', 'Ratio']
    rounds.write(options, report, rounds.heading(report) + rounds.markdown_table(names, rows))


if __name__ == '__main__':
    main()
