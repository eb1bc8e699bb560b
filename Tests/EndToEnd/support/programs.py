"""Runs a program of the host with a deadline."""
import os
import subprocess

from world import finish

REPOSITORY = os.path.abspath(os.path.join(os.path.dirname(__file__), '../../..'))
COMMAND_SECONDS_MAX = 600


def attempt(*command, **options):
    process = subprocess.Popen(
        command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, errors='replace', **options)
    return finish(process, timeout=COMMAND_SECONDS_MAX)


def output(*command, **options):
    run = attempt(*command, **options)
    assert run.code == 0, f'{" ".join(command)[:300]}: {run}'
    return run.output
