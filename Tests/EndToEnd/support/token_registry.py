"""A docker-registry with its own token authentication, and a token server that signs JWTs for it."""
import base64
import json
import re
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

from mesh_world import NET, HubRegistry, within
from world import need

SERVICE, ISSUER = 'registry', 'tokens'
TOKEN_SECONDS = 300


def url_safe(data):
    return base64.urlsafe_b64encode(data).rstrip(b'=').decode()


def signed_token(header, claims, key):
    """A JWT, signed with the RSA key in the file `key`."""
    signed = '.'.join(url_safe(json.dumps(part).encode()) for part in (header, claims))
    signature = subprocess.run(
        ['openssl', 'dgst', '-sha256', '-sign', key], input=signed.encode(), check=True, capture_output=True)
    return f'{signed}.{url_safe(signature.stdout)}'


class TokenRegistry(HubRegistry):
    """Beside a mesh's bridge. `login` (USER:PASSWORD) gets every scope that it asks for, and nobody else a token."""

    def __init__(self, mesh, login, name=f'{NET}.1', port=None):
        need('docker-registry', 'openssl')
        super().__init__(mesh, port=port)
        self.key, certificate = self.folder + '/token.key', self.folder + '/token.pem'
        subprocess.run(['openssl', 'req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', f'/CN={ISSUER}', '-keyout', self.key,
                        '-out', certificate], check=True, capture_output=True)
        self.certificate = ''.join(Path(certificate).read_text().splitlines()[1:-1])
        self.askers = set()  # addresses that asked for a token
        self.server = within(mesh.hub, lambda: ThreadingHTTPServer((f'{NET}.1', 0), self.handler(login)))
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()
        path = Path(self.folder, 'config.yml')
        realm = f'http://{name}:{self.server.server_address[1]}/token'
        token = {'realm': realm, 'service': SERVICE, 'issuer': ISSUER, 'rootcertbundle': certificate}
        path.write_text(json.dumps(json.loads(path.read_text()) | {'auth': {'token': token}, 'log': {'level': 'warn'}}))
        mesh.world.services.append(self)
        self.start()

    def handler(self, login):
        registry, expected = self, 'Basic ' + base64.b64encode(login.encode()).decode()

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                registry.askers.add(self.client_address[0])
                if self.headers['Authorization'] != expected:
                    return self.send_error(401)
                token = registry.token(parse_qs(urlsplit(self.path).query).get('scope', []))
                self.send_response(200)
                self.end_headers()
                return self.wfile.write(json.dumps({'token': token, 'expires_in': TOKEN_SECONDS}).encode())

            def log_message(self, *arguments):
                pass
        return Handler

    def token(self, scopes):
        access = [{'type': kind, 'name': name, 'actions': actions.split(',')}
                  for kind, name, actions in (scope.split(':') for scope in scopes)]
        now = int(time.time())
        claims = {'iss': ISSUER, 'sub': 'user', 'aud': SERVICE, 'iat': now, 'nbf': now, 'exp': now + TOKEN_SECONDS,
                  'access': access}
        return signed_token({'alg': 'RS256', 'x5c': [self.certificate]}, claims, self.key)

    def request(self, method, path, body=None, **headers):
        repository = re.split('/(?:blobs|manifests|tags|referrers)/', urlsplit(path).path.removeprefix('/v2/'))[0]
        token = self.token([f'repository:{repository}:pull,push'] if repository else [])
        return super().request(method, path, body, **{'Authorization': f'Bearer {token}', **headers})

    def uploaders(self):
        """Digest → the addresses that completed an upload of that blob, from the access log."""
        found = {}
        for words in map(str.split, Path(self.folder, 'log').read_text().splitlines()):
            if words[5:6] == ['"PUT'] and '/blobs/uploads/' in words[6] and words[8] == '201':
                found.setdefault(parse_qs(urlsplit(words[6]).query)['digest'][0], []).append(words[0])
        return found

    def stop(self):
        super().stop()
        self.server.shutdown()
        self.server.server_close()
