#!/usr/bin/env python3
"""Times a build for linux/amd64 and linux/arm64: weft beside BuildKit, with the same QEMU, both pushing to a loopback registry.

    sudo benchmarks/peers/platforms.py [--rounds N] [--weft PATH] [--buildkitd PATH] [--goroot DIR]

  emulated        six RUN steps on busybox for each platform, one of which sorts and compresses 10,000 lines
  cross-compiled  Go compiles a small program on the build platform, with a cache mount; one RUN on each target platform

  cold            an empty store and a new repository: the bases are pulled, every step runs
  one file        a source file of the last steps has changed
  nothing to do   the same build again

The clock runs around the whole command; buildkitd is running already, and committing is not timed. After each build, both
images of the index are checked for the present source's text. BuildKit runs rootless with host networking and runc, as it has
a binfmt table of its own. Without a buildkitd, weft is measured alone.
Needs root, git, runc, docker-registry, qemu-user-static, mmdebstrap and Linux 6.7. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import contextlib
import gzip
import io
import json
import os
import pathlib
import runpy
import shutil
import subprocess
import sys
import tarfile
import tempfile
from dataclasses import dataclass

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path += [f'{HERE}/../../Tests/Conformance', f'{HERE}/../../Tests/EndToEnd']
import bounds  # noqa: E402
import images  # noqa: E402
import installed_buildkit  # noqa: E402
import rounds  # noqa: E402
from emulating_buildkit import EmulatingBuildKit  # noqa: E402
from services import Registry  # noqa: E402
from support import multiarch  # noqa: E402

PLATFORMS = ['linux/amd64', 'linux/arm64']
WERF_YAML = 'configVersion: 1\nproject: bench\n---\nimage: app\ndockerfile: Dockerfile\n'
EMULATED = '''FROM REGISTRY/base:1 AS data
RUN seq 10000 | awk '{ print $1 * 7919 % 10007, $1 }' | sort -n | busybox gzip > /table.gz
RUN sha256sum /table.gz > /table.sum

FROM REGISTRY/base:1
RUN mkdir -p /srv/data && chown app:app /srv/data
COPY --from=data /table.gz /table.sum /
RUN sha256sum -c /table.sum
COPY source /srv/
RUN sed 's/^/built /' /srv/source > /srv/result
RUN echo "$(cat /srv/result) $(uname -m)" > /checked
'''
CROSS_COMPILED = '''FROM --platform=$BUILDPLATFORM REGISTRY/go:1 AS build
COPY source /src/main.go
ARG TARGETARCH
RUN --mount=type=cache,target=/cache GOCACHE=/cache GOARCH=$TARGETARCH /go/bin/go build -o /program /src/main.go

FROM REGISTRY/base:1
COPY --from=build /program /bin/
RUN echo "$(program 2>&1) $(uname -m)" > /checked
'''
# Enough of a Go installation for a program that imports nothing.
GO_PARTS = ('VERSION', 'go.env', 'bin/go', 'pkg/include', 'pkg/tool/*/asm', 'pkg/tool/*/compile', 'pkg/tool/*/link',
            'src/go.mod', 'src/internal', 'src/math', 'src/runtime', 'src/structs', 'src/unsafe')


@dataclass
class Project:
    dockerfile: str
    # VERSION in it is replaced; each image then has `built VERSION MACHINE` in /checked.
    source: str


PROJECTS = {'emulated': Project(EMULATED, 'VERSION\n'),
            'cross-compiled': Project(CROSS_COMPILED, 'package main\n\nfunc main() { println("built VERSION") }\n')}


def without_tests(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
    return None if entry.name.endswith(('_test.go', '/testdata')) else entry


def push_go(registry: Registry, go: pathlib.Path) -> None:
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode='w', dereference=True) as archive:
        for path in sorted(path for part in GO_PARTS for path in go.glob(part)):
            archive.add(path, f'go/{path.relative_to(go)}', filter=without_tests)
    shell = images.shell_layer(multiarch.busybox_for(multiarch.HOST))
    image = images.HandMade([shell, layer.getvalue()], {'Env': ['PATH=/bin', 'GOROOT=/go']})
    image.config |= multiarch.platform_fields(multiarch.HOST)
    multiarch.push_index(registry, 'go', '1', [image])


class Engine:
    """The builds of one project by one builder. A subclass has the builder's commands."""

    def __init__(self, project: Project, directory: pathlib.Path, registry: Registry) -> None:
        self.project, self.directory, self.registry = project, directory, registry
        self.context = directory / 'context'
        self.context.mkdir(parents=True)
        (self.context / 'Dockerfile').write_text(project.dockerfile.replace('REGISTRY', registry.host))
        self.version = self.cold_builds = 0

    @property
    def repository(self) -> str:
        return f'{self.directory.name}-{self.cold_builds}'

    def words(self) -> list[str]:
        raise NotImplementedError

    def tag(self) -> str:
        raise NotImplementedError

    def empty(self) -> None:
        raise NotImplementedError

    def edit(self) -> None:
        self.version += 1
        (self.context / 'source').write_text(self.project.source.replace('VERSION', str(self.version)))

    def check(self, _output: str) -> str | None:
        entries = multiarch.index_entries(self.registry, self.repository, self.tag())
        for platform in PLATFORMS:
            last = self.registry.manifest(self.repository, entries[platform])[0]['layers'][-1]
            text = f'built {self.version} {multiarch.MACHINE[platform]}\n'
            if text.encode() not in gzip.decompress(self.registry.blob(self.repository, last['digest'])):
                return f'the image of {platform} lacks {text!r}'
        return None

    def command(self, is_cold: bool, is_edited: bool) -> rounds.Command:
        def before() -> None:
            if is_cold:
                self.cold_builds += 1
                self.empty()
            if is_edited:
                self.edit()
            command.words = self.words()
            os.sync()
        command = rounds.Command([], folder=self.context, environment={'WEFT_MESH': 'none'}, before=before, check=self.check)
        return command


