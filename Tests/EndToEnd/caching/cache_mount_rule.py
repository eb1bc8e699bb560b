"""A step finds in a cache mount what the steps that it depends on wrote there, on one host and on a mesh."""
import concurrent.futures
import glob
import json
import os
import re
import shutil
import subprocess
import tarfile
import threading
from io import BytesIO

from images import HandMade, shell_layer
from mesh_world import Mesh
from services import wait_until
from support.cache_mount_world import (
    COPY_OUT,
    RERUN,
    RESTORE,
    RUN,
    build,
    commit_and_build,
    evict,
    only,
    states,
    werf_project,
)
from support.docker_world import Builder, WebServer, build_at_once, contents, on_nodes
from support.stapel_world import served
from tiers import long, quick, slow
from world import Skipped, busybox

# The writer's layer is empty, so the reader has the same layers below it at every commit.
COMPILE = f'{RUN} --mount=source=source,target=/source cp /source /kept/program\n'


def failed_fetches(mesh):
    return [line for node in mesh.nodes.values() for line in re.findall('cache mount fetch failed.*', node.log)]


@quick
def test_a_reader_runs_again_after_a_writer_that_leaves_no_layer(world):
    builder = Builder(world)
    directory = builder.directory(COMPILE + COPY_OUT)
    for text, wanted in ('one', ['empty', 'warm']), ('two', ['warm', 'warm']):
        directory.write({'source': text})
        run, found = build(builder, directory)
        assert (found['/program'].data.decode(), states(run)) == (text, wanted), run


def test_writers_whose_files_are_lost_run_again_first(world):
    """The reader would succeed without the files, and another project has filled the mount anew."""
    builder = Builder(world)
    directory = builder.directory(f'{RESTORE}{RUN} cp -r /kept /found\n', {'lock': 'ours', 'source': '1'})
    build(builder, directory)
    evict(world.store)
    build(builder, builder.directory(RESTORE, {'lock': 'foreign', 'source': ''}))
    for source, is_lost in ('2', True), ('3', False):
        directory.write({'source': source})
        run, found = build(builder, directory)
        assert contents(found, '/found') == {'program': b'ours'} and (RERUN in run.errors) == is_lost, run
        assert states(run) == ['warm'] * (2 if is_lost else 1), run

    # A step that fails by itself runs once.
    for is_lost in True, False:
        if is_lost:
            evict(world.store)
        directory.write({'Dockerfile': builder.dockerfile(f'{RESTORE}{RUN} exit 3\n')})
        run = builder.fails(directory, says=['exit code 3'])
        assert (run.errors.count(RERUN) > 0, len(states(run))) == (is_lost, 2 if is_lost else 1), run


def test_jobs_at_once_share_the_run_of_a_writer_whose_files_are_lost(world):
    mesh = Mesh(world, 'a')
    builder = on_nodes(world, mesh, mesh.registry())
    steps = f'{RUN} sleep 2 && cat /proc/sys/kernel/random/uuid > /kept/program\nCOPY source /\n{COPY_OUT}'
    _, first = build(builder, builder.directory(steps, {'source': ''}))
    evict(mesh['a'].store)
    built = build_at_once([(builder.with_empty_store(), builder.directory(steps, {'source': source})) for source in '123'])
    programs = {found['/program'].data for _, found in built}
    assert len(programs) == 1 and first['/program'].data not in programs, [run for run, _ in built]
    builds = json.loads(mesh.weft('mesh', 'builds', '--json').output)
    records = [mesh.weft('mesh', 'builds', each['id']).output for each in builds]
    assert any('miss: a later step needs its lost files' in record for record in records), records


def test_a_failed_step_leaves_nothing_unless_the_build_asks(world):
    builder = Builder(world)
    directory = builder.directory(f'ARG NAME\n{RUN} touch /kept/$NAME && cp -r /kept /found && [ $NAME = good ]\n')
    builder.fails(directory, '--build-arg=NAME=dropped', says=['exit code 1'])
    builder.fails(directory, '--build-arg=NAME=kept', '--build-arg=WEFT_KEEP_FAILED_WRITES=true', says=['exit code 1'])
    builder.fails(directory, '--build-arg=WEFT_KEEP_FAILED_WRITES=maybe', says=['Dockerfile:3', 'write true or false'])
    assert set(contents(build(builder, directory, '--build-arg=NAME=good')[1], '/found')) == {'kept', 'good'}


