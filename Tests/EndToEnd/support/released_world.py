"""What Tests/Released/record and the tests of released.py share: both look at a weft in the same way."""
import contextlib
import functools
import io
import json
import os
import re
import shutil
import subprocess
import tarfile
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from images import merge
from mesh_world import shifted_clock
from services import Registry
from tiers import slow
from world import Missing, Project, Skipped, busybox, finish, need

from support.docker_world import below
from support.image_contents import ImageReader
from support.programs import REPOSITORY

# When the fixture's certificates are issued, by a shifted clock. They have all expired, so no test depends on today's date.
ISSUED = 1735689600  # 2025-01-01T00:00:00Z
# Keeps owners, device files (whiteouts), overlay attributes and exact times.
TAR = ['tar', '--format=posix', '--numeric-owner', '--xattrs', '--xattrs-include=*']
HOUR = 3600
BY_PLATFORM = {'WERF_ENABLE_REPORT_BY_PLATFORM': '1'}
MOUNTS = '--mount=type=cache,target=/cache --mount=type=cache,id=named,target=/named,uid=7,mode=0750,sharing=locked'


class Release:
    """The fixtures in Tests/Released/COMMIT."""

    def __init__(self, commit):
        self.commit, self.folder = commit, os.path.abspath(f'{__file__}/../../../Released/{commit}')

    def expected(self, key):
        with open(f'{self.folder}/expected.json') as file:
            return json.load(file)[key]

    def unpack(self, world, name):
        subprocess.run([*TAR, '-C', world.folder, '-xpzf', f'{self.folder}/{name}'], check=True)

    def check_out(self, directory, *paths):
        """Writes the release's files from git's history: all of them, or only `paths`."""
        archive = subprocess.run(['git', '-C', REPOSITORY, 'archive', self.commit, *paths], capture_output=True)
        if archive.returncode:
            raise Missing(f'this clone lacks the commit {self.commit}: {archive.stderr.decode().strip()}')
        os.makedirs(directory, exist_ok=True)
        subprocess.run(['tar', '--no-same-owner', '-xC', directory], input=archive.stdout, check=True)

    def project(self, world, archive='store.tar.gz', name='shop'):
        """Unpacks a project with what was built from it."""
        if os.uname().machine != 'x86_64':
            raise Skipped('the stored images are for linux/amd64')
        self.unpack(world, archive)
        # This is the upgrade step of 0.5.0 in the form that needs no new commit.
        world.variables['WEFT_WERF_VERSION'] = '2'
        return ExistingProject(world.path(name))


# Oldest first. The first has no Stapel, platforms, zstd or `weft mesh join`.
RELEASES = [Release('0ea29c2'), Release('30c0890b'), Release('917a0f25'), Release('fc9609ff'), Release('ba1adc50')]
LATER_RELEASES = RELEASES[1:]
# These also have `weft docker`, build records, the dashboard and `weft node --from-env`.
DOCKER_RELEASES = RELEASES[2:]
# These also have remote caches, context mirrors, stored downloads, fingerprints and logins. Only the first has delta layers,
# and format 1 of the remote cache.
CACHE_RELEASES = RELEASES[3:]
# These also have listed layers, format 2 of the remote cache, scopes, policies and rootless nodes.
SCOPE_RELEASES = RELEASES[4:]


def for_each(releases, slow_for=()):
    """Makes a test `test_NAME_COMMIT(world)` of the function `NAME(world, release)` for each release. Goes above a tier.

    The tests of the commits in `slow_for` are slow. Name a commit only if tests that always run open the same format versions.
    """
    def add(check):
        for release in releases:
            test = functools.wraps(check)(functools.partial(check, release=release))
            check.__globals__[f'test_{check.__name__}_{release.commit}'] = slow(test) if release.commit in slow_for else test
        return check
    return add


def cut_to(found, recorded):
    """`found` without the keys that the release did not have, at any depth: JSON may gain keys."""
    if isinstance(found, dict) and isinstance(recorded, dict):
        return {key: cut_to(found.get(key), value) for key, value in recorded.items()}
    if isinstance(found, list) and isinstance(recorded, list) and len(found) == len(recorded):
        return [cut_to(*pair) for pair in zip(found, recorded, strict=True)]
    return found


