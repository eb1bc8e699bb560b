"""What an operator does with nodes: certificates, draining, zones, memory, numbers, logs, and the commands that scripts read."""
import contextlib, json, os, pathlib, re, signal, socket, ssl, subprocess
from mesh_faults import wait_for_stage, waits
from mesh_ledger import INIT_SECONDS
from mesh_world import CLIENT, NET, PORT, VERSION_HEADER, Mesh, built_by, holders, ip, within
from services import wait_until
from tiers import slow
from world import SHELL, busybox, finish, image, werf

REGISTRY = 5443
METRICS = 5070
# Nodes look at their files every 15 s when nobody asks them to; a test that waits for less proves the signal.
ASKED_SECONDS_MAX = 8
BLOB_BYTES = 24_000_000
LINE = re.compile(r'^[a-z_]+(\{[a-z]+="[^"]*"(,[a-z]+="[^"]*")*\})? [0-9.e+-]+$')


def shown(mesh, name, port):
    """The certificate that a listener of the node shows, as PEM."""
    return within(mesh.space(CLIENT), lambda: ssl.get_server_certificate((mesh[name].address, port)))


def certificate(mesh, name):
    text = open(f'{mesh.tls}/nodes/{name}/{name}.pem').read()
    return text[:text.index('-----END')].strip()


def fetched(mesh, name, path):
    """Status and text of the numbers' listener."""
    status, text = mesh.curl(f'http://{mesh[name].address}:{METRICS}{path}', client=None)
    return status, text


def numbers(mesh, name):
    """name{labels} → value; each line is one of Prometheus's text format."""
    status, text = fetched(mesh, name, '/metrics')
    assert status == 200, (status, text)
    found = {}
    for line in text.splitlines():
        if line.startswith('# '):
            assert re.match(r'^# (HELP|TYPE) [a-z_]+ ', line), line
        elif line:
            assert LINE.match(line), line
            key, value = line.rsplit(' ', 1)
            assert key not in found, f'twice: {key}'
            found[key] = float(value)
    return found


def listening(mesh):
    """Each node with a registry and numbers at its own address."""
    for node in mesh.nodes.values():
        node.settings = {**node.settings, 'registry': {'listen': f'{node.address}:{REGISTRY}'},
                         'metrics': {'listen': f'{node.address}:{METRICS}'}}
    mesh.start()
    return mesh


def start_as_written(node):
    """With the config of `weft ca`; only the store is the test's own, and its disk may be small."""
    path = f'{node.mesh.tls}/nodes/{node.name}/node.yaml'
    written = open(path).read()
    changed = written.replace('\nstore: /var/lib/weft\n', f'\nstore: {node.store}\n\ncapacity: {{reserve: 1MiB}}\n')
    assert changed != written, written
    with open(path, 'w') as file:
        file.write(changed)
    node.launch(path)
    node.wait_up()


@slow
def test_a_mesh_as_weft_ca_writes_it(world):
    """Configs of nodes and clients are used as they are: builds are published, and one node more takes work."""
    mesh = Mesh(world, start=False, voters='abc', clients={CLIENT: 'default', 'ci': 'default'})
    administrator, builder = (f'{mesh.tls}/clients/{name}/mesh.yaml' for name in (CLIENT, 'ci'))
    for node in mesh.nodes.values():
        start_as_written(node)
    mesh.wait_for_members({name: 'alive' for name in 'abc'})
    made = mesh.weft('mesh', 'ledger', 'init', mesh=administrator, timeout=INIT_SECONDS + 10)
    assert made.code == 0 and 'ledger initialized' in made.output, made
    repo = f'{mesh.registry().host}/shop'
    flags = [f'--repo={repo}', '--insecure-registry']
    run = mesh.build(waits(world, 3, 0), *flags, mesh=[f'--mesh={builder}'])
    assert set(built_by(run)) & set('abc'), f'no node built: {run}'
    shown = mesh.weft('mesh', 'ledger', 'show', repo, '--json', mesh=administrator)
    published = {row['stage'] for row in json.loads(shown.output)}
    assert {value['DockerTag'] for value in run.report['Images'].values()} <= published, f'not all images are in the ledger: {shown}'
    start_as_written(mesh.add('d'))
    mesh.wait_for_members({name: 'alive' for name in 'abcd'})
    for name in 'abc':
        drained = mesh.weft('mesh', 'drain', name, mesh=administrator)
        assert drained.code == 0, drained
    run = mesh.build(waits(world, 3, 1, name='more'), *flags, mesh=[f'--mesh={builder}'])
    assert 'd' in built_by(run), f'the new node got no work: {run}'


