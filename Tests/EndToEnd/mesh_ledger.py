"""Publications agreed on by a mesh's voters: two builds of one stage end with one of them, whoever dies meanwhile."""
import glob, json, os, re, signal, subprocess, time
from images import push_shell
from mesh_world import CLIENT, Mesh, built_by
from services import wait_until
from two_builds import assert_equal, assert_once
from tiers import long, quick, slow
from world import busybox, finish, image, need, werf

OTHER = 'other'
# For an election or two, and for the word of it to go round.
VOTES_SECONDS = 30
INIT_SECONDS = 60
STAGE_TAG = re.compile(r'/manifests/[0-9a-f]{56}-\d{13}$')
# Of a slow registry: others leave a publication alone for 5 s, and finish it then.
ANSWER_SECONDS, TAG_SECONDS = 0.2, 8
# Who shares nothing: two classes that publish, and one that does not.
CLASSES = {'clients': {CLIENT: 'default', OTHER: 'second'}, 'classes': [
    {'name': 'default', 'publish': ['**']}, {'name': 'second', 'publish': ['**']}, {'name': 'reader'}]}
# What each run writes is another.
STEPS = '''ARG BASE
FROM $BASE
WORKDIR /srv
RUN sleep {pause}; cat /proc/sys/kernel/random/uuid > one
RUN sleep {pause}; cat one /proc/sys/kernel/random/uuid > two
COPY word word
RUN cat word one two /proc/sys/kernel/random/uuid > three
'''


def project(world, base, pause=0.2):
    files = {'Dockerfile': STEPS.format(pause=pause), 'word': 'first\n',
             'Dockerfile.late': 'ARG APP\nFROM $APP\nRUN sleep 0.1; cat one two three > all\n'}
    files['werf.yaml'] = werf(
        # With a cacheVersion the staged image shares no step with the unstaged one.
        image('app', args={'BASE': base}, staged=True, cacheVersion='1'), image('plain', args={'BASE': base}),
        image('late', dockerfile='Dockerfile.late', dependencies=[
            {'image': 'app', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'APP'}]}]))
    return world.project(files)


def with_ledger(world, names='abc', voters='abc', **settings):
    """A mesh with a ledger that was made, and two clients of classes that share nothing."""
    mesh = Mesh(world, names, voters=voters, **CLASSES, **settings)
    made = mesh.weft('mesh', 'ledger', 'init', timeout=INIT_SECONDS + 10)
    assert made.code == 0 and 'ledger initialized' in made.output, made
    # A majority was enough for that.
    wait_until(lambda: sorted(filter(None, votes(mesh).values())) == ['leader'] + ['voter'] * (len(voters) - 1), 'all voters', VOTES_SECONDS)
    return mesh


def clients(mesh):
    return [mesh.flags(), mesh.flags(client=OTHER, **{'class': 'second'})]


def start_both(mesh, ours, repo, *flags):
    """A build of each client, with a store and locks of its own."""
    runs = []
    for number, client in enumerate(clients(mesh)):
        path = mesh.world.path(f'both-{number}-{mesh.world.random.randrange(1 << 30):x}.json')
        runs.append((path, mesh.start_build(
            ours, f'--repo={repo}', '--insecure-registry', '--save-build-report', f'--build-report-path={path}', *flags, mesh=client,
            store=mesh.world.path(f'store-{number}'), home=mesh.world.path(f'home-{number}'))))
    return runs


def reports_of(runs):
    ends = [(path, finish(process)) for path, process in runs]
    for _, run in ends:
        assert run.code == 0, run
    return [json.load(open(path)) for path, _ in ends], [run for _, run in ends]


def assert_in_registry(registry, report):
    for value in report['Images'].values():
        status = registry.request('GET', f'/v2/shop/manifests/{value["DockerTag"]}', Accept='*/*')[0]
        assert status == 200, f'{value["DockerTag"]} is not in the registry: {status}'


def votes(mesh):
    """node → what it said last of its part in the ledger: that may be 2 s old."""
    return {name: row['ledger'] for name, row in mesh.status().items()}


def leader(mesh, among=None):
    """Waits until a voter, or one of these, says that it leads."""
    def found():
        return next((name for name, vote in votes(mesh).items() if vote == 'leader' and name in (among or mesh.nodes)), None)
    return wait_until(found, f'a leader among {among or "the voters"}', VOTES_SECONDS)


