"""A mesh in a company's network, where Docker Hub is silent and only a proxy reaches the servers outside."""
import http.server
import json
import os
import re
import shutil
import socket
import socketserver
import ssl
import struct
import subprocess
import threading
from pathlib import Path

from images import HandMade, entry, shell_layer, tar
from mesh_world import NET, Mesh, ip, within
from services import wait_until
from world import busybox, need

from support.tunnels import certificate

GATEWAY, HUB_ADDRESS = f'{NET}.1', f'{NET}.250'
# On the gateway's loopback, which no other host reaches.
OUTSIDE = '127.0.0.2'


def own_etc(world):
    """Gives the test an /etc that it may change, without the host's registry settings and name servers."""
    layers = world.path('etc')
    os.makedirs(layers)
    subprocess.run(['mount', '-t', 'tmpfs', 'none', layers], check=True)
    for name in 'upper', 'work':
        os.makedirs(f'{layers}/{name}')
    options = f'lowerdir=/etc,upperdir={layers}/upper,workdir={layers}/work'
    subprocess.run(['mount', '-t', 'overlay', '-o', options, 'none', '/etc'], check=True)
    subprocess.run(['umount', '-l', layers], check=True)
    subprocess.run(['rm', '-rf', '/etc/hosts', '/etc/resolv.conf', '/etc/docker', '/etc/containers'], check=True)
    Path('/etc/hosts').write_text('127.0.0.1 localhost\n')
    Path('/etc/resolv.conf').write_text('nameserver 127.0.0.1\n')


def add_host(name, address):
    with open('/etc/hosts', 'a') as hosts:
        hosts.write(f'{address} {name}\n')


