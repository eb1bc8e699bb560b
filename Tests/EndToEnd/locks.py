"""werf's lock API as its clients see it: one holder at a time, whoever is killed and whoever sleeps."""
import hashlib, json, os, signal, subprocess, sys, time, urllib.error, urllib.request
import lock_clients
from mesh_ledger import leader, with_ledger
from mesh_world import CLIENT
from tiers import quick, slow
from services import free_port, wait_until

FLEET = '7f2a9c1e-0b1d-4c55-9a51-6f1f7d0c9e11'
NAMES = 4
CLIENTS = 32
PORT = 55581
SCRIPT = os.path.abspath(lock_clients.__file__)
END_SECONDS_MAX = 100


def lock(word):
    return f'shop.{hashlib.sha3_224(word.encode()).hexdigest()}'


class Clients:
    """A process with clients in it, and what they say."""

    def __init__(self, world, addresses, plans, prefix=()):
        self.path = world.path(f'locks-{world.random.randrange(1 << 30):x}')
        with open(self.path, 'w') as file:
            self.process = subprocess.Popen(
                [*prefix, sys.executable, SCRIPT, FLEET, ','.join(addresses), *[f'{name}={seconds}' for name, seconds in plans]],
                stdin=subprocess.DEVNULL, stdout=file, stderr=subprocess.STDOUT)
        world.services.append(self)

    def events(self, *kinds):
        rows = [json.loads(line) for line in open(self.path).read().splitlines(keepends=True) if line.endswith('\n') and line[0] == '{']
        return [row for row in rows if not kinds or row['event'] in kinds]

    def wait_for(self, kind, count=1, seconds=END_SECONDS_MAX):
        wait_until(lambda: len(self.events(kind)) >= count, f'{count} times {kind!r}', seconds)

    def finish(self):
        assert self.process.wait(END_SECONDS_MAX) == 0, open(self.path).read()[-3000:]
        return self.events()

    def stop(self):
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGCONT)
            self.process.kill()
            self.process.wait()


def plans(world):
    """Some hold for longer than a lease lasts; most for a moment."""
    return [(lock(f'{number % NAMES}'), 12 if number < 2 else round(world.random.uniform(0.1, 0.5), 2)) for number in range(CLIENTS)]


def assert_one_at_a_time(events):
    """A holder certainly has the lock from the answer until he gives it back, or until a lease's time after he last asked
    for more and got it."""
    holders = {}
    for event in sorted(events, key=lambda event: event['at']):
        uuid = event.get('uuid')
        if event['event'] == 'taken':
            assert uuid not in holders, f'{uuid} was given twice'
            holders[uuid] = {'lock': event['lock'], 'from': event['at'], 'sure': event['asked'] + lock_clients.LEASE, 'to': None}
        elif event['event'] == 'kept':
            holders[uuid]['sure'] = event['asked'] + lock_clients.LEASE
            others = [other for other, held in holders.items() if held['lock'] == event['lock'] and holders[uuid]['from'] < held['from'] < event['asked']]
            assert not others, f'{uuid} was told that it has what {others} got meanwhile'
        elif event['event'] == 'lost':
            assert event['at'] >= holders[uuid]['sure'], f'{event} comes within its lease'
        elif event['event'] == 'releasing':
            holders[uuid]['to'] = event['at']
    for name in {held['lock'] for held in holders.values()}:
        rows = sorted((held['from'], min(held['to'] or held['sure'], held['sure']), uuid) for uuid, held in holders.items() if held['lock'] == name)
        for (_, end, first), (start, _, second) in zip(rows, rows[1:]):
            assert end <= start, f'{first} and {second} had {name} at once, for {end - start:.3f} s'
    return holders


def assert_all_published(events):
    troubles = [event for event in events if event['event'] == 'trouble']
    assert len([event for event in events if event['event'] == 'released']) == CLIENTS, f'{events[-5:]} {troubles}'
    assert not [event for event in events if event['event'] == 'lost'], f'a build would have ended: {events}'


def assert_sleeper_is_told(sleeper, events):
    rows = sleeper.finish()
    assert_one_at_a_time(events + rows)
    assert [row['event'] for row in rows if row['event'] in ('taken', 'kept', 'lost', 'released')] == ['taken', 'lost'], rows


