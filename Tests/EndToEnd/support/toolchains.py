"""Layers with the host's Debian builds of make, gcc and cargo, for images that have busybox below them."""
import glob
import os
import re
import subprocess
import tarfile
from io import BytesIO

from images import HandMade, link, shell_layer
from world import Missing, busybox


def installed(*paths):
    """The PATH is not searched: it may lead to another toolchain, such as rustup's."""
    for path in paths:
        if not os.path.exists(path):
            raise Missing(f'{path} is not installed')
    return paths


def output_of(*words):
    return subprocess.check_output(words, text=True).strip()


def files_below(directory, but='^$'):
    """Follows links, and leaves out the dangling ones and the paths that match `but`."""
    paths = (f'{parent}/{name}' for parent, _, names in os.walk(directory, followlinks=True) for name in names)
    return [path for path in paths if os.path.exists(path) and not re.search(but, path)]


def layer(programs, files=(), prefix='/usr/local'):
    """The programs with their shared libraries, and further files or directories. /lib is a link to /usr/lib, and what the
    host has in `prefix` goes to /usr/local."""
    libraries = re.findall(r'\s(/\S+) \(0x', output_of('ldd', *programs))
    data = BytesIO()
    with tarfile.open(fileobj=data, mode='w', dereference=True) as archive:
        archive.addfile(link('lib', 'usr/lib')[0])
        paths = {re.sub('^/lib/', '/usr/lib/', os.path.normpath(path)): path for path in [*programs, *libraries, *files]}
        for name, path in sorted(paths.items()):
            archive.add(path, re.sub(f'^{re.escape(prefix)}/', '/usr/local/', name))
    return data.getvalue()


def make_layer():
    return layer(installed('/usr/bin/make'))


def gcc_layer(compiles=True):
    """Without `compiles` it only links, as rustc needs."""
    programs = installed('/usr/bin/gcc', '/usr/bin/cc', '/usr/bin/as', '/usr/bin/ld')

    def parts(names):
        return [output_of(programs[0], f'-print-file-name={name}') for name in names.split()]

    files = parts('liblto_plugin.so Scrt1.o crti.o crtn.o crtbeginS.o crtendS.o libgcc.a libgcc_s.so libgcc_s.so.1 libc.so '
                  'libc_nonshared.a libm.so libm.so.6 libdl.a libpthread.a librt.a libutil.a')
    # Only some architectures have it.
    files += filter(os.path.isabs, parts('libmvec.so.1'))
    if compiles:
        files += [*parts('include'), *re.findall(r'(?m)^/usr/include/.*\.h$', output_of('dpkg', '--listfiles', 'libc6-dev'))]
    return layer([*programs, *parts('collect2 cc1' if compiles else 'collect2')], files)


def cargo_layer():
    programs = installed('/usr/bin/cargo', '/usr/bin/rustc')
    crates = glob.glob(f'{output_of(programs[1], "--print=target-libdir")}/*.rlib')
    return layer(programs, [path for path in crates if not re.search('/lib(test|proc_macro)-', path)])


def push_toolchain(registry, *layers, tag='1'):
    """The name of an image with a shell and these layers."""
    return HandMade([shell_layer(busybox()), *layers], {'Env': ['PATH=/usr/bin:/bin']}).push(registry, 'toolchain', tag)
