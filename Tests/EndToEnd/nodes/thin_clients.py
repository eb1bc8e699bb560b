"""A user without any privilege builds over a mesh, and gets the images that root gets."""
import json
import os
import shutil
import subprocess

from images import HandMade, entry, files, push_shell, sha256, tar
from mesh import assert_same_images, module
from mesh_world import CLIENT, Mesh, built_by, within
from services import Relay
from support import git_servers, ssh_world
from support.multiarch import FOREIGN, HOST, index_entries, push_base
from support.stapel_world import allowing, edit, stapel
from support.thin_world import ThinClient, assert_nothing_unpacked, give, small, thin
from tiers import long, quick, slow
from verification import UNSTEADY
from world import SHELL, busybox, image, werf

SECRET = 'a-long-token'
# Owners, modes, whiteouts and an opaque directory: what no user can unpack.
DOCKERFILE = '''FROM {base}
COPY --chown=12:34 src /src
RUN mkdir -p /old/deep /locked && touch /old/deep/file /locked/file /gone && busybox chmod 0 /locked && busybox chmod 4755 /gone
RUN rm -r /old /gone && mkdir /old
ADD {web} /downloaded
ADD {git} /cloned
RUN --mount=type=secret,id=TOKEN sha256sum < /run/secrets/TOKEN > /sum
'''
ALLOWED = allowing(secrets={'allowEnvVariables': ['TOKEN']}, stapel={'mount': {'allowFromPaths': ['**']}})
NAMES = ('plain', 'staged', 'app')


def every_kind(world, mesh, registry):
    """Unstaged, staged, and Stapel with git, imports from a built and from a foreign image, and imageSpec."""
    base = push_shell(registry, busybox())
    tools = HandMade([tar([entry('tools/hammer', b'hammer\n')])]).push(registry, 'tools', '1')
    registry.push_blob('web', b'download\n', sha256(b'download\n'))
    # Only the client reaches these two.
    web = within(mesh.space(CLIENT), lambda: Relay(registry))
    world.services.append(web)
    daemon = within(mesh.space(CLIENT), lambda: git_servers.Daemon(world))
    library = git_servers.repository(world, 'library.git', {'library': 'cloned\n'})
    download = f'http://{web.host}/v2/web/blobs/' + sha256(b'download\n')
    secrets = [{'env': 'TOKEN'}]
    imports = [{'image': 'plain', 'add': '/src', 'to': '/imported', 'before': 'install'},
               {'from': tools, 'add': '/tools', 'to': '/tools', 'before': 'install'}]
    return world.project({
        'src/one': '1\n', 'werf-giterminism.yaml': ALLOWED,
        'Dockerfile': DOCKERFILE.format(base=base, web=download, git=daemon.url(library) + '#main'),
        'werf.yaml': werf(
            image('plain', secrets=secrets), image('staged', staged=True, secrets=secrets, cacheVersion='1'),
            stapel('app', base, git=[{'add': '/src', 'to': '/app'}], secrets=secrets, imageSpec={'config': {'user': '12'}},
                   shell={'install': 'cat /app/one /imported/one /tools/hammer /run/secrets/TOKEN | sha256sum > /sum'},
                   **{'import': imports}))})


def exported(client, project, *flags):
    """What each image holds, by its name."""
    place = client.path(f'export-{client.random.randrange(1 << 30):x}')
    for name in NAMES:
        client.weft(project, 'export', name, f'--output=oci:{place}-{name}', *flags)
    return {name: module('image').describe(f'{place}-{name}') for name in NAMES}


