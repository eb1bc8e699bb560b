"""Random trees whose names, link targets and attributes are odd bytes, on every way into an image and between hosts.

A seed is one tree, and all trees share the builds. Python's tarfile is the reference. Seeds are chosen as in never_stale.py.
"""
import glob
import os
import random
import shutil
import subprocess
import tarfile

from images import HandMade, entry, files, folder, link, push_shell, shell_layer, tar
from mesh_world import Mesh
from support.odd_trees import ATTRIBUTE, published, text
from support.seed_ranges import seeds
from support.stapel_world import stapel, tag
from tiers import long, slow
from world import busybox, image, werf

# Names that some conversion or comparison takes for equal. They are put side by side.
ALIKE = [[text.encode('utf-8', 'surrogatepass') for text in group] for group in (
    ('\u00e9', 'e\u0301'), ('\ud55c', '\u1112\u1161\u11ab'), ('\u212b', '\u00c5', 'A\u030a'), ('K', '\u212a', 'k'),
    ('q\u0307\u0323', 'q\u0323\u0307'), ('\U0001f600', '\ud83d\ude00'), ('\U000e0041', '\U000e0042'), ('\u0301', '\ufeff'))]
ALIKE += [[b'\xff', b'\xfe', b'\xef\xbf\xbd', b'?'], [b'\xc0\xaf', b'\xe2\x82'], [b' ', b'%20']]
ALIKE += [[b'\n', b'\r\n', b'\\n'], [b'*', b'"']]


def random_tree(seed):
    """path → (type, content or target, attributes), parents first."""
    draw, tree = random.Random(seed), {}

    def piece():
        return draw.choice(draw.choice(ALIKE))

    def attributes():
        return {text(b'user.' + piece()): text(draw.randbytes(draw.randrange(1, 9))) for _ in range(draw.randrange(3))}

    def fill(path, depth):
        tree[path] = (tarfile.DIRTYPE, b'', attributes())
        for group in draw.sample(ALIKE, 2):
            prefix = draw.choice([b'', b'', b'x' + piece(), b'x' * draw.randrange(80, 200)])
            for name in group:
                child, chance = f'{path}/{text(prefix + name)}', draw.random()
                if chance < 0.2 and depth < 2:
                    fill(child, depth + 1)
                elif chance < 0.4:
                    tree[child] = (tarfile.SYMTYPE, text(prefix + piece() + b'/' + piece()), {})
                else:
                    tree[child] = (tarfile.REGTYPE, draw.randbytes(8), attributes())
                    if chance > 0.8:
                        tree[child + '.link'] = tree[child]

    fill(str(seed), 0)
    return tree


def archive(tree):
    """Of the directory `trees`. Files that end in .link are hard links."""
    entries = [folder('trees')]
    for path, (kind, content, attributes) in tree.items():
        name = 'trees/' + path
        if name.endswith('.link'):
            entries.append(entry(name, kind=tarfile.LNKTYPE, target=name.removesuffix('.link')))
        else:
            entries.append(link(name, content) if kind == tarfile.SYMTYPE else entry(name, content, 0o755, kind))
        entries[-1][0].pax_headers = {RawKey(ATTRIBUTE + key): value for key, value in attributes.items()}
    return tar(entries)


class RawKey(str):
    """tarfile refuses a pax key that is not UTF-8."""

    def encode(self, *_):
        return super().encode('utf-8', 'surrogateescape')


def check_out(tree, directory):
    for path, (kind, content, _) in tree.items():
        place = f'{directory}/{path}'
        if kind == tarfile.DIRTYPE:
            os.makedirs(place)
        elif kind == tarfile.SYMTYPE:
            os.symlink(content, place)
        else:
            with open(place, 'wb') as file:
                file.write(content)


def check_trees(world, registry, build_first, build_second):
    """One host builds `docker` and `mapped`. Another fetches their layers, and copies the files into new ones."""
    tree = {path: value for seed in seeds(20) for path, value in random_tree(seed).items()}
    in_git = {path: (*value[:2], {}) for path, value in tree.items()}
    without_links = {path: value for path, value in tree.items() if value[0] != tarfile.SYMTYPE}
    base = HandMade([shell_layer(busybox()), archive(tree)]).push(registry, 'base', '1')
    ours = world.project({
        'context/trees.tar': archive(tree),
        'context/Dockerfile': f'FROM {base}\nADD trees.tar /all/added\nCOPY trees /all/context\n'
                              f'COPY --from={base} /trees /all/copied\nRUN find /trees -type l -exec rm {{}} +\n',
        'werf.yaml': werf(
            image('docker', context='context'), stapel('mapped', base, git=[{'add': '/mapped', 'to': '/git'}]),
            stapel('app', base, **{'import': [
                {'image': name, 'add': path, 'to': '/back' + path, 'before': 'install'}
                for name, path in (('docker', '/all'), ('docker', '/trees'), ('mapped', '/git'))]}))})
    for directory in 'context/trees', 'mapped':
        check_out(tree, f'{ours.folder}/{directory}')
    ours.commit()
    repo = ['--insecure-registry', f'--repo={registry.host}/shop', '--synchronization=:local']

    def compare(run, ways):
        back = published(registry, tag(run), 'back')
        for way, expected in ways.items():
            found = {path.removeprefix(way + '/'): value for path, value in back.items() if path.startswith(way + '/')}
            wrong = sorted(path for path in found.keys() | expected.keys() if found.get(path) != expected.get(path))
            failed = {path.partition('/')[0] for path in wrong}
            assert not wrong, (f'{way}: WEFT_SEED={",".join(sorted(failed))}: '
                               f'{wrong[0]!a} is {found.get(wrong[0])!a}, not {expected.get(wrong[0])!a}')

    build_first(ours, 'docker', 'mapped', *repo)
    # The second host puts a git patch on the fetched files.
    patched = {path: value for number, (path, value) in enumerate(in_git.items()) if value[0] == tarfile.DIRTYPE or number % 3}
    shutil.rmtree(ours.folder + '/mapped')
    check_out(patched, ours.folder + '/mapped')
    ours.commit()
    compare(build_second(ours, *repo), {
        'all/added/trees': tree, 'all/context': in_git, 'all/copied': tree, 'trees': without_links, 'git': patched})


