"""A reader gets the files that its writers left in a cache mount, whoever has overwritten them, and no writer runs again."""
import concurrent.futures
import functools
import json
import threading

from images import push_shell
from mesh_world import NET, Mesh, within
from services import wait_until
from support.buildx_world import Buildx, Server, served
from support.cache_mount_world import RERUN, RUN, SERIALS, build, commit_and_build, evict, only, states, werf_project
from support.docker_world import NEVER, Builder, WebServer, build_at_once, contents, on_nodes
from support.image_contents import ImageReader
from support.mesh_cache_world import Team
from support.remote_cache_world import RegistryCache, both_kinds, ran, restored
from support.stapel_world import ALLOWED, KEPT, stapel
from support.stapel_world import served as served_to_nodes
from tiers import long, quick, slow
from world import busybox, image, werf

WRITE = f'COPY source /\n{RUN} echo ran-writer && cp /source /kept/program\n'
# It succeeds whatever the mount holds.
READ = f'COPY notes /\n{RUN} cp -r /kept /found\n'
# The reader runs at every commit. At the third, the writer is a cache hit whose file the second has overwritten.
REVERT = ['good', 'faulty', 'good']
ONE_SLOT = {'slots': 1, 'memory': '1GiB', 'reserve': '1MiB'}


def commit(source):
    return {'source': source, 'notes': str(next(SERIALS))}


def program(image):
    """None if the reader did not find it."""
    return (found := image.get('/found/program')) and found.data.decode()


def check_commit(builder, source, *flags, steps=WRITE + READ):
    run, found = build(builder, builder.directory(steps, commit(source)), *flags)
    assert program(found) == source, f'the image of {source!r} has the program {program(found)!r}: {run}'
    return run


def check_revert(builder):
    runs = [check_commit(builder, source) for source in [*REVERT, 'good']]
    assert [ran(run) for run in runs] == ['writer', 'writer', '', ''], runs


def in_another_build(builder, command):
    builder.build(builder.directory(f'{RUN} cd /kept && {command}\n'))


@quick
def test_a_revert_gets_its_own_program(world):
    check_revert(Builder(world))


def test_no_change_by_another_build_runs_a_writer_again(world):
    builder = Builder(world)
    check_commit(builder, 'ours')
    for command in ('echo more >> program', 'cp -p program /old && echo -n same > program && touch -r /old program',
                    'mv program other', 'mkdir -p program/packages && rm other', 'rm -r program'):
        in_another_build(builder, command)
        run = check_commit(builder, 'ours')
        assert not ran(run) and states(run) == ['warm'], f'{command}: {run}'


def test_a_reader_that_edits_in_place_starts_from_the_writers_file(world):
    builder = Builder(world)
    directory = builder.directory(f'{WRITE}COPY notes /\n{RUN} cat /notes >> /kept/program && cp -r /kept /found\n')
    for notes in '123':
        directory.write({'source': 'patched with ', 'notes': notes})
        run, found = build(builder, directory)
        assert program(found) == f'patched with {notes}', (program(found), run)
        assert ran(run) == ('writer' if notes == '1' else ''), run
        assert ('with 1 file of its writers put back' in run.all) == (notes != '1'), run


def test_a_reader_that_fails_on_a_mix_of_files_gets_its_writers_alone(world):
    """The reader's journal stays beside the program that is put back."""
    builder = Builder(world)
    steps = f'{WRITE}COPY notes /\n{RUN} cd /kept && [ ! -e journal ] && cp -r . /found && echo changed | tee program > journal\n'
    runs = [check_commit(builder, 'ours', steps=steps) for _ in range(2)]
    assert states(runs[1]) == ['warm', 'warm'] and 'running the step again' in runs[1].all and not ran(runs[1]), runs


def test_a_writer_that_runs_again_and_fails_on_its_own_files_gets_an_empty_mount(world):
    builder = Builder(world)
    steps = WRITE.replace('cp ', 'mkdir /kept/once && cp ') + READ
    check_commit(builder, 'ours', steps=steps)
    evict(world.store)
    in_another_build(builder, 'mkdir once')
    assert states(check_commit(builder, 'ours', steps=steps)) == ['warm', 'empty', 'warm']


