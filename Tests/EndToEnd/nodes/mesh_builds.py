"""Records of builds on real nodes: `weft mesh builds`, `logs` and `cancel`, their metrics, and the alert rules."""
import json
import pathlib
import re
import subprocess

from mesh_nodes import METRICS, fetched, numbers
from mesh_world import CLIENT, Mesh
from services import wait_until
from support.blocked_steps import release, sleepers
from support.docker_world import NEVER
from support.guide_runner import MANUAL
from support.programs import REPOSITORY
from support.recorded_builds import BLOCKED, BLOCKING, builds, project, start_blocked
from tiers import long, slow
from world import SHELL, busybox, finish, need

OPEN = {'listen': f'0.0.0.0:{METRICS}'}
TESTS = pathlib.Path(__file__).resolve().parent
RULES = pathlib.Path(REPOSITORY, 'cluster-config/prometheus-rules.yaml')


def holders(mesh, build):
    files = {name: pathlib.Path(node.store, 'builds', build + '.log') for name, node in mesh.nodes.items() if node.is_running}
    return [name for name, file in files.items() if file.exists() and b'before-2' in file.read_bytes()]


def follow(mesh, build):
    return subprocess.Popen([*mesh.inside(CLIENT), mesh.world.program, 'mesh', 'logs', '-f', build, *mesh.flags()],
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=mesh.environment())


@slow
def test_the_log_outlives_the_client_and_a_node(world):
    mesh = Mesh(world)
    process, build = start_blocked(mesh, project(world, BLOCKING))
    wait_until(lambda: len(holders(mesh, build)) == 2, 'two replicas')
    first, second = holders(mesh, build)
    process.kill()
    finish(process)
    mesh[first].kill()
    assert 'app/RUN3  before-2\n' in mesh.weft('mesh', 'logs', build[:6]).output
    mesh[second].kill()
    mesh[second].start()
    log = mesh.weft('mesh', 'logs', build, 'app/RUN3', '--json', mesh=mesh.config(via=[second]))
    assert [json.loads(line)['text'] for line in log.output.splitlines()] == [BLOCKING.strip(), 'before-2'], log


@long
def test_a_running_build_replaces_a_lost_replica_and_is_lost_with_its_client(world):
    mesh = Mesh(world, capacity={'slots': 0, 'reserve': '1MiB'})
    process, build = start_blocked(mesh, project(world, BLOCKING), work={'here': 'always'})
    follower = follow(mesh, build)
    assert 'app/RUN3  before-2\n' in follower.stdout
    wait_until(lambda: len(holders(mesh, build)) == 2, 'two replicas')
    mesh[holders(mesh, build)[0]].kill()
    wait_until(lambda: len(holders(mesh, build)) == 2, 'two replicas again', 60)
    process.kill()
    finish(process)
    log = finish(follower)
    assert log.code == 0 and 'before-2' not in log.output and f'{build}: lost' in log.errors, log
    assert builds(mesh, build)['stages'][-1]['state'] == 'stopped'


def test_only_its_client_and_administrators_see_or_cancel_a_build(world):
    mesh = Mesh(world, 'a', clients={CLIENT: 'default', 'ci': 'team', 'dev': 'team', 'guest': 'pr'},
                classes=[{'name': name} for name in ('default', 'team', 'pr')])
    ours, team = project(world, BLOCKING), {'class': 'team'}
    guest, colleague, owner = mesh.config('guest', **{'class': 'pr'}), mesh.config('dev', **team), mesh.config('ci', **team)
    for name, config in (('ci', owner), (CLIENT, mesh.config())):
        process, build = start_blocked(mesh, ours, client='ci', **team)
        for other in guest, colleague:
            assert builds(mesh, config=other) == []
            for command in ('builds', 'logs', 'cancel'):
                run = mesh.weft('mesh', command, build, mesh=other)
                assert run.code == 1 and not run.output and 'that this client may see' in run.errors, run
        assert 'before-2' in mesh.weft('mesh', 'logs', build, mesh=config).output and process.poll() is None
        row = json.loads(mesh.weft('mesh', 'cancel', build, '--json', mesh=config).output)
        assert (row['outcome'], row['owner'], row['cancelledBy']) == ('cancelled', 'ci', name), row
        run = finish(process)
        assert run.code == 1 and f'cancelled by {name}' in run.errors, run
        wait_until(lambda: not mesh.stages(), 'the step has ended')