def test_a_renewed_certificate_is_shown(world):
    """By both listeners; and the registry knows clients by the certificates of the mesh."""
    mesh = Mesh(world, 'a', start=False)
    mesh['a'].settings = {'registry': {'listen': f'{mesh["a"].address}:{REGISTRY}', 'pull': [{'repos': ['**'], 'who': [f'client:{CLIENT}']}]}}
    mesh.start()
    first = certificate(mesh, 'a')
    for port in (PORT, REGISTRY):
        assert first in shown(mesh, 'a', port), port
    catalog = f'https://{mesh["a"].address}:{REGISTRY}/v2/shop/tags/list'
    assert mesh.curl(catalog, client=None)[0] in (401, 403), mesh.curl(catalog, client=None)
    assert mesh.curl(catalog)[0] in (200, 404), mesh.curl(catalog)
    mesh.ca('renew', 'a')
    second = certificate(mesh, 'a')
    assert second != first
    mesh['a'].signal(signal.SIGHUP)
    for port in (PORT, REGISTRY):
        wait_until(lambda: second in shown(mesh, 'a', port), f'port {port} shows the new certificate', ASKED_SECONDS_MAX)
    # A node does not end by it, and refuses at once who is denied by then.
    mesh.ca('issue', 'client', 'left')
    assert mesh.curl(mesh.url('a', '/weft/blobs/x'), client='left')[0] == 400
    mesh.ca('deny', 'left', '--reason', 'left the team')
    mesh['a'].signal(signal.SIGHUP)
    wait_until(lambda: mesh.curl(mesh.url('a', '/weft/blobs/x'), client='left')[0] in (0, 403), 'who is denied is refused',
               ASKED_SECONDS_MAX)
    assert mesh['a'].is_running and mesh.status()['a']['state'] == 'alive'


@slow
def test_a_node_drains_and_works_again(world):
    """As an administrator says, and nobody else; all nodes hear of it."""
    mesh = listening(Mesh(world, 'ab', start=False, clients={CLIENT: 'default', 'you': 'default'}))
    for words in (['b'], ['b', '--undo']):
        run = mesh.weft('mesh', 'drain', *words, mesh=mesh.config(client='you'))
        assert run.code == 1 and 'administrators' in run.errors, run
    assert fetched(mesh, 'b', '/health') == (200, 'ok\n'), fetched(mesh, 'b', '/health')
    run = mesh.weft('mesh', 'drain', 'b', '--json', '--reason=new disk')
    assert run.code == 0 and json.loads(run.output) == {'name': 'b', 'draining': True}, run
    assert 'new disk' in mesh['b'].log
    assert fetched(mesh, 'b', '/health') == (503, 'draining\n'), fetched(mesh, 'b', '/health')
    assert mesh.status()['b']['draining'] and not mesh.status()['a']['draining'], mesh.status()

    def drains():
        run = mesh.weft('mesh', 'members', '--json', mesh=mesh.config(via=['a']))
        return {row['name']: row['draining'] for row in json.loads(run.output)} if run.code == 0 else {}

    def homes():
        """Of some digests, as node a sees the mesh."""
        found = set()
        for number in range(12):
            run = mesh.weft('mesh', 'home', f'{number:x}' * 56, '--json', mesh=mesh.config(via=['a']))
            found.add(json.loads(run.output)['home'])
        return found
    wait_until(lambda: drains() == {'a': False, 'b': True}, 'a heard that b drains')
    assert homes() == {'a'}, 'a node that drains is a home'
    run = mesh.build(waits(world, 3, 0))
    assert set(built_by(run)) == {'a'}, built_by(run)
    run = mesh.weft('mesh', 'drain', 'b', '--undo')
    assert run.code == 0 and 'accepts work again' in run.output, run
    wait_until(lambda: drains() == {'a': False, 'b': False}, 'a heard that b works again')
    assert homes() == {'a', 'b'}
    assert fetched(mesh, 'b', '/health')[0] == 200
    run = mesh.build(waits(world, 4, 1, name='more'))
    assert set(built_by(run)) == {'a', 'b'}, built_by(run)


