#!/usr/bin/env python3
"""Times `weft docker build --push` beside BuildKit, on a directory of many files without git.

    sudo benchmarks/peers/docker_build.py (--docker-root DIR | --buildkitd PATH) [--files N] [--rounds N]

  cold       an empty store and a registry that has only the base
  unchanged  the same command again
  one file   one source file has new content

The context is a web application: two thirds of its files are vendored packages, the rest sources and assets, of 0.2 to 16 KiB and
50 to a directory. A further tenth is excluded by .dockerignore. The Dockerfile has two stages and three RUN steps.
Both builders read the same directory, and in every round each has a new store and a new loopback registry. Layers are gzip, at
each builder's default level, and there is no provenance. The clock runs around the whole command; the daemon is running
already. CPU time is that of the whole machine, with the registry's. After every build the image is pulled: both builders'
images must have the same files, modes and owners, and the present text of the changed file.

--docker-root is `/`, or a directory into which Debian's docker.io, docker-cli, docker-buildx and containerd were unpacked with
`dpkg-deb --extract`; Docker 25 or later. Its dockerd uses the containerd image store, from which BuildKit pushes directly, and
does not unpack the image. --buildkitd runs as in platforms.py.
TMPDIR should have a journal: ext4 without one creates files slowly after many were deleted.
Needs root, runc, docker-registry and a static busybox. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import contextlib
import hashlib
import os
import pathlib
import sys
import tempfile
import time
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path += [f'{HERE}/../../Tests/Conformance', f'{HERE}/../../Tests/EndToEnd']
import bounds  # noqa: E402
import chains  # noqa: E402
import docker_peer  # noqa: E402
import images  # noqa: E402
import installed_buildkit  # noqa: E402
import rounds  # noqa: E402
from emulating_buildkit import EmulatingBuildKit  # noqa: E402
from support import multiarch  # noqa: E402
from world import World, busybox  # noqa: E402

BUILDS = ('cold', 'unchanged', 'one file')
FILES_PER_DIRECTORY = 50
CHANGED = 'src/main.js'
# weft reads a file again in every build until it is two seconds old, as a checkout mostly is.
SETTLE_SECONDS = 2.1
DOCKERFILE = '''ARG BASE
FROM $BASE AS build
WORKDIR /build
COPY package.json ./
RUN sha256sum package.json > lock
COPY src src
RUN mkdir dist && find src -type f | sort | busybox xargs cat > dist/bundle.js

FROM $BASE
ENV NODE_ENV=production
WORKDIR /app
RUN echo app:x:1000:1000::/app:/bin/sh >> /etc/passwd
COPY vendor vendor
COPY --chown=1000:1000 public public
COPY --from=build /build/lock /build/dist ./
COPY src src
USER app
EXPOSE 8080
CMD ["cat", "bundle.js"]
'''


def write_context(context: pathlib.Path, count: int) -> None:
    texts = docker_peer.source_texts()
    for name, share in {'vendor': 20, 'src': 8, 'public': 2, 'coverage': 3}.items():
        for number in range(count * share // 30):
            directory = context / name / f'group{number // 1000}/package{number // FILES_PER_DIRECTORY}'
            directory.mkdir(parents=True, exist_ok=True)
            (directory / f'file{number}.js').write_text(next(texts))
    (context / 'package.json').write_text('{"name": "shop"}\n')
    (context / '.dockerignore').write_text('coverage\n**/*.log\n')
    (context / 'Dockerfile').write_text(DOCKERFILE)


class Bench:
    """One round of one builder."""

    def __init__(self, world: World, context: pathlib.Path) -> None:
        self.world, self.context, self.registry = world, context, world.registry()
        self.base, self.name = images.push_shell(self.registry, busybox()), f'{self.registry.host}/shop:latest'

    def start(self, engine: str, options: argparse.Namespace, stack: contextlib.ExitStack) -> tuple[list[str], str]:
        """The command of every build, and the builder's version."""
        flags = [f'--build-arg=BASE={self.base}', '--progress=plain', '--network=host', str(self.context)]
        if engine == 'weft':
            return (self.world.command('docker', 'build', '--push', f'--tag={self.name}', *flags),
                    rounds.first_line([self.world.program, '--version']))
        if options.docker_root:
            docker = docker_peer.Dockerd(options.docker_root, self.world)
            output = f'--output=type=image,name={self.name},push=true,{docker_peer.PUSH_ONLY}'
            return [*docker.client.buildx, 'build', '--provenance=false', output, *flags], docker.version()
        daemon = stack.enter_context(EmulatingBuildKit(installed_buildkit.programs(options), self.world.path('buildkitd')))
        return daemon.build_command(self.context, [multiarch.HOST], self.name, [('BASE', self.base)]), daemon.version()

    def build(self, words: list[str], build: str) -> tuple[rounds.Sample, dict[str, Any]]:
        """The run, and the files of its image."""
        if build != 'unchanged':
            (self.context / CHANGED).write_text(f'// {build}\n')
        if build == 'cold':
            time.sleep(SETTLE_SECONDS)
        sample = docker_peer.measure(rounds.Command(words, environment=self.world.environment()), build)
        files = docker_peer.image_files(self.registry, 'shop', 'latest')
        if files[f'app/{CHANGED}'][-1] != hashlib.sha256((self.context / CHANGED).read_bytes()).hexdigest():
            sys.exit(f'docker_build: a stale image after {" ".join(words)}')
        return sample, files


