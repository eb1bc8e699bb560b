"""Kernels older than the host's: Debian 12's own under QEMU, and others imitated by a seccomp filter."""
import os
import re
import shlex
import shutil
import sys

from images import HandMade, entry, shell_layer, tar
from mesh_world import CLIENT, Mesh, built_by
from support.virtual_machine import VirtualMachine
from tiers import long, quick, slow
from traces import assert_clean
from world import RUN_SECONDS_MAX, SHELL, busybox, image, werf

# The same on every architecture.
CALLS = {'fsopen': 430, 'close_range': 436, 'openat2': 437, 'mount_setattr': 442}
# Linux 5.10 ends with process_madvise(2), 440. From 512 on, the numbers are those of x32.
CALLS_AFTER_5_10 = range(441, 512)
# Arguments: numbers of system calls, and a command for which these fail with ENOSYS. As before Linux 5.11, close_range(2)
# also answers EINVAL to CLOSE_RANGE_CLOEXEC.
FILTER = '''
import ctypes, errno, os, sys
class Instruction(ctypes.Structure):
    _fields_ = [('code', ctypes.c_uint16), ('yes', ctypes.c_uint8), ('no', ctypes.c_uint8), ('operand', ctypes.c_uint32)]
class Program(ctypes.Structure):
    _fields_ = [('count', ctypes.c_ushort), ('instructions', ctypes.POINTER(Instruction))]
LOAD_NUMBER, JUMP_IF_EQUAL, RETURN, ALLOW, FAIL, PR_SET_SECCOMP, MODE_FILTER = 0x20, 0x15, 6, 0x7fff << 16, 5 << 16, 22, 2
JUMP_IF_SET, THIRD_ARGUMENT, CLOSE_RANGE, CLOEXEC = 0x45, 32, 436, 4
numbers = [int(word) for word in sys.argv[1].split(',')]
code = [(LOAD_NUMBER, 0, 0, 0), *[(JUMP_IF_EQUAL, len(numbers) - at + 4, 0, number) for at, number in enumerate(numbers)],
        (JUMP_IF_EQUAL, 0, 3, CLOSE_RANGE), (LOAD_NUMBER, 0, 0, THIRD_ARGUMENT), (JUMP_IF_SET, 0, 1, CLOEXEC),
        (RETURN, 0, 0, FAIL | errno.EINVAL),
        (RETURN, 0, 0, ALLOW), (RETURN, 0, 0, FAIL | errno.ENOSYS)]
program = Program(len(code), (Instruction * len(code))(*code))
if ctypes.CDLL(None).prctl(PR_SET_SECCOMP, ctypes.c_ulong(MODE_FILTER), ctypes.byref(program)):
    sys.exit('cannot install a seccomp filter')
os.execvp(sys.argv[2], sys.argv[2:])
'''
# With all that means something in mount options. The paths of its layers exceed the 255 bytes that fsconfig(2) takes.
AWKWARD = 'job:12,a\\b c/' + 'x' * 165 + '/store'
DOCKER_LAYERS_MAX = 127
# Each kind of step and mount. 10 layers.
ORDINARY = '''FROM scratch AS shell
COPY --chmod=755 busybox /bin/busybox
RUN ["/bin/busybox", "--install", "-s", "/bin"]
FROM shell AS tools
RUN mkdir /tools && echo tool > /tools/name
FROM shell
WORKDIR /app
RUN mkdir -p old/deep && touch old/deep/file gone && echo moved > a && ln a linked
RUN rm -r old gone && mkdir old && mv a b && chown 12:34 b
COPY --from=tools /tools/name copied
RUN --mount=type=cache,target=/cache --mount=type=tmpfs,target=/scratch echo cached > /cache/word && touch /scratch/file /kept
RUN --mount=type=cache,target=/cache,ro --mount=target=/context --network=none \\
    ! touch /cache/new 2>/dev/null && ! touch /context/new 2>/dev/null && cat /cache/word /context/word > mounted
RUN --mount=from=tools,source=/tools,target=/tools,rw echo changed >> /tools/name && cat /tools/name > bound
RUN --mount=from=tools,target=/root-of-tools cat /root-of-tools/tools/name >> bound
'''
ORDINARY_LAYERS = 10
LOOK = 'ls . old; stat -c %u:%g b; cat b copied mounted bound'
SEEN = '.: b bound copied linked mounted old old: 12:34 moved tool cached word tool changed tool'.split()


def without(*calls):
    """Begins a command line."""
    return [sys.executable, '-c', FILTER, ','.join(str(CALLS[call]) for call in calls)]


def ordinary_project(world, more=''):
    return world.project({'busybox': busybox(), 'word': 'word\n', 'Dockerfile': ORDINARY + more, 'werf.yaml': werf(image('app'))})


