"""What the releases stored and accepted still works. Tests/Released/record wrote the fixtures with their binaries."""
import json
import os
import subprocess

from images import diff_ids
from mesh_ledger import INIT_SECONDS, VOTES_SECONDS, votes
from mesh_world import Mesh, built_by
from services import wait_until
from support import released_world as released
from support.layer_formats import formats
from support.released_world import HOUR, LATER_RELEASES, RELEASES, cut_to, for_each
from support.stapel_world import rebuilt, sha
from tiers import quick
from world import busybox, image, need, werf

DOCKERFILE_IMAGES = ('staged', 'unstaged')
# The changelog of 0.5.0 has the upgrade step: these names are a flag of their own.
SPLIT_FLAGS = {'--check-built-images is --require-built-images', '--check-built-images is -Z'}


def assert_cache_hits(world, project, recorded, *flags):
    run = world.build(project, *flags, env=released.BY_PLATFORM)
    assert 'damaged' not in run.all, run
    built = {name: rebuilt(run, name) for name, row in run.report['Images'].items() if row['Rebuilt']}
    # A release's patch after commands may have undone their edit, so it is applied again, to the same files.
    assert built in ({}, {'stapel': ['gitLatestPatch', 'imageSpec']}), f'built again: {built}: {run}'
    found = released.images(world, project, run, *flags)
    for name in recorded:
        if found[name] != recorded[name]:
            assert name == 'stapel' and found[name]['stages'][:-2] == recorded[name]['stages'][:-2], f'{name}: {found[name]}'
            assert found[name]['export']['files'] == recorded[name]['export']['files'], found[name]


@for_each(RELEASES)
@quick
def stored_images_are_cache_hits_with_the_same_ids_and_files(world, release):
    assert_cache_hits(world, release.project(world), release.expected('images'))


@for_each(LATER_RELEASES)
def published_zstd_stages_are_cache_hits_with_and_without_their_store(world, release):
    project, registry = release.project(world), released.FixtureRegistry(world)
    before = registry.digests('shop')
    for store in ('store', 'empty-store'):
        world.store = world.path(store)
        assert_cache_hits(world, project, release.expected('published images'), registry.flag)
    assert cut_to(registry.digests('shop'), before) == before, 'a tag was moved'


@for_each(LATER_RELEASES)
def stored_steps_with_zstd_blobs_are_published_in_either_format(world, release):
    project, registry = release.project(world), released.FixtureRegistry(world)
    layers = release.expected('published images')['unstaged']['export']['layers']
    for name in ('gzip', 'zstd'):
        run = world.build(project, 'unstaged', f'--repo={registry.host}/{name}', f'--compression={name}')
        tag = run.report['Images']['unstaged']['DockerTag']
        assert diff_ids(registry, name, tag) == layers and set(formats(registry, name, tag)) == {name}, run


def test_stored_stapel_stages_make_an_undecided_project_ask_for_its_version(world):
    project = LATER_RELEASES[-1].project(world)
    del world.variables['WEFT_WERF_VERSION']
    world.fails(project, 'build', 'stapel', says=['stages of weft 0.4.0', '# werf-version: 2'])


@for_each(LATER_RELEASES)
def a_new_commit_is_a_patch_on_stored_stapel_stages(world, release):
    project = release.project(world)
    project.write({'notes': 'third\n'})
    project.commit()
    run = world.build(project, 'stapel')
    assert rebuilt(run, 'stapel') == ['gitLatestPatch', 'imageSpec'], run
    files = released.exported(world, project, 'stapel')['files']
    assert files == {**release.expected('images')['stapel']['export']['files'], 'notes': '0 644 0:0 ' + sha('third\n')}, files


