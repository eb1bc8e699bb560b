"""Configurations as werf reads them: files above the project, warnings, host entries, limits, and `weft config`."""
import json
import os
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from mesh_world import Mesh, built_by, ip
from tiers import quick
from world import SHELL, busybox, finish, image, need, werf

RULES = 'giterminismConfigVersion: 1\n'


def config(world, project, *arguments, **variables):
    return finish(subprocess.Popen(
        [world.program, 'config', *arguments], cwd=project.folder, env=world.environment(**variables), text=True,
        stdout=subprocess.PIPE, stderr=subprocess.PIPE))


def printed(world, project, *arguments, **variables):
    run = config(world, project, *arguments, **variables)
    assert run.code == 0, run
    return run.output


def error(world, project, *arguments):
    run = config(world, project, *arguments)
    assert run.code == 1, run
    return run.errors


@quick
def test_files_above_the_project_obey_giterminism(world):
    project = world.project({'version': '1', 'shared/a.txt': 'a', 'shared/b.md': 'b', 'apps/web/own.txt': 'o'})
    with open(world.path('outside'), 'w') as file:
        file.write('outside')
    os.symlink('../outside', os.path.join(project.folder, 'link'))

    def commit(action, rules=''):
        project.write({'apps/web/werf.yaml': '# {{ ' + action + ' }}\n' + werf(),
                       'apps/web/werf-giterminism.yaml': RULES + rules})
        project.commit()

    def value(*flags):
        return printed(world, project, 'render', '--dir=apps/web', *flags).splitlines()[0][2:]

    commit('list (.Files.Get "../../version") (.Files.Glob "../../**/*.txt") (.Files.IsDir "../..") '
           '(.Files.IsDir "../../version") (.Files.Exists "../../shared/b.md") (.Files.Exists "../../new")')
    assert value() == value('--loose-giterminism') == '[1 map[../../shared/a.txt:a own.txt:o] true false true false]'
    for path in ('version', 'shared/c.txt'):
        project.write({path: '2'})
        assert f'../../{path}' in error(world, project, 'render', '--dir=apps/web')
        assert '2' in value('--dev') and '2' in value('--loose-giterminism')
        project.git('stash', '-u')

    commit('.Files.Glob "../../shared"', 'config: {goTemplateRendering: {allowUncommittedFiles: [../../shared/a.txt]}}')
    project.write({'shared/a.txt': 'edited'})
    assert value() == 'map[../../shared/a.txt:edited ../../shared/b.md:b]'

    for action in ('Get "../../../outside"', 'Glob "../../../out*"', 'Get "../../link"', 'Glob "../../l*"'):
        commit('.Files.' + action)
        for flags in ([], ['--loose-giterminism']):
            assert 'repository' in error(world, project, 'render', '--dir=apps/web', *flags), action


@quick
def test_what_giterminism_ignores_is_one_warning_each(world):
    rules = RULES + 'config:\n  goTemplateRendering: {allowEnvVariable: [A]}\ncli: {}\ncli: {}\n---\nnote: x\n'
    project = world.project({'werf.yaml': werf(image('app')), 'werf-giterminism.yaml': rules})
    run = config(world, project, 'list')
    assert (run.code, run.output) == (0, 'app\n'), run
    assert sorted(line.split(':')[:3] for line in run.errors.splitlines()) == [
        ['Warning', ' werf-giterminism.yaml', line] for line in '346'], run
    # The warning explains the error that follows from the misspelt key.
    project.write({'werf.yaml': '# {{ env "A" "" }}\n' + werf()})
    project.commit()
    errors = error(world, project, 'list')
    assert 'Did you mean `allowEnvVariables`' in errors and 'A is not allowed by giterminism' in errors, errors


