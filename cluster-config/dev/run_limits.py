"""The limits of an isolated run: its time, its memory, and the memory and disk space that it must leave to the host."""
import os
import re
import shutil
import sys
import tempfile
import time
from pathlib import Path

MB = 1_000_000
CGROUPS = Path('/sys/fs/cgroup')
# What stays free: a tenth of the memory or of the file system, and at most this.
RESERVE_MB = 1500
# Reading every process costs milliseconds, which a benchmark would notice at a higher rate.
USAGE_SECONDS = 1


def read(path: str | Path) -> str:
    """A file of the kernel; empty if its process or cgroup is gone."""
    try:
        return Path(path).read_text(errors='replace')
    except OSError:
        return ''


def processes() -> list[int]:
    """All of this PID namespace but process 1."""
    return [int(name) for name in os.listdir('/proc') if name.isdigit() and name != '1']


def cgroups_of(process: int | str) -> dict[str, Path]:
    """The directory of each tree in /sys/fs/cgroup, and the process's path in it."""
    unified = 'unified' if (CGROUPS / 'unified/cgroup.controllers').exists() else ''
    lines = [line.split(':', 2) for line in read(f'/proc/{process}/cgroup').splitlines()]
    return {tree or unified: Path(path.lstrip('/')) for _, tree, path in lines}


def _sum(path: str | Path, keys: str) -> int:
    return sum(map(int, re.findall(rf'^(?:{keys}):?\s+(\d+)', read(path), re.MULTILINE)))


def _setting(variable: str) -> float | None:
    text = os.environ.get(variable)
    if text and not re.fullmatch(r'\d+(\.\d+)?', text):
        sys.exit(f'{variable}={text}: must be a number such as 90')
    return float(text) if text else None


def _cgroup_limits() -> dict[Path, int]:
    """The memory limits of this process's cgroup and of those above it: /proc/meminfo does not show a container's."""
    groups = cgroups_of('self')
    tree, file = ('memory', 'memory.limit_in_bytes') if 'memory' in groups else ('', 'memory.max')
    own = groups.get(tree, Path())
    texts = {CGROUPS / tree / path: read(CGROUPS / tree / path / file).strip() for path in (own, *own.parents)}
    return {group: int(text) for group, text in texts.items() if text.isdigit()}


class Limits:
    def __init__(self, minutes: float, memory_mb: int | None, hint: str) -> None:
        self._minutes = _setting('WEFT_TEST_MINUTES') or minutes
        self._memory_mb, self._hint = memory_mb, hint
        self._memory_reserve = _setting('WEFT_TEST_FREE_MEMORY_MB')
        self._disk_reserve = _setting('WEFT_TEST_FREE_DISK_MB')
        self._total = _sum('/proc/meminfo', 'MemTotal') * 1024
        self._cgroups = {group: limit for group, limit in _cgroup_limits().items() if limit < self._total}
        self._disks = (tempfile.gettempdir(), str(Path(__file__).resolve().parents[2]))
        self._started = self._sampled = time.monotonic()
        self._peak = 0

    def timeout(self) -> str:
        """Why the run must end, or ''."""
        if time.monotonic() - self._started < self._minutes * 60:
            return ''
        return f'the time limit of {self._minutes:g} minutes has passed. {self._hint or "WEFT_TEST_MINUTES sets another."}'

    def shortage(self) -> str:
        """Why the run must be killed at once, or ''."""
        return self._host_memory() or self._disk() or self._own_memory()

    def usage(self) -> str:
        """Time and peak memory of a run that has a memory limit and lasted until the first sample; else ''."""
        return f'{time.monotonic() - self._started:.0f} s, peak memory {self._peak // MB} MB' if self._peak else ''

    @staticmethod
    def _is_short(free: int, total: int, reserve_mb: float | None) -> bool:
        return free < (min(RESERVE_MB * MB, total / 10) if reserve_mb is None else reserve_mb * MB)

    def _host_memory(self) -> str:
        pools = [('the host', _sum('/proc/meminfo', 'MemAvailable') * 1024, self._total)]
        for group, limit in self._cgroups.items():
            # Without the page cache, which the kernel reclaims. The first keys are those of cgroup v1.
            used = _sum(group / 'memory.stat', 'total_rss|total_shmem') or _sum(group / 'memory.stat', 'anon|shmem')
            pools.append((str(group), limit - used, limit))
        for name, free, total in pools:
            if self._is_short(free, total, self._memory_reserve):
                return (f'{name} has only {free // MB} MB of memory left. Run fewer jobs at a time, or set the reserve '
                        'with WEFT_TEST_FREE_MEMORY_MB.')
        return ''

    def _disk(self) -> str:
        for path in self._disks:
            total, _, free = shutil.disk_usage(path)
            if self._is_short(free, total, self._disk_reserve):
                return (f'{path} has only {free // MB} MB of disk space left. Free some, or set the reserve with '
                        'WEFT_TEST_FREE_DISK_MB.')
        return ''

    def _own_memory(self) -> str:
        if self._memory_mb is None or time.monotonic() - self._sampled < USAGE_SECONDS:
            return ''
        self._sampled = time.monotonic()
        used = sum(_sum(f'/proc/{process}/status', 'RssAnon|RssShmem|VmSwap') for process in processes()) * 1024
        self._peak = max(self._peak, used)
        if used <= self._memory_mb * MB:
            return ''
        return f'the run holds {used // MB} MB of memory, and its limit is {self._memory_mb} MB. {self._hint}'.rstrip()