@slow
def test_the_own_zone_comes_first(world):
    """Whoever is asked for a layer stands in the asker's zone, if one there has it."""
    mesh = Mesh(world, 'abcd', start=False)
    for name, zone in {'a': 'east', 'b': 'west', 'c': 'east', 'd': 'west'}.items():
        mesh[name].settings = {'zone': zone}
    mesh.start()
    ours = world.project({'busybox': busybox(), 'Dockerfile': SHELL + 'RUN echo made > /made\n', 'werf.yaml': werf(image('app'))})
    mesh.build(ours)
    # Both have the same blob: it is sent to them as a peer would.
    data = os.urandom(200_000)
    path = world.path('blob')
    with open(path, 'wb') as file:
        file.write(data)
    digest = 'sha256:' + subprocess.run(['sha256sum', path], capture_output=True, text=True, check=True).stdout.split()[0]
    for name in 'ab':
        status, said = mesh.curl('-X', 'PUT', '-H', f'weft-size: {len(data)}', '-H', 'Expect:', '--data-binary', '@' + path,
                                 mesh.url(name, '/weft/blobs/' + digest))
        assert status == 201, (status, said)
    for via, order in {'c': ['a', 'b'], 'd': ['b', 'a']}.items():
        wait_until(lambda: set(holders(mesh, digest, via)) == {'a', 'b'}, f'{via} heard who has it')
        assert holders(mesh, digest, via) == order, f'{via} asks {holders(mesh, digest, via)}'


def test_stages_share_a_node_s_memory(world):
    """As many run at once as fit with what their class may have; together they get no more than the node gives."""
    classes = [{'name': 'default', 'memory': '300MiB', 'network': 'host', 'publish': ['**']}]
    mesh = Mesh(world, 'a', capacity={'slots': 4, 'memory': '700MiB', 'reserve': '1MiB'}, classes=classes)
    files = {'busybox': busybox()}
    for number in range(4):
        files[f'Dockerfile.{number}'] = SHELL + f'RUN echo begins {number}; sleep 1; echo ends {number}\n'
    ours = world.project({**files, 'werf.yaml': werf(*[image(f'app-{n}', dockerfile=f'Dockerfile.{n}') for n in range(4)])})
    run = mesh.build(ours)
    running, most = 0, 0
    for word in re.findall(r'(begins|ends) \d', run.all):
        running += 1 if word == 'begins' else -1
        most = max(most, running)
    assert most == 2, f'{most} ran at once: {run}'


def translators(node):
    """Processes behind the networks of stages: those that run, and those to come."""
    found = set()
    for number in ip('netns', 'pids', node.space).split():
        try:
            if open(f'/proc/{number}/comm').read().strip() == 'slirp4netns':
                found.add(number)
        except OSError:
            pass
    return found


def test_stages_find_their_networks_ready(world):
    """One for each slot, before anybody builds; what was taken is made up for."""
    slots = 5
    mesh = Mesh(world, 'a', capacity={'slots': slots, 'memory': '1GiB', 'reserve': '1MiB'})
    wait_until(lambda: len(translators(mesh['a'])) == slots, 'a network for each slot')
    ready = translators(mesh['a'])
    mesh.build(waits(world, slots, 2), mesh=mesh.flags(work={'here': 'never'}))
    def are_others():
        found = translators(mesh['a'])
        return len(found) == slots and not ready & found
    wait_until(are_others, 'the stages took all that were ready, and as many others are')


