"""`weft docker serve` as a process: its socket, logs and errors, clients that go away, and what it refuses."""
import json
import os
import pty
import re
import signal
import stat
from pathlib import Path

from services import wait_until
from support import git_servers
from support.blocked_buildx import BLOCKING, assert_builds_are_freed, sleepers, start_blocked
from support.buildx_world import CREATE, Buildx, Server, served
from support.docker_world import STAMP, Builder, WebServer
from support.multiarch import HOST
from support.released_world import DOCKER_RELEASES
from tiers import slow
from traces import areas, mounts


@slow
def test_buildx_closes_its_sessions_without_a_protocol_error(world):
    """Such an error costs a build one second. It is a race, which was lost in about one build of ten."""
    _, buildx = served(world)
    directory = buildx.directory('FROM scratch\nCOPY f /\n', {'f': 'f'})
    for _ in range(30):
        run = buildx.run(directory, '-o', 'type=cacheonly', env={'GODEBUG': 'http2debug=2'})
        assert run.code == 0 and 'http2: server connection from' in run.errors, run
        assert not re.findall('.*wrote GOAWAY.*ErrCode=(?!NO_ERROR).*', run.errors)


def test_the_socket_has_one_owner_and_goes_with_the_server(world):
    server, buildx = served(world)
    assert server.create == f'{CREATE}unix://{server.socket}'
    assert stat.filemode(os.lstat(server.socket).st_mode) == 'srw-------'
    world.fails(world, 'docker', 'serve', f'--listen=unix://{server.socket}', says=[server.socket, 'another process listens'])
    run = buildx.docker('buildx', 'inspect', '--bootstrap')
    fields = {key: value.strip() for key, _, value in (line.partition(':') for line in run.output.splitlines())}
    assert run.code == 0 and fields['Status'] == 'running' and fields['Platforms'].split(', ')[0] == HOST, run

    directory = buildx.directory(BLOCKING)
    build = start_blocked(buildx, directory)
    assert server.stop() == 0, server.log
    assert server.process.stdout.read() == '' and not os.path.lexists(server.socket)
    assert build.finish().code == 1 and not sleepers(world) and not areas(server.store), (build.log, areas(server.store))

    # A killed server leaves its socket. The next one takes that over, and the client's builder still works.
    killed = Server(world, listen=f'unix://{server.socket}')
    killed.process.kill()
    killed.process.wait()
    assert os.path.lexists(server.socket)
    Server(world, listen=f'unix://{server.socket}')
    assert '/stamp' in buildx.image(buildx.directory(STAMP))


def work_files(server):
    """Of the server's work area, without the cache of contexts."""
    [area] = areas(server.store)
    return {name for name in os.listdir(f'{server.store}/run/{area}') if not name.startswith('sent-files-')}


def test_a_client_that_goes_away_leaves_no_step_and_no_files(world):
    (server, buildx), web = served(world), WebServer(world, {'page': b'page'})
    steps = f'COPY file /\nADD {web.url}/page /\n'
    buildx.image(buildx.directory(steps + STAMP, {'file': ''}))
    idle = work_files(server)
    assert not [name for name in idle if name.startswith(('stage-', 'remote-', 'output-', 'layer-', 'blob-'))], idle
    for number in signal.SIGINT, signal.SIGKILL:
        directory = buildx.directory(steps + BLOCKING.replace('RUN', 'RUN --mount=type=secret,id=TOKEN'), {'file': number.name})
        build = start_blocked(buildx, directory, '--secret=id=TOKEN', '--push', '-t', buildx.name('gone'), env={'TOKEN': 'token'})
        assert work_files(server) - idle
        build.signal(number)
        run = build.finish()
        assert run.code == (130 if number == signal.SIGINT else -number), run
        wait_until(lambda: not sleepers(world), f'the step has ended after {number.name}')
        wait_until(lambda: work_files(server) <= idle and not mounts(world.folder), f'the files are gone after {number.name}')
    assert 'gone' not in buildx.registry.tags('app')
    assert '/stamp' in buildx.image(buildx.directory(STAMP))


def test_an_error_shows_its_line_of_the_dockerfile(world):
    _, buildx = served(world)
    failing = 'RUN echo broke-$((6 * 7)) >&2; exit 3'
    for line, says in (failing, '3'), ('COPY absent /', 'absent'), ('FORM typo', 'FORM'):
        run = buildx.fails(buildx.directory(f'ENV A=1\n{line}\nENV B=2\n'), says=['Dockerfile:3', says])
        assert '\nDockerfile:3\n---' in f'\n{run.errors}' and f'   3 | >>> {line}\n' in run.errors, run
        assert run.errors.count('>>>') == 1 and ('broke-42' in run.errors) == (line == failing), run
    directory = buildx.directory('', {'build/Other': buildx.dockerfile('RUN false\n')})
    assert '   2 | >>> RUN false\n' in buildx.fails(directory, '-f', 'build/Other', says=['Other:2']).errors
    buildx.fails(directory, '-f', 'Absent', says=['Absent', 'not found'])


