"""What process 1 of an isolated run removes at its end: processes, and the cgroups and files that no namespace takes along."""
import contextlib
import os
import signal
import subprocess
import time
from pathlib import Path

from run_limits import CGROUPS, cgroups_of, processes, read

SUPERVISOR = 'weft-isolate'
# For a nested run to remove its files. After that the kernel kills what is left.
END_SECONDS_MAX = 60


def become_supervisor() -> None:
    """Survives a SIGKILL to the caller's process group, and the end of an enclosing run, for as long as it cleans up."""
    os.setsid()
    Path('/proc/self/comm').write_text(SUPERVISOR)


def reap() -> dict[int, int]:
    """The wait status of each child that has ended."""
    statuses = {}
    with contextlib.suppress(ChildProcessError):
        while (ended := os.waitpid(-1, os.WNOHANG))[0]:
            statuses[ended[0]] = ended[1]
    return statuses


def end_run(scratch: str | None) -> None:
    for group in sorted(_kill_all(), reverse=True):
        with contextlib.suppress(OSError):
            group.rmdir()
    if scratch:
        subprocess.run(['rm', '-rf', '--one-file-system', scratch], check=False)


def _kill_all() -> set[Path]:
    """Returns the cgroups of the steps that were running."""
    if os.getpid() != 1:
        raise RuntimeError('only process 1 of an isolated run may kill all that it sees')
    groups: set[Path] = set()
    deadline = time.monotonic() + END_SECONDS_MAX
    while (left := processes()) and time.monotonic() < deadline:
        groups.update(group for process in left for group in _step_groups(process))
        for process in left:
            with contextlib.suppress(ProcessLookupError):
                # The supervisor of a nested run, with its `rm`, ends by itself once its caller is dead.
                if read(f'/proc/{os.getsid(process)}/comm').strip() != SUPERVISOR:
                    os.kill(process, signal.SIGKILL)
        time.sleep(0.01)
        reap()
    return groups


def _step_groups(process: int) -> list[Path]:
    """The process's cgroups that weft created: those below /weft, and from a `weft.*` on."""
    return [CGROUPS.joinpath(tree, *path.parts[:end]) for tree, path in cgroups_of(process).items()
            for end in range(2, len(path.parts) + 1)
            if path.parts[0] == 'weft' or any(part.startswith('weft.') for part in path.parts[:end])]
