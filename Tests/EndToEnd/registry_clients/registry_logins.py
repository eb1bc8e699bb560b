"""`weft cr login` and `logout` against a registry with authentication, and what other clients make of the config."""
import json
import os
import pty
import select
import subprocess
import termios
from pathlib import Path

from services import Deadline, Registry, wait_until
from support.credential_helpers import execute, inspect, inspect_with_docker, install_helper, user_config
from support.registry_auth import LOGIN, auths, encoded, small, write
from support.registry_proxy import error, respond, start_proxy
from tiers import quick
from world import RUN_SECONDS_MAX, finish

USER, PASSWORD = Registry.USER, Registry.PASSWORD


def login(world, registry, *flags, password=PASSWORD, **options):
    return execute(world, world.program, 'cr', 'login', '-u', USER, '--password-stdin', *flags, registry,
                   text=password + '\n', **options)


@quick
def test_a_login_serves_weft_and_skopeo_until_the_logout(world):
    registry, project, config = world.registry(locked=True), small(world), user_config(world)
    rejected = login(world, registry.host, password='wrong-horse', code=1)
    assert 'was rejected' in rejected.errors and 'wrong-horse' not in rejected.all and not config.exists(), rejected
    run = login(world, f'https://{registry.host}/shop/', password=PASSWORD + '\r')
    assert 'Successful login' in run.output and PASSWORD not in run.all, run
    assert json.loads(config.read_text()) == auths({registry.host: LOGIN})
    assert (config.stat().st_mode & 0o777, config.parent.stat().st_mode & 0o777) == (0o600, 0o700)
    name = world.build(project, f'--repo={registry.host}/shop').report['Images']['app']['DockerImageName']
    inspect(world, name)
    assert 'Successful logout' in execute(world, world.program, 'cr', 'logout', registry.host).output
    assert 'authentication required' in inspect(world, name, code=1).errors
    assert 'Not logged in' in execute(world, world.program, 'cr', 'logout', registry.host).output


def test_other_keys_the_link_and_the_owner_stay(world):
    registry, config = world.registry(locked=True), user_config(world)
    rest = {'HttpHeaders': {'X': 'é "\\\n\U0001F600'}, 'big': 12345678901234567890123, 'list': [1.5, None, True, {}, []]}
    other = {'other.invalid': {'auth': encoded('a:b'), 'email': 'a@localhost'}}
    stale = {f'https://{registry.host}/v1/': {'identitytoken': 'old'}, registry.host: {'registrytoken': 'old'}}
    real = Path(write(world.path('dotfiles/docker.json'), {**rest, 'auths': {**other, **stale}}))
    os.chown(real, 1234, 2345)
    real.chmod(0o644)
    config.parent.mkdir(parents=True)
    config.symlink_to(real)
    with real.open() as reader:
        execute(world, world.program, 'cr', 'login', registry.host, WERF_USERNAME=USER, WERF_PASSWORD=PASSWORD)
        assert json.load(reader)['auths'] == {**other, **stale}, 'the file was written in place'
    assert json.loads(real.read_text()) == {**rest, 'auths': {**other, registry.host: {'auth': encoded(LOGIN)}}}
    assert config.is_symlink() and os.listdir(real.parent) == [real.name]
    assert (real.stat().st_uid, real.stat().st_gid, real.stat().st_mode & 0o777) == (1234, 2345, 0o640)
    execute(world, world.program, 'cr', 'logout', registry.host)
    assert json.loads(real.read_text()) == {**rest, 'auths': other}
    real.write_text('{\n"auths": {')
    assert 'config.json:2' in login(world, registry.host, code=1).errors and real.read_text() == '{\n"auths": {'


def test_simultaneous_logins_keep_each_other(world):
    registry = world.registry()
    hosts = [start_proxy(world, registry=registry).host for _ in range(4)]
    processes = [subprocess.Popen([world.program, 'cr', 'login', f'-u{USER}', '-p', '-x', host], env=world.environment(),
                                  stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) for host in hosts]
    runs = [finish(process) for process in processes]
    assert all(run.code == 0 for run in runs), runs
    assert json.loads(user_config(world).read_text()) == auths(dict.fromkeys(hosts, f'{USER}:-x'))


