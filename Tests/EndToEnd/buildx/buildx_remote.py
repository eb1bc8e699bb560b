"""Bake files, Dockerfiles and contexts that come from git or the web."""
import os
import subprocess
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from support import git_servers
from support.buildx_world import assert_refused, both_ways, served
from support.docker_world import Directory, WebServer, contents
from tiers import slow

COPY = 'FROM scratch\nCOPY . /got/\n'
MONOREPO = {
    'Dockerfile': 'FROM scratch AS release\nCOPY top /\nFROM scratch\nCOPY top /debug\n', 'top': 'top', 'libs/lib': 'lib',
    'services/api/Dockerfile': 'FROM parent\nCOPY own /\nCOPY --from=libs . /\n', 'services/api/own': 'own',
    'docker-bake.hcl': '''
        target "default" { target = "release" }
        target "api" {
          context = "services/api"
          contexts = { libs = "libs", parent = "target:default", unused = "absent" }
        }
        '''}


def bake(buildx, *words, target='default', files=None, env=None):
    """The run, and the files of the target."""
    directory = buildx.directory('', files)
    run = buildx.docker('buildx', 'bake', f'--set={target}.output=out', *words, target, directory=directory, env=env)
    return run, {path.name: path.read_text() for path in Path(directory.path('out')).glob('*')}


@slow
def test_bake_reads_a_private_repository_and_its_directories(world):
    _, buildx = served(world)
    repository = git_servers.repository(world, 'r.git', MONOREPO)
    url, login = git_servers.Backend(world, 'x-access-token:hunter22').url(repository), {'BUILDX_BAKE_GIT_AUTH_TOKEN': 'hunter22'}
    repository.git('update-ref', 'refs/pull/1/merge', 'HEAD')
    first = git_servers.head(repository)
    git_servers.push(repository, {'top': 'new', **{f'sub/{name}': text for name, text in MONOREPO.items()}})
    for suffix, top in (('', 'new'), (f'#{first}', 'top'), ('#refs/pull/1/merge', 'top'), ('#main:sub', 'top'),
                        (f'?ref=pull/1/merge&checksum={first}', 'top')):
        run, files = bake(buildx, url + suffix, target='api', env=login)
        assert files == {'top': top, 'own': 'own', 'lib': 'lib'} and 'hunter22' not in run.all, (suffix, files, run)
    query = {**login, 'BUILDX_SEND_GIT_QUERY_AS_INPUT': 'true'}
    assert bake(buildx, f'{url}?ref={first}', env=query)[1] == {'top': 'top'}

    # bake would take a failed fetch for a repository without bake files, and build the local file alone.
    local = {'extra.hcl': 'target "default" {}\n'}
    assert bake(buildx, '-f', 'cwd://extra.hcl', url, files=local, env=login)[1] == {'top': 'new'}
    for address, env, says in (url, {}, url), (f'{url}#absent', login, '"absent"'), (f'{url}?commit={first}', login, 'checksum'):
        run, _ = bake(buildx, '-f', 'cwd://extra.hcl', '--print', address, files=local, env=env)
        assert_refused(run, says)
        assert not run.output, run
    assert_refused(bake(buildx, '-f', 'absent.hcl', url, env=login)[0], 'absent.hcl', 'no such file')


def test_bake_reads_the_whole_of_a_download(world):
    _, buildx = served(world)
    web = WebServer(world, {'long.hcl': b'#\n' * 1000 + MONOREPO['docker-bake.hcl'].encode()})
    run, files = bake(buildx, f'{web.url}/long.hcl', files={'Dockerfile': MONOREPO['Dockerfile'], 'top': 'local'})
    assert files == {'top': 'local'}, run
    web.pages['huge.hcl'] = b'target "default" {}\n' + b'#' * (8 << 20)
    assert_refused(bake(buildx, f'{web.url}/huge.hcl')[0], 'more than 8 MiB')
    assert_refused(bake(buildx, f'{web.url}/absent.hcl')[0], '404')


def test_a_dockerfile_at_a_url_and_named_contexts_are_fetched_only_if_used(world):
    asked = []
    web = WebServer(world, {name: lambda name=name: asked.append(name) or name.encode() for name in ('used', 'unused')})
    web.pages['Dockerfile'] = (b'FROM scratch AS other\nCOPY --from=unused . /\n'
                               b'FROM scratch\nCOPY own /got/\nCOPY --from=used . /got/\n')
    flags = ['-f', f'{web.url}/Dockerfile', *(f'--build-context={name}={web.url}/{name}' for name in ('used', 'unused', 'a.git'))]
    for builder in both_ways(world):
        directory = builder.directory('RUN false\n', {'own': 'own'})
        assert contents(builder.image(directory, *flags), '/got') == {'own': b'own', 'context': b'used'}
        builder.fails(directory, '-f', f'{web.url}/absent', says=['404'])
    assert asked == ['used', 'used'], asked


