"""Downloads and git contexts: what is fetched, with which times and logins, and when it is fetched again."""
import gzip
import os
import subprocess
from pathlib import Path

from images import entry, sha256, tar
from mesh_world import Mesh, within
from support import git_servers
from support.buildx_world import both_ways
from support.docker_world import STAMP, Builder, WebServer, below, on_nodes
from support.file_server import Files
from tiers import quick

DATE, FUTURE = (f'Tue, 04 Feb {year} 05:06:07 GMT' for year in (2020, 2200))
ERASED = 'Tue, 01 Jan 1980 00:00:00 GMT'
COMMITTED = 1_600_000_000


@quick
def test_a_download_is_revalidated_and_never_stale(world):
    builder, web = Builder(world), Files(world)

    def downloads(*flags, option=''):
        """A new destination each time, so that the step reads the file."""
        before, name = web.sent, f'/to{world.random.getrandbits(32)}/'
        found = builder.image(builder.directory(f'FROM scratch\nADD {option} {web.url} {name}\n'), *flags)[f'{name}file']
        assert (found.data, found.mode) == (web.body, '0o600'), (web.target, web.headers)
        return web.sent - before

    versions = [
        ('/one', {'ETag': '"1"'}, 0), ('/one', {'ETag': '"2"'}, 0), ('/two', {'ETag': '"2"'}, 0),
        ('/two', {'Last-Modified': DATE}, 1), ('/two', {'Last-Modified': DATE}, 1),
        ('/two', {'ETag': '"3"', 'Last-Modified': DATE}, 0), ('/two', {'ETag': '"12cea600-2"', 'Last-Modified': ERASED}, 1),
        ('/two', {}, 1), ('/two', {'ETag': 'W/"3"'}, 1), ('/two', {'ETag': '"4"', 'Last-Modified': FUTURE}, 1),
        ('/two', {'ETag': '"5"', 'Cache-Control': 'private, No-Store'}, 1), ('/two?signature=1', {'ETag': '"6"'}, 0)]
    for number, (target, headers, again) in enumerate(versions):
        web.target, web.headers, web.body = target, headers, b'%02d' % number
        assert [downloads(), downloads()] == [1, again], (target, headers)
    web.target = '/two?signature=2'
    assert downloads() == 0
    [stored] = [path for path in Path(world.store).glob('downloads/*/*') if path.name != 'record']
    stored.write_bytes(bytes(len(web.body)))
    assert [downloads(), downloads()] == [1, 0]
    # The server keeps its ETag for other bytes.
    web.body = b'other'
    assert downloads('--no-cache') == 1 and downloads() == 0
    web.body = b'pinned'
    assert downloads(option=f'--checksum={sha256(web.body)}') == 1
    web.status = 403
    builder.fails(builder.directory(f'FROM scratch\nADD {web.url} /\n'), says=['403'])


def test_a_git_context_has_the_keys_of_its_checkout_and_is_not_checked_out(world):
    builder, server = Builder(world), git_servers.Daemon(world)
    files = {'app/real/Dockerfile': builder.dockerfile('COPY . /all\nCOPY link/ /linked\n' + STAMP), 'outside': '',
             **{f'app/{name}': name for name in ('a.b', 'a/b', 'a0', 'é', 'tool')}}
    project = git_servers.repository(world, 'sources', files)
    os.symlink('real/Dockerfile', f'{project.folder}/app/Dockerfile')
    os.symlink('a', f'{project.folder}/app/link')
    os.chmod(f'{project.folder}/app/tool', 0o755)
    url = f'{server.url(project)}#:app'
    for text in 'one', 'two':
        git_servers.push(project, {'app/a/b': text})
        image = builder.image(project, context=url)
        assert image['/linked/b'].data == text.encode() and image == builder.image(project, context='app')
    # A checkout of this file does not fit into the limit, and its compressed object does.
    git_servers.push(project, {'app/large': bytes(8 << 20)})
    image = builder.image(project, context=url)
    world.prefix = [*world.prefix, 'prlimit', f'--fsize={4 << 20}']
    assert builder.image(project, context=url) == image


def test_a_content_encoding_is_undone(world):
    builder, web, text = Builder(world), Files(world), b'plain text\n'
    web.body, web.headers = gzip.compress(text), {'Content-Encoding': 'GZIP', 'ETag': '"1"'}

    def added(option=''):
        return builder.image(builder.directory(f'FROM scratch\nADD {option} {web.url} /\n'))['/file'].data

    assert added(f'--checksum={sha256(web.body)}') == web.body
    assert [added(), added(), added(f'--checksum={sha256(text)}')] == [text] * 3 and web.sent == 2
    builder.fails(builder.directory(f'FROM scratch\nADD --checksum={sha256(b"other")} {web.url} /\n'), says=[sha256(text)])
    web.headers = {'ETag': '"2"'}
    assert [added(), added()] == [web.body] * 2 and web.sent == 4
    web.body, web.headers = web.body[:-3], {'Content-Encoding': 'gzip'}
    builder.fails(builder.directory(f'FROM scratch\nADD {web.url} /\n'), says=['Dockerfile:2', 'Content-Encoding', 'truncated'])


