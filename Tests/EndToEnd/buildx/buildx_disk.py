"""The disk of `weft docker serve`: eviction, the budget, a full disk, and `weft host cleanup` beside the server."""
import concurrent.futures
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import tarfile
import threading
from pathlib import Path

from full_disk import disk
from mesh_world import CLIENT, Mesh, within
from services import wait_until
from support import git_servers
from support.blocked_buildx import BLOCKING, sleepers, start_blocked
from support.buildx_mesh_world import on_nodes
from support.buildx_world import Buildx, Server, last_error, served
from support.docker_world import NEVER, SERIALS, STAMP
from tiers import slow, very_long
from world import RUN_SECONDS_MAX, need

MIB = 1 << 20
DATA_BYTES = 2 * MIB
# Five images, each as a context, files and a blob, and the files of the base.
DISK_MIB = 5 * 3 * DATA_BYTES // MIB + 2
COPY = 'COPY data /\n' + STAMP
OUTPUTS = 'registry', 'oci', 'local'
RETRY = 'starting over'


def on_small_disk(world, *flags, mesh=None):
    store = disk(world, world.path(f'disk-{next(SERIALS)}'), DISK_MIB) + '/store'
    if mesh:
        flags = *mesh.flags(work=NEVER), '--require-mesh', '--insecure-registry', *flags
    server = Server(world, *flags, store=store)
    return server, Buildx(world, server.create, mesh and mesh.registry())


def build_new(buildx, output='registry', size=DATA_BYTES):
    """Builds an image from bytes that no other context has, and checks the output."""
    data = os.urandom(size)
    directory = buildx.directory(COPY, {'data': data})
    name, out = buildx.name(directory.name), directory.path('out')
    fields = {'registry': f'name={name}', 'oci': f'name={name},dest={out}.tar', 'local': f'dest={out}'}[output]
    run = buildx.build(directory, '--provenance=false', '-o', f'type={output},{fields}')
    if output == 'oci':
        with tarfile.open(f'{out}.tar') as archive:
            archive.extractall(out)
        [found] = (image['/data'].data for image in buildx.reader.from_layout(out).values())
    else:
        found = Path(out, 'data').read_bytes() if output == 'local' else buildx.read(directory.name)['/data'].data
    assert found == data, run
    shutil.rmtree(directory.folder)
    return run


def check_builds_pass(world, count, mesh=None):
    server, buildx = on_small_disk(world, mesh=mesh)
    # docker-registry fails requests for a blob while a client pushes it again, so one build pushes the base first.
    runs = [build_new(buildx)]
    with concurrent.futures.ThreadPoolExecutor(3 if mesh else 1) as pool:
        runs += pool.map(lambda number: build_new(buildx, OUTPUTS[number % len(OUTPUTS)]), range(1, count))
    assert sum(RETRY in run.errors for run in runs) <= count // 4, 'the disk fills up before the server evicts'
    assert_all_is_freed(world, server)


def cleanup(world, server, *flags):
    """The report; None if the server was evicting."""
    done = subprocess.run([world.program, 'host', 'cleanup', '--budget=0B', '--json', *flags,
                           f'--backend-storage-path={server.store}'],
                          env=world.environment(), capture_output=True, text=True, timeout=RUN_SECONDS_MAX)
    if 'another cleanup' in done.stderr:
        return None
    assert done.returncode == 0 and not json.loads(done.stdout)['failures'], done
    return json.loads(done.stdout)


def file_sizes(server):
    sizes = {}
    for directory, _, names in os.walk(server.store):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                sizes[f'{directory}/{name}'] = os.lstat(f'{directory}/{name}').st_size
    return sizes


