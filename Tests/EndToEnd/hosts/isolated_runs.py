"""cluster-config/dev/isolate, and the runners that use it: nothing outlives a run, and each limit stops it with its reason."""
import os
import pty
import shutil
import signal
import subprocess
import sys
from pathlib import Path

from mesh_world import Mesh
from run_limits import CGROUPS, cgroups_of, read
from services import wait_until
from support.programs import REPOSITORY
from tiers import quick
from traces import mounts, processes
from world import RUN_SECONDS_MAX, SHELL, busybox, finish, image, werf

ISOLATE = f'{REPOSITORY}/cluster-config/dev/isolate'
PF_FORKNOEXEC = 0x40
# The end-to-end runner with `build_for_ever` as its only test.
RUNNER = f'''import runpy
runner = runpy.run_path({REPOSITORY + '/Tests/EndToEnd/run'!r})
import tiers
from hosts import isolated_runs
tiers.discover = lambda: {{'for/ever': isolated_runs.build_for_ever}}
runner['main']()
'''


def build_for_ever(world):
    world.registry()
    mesh = Mesh(world, 'a')
    # A socket of a killed process keeps its namespace while it repeats its FIN: for 100 s, if the bridge went first.
    for host in ('a', 'me'):
        subprocess.run([*mesh.inside(host), 'sh', '-c', 'echo 1 > /proc/sys/net/ipv4/tcp_orphan_retries'], check=True)
    project = world.project({'busybox': busybox(), 'Dockerfile': SHELL + 'RUN sleep 4545\n', 'werf.yaml': werf(image('app'))})
    mesh.start_build(project, mesh=mesh.flags(work={'here': 'never'})).communicate()


def start(world, *command, **variables):
    os.makedirs(world.path('tmp'), exist_ok=True)
    return subprocess.Popen(
        command, env={'PATH': os.environ['PATH'], 'TMPDIR': world.path('tmp'), **variables}, text=True, process_group=0,
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)


def stat_fields(number):
    """From the state on; none for a process that has ended."""
    return read(f'/proc/{number}/stat').rpartition(')')[2].split()


def arguments(number):
    return read(f'/proc/{number}/cmdline').split('\0')[:-1]


def programs(family):
    """Process ID → arguments, without children between fork and exec, which show their parent's. The flag is read first."""
    return {child: arguments(child) for child in family
            if (fields := stat_fields(child)) and not int(fields[6]) & PF_FORKNOEXEC}


def descendants(process):
    """Process ID → arguments."""
    parents = {int(name): stat_fields(name)[1:2] for name in os.listdir('/proc') if name.isdigit()}
    family = [process.pid]
    for parent in family:
        family += [child for child in parents if parents[child] == [str(parent)]]
    return {child: arguments(child) for child in family[1:]}


def once_sleeping(process):
    """Its descendants and the ID of their `sleep 4545`."""
    def look():
        assert process.poll() is None, finish(process)
        found = descendants(process)
        return next(((found, child) for child in found if found[child] == ['sleep', '4545']), None)
    return wait_until(look, 'the run sleeps', RUN_SECONDS_MAX)


def assert_gone(family):
    wait_until(lambda: not any(words and arguments(child) == words
                               for child, words in family.items()), 'no process of the run is left', RUN_SECONDS_MAX)


def devices():
    return {line.partition(':')[0].strip() for line in read('/proc/self/net/dev').splitlines()[2:]}


@quick
def test_a_killed_runner_leaves_nothing(world):
    before = devices()
    runner = start(world, sys.executable, '-c', RUNNER, '--weft', world.program)
    family, step = once_sleeping(runner)
    [node] = [child for child, words in programs(family).items() if words[:2] == [world.program, 'node']]
    [registry] = [child for child, words in programs(family).items() if words and words[0].endswith('docker-registry')]
    # A veth pair goes when the namespace of either end does.
    for child in (node, registry, step):
        subprocess.run(f'ip link add probe{child} type veth peer name probe netns {child}'.split(), check=True)
    groups = [CGROUPS / tree / path for tree, path in cgroups_of(step).items()
              if path.parts[:1] == ('weft',) or '/weft.' in str(path)]
    assert any(group.exists() for group in groups) and processes(world.folder) and os.listdir(world.path('tmp'))

    runner.kill()
    finish(runner)
    assert_gone(family)
    assert not processes(world.folder) and not mounts(world.folder)
    wait_until(lambda: devices() == before, 'no network device of the run is left', RUN_SECONDS_MAX)
    assert not [group for group in groups if group.exists()]
    assert not os.listdir(world.path('tmp'))


