"""Git's own servers on loopback, for the repositories in a test's directory; each counts the fetches that it is asked for."""
import base64
import os
import socketserver
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from world import need


class Server:
    def serve(self, world, server, scheme):
        self.server, self.fetches = server, 0
        self.host = f'127.0.0.1:{server.server_address[1]}'
        self.address = f'{scheme}://{self.host}'
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        world.services.append(self)

    def url(self, repository):
        return f'{self.address}/{os.path.basename(repository.folder)}'

    def stop(self):
        self.server.shutdown()
        self.server.server_close()


class Daemon(Server):
    """`git daemon`. While `is_silent`, it reads and never answers."""

    def __init__(self, world):
        daemon, self.is_silent = self, False
        command = [need('git'), 'daemon', '--inetd', '--export-all', '--log-destination=none', f'--base-path={world.folder}']

        class Handler(socketserver.BaseRequestHandler):
            def handle(self):
                daemon.fetches += 1
                if daemon.is_silent:
                    while self.request.recv(4096):
                        pass
                else:
                    subprocess.run(command, stdin=self.request, stdout=self.request, stderr=subprocess.DEVNULL, check=False)

        self.serve(world, socketserver.ThreadingTCPServer(('127.0.0.1', 0), Handler), 'git')


class Backend(Server):
    """`git http-backend`, behind basic authentication if there is a `login` (USER:PASSWORD)."""

    def __init__(self, world, login=None):
        backend, git = self, need('git')
        expected = login and 'Basic ' + base64.b64encode(login.encode()).decode()
        self.authorizations = set()

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
                backend.authorizations.add(self.headers.get('Authorization'))
                if expected and self.headers.get('Authorization') != expected:
                    return self.answer(401, {'WWW-Authenticate': 'Basic realm="git"'}, b'')
                path, _, query = self.path.partition('?')
                backend.fetches += path.endswith('/info/refs')
                variables = {
                    'PATH': os.environ['PATH'], 'GIT_PROJECT_ROOT': world.folder, 'GIT_HTTP_EXPORT_ALL': '1', 'PATH_INFO': path,
                    'QUERY_STRING': query, 'REQUEST_METHOD': self.command, 'CONTENT_TYPE': self.headers.get('Content-Type', ''),
                    'GIT_PROTOCOL': self.headers.get('Git-Protocol', ''),
                    'HTTP_CONTENT_ENCODING': self.headers.get('Content-Encoding', '')}
                output = subprocess.run([git, 'http-backend'], input=body, env=variables, capture_output=True, check=False).stdout
                head, _, content = output.partition(b'\r\n\r\n')
                headers = dict(line.split(': ', 1) for line in head.decode().splitlines())
                return self.answer(int(headers.pop('Status', '200')[:3]), headers, content)

            do_POST = do_GET

            def answer(self, status, headers, content):
                self.send_response(status)
                for name, value in {**headers, 'Content-Length': len(content)}.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(content)

            def log_message(self, *arguments):
                pass

        self.serve(world, ThreadingHTTPServer(('127.0.0.1', 0), Handler), 'http')


def repository(world, name, files):
    """On the branch `main`."""
    made = world.project(files, folder=name)
    made.git('branch', '-M', 'main')
    return made


def head(project):
    return project.git('rev-parse', 'HEAD').strip()


def push(project, files):
    """A new commit, and its id."""
    project.write(files)
    project.commit()
    return head(project)


def force_push(project, files):
    """A commit in place of the last one, which the repository then lacks."""
    project.write(files)
    project.git('add', '-A')
    project.git('commit', '-q', '--amend', '-m', 'Rewritten')
    project.git('reflog', 'expire', '--expire=now', '--all')
    project.git('gc', '-q', '--prune=now')
    return head(project)


def forget_clones(project):
    subprocess.run(['rm', '-rf', f'{project.folder}/.git/weft/remotes'], check=True)
