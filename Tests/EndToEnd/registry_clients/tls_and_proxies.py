"""Registries, lock servers and clusters trust the same CAs and take the same proxies."""
import json
import os
import subprocess
from pathlib import Path

from support.cluster_workloads import FaultyCluster, kubeconfig, page
from support.tunnels import LOGIN, ConnectProxy, Front, SocksProxy, certificate
from support.vendor_apis import project_without_history
from synchronization import LockServer
from tiers import long, slow

HOSTS = 'IP:127.0.0.1,DNS:service.test'


class Services:
    """The three behind TLS, with a certificate of the intermediate CA `ca`."""

    def __init__(self, world):
        self.world, self.project, registry = world, project_without_history(world), world.registry()
        path = Path(registry.folder, 'config.yml')
        config = json.loads(path.read_text())
        config['http']['relativeurls'] = True
        path.write_text(json.dumps(config))
        registry.stop()
        registry.start()
        self.ca = certificate(world, 'intermediate', certificate(world, 'root'))
        self.pem = certificate(world, 'server', self.ca, HOSTS)
        self.api, self.lock_server = FaultyCluster(world, registry), LockServer(world).start()
        self.api.pods = lambda at: page()
        ports = registry.port, self.lock_server.port, self.api.server.server_port
        self.registry, self.locks, self.cluster = self.fronts = [Front(world, self.pem, port) for port in ports]

    def use_all(self, host, name, **variables):
        repo = f'--repo={host}:{self.registry.port}/{name}'
        acquired, asked = len(self.lock_server.answers('acquire')), len(self.api.requests)
        run = self.world.build(self.project, repo, f'--synchronization=https://{host}:{self.locks.port}', env=variables)
        config = kubeconfig(self.world, 'kube', one=({'server': f'https://{host}:{self.cluster.port}'}, 'token', ''))
        self.world.weft(self.project, 'cleanup', '--dry-run', repo, f'--kube-config={config}', env=variables)
        assert len(self.lock_server.answers('acquire')) > acquired and len(self.api.requests) > asked
        return run.report['Images']['app']['DockerImageName']


@slow
def test_the_places_of_cas(world):
    services, other = Services(world), certificate(world, 'other')
    ca, folder, empty = Path(services.ca).read_text(), Path(world.path('cas')), world.path('empty')
    folder.mkdir()
    (folder / 'any name').write_text('# Ours\n-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n' + ca)
    services.use_all('127.0.0.1', 'file', SSL_CERT_FILE=str(folder / 'any name'))
    services.use_all('127.0.0.1', 'folder', SSL_CERT_DIR=f'{empty}:{folder}')

    listing = [services.project, 'managed-images', 'ls', f'--repo={services.registry.host}/file']
    world.fails(*listing, env={'SSL_CERT_FILE': other}, says="isn't trusted")
    subprocess.run(['mount', '-t', 'tmpfs', 'none', '/etc/ssl'], check=True)
    Path('/etc/ssl/ca-bundle.pem').write_text(ca)
    world.weft(*listing)
    world.fails(*listing, env={'SSL_CERT_FILE': other}, says="isn't trusted")
    os.renames('/etc/ssl/ca-bundle.pem', '/etc/ssl/certs/mounted.crt')
    world.weft(*listing, env={'SSL_CERT_FILE': other})
    world.fails(*listing, env={'SSL_CERT_FILE': other, 'SSL_CERT_DIR': empty}, says="isn't trusted")


@long
def test_https_and_socks_proxies_with_passwords(world):
    services, data = Services(world), world.random.randbytes(6 << 20).hex()
    world.variables['SSL_CERT_FILE'] = services.ca
    services.project.write({'Dockerfile': 'FROM scratch\nCOPY data /\n', 'data': data})
    services.project.commit()
    for scheme, proxy in (('socks5', SocksProxy(world)), ('https', ConnectProxy(world, services.pem))):
        variables = {'HTTPS_PROXY': f'{scheme}://{LOGIN}{proxy.host}'}
        base = services.use_all('service.test', scheme, **variables)
        assert set(proxy.targets) == {f'service.test:{front.port}' for front in services.fronts}, proxy.targets
    services.project.write({'Dockerfile': f'FROM {base} AS base\nFROM scratch\nCOPY --from=base /data /copy\n'})
    services.project.commit()
    world.build(services.project, store=world.path('empty-store'), env=variables)


def test_the_server_name_of_a_cluster_and_the_faults_of_its_proxy(world):
    services = Services(world)

    def cleanup(**keys):
        cluster = {'server': f'https://{services.cluster.host}', 'certificate-authority': services.ca}
        cluster.update({key.replace('_', '-'): value for key, value in keys.items()})
        config = kubeconfig(world, 'kube', one=(cluster, 'token', ''))
        return services.project, 'cleanup', '--dry-run', f'--repo={services.api.registry.host}/shop', f'--kube-config={config}'

    world.weft(*cleanup(tls_server_name='service.test', proxy_url=f'https://{LOGIN}{ConnectProxy(world, services.pem).host}'))
    assert set(services.cluster.names) == {'service.test'}
    assert {request[2]['host'] for request in services.api.requests} == {services.cluster.host}
    services.api.requests.clear()
    world.fails(*cleanup(tls_server_name='other.test'), says="isn't trusted")
    for pem in (certificate(world, 'unknown', hosts=HOSTS), certificate(world, 'misnamed', services.ca, 'DNS:other.test')):
        proxy = ConnectProxy(world, pem)
        world.fails(*cleanup(proxy_url=f'https://{LOGIN}{proxy.host}'), says='TLS handshake with the proxy')
        assert not proxy.targets
    run = world.fails(*cleanup(proxy_url=f'socks5://me:mistyped@{SocksProxy(world).host}'), says='rejected the credentials')
    assert 'mistyped' not in run.all and not services.api.requests
