"""Mirrors, listed layers and mount keys give the image of a clean build, and write little."""
import io
import os
import shutil
import tarfile
import threading
from pathlib import Path

from mesh_world import Mesh
from support.changed_files_world import (
    COPY,
    FILE_BYTES,
    FILE_COUNT,
    MOUNTS,
    Sources,
    blob_of,
    layer_mirrors,
    listed,
    mirrors,
    stored_bytes,
)
from support.copied_trees import EDITS, TREE
from support.docker_world import Builder, WebServer, build_at_once, on_nodes
from support.remote_cache_world import RegistryCache, build, corrupt, job, step
from support.rootless_user import become_user
from support.step_runs import only_on
from support.store_index import query
from tiers import long, quick, slow
from world import image, werf

PLAIN = COPY.format('src /app')
# The last two write their files before the layer is listed.
COPIES = ['src /app', '. /app/new/dir/', '--chown=7:8 --chmod=750 src/ /app/', '--link ./src /app', '--exclude=**/skip src /app',
          '--parents src/ Dockerfile /app/', '--exclude=a --exclude=!a/a src /app']
CONTEXT_BYTES = FILE_BYTES * FILE_COUNT


def started(world, steps=PLAIN + MOUNTS):
    builder = Builder(world)
    sources = Sources(builder, steps, world.random)
    sources.build(builder)
    return builder, sources


def inodes(directory):
    return {str(path.relative_to(directory)): (path.stat().st_ino, path.stat().st_ctime_ns)
            for path in Path(directory).rglob('*') if path.is_file()}


def overwrite(path):
    """Keeps the inode, the size and the modification time."""
    before = path.stat()
    path.write_bytes(bytes(before.st_size))
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


@quick
def test_one_changed_file_is_all_that_is_written(world):
    builder, sources = started(world)
    [mirror], [copy] = mirrors(world.store), layer_mirrors(world.store)
    before, copied = inodes(mirror), inodes(copy)
    sources.write('second')
    assert sources.check(builder)['/app/a0'].data == b'second'
    assert mirrors(world.store) == [mirror] and [path for path, _ in inodes(mirror).items() - before.items()] == ['src/a0']
    assert layer_mirrors(world.store) == [copy] and [path for path, _ in inodes(copy).items() - copied.items()] == ['app/a0']
    # This reader stops after the first gzip member.
    with tarfile.open(fileobj=io.BytesIO(builder.registry.blob('app', sources.build(builder)[0])), mode='r|gz') as archive:
        assert sum(entry.size == FILE_BYTES for entry in archive) == FILE_COUNT


@long
def test_random_edits_keep_the_times_and_the_blob_of_a_clean_build(world):
    """The history test compares neither."""
    builder, rounds = Builder(world), 10
    for copy in COPIES:
        builder = builder.with_empty_store()
        sources, edits = Sources(builder, COPY.format(copy) + MOUNTS, world.random), []
        sources.build(builder)
        for number in range(rounds):
            edits += [sources.edit() for _ in range(world.random.randint(1, 4))]
            # Times are in no key: without new content the result would be a cache hit with the old times.
            sources.directory.write({'src/9/round': str(number)})
            sources.settle(everything=number % 10 == 9)
            sources.check(builder, says=f'COPY {copy} after {edits}')
        assert len(listed(builder.store)) == rounds + 1 and len(mirrors(builder.store)) == 1, copy


def test_a_removed_file_uncovers_that_of_a_lower_layer(world):
    builder, sources = started(world, PLAIN)
    shutil.rmtree(sources.root / 'src/a')
    sources.settle()
    assert '/app/a' not in sources.check(builder) and len(listed(world.store)) == 2
    (sources.root / 'src/below').unlink()
    sources.settle()
    assert sources.check(builder)['/app/below'].data == b'of the base'


@slow
def test_without_root(world):
    builder = Builder(world)
    sources = Sources(builder, COPY.format('--chown=7 src /app') + MOUNTS, world.random)
    become_user(world)
    sources.build(builder)
    shutil.rmtree(sources.root / 'src/a')
    sources.write('second')
    assert '/app/a' not in sources.check(builder) and len(layer_mirrors(world.store)) == len(mirrors(world.store)) == 1


@slow
def test_two_versions_of_a_copy_in_one_image_have_a_mirror_each(world):
    builder = Builder(world)
    sources = Sources(builder, 'COPY --link src /app\n', world.random)
    builder.build(sources.directory, '--push', '-t', builder.name('first'))
    sources.directory.write({'Dockerfile': f'FROM {builder.name("first")}\n' + COPY.format('--link src /app')})
    sources.write('second')
    sources.check(builder)
    assert len(layer_mirrors(world.store)) == 2