@slow
def test_records_explain_stages_and_feed_the_metrics(world):
    mesh = Mesh(world, 'ab', metrics=OPEN)
    ours, flags = project(world, BLOCKING), mesh.flags(work=NEVER)
    process, build = start_blocked(mesh, ours)
    follower = follow(mesh, build)
    wait_until(lambda: sleepers(mesh, BLOCKED), 'the step waits')
    release(mesh, BLOCKED)
    assert f'Mesh build {build}' in finish(process).output
    log = finish(follower)
    assert log.output.endswith('app/RUN3  after-4\n') and f'{build}: succeeded' in log.errors, log
    record = builds(mesh, build)
    assert (record['project'], record['commit']) == ('shop', ours.git('rev-parse', 'HEAD').strip()), record
    copy, _, step, whole = record['stages']
    assert copy['bytes'] > len(busybox()) and copy['missReason'] == 'no cache has a result for its inputs', copy
    assert 'app/RUN3' in mesh[step['node']].titles() and step['runMilliseconds'] > 0, step
    assert (step['missReason'], whole['state']) == ('app/RUN2 was rebuilt', 'published'), record
    assert len(mesh.build(ours, mesh=flags).output.splitlines()) == 2
    mesh.build(ours, mesh=mesh.flags(record=False))
    ours.write({'Dockerfile': SHELL + 'RUN echo broke-$((6*7)); false\n'})
    ours.commit()
    run = world.fails(ours, 'build', *flags)
    assert re.search(r'│ app/RUN3  broke-42\n.*\n└ Building stage app/RUN3 on [ab] .* FAILED', run.errors), run
    rows = builds(mesh)
    assert [(row['outcome'], row['cached']) for row in rows] == [('failed', 2), ('succeeded', 1), ('succeeded', 0)], rows
    assert builds(mesh, rows[0]['id'])['stages'][-1]['missReason'].startswith(f'changed since {record["commit"][:8]}: ')
    assert builds(mesh, '--limit=1') == rows[:1] and builds(mesh, '--project=other') == []
    assert 'has no stage "RUN9"' in mesh.weft('mesh', 'logs', build, 'RUN9').errors
    pages = [numbers(mesh, name) for name in 'ab']
    expected = {'builds_total{outcome="succeeded"}': 2, 'builds_total{outcome="failed"}': 1, 'builds_running': 0,
                'cache_hits_total{source="repo"}': 1, 'cache_hits_total{source="step"}': 2, 'cache_misses_total': 3}
    assert {key: sum(page['weft_' + key] for page in pages) for key in expected} == expected, pages
    assert sum(page['weft_queue_wait_seconds_count'] for page in pages) >= 4
    assert 1 << 20 < pages[0]['weft_resident_memory_bytes'] < 1 << 30
    subprocess.run([need('promtool'), 'check', 'metrics'], input=fetched(mesh, 'a', '/metrics')[1], text=True, check=True)


def test_secrets_and_control_characters_stay_out_and_a_broken_record_fails_no_build(world):
    mesh = Mesh(world, 'a')
    steps = ('RUN --mount=type=secret,id=token tee /copy < /run/secrets/token\n'
             'RUN cat /copy; echo " https://ci:swordfish@git.example"; printf "a\\033]0;title\\007\\302\\2332Jb\\n" # \x1b[2J\n')
    ours = project(world, steps, secrets=[{'id': 'token', 'env': 'TOKEN'}])
    options = {'mesh': mesh.flags(work=NEVER), 'env': {'TOKEN': 'hunter22'}}
    directory = pathlib.Path(mesh['a'].store, 'builds')
    directory.touch()
    assert 'is incomplete' in mesh.build(ours, '--loose-giterminism', **options).errors
    directory.unlink()
    mesh.build(ours, '--loose-giterminism', '--no-cache', **options)
    stored = b''.join(file.read_bytes() for file in directory.iterdir())
    assert b'*** https://***@git.example' in stored and b'hunter22' not in stored and b'swordfish' not in stored
    build = builds(mesh)[0]['id']
    text = ''.join(mesh.weft('mesh', command, build, *form).all for command in ('builds', 'logs') for form in ([], ['--json']))
    assert 'app/RUN4  ab\n' in text and not re.search(r'[\x00-\x09\x0b-\x1f\x7f-\x9f]|\\u00', text), repr(text)


def test_progress_of_a_step_on_a_node_shows_without_a_terminal(world):
    mesh = Mesh(world, 'a')
    ours = project(world, f"RUN printf '%d done\\r' 1 2; timeout 60 sleep {BLOCKED}; echo finished\n")
    process = mesh.start_build(ours, mesh=mesh.flags(work=NEVER))
    assert 'app/RUN3  2 done\n' in process.stdout
    process.terminate()
    finish(process)


def test_alert_rules_pass_promtool_and_use_existing_metrics(world):
    for words in (['check', 'rules', RULES], ['test', 'rules', TESTS / 'alerts.yaml']):
        done = subprocess.run([need('promtool'), *words], capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
    reference = (MANUAL / 'Metrics.md').read_text()
    used = {name.removesuffix('_bucket') for name in re.findall(r'weft_\w+', RULES.read_text())}
    assert used - set(re.findall(r'^\| `(weft_\w+)` \|', reference, re.MULTILINE)) == set()
