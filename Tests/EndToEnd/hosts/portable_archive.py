"""The portable archive works wherever it is unpacked, and takes no library from the host."""
import json
import os
import re
import select
import shutil
import signal
import ssl
from pathlib import Path

from images import files, sha256
from mesh_world import CLIENT, Mesh, built_by, within
from services import wait_until
from support.debian_package import need_release_build, package
from support.joined_hosts import Hosts, shop
from support.portable_world import PLACE, REGISTRY, BareRoot, RegistryDNS, registry_with_tls
from support.programs import REPOSITORY, attempt, output
from tiers import slow
from traces import processes
from world import RUN_SECONDS_MAX, SHELL, busybox, finish, image, need, werf

HOSTS = f'127.0.0.1 {REGISTRY}\n'
BUNDLES = {'debian': '/etc/ssl/certs/ca-certificates.crt', 'alpine': '/etc/ssl/cert.pem',
           'rhel': '/etc/pki/tls/certs/ca-bundle.crt', 'suse': '/etc/ssl/ca-bundle.pem'}
OWN_BUNDLE = PLACE + '/lib/weft/ca-certificates.crt'
OPENSSL_CONFIG = 'openssl_conf = a\n[a]\nproviders = b\n[b]\nhost = c\n[c]\nmodule = /lib/crash.so\nactivate = 1\n'


def unpacked(world):
    """A directory with the archive's programs, which saves the time to compress them."""
    need_release_build(world)
    prefix = Path(world.path('portable weft'))
    (prefix / 'bin').mkdir(parents=True)
    shutil.copy(world.program, prefix / 'bin/weft')
    output(f'{REPOSITORY}/cluster-config/dev/package-portable', str(prefix))
    return prefix


def add_foreign_libraries(root):
    """Names a library that crashes its program in each way that a host can. Returns the variables for that."""
    root.write('/lib/crash.c', '__attribute__((constructor)) static void crash(void) { __builtin_trap(); }')
    output(need('cc'), '-shared', '-nostdlib', '-o', 'crash.so', 'crash.c', cwd=root.path('/lib'))
    for name in ('libc.so.6', 'libcurl.so.4', 'libnss_crash.so.2'):
        root.path(f'/lib/{name}').symlink_to('crash.so')
    root.write('/etc/nsswitch.conf', 'hosts: crash files\npasswd: crash files\n')
    root.write('/usr/lib/ssl/openssl.cnf', OPENSSL_CONFIG)
    return {'LD_PRELOAD': '/lib/crash.so', 'LD_LIBRARY_PATH': '/lib'}


def assert_complete(prefix):
    present = set(os.listdir(prefix / 'lib/weft')) - {'weft'}
    named = output('grep', '-rhoP', '--include=*.swift', r'"\Klib\w+\.so(?=\.\d+")', f'{REPOSITORY}/Sources').split()
    assert not [name for name in named if not any(file.startswith(name) for file in present)], 'a library for dlopen is missing'
    licenses = prefix / 'share/doc/weft/licenses'
    rows = dict(re.findall(r'^(\S+) +(\S+) +\S+=\S+$', (licenses / 'README').read_text(), re.MULTILINE))
    assert set(rows) == present, set(rows) ^ present
    assert all((licenses / name).stat().st_size for name in (*rows.values(), 'common-licenses/LGPL-2.1'))
    assert len(ssl.create_default_context(cafile=prefix / 'lib/weft/ca-certificates.crt').get_ca_certs()) > 100