def test_a_fresh_checkout_changes_only_the_times_of_a_mirror(world):
    builder, sources = started(world)
    [mirror], [copy] = mirrors(world.store), layer_mirrors(world.store)
    with open(f'{mirror}/src/1/1') as mounted, open(f'{copy}/app/1/1') as copied:
        sources.write('second')
        sources.settle(everything=True)
        sources.check(builder)
        assert os.fstat(mounted.fileno()).st_mtime == os.fstat(copied.fileno()).st_mtime == sources.time


@slow
def test_contents_are_stored_once_whatever_the_checkout_the_parent_and_the_instruction(world):
    builder = Builder(world)
    sources = Sources(builder, '', world.random)
    base = (sources.root / 'Dockerfile').read_text()
    for number, copy in enumerate(COPIES):
        sources.directory.write({'Dockerfile': f'{base}COPY {copy}\n' if number % 2 else f'FROM scratch\nCOPY {copy}\n'})
        sources.write(copy)
        sources.settle(everything=True)
        before = stored_bytes(world.store)
        for target, flags in ('warm', []), ('clean', ['--no-cache']):
            client = builder.with_empty_store() if flags else builder
            client.build(sources.directory, *flags, '--push', '-t', builder.name(target))
        warm, clean = (builder.registry.manifest('app', target)[0]['layers'] for target in ('warm', 'clean'))
        assert warm == clean and len(listed(world.store)) == number + 1, copy
        # The second one unpacks the base.
        assert number < 2 or stored_bytes(world.store) - before < CONTEXT_BYTES / 20, copy


def test_a_listed_copy_meets_lower_entries_as_a_written_one_does(world):
    builder = Builder(world)
    sources = Sources(builder, '', world.random)
    base = (sources.root / 'Dockerfile').read_text()
    belows = ['mkdir -m 700 /app/1 && echo old > /app/1/1 && ln -s /tmp /app/a0', 'rm -r /app && ln -s tmp /app',
              'rm -r /app && mkdir -m 2750 /app', 'mkdir /app/a0', 'touch /app/a', 'ln -s /tmp /app/a']
    for below in belows:
        sources.directory.write({'Dockerfile': f'{base}RUN {below}\n{PLAIN}'.replace('cd /app', 'cd /app/')})
        sources.settle()
        (warm, image), (clean, expected) = builder.attempt(sources.directory), builder.attempt(sources.directory, '--no-cache')
        assert image == expected and (warm.code == 0) == (below in belows[:3]), (below, warm)
        assert image or warm.errors.splitlines()[-1] == clean.errors.splitlines()[-1], (warm, clean)


def check_versions_at_once(world, steps, find_mirrors):
    """Two builds meet in their RUN, at {url}, and each must still see its own version of the file."""
    builder, both = Builder(world, flags=['--allow=network.host']), threading.Barrier(2)
    web = WebServer(world, {'meet': lambda: b'%d' % both.wait(30)})
    pair = [Sources(builder, steps.format(url=f'{web.url}/meet'), world.random) for _ in range(2)]
    for texts in ['a', 'b'], ['c', 'd']:
        for sources, text in zip(pair, texts, strict=True):
            sources.write(text)
        built = build_at_once([(builder, sources.directory) for sources in pair])
        assert [found['/seen'].data.decode() for _, found in built] == texts and len(find_mirrors(world.store)) == 2


def test_versions_of_a_layer_that_are_mounted_at_once_keep_their_files(world):
    steps = 'COPY src /app\nRUN --network=host busybox wget -qO- {url} && cp /app/a0 /seen\n'
    check_versions_at_once(world, steps, layer_mirrors)


def test_digests_of_a_mirror_are_those_of_its_present_layer(world):
    """The store keeps the digest of what `COPY --from` and a bind mount read, and one mirror shows all these versions."""
    builder = Builder(world)
    steps = ('FROM BASE AS copy\nCOPY src /app\nFROM BASE\nARG N\nRUN echo $N > /n\nCOPY --from=copy /app/a /copied\n'
             'RUN --mount=from=copy,source=/app/a,target=/in cp /in/a /mounted\n')
    sources = Sources(builder, steps, world.random)
    for number, text in enumerate(['one', 'two', 'one', 'three']):
        sources.directory.write({'src/a/a': text})
        sources.settle()
        image = builder.image(sources.directory, f'--build-arg=N={number // 2}')
        assert image['/copied/a'].data == image['/mounted'].data == text.encode() and len(layer_mirrors(world.store)) == 1