@quick
def test_two_builds_publish_once(world):
    """Their classes share no results, so each has other bytes for every stage."""
    mesh = with_ledger(world)
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    repo = f'{registry.host}/shop'
    said = ''
    for word in range(3):
        ours.write({'word': f'{word}\n'})
        ours.commit()
        reports, runs = reports_of(start_both(mesh, ours, repo))
        assert_once(registry.tags('shop'))
        assert_equal(reports)
        assert_in_registry(registry, reports[0])
        said += ''.join(run.all for run in runs)
    # Not in each round: who begins half a second late finds all published.
    assert 'another build published the stage' in said, 'no build says that it took the other\'s bytes'
    rows = json.loads(mesh.weft('mesh', 'ledger', 'show', repo, '--json').output)
    assert {row['state'] for row in rows} == {'tagged'}, rows
    assert {row['publisher'] for row in rows} <= {CLIENT, OTHER} and {row['class'] for row in rows} <= {'default', 'second'}, rows
    named = {value['DockerTag'] for report in reports for value in report['Images'].values()}
    assert named <= {row['stage'] for row in rows}, f'not all images are in the ledger: {named}'
    one = mesh.weft('mesh', 'ledger', 'show', repo, rows[0]['stage'])
    assert rows[0]['manifest'] in one.output, one
    assert repo in mesh.weft('mesh', 'ledger', 'show').output


@quick
def test_the_leader_is_killed_meanwhile(world):
    mesh = with_ledger(world)
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()), pause=1)
    runs = start_both(mesh, ours, f'{registry.host}/shop')
    wait_until(lambda: any('stage started' in node.log for node in mesh.nodes.values()), 'a stage that runs')
    killed = leader(mesh)
    mesh[killed].kill()
    reports, _ = reports_of(runs)
    assert_once(registry.tags('shop'))
    assert_equal(reports)
    assert_in_registry(registry, reports[0])
    leader(mesh, among=set('abc') - {killed})
    # It comes back, and has what it missed.
    mesh[killed].start()
    wait_until(lambda: mesh.status().get(killed, {}).get('ledger') in ('voter', 'leader'), f'{killed} votes again', 30)


@slow
def test_without_a_majority_publishing_waits(world):
    mesh = with_ledger(world, names='abcd')
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    repo = [f'--repo={registry.host}/shop', '--insecure-registry']
    for name in 'ab':
        mesh[name].kill()
    store = world.path('store-kept')
    # Of the staged image each stage is published, and none waits for the one before to be.
    for name, seconds in (('plain', 4), ('app', 10)):
        failed = world.fails(
            ours, 'build', name, *mesh.flags(via='cd'), *repo, f'--publish-timeout={seconds}s', store=store,
            says=['cannot publish', 'publishing waits', 'the ledger is unavailable', f'{seconds} s'])
        assert f'Building stage {name}/RUN5' in failed.all, f'nothing was built meanwhile: {failed}'
    assert not registry.stages('shop'), registry.stages('shop')
    # What was built is kept: the next build only publishes, as soon as there is a majority again.
    process = mesh.start_build(ours, 'plain', *repo, mesh=mesh.flags(via='cd'), store=store)
    time.sleep(3)
    assert process.poll() is None, finish(process)
    mesh['a'].start()
    run = finish(process)
    assert run.code == 0 and 'publishing resumed' in run.all, run
    assert sum(built_by(run).values()) == 0, f'stages were built again: {run}'
    mesh.build(ours, 'app', *repo, mesh=mesh.flags(via='cd'), store=store)
    assert_once(registry.tags('shop'))


@slow
def test_without_a_majority_locks_of_the_mesh_are_not_waited_for_longer(world):
    """The voter that is left tells whoever asks for a lock to wait."""
    mesh = with_ledger(world, locks={'listen': '0.0.0.0:55581'})
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    for name in 'ab':
        mesh[name].kill()
    world.fails(ours, 'build', 'plain', *mesh.flags(via='c'), f'--repo={registry.host}/shop', '--insecure-registry',
                '--synchronization=mesh', '--publish-timeout=4s', says=['publishing waits', '--publish-timeout'])
    assert not registry.stages('shop'), registry.stages('shop')


