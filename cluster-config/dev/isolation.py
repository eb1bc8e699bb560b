"""Keeps a test run or a benchmark from harming its host: namespaces of its own, and the limits of run_limits.py.

A run has three processes. The caller stays outside, passes signals on, and exits with the run's code. Its child is process 1 of
a new PID namespace: it checks the limits, and ends the run when the caller is gone. That one's child does the work. If process 1
itself is killed, the kernel kills the rest, and mounts and network devices go with their namespaces.
"""
import contextlib
import ctypes
import fcntl
import os
import select
import signal
import socket
import struct
import sys
import tempfile
import time
import traceback
from pathlib import Path
from typing import NoReturn

import run_cleanup
from run_limits import Limits

# Exit codes, as those of timeout(1).
STOPPED, NOT_STARTED = 124, 125
POLL_SECONDS = 0.1
# Between a signal and SIGKILL.
GRACE_SECONDS = 15
# Above the host's own processes, and below the 1000 of weft's steps.
OOM_SCORE = 500
# Sockets of the host's daemons, and state with process IDs that mean nothing in another PID namespace.
PRIVATE_DIRECTORIES = ('/run/weft', '/run/netns', '/run/docker', '/run/containerd', '/run/containers', '/run/buildkit')

CLONE_NEWNS, CLONE_NEWUSER, CLONE_NEWPID, CLONE_NEWNET = 0x20000, 0x10000000, 0x20000000, 0x40000000
MS_NOSUID_NODEV_NOEXEC, MS_REC, MS_SLAVE = 0xE, 0x4000, 0x80000
SIOCSIFFLAGS, IFF_UP, SI_KERNEL, CAP_SYS_ADMIN = 0x8914, 1, 0x80, 21
LIBC = ctypes.CDLL(None, use_errno=True)


def enter(minutes: float, *, own_network: bool = False, scratch: bool = False, memory_mb: int | None = None,
          hint: str = '') -> None:
    """Returns in a forked process inside the namespaces. Call it while there is no other thread or child. Calls nest.

    own_network: only a loopback device. For every run that starts a daemon.
    scratch: a new TMPDIR and /dev/shm that are removed with the run. Not for SwiftPM, whose lock of .build is in TMPDIR.
    memory_mb: a limit for all processes together; the run ends with a line about its time and peak memory.
    hint: how to raise the limits on time and memory.
    """
    if os.environ.get('WEFT_TEST_ISOLATION') == 'off' and not _is_privileged():
        return
    limits = Limits(minutes, memory_mb, hint)
    sys.stdout.flush()
    sys.stderr.flush()
    stops = {stop for stop in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP) if signal.getsignal(stop) != signal.SIG_IGN}
    mask = signal.pthread_sigmask(signal.SIG_BLOCK, {*stops, signal.SIGCHLD})
    try:
        _unshare_processes()
        from_caller, to_init = os.pipe()
        if init := os.fork():
            _wait(init, to_init, stops)
        os.close(to_init)
        _prepare_namespaces(own_network)
        directory = _make_scratch() if scratch else None
        if worker := os.fork():
            _supervise(worker, from_caller, limits, directory)
        os.close(from_caller)
        # Process 1 sees none of the run's mounts, so that removing the scratch directory follows no bind mount.
        _check(LIBC.unshare(CLONE_NEWNS), 'unshare')
        score = Path('/proc/self/oom_score_adj')
        score.write_text(str(max(OOM_SCORE, int(score.read_text()))))
    except OSError as error:
        _say(f'cannot isolate this run: {error}. Run it as root, and in a container with --privileged. Without those '
             'privileges, WEFT_TEST_ISOLATION=off runs it with no namespaces and no limits.')
        os._exit(NOT_STARTED)
    if directory:
        os.environ['TMPDIR'] = tempfile.tempdir = directory
    signal.pthread_sigmask(signal.SIG_SETMASK, mask)


def _say(text: str) -> None:
    # The reader may have died with the caller.
    with contextlib.suppress(OSError):
        os.write(2, f'isolate: {text}\n'.encode())


def _check(result: int, call: str) -> None:
    if result:
        raise OSError(f'{call}: {os.strerror(ctypes.get_errno())}')


def _mount(kind: str, target: str, flags: int = 0, options: str = '') -> None:
    _check(LIBC.mount(kind.encode(), target.encode(), kind.encode(), ctypes.c_ulong(flags), options.encode()), f'mount {target}')