@slow
def test_clients_with_only_busybox_and_git_build_on_a_mesh_and_push_over_tls(world):
    archive = Path(package(world, REPOSITORY, 'made')[2])
    first, *others = roots = [BareRoot(world, name) for name in ('dns', 'hosts', 'foreign')]
    first.link_tree(archive.parent, '/job/downloads')
    run = first.run('cd /job/downloads; sha256sum -c weft-*-linux-*-portable.tar.gz.sha256\n'
                    f"mkdir '{PLACE}'; tar -xz --strip-components 1 -C '{PLACE}' <{archive.name}")
    assert run.code == 0, run
    assert_complete(first.path(PLACE))

    mesh = Mesh(world, 'a')
    network = mesh.space(CLIENT)
    registry, host, authority = within(network, lambda: registry_with_tls(world))
    within(network, lambda: RegistryDNS(world))
    first.write('/etc/resolv.conf', f'nameserver {RegistryDNS.ADDRESS}\n')
    for root in others:
        root.link_tree(first.path(PLACE), PLACE)
        root.write('/etc/hosts', HOSTS)
    variables = [{}, {}, add_foreign_libraries(roots[2])]
    jobs = []
    for root, own in zip(roots, variables, strict=True):
        name = root.folder.name
        root.write(BUNDLES['debian'], authority)
        shutil.copytree(f'{mesh.tls}/clients/{CLIENT}', root.path('/job/.weft'))
        world.project({'café': name, 'busybox': busybox(), 'Dockerfile': SHELL + 'COPY café /\nRUN cat café café > twice\n',
                       'werf.yaml': werf(image('app'))}, folder=f'{name}/job/shop')
        jobs.append(root.start(f'cd /job/shop; weft export --repo {host}/{name} --tag {host}/out:{name}', **own))
    for root, own, run in zip(roots, variables, [finish(job) for job in jobs], strict=True):
        name = root.folder.name
        assert run.code == 0 and set(built_by(run)) == {'a'}, run
        found = within(network, lambda name=name: files(registry, 'out', name))
        assert found['twice'][-1] == sha256(name.encode() * 2).removeprefix('sha256:'), found['twice']
        inherited = root.path('/job/git-environment').read_text()
        assert dict(re.findall(r'^((?:LD|WEFT|OPENSSL|SSL)_\w+)=(.*)', inherited, re.MULTILINE)) == own, inherited


def test_the_hosts_cas_count_and_else_its_own(world):
    root = BareRoot(world, 'root')
    root.link_tree(unpacked(world), PLACE)
    root.write('/etc/hosts', HOSTS)
    _, host, authority = registry_with_tls(world)
    public = root.path(OWN_BUNDLE).read_text()

    def trusts(**variables):
        run = root.run(f'weft doctor --json --repo {host}/shop', **variables)
        [check] = [row for row in json.loads(run.output)['build'] if row['name'] == 'repo']
        assert check['status'] == 'ok' or "certificate isn't trusted" in check['detail'], check
        return check['status'] == 'ok'

    assert not trusts()
    for system, path in BUNDLES.items():
        root.write(path, authority)
        assert trusts(), system
        root.path(path).unlink()
    root.write('/job/ca.pem', authority)
    assert trusts(SSL_CERT_FILE='/job/ca.pem')
    root.write(OWN_BUNDLE, public + authority)
    assert trusts()
    root.write(BUNDLES['suse'], public)
    assert not trusts()


@slow
def test_it_starts_itself_as_a_node_and_as_a_watchdog(world):
    world.program = str(unpacked(world) / 'bin/weft')
    project = world.project({'busybox': busybox(), 'Dockerfile': SHELL + 'RUN sleep 4646\n', 'werf.yaml': werf(image('app'))},
                            folder='sleeps')
    process = world.start(project, 'build')
    [step] = wait_until(
        lambda: [int(line.split()[0]) for line in processes(world.folder) if line.split()[1:] == ['sleep', '4646']],
        'the container runs', RUN_SECONDS_MAX)
    ended = os.pidfd_open(step)
    assert Path(f'/proc/{process.pid}/comm').read_text() == 'weft\n'
    process.send_signal(signal.SIGKILL)
    finish(process)
    assert select.select([ended], [], [], RUN_SECONDS_MAX)[0], 'the container outlived weft'

    hosts = Hosts(world)
    hosts.init()
    assert hosts.voters() == {'a': 'leader'}
    world.build(shop(world), f'--mesh={hosts.directory("a")}/mesh.yaml')


@slow
def test_the_launcher_says_what_it_lacks(world):
    prefix = unpacked(world)
    for command, says in (([shutil.copy(prefix / 'bin/weft', world.path('weft'))], 'link to bin/weft'),
                          (['chroot', str(prefix), '/bin/weft'], 'needs /proc')):
        run = attempt(*command, '--version')
        assert run.code == 1 and says in run.errors, run
