"""Contexts of `weft docker build`: directories by Docker's rules, standard input, URLs and named contexts."""
import bz2
import gzip
import itertools
import lzma
import os
import signal
import stat
import subprocess
import tarfile
import threading
import time
from pathlib import Path

from images import HandMade, entry, folder, link, shell_layer, tar
from services import wait_until
from support import git_servers
from support.docker_world import (
    COPY_ALL,
    SETTLE_SECONDS,
    STAMP,
    Builder,
    Directory,
    WebServer,
    archive,
    assert_error,
    below,
    contents,
    opened,
    rewrite,
)
from support.rootless_user import become_user
from tiers import quick
from world import RUN_SECONDS_MAX, busybox

PRIVATE = b'not of the context\n'


@quick
def test_modes_empty_directories_and_special_files(world):
    builder = Builder(world)
    modes = {'private': 0o600, 'shared': 0o666, 'setuid': 0o4711, 'setgid': 0o2750, 'none': 0}
    directory = builder.directory(
        'COPY tree /copied\nRUN --mount=source=tree,target=/in cp -a /in /mounted\n', {f'tree/{name}': name for name in modes})
    tree = Path(directory.path('tree'))
    (tree / 'empty/inner').mkdir(parents=True)
    os.mkfifo(tree / 'fifo')
    os.mknod(tree / 'socket', stat.S_IFSOCK)
    (tree / 'dangling').symlink_to('missing')
    os.chown(tree / 'shared', 12, 34)
    expected = {name: (tarfile.REGTYPE, mode, name.encode()) for name, mode in modes.items()} | {
        'empty': (tarfile.DIRTYPE, 0o1777, b''), 'empty/inner': (tarfile.DIRTYPE, 0o700, b''),
        'fifo': (tarfile.FIFOTYPE, 0o640, b''), 'socket': (tarfile.REGTYPE, 0o755, b'')}
    for name, (_, mode, _) in expected.items():
        os.chmod(tree / name, mode)
    expected['dangling'] = (tarfile.SYMTYPE, 0o777, b'missing')
    image = builder.image(directory)
    for place in '/copied', '/mounted':
        found = {name: tuple(each) for name, each in below(image, place).items()}
        assert found == {name: (kind, oct(mode), 0, 0, data) for name, (kind, mode, data) in expected.items()}, (place, found)


def test_ignore_files(world):
    builder = Builder(world)
    directory = builder.directory('FROM scratch\nCOPY log /log\nCOPY . /all\n', {
        '.dockerignore': 'log/*\n*.md\n!kept.md\nDockerfile\n.dockerignore\nbuild\n', 'log/today': '', 'gone.md': '',
        'kept.md': '', '.gitignore': 'kept.md\n', '.git/HEAD': '', 'build/Other': COPY_ALL,
        'build/Other.dockerignore': '.*\nbuild\nkept.md\n'})
    image = builder.image(directory)
    assert image['/log'].type == tarfile.DIRTYPE and not below(image, '/log')
    assert set(below(image, '/all')) == {'log', 'kept.md', '.gitignore', '.git', '.git/HEAD'}
    assert set(below(builder.image(directory, '-f', 'build/Other'), '/all')) == {'Dockerfile', 'gone.md', 'log', 'log/today'}
    directory.write({'Dockerfile.dockerignore': '*\n!log\n'})
    assert set(below(builder.image(directory), '/all')) == {'log', 'log/today'}
    directory.write({'Dockerfile': 'FROM scratch\nCOPY kept.md /\n'})
    builder.fails(directory, says=['Dockerfile:2', 'kept.md'])


def test_only_what_instructions_take_is_read(world):
    builder = Builder(world)
    names = ['src/taken.c', 'src/unmatched.h', 'src/ignored.c', 'other/unused', 'of-unused-stage']
    directory = builder.directory('FROM scratch AS unused\nCOPY of-unused-stage /\nFROM scratch\nCOPY src/*.c /\n',
                                  {'.dockerignore': 'src/ignored.c\n', **{name: name for name in names}})
    assert opened(map(directory.path, names), lambda: builder.image(directory)) == [directory.path('src/taken.c')]


def test_an_edit_that_keeps_size_and_time_is_seen(world):
    builder = Builder(world)
    directory = builder.directory('COPY file /\n' + STAMP, {'file': '0'})
    time.sleep(SETTLE_SECONDS)
    assert builder.image(directory)['/file'].data == b'0'
    for data, pause in (b'1', SETTLE_SECONDS), (b'2', 0), (b'3', 0):
        rewrite(directory.path('file'), data)
        time.sleep(pause)
        assert builder.image(directory)['/file'].data == data