def test_a_new_host_waits_for_a_silent_mesh(world):
    """It knows of the ledger by the repo alone."""
    mesh = with_ledger(world, 'a', 'a')
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    repo = [f'--repo={registry.host}/shop', '--insecure-registry']
    mesh.build(ours, 'plain', *repo)
    mesh['a'].kill()
    ours.write({'word': 'second\n'})
    ours.commit()
    world.fails(ours, 'build', 'plain', *mesh.flags(), *repo, '--publish-timeout=2s', store=world.path('store-new'),
                says=['building locally', 'publishing waits'])


def test_who_may_not_publish_is_refused(world):
    mesh = with_ledger(world)
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    repo = [f'--repo={registry.host}/shop', '--insecure-registry']
    mesh.ca('issue', 'client', 'guest=reader')
    reader = mesh.flags(client='guest', **{'class': 'reader'})
    world.fails(ours, 'build', 'plain', *reader, *repo, says=['may not publish', 'reader', '--secondary-repo'])
    mesh.build(ours, 'plain', f'--secondary-repo={repo[0][7:]}', repo[1], mesh=reader, store=world.path('store-own'))
    assert not registry.stages('shop'), registry.stages('shop')
    # Another class's name in the config is none in the certificate.
    world.fails(ours, 'build', 'plain', *mesh.flags(client='guest'), *repo, says='are: reader')
    # What others published it may use.
    mesh.build(ours, 'plain', *repo, store=world.path('store-other'))
    mesh.build(ours, 'plain', *repo, mesh=reader, store=world.path('store-reader'))
    # Records name layers, and any node gives a layer to who can name it.
    for place in ([], [f'{registry.host}/shop']):
        shown = mesh.weft('mesh', 'ledger', 'show', *place, mesh=mesh.config(client='guest', **{'class': 'reader'}))
        assert shown.code == 1 and 'may not publish' in shown.all, shown


def refuse_stages(method, path):
    """The registry takes blobs and other tags, and no tag of a stage."""
    return (403, False) if method == 'PUT' and STAGE_TAG.search(path) else None


@slow
def test_what_a_registry_lost_comes_from_a_node(world):
    """A publication is recorded and has no tag, and the registry forgets what no tag names: a node still has it."""
    mesh = with_ledger(world)
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    relay = mesh.relay(registry, refuse_stages)
    repo = [f'--repo={relay.host}/shop', '--insecure-registry']
    world.fails(ours, 'build', 'plain', *mesh.flags(), *repo, says='HTTP 403', store=mesh['a'].store)
    path, manifest = relay.failed[-1]
    relay.fault = lambda method, path: None
    manifest = json.loads(manifest)
    for blob in (manifest['config'], manifest['layers'][-1]):
        registry.lose_blob(blob['digest'])
    # A build in a node's store gives no client the right to its blobs.
    mesh.ca('issue', 'client', 'trusted', '--server')
    image = mesh.build(ours, 'plain', *repo, mesh=mesh.flags(client='trusted'), store=world.path('store-other')).report['Images']['plain']
    assert path.endswith(image['DockerTag']), f'{path} was given up for {image["DockerTag"]}: {registry.tags("shop")}'
    for blob in (manifest['config'], *manifest['layers']):
        registry.blob('shop', blob['digest'])


@slow
def test_a_record_whose_manifest_the_registry_does_not_take(world):
    """It keeps nobody from publishing other bytes."""
    mesh = with_ledger(world, 'a', 'a')
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    relay = mesh.relay(registry, refuse_stages)
    repo = [f'--repo={relay.host}/shop', '--insecure-registry']
    world.fails(ours, 'build', 'plain', *mesh.flags(), *repo, says='HTTP 403')
    refused, _ = relay.failed[-1]
    relay.fault = lambda method, path: (413, False) if (method, path) == ('PUT', refused) else None
    tag = mesh.build(ours, 'plain', *repo).report['Images']['plain']['DockerTag']
    assert not refused.endswith(tag) and refused.rpartition('/')[2] + '-rejected' in registry.tags('shop'), registry.tags('shop')