def test_a_mirror_does_not_change_under_a_running_step(world):
    steps = 'RUN --network=host --mount=target=/in busybox wget -qO- {url} && cp /in/src/a0 /seen\n'
    check_versions_at_once(world, steps, mirrors)


@slow
def test_damaged_and_missing_parts_of_the_store_cost_only_time(world):
    builder, sources = started(world)
    patterns = ['contexts/*/manifest', 'contexts/*/summary', 'layers/*/chunks', 'layers/*/list', 'layers/*/mirror',
                'file-lists/*', 'blobs/sha256/{}']
    for pattern in patterns:
        paths = list(Path(world.store).glob(pattern.format(sources.build(builder)[0].removeprefix('sha256:'))))
        assert paths, pattern
        for path in paths:
            corrupt(path)
        sources.write(pattern)
        sources.check(builder, says=pattern)
        assert len(mirrors(world.store)) == len(layer_mirrors(world.store)) == 1
    assert query(world.store, "UPDATE records SET body = x'00' WHERE kind = 'similar-trees' RETURNING key")
    sources.write('records of similar trees')
    sources.check(builder)
    assert len(mirrors(world.store)) == len(layer_mirrors(world.store)) == 1
    for index in list(Path(world.store).glob('layers/*/chunks')):
        shutil.rmtree(index.parent)
    sources.check(builder)


def test_files_that_were_changed_in_the_store_reach_no_new_layer(world):
    builder, sources = started(world)
    damages = {'written': overwrite, 'removed': Path.unlink, 'chmod': lambda path: path.chmod(0o600),
               'added': lambda path: path.with_name('new').touch()}
    for number, (name, damage) in enumerate(damages.items(), 1):
        [mirror], [copy], path = mirrors(world.store), layer_mirrors(world.store), f'{number}/{number}'
        content = blob_of(world.store, (sources.root / 'src' / path).read_bytes())
        for place in Path(mirror, 'src', path), Path(copy, 'app', path), content:
            damage(place)
        sources.write(name)
        sources.check(builder, says=name)
        assert not os.path.exists(mirror) and not os.path.exists(copy)


def test_a_damaged_mirror_of_an_unchanged_context_is_replaced(world):
    builder, sources = started(world, 'ARG N\nRUN --mount=target=/in cp /in/src/a0 /seen\n')
    [mirror] = mirrors(world.store)
    overwrite(Path(mirror, 'src/a0'))
    assert builder.image(sources.directory, '--build-arg=N=2')['/seen'].data == b'first' and not os.path.exists(mirror)


@slow
def test_other_compressions_give_the_blob_of_a_clean_build(world):
    builder, sources = started(world, PLAIN)
    for level in 6, 6, 3:
        sources.write(world.random.randbytes(1000 * level))
        sources.check(builder, flags=[f'--output=type=image,compression-level={level}'])


@slow
def test_a_commit_with_added_files(world):
    builder = Builder(world)
    sources = Sources(builder, PLAIN + MOUNTS, world.random)
    files = {str(path.relative_to(sources.root)): path.read_bytes() for path in sources.root.rglob('*') if path.is_file()}
    project = world.project(files | {
        'werf.yaml': werf(image('app', contextAddFiles=['src/added'])), '.gitignore': 'added\n',
        'werf-giterminism.yaml': 'giterminismConfigVersion: 1\nconfig: {dockerfile: {allowContextAddFiles: [src/added]}}\n'})
    sources.root = Path(project.folder)
    for number in range(4):
        edits = [sources.edit() for _ in range(3)]
        project.write({'src/added': str(number), 'src/9/round': str(number)})
        sources.settle()
        project.commit()
        runs = [world.build(project, f'--repo={builder.registry.host}/app', *flags) for flags in ([], ['--no-cache'])]
        warm, clean = (builder.read(run.report['Images']['app']['DockerTag']) for run in runs)
        assert warm == clean and warm['/app/added'].data == b'%d' % number, edits
    assert len(listed(world.store)) == 4


def mounting(edit, source='/app/out'):
    listing = ("busybox find /in | sort | busybox xargs stat -c '%N %f %u:%g' > /seen && busybox find /in -type f | sort | "
               "busybox xargs busybox grep -H '' >> /seen; busybox find /in -type f -links 2 | sort >> /seen")
    return (f'FROM BASE AS build\nRUN {TREE}\nRUN cd /app/out && {edit}\nFROM BASE\n'
            + step('mount', listing, f'--mount=from=build,source={source},target=/in') + step('top'))


