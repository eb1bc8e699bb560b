"""CI jobs that log in with OIDC tokens: classes, refusals, rotation, revocation, expiry, and buildx."""
import concurrent.futures
import json
import os
import time
from pathlib import Path

from mesh_world import CLIENT, Mesh, ip
from services import wait_until
from support.blocked_steps import sleepers
from support.buildx_mesh_world import NetworkServer, blocking, wait_for_step
from support.buildx_world import Buildx, assert_refused
from support.dashboard_world import browser, serve
from support.docker_world import STAMP, Builder, assert_error, commands_run
from support.oidc_world import GitHub, GitLab, accept_logins
from support.recorded_builds import BLOCKED, BLOCKING, builds, project
from support.released_world import attempt, log_in
from tiers import slow
from world import finish

CLASSES = [{'name': 'default', 'publish': ['**']}, {'name': 'pr', 'publish': ['try/**'], 'reuse': ['default']}]
PROTECTED = {'class': 'default', 'claims': {'namespace_id': 72, 'ref_protected': True}}
SHOP = 'gitlab.acme.shop.20'


def with_gitlab(world, names='a', logins='a', rule=PROTECTED, **settings):
    """A mesh that is not started, its issuer, and the variables of its jobs."""
    mesh = Mesh(world, names, start=False, **settings)
    gitlab = GitLab(mesh)
    return mesh, gitlab, accept_logins(mesh, logins, {'issuers': [gitlab.config(rule)]})


@slow
def test_the_log_says_how_to_trust_an_issuer(world):
    mesh, gitlab, variables = with_gitlab(world)
    del mesh['a'].settings['login']['issuers'][0]['authority']
    mesh.start()
    assert_error(log_in(world, gitlab.job(variables)), "cannot get the issuer's keys")
    assert "the issuer's `authority`" in mesh['a'].log, mesh['a'].log


def assert_logs_in(world, job):
    run = log_in(world, job)
    assert run.code == 0 and 'Logged in as ' in run.errors, run


def assert_no_token(issuer, *texts):
    for token in issuer.tokens:
        assert not any(part in text for part in token.split('.')[1:] for text in texts), 'a token is in a log'


def test_jobs_share_the_cache_and_a_pull_request_may_not_publish(world):
    mesh = Mesh(world, 'ab', start=False, voters='a', classes=CLASSES)
    github, gitlab, registry = GitHub(mesh), GitLab(mesh), mesh.registry()
    rules = [{'class': 'default', 'scope': 'protected', 'claims': {'repository_owner_id': 65, 'ref': 'refs/heads/main'}},
             {'class': 'pr', 'claims': {'repository_owner_id': 65, 'event_name': 'pull_request'}}]
    variables = accept_logins(mesh, 'a', {'issuers': [github.config(*rules), gitlab.config(PROTECTED)]})
    mesh.start()
    wait_until(lambda: mesh.weft('mesh', 'ledger', 'init').code == 0, 'the ledger is open', 60)
    ours = project(world, STAMP)

    def build(job, number, repo):
        return world.run(ours, 'build', '--require-mesh', '--insecure-registry', f'--repo={registry.host}/{repo}', env=job,
                         store=world.path(f'store-{number}'), home=world.path(f'home-{number}'))

    jobs = [github.job(variables), github.job(variables, repository='acme/Cart', repository_id='8'), gitlab.job(variables)]
    with concurrent.futures.ThreadPoolExecutor(len(jobs)) as pool:
        runs = list(pool.map(build, jobs, range(3), ['shop', 'cart', 'lab']))
    assert [run.code for run in runs] == [0] * 3, runs
    steps = commands_run(mesh)
    assert steps and len(steps) == len(set(steps)), steps
    assert (github.key_requests, gitlab.key_requests) == (1, 1)
    assert {row['owner']: (row['branch'], row['job']) for row in builds(mesh)} == {
        'github.acme.shop.4711': ('main', f'{github.site}/acme/shop/actions/runs/900/attempts/1'),
        'github.acme.cart.8': ('main', f'{github.site}/acme/Cart/actions/runs/900/attempts/1'),
        SHOP: ('main', f'{gitlab.site}/acme/shop/-/jobs/302')}

    fork = github.job(variables, **GitHub.PULL_REQUEST)
    assert 'may not publish' in (run := build(fork, 3, 'shop/new')).errors and run.code == 1, run
    assert (run := build(fork, 4, 'try/shop')).code == 0 and commands_run(mesh) == steps, run
    seen = json.loads(attempt(world, 'mesh', 'builds', '--json', **fork).output)
    assert {(row['class'], row['branch']) for row in seen} == {('pr', 'fix (refs/pull/7/merge)')}, seen
    assert_error(log_in(world, github.job(variables, event_name='pull_request_target')), '`event_name` is `pull_request_target`')
    assert not os.path.exists(world.path('user/.weft'))
    for issuer in (github, gitlab):
        assert_no_token(issuer, mesh['a'].log, *(run.all for run in runs))


