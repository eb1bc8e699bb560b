"""A release's store is migrated once, also if that is killed or begun by many; a newer store is refused and left alone."""
import fcntl
import json
import shutil
import signal
import subprocess
from pathlib import Path

from support import released_world as released
from support.released_inputs import Download
from support.released_world import Release, assert_mounts_are_kept, pushed
from tiers import quick
from world import finish, image, need, werf

OPEN = ['host', 'cleanup', '--dry-run']
RENAMES = 'rename,renameat,renameat2'


def opener(world, *prefix):
    return subprocess.Popen(
        [*prefix, world.program, *OPEN, f'--backend-storage-path={world.store}'], stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=world.environment())


def version(world):
    path = Path(world.store, 'store-version')
    return path.read_text() if path.exists() else None


def state(directory):
    """Any write, creation or deletion below the directory changes this."""
    return {path: path.lstat().st_ctime_ns for path in [Path(directory), *Path(directory).rglob('*')]}


def killed_migrations(world, commit, archive, name):
    """Yields the fixture's project after each kill. A migration is killed at its renames: at each that moves a layer,
    at the last, and at two more. It is also killed while it removes the records that it has moved into the index."""
    def traced(*flags):
        for directory in (world.store, world.path(name)):
            shutil.rmtree(directory, ignore_errors=True)
        project = Release(commit).project(world, archive, name)
        return project, finish(opener(world, need('strace'), '-f', '-o', world.path('trace'), f'--trace={RENAMES}', *flags))

    traced(f'--inject={RENAMES}:signal=KILL:when=1')
    step = max(Path(world.store, 'steps').iterdir(), key=lambda path: path.stat().st_mtime)
    _, run = traced()
    assert run.code == 0 and version(world) == '2\n', run
    # strace counts each system call by itself.
    calls = [line.split(None, 1)[1] for line in Path(world.path('trace')).read_text().splitlines() if '(' in line]
    calls = calls[:1 + next(index for index, call in enumerate(calls) if 'store-version' in call)]
    moves = [index for index, call in enumerate(calls) if '/layers/' in call and '/exact"' not in call and '/layer"' not in call]
    for index in sorted({*moves, len(calls) - 1, *world.random.sample(range(len(calls)), 2)}):
        function = calls[index].partition('(')[0]
        count = sum(call.startswith(function + '(') for call in calls[:index + 1])
        project, run = traced(f'--inject={function}:signal=KILL:when={count}')
        assert run.code == -signal.SIGKILL and version(world) is None, f'{calls[index]}: {run}'
        yield project
        assert version(world) == '2\n' and not list(Path(world.store).glob('layers/*/delta')), calls[index]
    project, run = traced('--trace=unlink,unlinkat',
                          '--inject=unlink,unlinkat:signal=KILL:when=1', f'--trace-path={step}')
    assert run.code == -signal.SIGKILL and version(world) is None, run
    yield project
    assert not Path(world.store, 'steps').exists()


def test_a_killed_migration_of_delta_layers_is_resumed(world):
    Download(world)
    registry, recorded = world.registry(), Release('fc9609ff').expected('changed files')
    for context in killed_migrations(world, 'fc9609ff', 'changed-files.tar.gz', 'service'):
        assert (found := pushed(world, context, registry)) == recorded, found


def test_a_killed_migration_keeps_the_steps_and_cache_mounts_of_docker_builds(world):
    registry = world.registry()
    for commit in ('917a0f25', 'fc9609ff'):
        recorded = Release(commit).expected('docker')
        for context in killed_migrations(world, commit, 'docker.tar.gz', 'service'):
            assert_mounts_are_kept(world, context, registry, recorded)


def assert_images_are_hits(world, project, commit):
    rows = world.build(project).report['Images']
    found = {name: (row['Rebuilt'], row['DockerImageID']) for name, row in rows.items()}
    expected = {name: (False, row['ids']['DockerImageID']) for name, row in Release(commit).expected('images').items()}
    assert found == expected, found


def test_a_killed_migration_keeps_the_stages_of_the_first_release(world):
    for project in killed_migrations(world, '0ea29c2', 'store.tar.gz', 'shop'):
        assert_images_are_hits(world, project, '0ea29c2')


@quick
def test_one_of_many_processes_migrates(world):
    context = Release('fc9609ff').project(world, 'changed-files.tar.gz', 'service')
    Download(world)
    runs = [finish(process) for process in [opener(world) for _ in range(6)]]
    # Cleanups refuse to run at once, but only after they have opened the store.
    assert all(run.code == 0 or 'another cleanup' in run.errors for run in runs), runs
    assert sum(run.errors.count('migrating the store') for run in runs) == 1, runs
    assert (found := pushed(world, context, world.registry())) == Release('fc9609ff').expected('changed files'), found


@quick
def test_a_store_is_not_migrated_under_an_older_process(world):
    project, area = Release('0ea29c2').project(world), Path(world.store, 'run/123-older')
    area.mkdir()
    # All releases hold their work areas like this.
    with open(area / 'lock', 'w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        before = state(f'{world.store}/steps')
        world.fails(project, 'build', says=['an older weft is using it', str(area), 'stop that process'])
        assert version(world) is None and state(f'{world.store}/steps') == before
    assert_images_are_hits(world, project, '0ea29c2')
    assert version(world) == '2\n' and not area.exists()


@quick
def test_every_command_refuses_a_newer_store_and_leaves_it_alone(world):
    project = world.project({'Dockerfile': 'FROM scratch\nCOPY word /\n', 'word': 'one', 'werf.yaml': werf(image('app'))})
    world.build(project)
    project.write({'word': 'two'})
    project.commit()
    config = Path(world.path('node.yaml'))
    config.write_text(json.dumps({'name': 'a', 'store': world.store, 'registry': {'listen': '127.0.0.1:5080'}}))
    store, node = f'--backend-storage-path={world.store}', ['node', f'--config={config}']
    commands = [
        ['build', store], ['export', 'app', f'--output=oci:{world.path("layout")}', store], ['run', 'app', store],
        ['explain', 'plan', store], ['docker', 'build', store, '.'],
        ['docker', 'serve', f'--listen=unix://{world.path("socket")}', store], ['host', 'cleanup', '--budget=0B', store],
        ['doctor', store], node, [*node, '--check'], [*node, '--reap']]
    for text, reason, cure in (('3\n', 'has version 3', 'upgrade weft'), ('', 'holds no version number', 'restore that file')):
        Path(world.store, 'store-version').write_text(text)
        before = state(world.store)
        for words in commands:
            run = released.attempt(world, *words, cwd=project.folder)
            assert run.code == 1 and all(part in run.all for part in (world.store, reason, cure)), f'{words}: {run}'
            assert state(world.store) == before, f'{words} changed the store'
