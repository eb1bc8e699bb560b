"""Layers on their way from a node to the registry: who uploads them, with which credentials, and how often."""
import base64
import json
import threading
from pathlib import Path

from images import push_shell
from mesh_world import CLIENT
from registries import docker_config
from services import wait_until
from support.registry_proxy import error, respond
from support.upload_world import BIG_BYTES, PASSWORDS, Site, assert_not_stored
from tiers import long, slow
from world import RUN_SECONDS_MAX, busybox, finish

LAYERS = 3  # of a project on SHELL
HINT = 'through this host'


class Tokens:
    """A token server, and the check of its tokens. `form(user, number)` is the response for a new one."""

    def __init__(self):
        self.form = lambda user, number: {'token': f'{user}-{number}', 'expires_in': 300}
        self.issued = {}  # token: user and scopes
        self.lock = threading.Lock()

    def __call__(self, request):
        request.authorization = request.headers.pop('Authorization', '')
        value = request.authorization.partition(' ')[2]
        if request.path == '/token':
            user, _, password = base64.b64decode(value).decode().partition(':')
            if PASSWORDS.get(user) != password:
                return error(401, 'UNAUTHORIZED', 'wrong password')
            with self.lock:
                response = self.form(user, len(self.issued))
                scopes = self.issued.get(response['token'], (user, []))[1]
                self.issued[response['token']] = user, scopes + request.query.get('scope', [])
            return respond(200, response)
        request.user, request.scopes = self.issued.get(value, (None, []))
        wanted = f'repository:{request.repository}:pull' + ('' if request.method in ('GET', 'HEAD') else ',push')
        if any(scope.startswith(wanted) for scope in request.scopes):
            return None
        return error(401, 'UNAUTHORIZED', 'log in', WWW_Authenticate=f'Bearer realm="http://{request.headers["Host"]}/token"')


def hints(run):
    """Distinct ones: the end of a log repeats its warnings."""
    return {line for line in run.errors.splitlines() if HINT in line}


def assert_streamed(site, run, says, repo='shop'):
    assert site.uploaders(run.layers[-1], repo) == [CLIENT], site.proxy.requests
    assert len(hints(run)) == 1 and says in run.all, run
    assert_not_stored(site.world.store)


def build_at_once(site, count, *flags):
    """Clients build one project; no upload proceeds until each has asked for the lock of each layer. The layers, and the runs."""
    world, project, asked, others = site.world, site.project(), threading.Event(), site.handle

    def hold(request):
        if request.kind == 'uploads':
            asked.wait(RUN_SECONDS_MAX)
        return others(request)

    def requests():
        return sum(node.log.count('upload lock requested') for node in site.mesh.nodes.values())
    site.handle, before = hold, requests()
    repo = f'shop-{site.count}'
    processes = [world.start(project, 'build', *site.flags(repo), *flags, store=world.path(f'store-{n}')) for n in range(count)]
    wait_until(lambda: requests() - before >= LAYERS * count, 'all clients want all layers', RUN_SECONDS_MAX)
    asked.set()
    runs = [finish(process) for process in processes]
    site.handle = others
    assert all(run.code == 0 for run in runs), runs
    for number in range(count):
        assert_not_stored(world.path(f'store-{number}'))
    [tags] = site.registry.stages(repo).values()
    return [site.uploaders(layer, repo) for layer in site.layers(repo, tags[0])], runs


def test_a_layer_streams_through_one_of_many_clients(world):
    site = Site(world, 'ab')
    site.start()
    uploaders, runs = build_at_once(site, 3, '--log-verbose')
    assert uploaders == [[CLIENT]] * LAYERS, uploaders
    # Streaming is the default, so only the verbose log mentions it.
    assert max(run.output.count(HINT) for run in runs) == 1 and not any(map(hints, runs)), runs
    assert any('list the registry under `uploads`' in run.all for run in runs), runs
    assert not site.sent_by('a') + site.sent_by('b')
    assert not any(site.mesh[name].refused()['rights'] for name in 'ab')


