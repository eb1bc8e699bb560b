"""Serves the dashboard, and opens it in Chromium."""
import subprocess

from mesh_world import CLIENT, within
from world import need

from support.browser import Browser

LOOPBACK = 'http://127.0.0.1:5075'


def browser(mesh, space=CLIENT):
    need('chromium', 'chromedriver')
    page = Browser(mesh.world.path('browser'), lambda work: within(mesh.space(space), work))
    mesh.world.services.append(page)
    return page


def serve(mesh, *words, config=None, **environment):
    """The link that `weft mesh dashboard` prints. The process ends with the mesh."""
    command = [*mesh.inside(CLIENT), mesh.world.program, 'mesh', 'dashboard', f'--mesh={config or mesh.config()}', *words]
    process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True,
                               env=mesh.environment(**environment))
    return process.stdout.readline().strip()


def token(mesh, *words, config=None):
    run = mesh.weft('mesh', 'dashboard', '--token', *words, mesh=config)
    assert run.code == 0, run
    return run.output.strip()


def get(mesh, space, path, bearer='', *words, url=LOOPBACK, user=0):
    curl = [*mesh.inside(space), 'setpriv', f'--reuid={user}', need('curl')]
    answer = subprocess.run([*curl, '-s', '-m', '30', '--path-as-is', '-w', '\n%{http_code}', '-H',
                             f'Authorization: Bearer {bearer}', *words, url + path],
                            capture_output=True, text=True, errors='replace')
    body, _, status = answer.stdout.rpartition('\n')
    return int(status), body


def assert_only_text(page):
    assert page.evaluate('[window.ran, document.querySelectorAll("main script, main img").length]') == [None, 0]
    assert page.errors() == []
