"""docker.tar.gz: a context without git, and a store with the results, listed layer and cache mounts of `weft docker build`."""
import os
import time
from pathlib import Path

from recording import pack, program
from support.changed_files_world import listed
from support.docker_world import SETTLE_SECONDS, Directory
from support.released_world import MOUNTS, pushed

# Writes the same random bytes into the layer and into both cache mounts, and a line to the log.
STAMP = r'''
static long put(const char *path, const char *bytes) {
    long file = call(SYS_creat, path, (void *)0640, 0);
    return file | call(SYS_write, (void *)file, bytes, 16);
}
__attribute__((force_align_arg_pointer)) void _start(void) {
    char bytes[16];
    long failed = call(SYS_getrandom, bytes, (void *)16, 0);
    failed |= put("/stamp", bytes) | put("/cache/stamp", bytes) | put("/named/stamp", bytes);
    failed |= call(SYS_symlink, "stamp", "/cache/link", 0) | call(SYS_chown, "/named/stamp", (void *)7, 8);
    failed |= call(SYS_write, (void *)1, "stamped\n", 8);
    call(SYS_exit, (void *)(long)(failed < 0), 0, 0);
}
'''
DOCKERFILE = f'''FROM scratch AS tools
COPY --chmod=755 tool /tool
FROM scratch
COPY --from=tools /tool /tool
COPY data /data
LABEL team=harbour
RUN {MOUNTS} ["/tool"]
'''


def make_context(world):
    context = Directory(world.path('service'), {
        'Dockerfile': DOCKERFILE, 'tool': program(world, STAMP), 'data/private': 'private\n', 'data/ignored': '',
        '.dockerignore': 'data/ignored\n'})
    # Git has neither such a mode nor an empty directory.
    os.chmod(context.path('data/private'), 0o600)
    os.mkdir(context.path('data/empty'))
    return context


def make_large_context(world):
    """The layer of its `data` is large enough to be listed, and one file for a record in `verified-blobs`."""
    context = make_context(world)
    context.write({f'data/large-{number}': bytes([number]) * size for number, size in enumerate([1 << 20, 1 << 10], 1)})
    return context


def record_docker(world, out, _):
    context = make_large_context(world)
    # The index of file hashes takes only files that have not changed for a while.
    time.sleep(SETTLE_SECONDS)
    recorded = pushed(world, context, world.registry())
    assert listed(world.store) and any(Path(world.store).glob('hashes/*')), os.listdir(world.store)
    records = [path for path in Path(world.store).rglob('*') if path.is_file() and b'cache-copies 1' in path.read_bytes()]
    assert len(records) == 2, f'each cache mount must have a record of its writes: {records}'
    pack(f'{out}/docker.tar.gz', world.folder, 'service', 'store')
    return {'docker': recorded}