def released_binary():
    """The program of the last release."""
    path = os.environ.get('WEFT_RELEASED_BINARY')
    assert path, 'run this test with cluster-config/test, or set WEFT_RELEASED_BINARY to what Tests/Released/build prints'
    assert os.access(path, os.X_OK), f'WEFT_RELEASED_BINARY={path} is not an executable file'
    return os.path.abspath(path)


@contextlib.contextmanager
def running(world, program):
    """Whatever is started meanwhile is this binary."""
    before, world.program = world.program, program
    try:
        yield
    finally:
        world.program = before


def attempt(world, *words, cwd=None, **variables):
    """A run of weft with exactly these arguments."""
    return finish(subprocess.Popen(
        [*world.prefix, world.program, *words], cwd=cwd or world.folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
        stderr=subprocess.PIPE, text=True, errors='replace', env=world.environment(**variables)))


def answer(world, *words, **options):
    run = attempt(world, *words, **options)
    assert run.code == 0, f'weft {" ".join(words)}: {run}'
    return run.output


def version(world):
    return answer(world, '--version').split()[0]


def clock_after_issue(world, seconds):
    """The environment of programs for which it is so long after ISSUED."""
    return shifted_clock(world, ISSUED + seconds - int(time.time()))


class ExistingProject(Project):
    def __init__(self, folder):
        self.folder = folder


class FixtureRegistry(Registry):
    """A running docker-registry on the data of a fixture. Its port is fixed, as the store and image names have it."""

    DATA = 'registry-data'

    def __init__(self, world):
        need('docker-registry')
        super().__init__(world.path('registry'))
        self.port, self.host = 5001, '127.0.0.1:5001'
        self.flag = f'--repo={self.host}/shop'
        with open(f'{self.folder}/config.yml') as file:
            config = json.load(file)
        config['http']['addr'] = self.host
        os.makedirs(world.path(self.DATA), exist_ok=True)
        os.symlink(world.path(self.DATA), f'{self.folder}/data')
        with open(f'{self.folder}/config.yml', 'w') as file:
            json.dump(config, file)
        world.services.append(self)
        self.start()


def images(world, project, run, *flags):
    """name → ids, stage tags and contents, of a build with BY_PLATFORM."""
    return {name: {'ids': {key: row[key] for key in ('DockerImageName', 'DockerImageID', 'DockerImageDigest')},
                   'stages': [stage['DockerTag'] for _, part in sorted(run.report['ImagesByPlatform'][name].items())
                              for stage in part['Stages']],
                   'export': exported(world, project, name, *flags)} for name, row in run.report['Images'].items()}


def open_layer(path, media_type):
    if media_type.endswith('zstd'):
        return tarfile.open(fileobj=io.BytesIO(subprocess.check_output([need('zstd'), '-dc', path])))
    return tarfile.open(path)


def exported(world, project, name, *flags, **options):
    """An image as `weft export` writes it: its settings, layers and files; of an index, those of each architecture."""
    layout = world.path(f'export-{world.random.randrange(1 << 40):x}')
    world.weft(project, 'export', name, f'--output=oci:{layout}', *flags, **options)

    def path(descriptor):
        return f'{layout}/blobs/{descriptor["digest"].replace(":", "/")}'

    def document(place):
        with open(place) as file:
            return json.load(file)

    def contents(descriptor):
        manifest, files = document(path(descriptor)), {}
        if 'manifests' in manifest:
            return {entry['platform']['architecture']: contents(entry) for entry in manifest['manifests']}
        for layer in manifest['layers']:
            with open_layer(path(layer), layer['mediaType']) as archive:
                for member in archive:
                    merge(files, archive, member)
        config = document(path(manifest['config']))
        return {'config': config['config'], 'layers': config['rootfs']['diff_ids'],
                'files': {place: f'{kind.decode()} {mode:o} {user}:{group} {content}'.strip()
                          for place, (kind, mode, user, group, content) in files.items()}}

    return contents(document(f'{layout}/index.json')['manifests'][0])


