"""Who has no business with a node, and what lies: refused, logged, and the node goes on building."""
import contextlib, hashlib, json, os, signal, socket, ssl, struct, subprocess, threading, time
from mesh import GITERMINISM
from mesh_faults import waits
from mesh_nodes import REGISTRY
from mesh_world import CLIENT, PORT, VERSION_FIELD, VERSION_HEADER, Mesh, built_by, within
from services import wait_until
from tiers import long, quick, slow
from world import SHELL, Skipped, busybox, image, werf

# The deny list is read again every 15 s.
RELOAD_SECONDS_MAX = 20
REFUSED = (0, 400, 401, 403, 404, 405, 413, 414, 416, 431)
PREFACE = b'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'
DATA, HEADERS, RESET, SETTINGS, PING, CONTINUATION = 0, 1, 3, 4, 6, 9
# Of a node, after whatever was sent to it.
MEMORY_KIB_MAX = 400_000
CONNECTIONS = 700  # a node takes 500 from one address


# Lines of the log for one reason within a minute.
LINES_MAX = 5


@contextlib.contextmanager
def refused(node, *reasons, what='', listener='peers'):
    """What happens within is refused for one of these reasons: the node counts it, and its log says so."""
    before, place = node.refused(listener), len(node.log)
    yield
    wait_until(lambda: any(node.refused(listener)[each] > before[each] for each in reasons), f'{what}: counted as {reasons}', 10)
    def is_told():
        lines = [f'kind={each} listener={listener} ' for each in reasons]
        return any(line in node.log[place:] or node.log.count(line) >= LINES_MAX for line in lines)
    wait_until(is_told, f'{what}: logged as {reasons}', 5)


def digest(data):
    return 'sha256:' + hashlib.sha256(data).hexdigest()


def assert_good(mesh, name='good', nodes='ab'):
    """All nodes live, say nothing of a crash, and build."""
    for node in mesh.nodes.values():
        assert node.is_running, f'{node.name} died: {node.log[-2000:]}'
        for text in ('Fatal error', 'Swift runtime', 'SIGSEGV'):
            assert text not in node.log, node.log[-2000:]
        assert memory(node) < MEMORY_KIB_MAX, f'{node.name} takes {memory(node)} KiB'
    run = mesh.build(waits(mesh.world, 4, 0.5, name=name))
    assert set(built_by(run)) >= set(nodes), built_by(run)


def memory(node):
    """KiB that the node has in memory."""
    return int(next(line for line in open(f'/proc/{node.process.pid}/status') if line.startswith('VmRSS')).split()[1])


def leftovers(node):
    """Files of bodies that were never whole."""
    found = []
    for folder, _, files in os.walk(node.store):
        if os.path.basename(folder) in ('partial', 'incoming', 'tmp'):
            found += [os.path.join(folder, name) for name in files if name not in ('lock', '.gate')]
    return found


def test_who_may_come_in(world):
    mesh = Mesh(world, 'ab')
    other = world.path('mesh/other')
    mesh.ca('init', '--node=x=10.89.0.77', '--client=evil', folder=other)
    mesh.ca('issue', 'client', 'old', '--hours', '1', **mesh.clock(-7200))
    mesh.ca('issue', 'client', 'left')
    ours = waits(world, 1, 0)
    never = {'work': {'here': 'never'}}
    mesh.build(ours, mesh=mesh.flags(client='left', **never))
    mesh.ca('deny', 'left', '--reason', 'left the team')
    a = mesh['a']
    with refused(a, 'no_certificate', what='a stranger'):
        assert mesh.curl(mesh.url('a', '/weft/blobs/x'), client=None)[0] in (0, 403), 'a stranger was answered'
    # Whose time is over.
    world.fails(ours, 'build', *mesh.flags(client='old', **never))
    with refused(a, 'expired_certificate', what='an expired certificate'):
        assert mesh.curl(mesh.url('a', '/weft/blobs/x'), client='old')[0] in (0, 403), 'an expired certificate was answered'
    # Of another authority.
    world.fails(ours, 'build', *mesh.flags(client='evil', folder=other, **never), says='no mesh node is reachable')
    place = f'{other}/clients/evil/evil'
    with refused(a, 'foreign_certificate', what='another mesh'):
        status, said = mesh.curl('--cert', place + '.pem', '--key', place + '.key', mesh.url('a', '/weft/blobs/x'), client=None)
        assert status in (0, 403), f'another mesh was answered: {said}'
    # Denied, without a restart.
    with refused(a, 'denied', what='who is denied'):
        wait_until(lambda: mesh.curl(mesh.url('a', '/weft/blobs/x'), client='left')[0] in (0, 403), 'who is denied is refused',
                   RELOAD_SECONDS_MAX, pause=1)
    wait_until(lambda: mesh.curl(mesh.url('b', '/weft/blobs/x'), client='left')[0] in (0, 403), 'and by the other node',
               RELOAD_SECONDS_MAX, pause=1)
    world.fails(ours, 'build', *mesh.flags(client='left', **never))
    assert 'left the team' in mesh['a'].log, 'the reason is not logged'
    assert_good(mesh)