@quick
def test_render_and_graph_take_images(world):
    base, app = image('base', final=False), image('app', dependencies=[{'from': 'base'}])
    project = world.project({'werf.yaml': werf(base, app)})
    assert printed(world, project, 'render', 'a*') == app + '\n'
    assert printed(world, project, 'graph') == '- image: base\n- image: app\n  dependsOn:\n  - base\n'
    assert json.loads(printed(world, project, 'graph', '--json', 'base')) == [{'image': 'base', 'dependsOn': []}]
    assert printed(world, project, 'graph', '--werf-format', '--final-images-only') == (
        '- image: app\n  dependsOn:\n    dependencies:\n    - base\n')
    assert json.loads(printed(world, project, 'graph', '--json', WERF_WERF_FORMAT='1')) == [
        {'image': 'base'}, {'image': 'app', 'dependsOn': {'dependencies': ['base']}}]
    for command in ('render', 'graph'):
        assert 'no image matches pattern "nope"' in error(world, project, command, 'nope')

    text = werf('image: base\nfrom: alpine', app)
    project.write({'werf.yaml': text})
    project.commit()
    run = config(world, project, 'render')
    assert (run.code, run.output) == (0, text) and not run.errors, run
    assert printed(world, project, 'list') == 'base\napp\n'


@quick
def test_the_flag_that_a_limit_names_raises_it(world):
    project = world.project({'werf.yaml': '# {{ repeat 20000000 "x" | len }}\n' + werf()})
    assert '--config-limit-factor' in error(world, project, 'render')
    assert printed(world, project, 'render', '--config-limit-factor=2').startswith('# 20000000\n')
    assert printed(world, project, 'render', WERF_CONFIG_LIMIT_FACTOR='2').startswith('# 20000000\n')
    for factor in ('0', '1001', 'x'):
        run = config(world, project, 'render', f'--config-limit-factor={factor}')
        assert run.code == 64 and 'from 1 to 1000' in run.errors, run


class Server:
    """Answers `hello` on all addresses of the test's own network namespace."""

    def __init__(self, world):
        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200)
                self.end_headers()
                self.wfile.write(b'hello\n')

            def log_message(self, *arguments):
                pass

        self.server = ThreadingHTTPServer(('', 0), Handler)
        self.port = self.server.server_address[1]
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        world.services.append(self)

    def stop(self):
        self.server.shutdown()
        self.server.server_close()


HOSTS = ['gateway=host-gateway', 'both=192.0.2.7,[fd00::7]']


def test_host_gateway_leads_to_this_host(world):
    need('slirp4netns', 'nft', 'ip')
    ip('addr', 'add', '192.0.2.1/32', 'dev', 'lo')
    port = Server(world).port
    run = rf"RUN tail -n 3 /etc/hosts > /said; printf 'GET / HTTP/1.0\r\n\r\n' | nc gateway {port} | tail -n 1 >> /said"
    images = [image('nat', addHost=HOSTS), image('host', addHost=HOSTS, network='host', staged=True, cacheVersion='1')]
    project = world.project({'busybox': busybox(), 'Dockerfile': SHELL + run, 'werf.yaml': werf(*images)})
    assert 'share this host' not in world.build(project).all
    for name in ('nat', 'host'):
        said = world.weft(project, 'run', name, '--', 'cat', '/said').output
        assert said == '192.0.2.1\tgateway\n192.0.2.7\tboth\nfd00::7\tboth\nhello\n', said


def test_host_gateway_on_a_node_is_that_node(world):
    mesh = Mesh(world, 'a')
    project = world.project({'busybox': busybox(), 'Dockerfile': SHELL + 'RUN tail -n 3 /etc/hosts > /said\n',
                             'werf.yaml': werf(image('app', addHost=HOSTS))})
    run = mesh.build(project, mesh=mesh.flags(work={'here': 'never'}))
    assert built_by(run).get('a'), run
    said = world.weft(project, 'run', 'app', *mesh.flags(), '--', 'cat', '/said').output
    assert said == f'{mesh["a"].address}\tgateway\n192.0.2.7\tboth\nfd00::7\tboth\n', said
