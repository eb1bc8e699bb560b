"""What the scripts of cluster-config do to their host, and where they take their seed from."""
import os
import re
import shutil
import subprocess
from pathlib import Path

from support.programs import REPOSITORY
from tiers import slow
from world import RUN_SECONDS_MAX, need

# The calls that debhelper generates for a service.
POSTINST = '''#!/bin/sh -e
if deb-systemd-helper --quiet was-enabled probe.service; then verb=enable; else verb=update-state; fi
deb-systemd-helper $verb probe.service
update-rc.d probe defaults
invoke-rc.d --force probe start
'''
INIT_SCRIPT = '''#!/bin/sh
### BEGIN INIT INFO
# Provides: probe
# Default-Start: 2 3 4 5
# Default-Stop: 0 1 6
### END INIT INFO
touch /started
'''
PACKAGE = {
    'DEBIAN/control': 'Package: probe\nVersion: 1\nArchitecture: all\nMaintainer: weft\nDescription: a service\n',
    'DEBIAN/postinst': POSTINST, 'etc/init.d/probe': INIT_SCRIPT,
    'etc/systemd/system/probe.service': '[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n',
}
# Makes $1 a root with the host's programs, no installed packages and no package sources. Changes to it stay in memory.
ROOT = '''mkdir "$1"; mount -t tmpfs -o size=200m tmpfs "$1"; cd "$1"
for name in usr etc; do
    mkdir $name $name-upper $name-work
    mount -t overlay -o lowerdir=/$name,upperdir=$name-upper,workdir=$name-work overlay $name
done
ln -s usr/bin usr/sbin usr/lib usr/lib64 .
rm -rf usr/sbin/policy-rc.d etc/apt/sources.list* etc/apt/apt.conf.d/* etc/dpkg/dpkg.cfg.d/*
mkdir -p dev tmp var/lib/dpkg var/lib/apt/lists/partial var/cache/apt/archives/partial var/log/apt
touch dev/null var/lib/dpkg/status
mount --bind /dev/null dev/null
'''


def run(*command, code=0, **variables):
    done = subprocess.run(command, env={'PATH': os.environ['PATH'], **variables}, stdin=subprocess.DEVNULL, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=RUN_SECONDS_MAX)
    assert done.returncode == code, done
    return done.stdout


def root_with_package(world, name):
    root = Path(world.path(name))
    run('sh', '-ec', ROOT, 'sh', root)
    for path, text in PACKAGE.items():
        file = root / 'probe' / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(0o755)
    run('dpkg-deb', '--build', root / 'probe')
    return root


def start_links(root):
    return [*root.glob('etc/rc2.d/S*probe'), *root.glob('etc/systemd/system/*.wants/probe.*')]


def test_installed_packages_start_and_enable_no_service(world):
    need('apt-get', 'deb-systemd-helper')
    plain, ours = root_with_package(world, 'plain'), root_with_package(world, 'ours')
    said = run('chroot', plain, 'apt-get', 'install', '-y', '/probe.deb')
    assert len(start_links(plain)) == 2 and (plain / 'started').exists(), (start_links(plain), said)

    shutil.copy(f'{REPOSITORY}/cluster-config/dev/install-packages', ours)
    run('chroot', ours, '/install-packages', '/probe.deb')
    assert (ours / 'etc/init.d/probe').exists() and not (ours / 'started').exists()
    assert not start_links(ours) and not (ours / 'usr/sbin/policy-rc.d').exists()
    run('chroot', ours, 'dpkg', '--install', '/probe.deb')
    assert not start_links(ours), 'an upgrade enabled the service'


def test_quickstart_refuses_a_directory_that_it_did_not_make(world):
    file = Path(world.path('documents/thesis'))
    file.parent.mkdir()
    file.touch()
    for place in (file.parent, file):
        said = run(f'{REPOSITORY}/cluster-config/quickstart', '--no-install', '--nodes', '3', code=1, HOME=world.folder,
                   WEFT_MESH_HOME=place)
        assert 'set WEFT_MESH_HOME to another place' in said and list(file.parent.iterdir()) == [file], said


def test_the_release_build_is_tested_until_a_source_changes(world):
    clone = Path(world.path('clone'))
    marker, sources = clone / '.build/quickstart/compiled', ['Package.swift', 'Sources/A/a.swift', 'Sources/A']
    manual = 'Sources/A/Documentation.docc/A.md'
    for path in (marker, clone / '.build/release/weft', clone / 'cluster-config/test', clone / manual, clone / sources[0],
                 clone / sources[1]):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.touch(0o755)
    shutil.copy(f'{REPOSITORY}/cluster-config/test', clone / 'cluster-config')

    def chosen(changed, **variables):
        for path in clone.rglob('*'):
            os.utime(path, (0, {clone / changed: 3, marker: 2}.get(path, 1)))
        return re.search(r'else debug \(now: (.*)\)', run(clone / 'cluster-config/test', '--help', **variables))[1]

    assert chosen(manual) == 'release'
    assert chosen(manual, WEFT_CONFIGURATION='debug') == 'debug'
    assert [chosen(path) for path in sources] == ['debug'] * 3
    marker.unlink()
    assert chosen(manual) == 'debug'


@slow
def test_the_seed_is_the_committed_one_except_with_long(world):
    def seed(*flags, **variables):
        said = run(f'{REPOSITORY}/cluster-config/test', '--no-install', *flags, 'unit', 'NoSuchModule', code=1, **variables)
        return int(re.search(r'WEFT_FIRST_SEED=(\d+)', said)[1])

    def share(*flags):
        return run(f'{REPOSITORY}/Tests/EndToEnd/run', '--list', '--tier=long-share', *flags)

    committed = int(Path(REPOSITORY, 'Tests/seed').read_text())
    assert seed() == committed and seed('--long', WEFT_FIRST_SEED='7') == 7
    assert len({committed, seed('--long'), seed('--long')}) == 3
    assert share() == share(f'--seed={committed}') != share(f'--seed={committed + 1}')
