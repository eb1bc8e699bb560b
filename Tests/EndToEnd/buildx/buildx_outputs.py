"""What `weft docker serve` gives back to buildx: files, archives, digests and provenance."""
import json
import os
import stat
import subprocess
import tarfile
from pathlib import Path

from other_tools import Docker
from support import git_servers
from support.buildx_world import served
from support.docker_world import STAMP
from support.image_contents import layer_entries
from support.output_checks import FILES, digest_set, package_url, provenance
from world import need


def test_files_and_archives_hold_the_pushed_image(world):
    skopeo, (_, buildx) = need('skopeo'), served(world)
    directory = buildx.directory(FILES + STAMP + 'CMD ["true"]\n', {'gone': ''})
    pushed = buildx.image(directory)
    files = {path[1:]: each for path, each in pushed.items() if path.startswith('/')}
    assert files['tree/file'] == (tarfile.REGTYPE, '0o640', 12, 34, b'kept\n') and 'tree/gone' not in files

    buildx.build(directory, '-o', 'type=tar,dest=../files.tar', '-o', 'type=local,dest=../out')
    for data in Path(world.path('files.tar')).read_bytes(), buildx.build(directory, '-o', '-').data:
        assert {path: each for path, each in layer_entries(data).items() if path not in ('', '.')} == files
    out = Path(world.path('out'))
    assert {str(path.relative_to(out)) for path in out.rglob('*')} == set(files)
    assert {path.name: stat.filemode(path.lstat().st_mode) for path in (out / 'tree').iterdir()} == {
        'file': '-rw-r-----', 'link': 'lrwxrwxrwx', 'empty': 'drwx------'}
    assert (out / 'tree/link').read_text() == 'kept\n' and (out / 'bin/busybox').read_bytes() == files['bin/busybox'].data

    for kind in 'oci', 'docker':
        buildx.build(directory, '-t', buildx.name('unpushed'), '-o', f'type={kind},dest=../{kind}.tar')
        source = f'{kind}-archive:{world.path(kind)}.tar' + f':{buildx.name("unpushed")}' * (kind == 'docker')
        subprocess.run([skopeo, 'copy', '--quiet', '--dest-tls-verify=false', source, f'docker://{buildx.name(kind)}'],
                       env=world.environment(REGISTRY_AUTH_FILE=world.path('auth.json')), check=True)
        assert buildx.read(kind) == pushed, kind
    buildx.build(directory, '-t', buildx.name('unpushed'))
    assert 'unpushed' not in buildx.registry.tags('app')


def test_provenance_and_the_files_with_digests(world):
    _, buildx = served(world)
    registry, remote = buildx.registry, 'https://git.invalid/team/shop.git'
    source = git_servers.repository(world, 'source.git', {
        'Dockerfile': buildx.dockerfile('ARG KEY\nRUN echo $KEY | sha256sum > /sum\n')})
    source.git('remote', 'add', 'origin', remote)
    commit, base = git_servers.head(source), registry.manifest('base', '1')[1]
    base_dependency = {'uri': package_url(registry, 'base', '1'), 'digest': digest_set(base)}

    def build(tag, *flags, **options):
        """The content of the iidfile."""
        buildx.build(source, '--build-arg=KEY=swordfish', '--iidfile=../iid', '--metadata-file=../metadata', '--push',
                     '--tag', buildx.name(tag), *flags, **options)
        metadata, (document, digest) = json.loads(Path(world.path('metadata')).read_text()), registry.manifest('app', tag)
        descriptor = metadata['containerimage.descriptor']
        assert metadata['containerimage.digest'] == descriptor['digest'] == digest, metadata
        assert descriptor['mediaType'] == document['mediaType'] and metadata['image.name'] == buildx.name(tag), metadata
        return Path(world.path('iid')).read_text()

    assert build('default') == registry.manifest('app', 'default')[1]
    statement = provenance(registry, 'default')
    definition, details = statement['predicate']['buildDefinition'], statement['predicate']['runDetails']
    assert definition['resolvedDependencies'] == [base_dependency] and 'swordfish' not in json.dumps(statement), statement
    assert definition['externalParameters']['configSource'] == {'path': 'Dockerfile'}, definition
    vcs = details['metadata']['buildkit_metadata']['vcs']
    assert (vcs['source'], vcs['revision']) == (remote, commit), vcs
    assert details['metadata']['startedOn'][:19] <= details['metadata']['finishedOn'][:19], details
    shown = buildx.docker('buildx', 'imagetools', 'inspect', buildx.name('default'), '--format={{json .Provenance.SLSA}}')
    assert shown.code == 0 and json.loads(shown.output) == statement['predicate'], shown

    # docker/build-push-action in a private and in a public repository.
    backend, run_url = git_servers.Backend(world, 'x-access-token:hunter22'), 'https://ci.invalid/runs/7/attempts/1'
    url = f'{backend.url(source)}#{commit}'
    for tag, mode in ('private', 'mode=min,inline-only=true'), ('public', 'mode=max'):
        build(tag, '--attest', f'type=provenance,{mode},builder-id={run_url}', f'--secret=id=GIT_AUTH_TOKEN.{backend.host},env=T',
              context=url, env={'T': 'hunter22'})
        statement = provenance(registry, tag)
        definition = statement['predicate']['buildDefinition']
        assert statement['predicate']['runDetails']['builder']['id'] == run_url, statement
        assert definition['externalParameters']['configSource'] == {'path': 'Dockerfile', 'uri': url, 'digest': {'sha1': commit}}
        assert base_dependency in definition['resolvedDependencies'], definition
        assert ('swordfish' in json.dumps(statement)) == (tag == 'public') and 'hunter22' not in json.dumps(statement), statement

    os.remove(world.path('iid'))
    iid = build('plain', '--provenance=false')
    manifest, digest = registry.manifest('app', 'plain')
    assert 'manifests' not in manifest and iid in (manifest['config']['digest'], digest), (iid, manifest)
    assert buildx.read('plain') == buildx.read('default')


def test_load_gives_the_image_to_the_engine_of_the_client(world):
    (_, buildx), docker = served(world), Docker(world)
    world.services.append(docker)
    docker.start()
    # buildx keeps the choice of `--use` for each engine.
    buildx.variables |= {'DOCKER_HOST': docker.socket, 'BUILDX_BUILDER': 'weft'}
    directory = buildx.directory(STAMP + 'CMD ["cat", "/stamp"]\n')
    run = buildx.build(directory, '-q', '--load', '-t', buildx.name('loaded'))
    assert run.output == json.loads(docker('image', 'inspect', buildx.name('loaded')))[0]['Id'] + '\n', run
    stamp = docker('run', '--rm', '--pull=never', '--network=none', buildx.name('loaded'))
    assert stamp.strip() == buildx.image(directory)['/stamp'].data.decode().strip()
