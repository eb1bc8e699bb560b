"""Runs `weft doctor`, and hides parts of the host from it."""
import json
import os
import subprocess

from world import RUN_SECONDS_MAX


def run_doctor(world, *flags, prefix=(), program=None, **variables):
    return subprocess.run(
        [*prefix, program or world.program, 'doctor', *flags], capture_output=True, text=True, timeout=RUN_SECONDS_MAX,
        cwd=world.folder, env=world.environment(**{'WERF_BACKEND_STORAGE_PATH': world.store, **variables}))


def doctor(world, *flags, failed=(), **options):
    """Name → result. Exactly the checks `failed` fail, and the exit code says so."""
    run = run_doctor(world, '--json', *flags, **options)
    assert run.returncode == (1 if failed else 0), run
    report = json.loads(run.stdout)
    results = {result['name']: result for result in report['build'] + report['node']}
    assert {name for name, result in results.items() if result['status'] == 'failed'} == set(failed), run.stdout
    assert report['ok'] == (not failed), run.stdout
    for result in results.values():
        assert ('fix' in result) == (result['status'] in ('warning', 'failed')), result
    return results


def script(world, name, text):
    """A directory with one program in it."""
    directory = world.path(f'bin-{name}')
    os.makedirs(directory, exist_ok=True)
    with open(os.open(f'{directory}/{name}', os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o755), 'w') as file:
        file.write(f'#!/bin/sh\n{text}\n')
    return directory


def cover(world, path, text=''):
    """Puts a file that is not executable in the place of `path`."""
    replacement = world.path('cover-' + os.path.basename(path))
    with open(replacement, 'w') as file:
        file.write(text)
    subprocess.run(['mount', '--bind', replacement, path], check=True)
