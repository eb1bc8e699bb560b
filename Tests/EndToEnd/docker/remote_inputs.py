"""Unchanged downloads and git contexts are not transferred or written again, and changed ones are seen."""
import os
from pathlib import Path

from images import sha256
from support import git_servers
from support.docker_world import STAMP, Builder
from support.file_server import Files
from tiers import quick

DATE, EARLIER, FUTURE = (f'Tue, 04 Feb {year} 05:06:07 GMT' for year in (2020, 2014, 2200))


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
        ('/two', {'Last-Modified': DATE}, 0), ('/two', {'Last-Modified': EARLIER}, 0),
        ('/two?v=2', {'Last-Modified': EARLIER}, 0), ('/no-head', {'Last-Modified': DATE}, 1),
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
