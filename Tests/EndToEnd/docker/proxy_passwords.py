"""No log shows the password of a proxy. No step here uses the network."""
import base64
import json
import subprocess

from mesh_world import Mesh
from support.buildx_world import both_ways
from support.closed_network import set_proxies
from support.docker_world import Builder, on_nodes
from support.stapel_world import stapel
from world import image, werf

HEADER = base64.b64encode(b'me:hidden/url').decode()
CONFIG = {'httpProxy': 'http://me:hidden%2furl@a.test:1', 'httpsProxy': 'me:hidden-bare@b.test:1'}
ARGUMENT = 'socks5://me:hidden@argument@c.test:1'
# It prints the variables, and the first password as programs show it: decoded, encoded again, and in a header.
SHOW = "env; x=hid; echo ${x}den/url ${x}den%2Furl; printf me:${x}den/url | busybox base64"


def assert_masked(log, *hosts):
    assert 'hidden' not in log and HEADER not in log and all(f'***@{host}.test:1' in log for host in hosts), log


def test_the_logs_of_docker_builds_and_of_buildx(world):
    buildx, builder = both_ways(world)
    set_proxies(world.path('user/.docker'), **CONFIG)
    directory = builder.directory(f'ARG all_proxy\nRUN --network=none {SHOW}; false\n')
    argument = f'--build-arg=all_proxy={ARGUMENT}'
    assert_masked(builder.fails(directory, argument).all, 'a', 'b', 'c')
    flags = [f'--build-arg=HTTP_PROXY={CONFIG["httpProxy"]}', f'--build-arg=HTTPS_PROXY={CONFIG["httpsProxy"]}', argument]
    assert_masked(buildx.fails(directory, '--progress=plain', *flags, says=[]).all, 'a', 'b', 'c')

    # The proxy of weft's own environment, which reaches a step and an error under another name.
    own = 'me:hidden-own@d.test:1'
    directory = builder.directory('ARG VIA\nRUN --network=none echo $VIA\nUSER $VIA\nRUN true\n')
    assert_masked(builder.fails(directory, f'--build-arg=VIA={own}', env={'ftp_proxy': own}).all, 'd')


def test_the_log_and_the_explanation_of_a_werf_project(world):
    builder = Builder(world)
    set_proxies(world.path('user/.docker'), **CONFIG)
    project = world.project({
        'werf.yaml': werf(image('file', args={'ALL_PROXY': ARGUMENT.removeprefix('socks5://')}),
                          stapel('shell', builder.base, shell={'install': [SHOW]})),
        'Dockerfile': builder.dockerfile(f'RUN --network=none {SHOW}\n')})
    assert_masked(world.build(project, '--no-log-pretty').all, 'a', 'b', 'c')
    assert_masked(subprocess.check_output([world.program, 'explain', 'config'], cwd=project.folder, env=world.environment(),
                                          text=True), 'c')


def test_the_log_that_nodes_keep(world):
    mesh = Mesh(world, 'a')
    builder = on_nodes(world, mesh, mesh.registry())
    set_proxies(world.path('user/.docker'), **CONFIG)
    assert_masked(builder.build(builder.directory(f'RUN --network=none {SHOW}\n')).all, 'a', 'b')
    [build] = json.loads(mesh.weft('mesh', 'builds', '--json').output)
    assert_masked(mesh.weft('mesh', 'logs', build['id']).output + mesh['a'].log, 'a', 'b')
