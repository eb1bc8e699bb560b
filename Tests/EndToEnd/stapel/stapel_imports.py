"""Imports and dependencies of Stapel images: what is copied, what rebuilds, the `import-metadata-` tags, and the mesh."""
import os
import tarfile

from images import HandMade, diff_ids, entry, files, folder, link, push_shell, shell_layer, tar
from mesh_world import CLIENT, Mesh
from support.registry_proxy import error, start_proxy
from support.stapel_world import document, rebuilt, sha, tag, take
from tiers import long, quick, slow
from world import SHELL, busybox, image, werf

PREFIX = 'import-metadata-'
STAGE = 'dependenciesAfterInstall'
ONE_FILE = 'db10b9bc87bc40fdd71e1a7936da0206'  # werf's checksum of /app/a.txt with the line `one`
WRITE = 'mkdir /app; echo one > /app/a.txt'


def pair(base, command=WRITE, add='/app', **more):
    """A werf.yaml in which `app` imports what `source` writes."""
    return {'werf.yaml': werf(document(image='source', from_=base, shell={'install': command}),
                              document(image='app', from_=base, import_=[take('source', add, **more)]))}


def edit(project, changed):
    project.write(changed)
    project.commit()


def regular(text, mode=0o644, uid=0, gid=0):
    return tarfile.REGTYPE, mode, uid, gid, sha(text)


def import_tags(registry, repository='shop'):
    return {name: registry.config(repository, name)['config']['Labels']
            for name in registry.tags(repository) if name.startswith(PREFIX)}


def delete(registry, name):
    registry.delete_manifest('shop', registry.manifest('shop', name)[1])


def top_layer(registry, run, name='source'):
    return registry.manifest('shop', tag(run, name))[0]['layers'][-1]['digest']


@quick
def test_files_come_from_every_kind_of_source(world):
    registry = world.registry()
    base = HandMade([shell_layer(busybox()), tar([
        *map(folder, ['dev', 'proc', 'sys', 'etc']),
        entry('etc/passwd', b'root:x:0:0::/:/bin/sh\napp:x:70:70::/:/bin/sh\n'),
        entry('etc/group', b'staff:x:50:\n'), folder('usr'), folder('usr/lib'), entry('usr/lib/kept'),
        link('lib', 'usr/lib')])]).push(registry, 'base', '1')
    external = HandMade([tar([folder('opt'), entry('opt/tool', b'tool', 0o4755), entry('opt/gone')]),
                         tar([folder('opt'), entry('opt/.wh.gone')])]).push(registry, 'external', '1')
    source = document(image='source', from_=base, shell={
        'install': ['mkdir -p /out/sub /out/logs /run /nested/run; echo early > /out/a.txt; echo x > /run/x',
                    'echo b > /out/sub/b.txt; echo c > /out/logs/c.log; echo y > /nested/run/y',
                    'mkfifo /out/pipe; ln -s /out/a.txt /link'],
        'setup': 'echo late > /out/a.txt'})
    imports = [
        take('source', '/out/a.txt', '/early', stage='install'), take('source', '/out/a.txt', '/late', stage='beforeSetup'),
        take('source', '/out', '/all', excludePaths=['logs']),
        take('source', '/out', '/texts', includePaths=['**/*.txt'], owner='app', group='staff'),
        take('source', '/out/sub', '/lib'), take('source', '/out/logs/c.log', '/tmp', owner=11111),
        take('source', '/link'), take(external, '/opt'), take('docker', '/made'),
        {'artifact': 'old', 'add': '/old', 'to': '/all/sub', 'before': 'install'}]
    ours = world.project({'busybox': busybox(), 'Dockerfile': SHELL + 'RUN echo made > /made\n', 'werf.yaml': werf(
        source, image('docker'), document(artifact='old', from_=base, shell={'install': 'mkdir /old; echo o > /old/o'}),
        document(image='app', from_=base, import_=imports, shell={'setup': 'cat /early /late > /seen'}),
        document(image='root', from_='scratch', import_=[take('source', '/', includePaths=['**/*'])]))})
    run = world.build(ours, f'--repo={registry.host}/shop')

    before = files(registry, 'base', '1')
    after = files(registry, 'shop', tag(run))
    added = {path: facts for path, facts in after.items() if before.get(path) != facts}
    directory = (tarfile.DIRTYPE, 0o755, 0, 0, '')
    owned = (tarfile.DIRTYPE, 0o755, 70, 50, '')
    assert added == {
        'early': regular('early\n'), 'late': regular('late\n'), 'seen': regular('early\nlate\n'),
        'all': directory, 'all/a.txt': regular('late\n'), 'all/pipe': (tarfile.FIFOTYPE, 0o644, 0, 0, ''),
        # The artifact's target is excluded from the import around it.
        'all/sub': directory, 'all/sub/o': regular('o\n'),
        'texts': owned, 'texts/a.txt': regular('late\n', uid=70, gid=50),
        'texts/logs': owned, 'texts/sub': owned, 'texts/sub/b.txt': regular('b\n', uid=70, gid=50),
        'usr/lib/b.txt': regular('b\n'), 'tmp/c.log': regular('c\n', uid=11111),
        'link': (tarfile.SYMTYPE, 0o777, 0, 0, '/out/a.txt'),
        'opt': directory, 'opt/tool': regular('tool', 0o4755), 'made': regular('made\n')}, added
    assert before.keys() <= after.keys(), after
    whole = files(registry, 'shop', tag(run, 'root'))
    assert 'nested/run/y' in whole and 'bin/busybox' in whole and not {'run', 'proc', 'dev', 'sys'} & whole.keys(), whole
    assert f'external-image:{external}' in [labels['source-stage-id'] for labels in import_tags(registry).values()]


