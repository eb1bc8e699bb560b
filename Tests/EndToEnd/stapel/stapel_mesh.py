"""Stapel images over a mesh: which host runs a stage, and that the image is the same as on one host."""
import os
import subprocess

from images import diff_ids, files
from mesh_world import Mesh
from support.docker_world import NEVER
from support.stapel_world import (
    ALLOWED,
    KEPT,
    TEMPORARY,
    edit,
    hide_bash,
    hosts,
    rebuilt,
    served,
    sha,
    stapel,
    tag,
)
from tiers import long, slow
from world import image, need, werf

SECRET = 'a-long-token'


def start_without_bash(world, node):
    hidden = hide_bash(world)
    node.start()
    subprocess.run(['umount', hidden], check=True)


def relay(name, base, *mounts, setup='cp /scratch/word /word'):
    """An image whose `setup` needs what `install` left in the tmp_dir."""
    return stapel(name, base, mount=[TEMPORARY, *mounts], shell={'install': f'echo {name} > /scratch/word', 'setup': setup})


@slow
def test_stages_run_where_their_mounts_and_interpreters_are(world):
    mesh = Mesh(world, start=False)
    start_without_bash(world, mesh['a'])
    mesh.start()
    registry, base, repo = served(mesh)
    world.variables = {'TOKEN': SECRET}
    app = stapel(
        'app', base, git=[{'add': '/src', 'to': '/app', 'owner': 'shop', 'group': 'staff'}], secrets=[{'env': 'TOKEN'}],
        mount=[KEPT], shell={
            'install': ['echo "root is $(head -n 1 /proc/self/uid_map)"', 'stat -c %u:%g /app/one > /owner',
                        'echo more >> /app/deep/two', 'touch /kept/file', 'echo >> /etc/hosts'],
            'setup': ['sha256sum < /run/secrets/TOKEN > /sum']})
    relays = [f'relay-{number}' for number in range(3)]
    ours = world.project({
        'src/one': '1\n', 'src/deep/two': '2\n', 'src/gone/three': '3\n', 'werf-giterminism.yaml': ALLOWED,
        'werf.yaml': werf(
            app, *[relay(name, base) for name in relays],
            relay('local', base, {'fromPath': world.path('out'), 'to': '/out'}, setup='cp /scratch/word /out/'),
            relay('cached', base, {'fromPath': world.path('caches/apt'), 'to': '/out'}, setup='cp /scratch/word /out/'))})
    flags = mesh.flags(work={**NEVER, 'cachePaths': [world.path('caches')]})
    run = mesh.build(ours, *repo, mesh=flags)
    assert hosts(run, 'app') <= set('bc') and '1879048192' in run.all and SECRET not in run.all, run
    for name in *relays, 'cached':
        assert hosts(run, name) in ({'b'}, {'c'}, {'b', 'c'}), (name, run)
    for name in relays:
        assert files(registry, 'shop', tag(run, name))['word'][-1] == sha(name + '\n')
    assert hosts(run, 'local') == {''} and os.listdir(world.path('out')) == ['word'], run
    assert not os.path.exists(world.path('caches'))

    alone = {'store': world.path('store-alone')}
    single = ['app', '--insecure-registry', f'--repo={registry.host}/alone']
    world.build(ours, *single, **alone)
    ours.git('rm', '-q', 'src/gone/three')
    ours.write({'src/one': 'changed\n', 'src/new/four': '4\n'})
    ours.commit()
    run = mesh.build(ours, 'app', *repo, mesh=flags)
    assert rebuilt(run) == ['gitLatestPatch'] and '' not in hosts(run, 'app', ['gitLatestPatch']), run
    found = files(registry, 'shop', tag(run))
    assert found == files(registry, 'alone', tag(world.build(ours, *single, **alone)))
    assert {path: row[1:] for path, row in found.items() if path.startswith('app')} == {
        'app': (0o755, 12, 50, ''), 'app/one': (0o644, 12, 50, sha('changed\n')),
        'app/deep': (0o775, 12, 50, ''), 'app/deep/two': (0o644, 12, 50, sha('2\nmore\n')),
        'app/new': (0o775, 12, 50, ''), 'app/new/four': (0o644, 12, 50, sha('4\n'))}, found
    assert (found['owner'][-1], found['sum'][-1]) == (sha('12:50\n'), sha(sha(SECRET) + '  -\n')), found


def test_a_node_builds_on_a_layer_that_the_client_had_too(world):
    """The client publishes its own blob of the layer, in a registry that the node cannot read."""
    mesh = Mesh(world, 'a')
    registry, base, repo = served(mesh)
    ours = world.project({'werf.yaml': werf(relay('app', base), relay('web', base))})
    first = world.build(ours, 'app', *repo)
    run = mesh.build(ours, 'web', *repo, mesh=mesh.flags(work=NEVER))
    assert hosts(run, 'web') == {'a'}, run
    assert diff_ids(registry, 'shop', tag(run, 'web'))[:-1] == diff_ids(registry, 'shop', tag(first))[:-1]


@long
def test_without_bash_on_any_node_the_client_builds_or_names_the_package(world):
    mesh = Mesh(world, 'a', start=False)
    start_without_bash(world, mesh['a'])
    _, base, repo = served(mesh)
    ours = world.project({'werf.yaml': werf(relay('app', base))})
    world.fails(ours, 'build', *repo, *mesh.flags(work=NEVER), says=['app/install', 'bash-static'])
    assert hosts(mesh.build(ours, *repo), 'app') == {''}
    edit(ours, relay('other', base))
    hide_bash(world)
    world.fails(ours, 'build', *repo, *mesh.flags(), says=['other/install', 'bash-static'])


def test_a_plan_without_any_node_does_not_call_the_nodes_too_old_for_ssh(world):
    """For the Stapel image the client keeps slots, which take no other stage."""
    mesh = Mesh(world, 'a', start=False)
    _, base, repo = served(mesh)
    key = world.path('key')
    subprocess.run([need('ssh-keygen'), '-q', '-t', 'ed25519', '-N', '', '-f', key], check=True)
    ours = world.project({'werf.yaml': werf(image('app'), relay('web', base)),
                          'Dockerfile': f'FROM {base}\nRUN --mount=type=ssh true\n'})
    run = world.weft(ours, 'explain', 'plan', *repo, f'--ssh-key={key}', *mesh.flags(work=NEVER))
    assert 'no mesh node is reachable' in run.all and 'too old' not in run.all, run
