"""Repos beside --repo: stages of secondary ones are used, cache repos give layers and get them, and none can spoil a build."""
import glob, json, os, re, subprocess
from images import push_shell
from mesh_world import Mesh
from registries import docker_config, said, small
from services import free_port, wait_until
from tiers import quick, slow
from world import busybox, image, need, werf

# The deny list is read again every 15 s.
DENIED_SECONDS_MAX = 40


def two_registries(world, **more):
    registry, near = world.registry(), world.registry()
    return registry, near, small(world, push_shell(registry, busybox()), **more), f'--repo={registry.host}/shop'


def lose_layers(registry, repository, tag):
    for layer in registry.manifest(repository, tag)[0]['layers']:
        registry.lose_blob(layer['digest'])


@slow
def test_a_cache_repo_gives_the_layers(world):
    registry, near, project, repo = two_registries(world)
    cache = f'--cache-repo={near.host}/near'
    tag = world.build(project, repo, cache).report['Images']['app']['DockerTag']
    assert near.manifest('near', tag) == registry.manifest('shop', tag), 'the stage was not copied as it is'
    lose_layers(registry, 'shop', tag)
    assert said(world, project, repo, cache, store=world.path('store-b')) == 'first\n'


def test_a_cache_repo_gets_what_is_fetched(world):
    registry, near, project, repo = two_registries(world, staged=True)
    tag = world.build(project, repo).report['Images']['app']['DockerTag']
    run = world.build(project, repo, store=world.path('store-b'), env={'WERF_CACHE_REPO_1': f'{near.host}/near'})
    assert near.tags('near') == [], f'nothing was fetched: {run}'
    assert said(world, project, repo, f'--cache-repo={near.host}/near', store=world.path('store-b')) == 'first\n'
    assert near.manifest('near', tag) == registry.manifest('shop', tag)


def test_a_cache_repo_that_is_away_or_closed(world):
    registry, near, project, repo = two_registries(world)
    closed = world.registry(locked=True)
    near.stop()
    flags = [f'--cache-repo={near.host}/near', f'--cache-repo={closed.host}/near']
    run = world.build(project, repo, *flags, timeout=60)
    for cache in (near, closed):
        assert f'the cache repo {cache.host}/near is skipped' in run.errors, run
    assert said(world, project, repo, *flags, store=world.path('store-b')) == 'first\n'


def test_a_cache_repo_that_lies(world):
    """Other bytes of the same length under a blob's name."""
    registry, near, project, repo = two_registries(world)
    cache = f'--cache-repo={near.host}/near'
    tag = world.build(project, repo, cache).report['Images']['app']['DockerTag']
    for layer in near.manifest('near', tag)[0]['layers']:
        place = glob.glob(f'{near.folder}/data/docker/registry/v2/blobs/sha256/*/{layer["digest"][7:]}/data')[0]
        size = os.path.getsize(place)
        with open(place, 'wb') as file:
            file.write(os.urandom(size))
    run = world.weft(project, 'run', 'app', repo, cache, '--', 'cat', '/copy', store=world.path('store-b'))
    assert run.output == 'first\n' and f'the cache repo {near.host}/near is skipped' in run.errors, run


def node_as_cache(world):
    """A mesh of one node whose registry takes pushes, and a registry beside it."""
    mesh = Mesh(world, 'a', start=False)
    node, users = mesh['a'], world.path('mesh/users')
    answer = subprocess.run([world.program, 'ca', 'token', 'ann', '--file', users], capture_output=True, text=True, check=True)
    node.settings = {'registry': {
        'listen': f'{node.address}:5080', 'auth': {'users': users},
        'push': [{'repos': ['near'], 'who': ['user:ann', 'client:me']}]}}
    mesh.start()
    registry = mesh.registry()
    project = small(world, push_shell(registry, busybox()))
    flags = [f'--repo={registry.host}/shop', '--insecure-registry', f'--cache-repo={node.address}:5080/near']
    return mesh, registry, project, flags, re.search(r'weft_\S+', answer.stdout)[0]


def check_node_as_cache(world, registry, project, flags):
    run = world.build(project, *flags)
    assert 'is skipped for the rest of this build' not in run.all, run
    lose_layers(registry, 'shop', run.report['Images']['app']['DockerTag'])
    assert said(world, project, *flags, store=world.path('store-b')) == 'first\n'


def test_a_node_is_a_cache_repo(world):
    mesh, registry, project, flags, token = node_as_cache(world)
    login = docker_config(world, 'docker', f'{mesh["a"].address}:5080', 'ann', token)
    check_node_as_cache(world, registry, project, [*flags, '--skip-tls-verify-registry', login])


@slow
def test_a_node_of_the_client_s_mesh_is_a_cache_repo(world):
    """Its certificate is believed, and the client's lets it push: nothing else is needed."""
    mesh, registry, project, flags, _ = node_as_cache(world)
    check_node_as_cache(world, registry, project, [*flags, *mesh.flags()])
    node = f'https://{mesh["a"].address}:5080/v2/'
    assert mesh.curl(node)[0] == 200 and mesh.curl(node, client=None)[0] == 401
    mesh.ca('deny', 'me', '--reason', 'left the team')
    wait_until(lambda: mesh.curl(node)[0] == 401, 'whom the mesh denies is nobody here either', DENIED_SECONDS_MAX)


