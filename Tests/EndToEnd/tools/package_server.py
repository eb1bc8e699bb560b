"""The server from which steps get their packages, and to which they report. It counts their work, and can hold a step."""
import posixpath
import select
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from mesh_world import within

# Lock files have the address, so it is the same in every network namespace.
ADDRESS = '127.0.0.1', 8080
URL = f'http://{ADDRESS[0]}:{ADDRESS[1]}'
MEASURES = 'steps', 'downloads', 'compiles'
# Requests for other files are those for indexes, which tools repeat by their own rules.
PACKAGE_SUFFIXES = '.c', '.crate', '.deb', '.jar', '.tar.gz', '.tgz', '.whl', '.zip'
POLL_SECONDS = 0.05
# `step` is the SHELL of every recipe, so that its RUN lines need no change to be counted.
SCRIPTS = {'report': f'exec wget -qO /dev/null --post-data "$2" {URL}/$1',
           'step': 'report steps "$1" && sh -c "$1" && report ended "$1"'}


class Hold:
    """Keeps the next step whose command has `text` from ending. The step has done its work, and still uses its mounts."""

    def __init__(self, text):
        self.text = text
        self.reached, self.released, self.killed = threading.Event(), threading.Event(), threading.Event()

    def block(self, connection):
        self.reached.set()
        while not self.released.wait(POLL_SECONDS):
            if select.select([connection], [], [], 0)[0]:
                self.killed.set()
                return


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        path = posixpath.normpath(self.path).lstrip('/')
        page = self.server.owner.pages.get(path)
        if page is None:
            return self.send_error(404)
        body = page.read_bytes() if isinstance(page, Path) else page
        self.send_response(200)
        self.send_header('Content-Length', len(body))
        if path.endswith(PACKAGE_SUFFIXES):
            self.server.owner.count('downloads', posixpath.basename(path))
            # pip keeps only what the headers let it keep.
            self.send_header('Cache-Control', 'max-age=31536000, immutable')
            self.send_header('Content-Type', 'application/octet-stream')
        else:
            self.send_header('Content-Type', 'text/html')
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        kind, text = self.path[1:], self.rfile.read(int(self.headers['Content-Length'])).decode()
        if kind != 'ended':
            self.server.owner.count(kind, text)
        elif hold := self.server.owner.take_hold(text):
            hold.block(self.connection)
            if hold.killed.is_set():
                return
        self.send_response(200)
        self.end_headers()

    def log_message(self, *arguments):
        pass


class Listener(ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, owner):
        super().__init__(ADDRESS, Handler)
        self.owner = owner
        threading.Thread(target=self.serve_forever, args=(POLL_SECONDS,), daemon=True).start()


class PackageServer:
    """Serves `pages`, path → bytes or a file, on the loopback of each network namespace in `spaces`, or else of this one."""

    def __init__(self, world, pages, spaces=()):
        self.pages, self.lock, self.hold, self.work = pages, threading.Lock(), None, []
        self.listeners = [within(space, lambda: Listener(self)) for space in spaces] or [Listener(self)]
        world.services.append(self)

    def count(self, measure, name):
        with self.lock:
            self.work.append((measure, name))

    def take_work(self):
        """Measure → the commands, packages or compiled files since the last call."""
        with self.lock:
            work, self.work = self.work, []
        return {measure: [name for kind, name in work if kind == measure] for measure in MEASURES}

    def hold_next(self, text):
        self.hold = Hold(text)
        return self.hold

    def take_hold(self, command):
        with self.lock:
            if self.hold and self.hold.text in command:
                hold, self.hold = self.hold, None
                return hold

    def stop(self):
        for listener in self.listeners:
            listener.shutdown()
            listener.server_close()