def test_one_deny_and_the_mesh_knows(world):
    """No file is copied: the nodes and a client that builds hear of it, and c has no part in the mesh any more."""
    mesh = Mesh(world, start=False)
    for name, node in mesh.nodes.items():
        place = f'{mesh.tls}/nodes/{name}/{name}'
        node.settings = {'tls': {'certificate': place + '.pem', 'key': place + '.key', 'authority': f'{mesh.tls}/authority.pem'}}
    mesh.start()
    process = mesh.start_build(waits(world, 9, 3, name='meanwhile'), mesh=mesh.flags(work={'here': 'never'}))
    wait_until(lambda: mesh['c'].titles(), 'c builds', 20)
    said = mesh.ca('deny', 'c', '--reason', 'broken into', space=CLIENT)
    assert 'Notified nodes: a, b.' in said, said
    output, errors = process.communicate(timeout=60)
    assert process.returncode == 0, output + errors
    for name in 'ab':
        wait_until(lambda: set(mesh.members(name)) == set('ab'), f'c is no member for {name}: {mesh.members(name)}', 10, pause=0.5)
    place = len(mesh['c'].log)
    # A client that has never heard of it, and whose config names c first.
    mesh.ca('issue', 'client', 'new')
    config = mesh.config(client='new', via='cab', work={'here': 'never'})
    run = mesh.build(waits(world, 6, 0.5, name='after'), mesh=[f'--mesh={config}'])
    assert set(built_by(run)) == set('ab'), run
    assert not mesh['c'].titles(after=place), 'c was given work'
    # After a start, too.
    mesh['a'].kill()
    mesh['a'].start()
    mesh.wait_for_members({'a': 'alive', 'b': 'alive'}, via='a')
    assert set(mesh.members('a')) == set('ab'), mesh.members('a')
    assert 'Notified nodes: a, b, c.' in mesh.ca('deny', 'c', '--undo', space=CLIENT)
    # Those who were lost are tried every 10 s.
    mesh.wait_for_members({name: 'alive' for name in 'abc'}, seconds=45)


@quick
def test_a_refusal_is_explained(world):
    mesh = Mesh(world, 'ab', start=False)
    mesh.ca('issue', 'client', 'old', '--hours', '1', **mesh.clock(-7200))
    mesh.ca('issue', 'client', 'left')
    mesh.ca('deny', 'left', '--reason', 'left the team')
    ours = waits(world, 1, 0)
    never = {'work': {'here': 'never'}}
    world.fails(ours, 'build', *mesh.flags(**never), says=['no mesh node is reachable', mesh['a'].address, mesh['b'].address, 'refused'])
    mesh.start()
    world.fails(ours, 'build', *mesh.flags(client='left', **never), says=['revoked', 'left the team'])
    world.fails(ours, 'build', *mesh.flags(client='old', **never), says='expired')
    run = world.build(ours, *mesh.flags(client='left'))
    assert 'left the team' in run.all, f'the client builds alone, and nobody says why: {run}'


@long
def test_a_node_of_another_mesh(world):
    """It has a certificate of a node, from an authority that nobody here knows."""
    mesh = Mesh(world, 'ab')
    mesh.add('x')
    for name in os.listdir(f'{mesh.tls}/nodes/x'):
        os.unlink(f'{mesh.tls}/nodes/x/{name}')
    other = world.path('mesh/other')
    mesh.ca('init', f'--node=x={mesh["x"].address}', folder=other)
    for name in os.listdir(f'{other}/nodes/x'):
        os.rename(f'{other}/nodes/x/{name}', f'{mesh.tls}/nodes/x/{name}')
    mesh['x'].start()
    time.sleep(3)
    assert set(mesh.members('a')) == set('ab'), mesh.members('a')
    assert built_by(mesh.build(waits(world, 4, 0.5))).keys() == set('ab')


def test_a_client_is_no_node(world):
    mesh = Mesh(world, 'ab')
    node = mesh.add('me2')
    mesh.ca('issue', 'client', 'me3')
    for ending in ('pem', 'key'):
        path = f'{mesh.tls}/nodes/me2/me2.{ending}'
        os.unlink(path)
        os.link(f'{mesh.tls}/clients/me3/me3.{ending}', path)
    node.start(waits=False)
    assert node.process.wait(10) != 0
    assert 'is for the client' in node.log, node.log


