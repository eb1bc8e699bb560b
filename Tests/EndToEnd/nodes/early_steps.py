"""In a mesh, the steps of an image run while the image that it is built FROM is being published."""
import threading

from images import files, push_shell, sha256
from mesh_world import NET, Mesh, within
from services import wait_until
from support.registry_proxy import RegistryProxy
from world import RUN_SECONDS_MAX, busybox, finish, image, werf

APP = '''ARG BASE
FROM $BASE
RUN echo $WORD $PWD > inherited; cat random > seen
ARG BASE
LABEL base=$BASE
RUN echo $BASE > name
'''


def start_held(world, mesh, registry):
    """A build whose first upload waits for the event, once the first step of `app` is built."""
    released = threading.Event()

    def hold(request):
        if request.method not in ('GET', 'HEAD'):
            released.wait(RUN_SECONDS_MAX)

    proxy = within(mesh.hub, lambda: RegistryProxy(registry, hold, f'{NET}.1'))
    world.services.append(proxy)
    base = f'FROM {push_shell(registry, busybox())}\nENV WORD=word\nWORKDIR /srv\nRUN cat /proc/sys/kernel/random/uuid > random\n'
    needs = [{'image': 'base', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'BASE'}]}]
    config = werf(image('base', 'Base'), image('app', 'App', dependencies=needs))
    project = world.project({'Base': base, 'App': APP, 'werf.yaml': config})
    process = mesh.start_build(project, f'--repo={proxy.host}/shop', '--insecure-registry')
    try:
        wait_until(lambda: 'app/RUN1' in mesh['a'].titles(that='built'), 'the first step of app', RUN_SECONDS_MAX)
    except BaseException:
        released.set()
        raise
    assert 'app/RUN3' not in mesh['a'].titles()
    return project, proxy, process, released


def check_app(world, project, registry, proxy):
    """Gives the tag of `base`."""
    images = world.build(project, f'--repo={proxy.host}/shop', '--insecure-registry', '--require-built-images').report['Images']
    name, tag = images['base']['DockerImageName'], images['app']['DockerTag']
    found = {path: f'sha256:{value[-1]}' for path, value in files(registry, 'shop', tag).items()}
    assert found['srv/inherited'] == sha256(b'word /srv\n') and found['srv/name'] == sha256(f'{name}\n'.encode()), found
    assert found['srv/seen'] == 'sha256:' + files(registry, 'shop', images['base']['DockerTag'])['srv/random'][-1]
    assert registry.config('shop', tag)['config']['Labels']['base'] == name
    return images['base']['DockerTag']


def test_steps_that_do_not_see_the_name_of_a_dependency_run_before_it_is_published(world):
    mesh = Mesh(world, 'a')
    registry = mesh.registry()
    project, proxy, process, released = start_held(world, mesh, registry)
    released.set()
    run = finish(process)
    assert run.code == 0 and 'replanning' not in run.all, run
    check_app(world, project, registry, proxy)
    assert [title for title in mesh['a'].titles() if title.startswith('app/')] == ['app/RUN1', 'app/RUN3']


def test_early_steps_run_again_when_another_build_publishes_the_dependency_first(world):
    mesh = Mesh(world, 'a')
    registry = mesh.registry()
    project, proxy, process, released = start_held(world, mesh, registry)
    try:
        other = world.build(project, 'base', f'--repo={registry.host}/shop', '--insecure-registry',
                            store=world.path('other'), home=world.path('other-home'))
    finally:
        released.set()
    run = finish(process)
    assert run.code == 0 and 'app depends on base, which was published with different files' in run.all, run
    assert check_app(world, project, registry, proxy) == other.report['Images']['base']['DockerTag']
