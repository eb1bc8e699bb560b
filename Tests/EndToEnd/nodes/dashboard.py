"""The dashboard of real nodes and of `weft mesh dashboard`, in Chromium and with curl."""
import hashlib
import json
import pathlib
import re
import shutil
import socket
import subprocess
import time

from mesh_example import EXAMPLE
from mesh_world import CLIENT, Mesh, within
from services import wait_until
from support.blocked_steps import node_of, release, sleepers
from support.browser import DOWN, END, ENTER, ESCAPE, HOME, TAB
from support.dashboard_world import LOOPBACK, assert_only_text, browser, get, serve, token
from support.docker_world import NEVER
from support.recorded_builds import BLOCKED, BLOCKING, builds, project, start_blocked
from tiers import slow
from world import SHELL, busybox, finish, image, need, werf

MARKUP = '<script>window.ran=1</script><img src=x onerror=window.ran=1>'
NAME = '<script>ran=1<b>'


@slow
def test_the_example_is_followed_through_a_killed_node_to_a_failed_stage(world):
    mesh = Mesh(world)
    ours = world.project({}, name='harbour')
    shutil.copytree(EXAMPLE, ours.folder, dirs_exist_ok=True)
    last = f'''
---
image: "{NAME}"
dockerfile: Dockerfile
context: last
dependencies: [{{image: release, imports: [{{type: ImageName, targetBuildArg: BASE}}]}}]
'''
    step = f"RUN echo '{MARKUP}'; sleep {BLOCKED}; printf '\\033[31mbroke-%s\\033[0m\\n' $((6*7)); false\n"
    ours.write({'base/busybox': busybox(), 'last/Dockerfile': 'ARG BASE\nFROM $BASE\n' + step,
                'werf.yaml': pathlib.Path(EXAMPLE, 'werf.yaml').read_text() + last})
    ours.commit()
    page = browser(mesh)
    page.open(serve(mesh))
    page.expect('#node-totals', '3 of 3 healthy')
    page.expect('#nodes tr', r'^a \S+ alive 0 of 2 [\d.]+ .iB free linux/')
    page.expect('#no-builds', 'No builds yet')
    assert 'token' not in page.evaluate('location.href')

    process = mesh.start_build(ours, '--log-quiet', mesh=mesh.flags(work=NEVER))
    page.expect('#builds tr', 'running harbour')
    page.click('#builds a')
    page.expect('#stages .stage', r'^base/COPY1 built [abc] .*no cache has a result')
    page.click('#show-graph')
    for name in page.texts('.image b'):
        page.expect('.image, #outcome', rf'^{name} (built|cached)|^failed' if name != NAME else f'^{NAME} running|^failed')
    assert process.poll() is None, finish(process)
    page.keys('/ran=')
    page.expect('#stages .stage', f'^{NAME}/RUN1 running')
    page.keys(TAB + DOWN)
    page.expect('#log .text', f'^{MARKUP}$')
    link, victim = page.evaluate('location.href'), node_of(mesh, BLOCKED)
    assert page.texts('#stages .node') == [victim.name]
    assert_only_text(page)

    page.click('.brand')
    victim.kill()
    page.expect('#nodes tr', rf'^{victim.name} \S+ dead')
    page.expect('#node-totals', '2 of 3 healthy')
    page.expect('#served-total', '^[1-9].* in all')
    page.expect('#hits-total', r'% of \d+ stages')
    page.screenshot('overview')
    page.open(link)
    page.expect('#details', f'Node {victim.name}, then (?!{victim.name})')
    page.expect('#log-status', '^4 lines')
    wait_until(lambda: len(sleepers(mesh, BLOCKED)) == 1, 'the second attempt waits')
    release(mesh, BLOCKED)
    page.expect('#log .text', '^broke-42$')
    page.expect('#outcome', 'failed')
    assert finish(process).code == 1

    # Without a stage in the link, the failed one is opened.
    page.open('about:blank')
    page.open(link.partition('?')[0])
    page.expect('#log-title', f'^{NAME}/RUN1$')
    page.expect('#log .bad', '^Error: .*exit code 1')
    page.screenshot('failed')
    page.click('#kind [value=critical]')
    assert page.texts('#stages .name')[0].startswith('base/'), page.texts('#stages .name')
    page.keys('/' + TAB + END)
    assert [name.partition('/')[0] for name in page.texts('#stages .name')[-2:]] == ['release', NAME], page.texts('#stages .name')
    page.click('#kind [value=all]')
    page.click('#show-graph')
    assert len(page.texts('.image')) == 18 and {'backend built', f'{NAME} failed'} < set(page.texts('.image'))
    page.click('.image[title="rules needs compiler"]')
    assert {name.partition('/')[0] for name in page.texts('#stages .name')} == {'rules'}
    light = page.evaluate('getComputedStyle(document.body).backgroundColor')
    page.prefer('dark')
    assert page.evaluate('getComputedStyle(document.body).backgroundColor') != light
    page.screenshot('images')
    assert_only_text(page)