@long
def test_a_slow_registry(world):
    """It takes so long to make a tag that another build takes the publication for cut short, and makes the same tag."""
    mesh = with_ledger(world)
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    relay = mesh.relay(registry, lambda method, path: time.sleep(
        TAG_SECONDS if method == 'PUT' and STAGE_TAG.search(path) else ANSWER_SECONDS))
    reports, _ = reports_of(start_both(mesh, ours, f'{relay.host}/shop', 'plain'))
    assert_once(registry.tags('shop'))
    assert_equal(reports)
    assert_in_registry(registry, reports[0])


def test_a_repo_has_one_ledger(world):
    mesh = with_ledger(world)
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    repo = [f'--repo={registry.host}/shop', '--insecure-registry']
    # What was there before the ledger is taken in when it is built on.
    before = world.build(ours, 'app', *repo, store=world.path('store-before'))
    mesh.build(ours, *repo)
    rows = {row['stage']: row for row in json.loads(mesh.weft('mesh', 'ledger', 'show', repo[0][7:], '--json').output)}
    old = rows.get(before.report['Images']['app']['DockerTag'])
    assert old is None or old['origin'] == 'tag', old
    assert any(row['origin'] == 'proposal' for row in rows.values()), rows
    # Who knows nothing of the mesh may use what is there, and publishes nothing.
    world.build(ours, *repo, store=world.path('store-alone'))
    ours.write({'word': 'second\n'})
    ours.commit()
    world.fails(ours, 'build', *repo, says=['belongs to a mesh', '--mesh'], store=world.path('store-alone'))


@slow
def test_what_was_cleaned_away_counts_no_more_until_it_is_back(world):
    mesh = with_ledger(world)
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    repo = [f'--repo={registry.host}/shop', '--insecure-registry']
    def states():
        rows = json.loads(mesh.weft('mesh', 'ledger', 'show', repo[0][7:], '--json').output)
        return [row['state'] for name in (gone, kept) for row in rows if row['stage'] == name]
    team = f'{registry.host}/team'
    gone = mesh.build(ours, 'plain', f'--repo={team}', repo[1], store=world.path('store-team')).report['Images']['plain']['DockerTag']
    with_team = [*repo, f'--secondary-repo={team}']
    assert mesh.build(ours, 'plain', *with_team).report['Images']['plain']['DockerTag'] == gone
    registry.delete_manifest('shop', registry.manifest('shop', gone)[1])
    ours.write({'word': 'second\n'})
    ours.commit()
    kept = mesh.build(ours, 'plain', *repo).report['Images']['plain']['DockerTag']
    assert states() == ['tagged', 'tagged'], 'who has just begun to build looks an hour later'
    swept = glob.glob(f'{world.store}/ledgers/*/swept/*')
    assert len(swept) == 1, swept
    os.utime(swept[0], (0, 0))
    mesh.build(ours, 'plain', *repo)
    assert states() == ['cleaned', 'tagged'], states()
    ours.write({'word': 'first\n'})
    ours.commit()
    back = mesh.build(ours, 'plain', *with_team).report['Images']['plain']
    assert (back['DockerTag'], back['Rebuilt']) == (gone, False), back
    assert states() == ['tagged', 'tagged'], states()
    registry.manifest('shop', gone)


@slow
def test_two_names_of_a_repo_are_one(world):
    """Each client calls the registry by another name; most voters' configs list both, and one was forgotten."""
    mesh = Mesh(world, 'abc', voters='abc', start=False, **CLASSES)
    registry = mesh.registry()
    hosts = [registry.host, mesh.relay(registry, lambda method, path: None).host]
    for node in [mesh['a'], mesh['b']]:
        ledger = node.ledger(f'{mesh.tls}/nodes/{node.name}')['ledger']
        node.settings = {**node.settings, 'ledger': {**ledger, 'repos': [{'name': hosts[0], 'aliases': hosts[1:]}]}}
    mesh.start()
    made = mesh.weft('mesh', 'ledger', 'init', timeout=INIT_SECONDS + 10)
    assert made.code == 0 and 'ledger initialized' in made.output, made
    ours = project(world, push_shell(registry, busybox()))
    repos = [f'{host}/shop' for host in hosts]
    flags = [[f'--repo={repo}', '--insecure-registry'] for repo in repos]
    mesh.build(ours, 'plain', *flags[0])
    ours.write({'word': 'second\n'})
    ours.commit()
    runs = []
    for number, client in enumerate(clients(mesh)):
        path = world.path(f'named-{number}.json')
        runs.append((path, mesh.start_build(
            ours, 'plain', *flags[number], '--save-build-report', f'--build-report-path={path}', mesh=client,
            store=world.path(f'store-{number}'), home=world.path(f'home-{number}'))))
    reports, _ = reports_of(runs)
    tags = [report['Images']['plain']['DockerTag'] for report in reports]
    assert tags[0] == tags[1], f'published twice: {tags}'
    for repo in repos:
        stages = [row['stage'] for row in json.loads(mesh.weft('mesh', 'ledger', 'show', repo, '--json').output)]
        assert tags[0] in stages and len({stage.split('-')[0] for stage in stages}) == len(stages) == 2, (repo, stages)