@for_each(RELEASES)
@quick
def stored_stages_and_steps_are_parents_of_new_ones(world, release):
    """The stored RUN wrote random bytes, so equal layers were not built again."""
    project = release.project(world)
    project.write({'busybox': busybox()})
    for name in DOCKERFILE_IMAGES:
        with open(f'{project.folder}/Dockerfile.{name}', 'a') as file:
            file.write('COPY --chmod=755 busybox /busybox\n'
                       'RUN ["/busybox", "sh", "-ec", "/busybox cp random /seen; test ! -e deleted; test ! -e replaced/old"]\n')
    project.commit()
    world.build(project, *DOCKERFILE_IMAGES)
    for name in DOCKERFILE_IMAGES:
        before, after = release.expected('images')[name]['export'], released.exported(world, project, name)
        assert after['layers'][:len(before['layers'])] == before['layers'], f'{name}: {after["layers"]}'
        assert cut_to(after['files'], before['files']) == before['files'], f'{name}: {after["files"]}'
        assert after['files']['seen'].split()[-1] == before['files']['data/random'].split()[-1], after['files']


@for_each(RELEASES, slow_for=['30c0890b', '917a0f25'])
@quick
def a_saved_ledger_is_restored_with_the_same_records(world, release):
    mesh = Mesh(world, 'a', voters='a')
    wait_until(lambda: votes(mesh) == {'a': 'not made'}, 'a voter with an empty ledger', VOTES_SECONDS)
    run = mesh.weft('mesh', 'ledger', 'restore', f'{release.folder}/ledger.copy', timeout=INIT_SECONDS + 10)
    assert run.code == 0, run
    released.assert_publications(mesh, release.expected('publications'))


def issued_mesh(world, release):
    """A mesh whose node `a` is not started, and the clock at which the fixture's certificates are valid."""
    mesh = Mesh(world, 'a', start=False)
    # The certificates are for 127.0.0.1.
    world.prefix = mesh.inside('a')
    release.unpack(world, 'mesh.tar.gz')
    return mesh, released.clock_after_issue(world, HOUR)


@for_each(RELEASES)
@quick
def a_ca_directory_is_read_and_renews_its_certificates(world, release):
    _, clock = issued_mesh(world, release)
    recorded, ca = release.expected('certificates'), world.path('ca')
    found = released.certificates(world, ca, clock)
    assert {name: cut_to(row, recorded[name]) for name, row in found.items()} == recorded, found
    for config in ('node-voter.yaml', 'node-etcd.yaml', 'ca/nodes/a/node.yaml'):
        released.answer(world, 'node', '--check', f'--config={config}', **clock)
    subprocess.run(['cp', '-a', ca, world.path('before')], check=True)
    released.answer(world, 'ca', 'renew', '--all', f'--dir={ca}', **clock)
    for name, row in released.certificates(world, ca, clock).items():
        is_renewed = row['serial'] != recorded[name]['serial']
        assert row['isValid'] == is_renewed == recorded[name]['isValid'], f'{name}: {row}'
        assert row.get('ledgerNotAfter', '~') > recorded[name].get('ledgerNotAfter', ''), f'{name}: {row}'
    for issuer, leaf in (('authority.pem', 'a.pem'), ('ledger-authority.pem', 'ledger.pem')):
        verified = subprocess.run(
            [need('openssl'), 'verify', '-attime', str(released.ISSUED + 2 * HOUR),
             '-CAfile', world.path('before/nodes/a', issuer), f'{ca}/nodes/a/{leaf}'], capture_output=True, text=True)
        assert verified.returncode == 0, verified


def start_etcd(mesh):
    """Serves with the fixture's ledger certificate. It asks for none: a Go program's clock can't be shifted."""
    own, peers, files = 'https://127.0.0.1:2379', 'http://127.0.0.1:2380', mesh.world.path('ca/nodes/a/ledger')
    with open(mesh.world.path('etcd.log'), 'ab') as log:
        subprocess.Popen(
            [*mesh.inside('a'), need('etcd'), '--data-dir', mesh.world.path('etcd'), '--listen-client-urls', own,
             '--advertise-client-urls', own, '--cert-file', f'{files}.pem', '--key-file', f'{files}.key',
             '--listen-peer-urls', peers, '--initial-advertise-peer-urls', peers, '--initial-cluster', f'default={peers}'],
            stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=mesh.environment())


