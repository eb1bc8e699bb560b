"""Runs benchmarks and the conformance references in cluster-config/dev/isolation.py, and gives them the flag --large.

    parser.add_argument('--images', type=int, default=bounds.Sized(30, 300))
    options = bounds.parse(parser)
    bounds.enter_setup()    # only to compile or download something
    bounds.enter(options)

Both `enter` functions fork, so no thread or child process may exist when they are called.
"""
import argparse
import os
import pathlib
import sys
import tempfile
from dataclasses import dataclass

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / 'cluster-config/dev'))
import isolation  # noqa: E402

MINUTES = 10
MEMORY_MB = 4000
SETUP_MINUTES = 60
LARGE_MINUTES = 24 * 60
# They can name a Unix socket of the host, which a network namespace does not hide.
DAEMON_VARIABLES = ('DOCKER_HOST', 'DOCKER_CONTEXT', 'DOCKER_CONFIG', 'BUILDX_BUILDER', 'BUILDKIT_HOST')

_is_entered = False


@dataclass(frozen=True)
class Sized:
    """The default of an option, which `parse` replaces with one of the two values."""

    small: int
    large: int

    def __str__(self) -> str:
        return f'{self.small}, or {self.large} with --large'


def add_option(parser: argparse.ArgumentParser) -> None:
    parser.add_argument('--large', action='store_true',
                        help=f'the sizes of the recorded results, without the limits of {MINUTES} minutes and {MEMORY_MB} MB')


def parse(parser: argparse.ArgumentParser) -> argparse.Namespace:
    add_option(parser)
    options = parser.parse_args()
    for name, value in vars(options).items():
        if isinstance(value, Sized):
            setattr(options, name, value.large if options.large else value.small)
    return options


def enter_setup() -> None:
    """Keeps the host's network and TMPDIR: start no daemon before `enter`."""
    isolation.enter(SETUP_MINUTES)


def enter(options: argparse.Namespace, scratch_parent: str | None = None, runs_swiftpm: bool = False) -> None:
    """Continues with loopback as the only network, and with a TMPDIR that is removed however the run ends.

    SwiftPM gets neither: it may fetch packages, and its lock on a build directory is a file in TMPDIR.
    """
    global _is_entered
    if scratch_parent:
        os.makedirs(scratch_parent, exist_ok=True)
        os.environ['TMPDIR'] = os.path.abspath(scratch_parent)
        tempfile.tempdir = None
    outer_network = os.readlink('/proc/self/ns/net')
    isolation.enter(LARGE_MINUTES if options.large else MINUTES, own_network=not runs_swiftpm, scratch=not runs_swiftpm,
                    memory_mb=None if options.large else MEMORY_MB, hint='' if options.large else '--large lifts this limit')
    for name in DAEMON_VARIABLES:
        os.environ.pop(name, None)
    os.environ['WEFT_MESH'] = 'none'
    # With WEFT_TEST_ISOLATION=off, the wrapper may have done nothing.
    _is_entered = os.readlink('/proc/self/ns/net') != outer_network


def require() -> None:
    """Guards code that would harm the host outside the namespaces."""
    if not _is_entered:
        raise SystemExit('this runs only in PID and network namespaces of its own: see benchmarks/peers/bounds.py')