def test_a_file_that_changes_before_its_step_starts_the_build_over_and_poisons_no_cache(world):
    builder, web = Builder(world), WebServer(world, {})
    directory = builder.directory(
        f'RUN busybox wget -qO- {web.url}/edit\nCOPY file /\nRUN --mount=target=/in cp /in/file /mounted\n', {'file': 'old'})
    web.pages['edit'] = lambda: rewrite(directory.path('file'), b'new') or b''
    time.sleep(SETTLE_SECONDS)
    run, image = builder.attempt(directory, '--network=host')
    assert image and image['/file'].data == image['/mounted'].data == b'new' and 'starting over' in run.errors, run
    web.pages['edit'] = b''
    for data in b'old', b'new':
        rewrite(directory.path('file'), data)
        image = builder.image(directory, '--network=host')
        assert image['/file'].data == image['/mounted'].data == data


def test_a_log_may_grow_and_a_file_that_always_changes_is_named(world):
    builder, web = Builder(world), WebServer(world, {})
    directory = builder.directory(f'RUN busybox wget -qO- {web.url}/edit\nCOPY busy /\n', {'busy': 'first\n'})
    flags, numbers = ['--network=host', '--no-cache'], itertools.count()
    web.pages['edit'] = lambda: directory.write({'busy': 'first\nsecond\n'}) or b''
    run, image = builder.attempt(directory, *flags)
    assert image and image['/busy'].data == b'first\n' and 'starting over' not in run.errors, run
    web.pages['edit'] = lambda: directory.write({'busy': str(next(numbers))}) or b''
    builder.fails(directory, *flags, says=['busy', '.dockerignore'])
    assert next(numbers) == 3


def test_a_file_that_is_rewritten_during_builds_is_whole_or_an_error(world):
    """Each write changes one byte, so the file is always one of `versions`. Ends read at different times often are not."""
    builder, middle = Builder(world), bytes(4 << 20)
    versions = [((tail + ahead) % 4, tail) for tail in range(4) for ahead in (0, 1)]
    directory = builder.directory('FROM scratch\nCOPY busy.bin /\n', {'busy.bin': b'\0' + middle + b'\0'})
    is_over = threading.Event()

    def keep_writing():
        with open(directory.path('busy.bin'), 'r+b', buffering=0) as file:
            for head, tail in itertools.cycle(versions):
                os.pwrite(file.fileno(), bytes([head]), 0)
                os.pwrite(file.fileno(), bytes([tail]), len(middle) + 1)
                # Some pauses are long enough for one read of the file, or for all.
                if is_over.wait(world.random.choices([0.0002, 0.02, 0.2], [200, 5, 1])[0]):
                    return

    writer = threading.Thread(target=keep_writing)
    writer.start()
    try:
        for _ in range(12):
            run, image = builder.attempt(directory)
            if image:
                data = image['/busy.bin'].data
                assert (data[0], data[-1]) in versions and data[1:-1] == middle, f'a mix of {data[0]} and {data[-1]}'
            else:
                assert_error(run, 'busy.bin')
    finally:
        is_over.set()
        writer.join()
    for head, tail in versions:
        data = bytes([head]) + middle + bytes([tail])
        rewrite(directory.path('busy.bin'), data)
        assert builder.image(directory)['/busy.bin'].data == data, f'a stale image of version {head}, {tail}'


def test_no_link_leads_out_of_a_directory(world):
    builder, outside = Builder(world), Directory(world.path('outside'), {'private': PRIVATE})
    directory = builder.directory('', {'inside': 'inside\n'})
    links = {'absolute': outside.path('private'), 'relative': '../outside/private', 'parent': '..', 'other': outside.folder,
             'rooted': '/inside', 'above': '../../inside'}
    for name, target in links.items():
        os.symlink(target, directory.path(name))
    # The context is the root for its links.
    directory.write({'Dockerfile': COPY_ALL + 'COPY rooted /one\nCOPY above /two\n'})
    image = builder.image(directory)
    assert image['/one'].data == image['/two'].data == b'inside\n'
    assert {name: each.data.decode() for name, each in below(image, '/all').items() if each.type == tarfile.SYMTYPE} == links
    for source in 'absolute', 'relative', 'parent/outside/private', 'other/private', '../outside/private':
        for step in f'COPY {source} /taken', f'RUN --mount=source={source},target=/in cp /in /taken':
            directory.write({'Dockerfile': builder.dockerfile(step)})
            builder.fails(directory, '-o', 'type=cacheonly', says=['Dockerfile:2'])
    directory.write({'Dockerfile': 'FROM scratch\nCOPY --from=named other/private /\n'})
    builder.fails(directory, '-o', 'type=cacheonly', '--build-context=named=.', says=['Dockerfile:2'])