def test_the_files_of_steps_that_overlap_are_merged(world):
    """Each waits until all have mounted the cache, and all rewrite one directory."""
    builder, barrier = Builder(world), threading.Barrier(3)
    server = WebServer(world, {'page': lambda: barrier.wait(60) and b'' or b''})
    steps = (f'COPY name /\n{RUN} --network=host busybox wget -qO- {server.url}/page && cd /kept && n=$(cat /name)'
             ' && mkdir db && cp /name $n && cp /name db/main && cp /name db/journal\n')
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        list(pool.map(lambda name: builder.build(builder.directory(steps, {'name': name}), '--allow=network.host'), 'abc'))
    run, found = build(builder, builder.directory(f'{RUN} cp -r /kept /found\n'))
    files = contents(found, '/found')
    assert set(files) == {'a', 'b', 'c', 'db', 'db/main', 'db/journal'} and files['db/main'] == files['db/journal'], run
    assert 'merged with 2 overlapping runs' in run.all, run


def test_clients_at_once_get_their_own_programs(world):
    """Five projects share one cache on two nodes with one slot each. The last has two independent writers."""
    mesh = Mesh(world, 'ab', capacity={'slots': 1, 'memory': '1GiB', 'reserve': '1MiB'})
    builder = on_nodes(world, mesh, mesh.registry())
    steps = [(COMPILE + COPY_OUT).replace('/kept/program', f'/kept/{number}') for number in range(4)]
    steps.append(f'FROM BASE AS side\n{COMPILE.replace("program", "side")}FROM BASE\n{COMPILE}COPY --from=side /bin/sh /\n'
                 f'{RUN} cmp /kept/side /kept/program && cp /kept/side /program\n')
    directories = [builder.directory(each) for each in steps]
    for commit in range(2):
        sources = [f'project {number} commit {commit}' for number in range(len(steps))]
        for directory, source in zip(directories, sources, strict=True):
            directory.write({'source': source})
        built = build_at_once([(builder.with_empty_store(), directory) for directory in directories])
        assert [found['/program'].data.decode() for _, found in built] == sources
        assert not [run for run, _ in built if RERUN in run.all]


def python_layer():
    """Debian's Python, with the pip of python3-venv as /pip.whl."""
    wheels = glob.glob('/usr/share/python-wheels/pip-*.whl')
    if not wheels:
        raise Skipped('python3-venv is not installed')
    program = os.path.realpath('/usr/bin/python3')
    library = f'/usr/lib/{os.path.basename(program)}'
    linked = subprocess.run(['ldd', program, *glob.glob(f'{library}/lib-dynload/_*.so')], capture_output=True, text=True)
    unwanted = re.compile(r'/(test|__pycache__|config-[^/]*|ensurepip|lib2to3|pydoc_data|EXTERNALLY-MANAGED)$')
    data = BytesIO()
    with tarfile.open(fileobj=data, mode='w', dereference=True) as archive:
        for path in sorted({*re.findall(r'\s(/\S+) \(0x', linked.stdout), library}):
            archive.add(path, filter=lambda member: None if unwanted.search(member.name) else member)
        archive.add(program, 'usr/bin/python3')
        archive.add(wheels[0], 'pip.whl')
    return data.getvalue()


@slow
def test_pip_installs_offline_after_the_writers_node_is_drained(world):
    mesh = Mesh(world, 'ab')
    builder = on_nodes(world, mesh, mesh.registry())
    base = HandMade([shell_layer(busybox()), python_layer()]).push(builder.registry, 'python', '1')
    wheel, = glob.glob('/usr/share/python-wheels/setuptools-*.whl')
    pip = '/usr/bin/python3 /pip.whl/pip --disable-pip-version-check'
    directory = builder.directory(
        f'FROM {base}\n{RUN} --mount=source=index,target=/index {pip} download --no-index -f /index -d /kept setuptools'
        ' && cd /kept && ln *.whl hard && ln -s hard soft && chown 7:8 hard && chmod 2750 . && touch -d @1000 hard\n'
        f'COPY source /\n{RUN} --network=none {pip} install --no-index --no-compile -f /kept -t /site setuptools'
        " && cd /kept && stat -c '%N %u:%g %a %h %Y' hard soft > /facts && stat -c %a . >> /facts\n"
        'FROM scratch\nCOPY --from=0 /facts /site/setuptools/__init__.py /\n',
        {'source': '1', 'index/.keep': ''})
    shutil.copy(wheel, directory.path('index'))
    only(mesh, 'a')
    _, first = build(builder, directory)
    only(mesh, 'b')
    directory.write({'source': '2'})
    run, second = build(builder, directory)
    # The handover and the step race for the same snapshot.
    assert states(run) in (['moved'], ['warm']) and 'cache mount received' in mesh['b'].log and RERUN not in run.errors, run
    assert b'def setup(' in second['/__init__.py'].data and second['/facts'] == first['/facts']
    assert first['/facts'].data.startswith(b'hard 7:8 644 2 1000\n'), first['/facts']
    newest = json.loads(mesh.weft('mesh', 'builds', '--json').output)[0]['id']
    assert f'cache mount /kept: {states(run)[0]}' in mesh.weft('mesh', 'logs', newest).output


