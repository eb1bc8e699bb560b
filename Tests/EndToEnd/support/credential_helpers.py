"""A credential helper, and other clients that read the same logins."""
import json
import os
import subprocess
from pathlib import Path

from world import RUN_SECONDS_MAX, Run, need

from support.registry_auth import write

# Docker's protocol, with a file for each server.
HELPER = '''#!/usr/bin/env python3
import json, pathlib, sys
text = sys.stdin.read()
server = json.loads(text)['ServerURL'] if sys.argv[1] == 'store' else text.strip()
file = pathlib.Path(__file__).with_name('secret-' + server.encode().hex())
if sys.argv[1] == 'store':
    file.write_text(text)
elif not file.exists():
    print('credentials not found in native keychain')
    sys.exit(1)
elif sys.argv[1] == 'get':
    print(file.read_text())
else:
    file.unlink()
'''


def execute(world, *words, text='', cwd=None, code=0, **variables):
    """Runs any program in the world's environment, and checks its exit code. Line ends stay as they are."""
    done = subprocess.run(words, input=text.encode(), capture_output=True, cwd=cwd or world.folder, check=False,
                          env=world.environment(**variables), timeout=RUN_SECONDS_MAX)
    run = Run(done.returncode, done.stdout.decode(), done.stderr.decode(), 0)
    assert run.code == code, f'{words}: {run}'
    return run


def install_helper(world):
    """Puts docker-credential-files on the PATH; the result gives the logins that it holds."""
    helper = Path(write(world.path('bin/docker-credential-files'), HELPER))
    helper.chmod(0o755)
    world.variables['PATH'] = f'{helper.parent}:{os.environ["PATH"]}'
    return lambda: [json.loads(file.read_text()) for file in helper.parent.glob('secret-*')]


def user_config(world):
    return Path(world.path('user/.docker/config.json'))


def inspect(world, name, **options):
    """skopeo, with the logins of the docker config."""
    return execute(world, need('skopeo'), 'inspect', '--tls-verify=false', '--raw', f'docker://{name}', **options)


def inspect_with_docker(world, name, **variables):
    """Docker's client alone: it is given no daemon."""
    execute(world, need('docker'), f'--host=unix://{world.path("absent")}', 'manifest', 'inspect', '--insecure', name,
            **variables)