def check_written_paths(world, registry, build):
    """Paths in werf.yaml and Dockerfiles that differ only in their Unicode form name different files."""
    base, (one, two) = push_shell(registry, busybox()), map(text, ALIKE[0])
    ours = world.project({
        f'{one}/file': '1', f'{two}/file': '2', f'{one}.Dockerfile': f'FROM {base}\nCOPY {one} /out/1\nCOPY {two} /out/2\n',
        f'{two}.Dockerfile': f'FROM {base}\nRUN --mount=source={one},target=/in/3 '
                             f'--mount=source={two},target=/in/4 cp -r /in /out\n',
        'werf.yaml': werf(image('copied', f'{one}.Dockerfile'), image('mounted', f'{two}.Dockerfile'), stapel(
            'mapped', base, git=[{'add': f'/{one}', 'to': '/out/5'}, {'add': f'/{two}', 'to': '/out/6'}]))}, folder='written')
    run = build(ours, '--insecure-registry', f'--repo={registry.host}/shop', '--synchronization=:local')
    found = {path[0]: value[1] for name in run.report['Images']
             for path, value in published(registry, tag(run, name), 'out').items()}
    assert found == dict(zip('123456', [b'1', b'2'] * 3, strict=True)), found


@slow
def test_trees_come_back_from_a_registry(world):
    def build_without_locales(*arguments):
        subprocess.run(['mount', '-t', 'tmpfs', 'tmpfs', '/usr/lib/locale'], check=True)
        return world.build(*arguments, store=world.path('second'), env={'LC_ALL': 'ja_JP.eucJP'})

    registry = world.registry()
    check_written_paths(world, registry, world.build)
    check_trees(world, registry, world.build, build_without_locales)


@long
def test_trees_come_back_from_a_mesh(world):
    mesh = Mesh(world)

    def build(*arguments):
        return mesh.build(*arguments, mesh=mesh.flags(work={'here': 'never'}))

    registry = mesh.registry()
    check_trees(world, registry, build, build)
    check_written_paths(world, registry, build)


def test_a_destination_behind_a_link_keeps_its_name(world):
    registry, name = world.registry(), os.fsdecode(b'not\xffutf8')
    base = HandMade([shell_layer(busybox()), tar([folder(name), link('link', name)])]).push(registry, 'base', '1')
    dockerfile = f'FROM {base} AS files\nADD a.tar /link/\nWORKDIR /link\nRUN touch b\n'
    dockerfile += 'FROM files\nRUN --mount=type=tmpfs,target=/link/m true\n'
    ours = world.project({'werf.yaml': werf(image('app', target='files'), image('runs')), 'Dockerfile': dockerfile,
                          'a.tar': tar([entry('a')])})
    found = files(registry, 'shop', tag(world.build(ours, 'app', f'--repo={registry.host}/shop')))
    assert {path for path in found if path.startswith('not')} == {name, name + '/a', name + '/b'}, list(found)
    world.fails(ours, 'build', 'runs', says=['Dockerfile:6', 'not UTF-8'])


def test_a_layer_that_a_release_unpacked_under_other_names_is_unpacked_again(world):
    registry, names = world.registry(), {'kept': 'e\u0301', 'cleaned': 'e\u0301', 'right': '\u00e9'}
    base = HandMade([shell_layer(busybox()), *[tar([entry(f'{top}/{name}')]) for top, name in names.items()]])
    start = f'FROM {base.push(registry, "base", "1")}\n'
    ours = world.project({'Dockerfile': start + 'RUN true\n', 'werf.yaml': werf(image('app'))})
    world.build(ours)
    # The store as 30c0890b leaves it.
    for path in glob.glob(f'{world.store}/layers/*/fs/*/e\u0301'):
        os.rename(path, path.replace('e\u0301', '\u00e9'))
    for path in glob.glob(f'{world.store}/layers/*/exact'):
        os.remove(path)
    for path in glob.glob(f'{world.store}/layers/flat-*'):
        shutil.rmtree(path)
    os.remove(f'{world.store}/store-version')
    os.remove(f'{world.store}/blobs/{base.layers[2]["digest"].replace(":", "/")}')

    world.build(ours)
    assert not glob.glob(f'{world.store}/layers/*/exact'), 'a build with nothing to do checked layers'
    ours.write({'Dockerfile': start + ''.join(f'RUN [ "$(echo /{top}/*)" = /{top}/{name} ]\n' for top, name in names.items())})
    ours.commit()
    world.build(ours)
    assert sorted(map(os.path.basename, glob.glob(f'{world.store}/layers/*/replaced-*/*'))) == ['cleaned', 'kept']
