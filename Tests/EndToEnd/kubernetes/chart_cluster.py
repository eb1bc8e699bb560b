"""The chart's pods under a real kubelet: no build fails while the mesh grows, is upgraded and loses pods (Chart.md)."""
import json
from pathlib import Path

from images import files, sha256
from mesh_example import EXAMPLE
from mesh_world import built_by
from support.chart_bakes import Caller
from support.chart_images import build_images
from support.chart_jobs import Command, Job, build_with_a_projected_token
from support.kubelet_world import eventually, is_ready, need_kubernetes
from support.programs import output
from support.running_release import OWNERS, VOTERS, RunningRelease
from support.thin_world import small
from tiers import host_network, very_long
from workers import leave_host_network

CA_KEYS = ('authority.pem', 'authority.key', 'ledger-authority.pem', 'ledger-authority.key')


def lasting_state(release):
    """Hashes of the CAs, the ledgers' tags in the repo of the small builds, and the records of the example."""
    secret = release.secret('ca')
    tags = [tag for tag in release.registry.tags('shop') if tag.startswith('weft-ledger-')]
    records = json.loads(release.on_voter('weft', 'mesh', 'ledger', 'show', f'{release.registry_host}/harbour', '--json'))
    assert tags and records
    return [sha256(secret[key].encode()) for key in CA_KEYS], tags, {row['stage']: row['manifest'] for row in records}


def build_the_example_from_zero_workers(release, job):
    build = job.start('example', '''/usr/share/weft/copy-example ~/example; cd ~/example
        weft build --repo "$REGISTRY/harbour" --add-custom-tag %image%''')
    build.runs_until(lambda: 'waiting up to 5m for a node' in build.log.read_text(), 'the client says that it waits')
    build.runs_until(lambda: release.total('voter', 'weft_stages_backlog') > 0, 'the voters export a backlog')
    release.values['workers']['replicas'] = 1
    release.apply()
    assert set(built_by(build.succeeds())) == set(release.pods('worker'))
    notice = files(release.registry, 'harbour', 'timetable')['srv/timetable/notice.txt'][-1]
    assert f'sha256:{notice}' == sha256(Path(EXAMPLE, 'timetable/notice.txt').read_bytes())
    assert job.reaches('weft') and release.total('voter', 'weft_relay_bytes_total') > 0
    for pod in (*release.pods('worker').values(), release.pods('voter')[VOTERS[0]]):
        assert not job.reaches(pod['status']['podIP'])


def add_a_worker_and_delete_a_busy_one(release, job):
    """The deleted worker's steps end within its drain, so none runs twice."""
    [first] = release.pods('worker')
    build, gate = job.held_build(4)
    build.runs_until(lambda: gate.callers, 'a step runs')
    release.values['workers']['replicas'] = 2
    release.apply()
    build.runs_until(lambda: len(set(gate.callers)) == 2, 'the new worker runs a step')
    release.delete(f'pods/{first}')
    build.runs_until(lambda: 'draining' in release.on_voter('weft', 'mesh', 'status'), 'the worker drains')
    gate.opened.set()
    assert first in built_by(build.succeeds()) and len(gate.callers) == 4, gate.callers
    release.settle()


def renew_the_servers_identity(release, caller):
    def ends():
        return release.metric('buildx', 'weft_server_certificate_end_seconds{certificate="identity"}')
    before = ends()
    release.kubectl('patch', 'secret/weft-ci', '--patch={"data": {"server": null}}')
    eventually(lambda: 'server' in release.secret('ci'), 'the voters issue an identity')
    # The kubelet would update the volumes only after a minute.
    release.kubectl('annotate', 'pods', *before, 'renewed=true')
    eventually(lambda: all(end > before[name] for name, end in ends().items()), 'the servers have the new identity')
    caller.bake().succeeds()
    release.settle()


def upgrade_during_builds(release, job, caller):
    """A build and a bake last for the whole upgrade, so their steps outlive a worker's drain. The bake's second target
    is built by a deleted server, after all nodes were replaced. Other builds and bakes start one after another."""
    def identities():
        return {pod['metadata']['uid'] for component in OWNERS for pod in release.pods(component).values()}

    def build_and_bake():
        return all(started.succeeds() for started in (job.build(), caller.bake()))
    build, gate = job.held_build(1)
    bake = caller.bake(gate.step)
    bake.runs_until(lambda: len(gate.callers) == 2, 'both steps run')
    [busy] = (name for name, count in release.metric('buildx', 'weft_server_builds_running').items() if count)
    before = identities()
    release.values['config'] |= {'administrators': ['client:ann']}
    release.values['policy']['classes'].append({'name': 'review'})
    release.values['workers']['storage'] = {'size': '30Gi'}
    release.values['buildx']['storeBudget'] = '1GiB'
    release.apply()
    bake.runs_until(lambda: build_and_bake() and release.is_settled(ignored=[busy]), 'the upgrade is complete')
    draining = release.metric('buildx', 'weft_server_draining')
    assert draining.pop(busy) == 1 and list(draining.values()) == [0, 0], draining
    gate.opened.set()
    build.succeeds()
    bake.succeeds()
    release.settle()
    assert not before & identities() and len(gate.callers) >= 4, gate.callers
    assert 'review' in release.on_voter('weft', 'mesh', 'policy', 'show')