def test_paths(world):
    mesh = Mesh(world, 'ab')
    up = '../' * 12
    names = [
        '/', '/weft', '/weft/', '/etc/passwd', '//etc/passwd', '/weft/blobs/', '/weft/blobs//etc/passwd', '/weft/nothing',
        f'/weft/blobs/{up}etc/passwd', f'/weft/blobs/sha256:{up}etc/passwd', f'/weft/blobs/sha256/{up}etc/passwd',
        '/weft/blobs/' + '%2e%2e%2f' * 12 + 'etc%2fpasswd', '/weft/blobs/sha256:' + '..%2f' * 12 + 'etc/passwd',
        '/weft/blobs/sha256:' + '%252e%252e%252f' * 12 + 'etc/passwd', '/weft/blobs/sha256:' + '0' * 63, '/weft/blobs/sha256:' + '0' * 65,
        '/weft/blobs/sha256:' + '0' * 64, '/weft/blobs/sha256:' + 'A' * 64, '/weft/blobs/sha256:' + '%00' * 64,
        '/weft/blobs/sha512:' + '0' * 128, '/weft/blobs/' + 'x' * 5000, '/weft/calls', '/weft/files', '/weft/files/wanted', '/metrics']
    for name in names:
        with refused(mesh['a'], 'name', what=name) if '..' in name else contextlib.nullcontext():
            status, body = mesh.curl(mesh.url('a', name))
        assert status in REFUSED and 'root:' not in body, f'GET {name}: {status} {body[:300]}'
    with refused(mesh['a'], 'role', what='a client in the registry of nodes'):
        assert mesh.curl(mesh.url('a', '/v2/_catalog'))[0] == 403
    for method in ('DELETE', 'PATCH', 'OPTIONS', 'TRACE', 'BREW'):
        status, body = mesh.curl('-X', method, mesh.url('a', '/weft/blobs/sha256:' + '0' * 64))
        assert status in REFUSED, f'{method}: {status} {body[:300]}'
    status, body = mesh.curl('-X', 'PUT', '-H', 'weft-size: 4', '--data-binary', 'evil', mesh.url('a', f'/weft/blobs/{up}tmp/evil'))
    assert status in REFUSED, (status, body)
    for number in ('-5', '99999999999999999999', '9223372036854775807', 'x', '5-2', '0-,0-'):
        status, body = mesh.curl('-H', f'Range: bytes={number}-', mesh.url('a', '/weft/blobs/sha256:' + '0' * 64))
        assert status in REFUSED, f'range {number}: {status} {body[:300]}'
    assert_good(mesh)


def send_blob(mesh, name, data, size, *more):
    path = mesh.world.path('mesh/body')
    with open(path, 'wb') as file:
        file.write(data)
    header = [] if size is None else ['-H', f'weft-size: {size}']
    return mesh.curl('-X', 'PUT', *header, '-H', 'Expect:', '--data-binary', '@' + path, *more, mesh.url('a', '/weft/blobs/' + name))


def blobs(node):
    place = node.store + '/blobs/sha256'
    return set(os.listdir(place)) if os.path.isdir(place) else set()


def test_blobs_that_lie(world):
    mesh = Mesh(world, 'ab')
    good, evil = os.urandom(100_000), os.urandom(100_000)
    before = blobs(mesh['a'])
    cases = {
        'other bytes': (digest(good), evil, len(evil)), 'fewer bytes': (digest(good), good, len(good) + 1),
        'more bytes': (digest(good), good, len(good) - 1), 'no bytes': (digest(good), b'', len(good)),
        'no size': (digest(good), good, None), 'a negative size': (digest(good), good, -1),
        'a size that no disk has': (digest(good), good, 1 << 62), 'a size beyond numbers': (digest(good), good, 1 << 64),
        'a size that is no number': (digest(good), good, 'many'), 'size 0': (digest(good), good, 0)}
    for what, (name, data, size) in cases.items():
        with refused(mesh['a'], 'body', what=what):
            status, said = send_blob(mesh, name, data, size)
        assert 400 <= status < 500 or status == 0, f'{what}: {status} {said}'
        assert blobs(mesh['a']) == before, f'{what}: kept'
    status, said = send_blob(mesh, digest(good), good, len(good))
    assert status in (200, 201), (status, said)
    assert blobs(mesh['a']) == before | {digest(good)[7:]}
    # Cut short: the sender goes while it sends.
    big = os.urandom(3_000_000)
    assert send_blob(mesh, digest(big), big, len(big), '--limit-rate', '1M', '-m', '1')[0] == 0
    assert digest(big)[7:] not in blobs(mesh['a'])
    wait_until(lambda: not leftovers(mesh['a']), f'halves of bodies go: {leftovers(mesh["a"])}', 10)
    status, said = send_blob(mesh, digest(big), big, len(big))
    assert status in (200, 201), f'after half of it: {status} {said}'
    assert_good(mesh)


def send_files(mesh, body, path='/weft/files'):
    place = mesh.world.path('mesh/body')
    if path == '/weft/files':
        # Files go in frames, each with its length before it.
        body = struct.pack('>I', len(body)) + body
    with open(place, 'wb') as file:
        file.write(body)
    # Only a node may fetch files.
    node = [] if path == '/weft/files' else ['--cert', f'{mesh.tls}/nodes/b/b.pem', '--key', f'{mesh.tls}/nodes/b/b.key']
    return mesh.curl(*node, '-X', 'POST', '-H', 'Expect:', '--data-binary', '@' + place, mesh.url('a', path),
                     client=None if node else CLIENT)


def file_of(data, length=None, name=None):
    return hashlib.sha256(name or data).digest() + struct.pack('>Q', len(data) if length is None else length) + data


