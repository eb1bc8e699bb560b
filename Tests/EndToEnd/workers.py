"""Runs end-to-end tests several at a time, each in a process with a mount and a network namespace of its own.

So tests share no port, none sees the mounts of another in its processes, and none can reach an address that it does not serve.
"""
import collections
import ctypes
import multiprocessing
import multiprocessing.connection
import os
import signal
import subprocess
import sys
import time
import traceback

from services import Deadline
from world import Missing, Skipped, World, need

CLONE_NEWNS, CLONE_NEWNET, PR_SET_PDEATHSIG = 0x20000, 0x40000000, 1
# For a test that blocks where it has no deadline of its own. The longest takes ten minutes.
TEST_SECONDS_MAX = 1500
HOST_REGISTRY_CONFIG = ('/etc/docker', '/etc/containers/registries.conf', '/etc/containers/registries.conf.d', '/run/containers')
# Each test has its own /run/containers. podman refuses more than 50 characters, which a path below TMPDIR can have.
PODMAN_RUNROOT = '/run/containers/storage'

# `result` is passed, failed, skipped, or timeout; `retried` is the reason of a first try that timed out.
# `cpu_seconds` counts the test's process and those that it waited for.
Outcome = collections.namedtuple('Outcome', 'result reason seconds cpu_seconds retried', defaults=(0.0, 0.0, ''))


def unshare(namespace):
    if ctypes.CDLL(None, use_errno=True).unshare(namespace):
        raise Missing(f'namespaces are not allowed here: {os.strerror(ctypes.get_errno())}')


def leave_host_network():
    unshare(CLONE_NEWNET)
    subprocess.run([need('ip'), 'link', 'set', 'lo', 'up'], check=True)


def isolate(has_host_network):
    unshare(CLONE_NEWNS)
    os.makedirs('/run/netns', exist_ok=True)
    # Private first, so that nothing reaches the host; then shared as under systemd, so that a mount that weft leaks is seen.
    commands = [['mount', '--make-rprivate', '/'], ['mount', '--make-rshared', '/'],
                ['mount', '-t', 'tmpfs', 'tmpfs', '/run/netns']]
    # The host's own mirrors, logins and CAs for registries.
    for path in HOST_REGISTRY_CONFIG:
        if os.path.exists(path):
            source = ['-t', 'tmpfs', 'tmpfs'] if os.path.isdir(path) else ['--bind', '/dev/null']
            commands.append(['mount', *source, path])
    if not has_host_network:
        leave_host_network()
    for command in commands:
        subprocess.run(command, check=True)


def described(error):
    """The error with the lines that led to it, the innermost first."""
    frames = traceback.extract_tb(error.__traceback__)[-4:]
    lines = ' <- '.join(f'{os.path.basename(frame.filename)}:{frame.lineno}' for frame in reversed(frames))
    return f'{lines}: {type(error).__name__} {error}'


def judge(test, world):
    try:
        isolate(getattr(test, 'has_host_network', False))
        test(world)
        outcome = Outcome('passed', '')
    except Missing as error:
        outcome = Outcome('failed' if os.environ.get('CI') == 'true' else 'skipped', str(error))
    except Skipped as error:
        outcome = Outcome('skipped', str(error))
    except (Deadline, subprocess.TimeoutExpired) as error:
        outcome = Outcome('timeout', described(error))
    except Exception as error:
        outcome = Outcome('failed', described(error))
    # A test that waits for a crashed node times out, and a mesh may finish a build without it: both are failures.
    if crashes := world.crashes():
        return Outcome('failed', '\n'.join([*crashes, outcome.reason]))
    return outcome


def time_out(*_):
    raise Deadline(f'the test did not end within {TEST_SECONDS_MAX} s')


def end(*_):
    """Unwinds, so that the test's processes and directory go."""
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    sys.exit(1)


def work(title, test, options, pipe):
    os.setpgid(0, 0)
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGTERM)
    # A background job of a shell ignores SIGINT, and weft would inherit that.
    for number, handler in ((signal.SIGINT, signal.SIG_DFL), (signal.SIGTERM, end), (signal.SIGALRM, time_out)):
        signal.signal(number, handler)
    world, started, keeps = World(options.weft, f'{options.seed}/{title}'), time.monotonic(), options.keep
    signal.alarm(TEST_SECONDS_MAX)
    try:
        outcome = judge(test, world)
        keeps = keeps or (options.keep_failed and outcome.result in ('failed', 'timeout'))
    finally:
        signal.alarm(0)
        world.close(keeps=keeps)
    reason = outcome.reason + (f'\nkept: {world.folder}' if keeps else '')
    pipe.send(Outcome(outcome.result, reason, time.monotonic() - started, sum(os.times()[:4])))


class Worker:
    """One try of one test."""

    def __init__(self, title, test, options, retried):
        self.title, self.retried = title, retried
        self.pipe, other_end = multiprocessing.Pipe(duplex=False)
        self.process = multiprocessing.get_context('fork').Process(target=work, args=(title, test, options, other_end))
        self.process.start()
        other_end.close()

    def finish(self):
        """Waits for the outcome, and kills what the test left running."""
        try:
            outcome = self.pipe.recv()
        except EOFError:
            outcome = None
        self.process.join()
        self.pipe.close()
        try:
            os.killpg(self.process.pid, signal.SIGKILL)
        except ProcessLookupError:
            pass
        outcome = outcome or Outcome('failed', f'the process of the test ended with {self.process.exitcode}')
        return outcome._replace(retried=self.retried)


def run(tests, options):
    """Yields each title with its outcome as tests end. Only a timeout is tried again, and only once."""
    waiting, running = collections.deque((title, '') for title in tests), {}
    try:
        while waiting or running:
            while waiting and len(running) < options.jobs:
                title, retried = waiting.popleft()
                worker = Worker(title, tests[title], options, retried)
                running[worker.pipe] = worker
            for pipe in multiprocessing.connection.wait(running):
                worker = running.pop(pipe)
                outcome = worker.finish()
                if outcome.result != 'timeout':
                    yield worker.title, outcome
                elif worker.retried:
                    yield worker.title, outcome._replace(result='failed')
                else:
                    waiting.appendleft((worker.title, outcome.reason))
    finally:
        for worker in running.values():
            worker.process.terminate()
        for worker in running.values():
            worker.finish()
