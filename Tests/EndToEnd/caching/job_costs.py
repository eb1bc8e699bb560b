"""A job's cost in bytes and system calls follows what it changed, and not its context, its steps or what Docker has."""
import concurrent.futures
import hashlib
import os
import shutil
import sys
import time
from pathlib import Path

from mesh_world import Mesh
from other_tools import Docker
from support.buildx_world import Buildx, Server
from support.changed_files_world import COPY, FILE_BYTES, FILE_COUNT, Sources, listed, stored_bytes
from support.docker_world import Builder, build_at_once, contents, on_nodes
from support.step_runs import only_on
from tiers import slow

CONTEXT_BYTES = FILE_BYTES * FILE_COUNT
TEXT = {f'src/{number}': ''.join(f'const item{number} = lookup({line});\n' for line in range(500)) for number in range(200)}


def chain(builder, count):
    steps = ''.join(f'COPY f{number} /app/d{number % 3}/\n' for number in range(count))
    return builder.directory(f'FROM BASE\n{steps}RUN cat /app/*/* | wc -l > /count\n',
                             {f'f{number}': f'{count} {number}\n' for number in range(count)})


@slow
def test_fresh_checkouts_of_several_clients_add_little_to_the_nodes(world):
    mesh = Mesh(world, 'ab')
    builder = on_nodes(world, mesh, mesh.registry())
    alone = Builder(world, builder.registry, ['--insecure-registry'])
    sources, stores = Sources(builder, COPY.format('src /app'), world.random), [node.store for node in mesh.nodes.values()]
    for round_number in range(3):
        clones = [builder.directory('') for _ in range(3)]
        for number, clone in enumerate(clones):
            sources.write(f'{round_number} {number}')
            sources.settle(everything=True)
            shutil.copytree(sources.root, clone.folder, dirs_exist_ok=True)
        built = build_at_once([(builder.with_empty_store(), clone) for clone in clones])
        assert [found for _, found in built] == [alone.image(clone, '--no-cache') for clone in clones]
    for store in stores:
        assert len(list(Path(store).glob('contexts/*/fs'))) <= 3
        assert stored_bytes(f'{store}/blobs', f'{store}/file-lists') < CONTEXT_BYTES * 1.2
        assert not list(Path(store).glob('layers/*/fs/app/1/1'))


@slow
def test_clients_that_start_at_once_send_their_context_once(world):
    mesh = Mesh(world, 'a')
    builder = on_nodes(world, mesh, mesh.registry())
    files = {f'src/{number}': world.random.randbytes(20_000) for number in range(1000)}
    jobs = [(builder.with_empty_store(), builder.directory(f'FROM scratch\nCOPY src /{number}\n', files)) for number in range(4)]
    before = mesh.traffic('a')[0]
    with concurrent.futures.ThreadPoolExecutor(len(jobs)) as pool:
        list(pool.map(lambda job: job[0].build(job[1], '-o', 'type=cacheonly'), jobs))
    assert mesh.traffic('a')[0] - before < 1.5 * sum(map(len, files.values()))
    assert contents(builder.image(jobs[3][1]), '/3') == {name[4:]: data for name, data in files.items()}


@slow
def test_a_copy_from_a_stage_adds_only_the_contents_that_changed(world):
    builder = Builder(world)
    first = 'FROM BASE AS built\nCOPY src /src\nRUN cat /src/a0 /src/a0 > /src/twice\nFROM BASE\n'
    sources = Sources(builder, first + COPY.format('--from=built /src /app'), world.random)
    # The first copy is stored whole, and the second gets a mirror.
    for text in 'zero', 'first':
        sources.write(text)
        sources.build(builder)
    for text in 'second', 'third':
        before = stored_bytes(world.store)
        sources.write(text)
        sources.settle(everything=True)
        found = builder.image(sources.directory)
        assert stored_bytes(world.store) - before < CONTEXT_BYTES / 10
        clean = builder.with_empty_store().image(sources.directory, '--no-cache')
        assert contents(found, '/app') == contents(clean, '/app') and found['/app/twice'].data == text.encode() * 2
    # The stage is rebuilt and gives the same files, so the step above the copy is a cache hit.
    steps = sources.root.joinpath('Dockerfile').read_text()
    sources.directory.write({'Dockerfile': steps.replace('/src/twice', '/src/twice && touch /src/twice /other')})
    assert builder.image(sources.directory)['/copied'] == found['/copied'] and len(listed(world.store)) == 7