def test_http_auth_secrets_go_to_their_host_alone(world):
    web, other = Files(world), Files(world)
    web.body, web.headers = tar([entry('Dockerfile', b'FROM scratch\nCOPY Dockerfile /\n')]), {'ETag': '"1"'}
    other.body = b'public'
    for builder in both_ways(world):
        def secret(kind, value, host='127.0.0.1', builder=builder):
            return f'--secret=id=HTTP_AUTH_{kind}_{host},src={builder.directory("", {"value": value}).path("value")}'

        directory, web.target = builder.directory(f'FROM scratch\nADD {web.url} /\n'), '/one'
        for flag, web.login in (secret('TOKEN', 'word\n'), 'Bearer word'), (secret('HEADER', 'Basic dTpw'), 'Basic dTpw'):
            assert builder.image(directory, flag)['/file'].data == web.body
            assert '/Dockerfile' in builder.image(directory, flag, context=web.url)
        for flags in [], [secret('HEADER', 'Basic dTpw', '127.0.0.2')]:
            builder.fails(directory, *flags, says=['401'])
        web.target = other.url
        assert builder.image(directory, flag)['/file'].data == b'public' and other.logins == {None}


def dated_repository(world, files):
    """Its last commit has the committer's time COMMITTED, and a submodule `lib/private` that must not be fetched."""
    modules = '[submodule "x"]\npath = lib/private\nurl = ../absent.git\nupdate = none\n'
    project = git_servers.repository(world, 'sources', {**files, '.gitmodules': modules})
    project.git('update-index', '--add', '--cacheinfo', f'160000,{"1" * 40},lib/private')
    subprocess.run(['git', '-c', 'user.name=a', '-c', 'user.email=a@example.com', 'commit', '-qm', 'Add',
                    '--date=1500000000 +0000'], cwd=project.folder,
                   env=world.environment(GIT_COMMITTER_DATE=f'{COMMITTED} +0000'), check=True)
    return project


def test_a_skipped_submodule_is_an_empty_directory_and_files_have_the_commits_time(world):
    mesh = Mesh(world, 'a')
    registry, server = mesh.registry(), within(mesh.space('me'), lambda: git_servers.Daemon(world))
    local = Builder(world, registry, ['--insecure-registry'])
    steps = 'ARG TO\nCOPY . /$TO\nRUN cd /$TO && stat -c %Y Dockerfile lib lib/private > /times\n'
    project = dated_repository(world, {'Dockerfile': local.dockerfile(steps)})
    url = server.url(project)
    for builder in local, on_nodes(world, mesh, registry, world.path('job')):
        for name, flags, query, is_dated in (
                ('option', [], '?mtime=commit', True), ('argument', ['--build-arg=SOURCE_DATE_EPOCH=1700000000'], '', True),
                ('kept', [], '?mtime=commit&keep-git-dir', True), ('plain', [], '', False),
                ('checkout', ['--build-arg=SOURCE_DATE_EPOCH=1700000000'], '?mtime=checkout', False)):
            found = builder.image(project, f'--build-arg=TO={name}', *flags, context=url + query)
            assert [time == b'%d' % COMMITTED for time in found['/times'].data.split()] == [is_dated] * 3, name
        added = builder.image(builder.directory(f'FROM scratch\nADD {url} /all\nADD {url}?submodules=false /own\n'))
        assert set(below(added, '/all')) == set(below(added, '/own')) == {'.gitmodules', 'Dockerfile', 'lib', 'lib/private'}


def test_source_date_epoch_may_name_a_context(world):
    steps = 'FROM scratch\nARG SOURCE_DATE_EPOCH\nLABEL at=$SOURCE_DATE_EPOCH\n'
    project = dated_repository(world, {
        'Dockerfile': steps, 'Default': f'ARG SOURCE_DATE_EPOCH=context\n{steps}',
        'Expanded': f'ARG DATED\nARG SOURCE_DATE_EPOCH="${{DATED:-context}}"\n{steps}'})
    url, web = git_servers.Daemon(world).url(project), Files(world)
    files = [entry('Dockerfile', steps.encode()), entry('newer', b'')]
    for (info, _), time in zip(files, (1_000_000_000, 1_100_000_000), strict=True):
        info.mtime = time
    web.body, web.headers = tar(files), {'Last-Modified': DATE}
    undated = WebServer(world, {'context.tar': web.body}).url + '/context.tar'
    for builder in both_ways(world):
        def dates(*flags, builder=builder, **options):
            builder.build(project, '--provenance=false', '--push', '-t', builder.name('dated'), *flags, **options)
            config = builder.registry.config('app', 'dated')
            return config['config']['Labels']['at'], config['created']

        flag = '--build-arg=SOURCE_DATE_EPOCH=context'
        assert dates(flag, context=url) == dates('-f', 'Default', context=url) == (str(COMMITTED), '2020-09-13T12:26:40Z')
        assert dates('--build-arg=SOURCE_DATE_EPOCH=other', f'--build-context=other={url}')[0] == str(COMMITTED)
        assert dates('-f', 'Expanded', context=url)[0] == str(COMMITTED)
        assert dates('-f', 'Expanded', '--build-arg=DATED=7', context=url)[0] == '7'
        assert dates(flag, context=web.url)[1] == '2020-02-04T05:06:07Z' and dates(flag, context=undated)[0] == '1100000000'
        assert dates(flag)[0] == ''
