"""changed-files.tar.gz: a context, and a store that has listed layers, mirrors and a download after two builds."""
import os
import zlib
from pathlib import Path

from recording import pack, past_clock, program
from support.changed_files_world import START_TIME, layer_mirrors, listed, mirrors
from support.docker_world import Directory
from support.released_inputs import MOUNT, Download, recorded_boot
from support.released_world import pushed
from support.store_index import records

# This program writes random bytes to /stamp.
STAMP = r'''
__attribute__((force_align_arg_pointer)) void _start(void) {
    char bytes[16];
    long file = call(SYS_creat, "/stamp", (void *)0640, 0);
    long failed = file | call(SYS_getrandom, bytes, (void *)16, 0);
    failed |= call(SYS_write, (void *)file, bytes, 16);
    call(SYS_exit, (void *)(long)(failed < 0), 0, 0);
}
'''
# These 3 MiB are enough for a mirror, a listed layer and several chunks, and take little space when they are compressed.
LARGE_FILES = {f'src/large-{number}': bytes([number]) * (128 << 10) for number in range(1, 25)}


def set_times(context, seconds):
    """Moves the times of the files that were just written into the past."""
    for path in Path(context.folder).rglob('*'):
        if path.stat().st_mtime > seconds:
            os.utime(path, (seconds, seconds))


def assert_formats(store, registry):
    [mirror], [layer_mirror] = mirrors(store), layer_mirrors(store)
    for directory in mirror, layer_mirror:
        assert [path.read_text() for path in Path(directory).rglob('edited')] == ['two\n'], directory
    assert len(listed(store)) == 2, listed(store)
    for pattern in ('contexts/*/manifest', 'layers/*/chunks', 'downloads/*/record'):
        assert any(path.stat().st_size for path in Path(store).glob(pattern)), f'the store has no {pattern}'
    assert records(store, 'similar-trees'), 'the index has no similar trees'
    member = zlib.decompressobj(wbits=16 + zlib.MAX_WBITS)
    tar = member.decompress(registry.blob('app', registry.manifest('app', '1')[0]['layers'][-2]['digest']))
    assert len(tar) > 3 << 20 and member.eof and not member.unused_data, 'the blob of the COPY is not one gzip member'


def record_changed_files(world, out, _):
    clock, registry, download = past_clock(world), world.registry(), Download(world)
    context = Directory(world.path('service'), {
        'Dockerfile': f'FROM scratch\nCOPY --chmod=755 tool /\nADD {download.url} /\nCOPY src /copied\nRUN {MOUNT} ["/tool"]\n',
        'tool': program(world, STAMP), 'src/kept': 'kept\n', 'src/edited': 'one\n', 'src/removed': 'removed\n', **LARGE_FILES})
    set_times(context, START_TIME)
    with recorded_boot(world):
        pushed(world, context, registry, env=clock)
        context.write({'src/edited': 'two\n', 'src/added': 'added\n'})
        os.remove(context.path('src/removed'))
        set_times(context, START_TIME + 1)
        recorded = pushed(world, context, registry, env=clock)
    assert download.sent == 1, download.sent
    assert_formats(world.store, registry)
    pack(f'{out}/changed-files.tar.gz', world.folder, 'service', 'store')
    return {'changed files': recorded}