def test_files_that_lie(world):
    mesh = Mesh(world, 'ab')
    good = os.urandom(5000)
    before = blobs(mesh['a'])
    cases = {
        'longer than it says': file_of(good, 4999), 'shorter than it says': file_of(good, 5001), 'other bytes': file_of(good, name=b'x'),
        'of 16 GiB': file_of(good, 16 << 30), 'of 2^62 bytes': file_of(good, 1 << 62), 'of 2^63 bytes': file_of(good, 1 << 63),
        'of 2^64 - 1 bytes': file_of(good, (1 << 64) - 1), 'an end in a head': file_of(good)[:39], 'half a head': b'x' * 20}
    for what, body in cases.items():
        with refused(mesh['a'], 'body', what=what):
            status, said = send_files(mesh, body)
        assert 400 <= status < 500 or status == 507, f'{what}: {status} {said}'
        assert blobs(mesh['a']) == before, f'{what}: kept'
    wait_until(lambda: not leftovers(mesh['a']), f'halves of files go: {leftovers(mesh["a"])}', 5)
    # What came before a lie is whole, and stays.
    status, said = send_files(mesh, file_of(good) + b'garbage')
    assert 400 <= status < 500, (status, said)
    status, said = send_files(mesh, file_of(good) + file_of(b''))
    assert status in (200, 201), (status, said)
    # Wishes that are none.
    status, said = send_files(mesh, b'../../etc/passwd\nsha256:zz\n\x00\n' * 1000, '/weft/files/wanted')
    assert status in (200, *REFUSED) and 'root:' not in said, (status, said[:300])
    status, said = send_files(mesh, b'x' * (9 << 20), '/weft/files/wanted')
    assert status in (0, 413), (status, said[:300])
    # Calls that are none.
    for body in (b'', b'x' * 100_000, b'\xff' * 100_000, b'\0' * 100_000, struct.pack('>I', 0xffffffff) + b'x'):
        status, said = send_files(mesh, body, '/weft/calls')
        assert status < 500, (status, said)
    assert_good(mesh)


# The registry, for who comes without a mesh


def registries(world):
    """Nodes whose registry everybody reaches; the client may push into the repo `open`."""
    mesh = Mesh(world, 'ab', start=False)
    for node in mesh.nodes.values():
        push = {'repos': ['open'], 'who': [f'client:{CLIENT}']}
        node.settings = {'registry': {'listen': f'{node.address}:{REGISTRY}', 'push': [push]}}
    mesh.start()
    return mesh, f'https://{mesh["a"].address}:{REGISTRY}'


def test_paths_of_the_registry(world):
    mesh, host = registries(world)
    up, hidden = '../' * 12, '..%2f' * 12
    names = [
        '/', '/etc/passwd', '//etc/passwd', '/weft/calls', '/metrics', f'/v2/{up}etc/passwd', f'/v2/{up}etc/passwd/tags/list',
        f'/v2/{hidden}etc/manifests/passwd', f'/v2/open/manifests/{up}etc/passwd', f'/v2/open/manifests/{hidden}etc%2fpasswd',
        f'/v2/open/blobs/sha256:{hidden}etc%2fpasswd', f'/v2/open/blobs/uploads/{hidden}etc%2fpasswd', '/v2/open/blobs/sha256:' + '0' * 63,
        '/v2/open/referrers/%00', '/v2/open/tags/list?n=-1', '/v2/OPEN/tags/list', '/v2/' + 'x' * 5000 + '/tags/list']
    for name in names:
        with refused(mesh['a'], 'name', what=name, listener='registry'):
            status, body = mesh.curl(host + name)
        assert status in REFUSED and 'root:' not in body, f'GET {name}: {status} {body[:300]}'
    strangers = {
        'a wrong password': ['-u', 'ann:wrong', host + '/v2/'], 'a wrong token': ['-H', 'Authorization: Bearer x', host + '/v2/'],
        'a push elsewhere': ['-X', 'POST', host + '/v2/shop/blobs/uploads/'],
        'a deletion elsewhere': ['-X', 'DELETE', host + '/v2/shop/manifests/v1']}
    for what, words in strangers.items():
        with refused(mesh['a'], 'rights', what=what, listener='registry'):
            status, said = mesh.curl(*words)
        assert status in (401, 403), f'{what}: {status} {said}'
    assert_good(mesh)


def test_pushes_that_lie(world):
    mesh, host = registries(world)
    good, evil = os.urandom(100_000), os.urandom(100_000)
    before = blobs(mesh['a'])
    def push(data, path, *more):
        place = mesh.world.path('mesh/body')
        with open(place, 'wb') as file:
            file.write(data)
        return mesh.curl('-H', 'Expect:', '--data-binary', '@' + place, *more, host + path)
    whole = f'/v2/open/blobs/uploads/?digest={digest(good)}'
    manifest = ['-X', 'PUT', '-H', 'Content-Type: application/vnd.oci.image.manifest.v1+json']
    layer = {'mediaType': 'application/vnd.oci.image.layer.v1.tar', 'digest': digest(good), 'size': len(good)}
    absent = {'schemaVersion': 2, 'mediaType': 'application/vnd.oci.image.manifest.v1+json', 'layers': [layer],
              'config': {**layer, 'mediaType': 'application/vnd.oci.image.config.v1+json'}}
    cases = {
        'other bytes': (evil, whole), 'fewer bytes': (good[1:], whole), 'more bytes': (good + b'x', whole), 'no bytes': (b'', whole),
        'a size that no disk has': (good, whole, '--http1.1', '-H', f'Content-Length: {1 << 62}'),
        'a manifest that is none': (evil, '/v2/open/manifests/v1', *manifest),
        'a manifest of what is not there': (json.dumps(absent).encode(), '/v2/open/manifests/v1', *manifest),
        'a manifest by another name': (b'{}', f'/v2/open/manifests/{digest(good)}', *manifest),
        'a manifest without an end': (b'[' * (5 << 20), '/v2/open/manifests/v1', *manifest)}
    for what, words in cases.items():
        with refused(mesh['a'], 'body', what=what, listener='registry'):
            status, said = push(*words)
        assert 400 <= status < 500, f'{what}: {status} {said}'
        assert blobs(mesh['a']) == before, f'{what}: kept'
    wait_until(lambda: not leftovers(mesh['a']), f'halves of bodies go: {leftovers(mesh["a"])}', 10)
    status, said = push(good, whole)
    assert status == 201, (status, said)
    assert blobs(mesh['a']) == before | {digest(good)[7:]}
    assert_good(mesh)


