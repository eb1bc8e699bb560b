"""Steps of a foreign platform under QEMU: they leave the layers that native steps leave."""
import gzip
import io
import os
import re
import shutil
import subprocess
import tarfile
from pathlib import Path

from images import HandMade, entry, folder, link, tar
from mesh_world import Mesh, built_by
from support.doctor_runs import doctor
from support.multiarch import (
    EXIT_WITH_EUID,
    FOREIGN,
    HOST,
    MACHINE,
    QEMU,
    base_image,
    busybox_for,
    index_entries,
    need_own_tables,
    need_qemu,
    program,
    push_base,
    push_index,
)
from support.stapel_world import need_ansible
from support.virtual_machine import VirtualMachine
from tiers import long, quick
from traces import assert_clean
from world import Skipped, image, need, werf

BOTH = f'--platform={HOST},{FOREIGN}'
EVERY_KIND = '''FROM {base}
ARG TARGETARCH
COPY --chown=77:78 --chmod=4755 euid-$TARGETARCH /bin/euid
WORKDIR /out
RUN uname -m > /machine && sh -c 'echo $0' renamed > argv0 && env | grep -v TARGETARCH | sort > environment && ls -a /dev > dev
RUN ["/bin/touch", "exec-form"]
RUN <<EOF
#!/bin/sh -e
printf '#!/bin/sh\\necho script $1' > script && chmod +x script && ./script ran > heredoc
for id in 1 65534 2000000000; do touch $id && chown $id:$id $id; done
chmod 2755 1 && ln 1 hard && mkfifo pipe && rm /platform && chmod 1777 .
EOF
RUN --mount=target=/context touch able && sh /context/setcap/run cap_net_raw=ep able
RUN --mount=type=cache,target=/cache,id=$TARGETARCH --mount=type=tmpfs,target=/scratch --mount=type=secret,id=word \\
    --mount=source=word,target=/bound --mount=target=/writable,rw \\
    touch /cache/a /scratch/b /writable/c && cat /run/secrets/word /bound > mounts
RUN --network=none ls /sys/class/net > no-network
RUN ls /sys/class/net > network {listen}
USER app
RUN id > user; euid; echo $? > euid
'''


def setcap():
    """Files of a context: the host's setcap with its libraries, and `run`, which starts it."""
    path = need('/usr/sbin/setcap')
    libraries = re.findall(r'(/\S+) \(0x', subprocess.check_output(['ldd', path], text=True))
    [loader] = [os.path.basename(name) for name in libraries if 'ld-linux' in name]
    found = {'setcap/run': f'cp /context/setcap/{loader} /ld && chmod +x /ld && '
                           '/ld --library-path /context/setcap /context/setcap/setcap "$@" && rm /ld'}
    for name in (path, *libraries):
        found['setcap/' + os.path.basename(name)] = Path(name).read_bytes()
    return found


def every_kind(world, base, listen=''):
    return world.project({
        'Dockerfile': EVERY_KIND.format(base=base, listen=listen), 'word': 'bound\n', **setcap(),
        **{'euid-' + platform.split('/')[1]: program(platform) for platform in EXIT_WITH_EUID},
        'werf-giterminism.yaml': 'giterminismConfigVersion: 1\nconfig: {secrets: {allowValueIds: [word]}}\n',
        'werf.yaml': werf(image('app', secrets=[{'id': 'word', 'value': 'secret '}]))})


def added(registry, run, platform, name='app'):
    """For each layer above the base: path → (type, mode, uid, gid, extended attributes, content or link target)."""
    tag = run.report['Images'][name]['DockerTag']
    manifest, _ = registry.manifest('shop', tag if '-' in tag else index_entries(registry, 'shop', tag)[platform])
    layers = []
    for layer in manifest['layers'][1:]:
        with tarfile.open(fileobj=io.BytesIO(gzip.decompress(registry.blob('shop', layer['digest'])))) as archive:
            layers.append({member.name.strip('/'): (
                member.type, member.mode, member.uid, member.gid,
                {key: value for key, value in member.pax_headers.items() if 'xattr' in key},
                archive.extractfile(member).read() if member.isreg() else member.linkname) for member in archive})
    return layers


def contents(layers):
    return {path: value[-1] for layer in layers for path, value in layer.items()}