class FileServer(git_servers.Server):
    """Git's dumb protocol, or plain files. `answer` gets a request's Authorization, and gives a status and a place, or None."""

    def __init__(self, world, answer=lambda _: None, modified=None):
        self.authorizations = seen = []

        class Handler(SimpleHTTPRequestHandler):
            def __init__(self, *arguments):
                super().__init__(*arguments, directory=world.folder)

            def do_GET(self):
                seen.append(self.headers.get('Authorization'))
                status, place = answer(self.headers.get('Authorization')) or (None, None)
                if not status:
                    return super().do_GET()
                self.send_response(status)
                self.send_header('Location', f'{place}{self.path}')
                return self.end_headers()

            def date_time_string(self, timestamp=None):
                return modified if timestamp and modified else super().date_time_string(timestamp)

            def log_message(self, *arguments):
                pass

        self.serve(world, ThreadingHTTPServer(('127.0.0.1', 0), Handler), 'http')


def bare_repository(world, object_format='sha1'):
    work = Directory(world.path('work'), {'Dockerfile': COPY})
    script = (f'git init -qb main --object-format={object_format} && git add -A && '
              'git -c user.name=test -c user.email=test@example.invalid commit -qm First && '
              'git clone -q --bare . ../r.git && git -C ../r.git update-server-info && git rev-parse HEAD')
    return subprocess.run(['sh', '-c', script], cwd=work.folder, capture_output=True, check=True, text=True).stdout.strip()


def test_git_logins_need_no_challenge_and_follow_no_redirect(world):
    bare_repository(world)
    token = 'Basic eC1hY2Nlc3MtdG9rZW46d29yZA=='
    private = FileServer(world, lambda given: None if given in (token, 'Bearer word') else (404, ''))
    public = FileServer(world, lambda given: given and (401, ''))
    hiding = FileServer(world, lambda given: given and (404, ''))
    moved = FileServer(world, lambda _: (301, public.address))
    env = {'TOKEN': 'word\n', 'HEADER': 'Bearer word', 'WRONG': 'wrong'}
    for builder in both_ways(world):
        def build(server, *secrets, builder=builder):
            flags, url = [f'--secret=id=GIT_AUTH_{secret}' for secret in secrets], f'{server.address}/r.git'
            directory = builder.directory(f'FROM scratch\nADD {url} /got\n')
            for context in url, '.':
                assert '/got/Dockerfile' in builder.image(directory, *flags, context=context, env=env)

        build(private, f'TOKEN.{private.host},env=TOKEN', 'HEADER,env=WRONG')
        build(private, 'TOKEN,env=WRONG', 'HEADER,env=HEADER')
        assert set(private.authorizations) == {token, 'Bearer word'}, private.authorizations
        build(public, 'TOKEN,env=TOKEN')
        build(hiding, 'TOKEN,env=TOKEN')
        public.authorizations.clear()
        build(moved, 'TOKEN,env=TOKEN')
        assert set(public.authorizations) == {None}, public.authorizations


@slow
def test_a_repository_with_sha256(world):
    commit = bare_repository(world, 'sha256')
    for builder in both_ways(world):
        for server in FileServer(world), git_servers.Backend(world):
            url = f'{server.address}/r.git'
            directory = builder.directory(f'FROM scratch\nADD --keep-git-dir --checksum={commit} {url}#main /got\n')
            assert contents(builder.image(directory, context=url), '/got') == {'Dockerfile': COPY.encode()}
            assert b'sha256' in builder.image(directory)['/got/.git/config'].data


def test_a_download_has_its_date_in_any_format_of_http(world):
    _, buildx = served(world)
    Path(world.path('file')).write_text('text')
    dates = 'Sun, 06 Nov 1994 08:49:37 GMT', 'Sunday, 06-Nov-94 08:49:37 GMT', 'Sun Nov  6 08:49:37 1994'
    steps = ''.join(f'ADD {FileServer(world, modified=date).address}/file /{number}\n' for number, date in enumerate(dates))
    directory = buildx.directory('FROM scratch\n' + steps)
    buildx.build(directory, '-o', 'out')
    assert [os.stat(directory.path(f'out/{number}')).st_mtime for number in range(3)] == [784111777] * 3
