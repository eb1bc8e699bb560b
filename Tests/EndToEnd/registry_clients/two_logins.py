"""A job's login in the docker config, beside a read-only one for the same registry in DOCKER_AUTH_CONFIG."""
import base64
import json

from images import push_shell
from registries import docker_config
from support.registry_proxy import error, respond, start_proxy
from support.upload_world import PASSWORDS, Site
from tiers import slow
from world import busybox, image, werf

JOB, READER = 'client', 'reader'


class Rights:
    """Both users read, and `writers` write. As on GitLab, the token server rejects no scope."""

    def __init__(self, scheme, denial):
        self.scheme, self.denial, self.writers = scheme, denial, {JOB}

    def __call__(self, request):
        scheme, _, value = request.headers.pop('Authorization', '').partition(' ')
        request.user = base64.b64decode(value).decode().partition(':')[0] if scheme == 'Basic' else value
        if request.path == '/token':
            return respond(200, {'token': request.user, 'expires_in': 300})
        if request.repository == 'shop' and request.method not in ('GET', 'HEAD'):
            allowed = self.writers
        else:
            allowed = {JOB, READER} if request.repository in ('shop', None) else {READER}
        if scheme == self.scheme and request.user in allowed:
            return None
        if request.user and self.denial == 403:
            return error(403, 'DENIED', 'no such right')
        challenge = f'{self.scheme} realm="http://{request.headers["Host"]}/token"'
        return error(401, 'UNAUTHORIZED', 'log in', WWW_Authenticate=challenge)


def variable(host):
    return {'DOCKER_AUTH_CONFIG': json.dumps({'auths': {host: {'username': READER, 'password': 'only-reads'}}})}


def copying(world, base, folder=None):
    return world.project({'Dockerfile': f'FROM {base}\nCOPY f /f\n', 'f': 'f', 'werf.yaml': werf(image('app'))}, folder=folder)


@slow
def test_the_job_pushes_and_deletes_and_the_reader_pulls_the_base(world):
    registry = world.registry()
    base = push_shell(registry, busybox())
    proxy = start_proxy(world, registry=registry)
    project = copying(world, base.replace(registry.host, proxy.host))
    flags = [f'--repo={proxy.host}/shop', docker_config(world, 'job', proxy.host, JOB, PASSWORDS[JOB])]
    for scheme, denial in (('Bearer', 401), ('Bearer', 403), ('Basic', 401), ('Basic', 403)):
        proxy.handle = Rights(scheme, denial)
        options = {'env': variable(proxy.host), 'store': world.path(f'store-{scheme}-{denial}')}
        proxy.requests.clear()
        tag = world.build(project, *flags, **options).report['Images']['app']['DockerTag']
        assert tag in registry.tags('shop'), (scheme, denial)
        assert {request.user for request in proxy.seen('PUT', 'uploads')} == {JOB}, 'the accepted login is not remembered'
        world.weft(project, 'purge', *flags, **options)
        assert tag not in registry.tags('shop'), (scheme, denial)
    proxy.handle.writers = set()
    assert PASSWORDS[JOB] not in world.fails(project, 'build', *flags, says='no such right', **options).all


def test_the_jobs_login_goes_to_no_other_host(world):
    other = start_proxy(world, Rights('Basic', 403))
    rights = Rights('Basic', 403)

    def redirecting(request):
        denied = rights(request)
        return denied or (respond(307, Location=f'http://{other.host}{request.target}') if request.kind else None)
    own = start_proxy(world, redirecting, other.registry)
    project, login = copying(world, 'scratch'), docker_config(world, 'job', own.host, JOB, PASSWORDS[JOB])
    world.fails(project, 'build', f'--repo={own.host}/shop', login, env=variable(own.host))
    assert {request.user for request in other.requests} == {''}, other.requests
    world.fails(project, 'build', f'--repo={other.host}/shop', login, env=variable(other.host), says='no such right')
    assert {request.user for request in other.requests} == {'', READER}, other.requests


def test_a_node_gets_the_token_that_can_push(world):
    site = Site(world, handle=Rights('Bearer', 401))
    site.start({})
    run = world.build(site.project(), *site.flags(uploads={'shareTokens': [site.host]}), env=variable(site.host))
    for layer in site.layers('shop', run.report['Images']['app']['DockerTag']):
        assert site.uploaders(layer) == ['a'], run
    assert {request.user for request in site.sent_by('a')} <= {'', JOB}
    assert not [request for request in site.sent_by('a') if request.path == '/token']