@slow
def test_a_large_file_of_a_listed_layer_reaches_another_node_once(world):
    mesh = Mesh(world, 'ab')
    builder, large = on_nodes(world, mesh, mesh.registry()), world.random.randbytes(17 << 20)
    received = []
    for version in '12':
        steps = 'FROM BASE AS copy\nCOPY src /app\nFROM copy AS sum\nRUN cat /app/* | sha256sum > /sum\n'
        directory = builder.directory(f'{steps}FROM scratch\nCOPY --from=sum /sum /\n', {'src/a': large, 'src/b': version})
        only_on(mesh, 'a')
        builder.with_empty_store().build(directory, '--target=copy', '-o', 'type=cacheonly')
        only_on(mesh, 'b')
        before = mesh.traffic('b')[0]
        found = builder.with_empty_store().image(directory)['/sum'].data.split()[0].decode()
        assert found == hashlib.sha256(large + version.encode()).hexdigest()
        received.append(mesh.traffic('b')[0] - before)
    assert received[0] > len(large) > received[1] * 20 and len(listed(mesh['b'].store)) == 2, received


def received_for_text(world, mesh):
    builder = on_nodes(world, mesh, mesh.registry())
    directory = builder.directory('FROM scratch\nCOPY src /app\n', TEXT)
    before = mesh.traffic('a')[0]
    builder.with_empty_store().build(directory, '-o', 'type=cacheonly')
    received = mesh.traffic('a')[0] - before
    assert contents(builder.image(directory), '/app') == {name[4:]: text.encode() for name, text in TEXT.items()}
    return received / sum(map(len, TEXT.values()))


def test_a_context_travels_compressed(world):
    assert received_for_text(world, Mesh(world, 'a')) < 0.3


def received_for_each_step(world, mesh, counts):
    builder, received = on_nodes(world, mesh, mesh.registry()), []
    builder.build(chain(builder, 1), '-o', 'type=cacheonly')
    for count in counts:
        before = mesh.traffic('a')[0]
        assert builder.with_empty_store().image(chain(builder, count))['/count'].data == b'%d\n' % count
        received.append((mesh.traffic('a')[0] - before) / count)
    return received


@slow
def test_the_request_for_a_step_does_not_grow_with_the_steps_below(world):
    few, many = received_for_each_step(world, Mesh(world, 'a'), [40, 200])
    assert many < few * 1.2, (few, many)


def test_a_chain_of_small_copies_gives_the_layers_of_a_clean_build(world):
    """Without the cache, each copy looks into the layers themselves."""
    builder = Builder(world)
    copies = ['f /one', 'f /two', 'f /a/', '--chown=app f /a/gone', '--chown=app d /a/kept/', 'passwd /etc/',
              '--chown=app f /a/kept/sub', 'f /new/deep/', 'd /new', 'f /new/deep', 'f /link/', 'd /a/', 'f /a/sub']
    steps = ('FROM BASE\nRUN mkdir -p /a/gone /a/kept && busybox chmod 2750 /a && ln -s a /link\n'
             'RUN rmdir /a/gone && echo app:x:7:8::/:/ > /etc/passwd\n' + ''.join(f'COPY {copy}\n' for copy in copies))
    directory = builder.directory(steps, {'f': 'f', 'd/sub/x': 'x', 'passwd': 'app:x:9:10::/:/\n'})
    for path in Path(directory.folder).rglob('*'):
        os.utime(path, (1_600_000_000,) * 2)
    assert builder.image(directory) == builder.with_empty_store().image(directory, '--no-cache')
    directory.write({'Dockerfile': builder.dockerfile(steps + 'COPY d /one\n')})
    builder.with_empty_store().fails(directory, '-o', 'type=cacheonly', says=['/one', 'not a directory'])


def read_calls(process):
    return int(Path(f'/proc/{process.pid}/io').read_text().split('syscr:')[1].split()[0])