def test_only_a_change_of_the_imported_files_rebuilds(world):
    base = push_shell(world.registry(), busybox())
    ours = world.project(pair(base, excludePaths=['*.log']))
    first = world.build(ours)
    for command, is_rebuilt in [('echo x > /app/x.log; echo y > /y', False), ('/bin/busybox chmod 755 /app/a.txt', True),
                                ('ln -s a /app/l', True), ('ln -s b /app/l', True), ('echo two > /app/a.txt', True)]:
        edit(ours, pair(base, f'{WRITE}; {command}', excludePaths=['*.log']))
        run = world.build(ours)
        assert rebuilt(run, 'source') == ['install'] and rebuilt(run) == [STAGE] * is_rebuilt, (command, run.report)
        assert (tag(run) != tag(first)) == is_rebuilt, command
        if 'chmod' in command:
            assert tag(run)[:56] == tag(first)[:56], "modes are not in werf's digest"
            assert world.weft(ours, 'run', 'app', '--', 'stat', '-c', '%a', '/app/a.txt').output.split()[-1] == '755'


def test_the_tag_is_written_read_and_restored(world):
    proxy = start_proxy(world)
    registry, repo = proxy.registry, f'--repo={proxy.host}/shop'
    ours = world.project(pair(push_shell(registry, busybox())))
    first = world.build(ours, repo)
    content = registry.config('shop', tag(first, 'source'))['config']['Labels']['werf-stage-content-digest']
    source_id = sha(':::'.join(['SourceImageContentDigest', content, 'Add', '/app', 'IncludePaths', '', 'ExcludePaths', '']))
    name = PREFIX + source_id
    written = import_tags(registry)
    assert written == {name: {'werf': 'shop', 'import-source-id': source_id, 'source-stage-id': tag(first, 'source'),
                              'checksum': ONE_FILE, 'weft.import-digest': written[name]['weft.import-digest']}}, written

    def references(*arguments, **options):
        proxy.requests.clear()
        assert tag(world.build(ours, repo, *arguments, **options)) == tag(first)
        return [request.reference for request in proxy.requests]

    assert name not in references()
    elsewhere = references(store=world.path('second'))
    assert name in elsewhere and top_layer(registry, first) not in elsewhere, elsewhere

    delete(registry, name)
    references('--check-built-images', store=world.path('third'))
    world.weft(ours, 'explain', 'app', repo, store=world.path('fourth'))
    assert not import_tags(registry)
    proxy.handle = lambda request: (
        error(403, 'DENIED', 'not this tag') if (request.method, request.reference) == ('PUT', name) else None)
    assert f'the tag {name} was not written' in world.build(ours, repo).all
    proxy.handle = lambda request: None
    references()
    assert import_tags(registry) == written


def test_the_tag_of_another_tool_is_taken(world):
    registry = world.registry()
    repo = f'--repo={registry.host}/shop'
    ours = world.project(pair(push_shell(registry, busybox())))
    first = world.build(ours, repo)
    [(name, labels)] = import_tags(registry).items()
    del labels['weft.import-digest']
    theirs = labels | {'checksum': 'f' * 32}
    HandMade([tar([])], {'Labels': theirs}).push(registry, 'shop', name)
    run = world.build(ours, repo, store=world.path('second'))
    assert rebuilt(run) == [STAGE] and tag(run)[:56] != tag(first)[:56], run.report
    assert 'f' * 32 in registry.config('shop', tag(run))['config']['Labels'].values()
    assert import_tags(registry) == {name: theirs}


def test_a_broken_source_is_rejected_and_its_new_files_are_imported(world):
    registry = world.registry()
    repo = f'--repo={registry.host}/shop'
    base = push_shell(registry, busybox())
    command = f'{WRITE}; cat /proc/sys/kernel/random/uuid > /app/id'
    ours = world.project(pair(base, command))
    first = world.build(ours, repo)
    registry.lose_blob(top_layer(registry, first))
    # The second import has no tag yet, so its checksum needs the lost layer.
    other = document(image='other', from_=base, import_=[take('source', '/app/id')])
    edit(ours, {'werf.yaml': pair(base, command)['werf.yaml'] + '---\n' + other})
    run = world.build(ours, repo, store=world.path('second'))
    assert tag(first, 'source') + '-rejected' in registry.tags('shop'), run
    ids = {files(registry, 'shop', tag(run, name))['app/id'] for name in ['source', 'app', 'other']}
    assert len(ids) == 1 and files(registry, 'shop', tag(first))['app/id'] not in ids, ids
    assert tag(run)[:56] == tag(first)[:56], "werf's digest follows the tag"