@slow
def test_a_silent_node_holds_nobody_up(world):
    """A build goes to who answers, whatever order the config has."""
    mesh = Mesh(world, 'abc')
    mesh.build(waits(world, 1, 0))
    ours = waits(world, 2, 0, name='next')
    for name in 'ab':
        mesh[name].pause()
    # One silence alone is noticed after 5 s: waited for one after the other, these would take longer than the command may.
    silent = within(mesh.hub, lambda: [socket.create_server((f'{NET}.1', 0)) for _ in range(10)])
    join = ['%s:%d' % each.getsockname() for each in silent] + [f'{mesh[name].address}:{PORT}' for name in 'abc']
    try:
        run = mesh.weft('mesh', 'members', '--json', mesh=mesh.config(join=join), timeout=20)
        assert run.code == 0, run
        run = mesh.build(ours)
        assert set(built_by(run)) == {'c'}, built_by(run)
    finally:
        for name in 'ab':
            mesh[name].resume()


@slow
def test_a_node_comes_back_at_another_address(world):
    """During a build: it is given work there, and its layers are fetched from there."""
    mesh = Mesh(world, 'a')
    registry = mesh.registry()
    assert mesh.weft('mesh', 'drain', 'a').code == 0
    moved = mesh.add('moved')
    other = moved.address + '9'
    mesh.ca('issue', 'node', f'moved={moved.address},{other}', '--force')
    moved.start()
    mesh.wait_for_members({'a': 'alive', 'moved': 'alive'})
    ours = waits(world, 1, 3)
    process = mesh.start_build(ours, f'--repo={registry.host}/shop', '--insecure-registry', mesh=mesh.flags(work={'here': 'never'}))
    wait_for_stage(moved)
    moved.kill()
    ip('-n', moved.space, 'addr', 'del', f'{moved.address}/24', 'dev', 'eth0')
    ip('-n', moved.space, 'addr', 'add', f'{other}/24', 'dev', 'eth0')
    ip('-n', moved.space, 'route', 'replace', 'default', 'via', f'{NET}.1')
    moved.address = other
    moved.start()
    run = finish(process)
    assert run.code == 0 and set(built_by(run)) == {'moved'}, run


@slow
def test_a_node_waits_for_who_takes_its_layers(world):
    """Asked to end, it goes when what it gives was given."""
    mesh = Mesh(world, 'a', drainTimeout='60s')
    path = world.path('blob')
    with open(path, 'wb') as file:
        file.write(os.urandom(BLOB_BYTES))
    digest = 'sha256:' + subprocess.run(['sha256sum', path], capture_output=True, text=True, check=True).stdout.split()[0]
    status, said = mesh.curl('-X', 'PUT', '-H', f'weft-size: {BLOB_BYTES}', '-H', 'Expect:', '--data-binary', '@' + path,
                             mesh.url('a', '/weft/blobs/' + digest))
    assert status == 201, (status, said)
    place = f'{mesh.tls}/clients/{CLIENT}/{CLIENT}'
    taken = world.path('taken')
    # What a socket takes counts as given, and some kernels let it take the whole blob.
    with contextlib.suppress(OSError):
        within(mesh.space(CLIENT), lambda: pathlib.Path('/proc/sys/net/ipv4/tcp_rmem').write_text('4096 131072 1048576'))
    taker = subprocess.Popen(
        [*mesh.inside(CLIENT), 'curl', '-sS', '--http2', '--limit-rate', '3M', '-o', taken, '--cacert', f'{mesh.tls}/authority.pem',
         '--cert', place + '.pem', '--key', place + '.key', '-H', VERSION_HEADER, mesh.url('a', '/weft/blobs/' + digest)], stderr=subprocess.PIPE, text=True)
    wait_until(lambda: os.path.exists(taken) and os.path.getsize(taken) > 0, 'bytes come')
    mesh['a'].signal(signal.SIGTERM)
    _, errors = taker.communicate(timeout=60)
    assert taker.returncode == 0 and os.path.getsize(taken) == BLOB_BYTES, f'{os.path.getsize(taken)} bytes came: {errors}'
    assert mesh['a'].process.wait(30) == 0, mesh['a'].log[-1000:]


