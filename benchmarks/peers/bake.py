#!/usr/bin/env python3
"""Times `docker buildx bake --push` of 12 images on `weft docker serve`: beside BuildKit, or on meshes of 1 to 4 nodes.

    sudo benchmarks/peers/bake.py --docker-root DIR [--large] [--rounds N] [--only weft|BuildKit]... [--gzip-level N]
    sudo benchmarks/peers/bake.py --docker-root DIR --scale [--large] [--rounds N] [--only NODES]... [--sleep SECONDS]

The project (bake_project.py) is a git checkout that is the context of all targets. `base` adds vendored packages to an image in
the registry, and `libraries` bundles shared sources on it. Twelve services link to both, each with two stages, four COPY and
two RUN steps. Steps have no network. With --large an image has about 8 MB of files.

  cold         an empty cache, and a registry that has only the base image
  unchanged    the same command again
  one service  one source file of one service has changed
  shared file  one file of `libraries` has changed, so every service runs its last RUN step again

Both builders get the same command from the same buildx. In every round each has a new daemon, which has built another image,
and a new loopback registry. dockerd uses the containerd image store, because the classic one cannot attach provenance. So both
attach buildx's default provenance, which is checked, and push without unpacking the image. Layers are gzip, at each builder's
default level unless --gzip-level is given. The clock runs around the whole command. CPU time is that of the whole machine.
After every bake the images are pulled: all must have the same files, modes and owners as those of the first builder, and the
present text of the changed files.

--scale times the cold bake on new meshes with one slot a node. Each RUN step of a service sleeps first; shared targets do not.
The server builds nothing itself. Speed-up is the time of one node over that of N, for the same 12 images. What is not sleep
shares this host's cores, so a longer sleep gives a better figure: the table has that remainder too.

--docker-root is `/`, or a directory into which Debian's docker.io, docker-cli, docker-buildx and containerd were unpacked with
`dpkg-deb --extract`. TMPDIR should have a journal: ext4 without one creates files slowly after many were deleted.
Needs root, git, runc, docker-registry and a static busybox. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import contextlib
import os
import pathlib
import shlex
import statistics
import subprocess
import sys
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.append(f'{HERE}/../../Tests/EndToEnd')
import bake_project  # noqa: E402
import bounds  # noqa: E402
import chains  # noqa: E402
import docker_peer  # noqa: E402
import images  # noqa: E402
import meshnodes  # noqa: E402
import rounds  # noqa: E402
from bake_project import SERVICES, Monorepo  # noqa: E402
from services import wait_until  # noqa: E402
from world import SHELL, World, busybox  # noqa: E402

ENGINES = ('weft', 'BuildKit')
# In the order in which they run, each with the file that changes before it.
BUILDS = {'cold': None, 'unchanged': None, 'one service': bake_project.SERVICE_FILE, 'shared file': bake_project.SHARED_FILE}
NODE_COUNTS = ('1', '2', '3', '4')
NODE_NAMES = 'abcd'

Images = dict[str, docker_peer.Files]


class Server:
    """`weft docker serve`, made the builder of a new client by the command that it prints."""

    def __init__(self, root: str, world: World, *flags: str) -> None:
        self.client = docker_peer.DockerClient(root, world)
        self.output, self.log = pathlib.Path(world.path('server.out')), pathlib.Path(world.path('server.log'))
        with open(self.output, 'w') as output, open(self.log, 'w') as log:
            self.process = subprocess.Popen(
                world.command('docker', 'serve', f'--listen=unix://{world.path("weft.sock")}', *flags),
                stdin=subprocess.DEVNULL, stdout=output, stderr=log, env=world.environment())
        world.services.append(self)
        wait_until(self.listens, 'weft docker serve')
        create = [*self.client.docker, *shlex.split(self.output.read_text())[1:]]
        rounds.run(rounds.Command(create, environment=world.environment()), 'buildx create')

    def listens(self) -> bool:
        if self.process.poll() is not None:
            sys.exit(f'weft docker serve ended:\n{self.log.read_text()[-3000:]}')
        return self.output.read_text().endswith('\n')

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait()


class Bench:
    """One builder with a new registry."""

    def __init__(self, world: World, client: docker_peer.DockerClient, project: Monorepo, gzip_level: int | None) -> None:
        self.world, self.client, self.project, self.registry = world, client, project, world.registry()
        compression = '' if gzip_level is None else f',compression=gzip,compression-level={gzip_level}'
        self.environment = world.environment(REGISTRY=self.registry.host, SYSTEM=images.push_shell(self.registry, busybox()),
                                             OUTPUT=f'type=image,{docker_peer.PUSH_ONLY}{compression}')
        self.pulled: dict[tuple[str, ...], docker_peer.Files] = {}

    def warm_up(self) -> None:
        """Runs and pushes something that has no layer and no file in common with the project."""
        context = self.world.project({'Dockerfile': SHELL, 'busybox': busybox()}, name='warm-up').folder
        output = f'--output=type=image,name={self.registry.host}/warm-up,push=true,{docker_peer.PUSH_ONLY}'
        words = [*self.client.buildx, 'build', '--network=none', '--progress=plain', output, context]
        rounds.run(rounds.Command(words, environment=self.environment), 'warm-up')

    def bake(self, name: str, first: Images) -> rounds.Sample:
        """`first` has the files that each image must have, or gets them."""
        words = [*self.client.buildx, 'bake', '--push', '--progress=plain']
        sample = docker_peer.measure(rounds.Command(words, folder=self.project.directory, environment=self.environment), name)
        for service in SERVICES:
            files = self.files(service)
            self.project.require_current(service, files)
            docker_peer.require_equal(files, first.setdefault(service, files), f'{name}: the image of {service}')
        return sample

    def manifest(self, service: str) -> tuple[dict[str, Any], str]:
        """That of the image itself, and its digest."""
        index, _ = self.registry.manifest(f'shop/{service}', 'latest')
        digests = {entry['platform']['os']: entry['digest'] for entry in index.get('manifests', [])}
        if digests.keys() != {'linux', 'unknown'}:
            sys.exit(f'bake: {service} is not an index of one image and its provenance: {index}')
        return self.registry.manifest(f'shop/{service}', digests['linux'])[0], digests['linux']

    def files(self, service: str) -> docker_peer.Files:
        manifest, digest = self.manifest(service)
        layers = tuple(layer['digest'] for layer in manifest['layers'])
        if layers not in self.pulled:
            self.pulled[layers] = docker_peer.image_files(self.registry, f'shop/{service}', digest)
        return self.pulled[layers]

    def image_megabytes(self) -> float:
        return float(statistics.mean(sum(layer['size'] for layer in self.manifest(name)[0]['layers']) for name in SERVICES) / 1e6)


def compare(options: argparse.Namespace, project: Monorepo, worlds: contextlib.ExitStack) -> tuple[dict[str, Any], str]:
    samples: dict[tuple[str, str], list[rounds.Sample]] = {}
    first: dict[str, Images] = {build: {} for build in BUILDS}
    versions, megabytes = {}, {}
    for number in range(options.rounds):
        rounds.say_round(number, options.rounds)
        for engine in rounds.rotated(options.only, number):
            world = worlds.enter_context(chains.new_world(options.weft))
            if engine == 'weft':
                client = Server(options.docker_root, world).client
            else:
                daemon = docker_peer.Dockerd(options.docker_root, world)
                client, versions[engine] = daemon.client, daemon.version()
            bench = Bench(world, client, project, options.gzip_level)
            bench.warm_up()
            project.reset()
            for build, changed in BUILDS.items():
                if changed:
                    project.change(changed)
                samples.setdefault((build, engine), []).append(bench.bake(f'{build}, {engine}', first[build]))
            megabytes[engine] = bench.image_megabytes()
            stop_services(world)
    rows = sorted(rounds.summarize(samples, own='weft'), key=lambda row: list(BUILDS).index(row['case']))
    sizes = ', '.join(f'{size:.2f} MB from {engine}' for engine, size in megabytes.items())
    text = rounds.table(rows, unit='s', scale=1) + f'\nThe compressed layers of an image: {sizes}.\n'
    goal = 'To reach: a ratio of 1.5 after a change, and of 1 cold.'
    return {'versions': versions, 'rows': rows, 'megabytes': megabytes}, rounds.section('Beside BuildKit', text, goal)


def scale(options: argparse.Namespace, project: Monorepo, worlds: contextlib.ExitStack) -> tuple[dict[str, Any], str]:
    samples: dict[int, list[dict[str, Any]]] = {int(nodes): [] for nodes in options.only}
    first: Images = {}
    sleep = len(SERVICES) * bake_project.SERVICE_RUN_STEPS * options.sleep
    for number in range(options.rounds):
        rounds.say_round(number, options.rounds)
        for nodes in rounds.rotated(samples, number):
            world = worlds.enter_context(chains.new_world(options.weft))
            mesh = meshnodes.Mesh(options.weft, world.path('mesh'), NODE_NAMES[:nodes], slots=1)
            world.services.append(mesh)
            server = Server(options.docker_root, world, f'--mesh={mesh.client(here="never")}', '--require-mesh')
            run = Bench(world, server.client, project, options.gzip_level).bake(f'a mesh of {nodes}', first)
            if run.wall < sleep / nodes:
                sys.exit(f'bake: {nodes} slots cannot sleep for {sleep} s in {run.wall:.1f} s: steps ran elsewhere or not at all')
            steps = [int(node.metrics()['weft_stage_seconds_count']) for node in mesh.nodes.values()]
            samples[nodes].append({'seconds': run.wall, 'cpu': run.cpu, 'steps': steps})
            stop_services(world)
    rows, lines = [], []
    for nodes, found in samples.items():
        seconds = rounds.median(found, 'seconds')
        speedup = rounds.median(samples[1], 'seconds') / seconds if 1 in samples else None
        rows.append({'nodes': nodes, 'seconds': seconds, 'speedup': speedup, 'samples': found})
        lines.append([str(nodes), *rounds.spread(found, 'seconds'), f'{seconds - sleep / nodes:.2f}',
                      *([f'{speedup:.2f}', f'{speedup / nodes:.2f}'] if speedup else ['', '']),
                      f'{rounds.median(found, "cpu"):.1f}', '; '.join(' '.join(map(str, one['steps'])) for one in found)])
    heads = ['Nodes', 'Median s', 'Min', 'Max', 'Beyond sleep s', 'Speed-up', 'Speed-up / N', 'CPU s', 'Steps of each node']
    goal = f'Steps sleep for {options.sleep} s each and {sleep} s together. To reach: a speed-up of 0.8 N.'
    text = rounds.section('Steps that wait', rounds.markdown_table(heads, lines), goal)
    return {'versions': {}, 'rows': rows, 'sleep': options.sleep}, text


def stop_services(world: World) -> None:
    while world.services:
        world.services.pop().stop()


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    rounds.add_options(parser, count=bounds.Sized(1, 3))
    parser.add_argument('--docker-root', required=True, metavar='DIR', help='has usr/bin/docker, buildx and usr/sbin/dockerd')
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--files', type=rounds.positive, default=bounds.Sized(400, 5000), metavar='N',
                        help=f'{bake_project.FILES_MIN} or more; default: %(default)s')
    parser.add_argument('--gzip-level', type=int, choices=range(1, 10), metavar='N', help='the same level for both builders')
    parser.add_argument('--scale', action='store_true', help='measure meshes, by default in one round')
    parser.add_argument('--sleep', type=rounds.positive, default=bounds.Sized(1, 3), metavar='SECONDS',
                        help='of a step with --scale; default: %(default)s')
    parser.add_argument('--only', action='append', choices=ENGINES + NODE_COUNTS,
                        help='a builder, or with --scale a number of nodes; may be repeated')
    if '--scale' in sys.argv:
        # Most of a round is sleep, which does not vary.
        parser.set_defaults(rounds=1)
    options = bounds.parse(parser)
    variants = NODE_COUNTS if options.scale else ENGINES
    if not set(options.only or ()) <= set(variants):
        parser.error(f'--only takes {", ".join(variants)} {"with" if options.scale else "without"} --scale')
    if options.files < bake_project.FILES_MIN:
        parser.error(f'--files is at least {bake_project.FILES_MIN}')
    if not os.access(f'{options.docker_root}/usr/bin/docker', os.X_OK):
        parser.error(f'{options.docker_root} has no usr/bin/docker: --help says what --docker-root is')
    options.only = [variant for variant in variants if variant in (options.only or variants)]
    options.rounds = rounds.round_count(options)
    return options


def main() -> None:
    options, versions = parse_options(), {}
    if options.only != ['BuildKit']:
        options.weft = rounds.weft_program(options.weft)
        versions['weft'] = rounds.first_line([options.weft, '--version'])
    if os.geteuid() != 0:
        sys.exit('bake: only root may build: sudo benchmarks/peers/bake.py')
    rounds.need_programs({'git': 'git', 'runc': 'runc', 'docker-registry': 'docker-registry'})
    bounds.enter(options)
    load = os.getloadavg()
    os.umask(0o022)
    # Stores are removed at the end, so that no bake follows the removal of many files.
    with contextlib.ExitStack() as worlds:
        world = worlds.enter_context(chains.new_world(options.weft))
        versions['buildx'] = rounds.first_line([*docker_peer.DockerClient(options.docker_root, world).buildx, 'version'])
        project = Monorepo(world, options.files, options.sleep if options.scale else 0)
        report, text = (scale if options.scale else compare)(options, project, worlds)
        report |= {'versions': versions | report['versions'], 'rounds': options.rounds, 'files': options.files,
                   'gzip_level': options.gzip_level, 'machine': rounds.machine(world.folder, load)}
    rounds.write(options, report, rounds.heading(report) + text)


if __name__ == '__main__':
    main()
