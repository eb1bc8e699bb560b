"""`SourceType` and `BaseImagePulled` of the stages in a build report."""
from images import push_shell
from mesh_world import Mesh
from registries import DOCKERFILE, small
from tiers import long
from world import busybox


def sources(run):
    return [(stage['SourceType'], stage['BaseImagePulled']) for stage in run.report['Images']['app']['Stages']]


def add_step(project, base, word):
    project.write({'Dockerfile': DOCKERFILE.format(base=base) + f'RUN echo {word} > /last\n'})
    project.commit()


def test_each_source(world):
    registry = world.registry()
    base = push_shell(registry, busybox())
    project = small(world, base, staged=True)
    repo, cache = f'--repo={registry.host}/shop', f'--cache-repo={registry.host}/cache'
    assert set(sources(world.build(project, repo, cache))) == {('registry', True), ('', False)}
    copying = [f'--repo={registry.host}/second', f'--secondary-repo={registry.host}/shop']
    assert set(sources(world.build(project, *copying))) == {('secondary', False)}
    assert set(sources(world.build(project, *copying))) == {('', False)}
    for source, flag in (('cache-repo', cache), ('repo', cache + '-empty')):
        add_step(project, base, source)
        *reused, built = sources(world.build(project, repo, flag, store=world.path(f'store-{source}')))
        assert (set(reused), built) == ({('', False)}, (source, True))


@long
def test_on_a_mesh(world):
    """A node speaks plain HTTP only with its upstreams: the client pulls for `a`, and `b` pulls by itself."""
    mesh = Mesh(world, 'ab', start=False)
    registry = mesh.registry()
    upstream = {'name': 'own.example', 'url': f'http://{registry.host}', 'allow': ['**']}
    mesh['b'].settings = {'registry': {'listen': '127.0.0.1:5080', 'upstreams': [upstream]}}
    base = push_shell(registry, busybox())
    project = small(world, base, staged=True)
    flags = ['--insecure-registry', f'--cache-repo={registry.host}/cache']
    world.build(project, '--mesh=none', f'--repo={registry.host}/first', *flags)
    for name, source in (('a', 'cache-repo'), ('b', 'repo')):
        mesh[name].start(join=[])
        add_step(project, base, name)
        run = mesh.build(project, f'--repo={registry.host}/{name}', f'--secondary-repo={registry.host}/first', *flags,
                         mesh=mesh.flags(via=name), store=world.path(f'client-of-{name}'))
        *copied, built = sources(run)
        assert run.report['Images']['app']['Stages'][-1]['Nodes'] == [name], run
        assert (set(copied), built) == ({('secondary', False)}, (source, True)), sources(run)
        mesh[name].stop()