def test_a_node_shows_each_token_what_its_client_may_see(world):
    mesh = Mesh(world, 'ab', start=False, clients={CLIENT: 'default', 'ci': 'team', 'guest': 'pr'})
    mesh['b'].settings = {'classes': [{'name': 'team'}]}
    mesh.start()
    team = {'client': 'ci', 'class': 'team'}
    run = mesh.build(project(world, 'RUN echo private-$((6*7))\n'), mesh=mesh.flags(work=NEVER, **team))
    build = builds(mesh)[0]['id']
    assert f'Mesh build {build}: {LOOPBACK}/#/builds/{build} (or `weft mesh dashboard {build[:8]}`)' in run.output, run
    owner, guest = token(mesh, config=mesh.config(**team)), token(mesh, config=mesh.config('guest', **{'class': 'pr'}))
    short, admin, log = token(mesh, '--ttl=1s'), token(mesh), f'/api/builds/{build}/b/log/0'
    paths = ['/api/nodes', '/api/newest/9', '/api/history/1/60', f'/api/builds/{build}', log]
    for node in 'ab':
        for bearer, sees in ((owner, True), (admin, True), (guest, False)):
            _, newest, history, summary, lines = (get(mesh, node, path, bearer)[1] for path in paths)
            assert [row['id'] for row in json.loads(newest)] == [build] * sees, newest
            assert sum(period['misses'] for period in json.loads(history)) == 3 * sees, history
            assert ('succeeded' in summary, 'private-42' in lines) == (sees, sees), (summary, lines)
    assert {get(mesh, 'a', path, bearer)[0] for path in paths for bearer in ('', owner[:-9])} == {401}
    assert get(mesh, 'a', log, owner, '-X', 'POST')[0] == 405
    for host, status in (('localhost:9', 200), ('[::1]:9', 200), ('example.com', 421), ('127.0.0.1.example.com:5075', 421)):
        assert [get(mesh, 'a', path, owner, '-H', f'Host: {host}')[0] for path in ('/', log)] == [status] * 2, host
    for path in ('/../main.js', '/api/history/0/9', '/api/newest/-1', '/api/builds/../b/log/0', log + '9' * 30):
        assert get(mesh, 'a', path, owner)[0] == 404, path
    assert get(mesh, CLIENT, '/', url=f'http://{mesh["a"].address}:5075')[0] == 0
    wait_until(lambda: get(mesh, 'a', log, short) == (401, 'the token has expired\n'), 'the short token expires')
    mesh.ca('deny', 'ci')
    wait_until(lambda: get(mesh, 'a', log, owner)[0] == 401, 'the revoked client is refused', 60)

    opener, opened = pathlib.Path(world.path('opener')), pathlib.Path(world.path('opened'))
    opener.write_text(f'#!/bin/sh\necho "$1" > {opened}.draft && mv {opened}.draft {opened}\n')
    opener.chmod(0o755)
    address, _, lasting = serve(mesh, build[:6], BROWSER=str(opener)).partition('?token=')
    assert address == f'{LOOPBACK}/#/builds/{build}'
    wait_until(opened.exists, 'the browser is started')
    once = opened.read_text().strip().removeprefix(f'{address}?token=')
    assert get(mesh, CLIENT, '/api/session', once, user=65534)[0] == 401
    assert json.loads(get(mesh, CLIENT, '/api/session', once)[1]) == {'viewer': CLIENT, 'token': lasting}
    assert [get(mesh, CLIENT, log, bearer)[0] for bearer in (once, '', lasting)] == [401, 401, 200]
    assert re.match(r'http://127\.0\.0\.1:(?!5075/)', serve(mesh))


@slow
def test_a_queued_build_links_to_a_node_with_tls(world):
    mesh = Mesh(world, 'ab', start=False, capacity={'slots': 0, 'reserve': '1MiB'})
    files = {'certificate': world.path('page.pem'), 'key': world.path('page.key')}
    subprocess.run([need('openssl'), 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes',
                    '-subj', '/CN=a', '-out', files['certificate'], '-keyout', files['key']], check=True, capture_output=True)
    mesh['a'].settings = {'dashboard': {'listen': '0.0.0.0:8443', 'tls': files}, 'capacity': {'slots': 1, 'reserve': '1MiB'}}
    with within(mesh['b'].space, lambda: socket.create_server(('127.0.0.1', 5075))):
        mesh.start()
    assert 'cannot serve the dashboard at 127.0.0.1:5075' in mesh['b'].log
    first, _ = start_blocked(mesh, project(world, BLOCKING))
    other = world.project({'busybox': busybox(), 'Dockerfile': SHELL + 'RUN echo other\n', 'werf.yaml': werf(image('app'))},
                          name='other')
    second = mesh.start_build(other, mesh=mesh.flags(work=NEVER))
    link = next(line.split()[-1] for line in second.stdout if line.startswith('Mesh build'))
    assert link.startswith(f'https://{mesh["a"].address}:8443/#/builds/'), link
    page = browser(mesh)
    page.open(link)
    page.expect('h1', 'Sign in')
    page.keys('wrong' + ENTER)
    page.expect('#problem', 'is not a dashboard token')
    page.screenshot('sign-in')
    page.devtools('Input.insertText', text=token(mesh))
    page.keys(ENTER)
    page.expect('#outcome', 'queued')
    page.expect('#viewer', f'as {CLIENT}$')
    release(mesh, BLOCKED)
    page.expect('#outcome', 'succeeded')
    page.expect('#log .line', 'app/RUN3 ?other$')
    assert [finish(process).code for process in (first, second)] == [0, 0]
    page.click('#sign-out')
    page.call('/refresh')
    page.expect('h1', 'Sign in')
    assert page.errors() == []


