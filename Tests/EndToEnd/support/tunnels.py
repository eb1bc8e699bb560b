"""Certificates, proxies and a TLS front. Whatever host a proxy is asked for, it connects to that port of 127.0.0.1."""
import base64
import contextlib
import select
import socket
import socketserver
import ssl
import subprocess
import threading

from world import need

USER, PASSWORD, LOGIN = b'me', b'p@ss:/', 'me:p%40ss%3A%2F@'


def certificate(world, name, issuer=None, hosts=None):
    """The path of a new certificate, a CA's unless it has `hosts`. Its key is at that path plus `.key`."""
    path = world.path(name + '.pem')
    command = [need('openssl'), 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes',
               '-subj', f'/CN={name}', '-out', path, '-keyout', path + '.key']
    command += ['-CA', issuer, '-CAkey', issuer + '.key'] if issuer else []
    command += ['-addext', f'subjectAltName={hosts}', '-addext', 'basicConstraints=CA:FALSE'] if hosts else []
    subprocess.run(command, check=True, capture_output=True)
    return path


class Front(socketserver.ThreadingTCPServer):
    """Passes connections on to a port. With a certificate it ends their TLS, and records the names in SNI."""

    daemon_threads = True

    def __init__(self, world, pem=None, upstream=None):
        super().__init__(('127.0.0.1', 0), None)
        self.port, self.upstream, self.tls, self.names, self.targets = self.server_address[1], upstream, None, [], []
        self.host = f'127.0.0.1:{self.port}'
        if pem:
            self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            self.tls.load_cert_chain(pem, pem + '.key')
            self.tls.sni_callback = lambda _, name, __: self.names.append(name)
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()
        world.services.append(self)

    def stop(self):
        self.shutdown()
        self.server_close()

    def negotiate(self, client):
        """The port to connect to, or None."""
        return self.upstream

    def finish_request(self, client, address):
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with contextlib.suppress(OSError), self.tls.wrap_socket(client, server_side=True) if self.tls else client as near:
            if port := self.negotiate(near):
                with socket.create_connection(('127.0.0.1', port)) as far:
                    far.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    while data := (source := select.select([near, far], [], [])[0][0]).recv(1 << 20):
                        (far if source is near else near).sendall(data)


class ConnectProxy(Front):
    def negotiate(self, client):
        head = b''
        while not head.endswith(b'\r\n\r\n') and (byte := client.recv(1)):
            head += byte
        if base64.b64encode(USER + b':' + PASSWORD) not in head:
            return client.sendall(b'HTTP/1.1 407 No\r\nContent-Length: 0\r\n\r\n')
        target = head.split()[1].decode()
        self.targets.append(target)
        client.sendall(b'HTTP/1.1 200 OK\r\n\r\n')
        return int(target.rpartition(':')[2])


class SocksProxy(Front):
    """RFC 1928 and RFC 1929."""

    def negotiate(self, client):
        def read(count):
            return client.recv(count, socket.MSG_WAITALL)

        if 2 not in read(read(2)[1]):
            return client.sendall(b'\x05\xff')
        client.sendall(b'\x05\x02')
        if (read(read(2)[1]), read(read(1)[0])) != (USER, PASSWORD):
            return client.sendall(b'\x01\x01')
        client.sendall(b'\x01\x00')
        host = read(read(1)[0]).decode() if read(4)[3] == 3 else socket.inet_ntoa(read(4))
        port = int.from_bytes(read(2), 'big')
        self.targets.append(f'{host}:{port}')
        client.sendall(b'\x05\x00\x00\x01' + bytes(6))
        return port
