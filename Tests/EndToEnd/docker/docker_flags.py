"""The flags of `weft docker build` have the meanings of `docker buildx build`, and Docker's rules decide what is rebuilt."""
import base64
import json
import os
import subprocess
from pathlib import Path

from images import HandMade, entry, sha256, shell_layer, tar
from support import ssh_world
from support.docker_world import STAMP, Builder, Directory, WebServer, contents
from support.multiarch import FOREIGN, HOST, index_entries, push_base
from tiers import quick
from world import busybox


@quick
def test_the_registry_gets_the_tags_and_labels_asked_for_and_no_others(world):
    builder, unused = Builder(world), world.registry()
    registry = builder.registry
    directory = builder.directory('LABEL werf.note=mine team=file\nCOPY file /\n' + STAMP, {'file': 'one\n'})
    run = builder.build(
        directory, '--push', '-t', builder.name('1'), '--tag', builder.name('2'), '-t', f'{registry.host}/other',
        '--label', 'team=flag', '--label=werf-like=a=b', env={'WERF_REPO': f'{unused.host}/stages'})
    assert run.output == '' and '[3/3]' in run.errors, run
    digest = registry.manifest('app', '1')[1]
    assert registry.digests('app') == {'1': digest, '2': digest} and registry.digests('other') == {'latest': digest}
    for each, repositories in (registry, ['app', 'base', 'other']), (unused, []):
        assert json.loads(each.request('GET', '/v2/_catalog')[2])['repositories'] == repositories
    assert registry.config('app', '1')['config']['Labels'] == {'werf.note': 'mine', 'team': 'flag', 'werf-like': 'a=b'}
    assert builder.read('1')['/file'].data == b'one\n'
    assert sorted(os.listdir(directory.folder)) == ['Dockerfile', 'file']


def test_file_target_and_build_arguments(world):
    builder = Builder(world)
    steps = ('FROM BASE AS first\nARG GIVEN=no INHERITED=no UNSET=default EMPTY=no\nCOPY file /\n'
             'RUN echo "$GIVEN|$INHERITED|$UNSET|$EMPTY|$UNDECLARED" > /said\nFROM first\nRUN false\n')
    # -f is relative to the working directory, and may be outside the context.
    directory = Directory(world.path('work'), {'build/Other': builder.dockerfile(steps), 'source/file': 'one\n'})
    arguments = ['GIVEN=a=b,c d', 'INHERITED', 'UNSET', 'EMPTY=', 'UNDECLARED=yes']
    image = builder.image(directory, '-f', 'build/Other', '--target', 'first', *(f'--build-arg={each}' for each in arguments),
                          context='source', env={'INHERITED': 'variable'})
    assert image['/said'].data == b'a=b,c d|variable|default||\n' and image['/file'].data == b'one\n', image['/said']
    builder.fails(directory, '-f', 'build/Other', '--target=missing', context='source', says=['missing'])


def test_platforms_and_annotations(world):
    builder = Builder(world)
    registry = builder.registry
    directory = builder.directory(f'FROM {push_base(registry, repository="multi")}\nARG TARGETPLATFORM\n'
                                  'COPY $TARGETPLATFORM /copied\n', {HOST: HOST, FOREIGN: FOREIGN})
    builder.build(directory, '--push', '-t', builder.name('both'), f'--platform={HOST},{FOREIGN}',
                  '--annotation', 'each=1', '--annotation', 'index:whole=2')
    entries = index_entries(registry, 'app', 'both')
    assert set(entries) == {HOST, FOREIGN} and registry.tags('app') == ['both'], entries
    assert registry.manifest('app', 'both')[0]['annotations'] == {'whole': '2'}
    for platform, digest in entries.items():
        image = builder.read(digest)
        assert image['/copied'].data == image['/platform'].data.strip() == platform.encode()
        assert registry.manifest('app', digest)[0]['annotations'] == {'each': '1'}
    # One platform gives a plain manifest, which `image` needs.
    assert builder.image(directory, '--platform', FOREIGN)['/copied'].data == FOREIGN.encode()


def test_secrets_reach_the_step_and_nothing_else(world):
    builder, values = Builder(world), [f'secret-value-{number}' for number in range(3)]
    mounts = ' '.join(f'--mount=type=secret,id={name},required' for name in ('file', 'variable', 'SAME'))
    directory = builder.directory(f'RUN {mounts} cd /run/secrets && cat file variable SAME | sha256sum > /sum\n')
    Path(world.path('token')).write_text(values[0])
    flags = ['--secret', f'id=file,src={world.path("token")}', '--secret=id=variable,env=TOKEN', '--secret', 'id=SAME']
    builder.fails(directory, says=['Dockerfile:2'])
    run, image = builder.attempt(directory, *flags, env={'TOKEN': values[1], 'SAME': values[2]})
    assert image and image['/sum'].data[:64].decode() == sha256(''.join(values).encode()).removeprefix('sha256:'), run
    assert 'secret-value' not in run.all + str(image)
    found = subprocess.run(['grep', '-rl', '--devices=skip', 'secret-value', world.store, world.home], capture_output=True)
    assert not found.stdout, found.stdout
    # A secret's value is in no cache key.
    assert builder.image(directory, *flags, env={'TOKEN': 'other', 'SAME': 'other'})['/sum'] == image['/sum']