def test_an_archive_writes_and_reads_nothing_outside(world):
    builder, outside = Builder(world), Directory(world.path('outside'), {'private': PRIVATE})
    here, dockerfile = builder.directory(''), entry('Dockerfile', COPY_ALL.encode())
    climb = '../' * 20 + outside.folder[1:]
    for entries in ([entry(f'{climb}/planted')], [entry(outside.path('planted'))],
                    [link('out', outside.folder), entry('out/planted')],
                    [link('out', outside.path('private')), entry('out', b'overwritten')],
                    [entry('out', kind=tarfile.LNKTYPE, target=f'{climb}/private')]):
        _, image = builder.attempt(here, context='-', stdin=tar([dockerfile, *entries]))
        assert PRIVATE not in contents(image or {}, '/all').values(), entries
        assert os.listdir(outside.folder) == ['private'] and Path(outside.path('private')).read_bytes() == PRIVATE, entries


def test_standard_input(world):
    builder = Builder(world)
    here = builder.directory('RUN false\n', {'local': 'local\n'})
    data = tar([entry('Dockerfile', b'FROM scratch\nCOPY tree /tree\n'), folder('build'),
                entry('build/Other', b'FROM scratch\nCOPY tree/file /other\n'), folder('tree'), folder('tree/empty', 0o700),
                entry('tree/file', b'packed\n', 0o640), link('tree/link', 'file')])
    for compress in bytes, gzip.compress, bz2.compress, lzma.compress:
        tree = below(builder.image(here, context='-', stdin=compress(data)), '/tree')
        assert {name: (each.mode, each.data) for name, each in tree.items()} == {
            'empty': ('0o700', b''), 'file': ('0o640', b'packed\n'), 'link': ('0o777', b'file')}, tree
    assert builder.image(here, '-f', 'build/Other', context='-', stdin=data)['/other'].data == b'packed\n'
    builder.fails(here, context='-', stdin=gzip.compress(data)[:-40])

    # A Dockerfile in place of the context has no files; with `-f -` it has the directory's.
    assert '/stamp' in builder.image(here, context='-', stdin=builder.dockerfile(STAMP).encode())
    copy = b'FROM scratch\nCOPY local /\n'
    builder.fails(here, context='-', stdin=copy, says=['local'])
    assert builder.image(here, '-f', '-', stdin=copy)['/local'].data == b'local\n'
    builder.fails(here, '-f', '-', context='-', stdin=copy)


def test_git_urls(world):
    builder, here = Builder(world), Directory(world.path('here'), {})
    source = git_servers.repository(world, 'source.git', {
        'Dockerfile': COPY_ALL, 'file': 'first', 'sub/Dockerfile': COPY_ALL, 'sub/file': 'below'})
    source.git('tag', 'v1')
    first = git_servers.head(source)
    git_servers.push(source, {'file': 'second'})
    source.write({'file': 'uncommitted'})
    url = git_servers.Backend(world).url(source)
    for fragment, data in {'': b'second', '#v1': b'first', f'#{first}': b'first', '#main:sub': b'below'}.items():
        found = contents(builder.image(here, context=url + fragment), '/all')
        assert found['file'] == data and '.git' not in found, (fragment, found)
    os.symlink(builder.directory(COPY_ALL).folder, f'{source.folder}/out')
    git_servers.push(source, {'file': 'third'})
    assert builder.image(here, context=git_servers.Daemon(world).url(source) + '#main')['/all/file'].data == b'third'
    assert builder.image(here, '-f', 'sub/Dockerfile', context=url)['/all/file'].data == b'third'
    for fragment in '#absent', '#main:absent', '#main:out':
        builder.fails(here, context=url + fragment)


def test_http_urls(world):
    builder = Builder(world)
    here = builder.directory('RUN false\n')
    web = WebServer(world, {'Dockerfile': builder.dockerfile(STAMP).encode()})
    assert '/stamp' in builder.image(here, context=f'{web.url}/Dockerfile')
    for text in 'one', 'two':
        web.pages['context.tar.gz'] = gzip.compress(archive({'Dockerfile': COPY_ALL, 'file': text}))
        assert builder.image(here, context=f'{web.url}/context.tar.gz')['/all/file'].data == text.encode()
    builder.fails(here, context=f'{web.url}/absent.tar.gz', says=['404'])