def test_a_helper_gets_the_password(world):
    registry, project, config = world.registry(locked=True), small(world), user_config(world)
    held = install_helper(world)
    for keys in ({'credsStore': 'files'}, {'credsStore': 'absent', 'credHelpers': {registry.host: 'files'}}):
        write(config, keys)
        login(world, registry.host)
        assert held() == [{'ServerURL': registry.host, 'Username': USER, 'Secret': PASSWORD}]
        assert json.loads(config.read_text()) == {**keys, 'auths': {registry.host: {}}}
        name = world.build(project, f'--repo={registry.host}/shop').report['Images']['app']['DockerImageName']
        inspect_with_docker(world, name)
        execute(world, world.program, 'cr', 'logout', registry.host)
        assert held() == [] and json.loads(config.read_text()) == {**keys, 'auths': {}}
    write(config, {'credsStore': 'absent'})
    assert 'docker-credential-absent' in login(world, registry.host, code=1).errors
    assert json.loads(config.read_text()) == {'credsStore': 'absent'}


def test_a_token_server_checks_the_password(world):
    def handle(request):
        given = request.headers.pop('Authorization', '')
        if request.path == '/token':
            return respond(200, {'token': 'good'}) if given == 'Basic ' + encoded(LOGIN) else error(401, 'DENIED', 'no')
        challenge = f'Bearer realm="http://{request.headers["Host"]}/token"'
        return None if given == 'Bearer good' else error(401, 'UNAUTHORIZED', 'no', WWW_Authenticate=challenge)

    host = start_proxy(world, handle).host
    login(world, host)
    # The saved login must not make a wrong one pass.
    assert 'was rejected' in login(world, host, password='wrong', code=1).errors
    assert json.loads(user_config(world).read_text()) == auths({host: LOGIN})


def test_a_terminal_is_asked_and_shows_no_password(world):
    registry = world.registry(locked=True)
    terminal, device = pty.openpty()
    process = subprocess.Popen([world.program, 'cr', 'login', registry.host], stdin=device, stdout=device, stderr=device,
                               env=world.environment(), start_new_session=True)
    shown = b''

    def read_until(text):
        nonlocal shown
        while text not in shown:
            if not select.select([terminal], [], [], RUN_SECONDS_MAX)[0]:
                raise Deadline(f'{text} was not shown: {shown}')
            shown += os.read(terminal, 4096)

    try:
        read_until(b'Username: ')
        os.write(terminal, USER.encode() + b'\n')
        read_until(b'Password: ')
        wait_until(lambda: not termios.tcgetattr(device)[3] & termios.ECHO, 'the echo to be off')
        os.write(terminal, PASSWORD.encode() + b'\n')
        read_until(b'Successful login')
        assert process.wait(RUN_SECONDS_MAX) == 0 and PASSWORD.encode() not in shown, shown
    finally:
        process.kill()
        os.close(terminal)
        os.close(device)


def test_mistakes_are_named(world):
    host = world.registry().host
    for words, text, says in (
            ([host], '', '--username'), (['-u', USER, host], '', '--password-stdin'),
            (['-u', USER, '-p', 'x', '--password-stdin', host], 'x', 'exclude each other'),
            (['-u', USER, '--password-stdin', host], '\n', 'is empty'),
            (['-u', USER, '--password-stdin', host], 'x' * 40_000, 'longer than'),
            (['-u', 'a:b', '-p', 'x', host], '', 'colon'), (['-u', USER, '-p', 'x', ''], '', 'HOST:PORT'),
            (['-u', USER, '-p', 'x', f'a:secret@{host}'], '', 'HOST:PORT')):
        run = execute(world, world.program, 'cr', 'login', *words, text=text, code=1)
        assert says in run.errors and 'secret' not in run.all, run
    assert not user_config(world).exists()