def assert_as_native(registry, run):
    native, foreign = (added(registry, run, platform) for platform in (HOST, FOREIGN))
    for platform, layers in ((HOST, native), (FOREIGN, foreign)):
        assert layers[0].pop('bin/euid')[1:4] == (0o4755, 77, 78)
        assert [layer.pop('machine')[-1] for layer in layers if 'machine' in layer] == [f'{MACHINE[platform]}\n'.encode()]
    for ours, theirs in zip(foreign, native, strict=True):
        assert ours == theirs, (ours, theirs)
    found = contents(foreign)
    expected = {'argv0': b'renamed\n', 'heredoc': b'script ran\n', 'mounts': b'secret bound\n', 'no-network': b'lo\n',
                'euid': b'77\n', 'user': b'uid=1000(app) gid=1000(app) groups=1000(app)\n'}
    assert {name: found['out/' + name] for name in expected} == expected, found
    [attributes] = [layer['out/able'][4] for layer in foreign if 'out/able' in layer]
    assert list(attributes) == ['SCHILY.xattr.security.capability'], attributes
    return found


def emulated_steps_equal_native_ones(world, runtime):
    need_qemu()
    need_own_tables()
    need('slirp4netns')
    registry = world.registry()
    ours = every_kind(world, push_base(registry, (HOST, FOREIGN)), listen='&& busybox httpd -p 80')
    run = world.build(ours, BOTH, f'--repo={registry.host}/shop', env={'WEFT_OCI_RUNTIME': need(runtime)})
    assert_as_native(registry, run)
    assert 'binfmt_misc' not in run.all, run
    assert os.stat('/dev/null').st_uid == 0, "the step's user owns the host's /dev/null"
    assert_clean(world)


@quick
def test_emulated_steps_equal_native_ones_with_crun(world):
    emulated_steps_equal_native_ones(world, 'crun')


@long
def test_emulated_steps_equal_native_ones_with_runc(world):
    emulated_steps_equal_native_ones(world, 'runc')


@long
def test_emulated_steps_equal_native_ones_on_a_node(world):
    need_qemu()
    need_own_tables()
    mesh = Mesh(world, 'a', start=False)
    registry = mesh.registry()
    base = push_base(registry, (HOST, FOREIGN))
    ours = every_kind(world, base)
    for runtime in ('crun', 'runc'):
        mesh['a'].start(WEFT_OCI_RUNTIME=need(runtime))
        ours.write({'Dockerfile': EVERY_KIND.format(base=base, listen='').replace('WORKDIR', f'ENV RUNTIME={runtime}\nWORKDIR')})
        ours.commit()
        flags = mesh.flags(work={'here': 'never'})
        run = mesh.build(ours, BOTH, f'--repo={registry.host}/shop', '--insecure-registry', mesh=flags)
        assert set(built_by(run)) == {'a'}, run
        assert_as_native(registry, run)
        mesh['a'].stop()


@long
def test_the_host_network_and_386(world):
    need_qemu()
    need_own_tables()
    if HOST != 'linux/amd64':
        raise Skipped('only x86-64 runs linux/386 natively')
    registry = world.registry()
    platforms = {'linux/386': b'x86_64\n', 'linux/arm/v7': b'armv7l\n'}
    ours = world.project({'werf.yaml': werf(image('app')), 'Dockerfile': f'''FROM {push_base(registry, platforms)}
RUN uname -m > /machine && busybox wget -qO /answer http://{registry.host}/v2/
'''})
    run = world.build(ours, '--platform=' + ','.join(platforms), f'--repo={registry.host}/shop', '--backend-network=host')
    for platform, machine in platforms.items():
        found = contents(added(registry, run, platform))
        assert (found['machine'], found['answer']) == (machine, b'{}'), found


def test_emulators_are_found_by_their_variable(world):
    need_qemu()
    need_own_tables()
    registry = world.registry()
    base, directory = push_base(registry, (FOREIGN,)), world.path('emulators')
    os.mkdir(directory)
    world.variables['WEFT_QEMU_PATH'] = directory
    ours = world.project({
        'Dockerfile': f'FROM {base}\nRUN echo machine $(uname -m)\n', 'Dockerfile.files': f'FROM {base}\nCOPY werf.yaml /\n',
        'werf.yaml': werf(image('app'), image('files', 'Dockerfile.files'))})
    platform = f'--platform={FOREIGN}'
    assert 'emulated: none (the package qemu-user-static' in doctor(world)['platforms']['detail']
    world.fails(ours, 'build', 'app', platform, says=[FOREIGN, 'WEFT_QEMU_PATH', 'qemu-user-static'])
    world.build(ours, 'files', platform)
    # The name that QEMU's own build gives it.
    os.symlink(QEMU, f'{directory}/qemu-{MACHINE[FOREIGN]}')
    assert re.fullmatch(f'native: {HOST}.*; emulated: {FOREIGN}(/v2)?', doctor(world)['platforms']['detail'])
    assert f'machine {MACHINE[FOREIGN]}' in world.build(ours, 'app', platform).all