# HTTP/2 by hand


def frame(kind, flags, stream, body=b''):
    return struct.pack('>I', len(body))[1:] + bytes([kind, flags]) + struct.pack('>I', stream) + body


def field(name, value):
    return b'\0' + bytes([len(name)]) + name + bytes([len(value)]) + value


REQUEST = field(b':method', b'GET') + field(b':scheme', b'https') + field(b':authority', b'a') + \
    field(b':path', b'/weft/blobs/sha256:' + b'0' * 64) + field(*VERSION_FIELD)


def connection(mesh, name='a'):
    """A TLS connection with the client's certificate; HTTP/2 is begun."""
    context = ssl.create_default_context(cafile=f'{mesh.tls}/authority.pem')
    context.load_cert_chain(f'{mesh.tls}/clients/{CLIENT}/{CLIENT}.pem', f'{mesh.tls}/clients/{CLIENT}/{CLIENT}.key')
    context.check_hostname = False
    context.set_alpn_protocols(['h2'])
    raw = socket.create_connection((mesh[name].address, PORT), timeout=20)
    made = context.wrap_socket(raw)
    assert made.selected_alpn_protocol() == 'h2'
    made.sendall(PREFACE + frame(SETTINGS, 0, 0))
    return made


def endures(made, pieces):
    """Whether the node takes all of this and still answers a ping."""
    try:
        for piece in pieces:
            made.sendall(piece)
        made.sendall(frame(PING, 0, 0, b'are you?'))
        received = b''
        while b'are you?' not in received:
            piece = made.recv(65536)
            if not piece:
                return False
            received += piece
        return True
    except OSError:
        return False
    finally:
        made.close()


def flood(mesh, pieces):
    return within(mesh.space(CLIENT), lambda: endures(connection(mesh), pieces))


# Messages as they were released: whatever a program of somebody else's may send.
MESSAGES = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../Unit/Mesh/MeshTests/Inputs/messages-1.txt')


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def item(tag, value):
    return varint(tag << 3 | 2) + varint(len(value)) + value


def call(mesh, target, message, says):
    """Calls node a as the client, by hand, and waits for an answer with these words."""
    argument = bytes.fromhex(next(line.split()[1] for line in open(MESSAGES) if line.split()[0] == message))
    hello = b'\x01' + item(1, CLIENT.encode())
    nanoseconds = b'\x20' + varint(10**10)
    request = b'\x02\x08\x01' + item(2, target.encode()) + item(3, b'node') + nanoseconds + item(5, argument)
    body = b''.join(struct.pack('>I', len(each)) + each for each in (hello, request))
    head = field(b':method', b'POST') + field(b':scheme', b'https') + field(b':authority', b'a') + field(b':path', b'/weft/calls')
    def talk():
        made, heard = connection(mesh), b''
        made.sendall(frame(HEADERS, 4, 1, head + field(*VERSION_FIELD)) + frame(DATA, 0, 1, body))
        while says.encode() not in heard:
            piece = made.recv(65536)
            assert piece, f'{target} is answered {heard}'
            heard += piece
        made.close()
    within(mesh.space(CLIENT), talk)


def test_calls_without_the_right(world):
    """For nodes only, for a class that the certificate does not have, and for administrators."""
    mesh = Mesh(world, 'ab', administrators=['client:boss'])
    cases = {
        'node.gossip/1': ('gossip', 'role', 'a client may not call'), 'node.perform/1': ('order', 'rights', 'does not allow this client'),
        'node.ledger/1': ('ledger.dismiss', 'rights', 'not in `administrators`'),
        'node.drain/1': ('drain', 'rights', 'not in `administrators`')}
    for target, (message, reason, words) in cases.items():
        with refused(mesh['a'], reason, what=target):
            call(mesh, target, message, words)
    assert_good(mesh)


@slow
def test_floods_of_frames(world):
    mesh = Mesh(world, 'ab')
    assert flood(mesh, [frame(HEADERS, 5, 1, REQUEST)]), 'an ordinary request is answered'
    cases = {
        'rapid resets': [frame(HEADERS, 5, n, REQUEST) + frame(RESET, 0, n, struct.pack('>I', 8)) for n in range(1, 60_001, 2)],
        'a head without an end': [frame(HEADERS, 1, 1, REQUEST)] + [frame(CONTINUATION, 0, 1, field(b'x', b'y' * 100)) for _ in range(30_000)],
        'empty continuations': [frame(HEADERS, 1, 1, REQUEST)] + [frame(CONTINUATION, 0, 1) for _ in range(100_000)],
        'settings': [frame(SETTINGS, 0, 0, struct.pack('>HI', 3, 100)) for _ in range(100_000)],
        'nonsense': [os.urandom(100_000)]}
    for what, pieces in cases.items():
        with refused(mesh['a'], 'nonsense' if what == 'nonsense' else 'flood', what=what):
            assert not flood(mesh, pieces), f'{what}: the node bore it'
            assert mesh['a'].is_running, f'{what}: {mesh["a"].log[-2000:]}'
    assert_good(mesh)


