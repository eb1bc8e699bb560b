"""Builds on several hosts hold their locks at a synchronization server, as werf's do: --synchronization=http://…."""
import json, os, subprocess, sys, time, urllib.request
from images import push_shell
from mesh_ledger import project as random_project, reports_of, start_both, with_ledger
from mesh_world import Mesh
from services import free_port, wait_until
from tiers import quick, slow
from two_builds import assert_equal, assert_once, project
from world import RUN_SECONDS_MAX, busybox, finish


class LockServer:
    """Forgets all leases when it is started anew, as werf's does."""

    def __init__(self, world):
        self.world, self.port, self.log, self.process = world, free_port(), world.path('locks.log'), None
        self.flag = f'--synchronization=http://127.0.0.1:{self.port}/'
        world.services.append(self)

    def start(self):
        program = os.path.join(os.path.dirname(os.path.abspath(__file__)), 'lock_server.py')
        before = len(self.answers('listen'))
        self.process = subprocess.Popen([*self.world.prefix, sys.executable, program, str(self.port), self.log])
        wait_until(lambda: len(self.answers('listen')) > before, 'the lock server')
        return self

    def stop(self):
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None

    def answers(self, verb):
        if not os.path.exists(self.log):
            return []
        with open(self.log) as log:
            return [answer for answer in map(json.loads, log) if answer['verb'] == verb]


def start(world, ours, repo, flag, number):
    """A build of a host of its own."""
    report = world.path(f'report-{number}.json')
    return report, world.start(
        ours, 'build', f'--repo={repo}', flag, '--save-build-report', f'--build-report-path={report}', '--log-verbose',
        store=world.path(f'store-{number}'), home=world.path(f'home-{number}'))


def ended(builds):
    """Their reports, and what they said."""
    reports, said = [], []
    for report, process in builds:
        run = finish(process)
        assert run.code == 0, run
        reports.append(json.load(open(report)))
        said.append(run.all)
    return reports, said


def with_client_id(world):
    """A registry, a lock server, and a project that was built once: two who find no client id in a repo at the same time
    agree on one only where both write theirs within 2 s (Publishing.md#client-id)."""
    registry, locks = world.registry(), LockServer(world).start()
    ours = project(world, push_shell(registry, busybox()))
    world.build(ours, 'plain', f'--repo={registry.host}/shop', locks.flag)
    return registry, locks, ours


def test_two_hosts_publish_each_stage_once(world):
    registry, locks, ours = with_client_id(world)
    for number in range(2):
        ours.write({'word': f'round {number}\n'})
        ours.commit()
        reports, _ = ended([start(world, ours, f'{registry.host}/shop', locks.flag, host) for host in range(2)])
        assert_once(registry.tags('shop'))
        assert_equal(reports)
    taken = [answer['lock'] for answer in locks.answers('acquire') if not answer['err']]
    assert set(registry.stages('shop')) <= {lock.removeprefix('shop.') for lock in taken}, taken
    assert len(locks.answers('release')) == len(taken), 'a lock was not given back'
    ids = [tag for tag in registry.tags('shop') if tag.startswith('client-id-')]
    assert ids, 'no client id in the repo'


@slow
def test_a_lock_server_that_dies_and_comes_back(world):
    registry, locks, ours = with_client_id(world)
    for number in range(3):
        ours.write({'word': f'round {number}\n'})
        ours.commit()
        builds = [start(world, ours, f'{registry.host}/shop', locks.flag, host) for host in range(2)]
        before = len(locks.answers('acquire'))
        wait_until(lambda: len(locks.answers('acquire')) > before, 'a lock that was asked for', RUN_SECONDS_MAX)
        time.sleep(world.random.uniform(0, 0.5))
        locks.stop()
        time.sleep(world.random.uniform(0, 2))
        locks.start()
        reports, _ = ended(builds)
        assert_equal(reports)
        # Both publish the same stage only when the server forgets a lease while a tag is put: then the older one counts.
        after, _ = ended([start(world, ours, f'{registry.host}/shop', locks.flag, 'later')])
        assert_equal(reports + after)


@quick
def test_a_lock_that_another_host_holds(world):
    registry, locks = world.registry(), LockServer(world).start()
    ours = project(world, push_shell(registry, busybox()))
    known = world.build(ours, 'plain', f'--repo={registry.host}/first', '--synchronization=:local')
    digest = known.report['Images']['plain']['DockerTag'].split('-')[0]
    registry_id = 'client-id-of-werf-1'
    manifest, _ = registry.manifest('first', known.report['Images']['plain']['DockerTag'])
    for blob in [manifest['config'], *manifest['layers']]:
        registry.push_blob('shop', registry.blob('first', blob['digest']), blob['digest'])
    registry.push_manifest('shop', registry_id, json.dumps(manifest).encode(), manifest['mediaType'])
    held = ask(locks, 'of-werf', 'acquire', {'lockName': f'shop.{digest}', 'opts': {'shared': False, 'acquirerId': ''}})
    assert not held['err'], held
    build = start(world, ours, f'{registry.host}/shop', locks.flag, 'b')
    waits = {'verb': 'acquire', 'err': 'should wait', 'lock': f'shop.{digest}'}

    def waits_for_renewed():
        answer = ask(locks, 'of-werf', 'renew-lease', {'lockHandle': held['lockHandle']})
        assert not answer['err'], answer
        return waits in locks.answers('acquire')
    wait_until(waits_for_renewed, 'a build that waits', RUN_SECONDS_MAX, pause=0.2)
    assert digest not in registry.stages('shop'), 'published without the lock'
    ask(locks, 'of-werf', 'release', {'lockHandle': held['lockHandle']})
    _, said = ended([build])
    assert f'Waiting for locked "shop.{digest}"' in said[0], said[0]
    assert_once(registry.tags('shop'))


