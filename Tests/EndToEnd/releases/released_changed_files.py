"""A store in which a release kept a delta or listed layer, mirrors and a download gives cache hits, and the right files."""
import gzip
import hashlib
import os
import shutil
from pathlib import Path

from support.docker_world import Builder, contents
from support.image_contents import ImageReader
from support.released_inputs import MOUNT, Download, recorded_boot
from support.released_world import CACHE_RELEASES, for_each, pushed
from world import busybox


def unpack(world, release):
    context = release.project(world, 'changed-files.tar.gz', 'service')
    # Unpacking gives all files new ctimes. Files that are newer than these records count as changed by another program.
    for pattern in ('contexts/*/summary', 'layers/*/exact'):
        for path in Path(world.store).glob(pattern):
            os.utime(path)
    return context


def assert_builds_on_the_store(world, context, recorded):
    registry, download, sources = world.registry(), Download(world), Path(context.folder, 'src')

    def assert_files():
        image = ImageReader([]).from_registry(registry, 'app', '1')
        wanted = {path.name: path.read_bytes() for path in sources.iterdir()}
        for directory in ('/copied', '/seen/copied', '/seen/mounted'):
            different = {name for name, _ in contents(image, directory).items() ^ wanted.items()}
            assert not different, f'{directory} differs from the context in {sorted(different)}'
        assert image['/seen/file'].data == download.body, image['/seen/file']

    assert (found := pushed(world, context, registry)) == recorded, found

    context.write({'busybox': busybox()})
    with open(f'{context.folder}/Dockerfile', 'a') as file:
        file.write(f'COPY --chmod=755 busybox /\nADD {download.url} /seen/\n'
                   f'RUN {MOUNT} ["/busybox", "cp", "-a", "/copied", "/mounted", "/seen/"]\n')
    assert (found := pushed(world, context, registry))['layers'][:-3] == recorded['layers'], found
    assert_files()

    context.write({'src/edited': 'three\n', 'src/new': 'new\n'})
    for name in ('added', 'kept'):
        (sources / name).unlink()
    assert pushed(world, context, registry)['stamp'] != recorded['stamp'], 'the RUN is a cache hit after an edit'
    assert_files()
    assert download.sent == 0, 'the file was downloaded again'


@for_each(CACHE_RELEASES)
def stored_files_are_reused_and_edited_without_a_reboot(world, release):
    with recorded_boot(world):
        assert_builds_on_the_store(world, unpack(world, release), release.expected('changed files'))


@for_each(CACHE_RELEASES)
def stored_files_are_reused_and_edited_after_a_reboot(world, release):
    assert_builds_on_the_store(world, unpack(world, release), release.expected('changed files'))


def replace_stored_download(store, data):
    """Gives the fixture's one download other bytes. Its record has their size in the first field, and their digest."""
    [record] = Path(store).glob('downloads/*/record')
    [file] = set(record.parent.iterdir()) - {record}
    digest, text = hashlib.sha256(data).hexdigest(), record.read_bytes().partition(b'\n')[2]
    text = text.replace(b' %d ' % file.stat().st_size, b' %d ' % len(data), 1).replace(file.name.encode(), digest.encode())
    file.rename(file.with_name(digest)).write_bytes(data)
    record.write_bytes(f'weft-download 1 {len(text)} sha256:{hashlib.sha256(text).hexdigest()}\n'.encode() + text)


@for_each(CACHE_RELEASES[:1])
def a_download_that_was_stored_with_its_content_encoding_is_not_reused(world, release):
    """The release stored the body as it came. A plain body that is stored in the same way shows that the record is valid."""
    download, builder = Download(world), Builder(world)
    directory = builder.directory(f'FROM scratch\nADD {download.url} /\n')
    for body, encoding, sent in (b'plain', 'identity', 0), (gzip.compress(b'plain'), 'gzip', 1):
        shutil.rmtree(world.store, ignore_errors=True)
        unpack(world, release)
        replace_stored_download(world.store, body)
        download.body, download.headers['Content-Encoding'] = body, encoding
        assert (builder.image(directory)['/file'].data, download.sent) == (b'plain', sent), encoding