def test_named_contexts(world):
    """Of each kind, in each place, and again after its content has changed. The file behind a URL is called `context`."""
    builder, web = Builder(world), WebServer(world, {})
    local, source = Directory(world.path('local'), {}), git_servers.repository(world, 'source.git', {})
    contexts = {'directory': '../local', 'image': f'docker-image://{builder.registry.host}/named:1',
                'git': git_servers.Backend(world).url(source) + '#main:sub', 'url': f'{web.url}/named'}
    # Without its context each name is a stage that fails, and so never an image of docker.io.
    stages = ''.join(f'FROM BASE AS {name}\nRUN false\nFROM {name} AS from-{name}\nCOPY own /\n' for name in contexts)
    steps = ''.join(
        f'COPY --from={name} /context /out/{name}-copied\nCOPY --from=from-{name} /context /out/{name}-base\n'
        f'RUN --mount=from={name},target=/in cp /in/context /out/{name}-mounted\n' for name in contexts)
    directory = builder.directory(f'{stages}FROM BASE\n{steps}', {'own': '', 'context': 'of the main context'})
    for version in '12':
        local.write({'context': f'directory {version}'})
        HandMade([archive({'context': f'image {version}'})]).push(builder.registry, 'named', '1')
        git_servers.push(source, {'sub/context': f'git {version}'})
        web.pages['named'] = f'url {version}'.encode()
        image = builder.image(directory, *(f'--build-context={name}={value}' for name, value in contexts.items()))
        assert contents(image, '/out') == {
            f'{name}-{place}': f'{name} {version}'.encode() for name in contexts for place in ('copied', 'base', 'mounted')}


def test_a_named_context_replaces_an_image(world):
    builder = Builder(world)
    other = HandMade([shell_layer(busybox())], {'Env': ['PATH=/bin', 'ORIGIN=other']}).push(builder.registry, 'other', '1')
    tools = f'{builder.registry.host}/absent:1'
    local = Directory(world.path('local'), {'kept': '', 'ignored': '', '.dockerignore': 'ignored\n.dockerignore\n'})
    directory = builder.directory(
        f'RUN --mount=from={tools},target=/in echo $ORIGIN $(ls /in) > /said\nCOPY --from={tools} . /tools\n',
        {'.dockerignore': 'kept\n'})
    image = builder.image(directory, '--build-context', f'{builder.base}=docker-image://{other}',
                          '--build-context', f'{tools}={local.folder}')
    assert image['/said'].data == b'other kept\n' and set(below(image, '/tools')) == {'kept'}, image['/said']
    builder.fails(directory, '--build-context', f'{tools}=../nowhere', says=['nowhere'])


def test_a_cache_mount_begins_with_a_named_context(world):
    builder, local = Builder(world), Directory(world.path('local'), {})
    directory = builder.directory('RUN --mount=type=cache,from=seed,source=/sub,target=/cache cp /cache/file /seen\n')
    for text in 'one', 'two':
        local.write({'sub/file': text})
        # Without its context the name would be an image of docker.io, which the test's network does not reach.
        assert builder.image(directory, '--build-context=seed=../local')['/seen'].data == text.encode()


def test_ctrl_c_ends_the_wait_for_standard_input(world):
    command = world.command('docker', 'build', '-o', 'type=cacheonly', '-')
    with subprocess.Popen([*world.prefix, *command], cwd=world.folder, env=world.environment(), stdin=subprocess.PIPE,
                          stderr=subprocess.PIPE) as process:
        wait_until(lambda: any(Path(world.store).rglob('input')), 'weft reads standard input')
        process.send_signal(signal.SIGINT)
        assert process.wait(RUN_SECONDS_MAX) == 1, process.stderr.read()
    assert not any(Path(world.store).rglob('input'))


def test_a_user_without_root_builds_a_directory_and_an_archive(world):
    builder = Builder(world)
    directory = builder.directory('COPY --chown=7 tree /tree\nRUN cp -a /tree /again\n', {'tree/private': 'one'})
    os.chmod(directory.path('tree/private'), 0o600)
    user = become_user(world)
    user.own(directory.folder)
    builder.build(directory, '--network=host', '-o', '../out')
    written = os.stat(world.path('out/again/private'))
    assert (stat.S_IMODE(written.st_mode), written.st_uid) == (0o600, os.stat(directory.folder).st_uid)
    image = builder.image(directory, context='-', stdin=archive({'Dockerfile': COPY_ALL, 'file': 'two'}))
    assert image['/all/file'].data == b'two'
