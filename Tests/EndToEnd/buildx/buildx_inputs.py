"""What buildx gives to `weft docker serve`: contexts, flags, secrets, SSH agents and registry credentials."""
import gzip
import os
import tarfile
import threading
from pathlib import Path

from images import HandMade, push_shell, sha256
from services import wait_until
from support import git_servers, ssh_world
from support.buildx_world import Buildx, Server, log_in, served
from support.docker_world import COPY_ALL, STAMP, Builder, Directory, WebServer, archive, below, contents, opened, rewrite
from support.image_contents import differences
from support.multiarch import FOREIGN, HOST, platform_of
from tiers import quick
from world import RUN_SECONDS_MAX, busybox

TOKEN = 'a-long-token'


@quick
def test_a_directory_gives_the_image_of_weft_docker_build(world):
    _, buildx = served(world)
    modes = {'private': 0o600, 'setuid': 0o4711, 'größe 大': 0o666, 'empty': 0o1777}
    directory = buildx.directory(
        'COPY tree /tree\nCOPY log /log\nCOPY current /followed\nCOPY through/file /through\nCOPY src/*.c src/?/x.h /wild/\n'
        'COPY --parents deep/**/*.txt /parents/\nRUN --mount=source=tree,target=/in cp -a /in /mounted\n', {
            '.dockerignore': 'log/*\n**/*.md\n!tree/kept.md\nsrc/ignored.c\n',
            **{name: name for name in [
                'tree/private', 'tree/setuid', 'tree/größe 大', 'tree/kept.md', 'tree/gone.md', 'log/today', 'releases/2/app',
                'releases/2/gone.md', 'elsewhere/file', 'src/a.c', 'src/a.h', 'src/ignored.c', 'src/1/x.h', 'deep/a/b/one.txt',
                'deep/two.txt', 'deep/a/other']}})
    os.mkdir(directory.path('tree/empty'))
    os.link(directory.path('tree/kept.md'), directory.path('tree/hard'))
    links = {'tree/link': 'private', 'tree/dangling': '../missing', 'current': 'releases/latest', 'releases/latest': '2',
             'through': '/elsewhere'}
    for name, target in links.items():
        os.symlink(target, directory.path(name))
    os.chown(directory.path('tree/private'), 12, 34)
    for name, mode in modes.items():
        os.chmod(directory.path(f'tree/{name}'), mode)
    image = buildx.image(directory)
    for place in '/tree', '/mounted':
        assert {name: image[f'{place}/{name}'].mode for name in modes} == {name: oct(mode) for name, mode in modes.items()}
        assert contents(image, place) == {
            **{name: f'tree/{name}'.encode() for name in ('private', 'setuid', 'größe 大', 'kept.md')},
            'empty': b'', 'hard': b'tree/kept.md', 'link': b'private', 'dangling': b'../missing'}, contents(image, place)
    assert image['/tree/private'].uid == 0 and image['/tree/link'].type == tarfile.SYMTYPE
    assert image['/log'].type == tarfile.DIRTYPE and not below(image, '/log')
    assert contents(image, '/followed') == {'app': b'releases/2/app'} and image['/through'].data == b'elsewhere/file'
    assert set(below(image, '/wild')) == {'a.c', 'x.h'}, below(image, '/wild')
    assert set(below(image, '/parents/deep')) == {'a', 'a/b', 'a/b/one.txt', 'two.txt'}, below(image, '/parents')
    direct = Builder(world, buildx.registry).image(directory)
    assert image == direct, '\n'.join(differences({'app': image}, {'app': direct}))


def test_each_build_gets_the_files_that_it_reads_and_no_others(world):
    _, buildx = served(world)
    files = {f'data/{name}': name.encode() for name in ('one', 'two', 'three')}
    directory = buildx.directory('FROM scratch\nCOPY data /data\n', {**files, 'unused': ''})
    paths = {directory.path(name): name for name in [*files, 'unused']}

    def sent():
        """The files that the client opens for a build, whose image must have what the directory has."""
        images = []
        found = opened([path for path in paths if os.path.exists(path)], lambda: images.append(buildx.image(directory)))
        assert contents(images[0], '/data') == {path.name: path.read_bytes() for path in Path(directory.path('data')).iterdir()}
        return [paths[path] for path in found]

    assert (found := sent()) == list(files), found
    rewrite(directory.path('data/one'), b'eno')
    os.remove(directory.path('data/three'))
    assert (found := sent()) == ['data/one', 'data/two'], found