def test_a_refusal_names_its_cause(world):
    mesh, gitlab, variables = with_gitlab(world)
    mesh.start()
    stranger = GitLab(mesh)
    by_node = {
        '`iss`': stranger.job(variables), '`exp`': gitlab.job(variables, exp=int(time.time()) - 60),
        'signature is invalid': stranger.job(variables, iss=gitlab.url, header={'kid': gitlab.public['kid'],
                                                                              'jku': stranger.url + GitLab.KEYS}),
        '`namespace_id` is `7`': gitlab.job(variables, namespace_id='7'),
        '`ref_protected` is missing': gitlab.job(variables, ref_protected=None)}
    by_client = {
        '`aud` is `vault`': gitlab.job(variables, aud='vault'), '`alg` is `none`': gitlab.job(variables, header={'alg': 'none'}),
        'The token was not sent': gitlab.job(variables | {'WEFT_MESH_CA': 'ab' * 32}),
        'weft ca show': gitlab.job(variables | {'WEFT_MESH_CA': 'ca.pem'}),
        'set $WEFT_MESH_JOIN': gitlab.job(variables | {'WEFT_MESH_JOIN': ''}),
        'in place of a path': variables | {'WEFT_OIDC_TOKEN_FILE': gitlab.token('any')},
        'id_tokens': variables | {'GITLAB_CI': 'true'}, 'id-token: write': variables | {'GITHUB_ACTIONS': 'true'}}
    for text, job in (by_node | by_client).items():
        run = attempt(world, 'mesh', 'status', **job)
        assert_error(run, text)
        assert_no_token(gitlab, run.all, mesh['a'].log)
    assert mesh['a'].refused()['login'] == len(by_node) and stranger.key_requests == 0
    # These need no login, although the variables are set and there is no token.
    assert (run := attempt(world, 'mesh', 'status', *mesh.flags(), **variables)).code == 0, run
    world.weft(project(world, STAMP), 'helm', 'get-autogenerated-values', '--stub-tags', env=variables)
    assert_error(attempt(world, 'mesh', 'status', '--mesh=none', **variables), 'no mesh is configured')
    assert_error(attempt(world, 'mesh', 'join', variables['WEFT_MESH_JOIN'], f'weft-client-{"a" * 64}-{"a" * 32}'),
                 'does not accept join tokens')


def test_logins_outlast_a_rotation_and_a_node_but_not_a_revocation(world):
    mesh, gitlab, variables = with_gitlab(world, 'ab', 'ab')
    mesh.start()
    only_a = variables | {'WEFT_MESH_JOIN': variables['WEFT_MESH_JOIN'].split(',')[0]}
    old = gitlab.job(only_a)
    assert_logs_in(world, old)
    gitlab.rotate()
    assert_logs_in(world, gitlab.job(only_a))
    assert_error(log_in(world, old), '`kid`')
    gitlab.is_down = True
    assert_logs_in(world, gitlab.job(only_a))
    gitlab.is_down = False
    mesh.ca('deny', SHOP, '--reason=leaked', space=CLIENT)
    mesh['a'].pause()
    assert_logs_in(world, gitlab.job(variables, project_id='21'))
    mesh['a'].kill()
    builder = Builder(world, mesh.registry(), ['--require-mesh', '--insecure-registry'])
    assert '/stamp' in builder.image(builder.directory(STAMP), env=gitlab.job(variables, project_id='21'))
    assert_error(log_in(world, gitlab.job(variables)), f'{SHOP} is revoked: leaked')


def test_a_revoked_node_gets_no_token(world):
    """Node b is off when it is revoked, and cannot reach a afterwards, so it does not know."""
    mesh, gitlab, variables = with_gitlab(world, 'ab', 'ab')
    a, b = variables['WEFT_MESH_JOIN'].split(',')
    mesh['a'].start()
    mesh.wait_for_members({'a': 'alive'})
    mesh.ca('deny', 'b', space=CLIENT)
    ip('-n', mesh['b'].space, 'route', 'add', 'blackhole', mesh['a'].address)
    mesh['b'].start()
    wait_until(lambda: 'accepting OIDC logins' in mesh['b'].log, 'b accepts logins')
    assert_logs_in(world, gitlab.job(variables | {'WEFT_MESH_JOIN': f'{b},{a}'}))
    assert 'a job logged in' in mesh['a'].log and 'a job logged in' not in mesh['b'].log, mesh['b'].log