@slow
def test_a_node_uploads_once_with_its_own_credentials(world):
    site = Site(world, handle=Tokens())
    docker_config(world, 'node-login', site.host, 'node', PASSWORDS['node'])
    site.start({'classes': ['default'], 'dockerConfig': world.path('node-login')})
    uploaders, runs = build_at_once(site, 3)
    assert uploaders == [['a']] * LAYERS and not any(HINT in run.all for run in runs), (uploaders, runs)
    assert site.outcomes() == {'uploaded': LAYERS}

    # Layers of a base in another registry, of each stage, and of a final repo take the same way.
    origin = site.mesh.registry()
    base = f'FROM {push_shell(origin, busybox())}\nRUN echo one > /one\n'
    site.mesh['a'].settings['registry'] = {'listen': '127.0.0.1:5080', 'upstreams': [
        {'name': 'origin', 'url': f'http://{origin.host}', 'allow': ['**']}]}
    final = site.start_proxy(lambda request: None)
    site.mesh['a'].settings['uploads'].append({'registry': final.host, 'plainHTTP': True})
    site.mesh['a'].stop()
    site.mesh.start()
    before = site.mesh.traffic()[0]
    run = site.build('shop', f'--final-repo={final.host}/live', project=site.project(base))
    assert [site.uploaders(layer) for layer in run.layers] == [['a']] * 3, site.proxy.requests
    assert site.layers('live', run.report['Images']['app']['DockerTag']) == run.layers
    assert [request.sender for request in final.seen('PUT', 'uploads')].count('a') == 3, final.requests
    assert site.mesh.traffic()[0] - before < len(busybox()) / 4, 'the client downloaded a layer'
    assert {request.kind for request in site.sent_by('a')} <= {'uploads', None}, 'a node uploads blobs only'
    assert {request.user for request in site.sent_by('a') if request.status in (201, 202)} == {'node'}


@slow
def test_a_node_uploads_with_a_token_of_the_client(world):
    tokens = Tokens()
    site = Site(world, handle=tokens)
    site.start({})
    shared = {'uploads': {'shareTokens': [site.host]}}

    # Not without the client's consent for this registry.
    run = site.build(uploads={'shareTokens': ['registry.test']})
    assert_streamed(site, run, 'uploads.shareTokens')

    def jwt(**claims):
        return 'e30.' + base64.urlsafe_b64encode(json.dumps(claims).encode()).decode().rstrip('=') + '.c2ln'
    encoded = base64.b64encode(PASSWORDS['client'].encode()).decode()
    usual = tokens.form
    for says, tokens.form in (
            ('has no expiry', lambda user, number: {'token': jwt(jti=number)}),
            ('contains the credential', lambda user, number: {'token': encoded, 'expires_in': 300})):
        assert_streamed(site, site.build(**shared), says)
    assert not any(request.authorization for request in site.sent_by('a')), site.sent_by('a')

    # The first token expires between two requests of the upload.
    expired = []

    def expiring(request):
        if request.sender == 'a' and request.method == 'PUT' and not expired:
            expired.append(request.headers['Authorization'].split()[1])
            tokens.issued[expired[0]] = None, []
        return tokens(request)
    tokens.form, site.handle = usual, expiring
    run = site.build(**shared)
    [commit] = site.commits(run.layers[-1])
    assert (commit.sender, commit.user, commit.scopes) == ('a', 'client', ['repository:shop:pull,push']), commit
    assert expired and HINT not in run.all, run
    assert all(request.path != '/token' for request in site.sent_by('a'))
    assert not any(token in site.mesh['a'].log for token in tokens.issued), 'a token is in the log'


def test_a_password_stays_on_the_client(world):
    basic = 'Basic ' + base64.b64encode(f'client:{PASSWORDS["client"]}'.encode()).decode()

    def check(request):
        request.authorization = request.headers.pop('Authorization', '')
        if request.authorization != basic:
            return error(401, 'UNAUTHORIZED', 'log in', WWW_Authenticate='Basic realm="r"')
    site = Site(world, handle=check)
    site.start({})
    assert_streamed(site, site.build(uploads={'shareTokens': [site.host]}), 'issues no tokens')
    assert site.sent_by('a') and not any(request.authorization for request in site.sent_by('a'))