@quick
def test_stages_of_a_secondary_repo_are_used(world):
    for staged in (False, True):
        registry, other = world.registry(), world.registry()
        project = world.project({
            'Dockerfile': f'FROM {push_shell(registry, busybox())}\nRUN echo a-step-runs > /copy\nENV A=b\n',
            'werf.yaml': werf(image('app', staged=staged))}, folder=f'staged-{staged}')
        first = world.build(project, f'--repo={other.host}/team').report['Images']['app']
        before = other.digests('team')
        flags = [f'--repo={registry.host}/shop', f'--secondary-repo={other.host}/team']
        store = world.path(f'store-{staged}')
        world.weft(project, 'build', '--require-built-images', *flags, store=store)
        second = world.build(project, *flags, store=store).report['Images']['app']
        assert (second['DockerTag'], second['Rebuilt']) == (first['DockerTag'], False), second
        assert registry.manifest('shop', first['DockerTag']) == other.manifest('team', first['DockerTag'])
        assert other.digests('team') == before, 'a secondary repo was written to'
        # What was cleaned away comes back from there, though this host knows it well.
        for digest in set(registry.digests('shop').values()):
            registry.delete_manifest('shop', digest)
        third = world.build(project, *flags, store=store).report['Images']['app']
        assert (third['DockerTag'], third['Rebuilt']) == (first['DockerTag'], False), third
        assert registry.manifest('shop', first['DockerTag']) == other.manifest('team', first['DockerTag'])
        # From now on the repo has it without the other.
        other.stop()
        run = world.build(project, *flags, store=world.path(f'store-c-{staged}'))
        assert not run.report['Images']['app']['Rebuilt'] and f'the secondary repo {other.host}/team is not used' in run.all, run


def test_a_secondary_repo_beside_a_local_one(world):
    registry = world.registry()
    project = small(world, push_shell(registry, busybox()))
    first = world.build(project, f'--repo={registry.host}/team').report['Images']['app']
    secondary, store = f'--secondary-repo={registry.host}/team', world.path('store-b')
    second = world.build(project, secondary, store=store).report['Images']['app']
    assert (second['DockerTag'], second['Rebuilt']) == (first['DockerTag'], False), second
    registry.stop()
    assert said(world, project, store=store) == 'first\n'


def test_a_broken_stage_of_a_secondary_repo_is_built(world):
    registry = world.registry()
    project = small(world, push_shell(registry, busybox()))
    first = world.build(project, f'--repo={registry.host}/team').report['Images']['app']
    config = registry.manifest('team', first['DockerTag'])[0]['config']['digest']
    registry.lose_blob(config)
    run = world.build(
        project, f'--repo={registry.host}/shop', f'--secondary-repo={registry.host}/team', store=world.path('store-b'))
    assert run.report['Images']['app']['Rebuilt'] and "can't be copied" in run.all, run



class SoleNode:
    """A node of no mesh: its config has neither certificates nor peers."""

    def __init__(self, world, port, **registry):
        self.log_path = world.path('node.log')
        config = {'name': 'one', 'store': world.path('node'), 'registry': {'listen': f'127.0.0.1:{port}', **registry}}
        with open(world.path('node.yaml'), 'w') as file:
            json.dump(config, file)
        with open(self.log_path, 'ab') as log:
            self.process = subprocess.Popen(
                [world.program, 'node', f'--config={world.path("node.yaml")}'], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                env=world.environment())
        world.services.append(self)
        wait_until(lambda: 'is up' in self.log or self.process.poll() is not None, 'the node is up')
        assert self.process.poll() is None, self.log

    @property
    def log(self):
        return open(self.log_path, errors='replace').read()

    def stop(self):
        self.process.terminate()
        return self.process.wait(30)


def test_a_node_without_a_mesh_is_a_cache_repo(world):
    """And it stands before another registry, whose images it keeps."""
    skopeo, registry, port = need('skopeo'), world.registry(), free_port()
    project = small(world, push_shell(registry, busybox()))
    told = subprocess.run([world.program, 'ca', 'token', 'ann', f'--file={world.path("users")}'], capture_output=True, text=True)
    token = re.search('weft_[0-9a-f]+', told.stdout)[0]
    node = SoleNode(
        world, port, auth={'users': world.path('users'), 'anonymousPull': True},
        push=[{'repos': ['near/**'], 'who': ['user:ann']}],
        upstreams=[{'name': 'far', 'url': f'http://{registry.host}', 'allow': ['**']}])
    flags = [f'--repo={registry.host}/shop', f'--cache-repo=127.0.0.1:{port}/near/shop',
             docker_config(world, 'docker', f'127.0.0.1:{port}', 'ann', token)]
    tag = world.build(project, *flags).report['Images']['app']['DockerTag']
    source = ['--src-tls-verify=false', f'docker://127.0.0.1:{port}/far/shop:{tag}']
    for place, keeps in (('before', True), ('after', False)):
        pulled = subprocess.run(
            [skopeo, 'copy', '--insecure-policy', *source, f'dir:{world.path(place)}'], capture_output=True, text=True)
        assert pulled.returncode == 0, f'{place}: {pulled.stderr} {node.log}'
        if keeps:
            lose_layers(registry, 'shop', tag)
    assert said(world, project, *flags, store=world.path('store-b')) == 'first\n'
    assert node.stop() == 0, node.log
