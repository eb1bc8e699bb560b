"""`docker buildx bake` and `docker compose build` on `weft docker serve`."""
import collections
import json
import os
import shlex
from pathlib import Path

from support.buildx_world import assert_refused, buildx_program, served
from support.docker_world import STAMP, WebServer
from world import need

PARENT = STAMP + 'ENV ORIGIN=parent\nLABEL team=blue kind=parent\nWORKDIR /work\nEXPOSE 80\nCMD ["serve"]\nCOPY shared /\n'


def test_linked_targets(world):
    _, buildx = served(world)
    runs = collections.Counter()
    web = WebServer(world, {name: lambda name=name: runs.update([name]) or b'' for name in ('parent', 'both')})
    count = f'RUN --network=host busybox wget -qO- {web.url}/'
    child = f'FROM parent\n{count}both\nLABEL kind=child\nRUN echo $ORIGIN $PWD '
    directory = buildx.bake_directory({
        'base': (f'{count}parent\n{PARENT}', None), 'one': (child + 'one > /said\n', 'base'),
        'two': (child + 'two > /said\n', 'base'), 'files': ('FROM scratch\nCOPY --from=parent /said /stamp /\n', 'one')})

    def bake(*words):
        return buildx.docker('buildx', 'bake', '--allow=network.host', '--set=*.entitlements=network.host', *words,
                             directory=directory)

    for version in 1, 2:
        directory.write({'shared': f'version {version}'})
        run = bake('--push', '--metadata-file=metadata.json', '--set=base.labels.set=by bake')
        assert run.code == 0 and runs == {'parent': 1, 'both': version}, (runs, run)
        images = {name: buildx.read(name) for name in ('base', 'one', 'two', 'files')}
        assert len({image['/stamp'] for image in images.values()}) == 1
        for name in 'one', 'two':
            image = images[name]
            assert image['/said'].data == f'parent /work {name}\n'.encode(), image['/said']
            assert image['/shared'].data == f'version {version}'.encode(), image['/shared']
            assert image['Labels'] == {'team': 'blue', 'kind': 'child', 'set': 'by bake'}, image['Labels']
            assert all(image[key] == images['base'][key] for key in ('Env', 'WorkingDir', 'ExposedPorts', 'Cmd'))
            assert image['history'][:len(images['base']['history'])] == images['base']['history'], image['history']
        assert images['files']['/said'] == images['one']['/said'] and not images['files']['Labels']
        metadata = json.loads(Path(directory.path('metadata.json')).read_text())
        assert {name: metadata[name]['containerimage.digest'] for name in images} == buildx.registry.digests('app'), metadata

    # A parent that is only linked to is built, and not pushed.
    before = buildx.registry.digests('app')
    directory.write({'shared': 'version 3'})
    run = bake('--push', 'two')
    assert run.code == 0 and buildx.read('two')['/shared'].data == b'version 3', run
    after = buildx.registry.digests('app')
    assert [name for name in after if after[name] != before[name]] == ['two'], (before, after)

    directory.write({'base.Dockerfile': buildx.dockerfile('RUN echo broke-$((6 * 7)); exit 3\n')})
    run = bake('--push')
    assert_refused(run, 'base.Dockerfile:2')
    assert 'broke-42' in run.errors and buildx.registry.digests('app') == after, run


def test_the_error_of_a_linked_target_quotes_its_own_dockerfile(world):
    """The dependent's failure may reach buildx first, and both files have one name."""
    _, buildx = served(world)
    targets = {'base': {'context': 'base'}, 'app': {'context': 'app', 'contexts': {'parent': 'target:base'}}}
    directory = buildx.directory('', {
        'base/Dockerfile': buildx.dockerfile('RUN exit 3\n'), 'docker-bake.json': json.dumps({'target': targets}),
        'app/Dockerfile': buildx.dockerfile('FROM BASE AS parent\nRUN false\nFROM parent\n')})
    for _ in range(5):
        run = buildx.docker('buildx', 'bake', 'app', directory=directory)
        assert run.code != 0 and '>>> RUN exit 3' in run.errors and 'RUN false' not in run.errors, run


def report_package_version(buildx):
    """Compose refuses a buildx that says v0.0.0, as conda-forge's does. A wrapper gives the version of that package instead."""
    packages = list(Path(buildx_program()).parent.glob('../conda-meta/docker-buildx-*.json'))
    if not packages:
        return
    version, program = json.loads(packages[0].read_text())['version'], shlex.quote(buildx_program())
    plugin = Path(buildx.config, 'cli-plugins/docker-buildx')
    plugin.unlink()
    plugin.write_text(f'#!/bin/sh\n[ "$1" = docker-cli-plugin-metadata ] || exec {program} "$@"\n'
                      f'{program} "$@" | sed s/v0.0.0+unknown/v{version}/\n')
    plugin.chmod(0o755)


def test_compose(world):
    _, buildx = served(world)
    report_package_version(buildx)
    program = need(os.environ.get('WEFT_COMPOSE') or 'docker-compose')
    os.symlink(os.path.abspath(program), f'{buildx.config}/cli-plugins/docker-compose')
    services = {
        'base': {'image': buildx.name('base'), 'build': {'context': '.', 'dockerfile': 'base.Dockerfile'}},
        'app': {'image': buildx.name('app'), 'build': {
            'context': '.', 'dockerfile': 'app.Dockerfile', 'additional_contexts': {'parent': 'service:base'},
            'args': {'WORD': 'composed'}, 'secrets': ['token']}}}
    steps = 'FROM parent\nARG WORD\nRUN --mount=type=secret,id=token echo $ORIGIN $WORD $(cat /run/secrets/token) > /said\n'
    directory = buildx.bake_directory({'base': (PARENT, None), 'app': (steps, 'base')})
    compose = {'services': services, 'secrets': {'token': {'environment': 'T'}}}
    directory.write({'shared': '', 'compose.yaml': json.dumps(compose)})
    run = buildx.docker('compose', 'build', '--push', directory=directory, env={'T': 'token', 'BUILDX_BUILDER': 'weft'})
    assert run.code == 0, run
    base, app = buildx.read('base'), buildx.read('app')
    assert app['/said'].data == b'parent composed token\n' and app['/stamp'] == base['/stamp'], app['/said']
    assert app['Labels']['com.docker.compose.service'] == 'app', app['Labels']
