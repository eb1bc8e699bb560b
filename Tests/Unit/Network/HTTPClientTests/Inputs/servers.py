"""HTTP, TLS and proxy servers on loopback. Prints their ports, and serves until standard input ends.

Usage: servers.py CERTIFICATE_DIRECTORY. A path is /ACTION/NAME; /event/NAME waits for what an action reports under NAME.
"""
import collections
import contextlib
import http.server
import queue
import select
import socket
import socketserver
import ssl
import sys
import threading

MEBIBYTE = 1 << 20
events = collections.defaultdict(queue.Queue)
events_lock = threading.Lock()
ports = []


def event(name):
    with events_lock:
        return events[name]


def relay(client, port):
    """Only to the servers of this file, whatever host was asked for."""
    assert port in ports
    with socket.create_connection(('127.0.0.1', port)) as server:
        while True:
            for source in select.select([client, server], [], [])[0]:
                data = source.recv(MEBIBYTE)
                if not data:
                    return
                (server if source is client else client).sendall(data)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'
    disable_nagle_algorithm = True

    def log_message(self, *arguments):
        pass

    def respond(self, body, status=200):
        self.wfile.write(b'HTTP/1.1 %d Status\r\nContent-Length: %d\r\n\r\n' % (status, len(body)))
        if self.command != 'HEAD':
            self.wfile.write(body)

    def body(self):
        return self.rfile.read(int(self.headers.get('Content-Length', 0)))

    def wait_for_close(self, name):
        with contextlib.suppress(OSError):
            while self.rfile.read1(MEBIBYTE):
                pass
        self.close_connection = True
        event(name).put('closed')

    def serve(self):
        _, action, name, *_ = self.path.split('/') + ['']
        getattr(self, 'serve_' + action, self.serve_head)(name)

    do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = serve

    def serve_head(self, name):
        self.body()
        self.respond('\n'.join([self.requestline] + sorted(f'{key}: {value}' for key, value in self.headers.items())).encode())

    def serve_event(self, name):
        self.respond(event(name).get().encode())

    def serve_pending(self, name):
        self.respond(str(event(name).qsize()).encode())

    def serve_port(self, name):
        self.respond(str(self.client_address[1]).encode())

    def serve_subject(self, name):
        self.respond(self.connection.getpeercert()['subject'][0][0][1].encode())

    def serve_echo(self, name):
        self.respond(self.body())

    def serve_raw(self, name):
        """The request's body is the response."""
        self.wfile.write(self.body())
        self.close_connection = True
        event(name).put('served')

    def serve_hold(self, name):
        self.wfile.write(self.body())
        event(name).put('held')
        self.wait_for_close(name)

    def serve_early(self, name):
        self.respond(b'early', int(name))
        self.wait_for_close(name)

    def serve_stall(self, name):
        """Reads nothing of the body."""
        threading.Event().wait()

    def serve_goodbye(self, name):
        """Closes a TLS connection as servers do when it is idle: with close_notify, after the client has its response."""
        self.respond(b'')
        event(name + '-go').get()
        self.connection.setblocking(False)
        with contextlib.suppress(OSError):
            self.connection.unwrap()
        self.close_connection = True
        event(name).put('closed')

    def serve_go(self, name):
        event(name + '-go').put('')
        self.respond(b'')

    def serve_flood(self, name):
        """128 MiB; reports how many were sent when the client first stopped reading, or all."""
        self.wfile.write(b'HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n' % (128 * MEBIBYTE))
        block, is_reported = bytes(16384), False
        for sent in range(0, 128 * MEBIBYTE, len(block)):
            if not is_reported and not select.select([], [self.connection], [], 0.5)[1]:
                event(name).put(str(sent // MEBIBYTE))
                is_reported = True
            self.wfile.write(block)
        event(name).put('128')

    def do_CONNECT(self):
        status = {'Basic good': 200, 'Basic banned': 403}.get(self.headers['Proxy-Authorization'], 407)
        if self.headers['Authorization']:
            status = 400
        self.wfile.write(b'HTTP/1.1 %d Status\r\nContent-Length: 0\r\n\r\n' % status)
        self.close_connection = True
        if status == 200:
            relay(self.connection, int(self.path.rpartition(':')[2]))


class Socks(socketserver.StreamRequestHandler):
    def handle(self):
        self.rfile.read(self.rfile.read(2)[1])
        self.wfile.write(b'\5\0')
        head = self.rfile.read(5)
        assert head[:4] == b'\5\1\0\3', 'the client resolved the name itself'
        port = int.from_bytes(self.rfile.read(head[4] + 2)[-2:], 'big')
        self.wfile.write(bytes([5, 0 if port in ports else 2, 0, 1]) + bytes(6))
        if port in ports:
            relay(self.connection, port)


class Silent(socketserver.StreamRequestHandler):
    def handle(self):
        self.rfile.read()


class NoTLS(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b'HTTP/1.1 400 Bad Request\r\n\r\n')
        self.rfile.read()


class Server(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 256
    tls = None

    def finish_request(self, request, address):
        with contextlib.suppress(OSError), self.tls.wrap_socket(request, server_side=True) if self.tls else request as stream:
            super().finish_request(stream, address)


def start(handler, certificate=None, client_ca=None):
    server = Server(('127.0.0.1', 0), handler)
    if certificate:
        server.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        server.tls.load_cert_chain(f'{sys.argv[1]}/{certificate}.pem', f'{sys.argv[1]}/{certificate}.key')
    if client_ca:
        server.tls.verify_mode = ssl.CERT_REQUIRED
        server.tls.load_verify_locations(f'{sys.argv[1]}/{client_ca}.pem')
    ports.append(server.server_address[1])
    threading.Thread(target=server.serve_forever, daemon=True).start()


start(Handler)
start(Handler, 'registry')
start(Handler, 'node-2', client_ca='mesh')
start(Socks)
start(Silent)
start(NoTLS)
print(*ports, flush=True)
sys.stdin.read()
