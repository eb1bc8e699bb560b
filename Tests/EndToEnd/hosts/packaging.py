"""cluster-config/package: what it makes installs and builds on a Debian that has no Swift and no checkout."""
import glob
import os
import re
import tarfile
from pathlib import Path

from support.debian_package import TOOLS, bootstrap, package
from support.guide_runner import MANUAL
from support.manual_pages import broken_links
from support.programs import REPOSITORY, attempt, output
from tiers import host_network, long, quick, slow
from world import Skipped, need

# Those of RHEL 9: glibc 2.34, and libstdc++ and libgcc of GCC 11.
SYMBOL_VERSIONS_MAX = {'GLIBC': (2, 34), 'GLIBCXX': (3, 4, 29), 'CXXABI': (1, 3, 13), 'GCC': (11, 0), 'OPENSSL': (3, 0, 0)}
# Libraries of Ubuntu 22.04 with its updates.
UBUNTU_VERSIONS = {
    'libarchive13': '3.6.0', 'libgcc-s1': '12.3.0', 'libisal2': '2.30.0', 'libnghttp2-14': '1.43.0-1ubuntu0.2',
    'libsqlite3-0': '3.37.2', 'libssl3': '3.0.2', 'libstdc++6': '12.3.0', 'libyaml-0-2': '0.2.2', 'zlib1g': '1:1.2.11'}
# $1 becomes the root. Not chroot: runtimes need a root that is a mount point, and user namespaces are refused in a chroot.
ENTER = '''
mount --bind "$1" "$1"; cd "$1"; shift
mount --rbind /dev dev; mount --rbind /sys sys; mount --rbind /proc proc
pivot_root . mnt; /bin/busybox umount -l /mnt; cd /
exec "$@"
'''
# Prints the fee last.
EXAMPLE = '''
/usr/share/weft/copy-example /root/example; cd /root/example
weft build 2>&1
weft run backend -- fee berth length=12 nights=3 season=summer
rm -r /root/example /var/lib/weft
'''


def inside(root, script):
    """The output of a shell script in `root`, without a network."""
    return output(
        'unshare', '--mount', '--net', '--propagation', 'private', 'sh', '-ec', ENTER, 'sh', root, 'sh', '-ec', script,
        env={'PATH': '/usr/sbin:/usr/bin:/sbin:/bin', 'HOME': '/root', 'LANG': 'C.UTF-8'})


def debian_with(world, deb):
    """A new root with Debian's essential packages, `deb` and its Depends."""
    return bootstrap(world.path('root'), '--variant=essential', f'--include={deb}')