def test_standard_input_and_named_contexts(world):
    _, buildx = served(world)
    here = buildx.directory('RUN false\n', {'local': 'local'})
    copy = b'FROM scratch\nCOPY local /\n'
    assert buildx.image(here, '-f', '-', stdin=copy)['/local'].data == b'local'
    assert '/stamp' in buildx.image(here, context='-', stdin=buildx.dockerfile(STAMP).encode())
    buildx.fails(here, context='-', stdin=copy, says=['Dockerfile:2', 'local'])
    # More than one message of the session holds.
    large = world.random.randbytes(3 << 20).hex()
    packed = gzip.compress(archive({'Dockerfile': COPY_ALL, 'file': large}), compresslevel=1)
    assert buildx.image(here, context='-', stdin=packed)['/all/file'].data == large.encode()

    local = Directory(world.path('local'), {'.dockerignore': 'ignored\n.dockerignore\n', 'ignored': ''})
    # Without its context each name is a stage that fails, and so never an image of docker.io.
    directory = buildx.directory(
        'FROM BASE AS files\nRUN false\nFROM BASE AS image\nRUN false\nFROM image\nCOPY --from=files . /files\n',
        {'.dockerignore': 'file\n'})
    for version in '12':
        local.write({'file': f'directory {version}'})
        named = HandMade([archive({'file': f'image {version}'})]).push(buildx.registry, 'named', '1')
        image = buildx.image(directory, '--build-context=files=../local', f'--build-context=image=docker-image://{named}')
        assert contents(image, '/files') == {'file': f'directory {version}'.encode()}, contents(image, '/files')
        assert image['/file'].data == f'image {version}'.encode()


def test_a_git_context_is_fetched_with_the_token_of_its_caller(world):
    _, buildx = served(world)
    here = Directory(world.path('here'), {})
    source = git_servers.repository(world, 'private.git', {'Dockerfile': COPY_ALL, 'file': 'top', 'sub/Dockerfile': COPY_ALL})
    backend = git_servers.Backend(world, f'x-access-token:{TOKEN}')
    url, options = backend.url(source), {'env': {'TOKEN': TOKEN}}
    buildx.fails(here, context=url + '#main', says=['private.git'])
    image = buildx.image(here, '--secret=id=GIT_AUTH_TOKEN,env=TOKEN', context=url + '#main', **options)
    assert image['/all/file'].data == b'top' and '/all/.git' not in image
    # As docker/build-push-action names them.
    commit = git_servers.push(source, {'sub/file': 'below'})
    image = buildx.image(here, f'--secret=id=GIT_AUTH_TOKEN.{backend.host},env=TOKEN', context=f'{url}#{commit}:sub', **options)
    assert image['/all/file'].data == b'below'
    buildx.fails(here, context=url + '#main', says=['private.git'])


def test_flags(world):
    (_, buildx), web = served(world), WebServer(world, {'page': b'hello\n'})
    directory = buildx.directory(
        f'FROM BASE AS wanted\nARG WORD=default\nRUN echo "$WORD" > /word\n{STAMP}FROM BASE\nRUN false\n')
    flags = ['--target=wanted', '--build-arg=WORD=a b=c,d', '--label=team=blue']
    image = buildx.image(directory, *flags)
    assert image['/word'].data == b'a b=c,d\n' and image['Labels'] == {'team': 'blue'}, (image['/word'], image['Labels'])
    run, again = buildx.attempt(directory, *flags)
    assert again == image and 'CACHED' in run.errors, run
    assert buildx.image(directory, *flags, '--no-cache')['/stamp'] != image['/stamp']

    directory = buildx.directory(f'RUN cat /etc/hosts > /hosts; busybox wget -qO- {web.url}/page > /page || echo none > /page\n')
    image = buildx.image(directory, '--network=host', '--add-host=one:127.0.0.2', '--add-host=two=127.0.0.3')
    lines = [line.split() for line in image['/hosts'].data.decode().splitlines()]
    assert ['127.0.0.2', 'one'] in lines and ['127.0.0.3', 'two'] in lines and image['/page'].data == b'hello\n', lines
    directory.write({'Dockerfile': buildx.dockerfile(f'RUN ls /sys/class/net > /net; ! busybox wget -qO- {web.url}/page\n')})
    assert buildx.image(directory, '--network=none')['/net'].data == b'lo\n'

    directory = buildx.directory('FROM scratch\nARG TARGETPLATFORM\nCOPY $TARGETPLATFORM /file\n', {HOST: HOST, FOREIGN: FOREIGN})
    buildx.build(directory, f'--platform={HOST},{FOREIGN}', '--push', '-t', buildx.name('both'))
    entries = buildx.registry.manifest('app', 'both')[0]['manifests']
    images = {platform_of(item['platform']): item['digest'] for item in entries if 'annotations' not in item}
    assert {platform: buildx.read(digest)['/file'].data.decode() for platform, digest in images.items()} == {
        HOST: HOST, FOREIGN: FOREIGN}, entries
    attested = [item['annotations']['vnd.docker.reference.digest'] for item in entries if 'annotations' in item]
    assert sorted(attested) == sorted(images.values()), entries