def test_one_command_leaves_a_builder_and_repositories_stay_apart(world):
    mesh, gitlab, variables = with_gitlab(world, clients={CLIENT: 'default', 'server': 'default'})
    server, registry = NetworkServer(world, mesh, client='server'), mesh.registry()
    address = server.create.rpartition('tcp://')[2].strip()
    mesh['a'].settings['login']['builders'] = [{'class': 'default', 'address': address, 'authority': server.certificate}]
    mesh.start()
    shop, cart, temporary = Buildx(world, 'true', registry), Buildx(world, 'true', registry), world.path('runner, "temp"')
    # The second login replaces the first one's builder.
    for buildx, claims in [(shop, {'project_id': '1'}), (shop, {}), (cart, {'project_path': 'acme/cart', 'project_id': '21'})]:
        run = log_in(world, gitlab.job(variables, **claims) | buildx.variables | {'RUNNER_TEMP': temporary}, '--buildx')
        assert run.code == 0 and f'builder weft, at {address}' in run.errors, run
    assert [key.stat().st_mode & 0o777 for key in Path(temporary).glob('*/key.pem')] == [0o600] * 3
    first = shop.image(shop.directory(f'{STAMP}COPY . /\n'))
    assert cart.image(cart.directory(STAMP))['/stamp'] == first['/stamp']

    client = shop.start(shop.directory(blocking(2190)), 'build', '.')
    wait_for_step(mesh, client, 2190)
    wait_until(lambda: builds(mesh, '--running'), 'the build is listed')
    [row] = builds(mesh, '--running')
    assert (row['caller'], row['branch'], row['job']) == (SHOP, 'main', f'{gitlab.site}/acme/shop/-/jobs/302'), row
    assert f'Branch: main\nJob: {row["job"]}\n' in mesh.weft('mesh', 'builds', row['id']).output
    refused = attempt(world, 'mesh', 'cancel', row['id'], **gitlab.job(variables, project_id='21'))
    assert_error(refused, 'that this client may see')
    mesh.ca('deny', SHOP, space=CLIENT)
    assert_refused(client.finish(), f'{SHOP} is revoked')
    cart.image(cart.directory(STAMP))


@slow
def test_a_server_of_another_class_leaves_no_builder(world):
    mesh, gitlab, variables = with_gitlab(world, rule=PROTECTED | {'class': 'pr'}, classes=CLASSES)
    mesh.start()
    server, buildx = NetworkServer(world, mesh), Buildx(world, 'true', mesh.registry())
    job = gitlab.job(variables) | buildx.variables | {'TMPDIR': world.path('job')}
    assert_error(log_in(world, job, '--buildx'), 'no server for the class `pr`')
    run = log_in(world, job, '--buildx', f'--buildx-address={server.create.split()[-1]}', f'--buildx-ca={server.certificate}')
    assert run.code == 1 and 'an identity that has your class too' in run.errors, run
    assert not os.listdir(world.path('job')) and not os.listdir(f'{buildx.config}/buildx/instances')


@slow
def test_a_build_ends_when_its_login_expires(world):
    mesh, gitlab, variables = with_gitlab(world, rule=PROTECTED | {'lifetime': '10m'})
    clock = mesh.clock(0, 'job')
    mesh['a'].start(**mesh.clock(0, 'node'))
    client = world.start(project(world, BLOCKING), 'build', '--require-mesh', env=gitlab.job(variables) | clock)
    wait_until(lambda: sleepers(mesh, BLOCKED), 'the step runs', 60)
    mesh.clock(700, 'node')
    wait_until(lambda: not sleepers(mesh, BLOCKED), 'the node has ended the step by itself', 60)
    mesh.clock(700, 'job')
    run = finish(client)
    assert run.code == 1 and '`lifetime`' in run.errors, run


@slow
def test_the_dashboard_links_to_the_job(world):
    mesh, gitlab, variables = with_gitlab(world)
    mesh.start()
    world.weft(project(world, STAMP), 'build', '--require-mesh', env=gitlab.job(variables, ref='<b>fix</b>'))
    page, link = browser(mesh), f'{gitlab.site}/acme/shop/-/jobs/302'
    page.open(serve(mesh))
    page.expect('#builds tr', SHOP)
    page.click('#builds a')
    page.expect('#facts', 'Branch <b>fix</b>')
    assert page.texts(f'#facts a[href="{link}"]') == [link]
    page.screenshot('job')