def assert_all_is_freed(world, server, *kinds):
    # A context is released with the client's session, whose end the server sees after the client has exited.
    wait_until(lambda: (plan := cleanup(world, server, '--dry-run')) and not plan['kept'].get('pinned'), 'nothing is pinned')
    report = wait_until(lambda: cleanup(world, server), 'a cleanup runs')
    assert not any(report['kept'].values()) and report['freed'].keys() >= set(kinds), report
    assert not (large := [path for path, size in file_sizes(server).items() if size > MIB // 2]), large


@contextlib.contextmanager
def cleanup_loop(world, server):
    """Gives the growing list of reports."""
    reports, stop = [], threading.Event()

    def repeat():
        while not stop.is_set():
            reports.extend(filter(None, [cleanup(world, server)]))

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        loop = pool.submit(repeat)
        try:
            yield reports
        finally:
            stop.set()
            loop.result()


def release_after_cleanup(world, client, reports):
    """Keeps the client's step blocked for a whole cleanup."""
    [sleeper] = wait_until(lambda: client.still(sleepers(world)), 'the step runs', RUN_SECONDS_MAX)
    before = len(reports)
    wait_until(lambda: len(reports) > before + 1, 'a cleanup runs')
    assert reports[-1]['kept']['pinned'] >= DATA_BYTES, reports[-1]
    os.kill(sleeper, signal.SIGKILL)
    run = client.finish()
    assert run.code == 0 and RETRY not in run.errors, run


def new_repository(buildx, backend):
    """The URL of a context, and the bytes of its file `data`."""
    files = {'Dockerfile': buildx.dockerfile(COPY), 'data': os.urandom(DATA_BYTES)}
    return backend.url(git_servers.repository(buildx.world, f'source-{next(SERIALS)}.git', files)), files['data']


@slow
def test_builds_write_three_times_the_disk(world):
    check_builds_pass(world, 16)


@slow
def test_callers_of_a_mesh_write_three_times_the_disk(world):
    check_builds_pass(world, 18, Mesh(world, 'a'))


@very_long
def test_200_builds_on_a_disk_for_five_images(world):
    check_builds_pass(world, 200)


@very_long
def test_200_builds_of_a_mesh_on_a_disk_for_five_images(world):
    check_builds_pass(world, 200, Mesh(world, 'ab'))


def check_cleanup_after_builds(world, server, buildx, backend, *kinds):
    (url, cloned), sent = new_repository(buildx, backend), os.urandom(DATA_BYTES)
    directory = buildx.directory(f'ADD {url} /git\n{COPY}', {'data': sent})
    for context, files in [('.', {'/data': sent, '/git/data': cloned})] * 2 + [(url, {'/data': cloned})]:
        image = buildx.image(directory, context=context)
        assert all(image[path].data == data for path, data in files.items()), context
        assert_all_is_freed(world, server, *kinds, 'clone')


@slow
def test_cleanup_frees_what_an_ended_build_used(world):
    check_cleanup_after_builds(world, *served(world), git_servers.Backend(world), 'layer', 'blob')


@slow
def test_cleanup_frees_the_clones_of_a_caller_over_tcp(world):
    mesh, certificate, key = Mesh(world, 'a'), world.path('server.pem'), world.path('server.key')
    subprocess.run([need('openssl'), 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj',
                    '/CN=builder', '-addext', 'subjectAltName=IP:127.0.0.1', '-out', certificate, '-keyout', key],
                   check=True, capture_output=True)
    backend, own = within(mesh.space(CLIENT), lambda: git_servers.Backend(world)), f'{mesh.tls}/clients/{CLIENT}/{CLIENT}'
    server = on_nodes(world, mesh, f'--tls-cert={certificate}', f'--tls-key={key}', f'--allow-fetch={backend.host}',
                      listen='tcp://127.0.0.1:0')
    create = server.create.replace('CA_FILE,cert=CERTIFICATE_FILE,key=KEY_FILE', f'{certificate},cert={own}.pem,key={own}.key')
    check_cleanup_after_builds(world, server, Buildx(world, create, mesh.registry()), backend)
    assert list(Path(server.store).glob('callers/*/weft/remotes'))


def test_cleanup_takes_nothing_from_a_running_build(world):
    (server, buildx), sent = served(world), os.urandom(DATA_BYTES)
    url, cloned = new_repository(buildx, git_servers.Backend(world))
    directory = buildx.directory(COPY, {'data': sent})
    stamp = buildx.image(directory)['/stamp']
    directory.write({'Dockerfile': buildx.dockerfile(f'{COPY}{BLOCKING.strip()}; true\nCOPY data /late\nADD {url} /git\n')})
    build = start_blocked(buildx, directory, '--push', '-t', buildx.name('kept'))
    with cleanup_loop(world, server) as reports:
        release_after_cleanup(world, build, reports)
    image = buildx.read('kept')
    assert image['/stamp'] == stamp and [image[path].data for path in ('/data', '/late', '/git/data')] == [sent, sent, cloned]


def check_cleanup_during_bakes(world, server, buildx):
    directory = buildx.bake_directory({
        'base': (COPY, None), 'middle': ('FROM parent\nCOPY data /middle\n', 'base'),
        'side': ('FROM BASE\nCOPY --from=parent /stamp /data /\n', 'base'),
        'app': (f'FROM parent\n{BLOCKING.strip()}; true\nCOPY data /app\n', 'middle')})
    with cleanup_loop(world, server) as reports:
        for targets in ['base', 'middle', 'side', 'app'], ['side', 'app']:
            data = os.urandom(DATA_BYTES)
            directory.write({'data': data})
            release_after_cleanup(world, buildx.start(directory, 'bake', '--push', *targets), reports)
            assert len({buildx.read(name)['/stamp'] for name in targets}) == 1
            assert {buildx.read('app')[path].data for path in ('/data', '/middle', '/app')} == {data}
        for output in OUTPUTS:
            build_new(buildx, output)
    assert_all_is_freed(world, server)


@slow
def test_cleanup_takes_nothing_from_linked_targets(world):
    check_cleanup_during_bakes(world, *served(world))


@slow
def test_cleanup_takes_nothing_from_linked_targets_on_a_mesh(world):
    mesh = Mesh(world, 'a')
    server = on_nodes(world, mesh)
    check_cleanup_during_bakes(world, server, Buildx(world, server.create, mesh.registry()))


@slow
def test_failed_and_cancelled_builds_leave_nothing(world):
    server, buildx = served(world)
    steps = f'ADD {new_repository(buildx, git_servers.Backend(world))[0]} /git\n{COPY}'
    files = {'data': os.urandom(DATA_BYTES)}
    build_new(buildx)
    assert_all_is_freed(world, server)
    idle = set(Path(server.store).glob('run/*/*'))
    buildx.fails(buildx.directory(steps + 'RUN false\n', files), says=['Dockerfile:5'])
    assert_all_is_freed(world, server, 'layer', 'clone')
    for number in signal.SIGINT, signal.SIGKILL:
        build = start_blocked(buildx, buildx.directory(steps + BLOCKING, files))
        build.signal(number)
        build.finish()
        assert_all_is_freed(world, server)
    assert not (left := set(Path(server.store).glob('run/*/*')) - idle), left


@slow
def test_the_budget_counts_contexts_and_clones_and_spares_recent_steps(world):
    budget = 28 * MIB
    # The server notices growth by the free space, which other tests would change on a shared disk.
    server = Server(world, f'--store-budget={budget}B', store=disk(world, world.path('disk'), 256) + '/store')
    buildx, backend = Buildx(world, server.create), git_servers.Backend(world)
    used, unused = (buildx.directory(COPY, {'data': os.urandom(DATA_BYTES)}) for _ in range(2))
    stamps = [buildx.image(directory)['/stamp'] for directory in (used, unused)]
    for number in range(12):
        if number < 6:
            build_new(buildx)
        else:
            buildx.image(used, context=new_repository(buildx, backend)[0])
        wait_until(lambda: sum(file_sizes(server).values()) < budget + MIB // 2, 'the store is within its budget')
        assert buildx.image(used)['/stamp'] == stamps[0], f'evicted after build {number}'
    assert buildx.image(unused)['/stamp'] != stamps[1]


@slow
def test_the_reserve_stays_free(world):
    server, buildx = on_small_disk(world, '--store-reserve=18MiB')
    for _ in range(4):
        build_new(buildx)
        wait_until(lambda: shutil.disk_usage(server.store).free >= 18 * MIB, 'the reserve is free')


def needing(buildx, kind, size):
    """A directory whose build takes `size` bytes of the server's disk."""
    if kind == 'step':
        return buildx.directory(f'RUN head -c {size} /dev/zero > /big && rm /big\n{STAMP}')
    if kind == 'layer':
        return buildx.directory(f'RUN head -c {size // 2} /dev/urandom > /big\n{STAMP}')
    if kind == 'context':
        # The server has the file as it was sent, as a content of the listed layer, and in the mirror that the RUN sees.
        return buildx.directory(COPY, {'data': bytes(size // 3)})
    source = git_servers.repository(buildx.world, f'source-{next(SERIALS)}.git', {'big': os.urandom(size), 'small/file': ''})
    return buildx.directory(f'ADD {git_servers.Daemon(buildx.world).url(source)}#main:small /git\n{STAMP}')


def check_large_builds(world, kind):
    (server, buildx), size = on_small_disk(world), 22 * MIB
    wait_until(lambda: build_new(buildx) and shutil.disk_usage(server.store).free < size - DATA_BYTES, 'the cache grows')
    assert '/stamp' in buildx.image(needing(buildx, kind, size))
    # The first context fills the disk when it is copied, the second when it is received.
    for size in 40 * MIB, *[120 * MIB] * (kind == 'context'):
        run, image = buildx.attempt(needing(buildx, kind, size))
        build_new(buildx)
        assert not image and re.search('(?i)no space|disk.* full', last_error(run.errors)), run
    assert_all_is_freed(world, server)


@slow
def test_a_large_step_fails_only_if_it_can_never_fit(world):
    check_large_builds(world, 'step')


@slow
def test_a_large_layer_fails_only_if_it_can_never_fit(world):
    check_large_builds(world, 'layer')


@slow
def test_a_large_context_fails_only_if_it_can_never_fit(world):
    check_large_builds(world, 'context')


@slow
def test_a_large_clone_fails_only_if_it_can_never_fit(world):
    check_large_builds(world, 'clone')