def test_the_rest_is_refused_by_name(world):
    _, buildx = served(world)
    plain, frontend = 'FROM scratch\nCOPY Dockerfile /\n', f'{buildx.registry.host}/frontend:1'
    directory = buildx.directory(plain)
    for flags, says in [
            ([f'--build-arg=BUILDKIT_SYNTAX={frontend}'], ['does not support the frontend', frontend]),
            (['--attest=type=other', '--push', '-t', buildx.name('other')], ['type=other', 'not supported'])]:
        buildx.fails(directory, *flags, says=says)
    assert buildx.registry.tags('app') == []

    directory.write({'Dockerfile': f'# syntax={frontend}\n{plain}'})
    buildx.fails(directory, says=['does not support the frontend', frontend])
    # Docker's own frontend, as a mirror has it. This registry has none.
    directory.write({'Dockerfile': f'# syntax={buildx.registry.host}/docker/dockerfile:1\n{plain}'})
    run, image = buildx.attempt(directory, '--cache-to=type=inline')
    assert image and 'is ignored' in run.errors and 'type=registry' in run.errors, run
    assert image['/Dockerfile'].data == Path(directory.path('Dockerfile')).read_bytes()


def test_no_name_selects_an_image_of_the_store(world):
    """A store of 917a0f25 has all callers' images as `docker_build:TAG`. That means docker.io, whose mirror the test serves."""
    registry, daemon = world.registry(), Path(world.path('daemon.json'))
    daemon.write_text(json.dumps({'registry-mirrors': [f'http://{registry.host}/']}))
    world.variables['WEFT_DOCKER_DAEMON_CONFIG'] = str(daemon)
    DOCKER_RELEASES[0].project(world, 'docker.tar.gz', 'service')
    [tag] = [path.name for path in Path(world.store, 'repos/docker_build').rglob('*') if path.is_file()]
    server = Server(world, store=world.store)
    other = Buildx(world, server.create, registry)
    assert re.fullmatch(r'[0-9a-f]{56}-\d{13}', tag), tag
    name = f'docker_build:{tag}'
    other.build(other.directory('FROM scratch\nCOPY word /\n', {'word': 'public'}),
                '--push', '-t', f'{registry.host}/library/{name}')
    other.build(other.directory(f'ONBUILD COPY --from={name} /word /\n'), '--push', '-t', other.name('trigger'))
    for builder in other, Builder(world, registry, store=server.store):
        for steps, flags in [
                (f'FROM {name}\n', []), (f'COPY --from={name} /word /\n', []), (f'FROM {other.name("trigger")}\n', []),
                (f'RUN --mount=from={name},target=/in cp /in/word /\n', []),
                ('COPY --from=named /word /\n', [f'--build-context=named=docker-image://{name}'])]:
            assert builder.image(builder.directory(steps), *flags)['/word'].data == b'public', steps


def test_a_policy_is_refused_and_never_skipped(world):
    _, buildx = served(world)
    plain, policy = 'FROM scratch\nCOPY Dockerfile /\n', 'package docker\ndefault allow := false\ndecision := {"allow": allow}\n'
    says, backend = ['does not support build policies'], git_servers.Backend(world)
    directory = buildx.directory(plain, {'Dockerfile.rego': policy})
    buildx.fails(directory, says=says)
    with_policy, without = (backend.url(git_servers.repository(world, name, {'Dockerfile': plain, **files}))
                            for name, files in (('a.git', {'Dockerfile.rego': policy}), ('b.git', {})))
    buildx.fails(directory, context=with_policy, says=says)
    buildx.fails(directory, '--policy=filename=cwd://Dockerfile.rego', context=without, says=says)
    for context in '.', with_policy:
        assert '/Dockerfile' in buildx.image(directory, '--policy=disabled=true', context=context)


def test_a_build_that_has_ended_holds_no_files(world):
    assert_builds_are_freed(*served(world))


def test_the_debugger_is_refused_by_name(world):
    _, buildx = served(world)
    # It needs a terminal, and stays at its prompt.
    keyboard, terminal = pty.openpty()
    debugger = buildx.start(buildx.directory(STAMP), 'debug', '--invoke=/bin/sh', '--on=always', 'build', '.',
                            env={'BUILDX_EXPERIMENTAL': '1'}, stdin=terminal)
    wait_until(lambda: debugger.still('does not support `buildx debug`' in debugger.log), 'the refusal is shown', 60)
    os.close(keyboard)
