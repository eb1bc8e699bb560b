"""Outputs of `weft docker build`, read by the programs that they are for."""
import json
import os
import stat
import subprocess
import tarfile
from pathlib import Path

import cleanups
from images import HandMade, entry, link, tar
from other_tools import Docker
from support.docker_world import STAMP, Builder, Directory, assert_error
from support.image_contents import layer_entries
from support.multiarch import FOREIGN, HOST, index_entries
from support.output_checks import FILES
from support.registry_proxy import error, start_proxy
from world import need


def test_registry_and_image_outputs(world):
    builder = Builder(world)
    directory, registry = builder.directory(STAMP), builder.registry
    builder.build(directory, '-o', 'type=registry', '-t', builder.name('registry'))
    builder.build(directory, '--output', f'type=image,"name={builder.name("one")},{builder.name("two")}",push=true')
    builder.build(directory, '--output=type=image', '-t', builder.name('unpushed'))
    digests = registry.digests('app')
    assert set(digests) == {'registry', 'one', 'two'} and len(set(digests.values())) == 1, digests
    builder.fails(directory, '-o', 'type=floppy', says=['floppy'])


def test_an_index_is_pushed_while_another_job_pushes_its_images(world):
    """The proxy answers the first put of each tag as docker-registry does in that race."""
    refused = set()

    def handle(request):
        if (request.method, request.kind) == ('PUT', 'manifests') and request.reference in {'one', 'two'} - refused:
            refused.add(request.reference)
            return error(400, 'MANIFEST_BLOB_UNKNOWN', 'blob unknown to registry')

    proxy = start_proxy(world, handle)
    builder = Builder(world, proxy.registry)
    builder.build(builder.directory('FROM scratch\nCOPY file /\n', {'file': ''}), f'--platform={HOST},{FOREIGN}', '--push',
                  '-t', f'{proxy.host}/app:one', '-t', f'{proxy.host}/app:two')
    assert refused == {'one', 'two'}
    for tag in refused:
        assert set(index_entries(proxy.registry, 'app', tag)) == {HOST, FOREIGN}


def test_without_an_output_the_result_stays_in_the_cache(world):
    builder = Builder(world)
    for number, flags in enumerate([[], ['-o', 'type=cacheonly']]):
        directory = builder.directory(f'RUN echo {number} stamp=$(cat /proc/sys/kernel/random/uuid) | busybox tee /stamp\n')
        run = builder.build(directory, '-t', builder.name('unpushed'), *flags)
        assert run.output == '' and ('--push' in run.errors) == (not flags), run
        assert builder.image(directory)['/stamp'].data.decode().strip() in run.errors
    assert 'unpushed' not in builder.registry.tags('app')


def test_image_archives_hold_the_pushed_image(world):
    skopeo, builder = need('skopeo'), Builder(world)
    directory = builder.directory(FILES + STAMP + 'CMD ["true"]\n', {'gone': ''})
    pushed, path = builder.image(directory), Path(world.path('image.tar'))
    for kind in 'oci', 'docker':
        for destination in path, '-':
            path.unlink(missing_ok=True)
            run = builder.build(directory, '-t', builder.name('1'), '-o', f'type={kind},dest={destination}')
            assert bool(run.data) == (destination == '-'), run
            if run.data:
                path.write_bytes(run.data)
            source = f'{kind}-archive:{path}' + f':{builder.name("1")}' * (kind == 'docker')
            subprocess.run([skopeo, 'copy', '--quiet', '--dest-tls-verify=false', source, f'docker://{builder.name("copy")}'],
                           env=world.environment(REGISTRY_AUTH_FILE=world.path('auth.json')), check=True)
            assert builder.read('copy') == pushed, (kind, destination)
    builder.build(directory, '-t', builder.name('1'), '-o', 'type=oci,tar=false,dest=../layout')
    assert list(builder.reader.from_layout(world.path('layout')).values()) == [pushed]
    assert '1' not in builder.registry.tags('app')


def test_tar_and_local_outputs_hold_the_files(world):
    builder = Builder(world)
    directory = builder.directory(FILES, {'gone': ''})
    files = {path[1:]: each for path, each in builder.image(directory).items() if path.startswith('/')}
    assert files['tree/file'] == (tarfile.REGTYPE, '0o640', 12, 34, b'kept\n') and 'tree/gone' not in files
    builder.build(directory, '-o', 'type=tar,dest=../files.tar', '-o', 'type=local,dest=../long')
    for data in Path(world.path('files.tar')).read_bytes(), builder.build(directory, '-o', '-').data:
        assert {path: each for path, each in layer_entries(data).items() if path not in ('', '.')} == files
    Directory(world.path('short'), {'mine': 'stays', 'tree/file': 'is replaced'})
    builder.build(directory, '-o', '../short')
    assert Path(world.path('short/mine')).read_text() == 'stays'
    for name in 'long', 'short':
        tree = Path(world.path(name, 'tree'))
        assert {path.name: stat.filemode(path.lstat().st_mode) for path in tree.iterdir()} == {
            'file': '-rw-r-----', 'link': 'lrwxrwxrwx', 'empty': 'drwx------'}
        assert (tree / 'link').read_text() == 'kept\n' and os.path.isfile(world.path(name, 'bin/busybox'))


