"""Services on free loopback ports: docker-registry, a client for what is in it, and a relay before it that fails."""
import base64, json, os, socket, subprocess, threading, time, urllib.error, urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

START_SECONDS_MAX = 20
MANIFEST_TYPES = ', '.join([
    'application/vnd.docker.distribution.manifest.v2+json', 'application/vnd.oci.image.manifest.v1+json',
    'application/vnd.docker.distribution.manifest.list.v2+json', 'application/vnd.oci.image.index.v1+json'])


def collect_garbage_rarely():
    """For the Go programs of a test run. By default docker-registry spends a quarter of its user time in the collector.
    Benchmarks do not call this: their peers keep the defaults."""
    os.environ.setdefault('GOGC', '800')
    os.environ.setdefault('GOMEMLIMIT', '1GiB')


def go_variables():
    return {name: os.environ[name] for name in ('GOGC', 'GOMEMLIMIT') if name in os.environ}


class Deadline(Exception):
    """Something did not happen in time: the only failure after which a test is tried once more."""


def free_port():
    with socket.socket() as listener:
        listener.bind(('127.0.0.1', 0))
        return listener.getsockname()[1]


def wait_until(condition, what, seconds=START_SECONDS_MAX, pause=0.05):
    """What `condition` gave when it held."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        if found := condition():
            return found
        time.sleep(pause)
    raise Deadline(f'{what}: not after {seconds} s')


def by_stage(tags):
    """The tags of each stage, by its digest; others are left out."""
    found = {}
    for tag in tags:
        digest, dash, timestamp = tag.rpartition('-')
        if dash and len(digest) == 56 and timestamp.isdigit():
            found.setdefault(digest, []).append(tag)
    return found


class Registry:
    """A docker-registry with its files in `folder`, on the same port after every start."""

    USER, PASSWORD = 'porter', 'correct-horse'
    # bcrypt of the password, cost 5.
    HTPASSWD = USER + ':$2b$05$abcdefghijklmnopqrstuuZ0Fx87Pb/Aqb0E90lfvCwzXnaFKUHpS\n'

    def __init__(self, folder, locked=False, port=None):
        self.folder, self.locked, self.process = folder, locked, None
        self.port = port or free_port()
        self.host = f'localhost:{self.port}'
        os.makedirs(folder)
        config = {
            'version': 0.1, 'log': {'level': 'warn', 'accesslog': {'disabled': True}},
            'storage': {'filesystem': {'rootdirectory': folder + '/data'}, 'delete': {'enabled': True}},
            'http': {'addr': f'127.0.0.1:{self.port}'}}
        if locked:
            config['auth'] = {'htpasswd': {'realm': 'test', 'path': folder + '/htpasswd'}}
            with open(folder + '/htpasswd', 'w') as file:
                file.write(self.HTPASSWD)
        with open(folder + '/config.yml', 'w') as file:
            json.dump(config, file)

    def start(self):
        log = open(self.folder + '/log', 'ab')
        self.process = subprocess.Popen(
            ['docker-registry', 'serve', self.folder + '/config.yml'], stdout=log, stderr=log, stdin=subprocess.DEVNULL)
        wait_until(self.answers, f'docker-registry at {self.host}')

    def stop(self):
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None

    def read_only(self, is_on=True):
        """Starts again, and takes nothing, or something again."""
        path = self.folder + '/config.yml'
        with open(path) as file:
            config = json.load(file)
        config['storage']['maintenance'] = {'readonly': {'enabled': is_on}}
        with open(path, 'w') as file:
            json.dump(config, file)
        self.stop()
        self.start()

    def answers(self):
        try:
            return self.request('GET', '/v2/')[0] == 200
        except OSError:
            return False

    def request(self, method, path, body=None, **headers):
        """Status, headers and body of an answer."""
        headers = {name.replace('_', '-'): value for name, value in headers.items()}
        if self.locked:
            headers['Authorization'] = 'Basic ' + base64.b64encode(f'{self.USER}:{self.PASSWORD}'.encode()).decode()
        request = urllib.request.Request(
            path if path.startswith('http') else f'http://127.0.0.1:{self.port}{path}', body, headers, method=method)
        try:
            with urllib.request.urlopen(request, timeout=30) as answer:
                return answer.status, answer.headers, answer.read()
        except urllib.error.HTTPError as error:
            return error.code, error.headers, error.read()

    def tags(self, repository):
        status, _, body = self.request('GET', f'/v2/{repository}/tags/list')
        return sorted(json.loads(body).get('tags') or []) if status == 200 else []

    def manifest(self, repository, reference):
        """A manifest as a value, and its digest."""
        status, headers, body = self.request('GET', f'/v2/{repository}/manifests/{reference}', Accept=MANIFEST_TYPES)
        assert status == 200, f'{repository}:{reference}: {status} {body[:300]}'
        return json.loads(body), headers['Docker-Content-Digest']

    def digests(self, repository):
        """What every tag holds."""
        return {tag: self.manifest(repository, tag)[1] for tag in self.tags(repository)}

    def blob(self, repository, digest):
        status, _, body = self.request('GET', f'/v2/{repository}/blobs/{digest}')
        assert status == 200, f'{repository}@{digest}: {status}'
        return body

    def config(self, repository, reference):
        manifest, _ = self.manifest(repository, reference)
        return json.loads(self.blob(repository, manifest['config']['digest']))

    def push_blob(self, repository, data, digest):
        status, headers, body = self.request('POST', f'/v2/{repository}/blobs/uploads/', b'')
        assert status == 202, f'{status} {body[:300]}'
        location = headers['Location']
        mark = '&' if '?' in location else '?'
        status, _, body = self.request(
            'PUT', f'{location}{mark}digest={digest}', data, Content_Type='application/octet-stream')
        assert status == 201, f'{status} {body[:300]}'

    def push_manifest(self, repository, reference, data, media_type):
        status, _, body = self.request('PUT', f'/v2/{repository}/manifests/{reference}', data, Content_Type=media_type)
        assert status == 201, f'{status} {body[:300]}'

    def delete_manifest(self, repository, digest):
        status, _, body = self.request('DELETE', f'/v2/{repository}/manifests/{digest}')
        assert status == 202, f'{status} {body[:300]}'

    def lose_blob(self, digest):
        """Removes a blob's bytes behind the registry's back."""
        hexadecimal = digest.split(':')[1]
        os.unlink(f'{self.folder}/data/docker/registry/v2/blobs/sha256/{hexadecimal[:2]}/{hexadecimal}/data')

    def stages(self, repository):
        """The stages' digests of a repository, with their tags."""
        return by_stage(self.tags(repository))


