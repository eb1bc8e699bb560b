"""Builds in a network without a direct way out: mirrors, proxies, private CAs, client certificates and name servers."""
import concurrent.futures
import json
import os
import shutil
from pathlib import Path

from mesh_world import CLIENT, NET, ip, within
from support.buildx_mesh_world import NetworkServer
from support.buildx_world import Buildx, Server
from support.closed_network import GATEWAY, OUTSIDE, ClosedNetwork, NameServer, add_host, set_proxies
from support.docker_world import NEVER, STAMP, Builder, WebServer, on_nodes
from support.doctor_runs import run_doctor
from support.stapel_world import stapel
from support.tunnels import certificate
from tiers import slow
from world import image, werf

MIRROR, REGISTRY = 'mirror.corp.test', 'registry.example.test'


def client(network, *flags, **config):
    """`weft docker build` on the nodes, with an empty store."""
    flags = [*network.mesh.flags(work=NEVER, **config), '--require-mesh', *flags]
    return Builder(network.world, network.storage, flags).with_empty_store()


def test_every_kind_of_build_goes_through_the_proxy_and_the_mirror(world):
    network = ClosedNetwork(world, 'ab')
    mesh, mirror = network.mesh, network.registry(MIRROR, demands_certificate=True)
    network.registry(REGISTRY, OUTSIDE, demands_certificate=True)
    for name in MIRROR, REGISTRY:
        network.trust(name, with_certificate=True)
    _, proxy = network.proxy()
    web = within(mesh.hub, lambda: WebServer(world, {'added': b'by ADD', 'fetched': b'by RUN'}, OUTSIDE))
    add_host('files.example.test', OUTSIDE)
    url = web.url.replace(OUTSIDE, 'files.example.test')
    variables = {'HTTP_PROXY': proxy, 'HTTPS_PROXY': proxy, 'NO_PROXY': '.corp.test',
                 **network.daemon_config(registry_mirrors=[f'https://{MIRROR}'])}
    network.start(**variables)
    world.variables |= variables

    bases = {name: network.base(f'library/{name}') for name in ('werf', 'docker', 'buildx')}
    steps = f'ADD {url}/added /\nRUN busybox wget -q {url}/fetched\n'
    flags = [*mesh.flags(work=NEVER), '--require-mesh']
    command = client(network)
    server = Server(world, *flags)
    buildx = Buildx(world, server.create, network.storage)
    for config in world.path('user/.docker'), buildx.config:
        set_proxies(config, httpProxy=proxy)
    project = world.project({'werf.yaml': werf(image('app')), 'Dockerfile': f'FROM werf\n{steps}'})

    def build_with(builder, name):
        return builder.build(builder.directory(f'FROM {name}\n{steps}'), '--push', '-t', f'{REGISTRY}/app:{name}')

    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        jobs = [pool.submit(world.build, project, *flags, f'--repo={REGISTRY}/app', '--synchronization=:local'),
                pool.submit(build_with, command, 'docker'), pool.submit(build_with, buildx, 'buildx')]
        runs = [job.result() for job in jobs]
    images = {'werf': command.read(runs[0].report['Images']['app']['DockerTag']), 'docker': command.read('docker'),
              'buildx': buildx.read('buildx')}
    for name, found in images.items():
        files = [found[path].data.decode() for path in ('/origin', '/added', '/fetched')]
        assert files == [f'library/{name}', 'by ADD', 'by RUN']
        assert mirror.layer_readers(bases[name]) & {node.address for node in mesh.nodes.values()}, f'no node pulled {name}'
        assert proxy not in str([found['Env'], found['history']]), found
    assert network.docker_hub.count == 0
    for log in [run.all for run in runs] + [server.log] + [node.log for node in mesh.nodes.values()]:
        assert 'timed out' not in log and 'is skipped' not in log, log


