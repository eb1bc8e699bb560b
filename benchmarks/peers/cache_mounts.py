#!/usr/bin/env python3
"""Measures cache mounts on a mesh: how far steps that share one spread, and how long one takes to move, beside rsync.

    sudo benchmarks/peers/cache_mounts.py spread [--images 30] [--seconds 1]
    sudo benchmarks/peers/cache_mounts.py move [--files 50000]

  spread  Images on one node and on three, each node with one slot. All steps mount one cache, and sleep for --seconds.
          In `independent` an image has one step. In `pairs` a second step reads what the first wrote. In `common writer` all
          images read what one step of their common stage wrote. The share is the speed-up divided by three.
  move    A step on node a writes --files of 4 KiB of random text, and a step that depends on it runs on node b. Then a step
          on a rewrites one file in a hundred, and b needs the mount again. The time is what b logs for the transfer, with
          hashing, over mutual TLS. rsync copies a directory with the same files from its daemon over loopback, without TLS,
          with -aHX --delete: as it is, which trusts sizes and times, and with --checksum, which like weft does not.

Every build has a client with an empty store, and every round a new mesh.
Needs root, git, an OCI runtime, docker-registry, rsync and a static busybox. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import glob
import os
import pathlib
import re
import statistics
import subprocess
import sys
import time

sys.dont_write_bytecode = True
import bounds  # noqa: E402
import meshnodes  # noqa: E402
import rounds  # noqa: E402
from chains import HERE, SETTLE_SECONDS, new_world  # noqa: E402
from images import push_shell  # noqa: E402
from world import Project, World, busybox, image, werf  # noqa: E402

RUN = 'RUN --mount=type=cache,target=/kept'
FILE_BYTES = 4096
FILES_PER_DIRECTORY = 500
RSYNC = f'{meshnodes.LOOPBACK}.200'
SHAPES = {
    'independent': 'ARG NAME\n{run} sleep {seconds} && touch /kept/$NAME\n',
    'pairs': 'ARG NAME\n{run} sleep {seconds} && touch /kept/$NAME\n{run} sleep {seconds} && cp /kept/$NAME /\n',
    'common writer': '{run} touch /kept/common\nARG NAME\n{run} sleep {seconds} && cp /kept/common /kept/$NAME\n'}


def start_mesh(world: World, names: str) -> meshnodes.Mesh:
    settings = {'administrators': [f'client:{meshnodes.CLIENT}']}
    mesh = meshnodes.Mesh(world.program, world.path('mesh'), names, 1, settings=settings)
    world.services.append(mesh)
    time.sleep(SETTLE_SECONDS)
    return mesh


def build(world: World, mesh: meshnodes.Mesh, project: Project, *via: str) -> rounds.Sample:
    words = mesh.command(project.folder, via=via, store=f'client-{time.monotonic_ns()}')
    sample: rounds.Sample = rounds.run(rounds.Command(words, environment=world.environment()), 'weft build')
    if 'no host has the files' in sample.output + sample.errors:
        sys.exit('cache_mounts: a step lacked its data')
    return sample


def measure_spread(program: str, options: argparse.Namespace, shape: str, names: str) -> float:
    with new_world(program) as world:
        steps = SHAPES[shape].format(run=RUN, seconds=options.seconds)
        images = [image(f'image{number}', args={'NAME': str(number)}) for number in range(options.images)]
        base = push_shell(world.registry(), busybox())
        project = world.project({'Dockerfile': f'FROM {base}\n{steps}', 'werf.yaml': werf(*images)})
        return float(build(world, start_mesh(world, names), project).wall)


def spread_table(program: str, options: argparse.Namespace) -> str:
    samples: dict[tuple[str, str], list[float]] = {}
    for number in range(rounds.round_count(options)):
        for shape in SHAPES:
            for names in rounds.rotated(['a', 'abc'], number):
                samples.setdefault((shape, names), []).append(measure_spread(program, options, shape, names))
    rows = []
    for shape in SHAPES:
        one, three = (statistics.median(samples[shape, names]) for names in ('a', 'abc'))
        rows.append([shape, f'{one:.1f}', f'{three:.1f}', f'{one / three:.2f}', f'{one / three / 3:.2f}'])
    return str(rounds.markdown_table(['Steps', 'One node, s', 'Three, s', 'Speed-up', 'Share'], rows, text_columns=1))


def rsync(world: World, source: str, target: str, *flags: str) -> float:
    config = pathlib.Path(world.path('rsyncd.conf'))
    config.write_text(f'uid = 0\ngid = 0\nlog file = /dev/null\n[cache]\npath = {source}\n')
    words = ['rsync', '--daemon', '--no-detach', f'--config={config}', f'--address={RSYNC}']
    with subprocess.Popen(words, stdin=subprocess.DEVNULL) as daemon:
        try:
            listing = ['rsync', f'{RSYNC}::']
            meshnodes.wait_until(lambda: not subprocess.run(listing, capture_output=True).returncode, 'rsync listens')
            os.sync()
            words = ['rsync', '-aHX', '--delete', *flags, f'{RSYNC}::cache/', world.path(target)]
            return float(rounds.run(rounds.Command(words), 'rsync').wall)
        finally:
            daemon.terminate()


def measure_move(program: str, options: argparse.Namespace) -> dict[tuple[str, str], float]:
    directories = max(options.files // FILES_PER_DIRECTORY, 1)
    writes = {'first': FILES_PER_DIRECTORY, 'after a change': FILES_PER_DIRECTORY // 100}
    found = {}
    with new_world(program) as world:
        text = f'FROM {push_shell(world.registry(), busybox())}\n'
        project = world.project({'Dockerfile': text, 'werf.yaml': werf(image('app'))})
        mesh = start_mesh(world, 'ab')
        for case, count in writes.items():
            text += (f'{RUN} for d in $(seq {directories}); do mkdir -p /kept/$d && cd /kept/$d'
                     f' && busybox base64 -w {FILE_BYTES - 1} /dev/urandom'
                     f""" | head -n {count} | busybox awk '{{ print > NR; close(NR) }}'; done\n""")
            # A drain would hand b's snapshot back to a.
            mesh.nodes['b'].kill()
            project.write({'Dockerfile': text})
            project.commit()
            build(world, mesh, project, 'a')
            mesh.nodes['b'].start([mesh.nodes['a'].address])
            meshnodes.wait_until(lambda: mesh.nodes['b'].is_up() and mesh.total('weft_members', 'alive') == 4, 'b is back')
            os.sync()
            before = len(mesh.nodes['b'].log)
            mesh.weft('mesh', 'drain', 'a', f'--mesh={mesh.client()}')
            total = directories * FILES_PER_DIRECTORY
            project.write({'Dockerfile': f'{text}{RUN},ro test $(find /kept -type f | wc -l) = {total}\n'})
            project.commit()
            build(world, mesh, project)
            mesh.weft('mesh', 'drain', 'a', '--undo', f'--mesh={mesh.client()}')
            (sent, took), = re.findall(r'cache mount received .*bytes=(\d+).* took="?([\d.]+)', mesh.nodes['b'].log[before:])
            if int(sent) != directories * count * FILE_BYTES:
                sys.exit(f'cache_mounts: {sent} bytes were sent {case}')
            source = world.path('source')
            for layer in sorted(glob.glob(f'{mesh.nodes["a"].store}/caches/*/*/'), key=os.path.getctime):
                subprocess.run(['rsync', '-aHX', layer, source], check=True)
            found[case, 'weft'] = float(took)
            found[case, 'rsync'] = rsync(world, source, 'plain')
            found[case, 'rsync --checksum'] = rsync(world, source, 'checked', '--checksum')
    return found


def move_table(program: str, options: argparse.Namespace) -> str:
    samples = [measure_move(program, options) for _ in range(rounds.round_count(options))]
    medians = {key: statistics.median(sample[key] for sample in samples) for key in samples[0]}
    rows = [[case, engine, f'{seconds:.2f}', f'{seconds / medians[case, "weft"]:.2f}']
            for (case, engine), seconds in medians.items()]
    return str(rounds.markdown_table(['Move', 'Engine', 'Median s', 'Ratio to weft'], rows, text_columns=2))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('case', choices=['spread', 'move'])
    rounds.add_options(parser, count=1)
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--images', type=rounds.positive, default=bounds.Sized(6, 30), help='default: %(default)s')
    parser.add_argument('--seconds', type=rounds.positive, default=1, help='that a step sleeps (default: %(default)s)')
    parser.add_argument('--files', type=rounds.positive, default=bounds.Sized(5_000, 50_000), help='default: %(default)s')
    options = bounds.parse(parser)
    if os.geteuid() != 0:
        sys.exit('cache_mounts: only root may run nodes: sudo benchmarks/peers/cache_mounts.py')
    rounds.need_programs({'git': 'git', 'docker-registry': 'docker-registry', 'rsync': 'rsync'})
    bounds.enter(options)
    program, load = rounds.weft_program(options.weft), os.getloadavg()
    table = (spread_table if options.case == 'spread' else move_table)(program, options)
    versions = {'weft': rounds.first_line([program, '--version']), 'rsync': rounds.first_line(['rsync', '--version'])}
    report = {'machine': rounds.machine(os.environ.get('TMPDIR', '/tmp'), load), 'rounds': rounds.round_count(options),
              'table': table, 'versions': versions}
    rounds.write(options, report, rounds.heading(report) + table)


if __name__ == '__main__':
    main()