@long
def test_floods_of_connections(world):
    """Hundreds of connections that say nothing, from one address, while a client builds."""
    mesh = Mesh(world, 'ab')
    mesh.plug('stranger')
    held = []
    def connect():
        for _ in range(CONNECTIONS):
            try:
                held.append(socket.create_connection((mesh['a'].address, PORT), timeout=5))
            except OSError:
                pass
    within(mesh.space('stranger'), connect)
    assert len(held) > 100, f'only {len(held)} connections were made'
    try:
        assert_good(mesh)
        def is_closed(each):
            each.settimeout(0)
            try:
                return each.recv(1) == b''
            except BlockingIOError:
                return False
            except OSError:
                return True
        wait_until(lambda: all(map(is_closed, held)), 'who says nothing is sent away', 20, pause=1)
    finally:
        for each in held:
            each.close()


@long
def test_floods_of_requests(world):
    mesh = Mesh(world, 'ab')
    process = mesh.start_build(waits(world, 4, 3, name='meanwhile'))
    url = f'https://{mesh["a"].address}:{PORT}/weft/blobs/sha256:[1000-4999]'
    answer = subprocess.run(
        [*mesh.inside(CLIENT), 'curl', '-sS', '-Z', '--parallel-max', '100', '--http2', '-o', '/dev/null', '-w', '%{http_code}\n', '--cacert',
         f'{mesh.tls}/authority.pem', '--cert', f'{mesh.tls}/clients/{CLIENT}/{CLIENT}.pem', '--key',
         f'{mesh.tls}/clients/{CLIENT}/{CLIENT}.key', '-H', VERSION_HEADER, url], capture_output=True, text=True, timeout=60)
    codes = answer.stdout.split()
    assert codes and set(codes) <= {'400', '404', '000', '429', '503'}, {code: codes.count(code) for code in set(codes)}
    output, errors = process.communicate(timeout=60)
    assert process.returncode == 0, output + errors
    assert_good(mesh)


def test_a_stage_is_a_stranger(world):
    """It does not reach what listens on its node."""
    mesh = Mesh(world, 'a')
    files = {'busybox': busybox()}
    places = [('127.0.0.1', 7777), (mesh['a'].address, PORT), (mesh['a'].address, 7777)]
    tries = ' '.join(f'if nc -w 2 {host} {port} < /dev/null > /dev/null 2>&1; then echo "came to" {host}:{port}; fi;'
                     for host, port in places + [(mesh.client_address, 7777)])
    files['Dockerfile'] = SHELL + f'RUN {tries} echo tried\n'
    ours = world.project({**files, 'werf.yaml': werf(image('app'))})
    listeners = [subprocess.Popen([*mesh.inside(name), '/bin/busybox', 'nc', '-ll', '-p', '7777', '-e', '/bin/true'], env=mesh.environment())
                 for name in ('a', CLIENT)]
    def listens(host, port):
        try:
            socket.create_connection((host, port), timeout=5).close()
            return True
        except OSError:
            return False
    wait_until(lambda: within(mesh.space('a'), lambda: all(listens(*place) for place in places)), 'all are there for the node itself', 10)
    run = mesh.build(ours)
    for listener in listeners:
        listener.kill()
        listener.wait()
    assert f'came to {mesh.client_address}:7777' in run.all, f'a stage reaches nobody at all: {run}'
    for host, port in places:
        assert f'came to {host}:{port}' not in run.all, f'a stage reached a port of its node: {run}'


def test_users_of_stages(world):
    """Root of a stage is nobody on its node, unless the class says so; mounts and owners are as without."""
    mesh = Mesh(world, 'a', classes=[{'name': 'default', 'publish': ['**']}, {'name': 'host', 'publish': ['**'], 'users': 'host'}])
    mesh.ca('issue', 'client', 'ann=host')
    lines = """COPY --chown=12:13 busybox /owned
FROM base AS app
USER 7:8
RUN --mount=type=cache,target=/cache,uid=7,gid=8 --mount=type=bind,from=base,source=/bin,target=/in,rw \\
    --mount=type=bind,from=base,source=/owned,target=/one,rw --mount=type=secret,id=token,uid=7 --mount=type=tmpfs,target=/t \\
    set -e; echo "root is $(head -n 1 /proc/self/uid_map | awk '{print $2}')"; \\
    echo "owners $(stat -c %u:%g /cache /in/busybox /one /run/secrets/token /etc/hosts | tr '\\n' ' ')"; \\
    echo x > /cache/x; echo x > /t/x; wc -c < /run/secrets/token
USER 0:0
RUN --mount=type=cache,target=/cache,uid=7,gid=8 stat -c 'made by %u:%g' /cache/x; echo x >> /owned; stat -c 'kept by %u:%g' /owned
"""
    world.variables = {'TOKEN': 'a secret'}
    ours = world.project({
        'busybox': busybox(), 'Dockerfile': SHELL.replace('FROM scratch', 'FROM scratch AS base') + lines,
        'werf-giterminism.yaml': GITERMINISM, 'werf.yaml': werf(image('app', secrets=[{'id': 'token', 'env': 'TOKEN'}]))})
    for client, root in (('me', 1879048192), ('ann', 0)):
        more = {} if client == 'me' else {'client': client, 'class': 'host'}
        run = mesh.build(ours, mesh=mesh.flags(work={'here': 'never'}, **more), store=world.path(f'store-{client}'))
        for line in (f'root is {root}', 'owners 7:8 0:0 12:13 7:0 0:0', 'made by 7:8', 'kept by 12:13'):
            assert line in run.all, f'{client}: {line!r} is not said: {run}'


