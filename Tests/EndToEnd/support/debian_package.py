"""Builds weft's package, and a bare Debian to install it in."""
import re

from world import Skipped, need

from support.programs import output

# The script would install them, but most tests have no network.
TOOLS = ('dpkg-shlibdeps', 'objdump', 'gcc')


def need_release_build(world):
    need(*TOOLS)
    if 'libswiftCore' in output('objdump', '-p', world.program):
        raise Skipped('only a release build can be packaged')


def package(world, repository, name):
    """Paths of the Debian package, the archive and the portable archive."""
    need_release_build(world)
    return output(f'{repository}/cluster-config/package', '--binary', world.program, '--output', world.path(name)).splitlines()


def bootstrap(target, *options):
    """A new Debian from the host's apt sources, as a directory or a `.tar`."""
    sources = output(
        'apt-get', 'indextargets', '--format', '$(CODENAME) deb $(REPO_URI) $(RELEASE) $(COMPONENT)',
        'Created-By: Packages', 'Origin: Debian').splitlines()
    if not sources:
        raise Skipped("apt has no package list of Debian's: this is another distribution, or `apt-get update` never ran")
    settings = output('apt-config', 'dump', '--no-empty', 'Acquire').splitlines()
    kept = [line for line in settings if re.match(r'Acquire::(https?::|Check-|Retries)', line)]
    output(
        'unshare', '--mount', '--propagation', 'private', need('mmdebstrap'), '--mode=root', *options,
        '--dpkgopt=force-unsafe-io', *[f'--aptopt={line}' for line in kept], '--aptopt=Acquire::Languages "none"',
        '--hook-dir=/usr/share/mmdebstrap/hooks/file-mirror-automount',
        sources[0].split()[0], target, *sorted({line.partition(' ')[2] for line in sources}))
    return target
