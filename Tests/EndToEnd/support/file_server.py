"""An HTTP server for `ADD`, which counts what it sends."""
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from support.docker_world import WebServer


class Files(WebServer):
    """/file redirects to `target`, which has `body` and `headers`. `sent` counts the bodies. With a `login`, each request
    needs that Authorization; `logins` are those that came."""

    def __init__(self, world, port=0):
        self.target, self.body, self.headers, self.status, self.sent = '/one', b'', {}, 200, 0
        self.login, self.logins = None, set()
        files = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                is_same = self.headers.get('If-None-Match', '') == files.headers.get('ETag') and files.status == 200
                status = 302 if self.path == '/file' else 304 if is_same else files.status
                files.logins.add(self.headers.get('Authorization'))
                if files.login and self.headers.get('Authorization') != files.login:
                    status = 401
                body = files.body if status == 200 else b''
                self.send_response(status)
                for name, value in {'Location': files.target, 'Content-Length': len(body), **files.headers}.items():
                    self.send_header(name, value)
                self.end_headers()
                if body and self.command == 'GET':
                    files.sent += 1
                    self.wfile.write(body)

            do_HEAD = do_GET

            def log_message(self, *arguments):
                pass

        self.server = ThreadingHTTPServer(('127.0.0.1', port), Handler)
        self.url = f'http://127.0.0.1:{self.server.server_port}/file'
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()
        world.services.append(self)