@slow
def test_every_kind_of_stage_with_and_without_a_repo(world):
    mesh, client = thin(world)
    registry = mesh.registry()
    ours = every_kind(world, mesh, registry)
    world.variables = client.variables = {'TOKEN': SECRET, 'WERF_INSECURE_REGISTRY': '1'}
    theirs = client.checkout(ours)
    run = client.build(theirs)
    assert set(built_by(run)) == {'a'} and SECRET not in run.all, run
    assert built_by(client.build(theirs)) == {}
    assert run.report['Images']['app']['DockerTag'][:12] in client.weft(theirs, 'explain', 'app').output
    expected = exported(world, ours)
    assert_same_images(exported(client, theirs), expected)

    repo = f'--repo={registry.host}/shop'
    client.build(theirs, repo)
    assert_same_images(exported(client, theirs, repo), expected)
    ours.write({'src/one': 'patched\n'})
    ours.commit()
    theirs = client.checkout(ours)
    client.weft(theirs, 'export', 'app', repo, f'--tag={registry.host}/out:app')
    found = files(registry, 'out', 'app')
    assert found['app/one'][-1] == found['imported/one'][-1] == sha256(b'patched\n').removeprefix('sha256:'), found
    assert_nothing_unpacked(client)
    assert set(os.listdir(client.home)) <= {'.weft', '.werf', '.local', '.cache'}


@long
def test_a_node_that_has_lost_its_store_gets_local_images_from_the_client(world):
    """Also after a cleanup of the client's store, which must keep the blobs that stand for their layers."""
    mesh, client = thin(world)
    ours = world.project({'busybox': busybox(), 'Dockerfile': SHELL + 'RUN echo one > /one\n', 'werf.yaml': werf(image('base'))})
    client.build(client.checkout(ours))
    mesh['a'].stop()
    shutil.rmtree(mesh['a'].store)
    mesh['a'].start()
    subprocess.run(['find', client.store, '-exec', 'touch', '-d', '2 days ago', '{}', '+'], check=True)
    client.weft(client.checkout(ours), 'host', 'cleanup', '--budget=0B')
    taken = {'import': [{'image': 'base', 'add': '/one', 'to': '/one', 'before': 'install'}]}
    edit(ours, image('base'), stapel('app', 'scratch', **taken))
    rows = client.build(client.checkout(ours)).report['Images']
    assert not rows['base']['Rebuilt'] and rows['app']['Rebuilt'], rows
    assert_nothing_unpacked(client)


def test_a_path_of_the_client_is_refused_unless_it_is_a_cache(world):
    mesh, client = thin(world)
    registry = mesh.registry()
    cache = client.path('caches/apt')
    ours = world.project({'werf-giterminism.yaml': ALLOWED, 'werf.yaml': werf(
        stapel('base', push_shell(registry, busybox()), mount=[{'fromPath': cache, 'to': '/cache'}]),
        stapel('app', 'base', shell={'setup': 'touch /cache/file'}))})
    theirs = client.checkout(ours)
    flags = ['--insecure-registry', f'--repo={registry.host}/shop']
    client.fails(theirs, 'build', *flags, says=['werf.yaml:', 'stage setup of image app', cache, '`work.cachePaths`'])
    assert mesh['a'].titles() == [] and registry.stages('shop') == {}
    # What another host has built is reused.
    mesh.build(ours, *flags)
    assert built_by(client.build(theirs, *flags)) == {}
    shutil.rmtree(client.path('caches'))
    client.configure(mesh, f'work: {{cachePaths: [{client.path("caches")}]}}\n')
    assert set(built_by(client.build(theirs, '--insecure-registry'))) == {'a'}
    assert not os.path.exists(cache)


def test_without_a_usable_mesh_the_error_says_so(world):
    mesh = Mesh(world, 'a', start=False)
    client = ThinClient(world, mesh)
    theirs = client.checkout(world.project({'Dockerfile': 'FROM scratch\nCOPY Dockerfile /\n', 'werf.yaml': werf(image('app'))}))
    client.fails(theirs, 'build', says=['this host cannot run steps, and no mesh is configured', '--mesh'])
    client.fails(theirs, 'build', '--check-built-images', says='stages required')
    client.fails(theirs, 'build', env={'HOME': world.folder}, says=['cannot write to the store', 'Set HOME'])
    assert client.run(theirs, 'doctor').code == 1
    client.configure(mesh, 'work: {here: always}\n')
    run = client.fails(theirs, 'build', says=['no mesh node is reachable', 'this host cannot run steps', mesh['a'].address])
    assert 'building locally' not in run.all, run
    client.fails(theirs, 'run', 'app', says='root')
    results = {row['name']: row['status'] for row in json.loads(client.weft(theirs, 'doctor', '--json').output)['build']}
    assert results['privileges'] == 'warning' and results['git'] == 'ok', results


