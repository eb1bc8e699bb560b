"""Voters come and go while builds publish, and nothing that was published is lost."""
import base64, contextlib, http.client, json, os, shutil, ssl
from full_disk import disk
from images import push_shell
from mesh_ledger import CLASSES, OTHER, leader, project, votes, with_ledger
from mesh_nodes import METRICS, numbers
from mesh_world import Mesh, within
from services import wait_until
from tiers import long, slow
from world import busybox, finish

CHANGE_SECONDS = 60
# What etcd begins with, and a disk on which there is room for a reserve.
DISK_MIB = 800
# The smallest that a config may have, and how much is written for voters to warn: before and after the holes in their files
# are closed. On a busy host those are a quarter of a file, which would be full first.
QUOTA_MIB = 64
EARLY_MIB, LATE_MIB = 42, 10
ETCD_PORT = 5096
# Greater pieces leave holes in etcd's file: it would be full before its content is.
PIECE_KIB = 64
# Voters make room one after the other, and each but once in a minute.
ROOM_SECONDS = 180


def voters(mesh):
    run = mesh.weft('mesh', 'voter', '--json')
    assert run.code == 0, run
    return {row['name']: row for row in json.loads(run.output)}


def change(mesh, *words):
    run = mesh.weft('mesh', 'voter', *words, timeout=CHANGE_SECONDS)
    assert run.code == 0, run
    return run


def refuse(mesh, *words, says):
    run = mesh.weft('mesh', 'voter', *words, timeout=CHANGE_SECONDS)
    assert run.code == 1 and says in run.all, run


def settled(mesh, names):
    """The voters, which are these, once one of them leads: after the one that led has gone, they choose for a moment."""
    wait_until(lambda: {row['state'] for row in voters(mesh).values()} == {'leader', 'voter'}, 'a leader among voters')
    found = voters(mesh)
    assert set(found) == set(names), found
    return found


def published(mesh, repo):
    run = mesh.weft('mesh', 'ledger', 'show', repo, '--json')
    assert run.code == 0, run
    return {row['stage'] for row in json.loads(run.output)}


@slow
def test_one_is_added_and_another_removed(world):
    mesh = with_ledger(world, names='abcd')
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()), pause=1)
    repo = f'{registry.host}/shop'
    flags = [f'--repo={repo}', '--insecure-registry']
    process = mesh.start_build(ours, *flags)
    # d has no certificate of the ledger: it is sent one.
    change(mesh, 'add', 'd', '--dir', mesh.tls)
    change(mesh, 'remove', 'a')
    run = finish(process)
    assert run.code == 0, run
    found = settled(mesh, 'bcd')
    assert all(0 < row['databaseBytes'] < row['quotaBytes'] for row in found.values()), found
    wait_until(lambda: 'this node is no longer a voter' in mesh['a'].log, 'a word at a')
    # Every config still names a, b and c: clients find those that are.
    ours.write({'word': 'second\n'})
    ours.commit()
    mesh.build(ours, 'plain', *flags, mesh=mesh.flags(via='a'))
    # a does not come back by itself, and d does.
    for name in 'ad':
        mesh[name].stop()
        mesh[name].start()
    wait_until(lambda: voters(mesh).get('d', {}).get('state') in ('leader', 'voter'), 'd votes again')
    assert mesh.status()['a']['ledger'] == '' and 'remove it from `ledger.voters`' in mesh['a'].log
    mesh['b'].kill()
    refuse(mesh, 'remove', 'c', says='would lose quorum')


@slow
def test_one_whose_data_is_gone_is_replaced(world):
    mesh = with_ledger(world)
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()), pause=1)
    repo = f'{registry.host}/shop'
    refuse(mesh, 'replace', 'a', says='nothing to replace')
    mesh['a'].stop()
    # The whole disk: not even the note that it was a voter is there.
    shutil.rmtree(mesh['a'].store)
    process = mesh.start_build(ours, f'--repo={repo}', '--insecure-registry', mesh=mesh.flags(via='bc'))
    mesh['a'].start()
    wait_until(lambda: 'voter replace a' in mesh['a'].log, 'a word of how to go on')
    leader(mesh, among='bc')
    wait_until(lambda: votes(mesh).get('a') == 'lost', 'a voter that says what it lost')
    change(mesh, 'replace', 'a')
    run = finish(process)
    assert run.code == 0, run
    settled(mesh, 'abc')
    # It has what the others have.
    before = published(mesh, repo)
    mesh['b'].kill()
    leader(mesh, among='ac')
    assert before and published(mesh, repo) == before


