"""Docker configs with logins, and token authentication for a registry proxy."""
import base64
import json
from pathlib import Path

from services import Registry
from world import image, werf

from support.registry_proxy import error, respond

LOGIN = f'{Registry.USER}:{Registry.PASSWORD}'


def small(world, base='scratch', name='shop'):
    files = {'Dockerfile': f'FROM {base}\nCOPY word /word\n', 'word': 'first\n', 'werf.yaml': werf(image('app'))}
    return world.project(files, name)


def write(path, content):
    path = Path(path)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(content if isinstance(content, str) else json.dumps(content))
    return str(path)


def encoded(login):
    return base64.b64encode(login.encode()).decode()


def auths(logins):
    return {'auths': {key: {'auth': encoded(login)} for key, login in logins.items()}}


class TokenAuth:
    """Token authentication. `grant(repository, actions)` gives the allowed actions; a listing needs `listing`."""

    def __init__(self, grant=lambda repository, actions: actions, listing='pull'):
        self.grant, self.listing = grant, listing

    def __call__(self, request):
        if request.path == '/token':
            scopes = [scope.split(':') for scope in request.query.get('scope', [])]
            granted = [f'{name}:{action}' for _, name, actions in scopes for action in self.grant(name, actions.split(','))]
            return respond(200, {'token': '+'.join(['token', *granted])})
        action = self.listing if request.kind == 'tags' else 'pull' if request.method in ('GET', 'HEAD') else 'push'
        if f'{request.repository}:{action}' in request.headers.pop('Authorization', '').split('+'):
            return None
        challenge = f'Bearer realm="http://{request.headers["Host"]}/token",scope="repository:{request.repository}:{action}"'
        return error(401, 'UNAUTHORIZED', 'authentication required', WWW_Authenticate=challenge)