@quick
def test_a_mount_of_unchanged_files_of_a_rebuilt_stage_is_a_cache_hit(world):
    builder = Builder(world)
    for source in '/app/out', 'app/out/link':
        for edit, runs in ('true', 'mount top'), ('touch ../new a', ''), ('echo 2 > a', 'mount top'):
            build(builder, builder.directory(mounting(edit, source)), runs=runs)
    fresh = build(builder, builder.directory(mounting('true')), '--no-cache', runs='mount top').image
    assert build(builder, builder.directory(mounting('touch /other')), runs='').image == fresh
    builder.fails(builder.directory(mounting('true', '/missing')), says=['Dockerfile:5', 'missing'])


@slow
def test_no_edit_of_a_stage_gets_the_mount_of_another(world):
    builder = Builder(world)
    clean = builder.with_empty_store()
    for edit in world.random.sample([*EDITS, 'chmod 700 .'], len(EDITS) + 1):
        directory = builder.directory(mounting(edit))
        assert builder.image(directory)['/seen'] == clean.image(directory, '--no-cache')['/seen'], edit


def test_a_mount_key_is_found_in_a_remote_cache(world):
    builder, cache = Builder(world), RegistryCache(world.registry())
    for edit, runs in ('true', 'mount top'), ('touch /one', ''), ('touch /two', ''), ('touch new', 'mount top'):
        job(builder, builder.directory(mounting(edit)), *cache.both, runs=runs)


@slow
def test_clients_with_empty_stores_share_mirrors_contents_and_mount_keys(world):
    mesh = Mesh(world, 'a')
    builder = on_nodes(world, mesh, mesh.registry())
    alone = Builder(world, builder.registry, ['--insecure-registry'])
    projects = [Sources(builder, PLAIN + MOUNTS, world.random) for _ in range(3)]
    for number in range(4):
        # The last round finds the node's mirrors damaged.
        for path in Path(mesh['a'].store).glob('*/*/fs/*/1/1') if number == 3 else []:
            overwrite(path)
        for sources in projects:
            sources.edit()
            sources.directory.write({'src/9/round': str(number)})
            sources.settle()
        built = build_at_once([(builder.with_empty_store(), sources.directory) for sources in projects])
        assert [found for _, found in built] == [sources.build(alone, '--no-cache')[1] for sources in projects]
    assert len(listed(mesh['a'].store)) == 12 and 1 <= len(mirrors(mesh['a'].store)) <= 3
    for edit, runs in ('true', 'mount top'), ('touch /one', ''):
        job(builder, builder.directory(mounting(edit)), runs=runs)


@slow
def test_a_mount_key_is_found_on_another_node(world):
    mesh = Mesh(world, 'ab')
    builder = on_nodes(world, mesh, mesh.registry())
    for node, edit, runs in ('a', 'true', 'mount top'), ('b', 'touch /one', ''), ('b', 'touch new', 'mount top'):
        only_on(mesh, node)
        job(builder, builder.directory(mounting(edit)), runs=runs)


def bytes_for_edits(world, mesh):
    """What node b receives for each edit in a fresh checkout, when node a copies the context and b builds on that layer."""
    builder = on_nodes(world, mesh, mesh.registry())
    alone = Builder(world, builder.registry, ['--insecure-registry'])
    sources, received = Sources(builder, PLAIN.replace('\n', '\nFROM copy\n', 1), world.random), []
    dockerfile = sources.root / 'Dockerfile'
    dockerfile.write_text(dockerfile.read_text().replace(':1\n', ':1 AS copy\n', 1))
    for number in range(3):
        (sources.root / f'src/{number}/{number}').unlink()
        sources.write(str(number))
        sources.settle(everything=True)
        only_on(mesh, 'a')
        builder.with_empty_store().build(sources.directory, '--target=copy', '-o', 'type=cacheonly')
        if number:
            only_on(mesh, 'b')
            before = mesh.traffic('b')[0]
            sources.check(builder.with_empty_store(), alone)
            received.append(mesh.traffic('b')[0] - before)
    return received


@slow
def test_only_the_missing_files_travel_between_nodes(world):
    mesh = Mesh(world, 'ab')
    first, second = bytes_for_edits(world, mesh)
    assert first > CONTEXT_BYTES > second * 10 and len(listed(mesh['b'].store)) == 2, (first, second)
