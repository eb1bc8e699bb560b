"""Shells in failed and finished stages, on this host and on nodes, through a real pseudo-terminal."""
import fcntl
import json
import os
import re
import select
import struct
import subprocess
import termios

from mesh_world import Mesh
from services import Deadline, wait_until
from support.docker_world import NEVER
from world import SHELL, busybox, image, need, werf

FAILING = 'WORKDIR /src\nENV COLOR=green\nRUN echo old > state\nRUN echo new > state; echo broke-$((6*7)); exit 3\n'
PROMPT = r'/src [#$] '


class Terminal:
    """`weft build` with a controlling terminal of 100 columns and 30 rows."""

    def __init__(self, world, ours, *flags, **variables):
        self.master, self.slave = os.openpty()
        self.resize(30, 100)
        self.modes, self.text, self.position = termios.tcgetattr(self.slave), '', 0
        self.process = subprocess.Popen(
            [need('setsid'), '--ctty', *world.prefix, *world.command('build', *flags)], cwd=ours.folder,
            stdin=self.slave, stdout=self.slave, stderr=self.slave, env=world.environment(TERM='vt100', **variables))
        world.services.append(self)

    def resize(self, rows, columns):
        fcntl.ioctl(self.master, termios.TIOCSWINSZ, struct.pack('4H', rows, columns, 0, 0))

    def wait(self, condition, what):
        def is_so():
            while select.select([self.master], [], [], 0)[0]:
                self.text += os.read(self.master, 1 << 16).decode(errors='replace')
            return condition()
        try:
            wait_until(is_so, what, 90)
        except Deadline as error:
            raise Deadline(f'{error}: {self.text[-3000:]!r}') from None

    def expect(self, pattern):
        wanted = re.compile(pattern)
        self.wait(lambda: wanted.search(self.text, self.position), pattern)
        found = wanted.search(self.text, self.position)
        self.position = found.end()
        return found

    def type(self, keys, then=None):
        os.write(self.master, keys.encode())
        return then and self.expect(then)

    def end(self):
        self.wait(lambda: self.process.poll() is not None, 'the end of the build')
        assert termios.tcgetattr(self.slave) == self.modes, 'the terminal was left in raw mode'
        return self.process.returncode

    def stop(self):
        self.process.kill()
        self.process.wait()
        os.close(self.master)
        os.close(self.slave)


def project(world, steps=FAILING, *images, **more):
    return world.project({'busybox': busybox(), 'Dockerfile': SHELL + steps, 'werf.yaml': werf(image('app', **more), *images)})


def piped(world, ours, script, *flags):
    done = subprocess.run([*world.prefix, *world.command('build', *flags)], cwd=ours.folder, input=script, capture_output=True,
                          text=True, env=world.environment(), timeout=120, check=False)
    return done.returncode, done.stdout + done.stderr


def use_interactively(terminal):
    terminal.expect(PROMPT)
    terminal.type('echo $(cat state) $COLOR $TERM $(stty size)\r', 'new green vt100 30 100')
    terminal.type('sh -c "echo began-$((1+1)); exec sleep 1000"\r', 'began-2')
    terminal.type('\x03', PROMPT)
    terminal.resize(40, 120)
    terminal.type('until [ "$(stty size)" = "40 120" ]; do sleep 0.1; done; echo resized-$?\r', 'resized-0')
    terminal.type('seq 60000 | tr 0 o\r', '6oooo')


def test_a_terminal_enters_a_step_that_failed_on_a_node(world):
    mesh = Mesh(world, 'a', clients={'me': 'default', 'guest': 'pr'},
                classes=[{'name': 'default', 'network': 'none'}, {'name': 'pr'}])
    ours = project(world)
    terminal = Terminal(world, ours, '--introspect-error', *mesh.flags(work=NEVER))
    terminal.expect('broke-42')
    terminal.expect('It runs on node a')
    use_interactively(terminal)
    terminal.type('echo private-$((2+2)) | tee state; echo devices: $(ls /sys/class/net).\r', r'devices: lo\.')
    assert terminal.type('cat /proc/self/uid_map\r', r' 0 +(\d+) +\d+')[1] != '0'
    # The same step of another class or build neither joins that shell nor waits for it.
    for client, name in (('guest', 'pr'), ('me', 'default')):
        flags = mesh.flags(client=client, work=NEVER, **{'class': name})
        code, text = piped(world, ours, 'echo state=$(cat state)', '--introspect-error', *flags)
        assert code == 1 and 'state=new' in text, text
    terminal.type('exit\r', r'app/RUN\d on a \(.*\) FAILED')
    assert terminal.end() == 1
    assert mesh.stages() == []
    log = mesh.weft('mesh', 'logs', json.loads(mesh.weft('mesh', 'builds', '--json').output)[-1]['id'])
    assert 'broke-42' in log.output and 'private' not in log.all, log