def test_numbers(world):
    """What an operator draws: work, its time, the disk, bytes; in the format of Prometheus."""
    mesh = listening(Mesh(world, 'ab', start=False))
    ours = world.project({
        'busybox': busybox(), 'Dockerfile.good': SHELL + 'RUN sleep 1; echo good > /good\n', 'Dockerfile.bad': SHELL + 'RUN exit 3\n',
        'Dockerfile.other': SHELL + 'RUN sleep 1; echo other > /other\n',
        'werf.yaml': werf(*[image(name, dockerfile=f'Dockerfile.{name}') for name in ('good', 'other', 'bad')])})
    mesh.build(ours, 'good', 'other')
    world.fails(ours, 'build', 'bad', *mesh.flags())
    found = [numbers(mesh, name) for name in 'ab']

    def total(name):
        return sum(each[name] for each in found)
    made, failed = total('weft_stages_total{end="made"}'), total('weft_stages_total{end="failed"}')
    assert made >= 2 and failed == 1, (made, failed)
    assert total('weft_stage_seconds_sum') >= 2 and total('weft_stage_seconds_count') >= 2, found
    assert total('weft_stage_seconds_bucket{le="+Inf"}') == total('weft_stage_seconds_count')
    assert total('weft_stages_running') == 0 and total('weft_stages_waiting') == 0
    assert total('weft_layer_bytes_given_total') > 0, 'nobody gave anything, and the client or a node had to take layers'
    for each in found:
        assert each['weft_disk_free_bytes'] > 0 and each['weft_disk_full'] == 0 and each['weft_slots'] == 2, each
        assert each['weft_store_bytes'] >= 0, each
    assert fetched(mesh, 'a', '/nothing')[0] == 404


@slow
def test_a_log_for_programs(world):
    """Each line is JSON, whatever a peer's words are."""
    mesh = Mesh(world, 'a', log={'level': 'debug', 'format': 'json'})
    mesh.build(waits(world, 2, 0))
    mesh.weft('mesh', 'drain', 'a', '--reason=two\nlines, a "quote" and \x1b[31mcolour')
    assert mesh['a'].stop() == 0
    lines = [json.loads(line) for line in mesh['a'].log.splitlines()]
    assert all({'time', 'level', 'logger', 'message'} <= set(line) for line in lines), lines[:5]
    assert {'stage started', 'stage built', 'drains'} <= {line['message'] for line in lines}
    assert any('two\nlines, a "quote"' in line.get('reason', '') for line in lines), lines[-5:]


def test_commands_for_scripts(world):
    """What `weft mesh … --json` prints."""
    mesh = Mesh(world, 'ab')
    mesh.build(waits(world, 1, 0))

    def read(*words):
        run = mesh.weft('mesh', *words, '--json')
        assert run.code == 0, run
        return json.loads(run.output)
    status = {row['name']: row for row in read('status')}
    assert set(status) == {'a', 'b'}
    assert status['a'] == {**status['a'], 'state': 'alive', 'address': f'{mesh["a"].address}:{PORT}', 'slots': 2, 'running': 0,
                           'waiting': 0, 'draining': False, 'full': False, 'zone': 'default', 'ledger': ''}, status['a']
    members = {row['name']: row for row in read('members')}
    assert members['b']['state'] == 'alive' and members['b']['incarnation'] > 0 and members['b']['draining'] is False, members
    rows = {row['name']: row for row in read('availability')}
    assert set(rows) == {'a', 'b'} and not any(row['isLiar'] for row in rows.values()), rows
    assert read('home', '5' * 56)['home'] in 'ab'
    for words in (['home', 'nonsense'], ['drain', 'nobody']):
        run = mesh.weft('mesh', *words, '--json')
        assert run.code == 1 and not run.output and 'Error' in run.errors, run
