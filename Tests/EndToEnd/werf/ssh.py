"""SSH agents and keys for steps and for git, against OpenSSH's own server, client and agent."""
import contextlib
import os
import pty
import re
import select
import shutil
import socket
import subprocess
from pathlib import Path

from images import files
from mesh_world import CLIENT, NET, Mesh, built_by, within
from services import Deadline, free_port, wait_until
from tiers import long
from world import RUN_SECONDS_MAX, SHELL, busybox, finish, image, need, werf

CALLER = 4242
# In a step: prints `keys: COMMENT…`, and then what the server's shell prints.
LOGIN = """#!/bin/sh
echo keys: $(ssh-add -L | cut -d' ' -f3) for $(id -u)
exec ssh {options} -o UserKnownHostsFile=/known_hosts -p {port} git@{host} 'echo logged in $((6 * 7))'
"""
OPTIONS = '-F /dev/null -o BatchMode=yes -o IdentityFile=none -o HostKeyAlias=server'
BASE = SHELL + 'COPY --chmod=755 root/ /\n'


class Server:
    """An sshd that lets in the keys that `key` makes, as `git`. It replaces /etc/passwd in the test's mount namespace."""

    def __init__(self, world, mesh=None):
        sshd = need('/usr/sbin/sshd', 'ssh', 'ssh-agent', 'ssh-add', 'ssh-keygen')[0]
        self.world, self.directory, self.processes = world, Path(world.path('ssh')), []
        self.host, self.port = f'{NET}.1' if mesh else '127.0.0.1', free_port()
        self.directory.mkdir()
        world.services.append(self)
        self.known_hosts = self.directory / 'known_hosts'
        self.known_hosts.write_text('server ' + Path(self.key('host', authorized=False) + '.pub').read_text())
        passwd = self.directory / 'passwd'
        passwd.write_text(f'root:x:0:0::{self.directory}:/bin/sh\ngit:*:0:0::{self.directory}:/bin/sh\n'
                          f'sshd:x:100:65534::/run/sshd:/bin/false\ncaller:x:{CALLER}:{CALLER}::{world.path("caller")}:/bin/sh\n')
        subprocess.run(['mount', '--bind', passwd, '/etc/passwd'], check=True)
        world.mounts.add('/etc/passwd')
        os.makedirs('/run/sshd', mode=0o755, exist_ok=True)
        config = self.directory / 'config'
        config.write_text(f'ListenAddress {self.host}:{self.port}\nHostKey {self.directory}/host\nPidFile none\nStrictModes no\n'
                          f'AuthorizedKeysFile {self.directory}/authorized\nAuthenticationMethods publickey\n'
                          'PermitRootLogin yes\nKexAlgorithms curve25519-sha256\n')
        self.spawn([*(mesh.inside('hub') if mesh else []), sshd, '-D', '-e', '-f', config])
        wait_until((lambda: within(mesh.hub, self.listens)) if mesh else self.listens, 'sshd listens')

    def listens(self):
        with socket.socket() as probe:
            return probe.connect_ex((self.host, self.port)) == 0

    def spawn(self, command):
        with open(self.directory / 'log', 'ab') as log:
            self.processes.append(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log))

    def stop(self):
        for process in self.processes:
            process.kill()
            process.wait()

    def key(self, name, passphrase='', path=None, authorized=True):
        """The path of a new key whose comment is `name`."""
        path = Path(path or self.directory / name)
        path.parent.mkdir(parents=True, exist_ok=True)
        subprocess.run(['ssh-keygen', '-q', '-t', 'ed25519', '-a', '1', '-C', name, '-N', passphrase, '-f', path], check=True)
        if authorized:
            with open(self.directory / 'authorized', 'a') as file:
                file.write(Path(f'{path}.pub').read_text())
        return str(path)

    def agent(self, name, *constraints):
        """The environment of a running agent with one new key."""
        variables = {'SSH_AUTH_SOCK': str(self.directory / f'{name}.sock')}
        self.spawn(['ssh-agent', '-D', '-a', variables['SSH_AUTH_SOCK']])
        wait_until(lambda: ssh_add(variables, '-l').returncode == 1, 'ssh-agent answers')
        assert ssh_add(variables, *constraints, self.key(name)).returncode == 0
        return variables

    def project(self, dockerfile, *images, **more):
        """`BASE` has ssh, ssh-add and `log-in`, and no key."""
        programs = need('ssh', 'ssh-add')
        listed = subprocess.run(['ldd', *programs], capture_output=True, text=True, check=True).stdout
        root = {f'root{path}': Path(path).read_bytes() for path in re.findall(r'(/\S+) \(0x', listed)}
        root |= {f'root/bin/{os.path.basename(path)}': Path(path).read_bytes() for path in programs}
        return self.world.project({
            **root, 'root/bin/log-in': LOGIN.format(options=OPTIONS, host=self.host, port=self.port),
            'root/known_hosts': self.known_hosts.read_text(),
            'root/etc/passwd': 'root:x:0:0::/:/bin/sh\napp:x:1000:1000::/:/bin/sh\n',
            'busybox': busybox(), 'Dockerfile': BASE + dockerfile, 'Base': BASE, 'werf.yaml': werf(*images)}, **more)