def test_a_host_that_can_give_stages_no_users(world):
    """The node does not start, or says what stages are then."""
    place = world.path('closed')
    os.mkdir(place)
    # A ramfs shows its files with no other owners.
    mount = subprocess.run(['mount', '-t', 'ramfs', 'ramfs', place], capture_output=True, text=True)
    if mount.returncode:
        raise Skipped(f'no ramfs can be mounted: {mount.stderr.strip()}')
    world.mounts.add(place)
    for users, code, words in (('own', 1, 'users: auto'), ('auto', 0, 'run as the host\'s root'), ('host', 0, 'is valid')):
        path = world.path(f'{users}.yaml')
        with open(path, 'w') as file:
            file.write(f'name: a\nstore: {place}/store\nclasses: [{{name: default, users: {users}}}]\n')
        run = subprocess.run([world.program, 'node', '--config', path, '--check'], capture_output=True, text=True, env=world.environment())
        assert run.returncode == code and words in run.stdout + run.stderr, f'{users}: {run}'


@slow
def test_limits_of_a_class(world):
    limits = {'default': {}, 'time': {'time': '4s'}, 'processes': {'processes': 60}, 'memory': {'memory': '64MiB'}}
    mesh = Mesh(world, 'ab', classes=[{'name': name, 'publish': ['**'], **limit} for name, limit in limits.items()])
    cases = {
        'time': 'RUN sleep 60', 'processes': 'RUN for n in $(seq 200); do sleep 30 & done; wait',
        'memory': 'RUN head -c 200000000 /dev/zero | tail -c 190000000 > /dev/null'}
    reasons = {'time': 'exceeded its timeout of 4.0s', 'processes': 'ran out of processes', 'memory': 'ran out of memory'}
    for what, line in cases.items():
        ours = world.project({'busybox': busybox(), 'Dockerfile': SHELL + line + '\n', 'werf.yaml': werf(image('app'))}, folder=what)
        mesh.ca('issue', 'client', f'{what}-user={what}')
        world.fails(ours, 'build', *mesh.flags(client=f'{what}-user', work={'here': 'never'}, **{'class': what}), timeout=60, says=f'the command {reasons[what]}')
    assert_good(mesh)


def test_a_class_that_the_certificate_does_not_have(world):
    mesh = Mesh(world, 'ab', classes=[{'name': name, 'publish': ['**']} for name in ('default', 'tests', 'release')])
    mesh.ca('issue', 'client', 'ann=tests')
    path = mesh.config(client='ann', work={'here': 'never'}, **{'class': 'release'})
    run = world.run(waits(world, 1, 0), 'build', f'--mesh={path}')
    assert run.code != 0 and 'release' in run.all, f'a class of somebody else: {run}'


def test_classes_share_nothing_unless_trusted(world):
    """Neither results of steps nor cache mounts; a class that the config trusts may be reused."""
    names = {'tests': {}, 'release': {'reuse': ['tests']}, 'default': {}}
    mesh = Mesh(world, 'a', classes=[{'name': name, 'publish': ['**'], **more} for name, more in names.items()])
    for name in ('tests', 'release'):
        mesh.ca('issue', 'client', f'{name}-user={name}')
    line = 'RUN --mount=type=cache,target=/cache echo x >> /cache/x; echo "entries: $(wc -l < /cache/x)"\n'
    ours = world.project({'busybox': busybox(), 'Dockerfile': SHELL + line, 'werf.yaml': werf(image('app'))})
    def build(name):
        build.count += 1
        more = {'client': f'{name}-user', 'class': name} if name != 'default' else {}
        return mesh.build(ours, mesh=mesh.flags(work={'here': 'never'}, **more), store=world.path(f'store-{build.count}'))
    build.count = 0
    first = build('tests')
    assert built_by(first) and 'entries: 1' in first.all, f'nothing was built: {first}'
    again = build('tests')
    assert not built_by(again), f'a step of the same class was built again: {again}'
    trusting = build('release')
    assert not built_by(trusting), f'a step of a class that is trusted was built again: {trusting}'
    stranger = build('default')
    assert built_by(stranger), f'a step of another class was taken: {stranger}'
    assert 'entries: 1' in stranger.all, f'a cache of another class was mounted: {stranger}'