def put_to_sleep(world, addresses, name, prefix=()):
    """A client that has a lock, and stops. However late it is woken, it still wants the lock."""
    sleeper = Clients(world, addresses, [(name, 300)], prefix)
    sleeper.wait_for('taken')
    sleeper.process.send_signal(signal.SIGSTOP)
    return sleeper


class Server:
    """`weft synchronization`."""

    def __init__(self, world):
        self.world, self.port = world, free_port()
        self.address = f'127.0.0.1:{self.port}'
        self.log = world.path('synchronization.log')
        world.services.append(self)
        self.start()

    def start(self, *flags):
        with open(self.log, 'a') as file:
            self.process = subprocess.Popen(
                [self.world.program, 'synchronization', f'--port={self.port}', f'--home-dir={self.world.home}', *flags],
                stdin=subprocess.DEVNULL, stdout=file, stderr=file, env=self.world.environment())
        wait_until(self.answers, 'a lock server')

    def request(self, path, body=None):
        try:
            with urllib.request.urlopen(f'http://{self.address}{path}', None if body is None else body.encode(), timeout=10) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def answers(self):
        assert self.process.poll() is None, open(self.log).read()
        try:
            return self.request('/health')[0] == 200
        except OSError:
            return False

    def stop(self):
        self.process.kill()
        self.process.wait()


@slow
def test_the_server_of_one_host(world):
    """It is killed while builds hold locks."""
    server = Server(world)
    many = Clients(world, [server.address], plans(world))
    sleeper = put_to_sleep(world, [server.address], lock('sleeper'))
    # Takes the sleeper's lock when his lease is over.
    next_one = Clients(world, [server.address], [(lock('sleeper'), 0.1)])
    many.wait_for('taken', 5)
    server.stop()
    time.sleep(1)
    server.start()
    next_one.finish()
    sleeper.process.send_signal(signal.SIGCONT)
    events = many.finish()
    assert_sleeper_is_told(sleeper, events + next_one.events())
    assert_all_published(events)
    server.process.send_signal(signal.SIGTERM)
    assert server.process.wait(10) == 0, open(server.log).read()
    assert 'lock server stopped' in open(server.log).read()


@quick
def test_answers_as_werf_expects_them(world):
    server = Server(world)
    status, body = server.request('/new-client-id', '{}')
    client = json.loads(body)['clientID']
    assert status == 200 and len(client) == 36, body
    ask = json.dumps({'lockName': lock('a'), 'opts': {'shared': False, 'acquirerId': ''}})
    # An address with a slash at its end.
    status, body = server.request(f'//{client}/locker/acquire', ask)
    assert status == 200 and json.loads(body)['err'] == '' and json.loads(body)['lockHandle']['lockName'] == lock('a'), body
    assert json.loads(server.request(f'/{client}/locker/acquire', ask)[1]) == {'err': 'should wait', 'lockHandle': {'uuid': '', 'lockName': ''}}
    assert '<p>' in server.request('/')[1]
    assert [server.request(path, '{')[0] for path in ('//locker/acquire', f'/{client}/locker/acquire', f'/{client}/locker/steal')] == [400, 400, 404]


@slow
def test_locks_of_a_mesh(world):
    """A node and the leader of etcd are killed, one after the other, while builds hold locks."""
    mesh = with_ledger(world, locks={'listen': f'0.0.0.0:{PORT}'})
    inside = mesh.inside(CLIENT)
    addresses = [f'{node.address}:{PORT}' for node in mesh.nodes.values()]
    sleeper = put_to_sleep(world, addresses, lock('sleeper'), inside)
    next_one = Clients(world, addresses, [(lock('sleeper'), 0.1)], inside)
    many = Clients(world, addresses, plans(world), inside)
    many.wait_for('taken', 4)
    follower = min(set(mesh.nodes) - {leader(mesh)})
    mesh[follower].kill()
    many.wait_for('taken', 8)
    mesh[follower].start()
    wait_until(lambda: mesh.status().get(follower, {}).get('ledger') in ('voter', 'leader'), f'{follower} votes again', 30)
    mesh[leader(mesh)].kill()
    next_one.finish()
    sleeper.process.send_signal(signal.SIGCONT)
    events = many.finish()
    assert_sleeper_is_told(sleeper, events + next_one.events())
    assert_all_published(events)