class Weft(Engine):
    def __init__(self, program: str, project: Project, directory: pathlib.Path, registry: Registry) -> None:
        super().__init__(project, directory, registry)
        self.program, self.state = program, directory / 'state'
        (self.context / 'werf.yaml').write_text(WERF_YAML)
        self.git('init', '--quiet')

    def git(self, *arguments: str) -> None:
        identity = ['-c', 'user.name=weft', '-c', 'user.email=weft@example.com']
        subprocess.run(['git', *identity, *arguments], cwd=self.context, check=True)

    def words(self) -> list[str]:
        return [self.program, 'build', f'--platform={",".join(PLATFORMS)}', f'--repo={self.registry.host}/{self.repository}',
                f'--backend-storage-path={self.state}/store', f'--home-dir={self.state}/home',
                '--save-build-report', f'--build-report-path={self.directory}/report.json']

    def tag(self) -> str:
        return str(json.loads((self.directory / 'report.json').read_text())['Images']['app']['DockerTag'])

    def empty(self) -> None:
        if self.state.exists():
            shutil.rmtree(self.state)

    def edit(self) -> None:
        super().edit()
        self.git('add', '--all')
        self.git('commit', '--quiet', '--message=One file')


class BuildKit(Engine):
    def __init__(self, daemon: EmulatingBuildKit, project: Project, directory: pathlib.Path, registry: Registry) -> None:
        super().__init__(project, directory, registry)
        self.daemon = daemon

    def words(self) -> list[str]:
        return list(self.daemon.build_command(self.context, PLATFORMS, f'{self.registry.host}/{self.repository}:{self.tag()}'))

    def tag(self) -> str:
        return 'latest'

    def empty(self) -> None:
        subprocess.run([*self.daemon.buildctl, 'prune', '--all'], check=True, stdout=subprocess.DEVNULL)


