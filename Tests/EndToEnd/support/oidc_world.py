"""Mocks of the OIDC issuers of GitHub and GitLab, after their documentation. The openssl command signs their tokens."""
import itertools
import json
import ssl
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit

from mesh_world import NET, PORT, within
from world import need

from support.token_registry import signed_token, url_safe
from support.tunnels import certificate

SERIALS = itertools.count(1)


def openssl(*words):
    return subprocess.run([need('openssl'), *words], check=True, capture_output=True).stdout


def login_variables(mesh, nodes):
    """What a job needs beside its token."""
    shown = subprocess.run([mesh.world.program, 'ca', 'show', '--json', f'{mesh.tls}/authority.pem'], check=True,
                           capture_output=True)
    return {'WEFT_MESH': '', 'WEFT_MESH_CA': json.loads(shown.stdout)['fingerprint'],
            'WEFT_MESH_JOIN': ','.join(f'{mesh[name].address}:{PORT}' for name in nodes)}


def accept_logins(mesh, nodes, login, **tls):
    """Gives these nodes the CA key and `login`, from their next start on. Returns `login_variables`."""
    for name in nodes:
        own = f'{mesh.tls}/nodes/{name}/{name}'
        files = {'certificate': f'{own}.pem', 'key': f'{own}.key', 'authority': f'{mesh.tls}/authority.pem',
                 'authorityKey': f'{mesh.tls}/authority.key'}
        mesh[name].settings = mesh[name].settings | {'login': login, 'tls': files | tls}
    return login_variables(mesh, nodes)


class Issuer:
    """Serves discovery and keys over HTTPS, beside a mesh's bridge. `tokens` has all that it has signed."""

    def __init__(self, mesh, port=0):
        self.world, self.tokens, self.key_requests, self.is_down = mesh.world, [], 0, False
        self.authority = certificate(self.world, f'issuer-ca-{next(SERIALS)}')
        pem = certificate(self.world, f'issuer-{next(SERIALS)}', self.authority, f'IP:{NET}.1')
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(pem, pem + '.key')
        self.server = within(mesh.hub, lambda: ThreadingHTTPServer((f'{NET}.1', port), self.handler()))
        self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        self.site = f'https://{NET}.1:{self.server.server_address[1]}'
        self.url = self.site + self.PATH
        self.rotate()
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()
        self.world.services.append(self)

    def stop(self):
        self.server.shutdown()
        self.server.server_close()

    def rotate(self):
        """Replaces the one key."""
        name = f'key-{next(SERIALS)}'
        self.key = self.world.path(name)
        openssl('genrsa', '-out', self.key, '2048')
        modulus = bytes.fromhex(openssl('rsa', '-in', self.key, '-noout', '-modulus').decode().partition('=')[2])
        self.public = {'kty': 'RSA', 'alg': 'RS256', 'use': 'sig', 'kid': name, 'n': url_safe(modulus), 'e': 'AQAB'}

    def config(self, *rules):
        """An element of `login.issuers`."""
        return {'kind': self.KIND, 'url': self.url, 'authority': self.authority, 'rules': list(rules)}

    def token(self, audience, header=None, **claims):
        now = int(time.time())
        parts = [{'alg': 'RS256', 'typ': 'JWT', 'kid': self.public['kid'], **(header or {})},
                 {'iss': self.url, 'aud': audience, 'iat': now, 'nbf': now - 5, 'exp': now + self.SECONDS,
                  'jti': f'id-{next(SERIALS)}', **self.CLAIMS, **claims}]
        token = signed_token(*parts, self.key)
        self.tokens.append(token)
        return token

    def document(self, request):
        if request.path == f'{self.PATH}/.well-known/openid-configuration':
            return {'issuer': self.url, 'jwks_uri': self.url + self.KEYS}
        if request.path == self.PATH + self.KEYS:
            self.key_requests += 1
            return {'keys': [self.public]}
        return None

    def handler(self):
        issuer = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                document = None if issuer.is_down else issuer.document(self)
                body = json.dumps(document).encode()
                self.send_response(200 if document else 503 if issuer.is_down else 404)
                self.send_header('Content-Length', str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *arguments):
                pass
        return Handler


class GitHub(Issuer):
    """With the URLs of Enterprise Server."""

    KIND, PATH, KEYS, SECONDS = 'github', '/_services/token', '/.well-known/jwks', 300
    CLAIMS = {'sub': 'repo:acme/shop:ref:refs/heads/main', 'repository': 'acme/shop', 'repository_id': '4711',
              'repository_owner': 'acme', 'repository_owner_id': '65', 'ref': 'refs/heads/main', 'ref_type': 'branch',
              'ref_protected': 'true', 'head_ref': '', 'base_ref': '', 'event_name': 'push', 'run_id': '900', 'run_attempt': '1'}
    PULL_REQUEST = {'sub': 'repo:acme/shop:pull_request', 'ref': 'refs/pull/7/merge', 'ref_protected': 'false',
                    'head_ref': 'fix', 'base_ref': 'main', 'event_name': 'pull_request'}

    def __init__(self, mesh):
        self.jobs = {}
        super().__init__(mesh)

    def job(self, variables, **claims):
        """The environment of a job with `id-token: write`."""
        bearer = f'request-secret-{next(SERIALS)}'
        self.jobs[f'Bearer {bearer}'] = claims
        return variables | {'GITHUB_ACTIONS': 'true', 'ACTIONS_ID_TOKEN_REQUEST_URL': f'{self.site}/idtoken?api-version=2.0',
                            'ACTIONS_ID_TOKEN_REQUEST_TOKEN': bearer, 'SSL_CERT_FILE': self.authority}

    def document(self, request):
        query, claims = parse_qs(urlsplit(request.path).query), self.jobs.get(request.headers['Authorization'])
        if query.get('api-version') == ['2.0'] and claims is not None:
            return {'value': self.token(query.get('audience', [f'{self.site}/acme'])[0], **claims)}
        return super().document(request)


class GitLab(Issuer):
    KIND, PATH, KEYS, SECONDS = 'gitlab', '', '/oauth/discovery/keys', 3600
    CLAIMS = {'sub': 'project_path:acme/shop:ref_type:branch:ref:main', 'namespace_id': '72', 'namespace_path': 'acme',
              'project_id': '20', 'project_path': 'acme/shop', 'pipeline_id': '574', 'pipeline_source': 'push', 'job_id': '302',
              'ref': 'main', 'ref_type': 'branch', 'ref_path': 'refs/heads/main', 'ref_protected': 'true', 'runner_id': 1}
    MERGE_REQUEST = {'pipeline_source': 'merge_request_event', 'ref': 'fix', 'ref_path': 'refs/heads/fix',
                     'ref_protected': 'false'}

    def job(self, variables, **claims):
        """The environment of a job with `id_tokens`."""
        return variables | {'GITLAB_CI': 'true', 'WEFT_OIDC_TOKEN': self.token(variables['WEFT_MESH_CA'], **claims)}
