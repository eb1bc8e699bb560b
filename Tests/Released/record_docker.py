"""docker.tar.gz: a context without git, and the store in which `weft docker build` left its results and cache mounts."""
import os
from pathlib import Path

from recording import pack, program
from support.docker_world import Directory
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


def record_docker(world, out, _):
    recorded = pushed(world, make_context(world), world.registry())
    records = [path for path in Path(world.store).rglob('*') if path.is_file() and b'cache-copies 1' in path.read_bytes()]
    assert len(records) == 2, f'each cache mount must have a record of its writes: {records}'
    pack(f'{out}/docker.tar.gz', world.folder, 'service', 'store')
    return {'docker': recorded}
