"""What the recorders share: the source of the release, programs for images, and archives."""
import glob
import os
import subprocess
from pathlib import Path

from support import released_world as released

ROOT = os.path.abspath(f'{__file__}/../../..')
# Without libc a program takes under 1 KiB, and the fixtures hold no code of others.
SYSTEM_CALL = r'''
#include <sys/syscall.h>
static long call(long number, const void *a, const void *b, long c) {
    __asm__ volatile("syscall" : "+a"(number) : "D"(a), "S"(b), "d"(c) : "rcx", "r11", "memory");
    return number;
}
'''


def source(commit, pattern):
    """The text of the commit's Swift files that have a line with this pattern. Files move between releases."""
    names = subprocess.check_output(['git', '-C', ROOT, 'grep', '-lE', pattern, commit, '--', 'Sources/*.swift'], text=True)
    return subprocess.check_output(['git', '-C', ROOT, 'show', *names.splitlines()], text=True)


def program(world, code):
    """The bytes of a static program. `code` defines `_start`, and may use `call`."""
    subprocess.run(
        ['cc', '-Os', '-static', '-nostdlib', '-s', '-fno-stack-protector', '-fno-ident',
         '-Wl,--build-id=none,-z,noseparate-code', '-x', 'c', '-o', world.path('program'), '-'],
        input=SYSTEM_CALL + code, text=True, check=True)
    return Path(world.path('program')).read_bytes()


def past_clock(world):
    """The environment of a build whose records must not be in the future of any host."""
    return released.clock_after_issue(world, 0)


def pack(archive, directory, *names, without=()):
    subprocess.run([*released.TAR, '--sort=name', '--sparse', *[f'--exclude={pattern}' for pattern in without],
                    '-C', directory, '-czf', archive, *names], check=True)


def pack_hosts(archive, world, *names):
    """Packs the directories of stopped nodes in `hosts`, and `names`."""
    # etcd allocates 64 MB for its log.
    for path in glob.glob(world.path('hosts/*/store/ledger/etcd/member/wal/*')):
        subprocess.run(['fallocate', '--dig-holes', path], check=True)
    pack(archive, world.folder, *names, 'hosts', without=['node.log', 'node.pid', 'ledger/reserve'])