@for_each(RELEASES, slow_for=['30c0890b', '917a0f25'])
@quick
def a_node_and_clients_run_on_released_configs_certificates_and_token(world, release):
    mesh, clock = issued_mesh(world, release)
    start_etcd(mesh)
    mesh['a'].launch(world.path('node-etcd.yaml'), **clock)
    mesh['a'].wait_up()
    released.answer(world, 'mesh', 'ledger', 'init', '--mesh=ca/clients/me/mesh.yaml', **clock)
    for client, reason in (('left', 'left the team'), ('stolen', 'lost laptop')):
        run = released.attempt(world, 'mesh', 'status', f'--mesh=ca/clients/{client}/mesh.yaml', **clock)
        assert run.code == 1 and reason in run.errors, f'{client} is revoked: {run}'

    project = world.project({'Dockerfile': 'FROM scratch\nCOPY word /word\n', 'word': 'one\n', 'werf.yaml': werf(image('app'))})
    repo = '127.0.0.1:5080/shop'
    flags = [f'--mesh={world.path("client.yaml")}', f'--repo={repo}', f'--docker-config={world.path("docker")}']
    options = {'store': world.path('client-store'), 'env': {**clock, 'SSL_CERT_FILE': world.path('ca/authority.pem')}}
    os.mkdir(world.path('docker'))
    with open(world.path('docker/config.json'), 'w') as file:
        json.dump({'auths': {'127.0.0.1:5080': {'username': 'ann', 'password': release.expected('token')}}}, file)
    run = world.build(project, *flags, **options)
    tag = run.report['Images']['app']['DockerTag']
    assert [name for name, count in built_by(run).items() if count] == ['a'], run
    rows = json.loads(released.answer(world, 'mesh', 'ledger', 'show', repo, '--json', '--mesh=client.yaml', **clock))
    assert [(row['stage'], row['state'], row['publisher']) for row in rows] == [(tag, 'tagged', 'ci')], rows
    for token, status in ((release.expected('token'), '200'), ('weft_' + '0' * (len(release.expected('token')) - 5), '401')):
        answer = subprocess.run(
            [*world.prefix, need('curl'), '-sS', '-m', '20', '-o', os.devnull, '-w', '%{http_code}', '-u', f'ann:{token}',
             '--cacert', world.path('ca/authority.pem'), 'https://127.0.0.1:5080/v2/shop/tags/list'],
            capture_output=True, text=True, env=world.environment(**clock))
        assert answer.stdout == status, answer


@for_each(RELEASES)
@quick
def all_released_commands_and_flags_are_there(world, release):
    found, changes = released.command_line(world), []
    for command, lines in release.expected('commands').items():
        if command not in found:
            changes.append(f'{command} is gone')
            continue
        gone, new = set(lines) - set(found[command]) - SPLIT_FLAGS, set(found[command]) - set(lines)
        changes += [f'{command}: gone: {line}' for line in sorted(gone) if not line.endswith('is required')]
        changes += [f'{command}: new: {line}' for line in sorted(new) if line.endswith('is required')]
    assert not changes, changes
    world.weft(world.project(released.Probe.FILES), 'build', *release.expected('ignored flags of werf'))


def test_released_variables_have_the_effect_of_their_flags(world):
    probe = released.Probe(world)
    # One probe for a variable that several releases have: that of the oldest.
    rows = {(row['variable'], row['flag']): row for release in reversed(RELEASES) for row in release.expected('variables')}
    differences = [difference for row in rows.values() if (difference := probe.difference(**row))]
    assert not differences, '\n'.join(differences)