def test_a_node_contacts_a_clients_mirror_only_where_its_class_may(world):
    classes = [{'name': 'default'}, {'name': 'offline', 'network': 'none'}]
    network = ClosedNetwork(world, clients={CLIENT: 'default,offline'}, classes=classes)
    mesh, node = network.mesh, network.mesh['a']
    shared, on_node = network.registry(MIRROR), network.registry('node.corp.test', node.address, 5000, 'a')
    plain = network.registry('plain.corp.test', port=5001)
    network.trust(MIRROR)
    network.start()

    def readers(mirror, repository, *flags, env=None, **config):
        base, builder = network.base(repository), client(network, *flags, **config)
        out = world.path('out', repository)
        builder.build(builder.directory(f'FROM {os.path.basename(repository)}\nRUN cp /origin /seen\n'), '-o', out, env=env)
        assert Path(out, 'seen').read_text() == repository
        return mirror.layer_readers(base)

    network.base('library/one')
    flag = f'--container-registry-mirror={MIRROR}'
    assert node.address in readers(shared, 'hub/library/one', f'{flag}/hub')
    daemon = network.daemon_config(registry_mirrors=['http://plain.corp.test:5001'])
    assert node.address in readers(plain, 'library/two', env=daemon)
    assert readers(shared, 'library/three', flag, **{'class': 'offline'}) == {mesh.client_address}
    daemon = network.daemon_config(registry_mirrors=['http://node.corp.test:5000'])
    assert readers(on_node, 'library/four', env=daemon) == {mesh.client_address}
    assert f'its address {node.address} is blocked' in node.log and network.docker_hub.count == 0


def test_a_node_contacts_a_registry_only_where_its_class_may(world):
    own = 'node.corp.test'
    classes = [{'name': 'default'}, {'name': 'offline', 'network': 'none'}, {'name': 'open', 'network': 'host'},
               {'name': 'listed', 'network': 'none', 'registries': [own]}]
    network = ClosedNetwork(world, clients={CLIENT: 'default,offline,open,listed'}, classes=classes)
    mesh, node = network.mesh, network.mesh['a']
    registries = {own: network.registry(own, node.address, space='a'), REGISTRY: network.registry(REGISTRY)}
    for name in registries:
        network.trust(name)
    network.start()

    def pulls(name, host):
        """Whether the node has pulled the base itself. The build succeeds either way."""
        base, builder = network.base(f'{name}/{host}'), client(network, '--insecure-registry', **{'class': name})
        found = builder.image(builder.directory(f'FROM {host}/{name}/{host}\nRUN cp /origin /seen\n'))
        assert found['/seen'].data.decode() == f'{name}/{host}'
        return node.address in registries[host].layer_readers(base)

    assert {(each['name'], host) for each in classes for host in registries if pulls(each['name'], host)} == {
        ('default', REGISTRY), ('open', REGISTRY), ('open', own), ('listed', own)}
    text = run_doctor(world, *mesh.flags(), f'--registry={own}', prefix=world.prefix).stdout
    assert f'its address {node.address} is blocked' in text and "class's `registries`" in text, text

    # A registry that the node may ask names a token server, or redirects, to one that it may not.
    elsewhere = f'https://{own}/absent'
    answers = {'token': (401, 'WWW-Authenticate', f'Bearer realm="{elsewhere}"'), 'moved': (307, 'Location', elsewhere)}
    network.pointing_registry('pointing.corp.test', 5443, answers)
    for name in answers:
        run = run_doctor(world, *mesh.flags(), f'--registry=pointing.corp.test:5443/{name}', prefix=world.prefix)
        assert f'its address {node.address} is blocked' in run.stdout.partition('from node a')[2], run


def test_callers_do_not_get_the_client_certificate_of_a_node_or_a_server(world):
    network = ClosedNetwork(world, clients=dict.fromkeys([CLIENT, 'ann'], 'default'))
    mesh, registry, base = network.mesh, network.registry(REGISTRY, demands_certificate=True), network.base('private')
    network.trust(REGISTRY, with_certificate=True)
    network.start()
    steps = f'FROM {REGISTRY}/private\nRUN cp /origin /seen\n'
    builder = client(network)
    builder.build(builder.directory(steps))
    assert registry.layer_readers(base) == {mesh.client_address}

    caller = NetworkServer(world, mesh, work=NEVER).caller('ann')
    caller.fails(caller.directory(steps), says=['client certificate', '--allow-client-certificate'])
    NetworkServer(world, mesh, f'--allow-client-certificate={REGISTRY}', work=NEVER).caller('ann').build(caller.directory(steps))