class Daemon:
    """A program in one of the mesh's network namespaces, which listens when this returns."""

    def __init__(self, mesh, space, command, address, port):
        self.log_path = Path(mesh.world.path(f'daemon-{len(mesh.world.services)}.log'))
        with open(self.log_path, 'wb') as log:
            self.process = subprocess.Popen([*mesh.inside(space), *command], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        mesh.world.services.append(self)

        def is_listening():
            with socket.socket() as probe:
                return probe.connect_ex((address, port)) == 0

        wait_until(lambda: within(mesh.space(space), is_listening), f'{command[0]} listens')

    @property
    def log(self):
        return self.log_path.read_text(errors='replace')

    def layer_readers(self, image):
        """The addresses that have downloaded the top layer of a `HandMade` from this docker-registry."""
        return set(re.findall(rf'^(\S+) .*"GET /v2/\S+/blobs/{image.layers[-1]["digest"]} ', self.log, re.MULTILINE))

    def stop(self):
        self.process.kill()
        self.process.wait()


class SilentServer(socketserver.ThreadingTCPServer):
    """Accepts connections, counts them and never answers."""

    daemon_threads = True

    def __init__(self, address):
        super().__init__(address, None)
        self.count = 0
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def finish_request(self, client, _):
        self.count += 1
        while client.recv(4096):
            pass

    def stop(self):
        self.shutdown()
        self.server_close()


class NameServer(socketserver.UDPServer):
    """Gives the gateway's address for every name."""

    def __init__(self, address):
        self.address_family = socket.AF_INET6 if ':' in address else socket.AF_INET
        super().__init__((address, 53), None)
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def finish_request(self, request, client):
        query = request[0]
        question = query[12:query.index(0, 12) + 5]
        records = [struct.pack('!HHHIH', 0xc00c, 1, 1, 0, 4) + socket.inet_aton(GATEWAY)] * (question[-4:-2] == b'\0\1')
        self.socket.sendto(query[:2] + struct.pack('!5H', 0x8180, 1, len(records), 0, 0) + question + b''.join(records), client)

    def stop(self):
        self.shutdown()
        self.server_close()


class ClosedNetwork:
    """Its nodes are not started. All registries hold the images of `storage`, through which the test reads and writes."""

    def __init__(self, world, names='a', **settings):
        own_etc(world)
        self.world, self.mesh = world, Mesh(world, names, start=False, **settings)
        self.storage, self.ca = self.mesh.registry(), certificate(world, 'company-ca')
        ip('-n', self.mesh.hub, 'addr', 'add', f'{HUB_ADDRESS}/24', 'dev', 'bridge')
        add_host('docker.io registry-1.docker.io index.docker.io', HUB_ADDRESS)
        self.docker_hub = self.serve(lambda: SilentServer((HUB_ADDRESS, 443)))

    def serve(self, make):
        """A server of this process, on the gateway."""
        server = within(self.mesh.hub, make)
        self.world.services.append(server)
        return server

    def registry(self, name, address=GATEWAY, port=443, space='hub', demands_certificate=False):
        """It has TLS by the company's CA on port 443, and else plain HTTP."""
        add_host(name, address)
        config = json.loads(Path(self.storage.folder, 'config.yml').read_text())
        config |= {'log': {'level': 'error'}, 'http': {'addr': f'{address}:{port}'}}
        if port == 443:
            pem = certificate(self.world, name, self.ca, f'DNS:{name}')
            config['http']['tls'] = {'certificate': pem, 'key': f'{pem}.key', 'clientcas': [self.ca] * demands_certificate}
        path = Path(self.world.path(f'{name}.yml'))
        path.write_text(json.dumps(config))
        return Daemon(self.mesh, space, [need('docker-registry'), 'serve', str(path)], address, port)

    def pointing_registry(self, name, port, answers):
        """A trusted server that answers each repository with the status, header and value that `answers` has for it."""
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_HEAD(self):
                status, header, value = answers[self.path.split('/')[2]]
                self.send_response(status)
                self.send_header(header, value)
                self.end_headers()

            def log_message(self, *_):
                pass

        add_host(name, GATEWAY)
        self.trust(f'{name}:{port}')
        pem, context = certificate(self.world, name, self.ca, f'DNS:{name}'), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(pem, f'{pem}.key')
        server = within(self.mesh.hub, lambda: http.server.ThreadingHTTPServer((GATEWAY, port), Handler))
        server.socket, server.stop = context.wrap_socket(server.socket, server_side=True), server.shutdown
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        self.world.services.append(server)

    def proxy(self):
        """A tinyproxy, and its URL."""
        path = Path(self.world.path('tinyproxy.conf'))
        path.write_text(f'Listen {GATEWAY}\nPort 3128\nLogLevel Connect\n')
        return Daemon(self.mesh, 'hub', [need('tinyproxy'), '-d', '-c', str(path)], GATEWAY, 3128), f'http://{GATEWAY}:3128'

    def trust(self, name, with_certificate=False, issuer=None):
        """Fills the registry's directory in certs.d, on every host."""
        folder = f'/etc/docker/certs.d/{name}'
        os.makedirs(folder, exist_ok=True)
        shutil.copy(self.ca, f'{folder}/ca.crt')
        if with_certificate:
            pem = certificate(self.world, 'host', issuer or self.ca, 'DNS:host')
            shutil.copy(pem, f'{folder}/client.cert')
            shutil.copy(f'{pem}.key', f'{folder}/client.key')
        return folder

    def base(self, repository):
        """A `HandMade` with a shell, whose top layer no other image has."""
        image = HandMade([shell_layer(busybox()), tar([entry('origin', repository.encode())])])
        image.push(self.storage, repository, 'latest')
        return image

    def daemon_config(self, **values):
        """The variable that names a daemon.json with these values."""
        path = Path(self.world.path(f'daemon-{self.world.random.getrandbits(32)}.json'))
        path.write_text(json.dumps({key.replace('_', '-'): value for key, value in values.items()}))
        return {'WEFT_DOCKER_DAEMON_CONFIG': str(path)}

    def start(self, **variables):
        for node in self.mesh.nodes.values():
            node.start(**variables)
        self.mesh.wait_for_members(dict.fromkeys(self.mesh.nodes, 'alive'))


def set_proxies(config, **proxies):
    """Writes the config.json of a Docker config directory."""
    os.makedirs(config, exist_ok=True)
    Path(config, 'config.json').write_text(json.dumps({'proxies': {'default': proxies}}))