class Relay:
    """Stands before a registry, and answers what `fault` says in its place: it gets the method and the path of a request, and
    gives None, or a status and whether the registry does what it was asked all the same. It may take its time, too."""

    def __init__(self, registry, fault=lambda method, path: None, address='127.0.0.1'):
        relay = self
        self.registry, self.fault = registry, fault
        self.failed = []  # path and body of each request that failed so

        class Handler(BaseHTTPRequestHandler):
            protocol_version = 'HTTP/1.1'

            def forward(self):
                body = self.rfile.read(int(self.headers['Content-Length'] or 0))
                headers = {name: ', '.join(self.headers.get_all(name)) for name in self.headers}
                self.give(*relay.answer(self.command, self.path, headers, body))

            do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = forward

            def give(self, status, headers, body):
                self.send_response_only(status)
                for name, value in headers.items():
                    if name.lower() not in ('connection', 'content-length', 'transfer-encoding'):
                        self.send_header(name, value)
                if status != 204:
                    self.send_header('Content-Length', headers.get('Content-Length', len(body)))
                self.end_headers()
                if self.command != 'HEAD':
                    self.wfile.write(body)

            def log_message(self, *arguments):
                pass

        self.server = ThreadingHTTPServer((address, 0), Handler)
        self.server.handle_error = lambda *arguments: None  # weft hangs up
        self.server.daemon_threads = True
        self.host = f'{address}:{self.server.server_address[1]}'
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def answer(self, method, path, headers, body):
        """Status, headers and body for a request."""
        status, is_done = self.fault(method, path) or (None, True)
        answer = self.registry.request(method, path, body or None, **headers) if is_done else None
        if not status:
            return answer
        self.failed.append((path, body))
        return status, {}, b''

    def stop(self):
        self.server.shutdown()
        self.server.server_close()