def test_tls_errors_name_the_host_the_cause_and_the_file(world):
    # On one core, the registry often resets the connection before the client has sent its request.
    os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
    network = ClosedNetwork(world)
    network.registry(REGISTRY, demands_certificate=True)
    network.base('base')
    builder, folder = Builder(world, network.storage), f'/etc/docker/certs.d/{REGISTRY}'
    directory = builder.directory(f'FROM {REGISTRY}/base\n')
    builder.fails(directory, says=[REGISTRY, "isn't trusted (unable to get local issuer", f'{folder}/ca.crt'])
    network.trust(REGISTRY)
    builder.fails(directory, says=[REGISTRY, 'demands a valid client certificate', f'{folder}/client.cert'])
    network.trust(REGISTRY, with_certificate=True, issuer=certificate(world, 'other-ca'))
    builder.fails(directory, says=[f'did not accept {folder}/client.cert'])
    network.trust(REGISTRY, with_certificate=True)
    builder.build(directory)
    own = world.path('user/.config/containers/certs.d', REGISTRY)
    shutil.copytree(folder, own)
    shutil.rmtree(folder)
    builder.build(directory)
    shutil.copy(f'{network.ca}.key', f'{own}/client.key')
    builder.fails(directory, says=[f'{own}/client.key is not its key'])
    add_host('alias.example.test', GATEWAY)
    network.trust('alias.example.test')
    builder.fails(builder.directory('FROM alias.example.test/base\n'),
                  says=['alias.example.test', 'Use a name that its certificate has'])


def test_one_registry_is_insecure_for_an_output_a_cache_or_the_host(world):
    network = ClosedNetwork(world)
    network.registry(REGISTRY, port=5000)
    builder, name = Builder(world, network.storage), f'{REGISTRY}:5000/app'
    directory = builder.directory('FROM scratch\nCOPY Dockerfile /\n')
    builder.fails(directory, '--push', '-t', name, says=['--insecure-registry'])
    builder.build(directory, '-o', f'type=registry,name={name}:output,registry.insecure=true')
    run = builder.build(directory, '--cache-to', f'type=registry,ref={REGISTRY}:5000/cache,registry.insecure=true')
    assert network.storage.tags('cache'), run
    builder.build(directory, '--push', '-t', f'{name}:host', env=network.daemon_config(insecure_registries=[f'{REGISTRY}:5000']))
    by_address = ['--push', '-t', f'{GATEWAY}:5000/app:network']
    builder.fails(directory, *by_address, env=network.daemon_config(insecure_registries=['10.88.0.0/16']), says=['plain HTTP'])
    builder.build(directory, *by_address, env=network.daemon_config(insecure_registries=[f'{NET}.0/24']))
    assert sorted(network.storage.tags('app')) == ['host', 'network', 'output']


@slow
def test_doctor_says_which_part_of_the_path_fails(world):
    network = ClosedNetwork(world)
    mesh, locked = network.mesh, network.mesh.registry(locked=True)
    network.registry(MIRROR, demands_certificate=True)
    network.registry(REGISTRY, OUTSIDE)
    network.base('app')
    network.base('hub/library/base')
    network.trust(REGISTRY)
    _, proxy = network.proxy()
    network.start()
    network.docker_hub.stop()

    def found(registry, *flags, **variables):
        """For the client and for the node: each server's status, and the step that failed."""
        run = run_doctor(world, '--json', *mesh.flags(), f'--registry={registry}', *flags, prefix=world.prefix, **variables)
        paths = json.loads(run.stdout)['registries']
        assert [path.get('node') for path in paths] == [None, 'a'], run
        results = [[(check['name'], check['status'], check.get('step')) for check in path['checks']] for path in paths]
        assert run.returncode == any(status == 'failed' for _, status, _ in results[0]), run
        return results

    def failing(step):
        return [[('registry', 'failed', step)], [('registry', 'warning', step)]]

    assert found('absent.test') == failing('name')
    assert found(REGISTRY) == failing('connection')
    assert found(MIRROR) == failing('tls')
    assert found(REGISTRY, HTTPS_PROXY=f'{GATEWAY}:1')[0] == [('registry', 'failed', 'proxy')]
    assert found(f'{REGISTRY}/app', HTTPS_PROXY=proxy) == [[('registry', 'ok', None)], [('registry', 'warning', 'connection')]]
    assert found(f'{REGISTRY}/app:absent', HTTPS_PROXY=proxy)[0] == [('registry', 'failed', 'image')]
    assert found(locked.host, '--insecure-registry')[0] == [('registry', 'failed', 'login')]
    network.trust(MIRROR)
    flag = f'--container-registry-mirror={MIRROR}/hub'
    assert found('docker.io/base', flag)[0] == [('mirror', 'failed', 'certificate'), ('registry', 'failed', 'connection')]
    network.trust(MIRROR, with_certificate=True)
    assert found('docker.io/base', flag) == [[('mirror', 'ok', None), ('registry', 'warning', 'connection')],
                                             [('mirror', 'warning', 'certificate')]]
    text = run_doctor(world, *mesh.flags(), '--registry=docker.io/base', flag, prefix=world.prefix).stdout
    assert 'docker.io/base from node a' in text and f'{MIRROR} serves hub/library/base over TLS' in text, text
    assert '--registry=a b' in run_doctor(world, '--registry=a b').stderr