def test_the_next_build_is_warm_after_a_revert(world):
    builder = Builder(world)
    check_revert(builder)
    assert states(check_commit(builder, 'new')) == ['warm', 'warm']


def test_a_reused_base_whose_files_are_gone_runs_again(world):
    """The base is unstaged, so a cache hit does not show its steps. Another project has filled the mount anew."""
    builder = Builder(world)
    below = [{'image': 'below', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'BELOW'}]}]
    project = world.project({
        'below': builder.dockerfile(WRITE), 'source': 'ours', 'notes': '',
        'above': f'ARG BELOW\nFROM $BELOW\nCOPY notes /\n{RUN} echo found-$(cat /kept/program) && test -e /kept/program\n',
        'werf.yaml': werf(image('below', 'below', staged=False), image('above', 'above', dependencies=below))})
    for notes in '12':
        project.write({'notes': notes})
        project.commit()
        run = world.build(project)
        assert 'found-ours' in run.all and 'found-theirs' not in run.all, run
        evict(world.store)
        in_another_build(builder, 'echo theirs > program')


def test_a_write_of_this_build_is_overwritten_before_its_reader(world):
    """The step between them waits for a page, which comes when another build has ended."""
    builder = Builder(world)

    @functools.cache
    def page():
        check_commit(builder, 'theirs')
        return b''

    server = WebServer(world, {'page': page})
    run = check_commit(builder, 'ours', '--network=host', steps=f'{WRITE}RUN busybox wget -qO- {server.url}/page\n{READ}')
    assert ran(run) == 'writer' and RERUN not in run.errors, run


def check_rewrite_during_a_read(builder, serve, *flags):
    """One build's reader copies the file while another's writer has truncated it."""
    reached = {name: threading.Event() for name in ('reading', 'truncated', 'read', 'restored')}

    def meeting(own, awaited):
        def page():
            reached[own].set()
            assert reached[awaited].wait(60), f'no step has reached {awaited}'
            return b''
        return page

    pages = {'reading': 'truncated', 'truncated': 'read', 'read': 'restored', 'restored': 'restored'}
    get = f'busybox wget -qO- {serve({own: meeting(own, awaited) for own, awaited in pages.items()}).url}'
    add, copy = '[ -e /kept/program ] || echo -n ours > /kept/program', 'cp -r /kept /found'

    def check(write, read):
        steps = f'COPY write /\n{RUN} . /write\nCOPY read /\n{RUN} . /read\n'
        files = {'write': f'{write} # {next(SERIALS)}', 'read': read}
        run, found = build(builder, builder.directory(steps, files), *flags)
        assert program(found) == 'ours', f'the image has the program {program(found)!r}: {run}'
        return run

    for _ in range(2):
        check(add, copy)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        reader = pool.submit(check, add, f'{get}/reading && {copy} && {get}/read')
        wait_until(lambda: reached['reading'].is_set() or reader.done(), 'the reader runs')
        check(f'{{ {get}/truncated >&2 && echo -n ours; }} > /kept/program && {get}/restored', copy)
        assert 'running the step again' not in reader.result().all, reader.result()


def test_a_reader_does_not_see_another_build_rewrite_its_file(world):
    check_rewrite_during_a_read(Builder(world), functools.partial(WebServer, world), '--network=host')


@slow
def test_a_reader_does_not_see_another_build_rewrite_its_file_on_a_node(world):
    mesh = Mesh(world, 'a')
    check_rewrite_during_a_read(on_nodes(world, mesh, mesh.registry()),
                                lambda pages: within(mesh.hub, lambda: WebServer(world, pages, f'{NET}.1')))


def check_clients_at_once(builder, client):
    """All write one file. In the second round their writers are cache hits."""
    sources = [f'branch {number}' for number in range(4)]
    for _ in range(2):
        built = build_at_once([(client(), builder.directory(f'{WRITE}RUN sleep 1\n{READ}', commit(each))) for each in sources])
        assert (found := [program(image) for _, image in built]) == sources, (found, [run for run, _ in built])