def test_refused_uploads(world):
    """The mesh has no ledger, so the client itself may push wherever the registry lets it."""
    def drop(request):
        if request.sender == 'a':
            raise ConnectionError
    tokens = Tokens()
    site = Site(world, handle=tokens)
    elsewhere, down = site.start_proxy(lambda request: None), site.start_proxy(drop)
    docker_config(world, 'node-login', site.host, 'node', PASSWORDS['node'])
    site.start({'classes': ['default'], 'dockerConfig': world.path('node-login')}, {'registry': down.host, 'plainHTTP': True},
               classes=[{'name': 'default', 'publish': ['shop']}])
    node = site.mesh['a']

    def assert_refused(outcome, says, run, before):
        assert site.outcomes().get(outcome, 0) > before[0].get(outcome, 0), site.outcomes()
        assert says in node.log[before[1]:] and says in run.all, (node.log[before[1]:], run)

    def counts():
        return site.outcomes(), len(node.log)

    before, run = counts(), site.build('other')
    assert_refused('refused_class', f'may not publish to {site.host}', run, before)
    assert_streamed(site, run, HINT, 'other')
    assert not site.sent_by('a')

    before, run = counts(), site.build(host=elsewhere.host)
    assert_refused('refused_address', f'does not list {elsewhere.host}', run, before)

    for status in (307, 202):
        def redirect(request, status=status):
            denied = tokens(request)
            if denied or request.sender != 'a':
                return denied
            return respond(status, Location=f'http://{elsewhere.host}{request.target}')
        site.handle = redirect
        before, run = counts(), site.build()
        assert_refused('refused_redirect', 'redirects the push', run, before)
        assert_streamed(site, run, HINT)
    assert {request.sender for request in elsewhere.requests} == {CLIENT}, elsewhere.requests

    run = site.build(host=down.host)
    assert len(hints(run)) == 1 and site.outcomes()['failed'] and 'upload failed' in node.log, run
    assert_not_stored(world.store)


@long
def test_a_blob_that_rotted_on_the_node(world):
    """The registry rejects it, and the node compresses the layer anew."""
    site = Site(world)
    site.start({})
    project = site.project()
    digest = site.build(project=project).layers[-1]
    path = Path(site.mesh['a'].store, 'blobs', *digest.split(':'))
    with path.open('r+b') as file:
        file.seek(1000)
        file.write(bytes(100))
    assert site.build('second', project=project).layers[-1] == digest
    assert site.uploaders(digest, 'second') == ['a'], site.proxy.requests


@long
def test_another_client_takes_over_from_one_that_is_killed(world):
    site, streams, killed = Site(world), threading.Event(), threading.Event()

    def hold(request):
        if len(request.body) >= BIG_BYTES and not streams.is_set():
            streams.set()
            killed.wait(RUN_SECONDS_MAX)
            raise ConnectionError
    site.handle = hold
    site.start()
    project = site.project()
    first = world.start(project, 'build', *site.flags(), store=world.path('first'))
    assert streams.wait(RUN_SECONDS_MAX), finish(first)
    second = world.start(project, 'build', *site.flags())
    wait_until(lambda: site.mesh['a'].log.count('upload lock requested') >= 2 * LAYERS, 'the second client waits')
    first.kill()
    killed.set()
    run = finish(second)
    assert run.code == 0, run
    [[tag]] = site.registry.stages('shop').values()
    assert site.uploaders(site.layers('shop', tag)[-1]) == [CLIENT]


@long
def test_a_registry_that_restarts_during_an_upload(world):
    site, stopped = Site(world), threading.Event()

    def stop(request):
        if len(request.body) >= BIG_BYTES and not stopped.is_set():
            site.registry.stop()
            stopped.set()
    site.handle = stop
    site.start({})
    process = world.start(site.project(), 'build', *site.flags())
    wait_until(lambda: 'upload failed' in site.mesh['a'].log, 'the node gives up', RUN_SECONDS_MAX)
    site.registry.start()
    run = finish(process)
    assert run.code == 0, run
    [[tag]] = site.registry.stages('shop').values()
    assert len(site.layers('shop', tag)) == LAYERS