def lose_the_first_voters_volume(release, job):
    claim = f'persistentvolumeclaims/data-{VOTERS[0]}'
    volume = release.get(claim)['spec']['volumeName']
    release.delete(claim)
    release.delete(f'pods/{VOTERS[0]}')
    eventually(lambda: job.build().succeeds() and release.is_settled(), 'the voter is back')
    assert release.get(claim)['spec']['volumeName'] != volume
    old = set(release.pods('worker'))
    for name in old:
        release.delete(f'pods/{name}')
    release.settle()
    builders = set(built_by(job.build().succeeds()))
    assert builders and not builders & old


def build_through_a_port_forward(release):
    world = release.world
    forward = Command(world, 'forward', ['kubectl', f'--namespace={release.namespace}', 'port-forward', 'service/weft', '5090'])
    forward.runs_until(lambda: 'Forwarding' in forward.log.read_text(), 'kubectl listens')
    # This host would reach the pods directly.
    output('nft', 'table ip forwarded { chain output { type filter hook output priority 0; '
                  'ip daddr != 127.0.0.1 tcp dport 5090 drop; }; }')
    run = world.build(small(world, 'RUN echo forwarded >/word\n'), f'--repo={release.registry.host}/forwarded', env={
        'WEFT_MESH': '', 'WEFT_MESH_IDENTITY': release.secret('ci')['identity'], 'WEFT_MESH_JOIN': '127.0.0.1:5090'})
    assert built_by(run) and set(built_by(run)) <= set(release.pods('worker')), run
    forward.stop()


def shrink_and_grow_the_voters(release, job):
    for name in reversed(VOTERS[1:]):
        release.on_voter('weft', 'mesh', 'voter', 'remove', name)
    release.values['voters']['replicas'] = 1
    release.apply()
    release.settle()
    for name in VOTERS[1:]:
        release.delete(f'persistentvolumeclaims/data-{name}')
    job.build().succeeds()
    release.values['voters']['replicas'] = 3
    release.apply()
    release.settle()
    job.build().succeeds()


def reinstall(release, job):
    """All voters get new IP addresses at once."""
    release.uninstall()
    release.apply()
    release.settle()
    job.confine()
    job.build().succeeds()


def restore_after_losing_all_volumes(release, job):
    """A restored ledger succeeds the old one under a new tag."""
    authorities, _, records = lasting_state(release)
    file = '/var/lib/weft/ledger.backup'
    release.on_voter('weft', 'mesh', 'ledger', 'save', file)
    copy = release.world.path('ledger.backup')
    release.kubectl('cp', f'{VOTERS[0]}:{file}', copy)
    for name in VOTERS:
        release.delete(f'persistentvolumeclaims/data-{name}')
        release.delete(f'pods/{name}')

    def started():
        return [pod for pod in release.pods('voter').values() if 'deletionTimestamp' not in pod['metadata']
                and any(status['started'] for status in pod['status'].get('containerStatuses', []))]

    def alive():
        members = json.loads(release.on_voter('weft', 'mesh', 'members', '--json'))
        return {member['name'] for member in members if member['state'] == 'alive'}
    eventually(lambda: len(started()) == len(VOTERS) and alive() >= set(VOTERS), 'the voters run')
    assert not any(map(is_ready, started())), 'a new ledger started'
    release.kubectl('cp', copy, f'{VOTERS[0]}:{file}')
    release.on_voter('weft', 'mesh', 'ledger', 'restore', file)
    release.settle()
    job.build().succeeds()
    new_authorities, _, new_records = lasting_state(release)
    assert (new_authorities, new_records) == (authorities, records)


def assert_no_secret_is_logged(release):
    logs = [path.read_text() for path in release.kubernetes.folder.glob('log/pods/*/weft/*.log')]
    assert len(logs) > len(VOTERS) and all(logs)
    text = ''.join(logs) + release.helm('get all')
    keys = [release.secret('ca')[name].splitlines()[1] for name in CA_KEYS if name.endswith('.key')]
    for secret in ('PRIVATE KEY', *keys, release.secret('worker')['token'], release.secret('ci')['identity']):
        assert secret.strip() not in text, "a secret is in a log or in Helm's record"


@very_long
@host_network
def test_builds_survive_scaling_upgrades_and_a_lost_volume(world):
    need_kubernetes()
    registry = world.registry()
    build_images(world, registry)
    registry.stop()
    leave_host_network()
    registry.start()

    release = RunningRelease(world, registry)
    release.apply()
    caller = Caller(release)
    release.settle()
    job = Job(release, f'{registry.host}/weft/client:test')
    build_the_example_from_zero_workers(release, job)
    build_with_a_projected_token(release, f'{registry.host}/weft/client:test', 'login')
    add_a_worker_and_delete_a_busy_one(release, job)
    assert_no_secret_is_logged(release)
    build_through_a_port_forward(release)
    state = lasting_state(release)
    caller.connect()
    renew_the_servers_identity(release, caller)
    upgrade_during_builds(release, job, caller)
    assert release.on_voter('sh', '-c', 'cat /etc/weft-login/*') == Path(caller.issuer).read_text()
    assert lasting_state(release) == state
    assert_no_secret_is_logged(release)
    for change in (lose_the_first_voters_volume, shrink_and_grow_the_voters, reinstall):
        change(release, job)
        caller.connect()
        caller.bake().succeeds()
        assert lasting_state(release) == state, change.__name__
        assert_no_secret_is_logged(release)
    restore_after_losing_all_volumes(release, job)
    caller.bake().succeeds()
    # Workers that are killed would leave the empty cgroups of their steps.
    release.uninstall()
