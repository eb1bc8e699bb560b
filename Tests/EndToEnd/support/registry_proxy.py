"""A proxy in front of a real docker-registry, for tests that imitate one behaviour of another registry.

    def handle(request):
        if request.kind == 'manifests' and request.method == 'PUT':
            return error(415, 'MANIFEST_INVALID', 'manifest invalid')

    proxy = start_proxy(world, handle)
    world.build(project, f'--repo={proxy.host}/shop')
    proxy.registry.tags('shop')
"""
import json
import re
import traceback
from typing import NamedTuple
from urllib.parse import parse_qs, urlsplit

from services import Relay

API_PATH = re.compile(r'/v2/(.+)/(tags|manifests|referrers|blobs/uploads|blobs)/([^/]*)')


class Response(NamedTuple):
    """Header names are in title case: `Www-Authenticate`. A changed body needs its `Content-Length` removed."""

    status: int
    headers: dict
    body: bytes


def respond(status, value=None, **headers):
    """A response with `value` as JSON; `_` in a header's name stands for `-`."""
    headers = {name.replace('_', '-').title(): text for name, text in headers.items()}
    if value is None:
        return Response(status, headers, b'')
    return Response(status, {'Content-Type': 'application/json', **headers}, json.dumps(value).encode())


def error(status, code, message, detail=None, **headers):
    """An error document of the distribution specification."""
    return respond(status, {'errors': [{'code': code, 'message': message, 'detail': detail}]}, **headers)


class Request:
    """`kind` is tags, manifests, referrers, blobs or uploads; like `repository` and `reference` it is None for other paths."""

    def __init__(self, registry, method, target, headers, body):
        self.registry, self.method, self.target, self.body = registry, method, target, body
        self.headers = {name.title(): value for name, value in headers.items()}
        address = urlsplit(target)
        self.path, self.query = address.path, parse_qs(address.query)
        found = API_PATH.fullmatch(self.path)
        self.repository, kind, self.reference = found.groups() if found else (None, None, None)
        self.kind = 'uploads' if kind == 'blobs/uploads' else kind
        self.status = None  # of the response, once there is one

    def forward(self):
        """The registry's response to `method`, `target`, `headers` and `body` as they are now."""
        headers = {name: value for name, value in self.headers.items() if name != 'Content-Length'}
        status, headers, body = self.registry.request(self.method, self.target, self.body or None, **headers)
        return Response(status, {name.title(): value for name, value in headers.items()}, body)

    def __repr__(self):
        return f'{self.method} {self.target} {self.status}'


class RegistryProxy(Relay):
    """`handle(request)` returns a Response, or None to forward the request; ConnectionError drops the connection.

    It runs on several threads at once, may block, and may be replaced between builds.
    """

    def __init__(self, registry, handle=lambda request: None, address='127.0.0.1'):
        self.handle = handle
        self.requests = []  # in the order of arrival
        self.failures = []
        super().__init__(registry, address=address)

    def answer(self, method, path, headers, body):
        request = Request(self.registry, method, path, headers, body)
        self.requests.append(request)
        try:
            response = self.handle(request) or request.forward()
        except OSError:
            raise
        except Exception:
            self.failures.append(f'the proxy failed on {request}:\n{traceback.format_exc()}')
            raise
        request.status = response.status
        return response

    def seen(self, method, kind):
        return [request for request in self.requests if (request.method, request.kind) == (method, kind)]

    def crashes(self):
        """Exceptions of `handle` fail the test: to weft they look like lost connections, which it retries."""
        return self.failures


def start_proxy(world, handle=lambda request: None, registry=None):
    """A proxy that ends with the test, in front of `registry` or of a new one."""
    proxy = RegistryProxy(registry or world.registry(), handle)
    world.services.append(proxy)
    return proxy
