"""A step that skips its change to a writer's file, because of a stamp from an earlier run, still gives a clean build's image."""
import concurrent.futures
import threading

from mesh_world import Mesh
from support.cache_mount_world import RERUN, RUN, SERIALS, build, only
from support.docker_world import Builder, WebServer, contents, on_nodes
from support.remote_cache_world import RegistryCache, ran
from tiers import quick, slow

AGAIN = 'running the step again'
WRITE = f'{RUN} echo ran-writer && cd /kept && mkdir dir && echo original > dir/file && ln -s original link && touch empty\n'
COPY_OUT = 'cp dir/file /found'
PATCH = 'echo patched > dir/file'


def stamped(change, then=':'):
    return f'COPY notes /\n{RUN} cd /kept && {{ [ -e stamp ] || {{ {change}; touch stamp; }}; }} && {then}\n'


def later(command):
    return f'{RUN} cd /kept && {command}\n'


def jobs(builder, steps, count=3, *flags):
    """Each job has new notes, and must find what the first one did. Returns the runs after that one."""
    directory = builder.directory(WRITE + steps)
    built = []
    for _ in range(count):
        directory.write({'notes': str(next(SERIALS))})
        built.append(build(builder, directory, *flags))
    found = [image['/found'].data for _, image in built]
    assert found == found[:1] * count and b'original' not in found[0], (found, [run for run, _ in built])
    return [run for run, _ in built[1:]]


@quick
def test_a_step_that_uses_a_file_as_it_was_put_back_runs_again(world):
    for run in jobs(Builder(world), stamped(PATCH, COPY_OUT)):
        assert '"/kept/dir/file" was put back, and this run has not changed it again' in run.all and not ran(run), run


def test_changes_that_show_without_opening_the_file(world):
    cases = {'rm dir/file': '[ -e dir/file ] && echo original || echo removed',
             'rm -r dir': '[ -e dir ] && echo original || echo removed',
             'busybox chmod 600 dir/file': 'stat -c %a dir/file', 'busybox chmod 700 dir': 'stat -c %a dir',
             'busybox chmod 700 .': 'stat -c %a .', 'ln -sf patched link': 'busybox readlink link',
             'echo filled > empty': '[ -s empty ] && echo filled || echo original'}
    builder = Builder(world)
    for number, (change, look) in enumerate(cases.items()):
        runs = jobs(builder, stamped(change, f'{{ {look}; }} > /found'), 2, f'--build-arg=BUILDKIT_CACHE_MOUNT_NS={number}')
        assert AGAIN in runs[0].all, (change, runs)


def test_a_later_step_that_uses_the_file_has_the_skipping_one_run_again(world):
    builder = Builder(world)
    for number, steps in enumerate([later(COPY_OUT), later('touch other') + later(COPY_OUT),
                                    f'{RUN},ro cd /kept && {COPY_OUT}\n', later(f'grep patched dir/file && {COPY_OUT}')]):
        for run in jobs(builder, stamped(PATCH) + steps, 3, f'--build-arg=BUILDKIT_CACHE_MOUNT_NS={number}'):
            assert 'may have skipped its change' in run.all and RERUN in run.errors and not ran(run), (steps, run)


def test_a_file_that_nobody_opens_costs_no_second_run_until_it_is_used(world):
    """As with the counters of a compiler cache, each run updates another file."""
    builder = Builder(world)
    directory = builder.directory(
        f'{RUN} cd /kept && echo 0 | busybox tee a b c\nCOPY notes /\n{RUN} cd /kept && . /notes && cp -r added* /found\n')

    def job(script):
        directory.write({'notes': f'{script}; mkdir -p added && touch added/{next(SERIALS)}'})
        run, image = build(builder, directory)
        return AGAIN in run.all, len(contents(image, '/found'))

    assert [job(f'echo 1 >> {name}') for name in 'abca'] == [(False, count) for count in range(1, 5)]
    assert job('cat b') == (True, 1)


def test_many_opens_beside_the_file_hide_nothing_and_cause_no_second_run(world):
    """They are more than the kernel queues."""
    opens = 'for round in $(seq 20); do for n in $(seq 500); do : < dir/one; : < dir/two; done; sleep 0.1; done'
    builder, change = Builder(world), f'{PATCH}; touch dir/one dir/two'
    assert AGAIN not in jobs(builder, stamped(change, f'{opens}; echo done > /found'), 2)[0].all
    assert AGAIN in jobs(builder, stamped(change, f'{opens}; {COPY_OUT}'), 2, '--build-arg=BUILDKIT_CACHE_MOUNT_NS=used')[0].all


def check_overlapping_installs(world, is_warm):
    """Two jobs install a package each into one directory, both append to its log, and their stamps lie elsewhere."""
    builder, barrier = Builder(world), threading.Barrier(2)
    server = WebServer(world, {'both': lambda: barrier.wait(60) and b'' or b'', 'alone': b''})

    def install(name, version, page):
        steps = (f'COPY notes /\n{RUN} --network=host busybox wget -qO- {server.url}/{page} && cd /kept'
                 f' && mkdir -p stamps packages && {{ [ -e stamps/{name}{version} ] || {{ echo {version} > packages/{name};'
                 f' echo {name} >> packages/log; touch stamps/{name}{version}; }}; }} && cp packages/{name} /found\n')
        run, image = build(builder, builder.directory(steps, {'notes': str(next(SERIALS))}), '--allow=network.host')
        assert image['/found'].data == f'{version}\n'.encode(), run

    for name in 'ab' * is_warm:
        install(name, 1, 'alone')
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        list(pool.map(lambda name: install(name, 2, 'both'), 'ab'))
    for name in 'ab':
        install(name, 2, 'alone')


def test_a_merge_keeps_no_stamp_of_an_update_that_it_leaves_out(world):
    check_overlapping_installs(world, is_warm=True)


def test_a_merge_keeps_no_stamp_of_a_file_that_it_leaves_out(world):
    check_overlapping_installs(world, is_warm=False)


@slow
def test_an_unconfirmed_file_stays_so_in_a_remote_cache(world):
    builder, cache = Builder(world), RegistryCache(world.registry())
    steps = WRITE + 'FROM step0 AS step1\n' + stamped(PATCH) + later('touch other') + f'FROM step1\n{later(COPY_OUT)}'
    directory = builder.directory(f'FROM BASE AS step0\n{steps}')
    for notes, flags in ('1', []), ('2', ['--target=step1']), ('2', []):
        directory.write({'notes': notes})
        run, image = build(builder.with_empty_store(), directory, *cache.both, *flags)
    assert image['/found'].data == b'patched\n' and RERUN in run.errors, run


@slow
def test_stamps_on_a_mesh(world):
    mesh = Mesh(world, 'ab')
    builder = on_nodes(world, mesh, mesh.registry())
    jobs(builder, stamped(PATCH, COPY_OUT), 3, '--build-arg=BUILDKIT_CACHE_MOUNT_NS=own')
    # Both nodes have the snapshot with the unconfirmed file when the last step uses it.
    directory = builder.directory(f'FROM BASE AS first\n{WRITE}{stamped(PATCH)}FROM first\n{later(COPY_OUT)}')
    only(mesh, 'a')
    for notes in '12':
        directory.write({'notes': notes})
        build(builder, directory, '--target=first')
    only(mesh, 'b')
    run, image = build(builder, directory)
    assert image['/found'].data == b'patched\n' and not ran(run), run
