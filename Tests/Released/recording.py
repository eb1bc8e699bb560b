"""What the recorders share: the source of the release, and archives."""
import os
import subprocess

import released_world as released

ROOT = os.path.abspath(f'{__file__}/../../..')


def source(commit, pattern):
    """The text of the commit's Swift files that have a line with this pattern. Files move between releases."""
    names = subprocess.check_output(['git', '-C', ROOT, 'grep', '-lE', pattern, commit, '--', 'Sources/*.swift'], text=True)
    return subprocess.check_output(['git', '-C', ROOT, 'show', *names.splitlines()], text=True)


def pack(archive, directory, *names, without=()):
    subprocess.run([*released.TAR, '--sort=name', '--sparse', *[f'--exclude={pattern}' for pattern in without],
                    '-C', directory, '-czf', archive, *names], check=True)