def test_a_foreign_program_in_a_native_stage_gets_a_hint(world):
    registry = world.registry()
    start = f'FROM {push_base(registry, (HOST,))}\nCOPY --chmod=755 foreign /\n'
    # No host has a handler for this machine.
    foreign = bytearray(program(FOREIGN))
    foreign[18:20] = b'\xf0\x7f'
    ours = world.project({
        'foreign': bytes(foreign), 'Dockerfile': start + 'RUN ["/foreign"]\n', 'Dockerfile.other': start + 'RUN false\n',
        'Dockerfile.child': start + 'RUN ["/bin/busybox", "start-stop-daemon", "-S", "-x", "/foreign"]\n',
        'werf.yaml': werf(image('app'), image('child', 'Dockerfile.child'), image('other', 'Dockerfile.other'))})
    hint = f'this step runs only {HOST} programs'
    for runtime in ('crun', 'runc'):
        world.fails(ours, 'build', 'app', says=hint, env={'WEFT_OCI_RUNTIME': need(runtime)})
    world.fails(ours, 'build', 'child', says=hint)
    assert hint not in world.fails(ours, 'build', 'other').all


def test_platforms_share_a_cache_mount_unless_its_id_differs(world):
    need_qemu()
    need_own_tables()
    registry = world.registry()
    base = push_base(registry, (HOST, FOREIGN))
    ours = world.project({
        'Dockerfile': f'''FROM {base}
ARG TARGETPLATFORM
RUN --mount=type=cache,target=/shared --mount=type=cache,target=/own,id=own-$TARGETPLATFORM \\
    uname -m >> /shared/log && uname -m >> /own/log && cat /shared/log > /shared.log && cat /own/log > /own.log
''',
        'werf-giterminism.yaml': 'giterminismConfigVersion: 1\nconfig: {stapel: {mount: {allowBuildDir: true}}}\n',
        'werf.yaml': werf(image('app'), f'''image: stapel
from: {base}
mount: [{{from: build_dir, to: /build}}]
shell: {{install: ['uname -m >> /build/log', 'cat /build/log > /build.log']}}''')})
    for platform in (HOST, FOREIGN):
        run = world.build(ours, f'--platform={platform}', f'--repo={registry.host}/shop')
    found = contents(added(registry, run, FOREIGN) + added(registry, run, FOREIGN, 'stapel'))
    native, foreign = (MACHINE[platform].encode() for platform in (HOST, FOREIGN))
    logs = {name: found[name + '.log'].split() for name in ('shared', 'own', 'build')}
    assert logs == {'shared': [native, foreign], 'own': [foreign], 'build': [foreign]}, logs


def test_a_staged_step_of_the_build_platform_runs_once(world):
    registry = world.registry()
    base = push_base(registry)
    # The step is slow, so that it still runs when it is requested for the other targets.
    ours = world.project({'werf.yaml': werf(image('app', staged=True)), 'Dockerfile': f'''
FROM --platform=$BUILDPLATFORM {base} AS tool
RUN cat /proc/sys/kernel/random/uuid > /run-id && sleep 1
FROM {base}
COPY --from=tool /run-id /
'''})
    run = world.build(ours, '--platform=' + ','.join(MACHINE), f'--repo={registry.host}/shop')
    assert len({contents(added(registry, run, platform))['run-id'] for platform in MACHINE}) == 1, run


def test_shell_stages_name_the_images_architecture(world):
    need_qemu()
    need_own_tables()
    need('bash-static')
    registry = world.registry()
    ours = world.project({'werf.yaml': werf(f'''image: app
from: {push_base(registry)}
shell: {{install: ['echo $(uname -m) $HOSTTYPE $MACHTYPE $OSTYPE $(env | grep -c TYPE=) $LINENO > /seen']}}''')})
    run = world.build(ours, '--platform=' + ','.join(MACHINE), f'--repo={registry.host}/shop')
    assert {platform: contents(added(registry, run, platform))['seen'].decode() for platform in MACHINE} == {
        'linux/amd64': 'x86_64 x86_64 x86_64-pc-linux-gnu linux-gnu 0 3\n',
        'linux/arm64': 'aarch64 aarch64 aarch64-unknown-linux-gnu linux-gnu 0 3\n',
        'linux/arm/v7': 'armv7l arm arm-unknown-linux-gnueabihf linux-gnueabihf 0 3\n'}


def test_paths_of_the_host_are_mounted_whatever_their_mount_flags(world):
    """A user namespace cannot clear the flags of a mount that it is given."""
    need_qemu()
    need_own_tables()
    need('bash-static')
    registry, directory = world.registry(), world.path('restricted')
    os.mkdir(directory)
    subprocess.run(['mount', '-t', 'tmpfs', '-o', 'noexec,noatime', 'tmpfs', directory], check=True)
    base = push_base(registry, (FOREIGN,))
    for runtime in ('crun', 'runc'):
        ours = world.project({
            'werf-giterminism.yaml': 'giterminismConfigVersion: 1\nconfig: {stapel: {mount: {allowFromPaths: ["/**"]}}}\n',
            'werf.yaml': werf(f'''image: app
from: {base}
mount: [{{fromPath: {directory}, to: /host}}, {{from: tmp_dir, to: /scratch}}]
shell: {{install: ['uname -m > /scratch/machine', 'cp /scratch/machine /host/{runtime}']}}''')}, folder=runtime)
        world.build(ours, f'--platform={FOREIGN}', env={'WEFT_OCI_RUNTIME': need(runtime)})
        assert Path(directory, runtime).read_text().strip() == MACHINE[FOREIGN]