def ssh_add(variables, *arguments):
    return subprocess.run([need('ssh-add'), *arguments], env=variables, capture_output=True, text=True)


def logged_in(run, keys, user=0):
    assert f'keys: {keys} for {user}' in run.all and 'logged in 42' in run.all, run


def stapel(commands='[log-in]', **more):
    lines = ['image: shell', 'from: base', f'shell: {{setup: {commands}}}', *[f'{key}: {value}' for key, value in more.items()]]
    return image('base', dockerfile='Base', final=False), '\n'.join(lines)


def tags(run):
    return {name: row['DockerTag'] for name, row in run.report['Images'].items()}


def test_steps_use_the_running_agent_and_leave_no_trace(world):
    server, registry = Server(world), world.registry()
    # The agent signs with this key only on a connection that is bound to the server's session.
    agent = server.agent('running', '-H', server.known_hosts, '-h', 'server')
    steps = 'USER app\nRUN --mount=type=ssh,required log-in && { ssh-add -D || echo kept $((2 + 2)); }\n'
    project = server.project(
        steps, image('app', network='host'), image('staged', network='host', staged=True), *stapel(network='host'))
    repo = f'--repo={registry.host}/shop'
    first = world.build(project, repo, env=agent)
    for user in (0, 1000):
        logged_in(first, 'running', user)
    assert 'kept 4' in first.all and 'running' in ssh_add(agent, '-L').stdout, first
    for name, tag in tags(first).items():
        left = [path for path in files(registry, 'shop', tag) if re.search('buildkit|werf|sock', path)]
        assert not left and 'SSH_AUTH_SOCK' not in str(registry.config('shop', tag)), f'{name}: {left}'
    # No digest or input record has the agent, and an image that is in the repo needs none.
    assert tags(world.build(project, repo, store=world.path('other-store'))) == tags(first)
    world.fails(project, 'build', 'app', repo, '--no-cache', says=['Dockerfile:6:1', 'there is no SSH agent with its id'])


def test_keys_of_flags_go_before_the_agent_and_default_keys_after_it(world):
    server = Server(world)
    project = server.project('RUN --mount=type=ssh log-in\n', image('app', network='host'))
    agent, locked = server.agent('running'), server.key('locked', 'pass phrase')
    server.key('default', path=world.path('user/.ssh/id_rsa'))
    flag = f'--ssh-key={server.key("flag")}'
    run = world.build(project, flag, env={**agent, 'WERF_SSH_KEY_1': f'file://pass phrase@{locked}'})
    logged_in(run, 'locked flag')
    assert 'pass phrase' not in run.all, run
    logged_in(world.build(project, '--no-cache', env={'SSH_AUTH_SOCK': world.path('gone')}), 'default')
    assert 'there is no terminal' in world.build(project, f'--ssh-key={locked}').errors, 'a cache hit needs no key'
    world.fails(project, 'build', '--no-cache', f'--ssh-key={locked}', says=f'Dockerfile:5:1: {locked} needs a passphrase')
    world.fails(project, 'build', '--no-cache', f'--ssh-key=file://other@{locked}', says=['Dockerfile:5:1', 'wrong passphrase'])


def test_ssh_of_an_image_names_its_agent_and_its_steps_are_cached(world):
    server = Server(world)
    steps = 'RUN --mount=type=ssh,id=work,target=/s,uid=7 --mount=type=ssh log-in && stat -c "mode %a of %u" $SSH_AUTH_SOCK\n'
    project = server.project(steps, image('app', network='host', ssh=f'work={server.key("work")}'))
    run = world.build(project, env=server.agent('running'))
    logged_in(run, 'work')
    assert 'mode 600 of 7' in run.all, run
    project.write({'Dockerfile': BASE + steps + 'RUN echo above $((1 + 1))\n'})
    project.commit()
    run = world.build(project)
    assert 'above 2' in run.all and 'logged in 42' not in run.all, run