@long
def test_werf_images_get_no_older_copy_after_a_node_is_killed(world):
    mesh = Mesh(world, 'ab')
    registry, base, repo = served(mesh)
    project = werf_project(world, base)

    def commit(lock, source):
        return commit_and_build(world, mesh, project, registry, repo, lock, source)

    only(mesh, 'a')
    commit('old', '1')
    only(mesh, 'b')
    run = commit('old', '2')
    assert len(states(run)) == 4 and 'empty' not in states(run), run
    commit('new', '3')
    mesh['b'].kill()
    only(mesh, 'a')
    run = commit('new', '4')
    # The writer of the unstaged image was cached on the killed node only, so it runs again anyway.
    assert set(re.findall(r'WARNING: (\w+)/\S+ cannot start', run.errors)) == {'staged', 'derived', 'stapel'}, run.errors
    assert states(run := commit('new', '5')) == ['warm'] * 4, run


@long
def test_steps_that_build_on_one_writer_spread(world):
    """The writer's node has one slot, and is busy from the moment that the writer ends."""
    mesh = Mesh(world, capacity={'slots': 1, 'memory': '1GiB', 'reserve': '1MiB'})
    builder = on_nodes(world, mesh, mesh.registry())
    branches = ''.join(f'FROM common AS s{number}\n{RUN} sleep 10 && cp /kept/program /{number}\n' for number in range(3))
    copies = ''.join(f'COPY --from=s{number} /{number} /out/\n' for number in range(3))
    directory = builder.directory(f'FROM BASE AS common\n{COMPILE}{branches}FROM scratch\n{copies}', {'source': 'made'})
    run, found = build(builder, directory)
    assert contents(found, '/out') == dict.fromkeys('012', b'made')
    assert sorted(states(run)) == ['empty', 'moved', 'moved', 'warm'] and 'STOPPED' not in run.all, (
        f'{run}\n{failed_fetches(mesh)}')


@slow
def test_a_snapshot_moves_while_a_step_runs_on_it(world):
    """One client's step has the only slot of the writer's node until the other client's build has ended."""
    mesh = Mesh(world, 'ab', capacity={'slots': 1, 'memory': '1GiB', 'reserve': '1MiB'})
    builder = on_nodes(world, mesh, mesh.registry())
    files = {'lock': 'ours', 'source': ''}
    holding = builder.directory(f'{RESTORE}{RUN} echo > /kept/held && while [ -s /kept/held ]; do sleep 0.1; done\n', files)
    reading = builder.directory(RESTORE + COPY_OUT, files)

    def markers():
        return [path for node in mesh.nodes.values() for path in glob.glob(f'{node.store}/caches/*/*/held')]

    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        holder = pool.submit(builder.with_empty_store().build, holding)
        wait_until(markers, 'a step uses the mount')
        try:
            run, found = build(builder, reading)
        finally:
            os.truncate(*markers(), 0)
        holder.result()
    assert found['/program'].data == b'ours' and states(run) == ['moved'] and not failed_fetches(mesh), run


@long
def test_no_cache_empties_a_mount_on_every_node(world):
    mesh = Mesh(world, 'ab')
    builder = on_nodes(world, mesh, mesh.registry())
    directory = builder.directory(f'FROM BASE AS main\nARG NAME\n{RUN} touch /kept/$NAME\n{RUN} cp -r /kept /found\n')

    def found(name, *flags):
        return set(contents(build(builder, directory, f'--build-arg=NAME={name}', *flags)[1], '/found'))

    only(mesh, 'a')
    assert found('broken') == {'broken'}
    only(mesh, 'b')
    assert found('apart', '--build-arg=BUILDKIT_CACHE_MOUNT_NS=team') == {'apart'}
    assert found('fresh', '--no-cache') == {'fresh'}
    assert found('kept') == {'fresh', 'kept'}
    assert found('filtered', '--no-cache-filter=main') == {'filtered'}
    mesh['b'].kill()
    only(mesh, 'a')
    assert found('later') == {'later'}