@slow
def test_a_build_far_below_the_budget_starts_no_scan_of_the_store(world):
    server = Server(world, '--store-budget=500GiB', '--store-reserve=1MiB')
    buildx = Buildx(world, server.create)
    buildx.build(chain(buildx, 200), '-o', 'type=cacheonly')
    calls = []
    for number in range(3):
        before = read_calls(server.process)
        buildx.build(buildx.directory('FROM scratch\nCOPY f /\n', {'f': str(number)}), '-o', 'type=cacheonly')
        # A scan that is due starts within two samples of the disk.
        time.sleep(2.5)
        calls.append(read_calls(server.process) - before)
    # A scan reads each step and layer. The one of every minute may fall into one of the builds.
    assert sorted(calls)[1] < 400, calls


CONTAINERD_DOCKER = '''#!/bin/bash
cd "$(dirname "$0")"
case "$1 $2" in
'info '*) echo 'overlayfs [[driver-type io.containerd.snapshotter.v1]]' ;;
'image inspect') for id in "${@:5}"; do [[ $4 = *LastTagTime* ]] && echo "$id@$(<images/$id)" || cat "layers/$id"; done ;;
'load '*) cat >"archive$(ls -d archive* 2>/dev/null | wc -l)" && exec "$PYTHON" load.py ;;
esac
'''
CONTAINERD_LOAD = '''import json, pathlib, tarfile
with tarfile.open(max(pathlib.Path().glob('archive*'))) as archive:
    image = json.load(archive.extractfile('index.json'))['manifests'][0]['digest']
    config = json.load(archive.extractfile(json.load(archive.extractfile('manifest.json'))[0]['Config']))
pathlib.Path('images', image).write_text('"2027-01-01T00:00:00Z"')
pathlib.Path('layers', image).write_text(' '.join(config['rootfs']['diff_ids']))
'''


def test_load_into_containerd_does_not_count_on_an_image_that_was_pulled_again(world):
    """Debian 12's Docker has no containerd store, so a script stands for it."""
    builder, daemon = Builder(world), Path(world.path('daemon'))
    for name in 'images', 'layers':
        (daemon / name).mkdir(parents=True)
    (daemon / 'docker').write_text(CONTAINERD_DOCKER)
    (daemon / 'docker').chmod(0o755)
    (daemon / 'load.py').write_text(CONTAINERD_LOAD)
    large = world.random.randbytes(2_000_000)
    directory = builder.directory('FROM scratch\nCOPY large /\nCOPY small /\n', {'large': large})
    for tag in '123':
        directory.write({'small': tag})
        builder.build(directory, '--load', '-t', f'app:{tag}',
                      env={'PATH': f'{daemon}:{os.environ["PATH"]}', 'PYTHON': sys.executable})
        for image in (daemon / 'images').iterdir() if tag == '2' else []:
            image.write_text('"2027-01-02T00:00:00Z"')
    assert [path.stat().st_size > len(large) for path in sorted(daemon.glob('archive*'))] == [True, False, True]


@slow
def test_load_sends_only_the_layers_that_docker_lacks(world):
    builder, docker = Builder(world), Docker(world)
    world.services.append(docker)
    docker.start()
    # This program keeps each archive, and can make the daemon lose an image just before it gets one.
    program, archives = Path(world.path('bin/docker')), Path(world.path('archives'))
    for directory in program.parent, archives:
        directory.mkdir()
    program.write_text(f'#!/bin/sh\n[ "$1" = load ] || exec {docker.client} "$@"\n'
                       f'[ -z "$LOSES" ] || {docker.client} rmi -f $LOSES >/dev/null 2>&1\n'
                       f'tee {archives}/$(ls {archives} | wc -l) | {docker.client} load\n')
    program.chmod(0o755)
    large = world.random.randbytes(2_000_000)
    directory = builder.directory('FROM BASE\nCOPY large /\nCOPY small /\nCMD sha256sum /large && cat /small\n', {'large': large})

    def sent(tag, loses=''):
        directory.write({'small': tag})
        builder.build(directory, '--load', '-t', f'app:{tag}',
                      env={'DOCKER_HOST': docker.socket, 'PATH': f'{program.parent}:{os.environ["PATH"]}', 'LOSES': loses})
        assert docker('run', '--rm', '--pull=never', '--network=none', f'app:{tag}').endswith(f'/large\n{tag}')
        are_whole = [path.stat().st_size > len(large) for path in sorted(archives.iterdir())]
        for path in archives.iterdir():
            path.unlink()
        return are_whole

    assert (sent('1'), sent('2'), sent('3', loses='app:1 app:2')) == ([True], [False], [False, True])