def test_a_local_output_has_a_directory_for_each_platform(world):
    builder = Builder(world)
    directory = builder.directory('FROM scratch\nARG TARGETPLATFORM\nCOPY $TARGETPLATFORM /file\n',
                                  {HOST: HOST, FOREIGN: FOREIGN})
    builder.build(directory, f'--platform={HOST},{FOREIGN}', '-o', 'type=local,dest=../out')
    found = {path.name: (path / 'file').read_text() for path in Path(world.path('out')).iterdir()}
    assert found == {platform.replace('/', '_'): platform for platform in (HOST, FOREIGN)}


def test_a_local_output_writes_nothing_outside_its_destination(world):
    builder, outside = Builder(world), Directory(world.path('outside'), {'file': 'untouched'})

    def state():
        return [(path, path.stat().st_ctime_ns) for path in (Path(outside.folder), *Path(outside.folder).iterdir())]

    def export(directory, destination):
        run = builder.run(directory, '-o', f'type=local,dest={world.path(destination)}')
        if run.code:
            assert_error(run)
        assert state() == before, f'{destination}: {run}'
        return run

    before = state()
    # One build leaves links in the destination, and the next has a file and a directory in their places.
    links = builder.directory('FROM scratch\nCOPY tree /\n', {'tree/plain': ''})
    for name, target in ('file', outside.path('file')), ('absolute', outside.folder), ('relative', '../outside'):
        os.symlink(target, links.path(f'tree/{name}'))
    for number, path in enumerate(['file', 'absolute/file', 'relative/new']):
        assert export(links, f'out-{number}').code == 0 and os.readlink(world.path(f'out-{number}/relative')) == '../outside'
        export(builder.directory('FROM scratch\nCOPY --chmod=700 tree /\n', {f'tree/{path}': 'planted'}), f'out-{number}')
    for number, layers in enumerate([
            [[entry('../outside/new')]], [[link('out', outside.folder), entry('out/new')]],
            [[link('out', '../outside')], [entry('out/file', b'planted')]],
            [[link('out', '../outside')], [entry('out/.wh.file')]],
            [[entry('hard', kind=tarfile.LNKTYPE, target='../outside/file')]]]):
        base = HandMade([tar(entries) for entries in layers]).push(builder.registry, 'odd', str(number))
        export(builder.directory(f'FROM {base}\n'), f'odd-{number}')


def test_load_gives_the_image_to_the_daemon_of_docker_host(world):
    builder, docker = Builder(world), Docker(world)
    directory = builder.directory(STAMP + 'CMD ["cat", "/stamp"]\n')
    variables = {'DOCKER_HOST': docker.socket, 'PATH': f'{os.path.dirname(docker.client)}:{os.environ["PATH"]}'}
    names = [builder.name('1'), builder.name('2')]
    flags = ['--load', '-t', names[0], '-t', names[1]]
    builder.fails(directory, *flags, env=variables, says=['docker'])
    world.services.append(docker)
    docker.start()
    run = builder.build(directory, '-q', *flags, env=variables)
    loaded = json.loads(docker('image', 'inspect', names[0]))[0]
    assert run.output == loaded['Id'] + '\n' and sorted(loaded['RepoTags']) == names and not loaded['Config']['Labels'], loaded
    assert builder.registry.tags('app') == []
    stamp = docker('run', '--rm', '--pull=never', '--network=none', names[1])
    assert stamp.strip() == builder.image(directory)['/stamp'].data.decode().strip()
    # Without a destination, a docker archive is loaded.
    run = builder.build(directory, '-o', 'type=docker', '--push', '-t', builder.name('3'), env=variables)
    assert run.output == '' and json.loads(docker('image', 'inspect', builder.name('3')))[0]['Id'] == loaded['Id'], run
    assert builder.registry.manifest('app', '3')[0]['config']['digest'] == loaded['Id']


def test_results_are_cache_for_host_cleanup(world):
    builder = Builder(world)
    directory = builder.directory(STAMP)
    first = builder.image(directory)['/stamp']
    both = builder.directory('FROM scratch\nCOPY file /\n', {'file': 'one'})
    builder.build(both, f'--platform={HOST},{FOREIGN}', '-o', 'type=cacheonly')
    cleanups.age(world.store)
    cleanups.clean(world, '--budget=1GiB')
    assert builder.image(directory)['/stamp'] == first
    cleanups.age(world.store)
    said = cleanups.clean(world, '--budget=0B')
    assert not cleanups.layers(world) and 'root' not in said['kept'], said
    assert builder.image(directory)['/stamp'] != first
    builder.build(both, f'--platform={HOST},{FOREIGN}', '-o', '../out')
    assert [path.read_text() for path in Path(world.path('out')).glob('*/file')] == ['one', 'one']