def publications(mesh):
    """repo → its rows of `weft mesh ledger show`."""
    def shown(*words):
        run = mesh.weft('mesh', 'ledger', 'show', *words, '--json')
        assert run.code == 0, run
        return json.loads(run.output)
    return {repo: shown(repo) for repo in shown()}


def assert_publications(mesh, recorded):
    found = publications(mesh)
    assert found.keys() == recorded.keys(), found.keys()
    for repo, rows in recorded.items():
        assert [cut_to(row, rows[0]) for row in found[repo]] == rows, f'{repo}: {found[repo]}'


def certificates(world, directory, clock):
    """name → its row of `weft ca list`, without paths and sentences."""
    rows = json.loads(answer(world, 'ca', 'list', '--json', f'--dir={directory}', **clock))
    left_out = ('certificate', 'key', 'daysLeft', 'problem')
    return {row['name']: {**{key: row[key] for key in row if key not in left_out}, 'isValid': 'problem' not in row}
            for row in rows}


def command_line(world):
    """command → a line for each spelling of a flag, each operand, and each allowed value, from ArgumentParser's dump."""
    found = {}

    def read(command, words):
        lines, place = [], 0
        for argument in command.get('arguments', []):
            names = [('--' if name['kind'] == 'long' else '-') + name['name'] for name in argument.get('names', [])]
            if argument['kind'] == 'positional':
                place += 1
                names = [f'operand {place}']
            for name in names:
                lines.append(name + (' VALUE' if argument['kind'] == 'option' else ''))
                lines += [f'{name} repeats'] * argument['isRepeating'] + [f'{name} is required'] * (not argument['isOptional'])
                lines += [f'{name} takes {value}' for value in argument.get('allValues', [])]
                # An alias has to stay with its flag.
                lines += [f'{name} is {other}' for other in names if name < other]
        lines += [f'defaults to {command["defaultSubcommand"]}'] if 'defaultSubcommand' in command else []
        found[' '.join(words)] = sorted(lines)
        for each in command.get('subcommands', []):
            for name in (each['commandName'], *each.get('aliases', [])):
                read(each, [*words, name])

    read(json.loads(answer(world, '--experimental-dump-help'))['command'], ['weft'])
    return found