@long
def test_ansible_reads_the_packages_of_the_images_architecture(world):
    """The host's libapt reads a real package database; scripts stand in for the image's dpkg and apt-get."""
    need_qemu()
    need_own_tables()
    need_ansible('apt')
    architecture = FOREIGN.split('/')[1]
    base = base_image(FOREIGN)
    status = f'Package: greeting\nStatus: install ok installed\nArchitecture: {architecture}\nVersion: 1\n'
    offered = ''.join(f'Package: tool\nArchitecture: {name}\nVersion: {version}\nFilename: tool.deb\nSize: 1\n\n'
                      for name, version in ((architecture, 2), (HOST.split('/')[1], 3)))
    tools = HandMade([gzip.decompress(base.blobs[0]), tar([
        folder('etc/apt/apt.conf.d'), folder('var/cache/apt'),
        entry('var/lib/dpkg/status', status.encode()), entry('etc/apt/sources.list', b'deb [trusted=yes] file:/repo ./\n'),
        entry('var/lib/apt/lists/_repo_._Packages', offered.encode()), link('bin/apt-mark', 'apt-get'),
        *[entry(f'usr/share/dpkg/{name}', Path('/usr/share/dpkg', name).read_bytes()) for name in ('cputable', 'tupletable')],
        entry('bin/dpkg', f'#!/bin/sh\n[ "$1" != --print-architecture ] || echo {architecture}\n'.encode(), 0o755),
        entry('bin/apt-get', b'#!/bin/sh\necho "$@" >> /apt-get.log\n', 0o755)])])
    tools.config |= {key: base.config[key] for key in ('os', 'architecture')}
    registry = world.registry()
    ours = world.project({'werf.yaml': werf(f'''image: app
from: {push_index(registry, 'base', '1', [tools])}
ansible:
  install:
  - shell: uname -m > /machine
  - apt: {{name: [greeting, tool]}}''')})
    run = world.build(ours, f'--platform={FOREIGN}', f'--repo={registry.host}/shop')
    found = contents(added(registry, run, FOREIGN))
    assert found['machine'].decode().strip() == MACHINE[FOREIGN]
    assert re.findall(r' install (.*)', found['apt-get.log'].decode()) == ['tool=2'], found['apt-get.log']


@long
def test_debian_12s_kernel_emulates_through_the_hosts_table(world):
    need_qemu()
    machine = VirtualMachine(world)
    ours = world.project({'busybox': busybox_for(FOREIGN), 'werf.yaml': werf(image('app')), 'Dockerfile': '''FROM scratch
COPY --chmod=755 busybox /bin/busybox
RUN ["/bin/busybox", "--install", "-s", "/bin"]
RUN echo $(uname -m) > /machine
'''})
    shutil.copytree(ours.folder, machine.root + '/project')
    machine.copy(QEMU, QEMU)
    machine.copy('/usr/lib/binfmt.d/qemu-aarch64.conf', '/debian.conf')
    run = machine.run(f'''
        cd /project
        table=/proc/sys/fs/binfmt_misc
        show() {{ weft run app --platform={FOREIGN} --backend-network=none --backend-storage-path=/$1 -- cat /machine; }}
        if show none; then exit 1; fi
        insmod /modules/binfmt_misc.ko
        show unmounted
        mount -t binfmt_misc none $table
        show mounted
        grep flags $table/weft-aarch64
        echo -1 > $table/weft-aarch64
        sed 's|:/usr/libexec.*|:{QEMU}:|' /debian.conf > $table/register
        WEFT_OCI_RUNTIME=runc show not-preloaded
        find /not-preloaded -name 'qemu*' -o -name usr
        echo -1 > $table/qemu-aarch64
        sed 's|:/usr/libexec.*|:{QEMU}:OPF|' /debian.conf > $table/register
        rm {QEMU}
        show only-in-table
        ls $table | sort
    ''')
    assert run.code == 0, run
    assert run.output.split() == 'aarch64 aarch64 flags: POF aarch64 aarch64 qemu-aarch64 register status'.split(), run
    assert 'modprobe binfmt_misc' in run.errors and "as weft-aarch64 in the host's binfmt_misc table" in run.errors, run