def measure(options: argparse.Namespace, engines: list[str], context: pathlib.Path) -> dict[str, Any]:
    samples: dict[tuple[str, str], list[rounds.Sample]] = {}
    first_images: dict[str, dict[str, Any]] = {}
    versions, count = {}, rounds.round_count(options)
    # Stores are removed at the end, so that no build follows the removal of many files.
    with contextlib.ExitStack() as worlds:
        for number in range(count):
            rounds.say_round(number, count)
            for engine in rounds.rotated(engines, number):
                world = worlds.enter_context(chains.new_world(os.path.abspath(options.weft)))
                with contextlib.ExitStack() as stack:
                    bench = Bench(world, context)
                    words, versions[engine] = bench.start(engine, options, stack)
                    for build in BUILDS:
                        sample, files = bench.build(words, build)
                        samples.setdefault((build, engine), []).append(sample)
                        docker_peer.require_equal(files, first_images.setdefault(build, files), f'{build}: the image of {engine}')
                while world.services:
                    world.services.pop().stop()
    rows = sorted(rounds.summarize(samples, own='weft'), key=lambda row: BUILDS.index(row['case']))
    return {'rounds': count, 'files': options.files, 'versions': versions, 'rows': rows}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    rounds.add_options(parser, count=bounds.Sized(1, 3))
    installed_buildkit.add_option(parser)
    parser.add_argument('--docker-root', metavar='DIR', help="use the BuildKit in this directory's usr/sbin/dockerd")
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--files', type=rounds.positive, default=bounds.Sized(3000, 30_000), metavar='N',
                        help='30 or more; default: %(default)s')
    parser.add_argument('--only', choices=('weft', 'BuildKit'), help='run one builder')
    options = bounds.parse(parser)
    engines = [options.only] if options.only else ['weft', 'BuildKit']
    if options.files < 30:
        parser.error('--files is at least 30')
    if 'BuildKit' in engines and not (options.docker_root or options.buildkitd):
        parser.error('name the peer with --docker-root or --buildkitd')
    if 'weft' in engines:
        rounds.weft_program(options.weft)
    if os.geteuid() != 0:
        sys.exit('docker_build: only root may build: sudo benchmarks/peers/docker_build.py')
    rounds.need_programs({'runc': 'runc', 'docker-registry': 'docker-registry'})
    bounds.enter(options)
    load = os.getloadavg()
    os.umask(0o022)
    with tempfile.TemporaryDirectory() as context:
        write_context(pathlib.Path(context), options.files)
        report = measure(options, engines, pathlib.Path(context))
        report['machine'] = rounds.machine(context, load)
    rounds.write(options, report, rounds.heading(report) + rounds.table(report['rows'], unit='s', scale=1))


if __name__ == '__main__':
    main()
