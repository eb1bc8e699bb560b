"""BUILDKIT_SANDBOX_HOSTNAME and SOURCE_DATE_EPOCH."""
import gzip
import io
import json
import os
import tarfile
import time
from datetime import datetime
from pathlib import Path

from images import entry, files, push_shell, sha256, tar
from mesh_world import Mesh
from support.input_record_world import Shop, assert_reused, assert_variant
from support.multiarch import FOREIGN, HOST, push_base
from tiers import long
from world import busybox, image, werf

EPOCH, DATE = 1500000000, '2017-07-14T02:40:00Z'
STEPS = '''FROM $BASE AS first
COPY file /copied/
ADD archive.tar /added
FROM first
ENV A=1
RUN echo made > /made && ln /made /hard && ln -s made /soft && mkfifo /pipe && rm /etc/passwd
WORKDIR /work
'''


def check_hostname(world, staged):
    shop = Shop(world, 'RUN uname -n > /name && grep -q "localhost $(cat /name)" /etc/hosts', staged=staged)

    def build(name):
        shop.commit({'werf.yaml': werf(image('app', context='app', staged=staged, args={'BUILDKIT_SANDBOX_HOSTNAME': name}))})
        return shop.build()

    first = shop.build()
    for name in ('one', 'other_host.example'):
        row = build(name)
        assert_variant(row, first)
        assert shop.holds(row, 'name', name.encode() + b'\n')
    assert_reused(build(''), first)


def test_the_hostname_is_an_input_of_run(world):
    check_hostname(world, staged=False)


def test_the_hostname_is_an_input_of_a_staged_run(world):
    check_hostname(world, staged=True)


def members(blob):
    with tarfile.open(fileobj=io.BytesIO(blob)) as archive:
        return archive.getmembers()


def test_two_clean_builds_export_one_digest(world):
    registry = world.registry()
    # That weft made a layer does not make it the project's.
    other = world.project({'werf.yaml': werf(image('base')), 'Dockerfile': f'FROM {push_shell(registry, busybox())}\nWORKDIR /b'},
                          folder='other')
    base = f'{registry.host}/base:2'
    world.weft(other, 'export', f'--tag={base}', store=world.path('other-store'))
    arguments = {'SOURCE_DATE_EPOCH': str(EPOCH), 'BASE': base}
    on_inner = [{'image': 'inner', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'BASE'}]}]
    attributed = entry('long/' * 30 + 'name', b'data')
    attributed[0].pax_headers['SCHILY.xattr.user.note'] = 'kept'
    project = world.project({
        'werf.yaml': werf(
            image('plain', args=arguments), image('staged', args=arguments, staged=True),
            image('cleared', args=arguments, imageSpec={'clearHistory': True}),
            image('inner', args={'BASE': base}, final=False, imageSpec={'clearHistory': True}),
            image('above', 'Above', dependencies=on_inner)),
        'Dockerfile': 'ARG BASE\n' + STEPS, 'Above': f'ARG BASE SOURCE_DATE_EPOCH={EPOCH}\nFROM $BASE\nCOPY file /above\n',
        'file': 'text', 'archive.tar': tar([attributed])})
    began, repo = time.time(), f'--repo={registry.host}/shop'
    stages = world.build(project, repo).report['Images']
    world.weft(project, 'export', repo, f'--tag={registry.host}/first:%image%')
    os.utime(f'{project.folder}/file', (EPOCH - 9, EPOCH - 9))
    time.sleep(1)  # Layers hold whole seconds.
    world.weft(project, 'export', f'--tag={registry.host}/second:%image%', f'--output=oci:{world.path("layout")}',
               store=world.path('second-store'))
    base_layers, base_history = registry.manifest('base', '2')[0]['layers'], registry.config('base', '2')['history']
    for name in ('plain', 'staged', 'cleared', 'above'):
        (manifest, _), config = registry.manifest('first', name), registry.config('first', name)
        assert config == registry.config('second', name), (name, config, registry.config('second', name))
        assert registry.manifest('first', name) == registry.manifest('second', name), name
        assert json.loads(Path(world.path('layout/blobs', *manifest['config']['digest'].split(':'))).read_text()) == config
        assert config['created'] == DATE and manifest['layers'][:2] == base_layers, (name, config, manifest)
        kept = base_history if name in ('plain', 'staged') else []
        history = config.get('history', [])
        assert history[:len(kept)] == kept and all(line['created'] == DATE for line in history[len(kept):]), (name, history)
        blobs = [registry.blob('first', layer['digest']) for layer in manifest['layers']]
        assert [sha256(gzip.decompress(blob)) for blob in blobs] == config['rootfs']['diff_ids']
        made = [member for blob in blobs[2:] for member in members(blob)]
        assert {member.mtime for member in made} == {EPOCH}, name
        assert any(member.pax_headers.get('SCHILY.xattr.user.note') == 'kept' for member in made)
        tag = stages[name]['DockerTag']
        assert files(registry, 'first', name) == files(registry, 'shop', tag)
        # Cleanup reads a stage's age from these two.
        assert int(tag.split('-')[1]) / 1000 > began - 1
        if name != 'cleared':
            assert datetime.fromisoformat(registry.config('shop', tag)['created']).timestamp() > began - 1