def test_nested_runs_end_with_a_killed_process_group(world):
    kept = Path(world.path('kept/file'))
    kept.parent.mkdir()
    kept.touch()
    before = devices()
    script = f'cd $TMPDIR; mkdir m; mount --bind {kept.parent} m; ip link add made type bridge; setsid sleep 4545'
    process = start(world, ISOLATE, ISOLATE, '--own-network', '--scratch', 'sh', '-ec', script)
    family, _ = once_sleeping(process)
    assert devices() == before and not mounts(world.folder)
    os.killpg(process.pid, signal.SIGKILL)
    finish(process)
    assert_gone(family)
    assert not os.listdir(world.path('tmp')) and kept.exists()


def test_the_exit_code_is_that_of_the_command_and_its_daemons_end(world):
    # `finish` waits for every process that has the output open.
    for script, code in (('setsid sleep 4545 & exit 3', 3), ('kill -PIPE $$', 141), ('true', 0)):
        run = finish(start(world, ISOLATE, 'sh', '-c', script))
        assert (run.code, run.all) == (code, ''), run
    run = finish(start(world, ISOLATE, 'no-such-program'))
    assert run.code == 127 and 'cannot run no-such-program' in run.errors, run


def test_a_signal_and_ctrl_c_reach_the_command(world):
    command = [ISOLATE, 'sh', '-c', 'trap "echo tidied; exit" TERM INT; sleep 4545 & wait']
    process = start(world, *command)
    once_sleeping(process)
    process.terminate()
    run = finish(process)
    assert (run.code, run.output) == (-signal.SIGTERM, 'tidied\n'), run

    keyboard, terminal = pty.openpty()
    process = subprocess.Popen(['setsid', '--ctty', *command], stdin=terminal, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                               text=True)
    once_sleeping(process)
    os.write(keyboard, b'\x03')
    run = finish(process)
    assert (run.code, run.output) == (-signal.SIGINT, 'tidied\n'), run


def test_each_limit_stops_a_run_and_is_named(world):
    def stops(reason, *words, **variables):
        run = finish(start(world, ISOLATE, *words, **variables))
        assert run.code == 124 and reason in run.errors, run

    stops('the time limit of 0.01 minutes has passed', '--minutes=0.01', 'sleep', '4545')
    stops('the time limit of 0.02 minutes has passed', 'sleep', '4545', WEFT_TEST_MINUTES='0.02')
    stops('its limit is 100 MB', '--memory-mb=100', sys.executable, '-c', 'import time; b = b"x" * 2**27; time.sleep(4545)')
    stops('MB of memory left', 'sleep', '4545', WEFT_TEST_FREE_MEMORY_MB=str(10**9))
    subprocess.run(['mount', '-t', 'tmpfs', '-o', 'size=20m', 'tmpfs', world.path('tmp')], check=True)
    stops('MB of disk space left', '--scratch', 'sh', '-c', 'head -c 19M /dev/zero >$TMPDIR/ballast; sleep 4545')
    assert not os.listdir(world.path('tmp'))


def test_a_user_other_than_root_is_isolated_too(world):
    os.chmod(world.folder, 0o755)
    copy = shutil.copytree(f'{REPOSITORY}/cluster-config/dev', world.path('copy'))
    run = finish(start(world, 'setpriv', '--reuid=65534', '--regid=65534', '--clear-groups', f'{copy}/isolate', '--own-network',
                       'sh', '-c', 'echo $PPID $(id -u)', PATH='/usr/bin:/bin'))
    assert (run.code, run.output) == (0, '1 65534\n'), run


def test_without_namespaces_a_run_starts_only_on_request(world):
    command = [ISOLATE, 'sh', '-c', 'echo $PPID']
    unprivileged = ['setpriv', '--bounding-set=-sys_admin', '--inh-caps=-sys_admin', *command]
    run = finish(start(world, *unprivileged))
    assert run.code == 125 and not run.output and 'cannot isolate this run' in run.errors, run
    assert finish(start(world, *unprivileged, WEFT_TEST_ISOLATION='off')).output == f'{os.getpid()}\n'
    assert finish(start(world, *command, WEFT_TEST_ISOLATION='off')).output == '1\n'
