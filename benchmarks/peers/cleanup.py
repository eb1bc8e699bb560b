#!/usr/bin/env python3
"""Times `weft cleanup` on a real registry, at one size and at a tenth of it.

    benchmarks/peers/cleanup.py [--registry docker-registry|crane] [--large] [--stages N] [--commits N] [--branches N]

A fifth of the commits is on the branches, which fork along main. Builds are spread evenly over the commits; each has two
stages and a `meta-` tag. Every stage has a config and a manifest of its own.

  dry run      werf's default policies, under which most stages would go
  delete 0.5%  a policy that keeps all that origin reaches; one build in 200 is of a commit that origin lacks
  delete most  the default policies; only with crane

docker-registry 2.8 reads every tag of the repository for each manifest that it deletes, so its time for deleting most of a
repo is quadratic whatever the client. Its files are written directly. `crane registry serve` keeps its images in memory and
deletes in constant time. It removes tags one by one, as Google's registries do, so a deletion takes three requests. The
registry's CPU time is shown beside weft's, and requests are counted in its log. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls
import abc
import argparse
import collections
import contextlib
import gzip
import hashlib
import http.client
import json
import os
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from typing import Any

sys.dont_write_bytecode = True
import bounds  # noqa: E402
import rounds  # noqa: E402

HERE = pathlib.Path(__file__).resolve().parent
MEDIA = 'application/vnd.docker.'
MANIFEST = MEDIA + 'distribution.manifest.v2+json'
# MurmurHash3 of the image's name, `app`.
IMAGE_ID = '798e6f97'
BUILDS_PER_UNPUSHED = 200
START_SECONDS_MAX = 20
CONFIG = 'configVersion: 1\nproject: shop\n{}---\nimage: app\ndockerfile: Dockerfile\n'
KEEP_ALL = 'cleanup:\n  keepPolicies:\n  - references: {branch: /.*/}\n    imagesPerReference: {last: -1}\n'


@dataclass(frozen=True)
class Shape:
    stages: int = 10_000
    commits: int = 20_000
    branches: int = 200


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    rounds.add_options(parser, count=1)
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--registry', choices=['docker-registry', 'crane'], default='docker-registry')
    for name, large in vars(Shape()).items():
        parser.add_argument(f'--{name}', type=rounds.positive, default=bounds.Sized(large // 10, large),
                            help='default: %(default)s')
    options = bounds.parse(parser)
    if options.stages < 40 or options.branches < 10 or options.commits < max(options.stages // 2, options.branches * 5):
        parser.error('needs 40 stages, 10 branches, a commit for every two stages and five for each branch')
    return options


def git(folder: pathlib.Path, *arguments: str, stdin: str = '') -> str:
    return subprocess.check_output(['git', '-C', str(folder), *arguments], text=True, input=stdin)


def write_history(work: pathlib.Path, shape: Shape) -> list[str]:
    """Makes `origin` and its clone `project`, with a commit for each second until now. Returns the commits."""
    length = shape.commits // 5 // shape.branches
    main = shape.commits - length * shape.branches
    start = int(time.time()) - shape.commits
    stream: list[str] = []

    def commit(branch: str, number: int, parent: int) -> None:
        stream.append(f'commit refs/heads/{branch}\nmark :{number}\n'
                      f'committer weft <weft@example.com> {start + number} +0000\ndata 0\n')
        if parent:
            stream.append(f'from :{parent}\n')

    commit('main', 1, 0)
    files = {'werf.yaml': CONFIG.format(''), 'keep-all.yaml': CONFIG.format(KEEP_ALL), 'Dockerfile': 'FROM scratch\n'}
    for path, text in files.items():
        stream.append(f'M 644 inline {path}\ndata {len(text)}\n{text}\n')
    for number in range(2, main + 1):
        commit('main', number, number - 1)
    for branch in range(shape.branches):
        first = main + branch * length + 1
        for number in range(first, first + length):
            commit(f'feature/{branch}', number, number - 1 if number > first else (branch + 1) * main // shape.branches)
    git(work, 'init', '-q', '--bare', '--initial-branch=main', 'origin')
    git(work / 'origin', 'fast-import', '--quiet', stdin=''.join(stream))
    git(work, 'clone', '-q', 'origin', 'project')
    return git(work / 'origin', 'rev-list', '--all', '--reverse').split()


class Registry(abc.ABC):
    """A server with the repository `shop`. It logs each request."""

    flags: tuple[str, ...] = ()

    def __init__(self, work: pathlib.Path) -> None:
        with socket.socket() as listener:
            listener.bind(('127.0.0.1', 0))
            self.port = listener.getsockname()[1]
        self.work, self.host = work, f'127.0.0.1:{self.port}'
        self.connection = http.client.HTTPConnection(self.host)
        with open(work / 'access.log', 'wb') as log:
            self.process = subprocess.Popen(self.command(), stdout=log, stderr=log)

    @abc.abstractmethod
    def command(self) -> list[str]: ...

    @abc.abstractmethod
    def put_blob(self, digest: str, content: bytes) -> None: ...

    @abc.abstractmethod
    def put_manifest(self, tag: str, content: bytes) -> None: ...

    def start(self) -> None:
        deadline = time.monotonic() + START_SECONDS_MAX
        while True:
            with socket.socket() as probe:
                if probe.connect_ex(('127.0.0.1', self.port)) == 0:
                    break
            if time.monotonic() > deadline:
                raise SystemExit('the registry did not start')
            time.sleep(0.05)
        self.layer = self.blob(gzip.compress(bytes(1024), mtime=0), 'image.rootfs.diff.tar.gzip')

    def close(self) -> None:
        self.process.kill()
        self.process.wait()

    def request(self, method: str, path: str, body: bytes | None = None) -> bytes:
        self.connection.request(method, f'/v2/shop/{path}', body, {'Content-Type': MANIFEST})
        response = self.connection.getresponse()
        if response.status >= 300:
            raise SystemExit(f'{method} {path}: HTTP {response.status}')
        return response.read()

    def tag_count(self) -> int:
        return len(json.loads(self.request('GET', 'tags/list?n=1000000'))['tags'])

    def usage(self) -> tuple[float, int]:
        """CPU seconds and requests so far."""
        fields = pathlib.Path(f'/proc/{self.process.pid}/stat').read_text().rpartition(')')[2].split()
        requests = len(re.findall(rb'(?:GET|HEAD|PUT|POST|PATCH|DELETE) /v2/', (self.work / 'access.log').read_bytes()))
        return (int(fields[11]) + int(fields[12])) / os.sysconf('SC_CLK_TCK'), requests

    def blob(self, content: bytes, media_type: str) -> dict[str, Any]:
        digest = hashlib.sha256(content).hexdigest()
        self.put_blob(digest, content)
        return {'mediaType': MEDIA + media_type, 'size': len(content), 'digest': f'sha256:{digest}'}

    def image(self, tag: str, labels: dict[str, str]) -> None:
        config = {'architecture': 'amd64', 'os': 'linux', 'created': '2020-01-01T00:00:00Z',
                  'config': {'Labels': {'werf': 'shop', **labels}},
                  'rootfs': {'type': 'layers', 'diff_ids': ['sha256:' + hashlib.sha256(bytes(1024)).hexdigest()]}}
        self.put_manifest(tag, json.dumps({'schemaVersion': 2, 'mediaType': MANIFEST, 'layers': [self.layer],
                                           'config': self.blob(json.dumps(config).encode(), 'container.image.v1+json')}).encode())

    def build(self, number: int, commit: str) -> None:
        parent, stage = (hashlib.sha3_224(f'{number} {part}'.encode()).hexdigest() + '-1577836800000' for part in ('base', 'app'))
        self.image(parent, {'werf-stage-content-digest': parent[:56]})
        self.image(stage, {'werf-stage-content-digest': stage[:56], 'werf.io/parent-stage-id': parent})
        self.image(f'meta-{IMAGE_ID}_{commit}_{stage}', {'commit': commit, 'stage-id': stage})


class DockerRegistry(Registry):
    def command(self) -> list[str]:
        (self.work / 'registry.yml').write_text(json.dumps({
            'version': 0.1, 'log': {'level': 'error'}, 'http': {'addr': self.host},
            'storage': {'filesystem': {'rootdirectory': str(self.work / 'data')}, 'delete': {'enabled': True}}}))
        return ['docker-registry', 'serve', str(self.work / 'registry.yml')]

    def write(self, path: str, content: bytes) -> None:
        file = self.work / 'data/docker/registry/v2' / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content)

    def put_blob(self, digest: str, content: bytes, links: str = '_layers') -> None:
        self.write(f'blobs/sha256/{digest[:2]}/{digest}/data', content)
        self.write(f'repositories/shop/{links}/sha256/{digest}/link', f'sha256:{digest}'.encode())

    def put_manifest(self, tag: str, content: bytes) -> None:
        digest = hashlib.sha256(content).hexdigest()
        self.put_blob(digest, content, '_manifests/revisions')
        self.write(f'repositories/shop/_manifests/tags/{tag}/current/link', f'sha256:{digest}'.encode())


class Crane(Registry):
    flags = ('--repo-container-registry=gcr',)

    def command(self) -> list[str]:
        return ['crane', 'registry', 'serve', f'--address={self.host}']

    def start(self) -> None:
        super().start()
        # crane answers `last` with its first page if no tag follows, so a listing of whole pages has no provable end.
        self.image('cleanup', {})

    def put_blob(self, digest: str, content: bytes) -> None:
        self.request('POST', f'blobs/uploads/?digest=sha256:{digest}', content)

    def put_manifest(self, tag: str, content: bytes) -> None:
        self.request('PUT', f'manifests/{tag}', content)


def run(weft: str, registry: Registry, *arguments: str) -> dict[str, float]:
    report, peak = registry.work / 'report.json', registry.work / 'peak'
    cpu, requests = registry.usage()
    # The peak that wait4 gives for a child of this process is at least this process's own.
    sample = rounds.run(rounds.Command(
        ['time', '--format=%M', f'--output={peak}', weft, 'cleanup', f'--repo={registry.host}/shop', '--without-kube',
         '--save-cleanup-report', f'--cleanup-report-path={report}', *registry.flags, *arguments],
        folder=registry.work / 'project', environment={'WEFT_MESH': 'none', 'WERF_HOME': str(registry.work / 'home')}))
    cpu_after, requests_after = registry.usage()
    written = json.loads(report.read_text())
    return {'seconds': sample.wall, 'cpu': sample.cpu, 'registry_cpu': cpu_after - cpu, 'requests': requests_after - requests,
            'peak_mb': int(peak.read_text()) * 1024 / 1e6,
            **{part: sum(item['type'] == 'stage' for item in written[part]) for part in ('kept', 'deleted')}}


def measure(weft: str, program: str, work: pathlib.Path, shape: Shape, count: int) -> dict[str, list[dict[str, float]]]:
    print(f'writing {shape.stages:,} stages', file=sys.stderr, flush=True)
    work.mkdir()
    commits, builds = write_history(work, shape), shape.stages // 2
    unpushed = max(1, builds // BUILDS_PER_UNPUSHED)
    samples: dict[str, list[dict[str, float]]] = collections.defaultdict(list)
    registry = Crane(work) if program == 'crane' else DockerRegistry(work)

    def check(case: str, result: dict[str, float], deleted: float) -> None:
        # Three tags for each build, and `cleanup`.
        if result['deleted'] != deleted or registry.tag_count() != 3 * (builds - deleted // 2) + 1:
            raise SystemExit(f'wrong result of {case}: {result}, {registry.tag_count()} tags are left')

    with contextlib.closing(registry):
        registry.start()
        for turn in range(count):
            rounds.say_round(turn, count)
            for number in range(builds if turn == 0 or program == 'crane' else unpushed):
                commit = commits[(number + 1) * len(commits) // builds - 1]
                registry.build(number, commit if number >= unpushed else f'{number:040x}')
            dry, few = run(weft, registry, '--dry-run'), run(weft, registry, '--config=keep-all.yaml')
            check('delete 0.5%', few, 2 * unpushed)
            samples['dry run'].append(dry)
            samples['delete 0.5%'].append(few)
            if program == 'crane':
                most = run(weft, registry)
                check('delete most', {**most, 'deleted': most['deleted'] + few['deleted']}, dry['deleted'])
                samples['delete most'].append(most)
    return samples


def main() -> None:
    options = parse()
    program = options.registry
    rounds.need_programs({program: program, 'git': 'git', 'time': 'time'})
    weft, load, count = rounds.weft_program(options.weft), os.getloadavg(), rounds.round_count(options)
    bounds.enter(options)
    shapes = [Shape(options.stages // part, options.commits // part, options.branches // part) for part in (10, 1)]
    with tempfile.TemporaryDirectory(prefix='cleanup-') as root:
        measured = [measure(weft, program, pathlib.Path(root, str(shape.stages)), shape, count) for shape in shapes]
        machine = rounds.machine(root, load)
    columns = {'kept': '{:,.0f}', 'deleted': '{:,.0f}', 'seconds': '{:.2f}', 'cpu': '{:.2f}', 'registry_cpu': '{:.2f}',
               'requests': '{:,.0f}', 'peak_mb': '{:.0f}'}
    rows, lines = [], []
    for case in measured[0]:
        small, large = ({key: rounds.median(samples[case], key) for key in columns} for samples in measured)
        for shape, row in zip(shapes, (small, large), strict=True):
            rows.append({'case': case, **vars(shape), **row})
            lines.append([case, f'{shape.stages:,}', *(form.format(row[key]) for key, form in columns.items())])
        lines.append([case, 'ratio', *(f'{large[key] / small[key]:.1f}' if small[key] else '' for key in columns)])
    versions = {'weft': rounds.first_line([weft, '--version']), 'git': rounds.first_line(['git', '--version']),
                program: rounds.first_line([program, 'version' if program == 'crane' else '--version'])}
    results = {'machine': machine, 'versions': versions, 'rounds': count, 'rows': rows}
    names = ['Case', 'Stages', 'Kept', 'Deleted', 'Seconds', 'CPU s', 'Registry CPU s', 'Requests', 'Peak MB']
    rounds.write(options, results, rounds.heading(results) + rounds.markdown_table(names, lines))


if __name__ == '__main__':
    main()