def _is_privileged() -> bool:
    capabilities = Path('/proc/self/status').read_text().partition('CapEff:')[2].split()[0]
    return bool(int(capabilities, 16) >> CAP_SYS_ADMIN & 1)


def _unshare_processes() -> None:
    """The next child is process 1. A user other than root keeps their own IDs, in a user namespace."""
    user, group = os.geteuid(), os.getegid()
    _check(LIBC.unshare(CLONE_NEWPID | (CLONE_NEWUSER if user else 0)), 'unshare')
    if user:
        for name, text in (('setgroups', 'deny'), ('uid_map', f'{user} {user} 1'), ('gid_map', f'{group} {group} 1')):
            Path('/proc/self', name).write_text(text)


def _prepare_namespaces(own_network: bool) -> None:
    _check(LIBC.unshare(CLONE_NEWNS | (CLONE_NEWNET if own_network else 0)), 'unshare')
    _mount('none', '/', MS_REC | MS_SLAVE)
    _mount('proc', '/proc', MS_NOSUID_NODEV_NOEXEC)
    if os.geteuid() == 0:
        for path in PRIVATE_DIRECTORIES:
            os.makedirs(path, exist_ok=True)
            _mount('tmpfs', path, options='mode=711,size=256m')
    if own_network:
        with socket.socket() as handle:
            fcntl.ioctl(handle, SIOCSIFFLAGS, struct.pack('16sH22x', b'lo', IFF_UP))


def _make_scratch() -> str:
    # Short, because the path of a socket has at most 107 bytes; open as /tmp is, because tests also act as other users.
    directory = tempfile.mkdtemp(prefix='weft')
    os.chmod(directory, 0o1777)
    if not any(Path(path).resolve().is_relative_to('/dev/shm') for path in (directory, __file__)):
        _mount('tmpfs', '/dev/shm', options='mode=1777')
    return directory


def _exit_code(status: int) -> int:
    code = os.waitstatus_to_exitcode(status)
    return code if code >= 0 else 128 - code


def _wait(init: int, to_init: int, stops: set[signal.Signals]) -> NoReturn:
    """The caller. It sends process 1 a byte for each signal: its number, or 0 if the terminal gave it to the worker too."""
    received = 0
    while not (ended := os.waitpid(init, os.WNOHANG))[0]:
        event = signal.sigwaitinfo({*stops, signal.SIGCHLD})
        if event.si_signo != signal.SIGCHLD:
            received = event.si_signo
            os.write(to_init, bytes([0 if event.si_code == SI_KERNEL else received]))
    if received:
        # A shell ends its script only if the command died of the signal.
        signal.signal(received, signal.SIG_DFL)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, stops)
        signal.raise_signal(received)
    os._exit(_exit_code(ended[1]))


def _supervise(worker: int, from_caller: int, limits: Limits, scratch: str | None) -> NoReturn:
    """Process 1. It never returns into the caller's code."""
    code = NOT_STARTED
    try:
        run_cleanup.become_supervisor()
        result, reason = _watch(worker, from_caller, limits)
        run_cleanup.end_run(scratch)
        if text := f'stopped, because {reason}' if reason else limits.usage():
            _say(text)
        code = STOPPED if reason else result
    except BaseException:
        traceback.print_exc()
    finally:
        os._exit(code)


def _watch(worker: int, from_caller: int, limits: Limits) -> tuple[int, str]:
    """The worker's exit code, and the limit that ended the run, if one did."""
    # Orphans are reaped at once: tests wait for processes to be gone.
    child_ended, wakeup = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
    signal.set_wakeup_fd(wakeup, warn_on_full_buffer=False)
    signal.signal(signal.SIGCHLD, lambda *_: None)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGCHLD})
    kill_at, timeout = float('inf'), ''
    while time.monotonic() < kill_at:
        if (status := run_cleanup.reap().get(worker)) is not None:
            return _exit_code(status), timeout
        if shortage := limits.shortage():
            return STOPPED, shortage
        ready, stops = select.select([from_caller, child_ended], [], [], POLL_SECONDS)[0], b''
        if child_ended in ready:
            os.read(child_ended, 4096)
        if from_caller in ready and not (stops := os.read(from_caller, 16)):
            break
        if not timeout and (timeout := limits.timeout()):
            stops = bytes([signal.SIGTERM])
        for stop in stops:
            os.kill(worker, stop)
            kill_at = min(kill_at, time.monotonic() + GRACE_SECONDS)
    return 128 + signal.SIGKILL, timeout