def foreign_etcd(mesh, name):
    """An etcd of the user's on a node's host; its address. It ends with the mesh."""
    own, peers = 'http://127.0.0.1:2379', 'http://127.0.0.1:2380'
    with open(mesh.world.path('etcd.log'), 'ab') as log:
        subprocess.Popen(
            [*mesh.inside(name), need('etcd'), '--data-dir', mesh.world.path('etcd'), '--listen-client-urls', own,
             '--advertise-client-urls', own, '--listen-peer-urls', peers, '--initial-advertise-peer-urls', peers,
             '--initial-cluster', f'default={peers}'], stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=mesh.environment())
    return own


@slow
def test_the_ledger_is_in_an_etcd_of_the_user(world):
    """One node speaks to it for all: the other's config says nothing of a ledger."""
    mesh = Mesh(world, 'ab', start=False, **CLASSES)
    mesh['a'].settings = {**mesh['a'].settings, 'ledger': {'etcd': [foreign_etcd(mesh, 'a')], 'prefix': 'shop/'}}
    mesh.start()
    made = mesh.weft('mesh', 'ledger', 'init', timeout=INIT_SECONDS + 10)
    assert made.code == 0 and 'ledger initialized' in made.output, made
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    repo = f'{registry.host}/shop'
    reports, _ = reports_of(start_both(mesh, ours, repo))
    assert_equal(reports)
    ours.write({'word': 'second\n'})
    ours.commit()
    late = mesh.build(
        ours, 'plain', f'--repo={repo}', '--insecure-registry', mesh=mesh.flags(via='b')).report['Images']['plain']['DockerTag']
    assert_once(registry.tags('shop'))
    rows = {row['stage']: row['state'] for row in json.loads(mesh.weft('mesh', 'ledger', 'show', repo, '--json').output)}
    assert late in rows and set(rows.values()) == {'tagged'}, (late, rows)


@slow
def test_a_ledger_that_was_not_made(world):
    mesh = Mesh(world, voters='abc')
    registry = mesh.registry()
    ours = project(world, push_shell(registry, busybox()))
    repo = [f'--repo={registry.host}/shop', '--insecure-registry']
    wait_until(lambda: {row['ledger'] for row in mesh.status().values()} == {'not made'}, 'voters that agree', 30)
    world.fails(ours, 'build', 'plain', *mesh.flags(), *repo, says='the ledger is not initialized')
    first = mesh.weft('mesh', 'ledger', 'init', timeout=INIT_SECONDS + 10)
    again = mesh.weft('mesh', 'ledger', 'init')
    assert first.code == 0 and again.code == 0 and 'already initialized' in again.output, (first, again)
    assert first.output.split()[-1] == again.output.split()[-1], (first, again)
    mesh.build(ours, 'plain', *repo)
    # All die at once, and come back with what was published.
    for node in mesh.nodes.values():
        node.kill()
    mesh.start()
    leader(mesh)
    shown = mesh.weft('mesh', 'ledger', 'show', repo[0][7:])
    assert 'tagged' in shown.output, shown
    ours.write({'word': 'after\n'})
    ours.commit()
    mesh.build(ours, 'plain', *repo)


def test_a_voter_without_its_data_does_not_begin_anew(world):
    mesh = with_ledger(world)
    mesh['a'].stop()
    os.system(f'rm -rf {mesh["a"].store}/ledger/etcd')
    mesh['a'].start()
    wait_until(lambda: 'voter replace a' in mesh['a'].log, 'a word of how to go on')
    leader(mesh, among='bc')
    wait_until(lambda: votes(mesh).get('a') == 'lost', 'a voter that says what it lost')