def test_a_dry_run_finds_the_source_in_a_secondary_repo(world):
    registry = world.registry()
    ours = world.project(pair(push_shell(registry, busybox())))
    first = world.build(ours, f'--repo={registry.host}/shop')
    run = world.weft(ours, 'explain', 'app', f'--repo={registry.host}/new', f'--secondary-repo={registry.host}/shop',
                     '--json', store=world.path('second'))
    assert tag(first)[:56] in run.output, run
    assert not registry.tags('new')


def test_mistakes_name_the_import(world):
    base = push_shell(world.registry(), busybox())
    ours = world.project(pair(base, add='/app/none'))
    world.fails(ours, 'build', says=['werf.yaml:', '/app/none', 'No such file or directory'])
    edit(ours, pair(base, owner='ghost'))
    world.fails(ours, 'build', says=['werf.yaml:', 'no user "ghost"'])
    edit(ours, pair(base, to='/etc/passwd'))
    world.fails(ours, 'build', says=['werf.yaml:', '/etc/passwd, which is not a directory'])
    edit(ours, pair(base, includePaths=['none']))
    assert 'matches no file' in world.build(ours).all


def test_dependencies_set_variables(world):
    registry = world.registry()
    base, repo = push_shell(registry, busybox()), f'{registry.host}/shop'
    kinds = ['ImageName', 'ImageRepo', 'ImageTag', 'ImageID', 'ImageDigest']
    app = document(image='app', from_=base, shell={'install': 'echo "$ImageTag" > /before', 'setup': 'echo "$ImageTag" > /after'},
                   dependencies=[{'image': 'other', 'after': 'install',
                                  'imports': [{'type': kind, 'targetEnv': kind} for kind in kinds]}])

    def config(version):
        return {'werf.yaml': werf(document(image='other', from_=base, shell={'install': f'echo {version} > /v'}), app)}

    ours = world.project(config(1))
    run = world.build(ours, f'--repo={repo}')
    other = tag(run, 'other')
    manifest, digest = registry.manifest('shop', other)
    values = [f'{repo}:{other}', repo, other, manifest['config']['digest'], digest]
    assert set(registry.config('shop', tag(run))['config']['Env']) == {
        'PATH=/bin', *(f'{kind}={value}' for kind, value in zip(kinds, values, strict=True))}
    found = files(registry, 'shop', tag(run))
    assert (found['before'], found['after']) == (regular('\n'), regular(other + '\n'))
    edit(ours, config(2))
    assert rebuilt(world.build(ours, f'--repo={repo}')) == [STAGE, 'setup']


@slow
def test_a_node_computes_the_checksum(world):
    mesh = Mesh(world, 'a', clients={CLIENT: 'default', 'guest': 'unknown'})
    registry = mesh.registry()
    base = push_shell(registry, busybox())
    flags = [f'--repo={registry.host}/shop', '--insecure-registry']

    def has_source(run):
        layer = diff_ids(registry, 'shop', tag(run, 'source'))[-1].removeprefix('sha256:')
        return layer in os.listdir(os.path.join(world.store, 'layers'))

    # The client that publishes a layer has it, so another one builds the source.
    ours = world.project(pair(base))
    mesh.build(ours, 'source', *flags, store=world.path('publisher'))
    run = mesh.build(ours, *flags)
    assert [labels['checksum'] for labels in import_tags(registry).values()] == [ONE_FILE]
    assert files(registry, 'shop', tag(run))['app/a.txt'] == regular('one\n')
    edit(ours, pair(base, add='/none'))
    world.fails(ours, 'build', *mesh.flags(), *flags, says=['werf.yaml:', '/none', 'No such file or directory'])
    assert mesh['a'].log.count('import checksum computed') == 1 and not has_source(run)

    # The node defines no such class, and computes nothing for it.
    edit(ours, pair(base, add='/app/a.txt'))
    mesh.build(ours, *flags, mesh=mesh.flags(client='guest', **{'class': 'unknown'}), store=world.path('guest'))
    assert 'import checksum for class `unknown`' in mesh['a'].log, mesh['a'].log

    # The node lacks a source that was built without the mesh. The client's checksums equal the node's.
    edit(ours, pair(base, WRITE + '; echo > /more'))
    world.build(ours, 'source', *flags, store=world.path('publisher'))
    run = mesh.build(ours, *flags)
    assert rebuilt(run) == [] and has_source(run), run
    assert mesh['a'].log.count('import checksum computed') == 1


@long
def test_one_stage_imports_from_400_images(world):
    registry = world.registry()
    sources = [HandMade([tar([entry('file', str(n).encode())])]).push(registry, 'source', str(n)) for n in range(400)]
    imports = [take(source, '/file', f'/all/{n}') for n, source in enumerate(sources)]
    ours = world.project({'werf.yaml': werf(document(image='app', from_='scratch', import_=imports))})
    found = files(registry, 'shop', tag(world.build(ours, f'--repo={registry.host}/shop')))
    assert [found[f'all/{n}'] for n in range(400)] == [regular(str(n)) for n in range(400)]