def cases(weft: str, daemon: EmulatingBuildKit | None, work: pathlib.Path,
          registry: Registry) -> dict[str, dict[str, rounds.Command]]:
    """In the order in which they must run: each build finds what the one before it left."""
    found = {}
    for name, project in PROJECTS.items():
        engines: dict[str, Engine] = {'weft': Weft(weft, project, work / f'weft-{name}', registry)}
        if daemon:
            engines['BuildKit'] = BuildKit(daemon, project, work / f'buildkit-{name}', registry)
        for case, is_cold, is_edited in ('cold', True, True), ('one file', False, True), ('nothing to do', False, False):
            found[f'{name}, {case}'] = {title: engine.command(is_cold, is_edited) for title, engine in engines.items()}
    return found


def debian_go(cache: str) -> pathlib.Path:
    reference = runpy.run_path(f'{HERE}/../../Tests/Conformance/reference')
    os.makedirs(cache, exist_ok=True)
    root = reference['make_root'](os.path.abspath(cache))
    go = pathlib.Path(root, 'usr/lib/go')
    if not (go / 'bin/go').exists():
        reference['install'](root, 'golang-go')
    return go


def report(options: argparse.Namespace, programs: tuple[str, str] | None, go: pathlib.Path, work: pathlib.Path,
           registry: Registry) -> None:
    load, count = os.getloadavg(), rounds.round_count(options)
    multiarch.push_base(registry, PLATFORMS)
    push_go(registry, go)
    with EmulatingBuildKit(programs, work / 'buildkitd') if programs else contextlib.nullcontext() as daemon:
        rows = rounds.summarize(rounds.measure(cases(options.weft, daemon, work, registry), count), own='weft')
        versions = {'weft': rounds.first_line([options.weft, '--version']), 'BuildKit': daemon.version() if daemon else 'absent'}
    versions |= {name: rounds.first_line([name, '--version']) for name in ('qemu-aarch64-static', 'runc', 'crun')}
    versions['Go'] = (go / 'VERSION').read_text().split()[0]
    results = {'machine': rounds.machine(str(work), load), 'versions': versions, 'rounds': count, 'rows': rows}
    # No CPU times: most of BuildKit's is the daemon's.
    table = rounds.markdown_table(
        ['Case', 'Engine', 'Median ms', 'Min', 'Max', 'Ratio to weft'],
        [[row['case'], row['engine'], *(f'{row[key] * 1000:.0f}' for key in ('median', 'min', 'max')), f'{row["ratio"]:.2f}']
         for row in rows], text_columns=2)
    rounds.write(options, results, rounds.heading(results) + table)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    rounds.add_options(parser, count=bounds.Sized(1, 5))
    installed_buildkit.add_option(parser)
    parser.add_argument('--goroot', type=pathlib.Path, metavar='DIR', help="a Go with static programs (default: Debian 13's)")
    parser.add_argument('--cache', default=os.path.expanduser('~/.cache/weft-conformance'), help='keeps the Debian 13 root')
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    options = bounds.parse(parser)
    if os.geteuid() != 0:
        sys.exit('platforms: only root may build: sudo benchmarks/peers/platforms.py')
    options.weft = rounds.weft_program(options.weft)
    rounds.need_programs(
        {'git': 'git', 'runc': 'runc', 'docker-registry': 'docker-registry', 'qemu-aarch64-static': 'qemu-user-static'})
    programs = installed_buildkit.programs(options) if options.buildkitd else None
    if not programs:
        print(f'platforms: measuring weft alone, as {installed_buildkit.MISSING}', file=sys.stderr)
    bounds.enter_setup()
    go = options.goroot or debian_go(options.cache)
    multiarch.fetch()
    bounds.enter(options)
    with tempfile.TemporaryDirectory(prefix='platforms-') as work:
        registry = Registry(f'{work}/registry')
        try:
            registry.start()
            report(options, programs, go, pathlib.Path(work), registry)
        finally:
            registry.stop()


if __name__ == '__main__':
    main()