@slow
def test_clients_at_once_overwrite_each_other(world):
    builder = Builder(world)
    check_clients_at_once(builder, lambda: builder)


@long
def test_clients_at_once_overwrite_each_other_on_a_mesh(world):
    mesh = Mesh(world, 'ab')
    builder = on_nodes(world, mesh, mesh.registry())
    check_clients_at_once(builder, builder.with_empty_store)


@slow
def test_a_revert_gets_its_own_program_on_a_mesh(world):
    mesh = Mesh(world, 'ab')
    builder = on_nodes(world, mesh, mesh.registry())
    only(mesh, 'a')
    check_revert(builder)
    # Both snapshots are handed over to b.
    check_commit(builder, 'faulty')
    only(mesh, 'b')
    check_commit(builder, 'good')


def check_werf_revert(world, project, registry, names):
    for source in REVERT:
        project.write({'lock': source, 'source': str(next(SERIALS))})
        project.commit()
        run = world.build(project, f'--repo={registry.host}/shop')
        images = {name: ImageReader([]).from_registry(registry, 'shop', run.report['Images'][name]['DockerTag'])
                  for name in names}
        found = {name: each['/program'].data.decode() for name, each in images.items()}
        assert found == dict.fromkeys(names, source), (found, run)
    assert RERUN not in run.errors, run


def test_werf_images_get_their_own_programs_after_a_revert(world):
    registry = world.registry()
    project = werf_project(world, push_shell(registry, busybox()))
    check_werf_revert(world, project, registry, ['unstaged', 'staged', 'derived', 'stapel'])


@long
def test_werf_images_get_their_own_programs_on_a_mesh(world):
    mesh = Mesh(world, 'ab')
    registry, base, repo = served_to_nodes(mesh)
    project = werf_project(world, base)
    only(mesh, 'a')
    for number, lock in enumerate(REVERT):
        run = commit_and_build(world, mesh, project, registry, repo, lock, str(number))
    assert RERUN not in run.errors, run


@slow
def test_a_writer_is_known_through_a_chain_of_werf_images(world):
    """The images between writer and reader have no mount."""
    registry, files, images = world.registry(), {'lock': '', 'source': ''}, []
    base = push_shell(registry, busybox())
    for kind in 'staged', 'unstaged':
        mount = f'{RUN},id={kind}'
        steps = [f'COPY lock /\n{mount} cp /lock /kept/program', 'RUN touch /second', 'RUN touch /third',
                 f'COPY source /\n{mount} cp /kept/program /program']
        for number, text in enumerate(steps):
            name = f'{kind}{number}'
            below = [{'image': f'{kind}{number - 1}', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'BELOW'}]}]
            files[name] = f'ARG BELOW={base}\nFROM $BELOW\n{text}\n'
            images.append(image(name, name, staged=kind == 'staged', dependencies=below if number else []))
    check_werf_revert(world, world.project({**files, 'werf.yaml': werf(*images)}), registry, ['staged3', 'unstaged3'])


def test_a_restored_mount_gives_no_other_commits_program(world):
    builder = Builder(world)
    for cache in both_kinds(world):
        runs = [check_commit(builder.with_empty_store(), source, *cache.both) for source in [*REVERT, 'good']]
        assert restored(runs[1]) and restored(runs[3]) and not ran(runs[3]), runs


@long
def test_a_mount_from_the_cache_repo_gives_no_other_commits_program(world):
    """Each commit has a new node, and the earlier ones are gone."""
    team = Team(world, 'abcd')
    runs = []
    for name, source in zip('abcd', [*REVERT, 'good'], strict=True):
        team.start(name)
        runs.append(check_commit(team.job(source)[0], source))
        team.kill(name)
    assert restored(runs[1]) and restored(runs[3]) and not ran(runs[3]), runs


