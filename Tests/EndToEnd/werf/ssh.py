"""SSH agents and keys for steps and for git, against OpenSSH's own server, client and agent."""
import contextlib
import os
import pty
import re
import select
import shutil
import subprocess
from pathlib import Path

from images import files
from mesh_world import CLIENT, Mesh, built_by
from services import Deadline, wait_until
from support.ssh_world import BASE, CALLER, OPTIONS, Server, logged_in, remote_project, ssh_add, stapel
from tiers import long
from world import RUN_SECONDS_MAX, finish, image, need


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
        project, '--allow=ssh', mesh=mesh.flags(client='other'), store=world.path('other-store'), env=server.agent('second'))
    for run, name in ((first, 'first'), (second, 'second')):
        assert set(built_by(run)) == {'a'}, run
        for user in (0, 1000):
            logged_in(run, name, user)


def test_a_node_gets_the_default_agent_only_if_it_is_named(world):
    mesh = Mesh(world, 'a')
    server = Server(world, mesh)
    server.key('default', path=world.path('user/.ssh/id_rsa'))
    project = server.project('RUN --mount=type=ssh log-in\n', image('app'), image('named', ssh='default'), *stapel())
    for name in 'app', 'shell':
        run = world.fails(project, 'build', name, *mesh.flags(), says='keys: for 0')
        assert '--allow ssh' in run.errors.partition('Error')[2], run
    run = mesh.build(project, 'named')
    logged_in(run, 'default')
    assert set(built_by(run)) == {'a'} and '--allow ssh' not in run.all, run
    # The node's step is no cache hit without the agent. Another store has no finished image to reuse.
    world.fails(project, 'build', 'app', *mesh.flags(), store=world.path('other'),
                says=['WARNING: Dockerfile:5:1', 'keys: for 0'])
    mesh['a'].kill()
    for name in 'app', 'shell':
        logged_in(mesh.build(project, name, '--no-cache', mesh=mesh.flags(work={'here': 'auto'})), 'default')


@long
def test_a_step_on_a_node_fails_when_its_client_is_gone(world):
    mesh = Mesh(world, 'a')
    server = Server(world, mesh)
    step = 'RUN --mount=type=ssh log-in && while :; do ssh-add -L >/dev/null; sleep 0.1; done\n'
    project = server.project(step, image('app'))
    process = mesh.start_build(project, '--allow=ssh', env=server.agent('running'))
    wait_until(lambda: 'Accepted publickey' in (server.directory / 'log').read_text(), 'the step logs in', RUN_SECONDS_MAX)
    process.kill()
    finish(process)
    wait_until(lambda: "cannot reach the SSH agent of the build's client" in mesh['a'].log, 'the node gives the reason')
    wait_until(lambda: not mesh.stages(on_nodes=True), 'the step has ended')