def ask(locks, space, verb, body):
    request = urllib.request.Request(
        f'http://127.0.0.1:{locks.port}/{space}/locker/{verb}', json.dumps(body).encode(), method='POST')
    with urllib.request.urlopen(request, timeout=10) as answer:
        return json.load(answer)


@slow
def test_with_a_mesh_the_lock_is_taken_besides(world):
    """Each client makes other bytes, and the ledger has them agree."""
    mesh = with_ledger(world, 'a', 'a')
    registry, locks = mesh.registry(), LockServer(world).start()
    ours = random_project(world, push_shell(registry, busybox()))
    reports, _ = reports_of(start_both(mesh, ours, f'{registry.host}/shop', locks.flag))
    assert_once(registry.tags('shop'))
    assert_equal(reports)
    taken = {answer['lock'].removeprefix('shop.') for answer in locks.answers('acquire') if not answer['err']}
    assert set(registry.stages('shop')) <= taken, (registry.stages('shop'), taken)
    # The client's config may say where, for all who use it.
    count = len(locks.answers('acquire'))
    config = mesh.flags(locks=[{'repos': ['other'], 'at': locks.flag.partition('=')[2]}])
    mesh.build(ours, f'--repo={registry.host}/other', '--insecure-registry', mesh=config)
    assert len(locks.answers('acquire')) > count
    wrong = mesh.flags(locks=[{'repos': ['**'], 'at': 'somewhere'}])
    world.fails(ours, 'build', f'--repo={registry.host}/other', *wrong, says=['`locks`', 'http://HOST:PORT'])


@slow
def test_locks_of_the_mesh_are_had_without_a_voter(world):
    """Clients name the mesh, and no address that could be down."""
    mesh = with_ledger(world, locks={'listen': '0.0.0.0:55581'})
    registry = mesh.registry()
    ours = random_project(world, push_shell(registry, busybox()))
    mesh['a'].kill()
    reports, _ = reports_of(start_both(mesh, ours, f'{registry.host}/shop', '--synchronization=mesh'))
    assert_once(registry.tags('shop'))
    assert_equal(reports)
    assert [tag for tag in registry.tags('shop') if tag.startswith('client-id-')], 'no lock was taken'


def test_a_wrong_address_is_said(world):
    registry = world.registry()
    ours = project(world, push_shell(registry, busybox()))
    repo = f'--repo={registry.host}/shop'
    world.fails(ours, 'build', repo, '--synchronization=somewhere', says=['--synchronization', 'http://HOST:PORT'])
    world.fails(ours, 'build', '--synchronization=http://localhost:1', says=['--synchronization', '--repo'])
    world.fails(ours, 'build', repo, '--synchronization=mesh', says=['--synchronization', '--mesh'])
    # A registry is no lock server.
    world.fails(ours, 'build', repo, f'--synchronization=http://{registry.host}', says=['--synchronization', '404'], timeout=60)
    world.fails(ours, 'build', repo, '--synchronization=kubernetes://ns', says=['kubeconfig', '--kube-config'])


def test_a_repo_of_others_locks_is_warned_of(world):
    registry, locks = world.registry(), LockServer(world).start()
    ours = project(world, push_shell(registry, busybox()))
    repo = f'--repo={registry.host}/shop'
    world.build(ours, 'plain', repo, locks.flag)
    assert 'WARNING' not in world.build(ours, 'plain', repo, locks.flag).all
    assert 'WARNING' not in world.build(ours, 'plain', repo, '--synchronization=:local').all
    run = world.build(ours, 'plain', repo)
    assert 'WARNING' in run.all and '--synchronization' in run.all, run


@slow
def test_a_repo_elsewhere_is_warned_of(world):
    """Who publishes there without a ledger, and was told of no locks; not who only uses what is there."""
    mesh = Mesh(world, 'a')
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    repo = [f'--repo={registry.host}/shop', '--insecure-registry']
    # When it happens, and again at the end.
    run = mesh.build(ours, *repo)
    assert run.errors.count('other hosts may publish') == 2, run
    assert 'other hosts may publish' not in mesh.build(ours, *repo).all
    assert 'other hosts may publish' not in mesh.build(ours, f'--repo={registry.host}/own', repo[1], '--synchronization=:local').all