def test_a_secret_and_an_agent_serve_only_their_caller(world):
    """The other caller asks while the first is still connected, and the server's owner has both as well."""
    sshd, asked, released = ssh_world.Server(world), threading.Event(), threading.Event()
    web = WebServer(world, {'wait': lambda: asked.set() or released.wait(RUN_SECONDS_MAX) and b''})
    server = Server(world, env={'TOKEN': 'of the server', **sshd.agent('of-server')})
    first = Buildx(world, server.create)
    other = Buildx(world, server.create, first.registry)
    project = sshd.project(
        'RUN --mount=type=secret,id=TOKEN,required --mount=type=secret,id=file,env=FILE '
        'sha256sum < /run/secrets/TOKEN > /sum && echo $FILE > /file\n'
        f'RUN --mount=type=ssh,required log-in > /said\nRUN busybox wget -qO- {web.url}/wait\n')
    Path(world.path('secret')).write_text('from a file')
    build = first.start(project, 'build', '--network=host', '--secret=id=TOKEN', '--secret=id=file,src=../secret',
                        '--ssh=default', '--push', '-t', first.name('first'), '.', env={'TOKEN': TOKEN, **sshd.agent('of-first')})
    wait_until(lambda: build.still(asked.is_set()), 'the last step runs', RUN_SECONDS_MAX)
    other.fails(other.directory('RUN --mount=type=secret,id=TOKEN,required true\n'), says=['Dockerfile:2', 'TOKEN'])
    other.fails(other.directory('RUN --mount=type=ssh,required true\n'), says=['Dockerfile:2', 'no SSH agent'])
    released.set()
    run = build.finish()
    assert run.code == 0 and TOKEN not in run.all + server.log, run
    image = first.read('first')
    assert 'sha256:' + image['/sum'].data.decode().split()[0] == sha256(TOKEN.encode()), image['/sum']
    assert image['/file'].data == b'from a file\n' and '/run/secrets/TOKEN' not in image
    assert image['/said'].data == b'keys: of-first for 0\nlogged in 42\n', image['/said']
    optional = other.directory(
        'RUN --mount=type=secret,id=TOKEN --mount=type=ssh cat /run/secrets/TOKEN $SSH_AUTH_SOCK > /seen 2>&1 || true\n')
    assert TOKEN.encode() not in (seen := other.image(optional)['/seen'].data) and b'of the server' not in seen, seen
    assert not [path for path in Path(server.store).rglob('*') if path.is_file() and TOKEN.encode() in path.read_bytes()]


def test_registry_credentials_are_those_of_the_caller(world):
    locked = world.registry(locked=True)
    log_in(world.path('of-server/.docker'), locked)
    server = Server(world, env={'HOME': world.path('of-server'), 'DOCKER_CONFIG': world.path('of-server/.docker')})
    member, stranger = Buildx(world, server.create, locked), Buildx(world, server.create)
    log_in(member.config, locked)
    private = member.directory(f'FROM {push_shell(locked, busybox(), "private")}\n{STAMP}')
    public = stranger.directory('FROM scratch\nCOPY Dockerfile /\n')

    def assert_stranger_is_refused():
        stranger.fails(private, '-o', '../out', says=[locked.host])
        stranger.fails(public, '--push', '-t', member.name('stranger'), says=[locked.host])
        assert 'stranger' not in locked.tags('app') and not os.path.exists(world.path('out/stamp'))

    assert_stranger_is_refused()
    assert '/stamp' in member.image(private)
    # Now the server has seen the password, and has the base's layers.
    assert_stranger_is_refused()


def test_buildx_sees_an_edit_that_keeps_size_time_and_mode(world):
    _, buildx = served(world)
    directory = buildx.directory('FROM scratch\nCOPY file /\n', {'file': 'one'})
    assert buildx.image(directory)['/file'].data == b'one'
    rewrite(directory.path('file'), b'two')
    assert buildx.image(directory)['/file'].data == b'two'