def test_results_fall_with_their_maker(world):
    """Who has a result of another node gives it on with the maker's signature; once that is denied it is made again."""
    mesh = Mesh(world, 'ab')
    ours = waits(world, 1, 0)
    def build(number):
        return mesh.build(ours, mesh=mesh.flags(work={'here': 'never'}), store=world.path(f'store-{number}'))
    first = build(1)
    assert len(built_by(first)) == 1, first
    maker, = (mesh[name] for name in built_by(first))
    giver, = (mesh[name] for name in 'ab' if name != maker.name)
    for node in (maker, giver):
        node.kill()
    subprocess.run(['rm', '-rf', giver.store], check=True)
    subprocess.run(['cp', '-a', maker.store, giver.store], check=True)
    giver.start()
    second = build(2)
    assert not built_by(second), f'what another node had made was not given on: {second}'
    mesh.ca('deny', maker.name, '--reason', 'broken into')
    wait_until(lambda: 'certificates reloaded' in giver.log, 'the deny list is read', RELOAD_SECONDS_MAX)
    third = build(3)
    assert set(built_by(third)) == {giver.name}, f'a result of a node that is denied was taken: {third}'
    assert not built_by(build(4)), 'what was made again is not remembered'


@long
def test_certificates_are_renewed(world):
    """While nodes run: they read them, and go on."""
    mesh = Mesh(world)
    mesh.ca('renew', '--all')
    for node in mesh.nodes.values():
        wait_until(lambda: 'certificates reloaded' in node.log, f'{node.name} reads its certificate', RELOAD_SECONDS_MAX)
    mesh['c'].kill()
    mesh.wait_for_members({'a': 'alive', 'b': 'alive', 'c': 'dead'})
    mesh['c'].start()
    mesh.wait_for_members({name: 'alive' for name in 'abc'})
    time.sleep(3)
    assert set(mesh.members('a').values()) == {'alive'}, mesh.members('a')
    for node in mesh.nodes.values():
        assert 'invalid signature' not in node.log, f'{node.name} believes somebody no more: {node.log[-2000:]}'
    assert_good(mesh, nodes='abc')


def test_a_client_renews_its_certificate(world):
    """Where the config lets it; others are told in time that theirs ends."""
    mesh = Mesh(world, 'ab', start=False)
    place = f'{mesh.tls}/nodes/b/b'
    mesh['b'].settings = {'tls': {
        'certificate': place + '.pem', 'key': place + '.key', 'authority': f'{mesh.tls}/authority.pem',
        'authorityKey': f'{mesh.tls}/authority.key', 'renews': ['client:ann']}}
    mesh.start()
    for name in ('ann', 'bob'):
        # Two thirds of the three hours are over.
        mesh.ca('issue', 'client', name, '--hours', '3', **mesh.clock(-7500))
    def key(name):
        return open(f'{mesh.tls}/clients/{name}/{name}.key').read()
    old = {name: key(name) for name in ('ann', 'bob')}
    for name in ('ann', 'bob'):
        run = mesh.weft('mesh', 'status', mesh=mesh.config(client=name, via='a'))
        assert run.code == 0, run
        assert ('weft ca renew bob' in run.errors) == (name == 'bob'), f'{name}: {run}'
    assert key('ann') != old['ann'] and key('bob') == old['bob']
    lasts = subprocess.run(['openssl', 'x509', '-checkend', '10000', '-in', f'{mesh.tls}/clients/ann/ann.pem'], stdout=subprocess.DEVNULL)
    assert lasts.returncode == 0, 'the new certificate does not last as long as the old one did'
    again = mesh.weft('mesh', 'status', mesh=mesh.config(client='ann'))
    assert again.code == 0 and not again.errors, again


@slow
def test_certificates_renew_themselves(world):
    """Node b's is due; a has the authority's key and gives it the next one, with a key of its own, while b goes on."""
    mesh = Mesh(world, start=False)
    place = f'{mesh.tls}/nodes'
    mesh['a'].settings = {'tls': {
        'certificate': f'{place}/a/a.pem', 'key': f'{place}/a/a.key', 'authority': f'{mesh.tls}/authority.pem',
        'denied': f'{mesh.tls}/denied', 'authorityKey': f'{mesh.tls}/authority.key'}}
    mesh.ca('renew', 'b', '--hours', '1')
    old = open(f'{place}/b/b.key').read()
    for name in 'ac':
        mesh[name].start()
    # Two thirds of the hour are over.
    mesh['b'].start(**mesh.clock(2400))
    wait_until(lambda: 'the certificate was renewed' in mesh['b'].log, 'b has a new certificate', 30)
    days = subprocess.run(['openssl', 'x509', '-checkend', str(29 * 86_400), '-in', f'{place}/b/b.pem'], stdout=subprocess.DEVNULL)
    assert days.returncode == 0, 'the new certificate does not last for a month'
    assert open(f'{place}/b/b.key').read() != old and os.listdir(f'{place}/b').count('b.key.next') == 0
    wait_until(lambda: 'certificates reloaded' in mesh['b'].log, 'b uses it', RELOAD_SECONDS_MAX)
    mesh['c'].kill()
    mesh['c'].start()
    mesh.wait_for_members({name: 'alive' for name in 'abc'}, via='c')
    # Killed between the two files: the pair is mended at the next start.
    mesh['b'].kill()
    os.rename(f'{place}/b/b.key', f'{place}/b/b.key.next')
    open(f'{place}/b/b.key', 'w').write(old)
    os.chmod(f'{place}/b/b.key', 0o600)
    mesh['b'].start()
    mesh.wait_for_members({name: 'alive' for name in 'abc'}, via='c')
    for node in mesh.nodes.values():
        assert 'invalid signature' not in node.log, f'{node.name} believes somebody no more: {node.log[-2000:]}'
    assert 'was renewed' not in mesh['a'].log + mesh['c'].log, 'one that was not due'
