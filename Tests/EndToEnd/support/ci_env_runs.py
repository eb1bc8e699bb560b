"""Runs `weft ci-env`."""
from pathlib import Path

from support.credential_helpers import execute


def ci_env(world, *words, **options):
    return execute(world, world.program, 'ci-env', *words, TMPDIR=world.path('tmp'), **options)


def variables_of(world, *words, **options):
    """What the env file sets."""
    text = Path(ci_env(world, *words, '--as-env-file', **options).output.rstrip('\n')).read_text()
    return dict(line.split('=', 1) for line in text.splitlines())