def test_build_dir_goes_from_host_to_host_through_a_remote_cache(world):
    registry = world.registry()
    cache, git = RegistryCache(world.registry()), [
        {'add': f'/{path}', 'to': f'/{path}', 'stageDependencies': {stage: ['**']}}
        for stage, path in (('install', 'source'), ('setup', 'notes'))]
    project = world.project({'werf-giterminism.yaml': ALLOWED, **commit(''), 'werf.yaml': werf(stapel(
        'app', push_shell(registry, busybox()), git=git, mount=[KEPT],
        shell={'install': 'cp /source /kept/program && touch /kept/$(cat /source)', 'setup': 'cp -r /kept /found'}))})
    for number, source in enumerate(REVERT):
        project.write(commit(source))
        project.commit()
        run = world.build(project, f'--repo={registry.host}/shop', *cache.both, store=world.path(f'store-{number}'))
        found = ImageReader([]).from_registry(registry, 'shop', run.report['Images']['app']['DockerTag'])
        assert program(found) == source and '/found/good' in found, (contents(found, '/found'), run)


# Linked targets: the first writes, the last reads, and those between them have no mount.
CHAIN = {'compile': (f'FROM BASE\n{WRITE}', None), 'test': ('FROM parent\nRUN touch /tested\n', 'compile'),
         'sign': ('FROM parent\nRUN touch /signed\n', 'test'), 'pack': (f'FROM parent\n{READ}', 'sign')}


def bake(buildx, directory, *words):
    run = buildx.docker('buildx', 'bake', *words, directory=directory)
    assert run.code == 0, run
    return run


def check_chain(buildx, directory, source):
    directory.write(commit(source))
    run = bake(buildx, directory, '--push', 'pack')
    assert (found := program(buildx.read('pack'))) == source, f'the image of {source!r} has the program {found!r}: {run}'
    return run


def test_a_writer_is_known_through_a_chain_of_linked_targets(world):
    _, buildx = served(world)
    directory = buildx.bake_directory(CHAIN)
    runs = [check_chain(buildx, directory, source) for source in REVERT]
    assert [ran(run) for run in runs] == ['writer', 'writer', ''], runs


@long
def test_the_last_of_linked_targets_gets_no_older_copy_of_another_node(world):
    """Node a has the mount of the first commit, and b that of the second."""
    mesh = Mesh(world, 'ab')
    registry = mesh.registry()
    buildx = Buildx(world, Server(world, *mesh.flags(work=NEVER), '--require-mesh', '--insecure-registry').create, registry)
    directory = buildx.bake_directory(CHAIN | {'pack': (f'FROM parent\n{READ}'.replace('cp -r', 'sleep 2 && cp -r'), 'sign')})
    only(mesh, 'a')
    check_chain(buildx, directory, 'first')
    only(mesh, 'ab')
    mesh['a'].kill()
    mesh.wait_for_members({'a': 'dead', 'b': 'alive'})
    directory.write(commit('second'))
    bake(buildx, directory, 'sign')
    mesh.start()
    only(mesh, 'a')
    check_chain(buildx, directory, 'second')
    only(mesh, 'ab')
    check_chain(buildx, directory, 'first')


def test_steps_above_two_linked_targets_get_the_files_of_their_own_base(world):
    """The two targets have different sources and start at once, so neither has the files of the other."""
    buildx = served(world)[1]
    steps = {name: f'COPY {name}.Dockerfile /\n{RUN} sleep 1 && touch /kept/{name}\n' for name in ('one', 'two')}
    steps['app'] = ('FROM BASE AS one\nRUN false\nFROM BASE AS two\nRUN false\n'
                    f'FROM one AS side\n{RUN} cp /kept/one /\nFROM two\nCOPY --from=side /one /\n{RUN} cp /kept/two /\n')
    targets = {name: {'dockerfile': f'{name}.Dockerfile'} for name in steps}
    targets['app'] |= {'tags': [buildx.name('app')], 'contexts': {name: f'target:{name}' for name in ('one', 'two')}}
    files = {f'{name}.Dockerfile': buildx.dockerfile(text) for name, text in steps.items()}
    run = bake(buildx, buildx.directory('', files | {'docker-bake.json': json.dumps({'target': targets})}), '--push', 'app')
    assert {'/one', '/two'} <= set(buildx.read('app')) and 'run again' not in run.all, run