@slow
def test_another_node_takes_the_place_of_one_whose_host_is_gone(world):
    mesh = with_ledger(world, names='abcd')
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    flags = [f'--repo={registry.host}/shop', '--insecure-registry']
    mesh['a'].kill()
    change(mesh, 'replace', 'a', 'd', '--dir', mesh.tls)
    settled(mesh, 'bcd')
    # It has a vote: without it nothing could be agreed on.
    mesh['b'].kill()
    leader(mesh, among='cd')
    mesh.build(ours, 'plain', *flags, mesh=mesh.flags(via='cd'))


def test_who_is_no_administrator_changes_no_voters(world):
    mesh = with_ledger(world, names='abcd')
    run = mesh.weft('mesh', 'voter', 'remove', 'a', mesh=mesh.config(OTHER, **{'class': 'second'}))
    assert run.code == 1 and 'administrators' in run.all, run
    assert set(voters(mesh)) == set('abc')


def test_all_lose_their_data_and_a_copy_brings_it_back(world):
    mesh = with_ledger(world)
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    repo = f'{registry.host}/shop'
    flags = ['app', f'--repo={repo}', '--insecure-registry']
    store = world.path('store-old')
    mesh.build(ours, *flags, store=store)
    copy = world.path('ledger.copy')
    saved = mesh.weft('mesh', 'ledger', 'save', copy)
    assert saved.code == 0, saved
    before = published(mesh, repo)
    # The copy is older than this.
    ours.write({'word': 'after\n'})
    ours.commit()
    late = mesh.build(ours, *flags, store=store).report['Images']['app']['DockerTag']
    for node in mesh.nodes.values():
        node.kill()
        shutil.rmtree(f'{node.store}/ledger/etcd')
    mesh.start()
    wait_until(lambda: {row['ledger'] for row in mesh.status().values()} == {'lost'}, 'voters that know what they lost')
    damaged = bytearray(open(copy, 'rb').read())
    damaged[len(damaged) // 2] ^= 1
    with open(world.path('damaged'), 'wb') as file:
        file.write(damaged)
    refused = mesh.weft('mesh', 'ledger', 'restore', world.path('damaged'))
    assert refused.code == 1 and 'SHA-256' in refused.all, refused
    restored = mesh.weft('mesh', 'ledger', 'restore', copy, timeout=CHANGE_SECONDS)
    assert restored.code == 0, restored
    assert published(mesh, repo) == before
    # One stage more: what it stands on is found in the repo. This host knew the old ledger.
    ours.write({'Dockerfile': open(ours.folder + '/Dockerfile').read() + 'RUN cat three > four\n'})
    ours.commit()
    run = mesh.build(ours, *flags, store=store)
    assert run.report['Images']['app']['DockerTag'] in published(mesh, repo), run
    assert late in published(mesh, repo), f'{late} was not taken in: {run}'
    refused = mesh.weft('mesh', 'ledger', 'restore', copy)
    assert refused.code == 1 and 'the ledger still exists' in refused.all, refused


@slow
def test_one_has_data_and_no_majority_and_all_begin_anew(world):
    mesh = with_ledger(world)
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    repo = f'{registry.host}/shop'
    flags = ['plain', f'--repo={repo}', '--insecure-registry']
    mesh.build(ours, *flags)
    copy = world.path('ledger.copy')
    assert mesh.weft('mesh', 'ledger', 'save', copy).code == 0
    before = published(mesh, repo)
    for name in 'ab':
        mesh[name].kill()
        shutil.rmtree(f'{mesh[name].store}/ledger/etcd')
        mesh[name].start()
    wait_until(lambda: [mesh.status().get(name, {}).get('ledger') for name in 'abc'] == ['lost', 'lost', 'no quorum'], 'two that lost all', 30)
    refused = mesh.weft('mesh', 'ledger', 'restore', copy, timeout=CHANGE_SECONDS)
    assert refused.code == 1 and 'c may still have' in refused.all and '--discard' in refused.all, refused
    restored = mesh.weft('mesh', 'ledger', 'restore', copy, '--discard', timeout=CHANGE_SECONDS)
    assert restored.code == 0 and 'starting a new ledger on a, b, c' in restored.all, restored
    assert published(mesh, repo) == before
    ours.write({'word': 'after\n'})
    ours.commit()
    mesh.build(ours, *flags)
    assert before < published(mesh, repo)


@slow
def test_a_full_disk_stops_no_voter_for_good(world):
    mesh = with_ledger(world)
    node, place = mesh['a'], f'{mesh["a"].store}/ledger'
    node.stop()
    os.rename(place, place + '.old')
    disk(world, place, DISK_MIB)
    shutil.copytree(place + '.old', place, dirs_exist_ok=True)
    node.start()
    wait_until(lambda: os.path.exists(place + '/reserve'), 'a reserve')
    wait_until(lambda: voters(mesh).get('a', {}).get('state') in ('leader', 'voter'), 'a votes')
    def fill():
        """Fails where its etcd took some of what was left meanwhile."""
        with open(place + '/filler', 'wb') as file, contextlib.suppress(OSError):
            left = os.statvfs(place)
            os.posix_fallocate(file.fileno(), 0, left.f_bavail * left.f_bsize)
            return True
    wait_until(fill, 'a full disk')
    wait_until(lambda: 'its reserved space was released' in node.log, 'a word of the full disk')
    # Whatever that did to its etcd: it votes, and nothing can be agreed on without it.
    mesh['b'].kill()
    wait_until(lambda: mesh.weft('mesh', 'ledger', 'show').code == 0, 'an answer that needs a\'s vote', CHANGE_SECONDS)
    wait_until(lambda: votes(mesh).get('a') in ('leader', 'voter'), 'a says that it votes')


def ask_etcd(mesh, name, path, bodies):
    """Asks a voter's etcd with each of them; what it says when it refuses one."""
    folder = f'{mesh.tls}/nodes/{name}'
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(f'{folder}/ledger.pem', f'{folder}/ledger.key')
    def ask():
        connection = http.client.HTTPSConnection('127.0.0.1', ETCD_PORT, context=context, timeout=CHANGE_SECONDS)
        for body in bodies:
            connection.request('POST', path, json.dumps(body))
            answer = connection.getresponse()
            text = answer.read().decode()
            if answer.status != 200:
                return text
    return within(mesh.space(name), ask)


def write_history(mesh, name, mebibytes, keys=lambda _: b'filler'):
    """Writes to the voters' etcd, as a rule one key again and again; what it says when it takes no more."""
    value = base64.b64encode(os.urandom(PIECE_KIB << 10)).decode()
    return ask_etcd(mesh, name, '/v3/kv/put', (
        {'key': base64.b64encode(keys(number)).decode(), 'value': value} for number in range((mebibytes << 10) // PIECE_KIB)))


def with_quota(world, names, mebibytes, **settings):
    mesh = Mesh(world, names, voters=names, start=False, **CLASSES, **settings)
    for node in mesh.nodes.values():
        ledger = node.ledger(f'{mesh.tls}/nodes/{node.name}')['ledger']
        node.settings = {**node.settings, 'ledger': {**ledger, 'quota': f'{mebibytes}MiB'},
                         'metrics': {'listen': f'{node.address}:{METRICS}'}}
    mesh.start()
    made = mesh.weft('mesh', 'ledger', 'init', timeout=CHANGE_SECONDS + 10)
    assert made.code == 0, made
    return mesh


def filled_up(world, names):
    """The ledger's database is as small as can be, and its history fills it: voters say so, throw it away, and go on."""
    mesh = with_quota(world, names, QUOTA_MIB)
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    repo = f'{registry.host}/shop'
    flags = ['plain', f'--repo={repo}', '--insecure-registry']
    mesh.build(ours, *flags)
    before = published(mesh, repo)
    quiet = mesh.weft('mesh', 'status')
    assert quiet.code == 0 and 'ledger.quota' not in quiet.all, quiet
    # Nearly full: all goes on, and all say so.
    refusals = [write_history(mesh, names[0], EARLY_MIB),
                *(ask_etcd(mesh, name, '/v3/maintenance/defragment', [{}]) for name in names), write_history(mesh, names[0], LATE_MIB)]
    assert not any(refusals), refusals
    wait_until(lambda: all('uses more than 80 % of its quota' in node.log for node in mesh.nodes.values()), 'a warning of each voter')
    warned = mesh.weft('mesh', 'status')
    assert warned.code == 0 and 'raise `ledger.quota`' in warned.errors, warned
    found = numbers(mesh, names[0])
    assert found['weft_ledger_quota_bytes'] == QUOTA_MIB << 20, found
    assert 0.8 * (QUOTA_MIB << 20) < found['weft_ledger_database_used_bytes'] <= found['weft_ledger_database_bytes'], found
    assert (found['weft_ledger_alarms'], found['weft_ledger_open'], found['weft_ledger_voters']) == (0, 1, len(names)), found
    # Full.
    refusal = write_history(mesh, names[0], QUOTA_MIB)
    assert refusal and 'space exceeded' in refusal, refusal
    wait_until(lambda: any(numbers(mesh, name)['weft_ledger_alarms'] > 0 for name in names), 'an alarm among the numbers')
    # The alarm is of the one whose file was full first.
    first = wait_until(lambda: next((node for node in mesh.nodes.values() if 'accepts publications again' in node.log), None),
                       'room in the database', ROOM_SECONDS)
    assert 'raised alarm NOSPACE' in first.log
    assert mesh[names[0]].log.count('uses more than 80 % of its quota') == 1, 'it is said more than once'
    ours.write({'word': 'second\n'})
    ours.commit()
    mesh.build(ours, *flags)
    assert before < published(mesh, repo)
    def has_room(name):
        found = numbers(mesh, name)
        return found['weft_ledger_alarms'] == 0 and found['weft_ledger_database_bytes'] < (QUOTA_MIB << 20) / 2
    wait_until(lambda: all(has_room(name) for name in names), 'room on each voter', ROOM_SECONDS, pause=1)
    assert 'ledger.quota' not in mesh.weft('mesh', 'status').all


@long
def test_locks_of_a_ledger_that_stays_full_are_not_waited_for_longer(world):
    """Its quota is lowered to what it holds, none of which is history. It is still read."""
    mesh = with_quota(world, 'a', 4 * QUOTA_MIB, locks={'listen': '0.0.0.0:55581'})
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    refusal = write_history(mesh, 'a', QUOTA_MIB, keys=lambda number: b'filler %d' % number)
    assert refusal is None, refusal
    mesh['a'].stop()
    mesh['a'].settings['ledger']['quota'] = f'{QUOTA_MIB}MiB'
    mesh.start()
    wait_until(lambda: numbers(mesh, 'a')['weft_ledger_open'] == 1, 'an open ledger')
    assert 'space exceeded' in write_history(mesh, 'a', 1)
    wait_until(lambda: 'ledger quota is exceeded' in mesh['a'].log, 'a voter that can make no room', ROOM_SECONDS)
    assert numbers(mesh, 'a')['weft_ledger_open'] == 0
    world.fails(ours, 'build', 'plain', *mesh.flags(), f'--repo={registry.host}/shop', '--insecure-registry',
                '--synchronization=mesh', '--publish-timeout=4s', says=['publishing waits', 'has reached its quota', '--publish-timeout'])
    assert not registry.stages('shop'), registry.stages('shop')


@long
def test_a_full_ledger_makes_room(world):
    filled_up(world, 'a')


@long
def test_three_full_voters_make_room(world):
    filled_up(world, 'abc')


@slow
def test_a_ledger_that_is_made_anew_takes_over_no_repo(world):
    mesh = with_ledger(world)
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    flags = ['plain', f'--repo={registry.host}/shop', '--insecure-registry']
    mesh.build(ours, *flags, store=world.path('store-old'))
    for node in mesh.nodes.values():
        node.kill()
        shutil.rmtree(f'{node.store}/ledger')
    mesh.start()
    made = mesh.weft('mesh', 'ledger', 'init', timeout=CHANGE_SECONDS)
    assert made.code == 0 and 'ledger initialized' in made.output, made
    ours.write({'word': 'second\n'})
    ours.commit()
    # Neither for who never met the old one, nor for who did.
    world.fails(ours, 'build', *mesh.flags(), *flags, says='another ledger', store=world.path('store-new'))
    world.fails(ours, 'build', *mesh.flags(), *flags, says='recreated or restored', store=world.path('store-old'))