def test_bad_values_are_errors(world):
    project = world.project({'Dockerfile': 'FROM scratch\nWORKDIR /x\n'})

    def give(**arguments):
        project.write({'werf.yaml': werf(image('app', args=arguments))})
        project.commit()

    for key, values in (('SOURCE_DATE_EPOCH', ['today', '1.5', '-1', f'{EPOCH}000', '9' * 30]),
                        ('BUILDKIT_SANDBOX_HOSTNAME', ['a b', 'a' * 64])):
        for value in values:
            give(**{key: value})
            world.fails(project, 'build', says=['werf.yaml:', f'{key} is "{value}"'])
    give(SOURCE_DATE_EPOCH='context')
    world.build(project)
    world.fails(project, 'export', f'--output=oci:{world.path("layout")}', says='not a number of seconds')
    project.write({'Dockerfile': '\nARG SOURCE_DATE_EPOCH=soon\nFROM scratch\nWORKDIR /x\n'})
    give()
    world.fails(project, 'build', says=['Dockerfile:2', 'SOURCE_DATE_EPOCH is "soon"'])


@long
def test_a_node_and_the_client_export_one_digest(world):
    mesh = Mesh(world, 'a')
    registry = mesh.registry()
    base = push_base(registry, (HOST, FOREIGN))
    arguments = {'SOURCE_DATE_EPOCH': '0', 'BUILDKIT_SANDBOX_HOSTNAME': 'h'}
    on_stapel = [{'image': 'upper', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'BASE'}]}]
    project = world.project({
        'werf.yaml': werf(f'image: lower\nfinal: false\nfrom: {base}\nshell: {{setup: [echo > /lower]}}',
                          'image: upper\nfinal: false\nfromImage: lower\nshell: {setup: [echo > /upper]}',
                          image('app', args=arguments, dependencies=on_stapel), image('empty', 'Empty', args=arguments)),
        'Dockerfile': 'ARG BASE\nFROM $BASE\nCOPY --parents a/f /\nRUN uname -n > /name\n', 'a/f': '',
        'Empty': 'FROM scratch\nENV A=1\n'})
    for name, flags in (('node', mesh.flags(work={'here': 'never'})), ('client', [])):
        world.weft(project, 'export', f'--platform={HOST},{FOREIGN}', f'--repo={registry.host}/{name}-stages',
                   '--insecure-registry', f'--tag={registry.host}/{name}:%image%', *flags, store=world.path(name + '-store'))
    for name in ('app', 'empty'):
        assert registry.manifest('node', name) == registry.manifest('client', name), name