def test_writers_of_a_private_mount_meet_in_one_snapshot_for_their_reader(world):
    builder, private = Builder(world), f'{RUN},sharing=private'
    run, found = build(builder, builder.directory(
        f'FROM BASE AS side\n{private} sleep 1 && touch /kept/side /side\nFROM BASE\n{private} sleep 1 && touch /kept/main\n'
        f'COPY --from=side /side /\n{private} cp -r /kept /found\n'))
    assert set(contents(found, '/found')) == {'side', 'main'} and 'run again' not in run.all, run


def check_bake_without_cache(buildx):
    def adding(name, first='parent'):
        return f'FROM {first}\n{RUN} touch /kept/{name} && cp -r /kept /{name}\n'

    buildx.build(buildx.directory(adding('broken', 'BASE')))
    directory = buildx.bake_directory({
        'first': (adding('first', 'BASE'), None), 'plain': ('FROM parent\nRUN touch /plain\n', 'first'),
        'second': (adding('second'), 'plain'), 'third': (adding('third'), 'second')})
    run = bake(buildx, directory, '--no-cache', '--push', 'third')
    assert (found := set(contents(buildx.read('third'), '/third'))) == {'first', 'second', 'third'}, (found, run)
    # The next bake empties it again.
    run = bake(buildx, directory, '--no-cache', '--push', 'second')
    assert (found := set(contents(buildx.read('second'), '/second'))) == {'first', 'second'}, (found, run)


def test_bake_without_cache_empties_a_mount_once(world):
    check_bake_without_cache(served(world)[1])


@long
def test_bake_without_cache_empties_a_mount_once_on_a_mesh(world):
    mesh = Mesh(world, 'ab')
    server = Server(world, *mesh.flags(work=NEVER), '--require-mesh', '--insecure-registry')
    check_bake_without_cache(Buildx(world, server.create, mesh.registry()))


def test_bake_without_cache_empties_a_mount_once_for_unlinked_targets(world):
    """`late` is planned when its base is done, and that waits until `early` has been pushed."""
    buildx = served(world)[1]
    buildx.build(buildx.directory(f'{RUN} touch /kept/broken\n'))

    def page():
        wait_until(lambda: 'early' in buildx.registry.tags('app'), 'the first image')
        return b''

    server = WebServer(world, {'page': page})
    directory = buildx.bake_directory({
        'early': (f'{RUN} touch /kept/early\n', None),
        'waiting': (f'RUN --network=host busybox wget -qO- {server.url}/page\n', None),
        'late': (f'FROM parent\n{RUN} cp -r /kept /found\n', 'waiting')})
    run = bake(buildx, directory, '--no-cache', '--push', '--allow=network.host', '--set=*.entitlements=network.host')
    assert (found := set(contents(buildx.read('late'), '/found'))) == {'early'}, (found, run)


@slow
def test_a_new_node_copies_the_idle_mount_of_a_busy_peer(world):
    """The peer's only slot is taken by a step without the mount."""
    mesh = Mesh(world, 'a', capacity=ONE_SLOT)
    builder = on_nodes(world, mesh, mesh.registry())
    steps = (f'COPY lock /\n{RUN} for p in $(cat /lock); do [ -f /kept/$p ] || {{ sleep 0.05; touch /kept/$p; echo $p; }}; done'
             ' > /fetched\n')

    def install(count):
        run, found = build(builder, builder.directory(steps, {'lock': ' '.join(map(str, range(count)))}))
        return run, len(found['/fetched'].data.split())

    assert install(60)[1] == 60
    offset = len(mesh['a'].log)
    busy = world.start(builder.directory('RUN sleep 600\n'), 'docker', 'build', *builder.flags, '.', store=world.path('busy'))
    try:
        wait_until(lambda: mesh['a'].titles(after=offset), 'the peer is busy')
        mesh.add('b', capacity=ONE_SLOT)
        mesh.start()
        run, fetched = install(67)
    finally:
        busy.kill()
        busy.wait()
    assert fetched == 7 and 'cache mount /kept: moved from a' in run.all, (fetched, run)