def test_a_shell_on_a_node_ends_with_its_time_its_build_or_its_client(world):
    mesh = Mesh(world, 'a', clients={'me': 'default,brief,closed'},
                classes=[{'name': 'default'}, {'name': 'brief', 'shellTime': '1s'}, {'name': 'closed', 'shellTime': '0s'}])
    ours = project(world)
    for name, message in (('brief', 'reached the time limit'), ('closed', 'shellTime: 0s')):
        terminal = Terminal(world, ours, '--introspect-error', *mesh.flags(work=NEVER, **{'class': name}))
        terminal.expect(message)
        assert terminal.end() == 1
    terminal = Terminal(world, ours, '--introspect-before-error', *mesh.flags(work=NEVER))
    build = terminal.expect(r'Mesh build (\w{16})')[1]
    terminal.expect(PROMPT)
    terminal.type('echo state=$(cat state)\r', 'state=old')
    terminal.wait(lambda: mesh.weft('mesh', 'cancel', build).code == 0, 'the build is cancelled')
    assert terminal.end() == 1
    terminal = Terminal(world, ours, '--introspect-error', *mesh.flags(work=NEVER))
    terminal.expect(PROMPT)
    assert mesh.stages(on_nodes=True)
    terminal.process.kill()
    wait_until(lambda: not mesh.stages(), 'the shell has ended')


def test_a_terminal_enters_a_local_step_with_each_runtime(world):
    ours = project(world, 'USER 1000\n' + FAILING)
    for runtime in need('crun', 'runc'):
        terminal = Terminal(world, ours, '--introspect-error', WEFT_OCI_RUNTIME=runtime)
        use_interactively(terminal)
        terminal.type('echo user=$(id -u); exit\r', 'user=1000')
        terminal.expect('exit code 3')
        assert terminal.end() == 1


def test_a_failed_stapel_stage_keeps_its_mounts_for_the_shell(world):
    need('bash-static')
    ours = project(world, '', 'image: tool\nfromImage: app\nmount: [{from: tmp_dir, to: /scratch}]\nshell:\n'
                   '  install: echo old > /state; echo kept > /scratch/file\n  setup: echo new > /state; false')
    for flag, state in (('--introspect-error', 'new'), ('--introspect-before-error', 'old')):
        code, text = piped(world, ours, 'echo $(cat /state /scratch/file) ${BASH_VERSION:+bash}', flag, '--no-cache')
        assert code == 1 and f'{state} kept bash' in text, text


def test_a_shell_in_a_built_or_cached_stage_changes_nothing(world):
    need('bash-static')
    ours = project(world, 'ENV COLOR=green\nRUN echo one > /state\nRUN echo two > /state; rm /bin/sh\n')
    script = 'echo state=$(cat /state) $COLOR; echo changed > /state'
    on_node = Mesh(world, 'a').flags(work=NEVER)
    for flags, state in ((['app/RUN4', *on_node], 'one'), (['dockerfile', *on_node], 'two'), (['*/dockerfile'], 'two')):
        code, text = piped(world, ours, script, '--introspect-stage', *flags)
        assert code == 0 and f'state={state} green' in text, text
    assert world.weft(ours, 'run', 'app', '--', 'cat', '/state').all == 'two\n'
    world.fails(ours, 'build', '--introspect-stage=ap/dockerfile', says='no image "ap"')
    world.fails(ours, 'build', '--introspect-stage=setup', says='no such stage; this build has dockerfile')
