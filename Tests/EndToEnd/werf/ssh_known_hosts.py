"""SSH_KNOWN_HOSTS, against OpenSSH's own server and client."""
import os
import shutil
import subprocess
from pathlib import Path

from support.ssh_world import CALLER, OPTIONS, Server, remote_project
from world import image, werf


def served_library(world):
    server, library = Server(world), world.project({'file': 'of the remote'}, folder='library')
    return server, f'ssh://git@{server.host}:{server.port}{library.folder}', library.git('rev-parse', 'HEAD').strip()


def test_listed_host_keys_are_trusted_beside_the_users_ssh_command(world):
    server, url, commit = served_library(world)
    project, key = remote_project(world, url, commit), server.key('flag')
    # The key is listed under an alias, so a fetch needs both the user's command and the file.
    command, wrapper = f'ssh {OPTIONS}', Path(world.path('my ssh'))
    wrapper.write_text(f'#!/bin/sh\nexec {command} "$@"\n')
    wrapper.chmod(0o755)
    odd = shutil.copy(server.known_hosts, world.path('''it's "a" #1 %h ${X} \\'''))

    def build(hosts, **variables):
        shutil.rmtree(f'{project.folder}/.git/weft', ignore_errors=True)
        return world.run(project, 'build', f'--ssh-key={key}', env={'SSH_KNOWN_HOSTS': hosts, **variables})

    def fetches(hosts, **variables):
        run = build(hosts, **variables)
        assert run.code == 0, run

    fetches(f'gone::werf.yaml:{odd}', GIT_SSH_COMMAND=f'{command} -o UserKnownHostsFile=/dev/null')
    fetches(odd, GIT_SSH=str(wrapper))
    fetches(odd, GIT_CONFIG_COUNT='1', GIT_CONFIG_KEY_0='core.sshCommand', GIT_CONFIG_VALUE_0=command)
    project.git('config', 'core.sshCommand', command)
    for hosts, message in ('', 'Host key verification failed'), ('gone', 'no existing file'), ('werf.yaml', "the host's key"):
        assert message in (run := build(hosts)).errors and run.code == 1, run
    # The keys themselves, which the job has written to ssh's own file.
    fetches(server.known_hosts.read_text(), GIT_SSH_COMMAND=f'{command} -o UserKnownHostsFile={server.known_hosts}')
    os.chmod(world.folder, 0o755)
    subprocess.run(['chown', '-R', str(CALLER), project.folder], check=True)
    fetches('../ssh/known_hosts')


def test_submodules_and_cleanup_trust_listed_host_keys(world):
    server, url, commit = served_library(world)
    project = world.project({'werf.yaml': werf(image('app')), 'Dockerfile': 'FROM scratch\nCOPY lib/file /\n',
                             '.gitmodules': f'[submodule "lib"]\npath = lib\nurl = {url}\n'})
    os.mkdir(f'{project.folder}/lib')
    project.git('update-index', '--add', '--cacheinfo', f'160000,{commit},lib')
    project.commit()
    project.git('remote', 'add', 'origin', f'ssh://git@{server.host}:{server.port}{project.folder}')
    project.git('config', 'core.sshCommand', f'ssh {OPTIONS}')
    variables = server.agent('running') | {'WERF_REPO': f'{world.registry().host}/shop', 'WERF_INSECURE_REGISTRY': '1'}
    for command in ['build'], ['cleanup', '--without-kube']:
        world.fails(project, *command, env=variables, says='Host key verification failed')
        world.weft(project, *command, env=variables | {'SSH_KNOWN_HOSTS': str(server.known_hosts)})