def message(*fields):
    """Protobuf, from (tag, value)."""
    def varint(number):
        return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)

    def field(tag, value):
        if isinstance(value, int):
            return varint(tag << 3) + varint(value)
        data = value.encode() if isinstance(value, str) else value
        return varint(tag << 3 | 2) + varint(len(data)) + data
    return b''.join(field(*each) for each in fields)


def frame(*fields):
    return len(data := message(*fields)).to_bytes(3, 'big') + data


def store_large_record(node):
    """As no client of ours would write it: markup in each text, a cycle of predecessors, and damaged entries."""
    damage = bytes(30) + b'\0\0\x0c' + b'\xff' * 12
    stages = [frame((100, MARKUP)), damage]
    for number in range(10_000):
        span = message((1, 2), (3, f'n{number % 4}'), (4, number // 8 * 50), (5, number // 8 * 50 + 50),
                       (7, f'{MARKUP}/RUN{number - 8 if number >= 8 else number ^ 1}'))
        stages.append(frame((1, f'{MARKUP}/RUN{number}'), *((tag, MARKUP) for tag in (2, 3, 4, 5, 7)), (9, 3), (16, span)))
    filler = frame((1, 'app/RUN1'), (2, 'x' * 80)) * 320_000
    log = [frame((2, 'first\nsecond')), filler, frame((1, f'{MARKUP}/RUN9999'), (2, 'old\r\u202eNeedle é')), filler, damage,
           frame((2, 'last'))]
    summary = message((1, MARKUP), (2, 'default'), (3, 'n'), *((tag, MARKUP) for tag in (4, 5, 6, 7)),
                      (9, int(time.time() * 1000)), (11, 3), (13, b''))
    build = hashlib.sha256(f'{MARKUP}\0default\0n'.encode()).hexdigest()[:16]
    folder = pathlib.Path(node.store, 'builds')
    folder.mkdir(exist_ok=True)
    for suffix, parts in (('stages', stages), ('log', log), ('summary', [summary])):
        (folder / f'{build}.{suffix}').write_bytes(b''.join(parts))


@slow
def test_a_large_record_is_read_by_keyboard_with_few_elements(world):
    mesh = Mesh(world, 'a', records={'size': '1GiB'})
    mesh['a'].kill()
    store_large_record(mesh['a'])
    mesh.start()
    page = browser(mesh, 'a')
    page.open(f'{LOOPBACK}/#/?token={token(mesh)}')
    page.expect('#builds td', f'^{MARKUP}$')
    assert_only_text(page)
    page.keys('/' + TAB + ENTER)
    page.expect('#log-status', '^640,005 lines$')
    assert page.texts('#title, #error, #stage-count') == [MARKUP, MARKUP, '10,000']
    page.expect('#critical', '^Critical path: 1,251 stages, 1m2s of work')
    page.expect('#log .text', '^last$')
    page.screenshot('large')
    page.keys('/' + TAB + END)
    page.expect('#log-status', '^1 line$')
    assert page.texts('#log-title, #log .text') == [f'{MARKUP}/RUN9999', 'Needle é']
    assert_only_text(page)
    page.keys(ESCAPE)
    page.expect('#log-status', '^640,005 lines$')
    page.keys(TAB + 'needle' + ENTER)
    page.expect('#log .match', 'Needle é$')
    page.keys(TAB + ENTER + TAB + HOME)
    assert not page.evaluate('document.getElementById("stages").checkVisibility()')
    assert page.texts('#log .text')[:2] == ['first', 'second']
    page.click('#expand')
    page.evaluate('new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))')
    # A resize and a scroll within one frame.
    page.evaluate('document.getElementById("expand").click(), document.getElementById("log").scrollTop = 1e8')
    page.expect('#log .text', '^last$')
    assert page.evaluate('document.querySelectorAll("*").length') < 500
    assert_only_text(page)