@slow
def test_steps_ask_each_name_server_in_turn_and_listen_on_low_ports(world):
    network = ClosedNetwork(world)
    mesh, v6 = network.mesh, 'fd12:3456::'
    ip('-n', mesh.hub, 'addr', 'add', f'{v6}1/64', 'dev', 'bridge', 'nodad')
    for number, name in enumerate([CLIENT, 'a'], start=2):
        ip('-n', mesh.space(name), 'addr', 'add', f'{v6}{number}/64', 'dev', 'eth0', 'nodad')
    for address in GATEWAY, f'{v6}1':
        network.serve(lambda address=address: NameServer(address))
    port = within(mesh.hub, lambda: WebServer(world, {'page': b'reached'}, GATEWAY)).server.server_port
    builders = Builder(world, network.storage, ['--insecure-registry']), on_nodes(world, mesh, network.storage, world.path('job'))
    for servers in [f'{NET}.99', GATEWAY], [f'{v6}1'], [f'{v6}99', f'{v6}1']:
        Path('/etc/resolv.conf').write_text(''.join(f'nameserver {each}\n' for each in servers) + 'options timeout:1\n')
        network.start()
        for builder in builders:
            steps = f'ARG WHO="{servers} {builder.store}"\nRUN busybox wget -q http://files.test:{port}/page\n'
            run, found = builder.attempt(builder.directory(steps))
            assert found and found['/page'].data == b'reached' and "this host's network" not in run.errors, (servers, run)
        if servers == [f'{v6}1']:
            for builder in builders:
                serve = 'RUN busybox httpd -p 127.0.0.1:80 -h /etc && busybox wget -qO /tmp/out http://127.0.0.1/passwd\n'
                builder.build(builder.directory(f'ARG WHO={builder.store}\n{serve}USER 1000\n{serve.replace("out", "other")}'))
        mesh['a'].stop()


def test_the_proxies_of_dockers_config_reach_steps_and_no_key(world):
    builder, config = Builder(world), world.path('user/.docker')
    show = 'echo "$HTTP_PROXY,$http_proxy,$https_proxy,$NO_PROXY" > /seen'
    directory = builder.directory(f'RUN {show}\n{STAMP}')
    set_proxies(config, httpProxy='http://me:secret@a.test:1', httpsProxy='http://b.test:1', noProxy='.c.test')
    first = builder.image(directory, '--build-arg', 'https_proxy=http://own.test:1')
    assert first['/seen'].data == b'http://me:secret@a.test:1,http://me:secret@a.test:1,http://own.test:1,.c.test\n'
    assert 'secret' not in str([first['Env'], first['history']])

    project = world.project({
        'werf.yaml': werf(image('file'), stapel('shell', builder.base, shell={'install': [show]})),
        'Dockerfile': builder.dockerfile(f'RUN {show} && true\n')})
    set_proxies(config, httpProxy='http://d.test:1')
    repo = f'--repo={builder.registry.host}/app'
    images = world.build(project, repo).report['Images']
    for name in 'file', 'shell':
        found = builder.read(images[name]['DockerTag'])
        assert found['/seen'].data == b'http://d.test:1,http://d.test:1,,\n' and 'd.test' not in str(found['Env']), name

    assert builder.image(directory) == first
    set_proxies(config)
    again = world.build(project, repo, store=world.path('empty')).report['Images']
    assert [again[name]['DockerTag'] for name in images] == [images[name]['DockerTag'] for name in images]
    set_proxies(config, httpProxy=3128)
    assert 'its proxies are not used' in builder.build(directory).errors