def deep_project(world):
    """A project whose image has as many layers as Docker allows, a command to run in it, and the words that it prints."""
    copies = DOCKER_LAYERS_MAX - ORDINARY_LAYERS - 1
    more = ''.join(f'COPY word /copies/{n}\n' for n in range(copies)) + 'RUN ls /copies | wc -l > /count\n'
    count = '; grep -o "lowerdir=[^,]*" /proc/mounts | tr : "\\n" | wc -l'
    return ordinary_project(world, more), LOOK + ' /count' + count, [*SEEN, str(copies), str(DOCKER_LAYERS_MAX)]


@long
def test_debian_12s_kernel_builds_as_many_layers_as_docker(world):
    machine = VirtualMachine(world)
    project, look, seen = deep_project(world)
    shutil.copytree(project.folder, machine.root + '/project')
    machine.write('/node.yaml', f'name: a\nstore: /{AWKWARD}\n')
    run = machine.run(f'''
        cd /project
        uname -r | cut -d. -f1,2
        store={shlex.quote('--backend-storage-path=/' + AWKWARD)}
        weft build "$store" >&2
        WEFT_OCI_RUNTIME=runc weft run app "$store" --log-quiet -- sh -c '{look}'
        weft node --config /node.yaml --check >&2
        mkdir /lower /upper /work /container
        mount -t overlay overlay -o lowerdir=/lower,upperdir=/upper,workdir=/work /container
        ! weft build --backend-storage-path=/container/store >&2
    ''')
    assert run.code == 0 and run.output.split() == ['6.1', *seen], run
    assert 'stages run in user namespaces' in run.errors and 'is on overlayfs' in run.errors, run
    assert 'WARNING' not in run.errors, run
    # Levels up to 4 are warnings and errors.
    assert not [line for line in run.kernel_log if re.match('<[0-4]>|.*overlay', line)], run.kernel_log


@quick
def test_as_many_layers_as_docker_without_the_new_mount_api(world):
    world.prefix, world.store = without('fsopen'), world.path(AWKWARD)
    project, look, seen = deep_project(world)
    run = world.weft(project, 'run', 'app', '--', 'sh', '-c', look, timeout=600)
    assert run.output.split() == seen, run


def test_builds_do_without_mount_setattr_and_close_range(world):
    world.prefix = without('mount_setattr', 'close_range')
    project = ordinary_project(world)
    assert world.weft(project, 'run', 'app', '--', 'sh', '-c', LOOK).output.split() == SEEN
    assert_clean(world)


def test_a_node_with_user_namespaces_names_mount_setattr(world):
    mesh = Mesh(world, 'a', start=False)
    inside = mesh.inside
    mesh.inside = lambda name: inside(name) + without('mount_setattr')
    mesh['a'].start(waits=False)
    assert mesh['a'].process.wait(120) == 1
    for text in ('mount_setattr', 'Linux 5.19', 'users: auto'):
        assert text in mesh['a'].log, mesh['a'].log


@slow
def test_a_voter_builds_and_keeps_the_ledger_with_the_calls_of_linux_5_10(world):
    mesh = Mesh(world, 'a', start=False, voters='a', classes=[{'name': 'default', 'users': 'auto', 'publish': ['**']}])
    repo, inside = f'{mesh.registry().host}/shop', mesh.inside
    mesh.inside = lambda name: [*inside(name), sys.executable, '-c', FILTER, ','.join(map(str, CALLS_AFTER_5_10))]
    world.prefix = mesh.inside(CLIENT)
    mesh.start()
    made = mesh.weft('mesh', 'ledger', 'init', timeout=RUN_SECONDS_MAX)
    assert made.code == 0, f'{made}\n{mesh["a"].log[-2000:]}'
    run = mesh.build(ordinary_project(world), f'--repo={repo}', '--insecure-registry', mesh=mesh.flags(work={'here': 'never'}))
    assert set(built_by(run)) == {'a'}, run
    assert repo in mesh.weft('mesh', 'ledger', 'show').output


@slow
def test_without_openat2_only_cache_hits_work(world):
    registry = world.registry()
    base = HandMade([shell_layer(busybox()), tar([entry('deep/file', b'x')])]).push(registry, 'base', '1')
    project = world.project({
        '.gitignore': 'added\n', 'added/deep/file': 'x', 'Dockerfile': SHELL + 'COPY added /added\n', 'busybox': busybox(),
        'Dockerfile.base': f'FROM {base}\n',
        'werf.yaml': werf(image('app', contextAddFiles=['added/deep']), image('base', 'Dockerfile.base')),
        'werf-giterminism.yaml': 'giterminismConfigVersion: 1\nconfig: {dockerfile: {allowContextAddFiles: [added/deep]}}\n'})
    says = ('openat2', 'Linux 5.6')
    world.prefix = without('openat2')
    for name in ('app', 'base'):
        world.fails(project, 'build', name, says=says)
    assert not os.listdir(world.store + '/steps')
    world.prefix = []
    built = world.build(project)
    world.prefix = without('openat2')
    reused = world.build(project)
    assert [row['DockerTag'] for row in reused.report['Images'].values()] == [
        row['DockerTag'] for row in built.report['Images'].values()]
    world.fails(project, 'run', 'app', '--', 'true', says=says)
    assert_clean(world)
