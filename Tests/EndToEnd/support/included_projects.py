"""Projects that include configuration from other repositories."""
import json
import subprocess

from world import finish

CONFIG, LOCK = 'werf-includes.yaml', 'werf-includes.lock'


def includes(*entries):
    """One line for each include, from line 2 on."""
    return 'includes:\n' + ''.join(f'- {json.dumps({"add": "/", "to": "/", **entry})}\n' for entry in entries)


def weft(world, project, *arguments, fails=None, **variables):
    """The output of a command that has no store."""
    run = finish(subprocess.Popen(
        [world.program, *arguments], cwd=project.folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
        stderr=subprocess.PIPE, env=world.environment(**variables), text=True))
    assert run.code == (1 if fails else 0) and all(text in run.errors for text in fails or ()), f'{arguments}: {run}'
    return run.all if fails else run.output


def including(world, files, *entries, **variables):
    """A project with these includes, locked and committed."""
    project = world.project(files)
    project.write({CONFIG: includes(*entries)})
    weft(world, project, 'includes', 'update', **variables)
    project.commit()
    return project


def names(world, project, *flags, **variables):
    return weft(world, project, 'config', 'list', *flags, **variables).split()