def test_ssh_agents_and_keys(world):
    builder, server = Builder(world), ssh_world.Server(world)
    agent, other, key = server.agent('running'), server.agent('other'), server.key('file')
    project = server.project(''.join(
        f'RUN --mount=type=ssh,required{option} log-in > /said-{number}\n'
        for number, option in enumerate(['', ',id=socket', ',id=key'])))
    flags = ['--network=host', f'--ssh=socket={other["SSH_AUTH_SOCK"]}', '--ssh', f'key={key}']
    # A running agent is forwarded only on request.
    builder.fails(project, *flags, env=agent, says=['Dockerfile:5'])
    image = builder.image(project, *flags, '--ssh', 'default', env=agent)
    said = [image[f'/said-{number}'].data.decode() for number in range(3)]
    assert all('logged in 42' in text for text in said) and 'keys: running ' in said[0] and 'keys: other ' in said[1], said


def test_added_hosts_and_networks(world):
    builder, web = Builder(world), WebServer(world, {'page': b'hello\n'})
    directory = builder.directory(f'RUN cat /etc/hosts > /hosts; busybox wget -qO- {web.url}/page > /page || echo none > /page\n')
    image = builder.image(directory, '--network', 'host', '--add-host', 'one:127.0.0.2', '--add-host=two=127.0.0.3')
    lines = [line.split() for line in image['/hosts'].data.decode().splitlines()]
    assert ['127.0.0.2', 'one'] in lines and ['127.0.0.3', 'two'] in lines and image['/page'].data == b'hello\n', lines
    assert builder.image(directory, '--network=none', '--no-cache')['/page'].data == b'none\n'
    builder.fails(directory, '--network=elsewhere', says=['elsewhere'])


def test_no_cache_and_its_filter(world):
    builder = Builder(world)
    directory = builder.directory(
        f'FROM BASE AS one\nENV STAGE=1\n{STAMP}FROM BASE AS two\nENV STAGE=2\n{STAMP}'
        'FROM scratch\nCOPY --from=one /stamp /stamps/one\nCOPY --from=two /stamp /stamps/two\n')
    stamps = contents(builder.image(directory), '/stamps')
    for flags, rebuilt in [([], []), (['--no-cache-filter', 'two'], ['two']), (['--no-cache-filter=one,two'], ['one', 'two']),
                           (['--no-cache'], ['one', 'two'])]:
        before, stamps = stamps, contents(builder.image(directory, *flags), '/stamps')
        assert [name for name in ('one', 'two') if stamps[name] != before[name]] == rebuilt, flags
    # Later builds reuse the newest results.
    assert contents(builder.image(directory), '/stamps') == stamps


def test_a_moved_base_tag_rebuilds(world):
    builder = Builder(world)
    directory = builder.directory(STAMP)
    stamp = builder.image(directory)['/stamp']
    assert builder.image(directory, '--pull')['/stamp'] == stamp
    for version, flags in (b'2', []), (b'3', ['--pull']):
        HandMade([shell_layer(busybox()), tar([entry('version', version)])]).push(builder.registry, 'base', '1')
        image = builder.image(directory, *flags)
        assert image['/version'].data == version and image['/stamp'] != stamp, flags
        stamp = image['/stamp']


def test_new_content_behind_add_rebuilds(world):
    builder, web = Builder(world), WebServer(world, {'page': b'one\n'})
    directory = builder.directory(f'ADD {web.url}/page /page\n{STAMP}')
    first = builder.image(directory)
    assert builder.image(directory) == first
    web.pages['page'] = b'two\n'
    second = builder.image(directory)
    assert second['/page'].data == b'two\n' and second['/stamp'] != first['/stamp']


def test_the_image_id_is_reported_and_stays(world):
    builder = Builder(world)
    directory, name = builder.directory('COPY file /\n' + STAMP, {'file': 'one\n'}), builder.name('1')
    run = builder.build(directory, '-q', '--push', '-t', name, '--iidfile', '../id', '--metadata-file', '../metadata.json')
    manifest, digest = builder.registry.manifest('app', '1')
    identifier = manifest['config']['digest']
    assert run.output == identifier + '\n' and 'step' not in run.errors, run
    assert Path(world.path('id')).read_text() == identifier
    metadata = json.loads(Path(world.path('metadata.json')).read_text())
    assert metadata['containerimage.digest'] == metadata['containerimage.descriptor']['digest'] == digest, metadata
    assert metadata['containerimage.config.digest'] == identifier and metadata['image.name'] == name, metadata
    os.utime(directory.path('file'), (1, 1))
    directory.write({'unused': 'new\n'})
    assert builder.build(directory, '--quiet', '--push', '-t', name).output == run.output
    assert builder.registry.digests('app') == {'1': digest}
    directory.write({'file': 'two\n'})
    assert builder.build(directory, '-q', '--push', '-t', name).output != run.output