def assert_works(world, root):
    assert inside(root, 'command -v weft; weft --version') == '/usr/bin/weft\n' + output(world.program, '--version')
    printed = inside(root, EXAMPLE)
    assert "share this host's network" not in printed, printed
    # 12 m for 3 nights in summer, by rules/berth.tariff.
    assert printed.splitlines()[-1] == str(12 * 240 * 3 // 2 * 3)


@long
@host_network
def test_the_package_installs_and_builds_the_example(world):
    need('mmdebstrap', 'git')
    if not os.path.exists(f'{REPOSITORY}/.git'):
        raise Skipped('these sources are no git checkout, so they cannot be cloned')
    deb, *_ = package(world, REPOSITORY, 'from-checkout')
    root = debian_with(world, deb)
    assert not inside(root, 'find / -xdev -name "libswift*" -o -name swift -o -name Package.swift')
    assert_works(world, root)
    inside(root, 'dpkg --purge weft')
    assert not inside(root, 'find /usr /etc -name "*weft*"'), 'files are left after dpkg --purge'

    output('git', 'clone', '-q', '--depth=1', f'file://{REPOSITORY}', world.path('clone'))
    deb, *_ = package(world, world.path('clone'), 'root/root/from-clone')
    inside(root, f'dpkg --install {deb.removeprefix(root)}')
    assert_works(world, root)


@slow
def test_the_package_and_the_archive_have_the_unit_man_pages_and_completions(world):
    deb, archive, _ = package(world, REPOSITORY, 'made')
    for group in output('dpkg-deb', '--field', deb, 'Depends').strip().split(', '):
        bounds = re.findall(r'(\S+) \((\S+) (\S+)\)', group)
        # The test of the binary's symbols covers glibc.
        if bounds and bounds[0][0] != 'libc6':
            assert any(attempt('dpkg', '--compare-versions', UBUNTU_VERSIONS[name], relation, version).code == 0
                       for name, relation, version in bounds), f'Ubuntu 22.04 cannot satisfy {group}'
    output('dpkg-deb', '--extract', deb, world.path('deb'))
    with tarfile.open(archive) as file:
        assert {(member.uid, member.mode & 0o022) for member in file} == {(0, 0)}
    os.mkdir(world.path('local'))
    output('tar', '-C', world.path('local'), '--strip-components=1', '-xf', archive)
    for prefix, place, zsh in (('/usr', 'deb/usr', 'vendor-completions'), ('/usr/local', 'local', 'site-functions')):
        def text(path, place=place):
            with open(world.path(place, path)) as file:
                return file.read()
        assert output(world.path(place, 'bin/weft'), '--version') == output(world.program, '--version')
        assert '.symtab' not in output(need('readelf'), '-S', world.path(place, 'bin/weft')), 'the binary is not stripped'
        assert f'\nExecStart={prefix}/bin/weft node ' in text('lib/systemd/system/weft-node.service')
        assert 'Apache License' in text('share/doc/weft/copyright')
        docs = Path(world.path(place, 'share/doc/weft'))
        assert {page.name for page in docs.glob('manual/*.md')} == {page.name for page in MANUAL.glob('*.md')}
        assert not (broken := broken_links(docs.rglob('*.md'))), broken
        for path in ('bash-completion/completions/weft', f'zsh/{zsh}/_weft', 'fish/vendor_completions.d/weft.fish'):
            assert 'secondary-repo' in text(f'share/{path}'), path
        for page, expected in (('weft', 'weft-build(1)'), ('weft-build', '--secondary-repo'), ('weft-mesh-status', '--json')):
            shown = attempt(need('man'), '--warnings', '-M', world.path(place, 'share/man'), page, env=world.environment())
            assert (shown.code, shown.errors) == (0, '') and expected in shown.output, f'man {page}: {shown}'


@quick
def test_the_binary_needs_no_symbol_that_rhel_9_lacks(world):
    symbols = re.findall(r'\*UND\*.*\b([A-Z]+)_(\d[\d.]*)\)? +(\S+)$', output(need('objdump'), '-T', world.program), re.MULTILINE)
    assert any(library == 'GLIBC' for library, _, _ in symbols), 'objdump -T shows no symbol of glibc'
    newer = [f'{name}@{library}_{version}' for library, version, name in symbols
             if library in SYMBOL_VERSIONS_MAX and tuple(map(int, version.split('.'))) > SYMBOL_VERSIONS_MAX[library]]
    assert not newer, f'symbols newer than RHEL 9: {sorted(newer)}'


@quick
def test_the_copyright_file_names_every_swift_dependency(world):
    with open(f'{REPOSITORY}/Package.swift') as manifest, open(f'{REPOSITORY}/cluster-config/dev/package-copyright') as notices:
        names, text = set(re.findall(r'\.package\(url: "[^"]*/([^"/]+)"', manifest.read())), notices.read()
    assert names, 'no dependency was found in Package.swift'
    # Only benchmarks link that one.
    missing = sorted(names - {'benchmark'} - set(text.split()))
    assert not missing, f'cluster-config/dev/package-copyright lacks {missing}'


def test_bad_arguments_are_refused(world):
    need(*TOOLS)
    with open(world.path('script'), 'w') as file:
        file.write('#!/bin/sh\necho 1.2.3\n')
    os.chmod(world.path('script'), 0o755)
    for arguments, says in (
            (['--bogus'], 'unknown argument: --bogus'), (['--binary'], '--binary needs a path'),
            (['--binary', world.path('absent')], 'is not an executable file'),
            (['--binary', world.path('script')], 'is not an ELF binary'), (['--binary', need('git')], 'is not weft')):
        run = attempt(f'{REPOSITORY}/cluster-config/package', '--output', world.path('made'), *arguments)
        assert run.code == 1 and says in run.errors, f'{arguments}: {run}'
    assert not glob.glob(world.path('made/*'))


def test_the_example_is_not_copied_over_other_files(world):
    kept = Path(world.path('project/werf.yaml'))
    kept.parent.mkdir()
    kept.write_text('kept')
    for target in (kept, kept.parent):
        run = attempt(f'{REPOSITORY}/cluster-config/copy-example', str(target))
        assert run.code == 1 and 'is not an empty directory' in run.errors, run
    assert list(kept.parent.iterdir()) == [kept] and kept.read_text() == 'kept'