@long
def test_a_passphrase_is_asked_for_on_a_terminal(world):
    server = Server(world)
    project = server.project('RUN --mount=type=ssh log-in\n', image('app', network='host'))
    key = server.key('typed', 'pass phrase', path=world.path('user/.ssh/id_rsa'))
    world.fails(project, 'build', says='a default SSH key is skipped')
    ours, theirs = pty.openpty()
    process = subprocess.Popen(
        [need('setsid'), '--ctty', *world.command('build')], cwd=project.folder, env=world.environment(), stdin=theirs,
        stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    shown = b''
    while not shown.endswith(b': '):
        if not select.select([ours], [], [], RUN_SECONDS_MAX)[0]:
            process.kill()
            raise Deadline(f'no prompt: {shown}')
        shown += os.read(ours, 4096)
    os.write(ours, b'pass phrase\n')
    logged_in(finish(process), 'typed')
    assert shown.decode() == f'Enter passphrase for ssh key {key}: '


def remote_project(world, url, commit):
    mapping = f'git: [{{url: "{url}", commit: {commit}, add: /, to: /lib}}]'
    return world.project({'werf.yaml': werf(f'image: app\nfrom: scratch\n{mapping}')})


def test_git_fetches_with_the_agent_as_the_owner_of_the_repository(world):
    server = Server(world)
    library = world.project({'file': 'of the remote'}, folder='library')
    url = f'ssh://git@{server.host}:{server.port}{library.folder}'
    project = remote_project(world, url, library.git('rev-parse', 'HEAD').strip())
    project.git('config', 'core.sshCommand', f'ssh {OPTIONS} -o UserKnownHostsFile={server.known_hosts}')
    agent, flag = server.agent('running'), f'--ssh-key=file://secret@{server.key("flag", "secret")}'
    sudo = {'SUDO_UID': str(CALLER), 'SUDO_USER': 'caller'}

    def fetches(*flags, **variables):
        shutil.rmtree(f'{project.folder}/.git/weft', ignore_errors=True)
        run = world.run(project, 'build', *flags, env=variables)
        assert run.code == 0 or 'Permission denied (publickey)' in run.errors, run
        return run.code == 0

    assert not fetches() and fetches(**agent) and fetches(flag)
    os.chmod(world.folder, 0o755)
    subprocess.run(['chown', '-R', str(CALLER), project.folder], check=True)
    assert fetches(flag) and fetches(**agent, **sudo)
    assert not fetches(**agent), 'root gave its own agent to the commands of another user'
    server.key('default', path=world.path('caller/.ssh/id_rsa'))
    assert fetches(**sudo)


def agents_of(parent):
    """Process ids of its children that are ssh-agent. Other processes come and go meanwhile."""
    for number in filter(str.isdigit, os.listdir('/proc')):
        with contextlib.suppress(OSError):
            if re.match(rf'\d+ \(ssh-agent\) \S {parent} ', Path(f'/proc/{number}/stat').read_text(errors='replace')):
                yield int(number)


def test_the_agent_for_keys_ends_with_a_killed_command(world):
    server, marker = Server(world), Path(world.path('marker'))
    project = remote_project(world, 'ssh://127.0.0.1/library', 'a' * 40)
    script = f'ssh-add -L >&2 && echo $SSH_AUTH_SOCK > {marker}; while [ -e {marker} ]; do sleep 0.1; done; :'
    process = world.start(
        project, 'build', f'--ssh-key={server.key("flag")}',
        env={'GIT_SSH_COMMAND': script, 'GIT_SSH_VARIANT': 'simple'})
    relay = wait_until(lambda: marker.exists() and marker.read_text().strip(), 'ssh has used the agent', RUN_SECONDS_MAX)
    [agent] = agents_of(process.pid)
    ended = os.pidfd_open(agent)
    process.kill()
    assert select.select([ended], [], [], RUN_SECONDS_MAX)[0], 'ssh-agent outlived weft'
    marker.unlink()
    finish(process)
    # A command that is killed during a fetch cannot remove the socket that git was given.
    shutil.rmtree(os.path.dirname(relay))


def test_a_node_uses_the_agent_of_each_client_for_its_own_steps_only(world):
    mesh = Mesh(world, 'a', clients={CLIENT: 'default', 'other': 'default'})
    server = Server(world, mesh)
    project = server.project('USER app\nRUN --mount=type=ssh log-in\n', image('app'), *stapel())
    key = server.key('first')
    first = mesh.build(project, f'--ssh-key={key}')
    second = mesh.build(
        project, mesh=mesh.flags(client='other'), store=world.path('other-store'), env=server.agent('second'))
    for run, name in ((first, 'first'), (second, 'second')):
        assert set(built_by(run)) == {'a'}, run
        for user in (0, 1000):
            logged_in(run, name, user)


@long
def test_a_step_on_a_node_fails_when_its_client_is_gone(world):
    mesh = Mesh(world, 'a')
    server = Server(world, mesh)
    step = 'RUN --mount=type=ssh log-in && while :; do ssh-add -L >/dev/null; sleep 0.1; done\n'
    project = server.project(step, image('app'))
    process = mesh.start_build(project, env=server.agent('running'))
    wait_until(lambda: 'Accepted publickey' in (server.directory / 'log').read_text(), 'the step logs in', RUN_SECONDS_MAX)
    process.kill()
    finish(process)
    wait_until(lambda: "cannot reach the SSH agent of the build's client" in mesh['a'].log, 'the node gives the reason')
    wait_until(lambda: not mesh.stages(on_nodes=True), 'the step has ended')