def test_progress_goes_to_standard_error(world):
    builder = Builder(world)
    directory = builder.directory('RUN echo $((6 * 7)) is said\n')
    for mode, is_shown in ('plain', True), ('auto', True), ('quiet', False):
        run = builder.build(directory, '--no-cache', f'--progress={mode}', '-o', 'type=cacheonly')
        assert ('42 is said' in run.errors) == is_shown and 'is said' not in run.output, f'{mode}: {run}'
    builder.fails(directory, '--progress=loud', says=['loud'])


def test_source_date_epoch_is_the_creation_time(world):
    builder = Builder(world)
    directory = builder.directory('COPY Dockerfile /\n')
    for flags, variables, created in [
            ([], {'SOURCE_DATE_EPOCH': '1700000000'}, '2023-11-14T22:13:20Z'),
            (['--build-arg=SOURCE_DATE_EPOCH=86400'], {'SOURCE_DATE_EPOCH': '1700000000'}, '1970-01-02T00:00:00Z')]:
        builder.build(directory, '--push', '-t', builder.name('1'), *flags, env=variables)
        assert builder.registry.config('app', '1')['created'] == created


def test_other_flags_are_refused_by_name_or_ignored_with_a_warning(world):
    builder = Builder(world)
    directory = builder.directory(STAMP)
    for flag in '--attest=type=other', '--allow=security.insecure', '--policy=strict=true':
        builder.fails(directory, '--push', '-t', builder.name('refused'), flag, says=[flag.partition('=')[0]])
    assert builder.registry.tags('app') == []
    run = builder.build(directory, '--push', '-t', builder.name('1'), '--cache-from', 'type=gha', '--cache-to=type=inline')
    assert all(text in run.errors for text in ('--cache-from is ignored', '--cache-to is ignored', 'type=registry')), run
    assert builder.registry.tags('app') == ['1'], run


def test_errors_name_the_line_and_publish_nothing(world):
    builder = Builder(world)
    flags = ['--push', '-t', builder.name('1'), f'--iidfile={world.path("id")}']
    for step in 'RUN exit 3', 'COPY missing /', 'COYP file /':
        for quiet in [], ['-q']:
            builder.fails(builder.directory(f'ENV A=1\n{step}\n'), *flags, *quiet, says=['Dockerfile:3'])
    directory = builder.directory(STAMP)
    builder.fails(directory, *flags, context='absent', says=['absent'])
    builder.fails(directory, *flags, '-f', 'Absent', says=['Absent'])
    builder.fails(directory, '--push', says=['tag'])
    builder.fails(directory, '--push', '-t', f'{builder.registry.host}/UPPER', says=['UPPER'])
    assert builder.registry.tags('app') == [] and not os.path.exists(world.path('id'))


def test_logins_come_from_the_docker_config(world):
    builder = Builder(world, world.registry(locked=True))
    registry, directory = builder.registry, builder.directory(STAMP)
    login = base64.b64encode(f'{registry.USER}:{registry.PASSWORD}'.encode()).decode()
    config = Directory(world.path('config'), {'config.json': json.dumps({'auths': {registry.host: {'auth': login}}})})
    builder.fails(directory, '--push', '-t', builder.name('1'), says=[registry.host])
    assert '/stamp' in builder.image(directory, '--docker-config', config.folder)
    assert '/stamp' in builder.image(directory, env={'DOCKER_CONFIG': config.folder})


def test_a_variable_names_the_store(world):
    builder = Builder(world)
    directory = builder.directory(STAMP)
    stamp = builder.image(directory)['/stamp']
    for store, is_reused in (world.store, True), (world.path('other-store'), False):
        subprocess.run([world.program, 'docker', 'build', '--push', '-t', builder.name('1'), directory.folder], check=True,
                       env=world.environment(WERF_BACKEND_STORAGE_PATH=store), capture_output=True, timeout=120)
        assert (builder.read('1')['/stamp'] == stamp) == is_reused, store


def test_weft_build_points_to_this_command(world):
    files = {'Dockerfile': 'FROM scratch\nCOPY Dockerfile /\n'}
    for directory in Directory(world.path('plain'), files), world.project(files):
        world.fails(directory, 'build', says='weft docker build')


def test_every_image_takes_a_step_that_ran_again_for_another(world):
    builder = Builder(world)
    directory = builder.directory(
        f'FROM BASE AS shared\n{STAMP}FROM shared AS above\nLABEL a=b\nFROM scratch AS copy\nCOPY --from=shared /stamp /\n')

    def stamps():
        return {builder.image(directory, '--target', target)['/stamp'].data for target in ('above', 'copy', 'shared')}

    before = stamps()
    fresh = builder.image(directory, '--target=shared', '--no-cache')['/stamp'].data
    assert len(before) == 1 and fresh not in before and stamps() == {fresh}
    run, image = builder.attempt(directory, '--no-cache-filter=absent')
    assert image['/stamp'].data == fresh and 'absent' in run.errors, run