@long
def test_root_in_a_container_that_cannot_run_steps(world):
    """One that lacks CAP_SYS_ADMIN, and one whose store is on its overlay root."""
    mesh = Mesh(world, 'a')
    ours = small(world, 'RUN rm /bin/vi\n')
    lower, upper, work, merged = directories = [world.path(name) for name in ('lower', 'upper', 'work', 'merged')]
    for directory in directories:
        os.makedirs(directory)
    options = f'lowerdir={lower},upperdir={upper},workdir={work}'
    subprocess.run(['mount', '-t', 'overlay', 'none', '-o', options, merged], check=True)
    flags = mesh.flags(work={'here': 'always'})
    assert set(built_by(mesh.build(ours, mesh=flags, store=merged + '/store'))) == {'a'}
    inside = world.prefix
    world.prefix = [*inside, 'setpriv', '--bounding-set=-sys_admin']
    mesh.build(ours, mesh=flags)
    # The same store, with all rights again.
    world.prefix = inside
    programs = world.weft(ours, 'run', 'app', *flags, '--', 'ls', '/bin').output.split()
    assert 'sh' in programs and 'vi' not in programs, programs


@long
def test_stages_that_are_not_reproducible_are_explained(world):
    _, client = thin(world)
    theirs = client.checkout(small(world, UNSTEADY))
    run = client.fails(theirs, 'build', '--verify', says=['1 of ', '"one": contents differ', '"link": links to'])
    assert '"same"' not in run.all, run


@long
def test_a_step_uses_the_ssh_key_of_the_client(world):
    mesh, client = thin(world)
    server = ssh_world.Server(world, mesh)
    ours = server.project('USER app\nRUN --mount=type=ssh log-in\n', image('app'), *ssh_world.stapel())
    server.key('own', path=client.home + '/.ssh/id_ed25519')
    give(client.home)
    run = client.build(client.checkout(ours), f'--ssh-key={client.home}/.ssh/id_ed25519')
    for user in (0, 1000):
        ssh_world.logged_in(run, 'own', user)


@long
def test_several_platforms(world):
    mesh, client = thin(world)
    registry = mesh.registry()
    base = push_base(registry, [HOST, FOREIGN])
    dockerfile = (f'FROM --platform=$BUILDPLATFORM {base} AS build\nARG TARGETARCH\nRUN echo $TARGETARCH > /target\n'
                  f'FROM {base}\nCOPY --from=build /target /target\n')
    theirs = client.checkout(world.project({'Dockerfile': dockerfile, 'werf.yaml': werf(image('app', platform=[HOST, FOREIGN]))}))
    for tag, flags in (('local', []), ('remote', [f'--repo={registry.host}/shop'])):
        client.weft(theirs, 'export', '--insecure-registry', *flags, f'--tag={registry.host}/out:{tag}')
        entries = index_entries(registry, 'out', tag)
        assert set(entries) == {HOST, FOREIGN}, entries
        for platform, digest in entries.items():
            assert 'sha256:' + files(registry, 'out', digest)['target'][-1] == sha256(platform.split('/')[1].encode() + b'\n')


@quick
def test_the_steps_of_a_dependent_image_run_once_for_two_people_without_a_repo(world):
    """Each of them has the base under a tag and with a config of their own."""
    mesh = Mesh(world, 'a')
    needs = [{'image': 'base', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'BASE'}]}]
    ours = world.project({
        'busybox': busybox(), 'Dockerfile': SHELL, 'Child': 'ARG BASE\nFROM $BASE\nRUN echo ran $((6 * 7)) | tee /child\n',
        'werf.yaml': werf(image('base'), image('child', 'Child', dependencies=needs))})
    clients = [ThinClient(world, mesh, name).configure(mesh) for name in ('first', 'second')]
    first, second = (client.build(client.checkout(ours)) for client in clients)
    assert 'ran 42' in first.all and 'ran 42' not in second.all, (first, second)
    assert first.report['Images']['base']['DockerTag'] != second.report['Images']['base']['DockerTag']