class Forbidding(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_error(403)

    do_HEAD = do_GET

    def log_message(self, *_):
        pass


class Probe:
    """Shows whether a variable has the effect of its flag, by all that a run prints and leaves behind.

    Runs are compared with other runs of the same binary, so messages may be reworded.
    """

    # Of a registry that refuses everything. Each test has a network namespace, so the port is free.
    PORT = 5000
    FILES = {
        'Dockerfile': 'FROM scratch\nCOPY word /word\n', 'Dockerfile.tool': 'FROM scratch\nCOPY word /tool\n', 'word': 'one\n',
        'werf.yaml': 'configVersion: 1\nproject: shop\n---\nimage: app\ndockerfile: Dockerfile\n'
                     '---\nimage: tool\ndockerfile: Dockerfile.tool\nfinal: false\n# {{ .Env }}\n'}

    def __init__(self, world):
        self.world, self.seen = world, {}
        self.template = world.project(self.FILES, folder='probe-template').folder
        self.server = ThreadingHTTPServer(('127.0.0.1', self.PORT), Forbidding)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        world.services.append(self)

    def stop(self):
        self.server.shutdown()
        self.server.server_close()

    def outcome(self, words, variables, is_dirty):
        key = json.dumps([words, variables, is_dirty])
        if key not in self.seen:
            self.seen[key] = self.run(words, variables, is_dirty)
        return self.seen[key]

    def run(self, words, variables, is_dirty):
        place = self.world.path('probe')
        subprocess.run(['rm', '-rf', place], check=True)
        shutil.copytree(self.template, f'{place}/project')
        os.mkdir(f'{place}/user')
        if is_dirty:
            with open(f'{place}/project/werf.yaml', 'a') as file:
                file.write('# uncommitted\n')
        # The store is set by its variable, which both the flag and `variables` override.
        run = attempt(self.world, *words, cwd=f'{place}/project',
                      **{'HOME': f'{place}/user', 'WERF_BACKEND_STORAGE_PATH': f'{place}/store', **variables})
        # A time on a whole second is printed without a fraction.
        lines = sorted(re.sub(r'[0-9a-f]{12,}|\d+(\.\d+(?= \+0000 UTC))?', '0', run.all).splitlines())
        made = sorted(set(os.listdir(f'{place}/project')) - {'.git', *self.FILES})
        return run.code, lines, made

    def difference(self, variable, value, flag, words, is_dirty):
        """Empty when the variable does what the flag does, and that is something."""
        by_variable = self.outcome(words, {variable: value}, is_dirty)
        if by_variable == self.outcome(words, {}, is_dirty):
            return f'{variable}={value} has no effect on weft {" ".join(words)}'
        by_flag = self.outcome([*words, flag], {}, is_dirty)
        return '' if by_variable == by_flag else f'{variable}={value} gives {by_variable}, but {flag} gives {by_flag}'


def log_in(world, job, *flags):
    return attempt(world, 'mesh', 'login', *flags, **job)


def pushed(world, context, registry, *flags, **options):
    """What is recorded of the image that `weft docker build --push` makes of the context."""
    world.weft(context, 'docker', 'build', '--push', '-t', f'{registry.host}/app:1', *flags, '.', **options)
    return {'digest': registry.digests('app')['1'], 'layers': registry.config('app', '1')['rootfs']['diff_ids'],
            'stamp': ImageReader([]).from_registry(registry, 'app', '1')['/stamp'].data.hex()}


def assert_mount_step_is_no_hit(world, context, *flags, **options):
    """A release may have built it wrongly. It runs again on the stored mounts, and fails on finding its own link there."""
    world.fails(context, 'docker', 'build', *flags, '.', says=['/cache: warm', '/named: warm', 'stamped'], **options)


def assert_mounts_are_kept(world, context, registry, recorded, *flags, **options):
    """Replaces the stored RUN, which wrote its random bytes into both cache mounts. The steps below it are cache hits."""
    stored = Path(context.folder, 'Dockerfile').read_text()
    step = f'RUN {MOUNTS} ["/busybox", "cp", "-a", "/cache", "/named", "/data/"]'
    below_run = stored.partition(f'RUN {MOUNTS}')[0]
    context.write({'busybox': busybox(), 'Dockerfile': f'{below_run}COPY --chmod=755 busybox /\n{step}\n'})
    run = world.weft(context, 'docker', 'build', '--push', '-t', f'{registry.host}/app:1', *flags, '.', **options)
    context.write({'Dockerfile': stored})
    assert registry.config('app', '1')['rootfs']['diff_ids'][:-2] == recorded['layers'][:-1], run
    assert not re.search(r'^\[[^]]+\]  COPY (--from|data)', run.all, re.MULTILINE), run
    image, stamp = ImageReader([]).from_registry(registry, 'app', '1'), bytes.fromhex(recorded['stamp'])
    # Path → mode, owner, group and data.
    wanted = {'cache': ('0o755', 0, 0, b''), 'cache/stamp': ('0o640', 0, 0, stamp), 'cache/link': ('0o777', 0, 0, b'stamp'),
              'named': ('0o750', 7, 0, b''), 'named/stamp': ('0o640', 7, 8, stamp)}
    files = {path: entry[1:] for path, entry in below(image, '/data').items() if path.startswith(('cache', 'named'))}
    assert files == wanted, files


def add_a_step(project):
    """Commits one more step of the image `unstaged`. It copies the random bytes that the stored RUN wrote."""
    with open(f'{project.folder}/Dockerfile.unstaged', 'a') as file:
        file.write('RUN --mount=source=busybox,target=/busybox ["/busybox", "cp", "random", "/seen"]\n')
    project.write({'busybox': busybox()})
    os.chmod(f'{project.folder}/busybox', 0o755)
    project.commit()


def assert_one_step_was_added(before, after):
    """Compares two results of `exported`. Equal layers were not built again, since a second RUN would write other bytes."""
    assert after['layers'][:-1] == before['layers'], after['layers']
    assert after['files'] == {**before['files'], 'seen': before['files']['data/random']}, after['files']
