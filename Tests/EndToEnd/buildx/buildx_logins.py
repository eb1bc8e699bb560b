"""Registry logins of buildx's callers: those that only the client can use, and those that expire in a build."""
import base64
import json
import threading
import uuid
from pathlib import Path
from urllib.parse import parse_qs

from support.buildx_mesh_world import on_nodes
from support.buildx_world import Buildx, Server, served
from support.docker_world import STAMP, Builder
from support.registry_proxy import error, respond, start_proxy
from support.upload_world import Site
from tiers import slow
from world import image, werf

PASSWORD, STORED_TOKEN = 'a-long-password', 'a-stored-token'
LOGIN = {'auth': base64.b64encode(f'user:{PASSWORD}'.encode()).decode()}
SCRATCH = 'FROM scratch\nCOPY Dockerfile /\n'


class Guard:
    """Anonymous users read. The token server drops the connections of `blocked`: 'weft' or 'buildx'."""

    def __init__(self, scheme='Bearer'):
        self.scheme, self.password, self.blocked = scheme, PASSWORD, None
        self.tokens, self.fetchers = {STORED_TOKEN: PASSWORD}, set()

    def __call__(self, request):
        scheme, _, value = request.headers.pop('Authorization', '').partition(' ')
        password = base64.b64decode(value).decode().partition(':')[2] if scheme == 'Basic' else self.tokens.get(value)
        if request.path == '/token':
            fetcher = 'weft' if request.headers['User-Agent'].startswith('weft') else 'buildx'
            if fetcher == self.blocked:
                raise ConnectionError
            self.fetchers.add(fetcher)
            [password] = parse_qs((request.body or b'').decode()).get('password', [password or ''])
            if password not in ('', self.password):
                return error(401, 'UNAUTHORIZED', 'wrong password')
            self.tokens[token := uuid.uuid4().hex] = password
            return respond(200, {'token': token, 'access_token': token, 'expires_in': 300})
        if password == self.password or password == '' and request.method in ('GET', 'HEAD'):
            return None
        challenge = f'{self.scheme} realm="http://{request.headers["Host"]}/token"'
        return error(401, 'UNAUTHORIZED', 'log in', WWW_Authenticate=challenge)


def log_in(buildx, host, entry, scope=None):
    directory = Path(buildx.config, f'buildx/config/{host}/{scope}' if scope else '')
    directory.mkdir(parents=True, exist_ok=True)
    (directory / 'config.json').write_text(json.dumps({'auths': {host: entry}}))


def on_base(builder, host, steps):
    return builder.directory(f'FROM {builder.base.replace(builder.registry.host, host)}\n{steps}')


def test_scoped_logins_and_stored_tokens_serve_their_caller_alone(world):
    proxy, server = start_proxy(world, Guard()), Server(world)
    scoped, other = (Buildx(world, server.create, proxy.registry) for _ in range(2))
    log_in(scoped, proxy.host, LOGIN, 'app@push')
    directory = on_base(scoped, proxy.host, 'COPY Dockerfile /\n')
    scoped.build(directory, '--push', '-t', f'{proxy.host}/app:scoped')
    scoped.fails(directory, '--push', '-t', f'{proxy.host}/beside:scoped', says=['401'])
    other.fails(directory, '--push', '-t', f'{proxy.host}/app:anonymous', says=['401'])
    log_in(other, proxy.host, {'registrytoken': STORED_TOKEN})
    other.build(directory, '--push', '-t', f'{proxy.host}/app:token')
    assert sorted(proxy.registry.tags('app')) == ['scoped', 'token']


def test_tokens_are_fetched_by_the_side_that_can(world):
    (_, buildx), guard = served(world), Guard()
    proxy = start_proxy(world, guard, buildx.registry)
    log_in(buildx, proxy.host, LOGIN)
    directory = on_base(buildx, proxy.host, 'LABEL a=b\n')
    cases = ('weft', '0', 'buildx'), ('buildx', '0', 'weft'), (None, '1', 'weft')
    for number, (blocked, disabled, fetcher) in enumerate(cases):
        guard.blocked, guard.fetchers = blocked, set()
        proxy.requests.clear()
        buildx.build(directory, '--push', '-t', f'{proxy.host}/app{number}', env={'BUILDKIT_NO_CLIENT_TOKEN': disabled})
        assert guard.fetchers == {fetcher}, (number, guard.fetchers)
        assert any(request.status == 201 for request in proxy.seen('POST', 'uploads')), 'the base was not mounted'


@slow
def test_a_wrong_login_is_no_outage_where_only_the_client_reaches_the_token_server(world):
    (_, buildx), guard = served(world), Guard()
    proxy = start_proxy(world, guard, buildx.registry)
    guard.blocked, guard.password = 'weft', 'another'
    log_in(buildx, proxy.host, LOGIN)
    buildx.fails(on_base(buildx, proxy.host, ''), says=["doesn't accept the client's login"])


@slow
def test_nodes_get_no_token_that_a_client_has_fetched(world):
    site = Site(world, handle=Guard())
    site.start({})
    server = on_nodes(world, site.mesh, uploads={'shareTokens': [site.host]})
    logins = {'plain': (LOGIN, None), 'scoped': (LOGIN, 'scoped@push'), 'token': ({'registrytoken': STORED_TOKEN}, None)}
    callers, builds = {name: Buildx(world, server.create, site.registry) for name in logins}, {}
    for name, buildx in callers.items():
        log_in(buildx, site.host, *logins[name])
        directory = on_base(buildx, site.host, f'ENV NAME={name}\n{STAMP}')
        builds[name] = buildx.start(directory, 'build', '--provenance=false', '--push', '-t', f'{site.host}/{name}', '.')
    for run in [build.finish() for build in builds.values()]:
        assert run.code == 0, run
    assert [name for name in logins if site.uploaders(site.layers(name, 'latest')[-1], name) == ['a']] == ['plain']


def test_commands_run_a_helper_again_when_its_password_has_expired(world):
    """Not through buildx, which keeps a helper's answer for 290 seconds."""
    builder, config = Builder(world), Path(world.path('config'))
    config.mkdir()
    helper = config / 'docker-credential-brief'
    helper.write_text(f'#!/bin/sh\nread host\ncat {config}/password\n')
    helper.chmod(0o755)
    (config / 'config.json').write_text('{"credsStore": "brief"}')
    env = {'DOCKER_CONFIG': str(config), 'PATH': f'{config}:{world.environment()["PATH"]}'}
    project = world.project({'Dockerfile': SCRATCH, 'werf.yaml': werf(image('app'))})

    def expiring(scheme):
        """A repository whose password changes when the tag `last` is pushed."""
        guard, lock = Guard(scheme), threading.Lock()
        for name, secret in ('password', PASSWORD), ('next', 'renewed'):
            (config / name).write_text(json.dumps({'Username': 'user', 'Secret': secret}))

        def handle(request):
            with lock:
                if (request.method, request.kind, request.reference, guard.password) == ('PUT', 'manifests', 'last', PASSWORD):
                    (config / 'next').replace(config / 'password')
                    guard.password = 'renewed'
                return guard(request)
        return f'{start_proxy(world, handle, builder.registry).host}/{scheme.lower()}'

    for scheme in 'Basic', 'Bearer':
        builder.build(builder.directory(SCRATCH), '--push', '-t', f'{expiring(scheme)}-docker:last', env=env)
        assert not (config / 'next').exists()
        world.build(project, f'--repo={expiring(scheme)}', f'--docker-config={config}', '--add-custom-tag=last', env=env)
        assert not (config / 'next').exists()
