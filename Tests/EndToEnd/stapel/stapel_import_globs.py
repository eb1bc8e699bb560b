"""An import's globs select what real rsync copies under the filter rules of werf's docker backend."""
import itertools
import os
import random
import subprocess

from images import HandMade, entry, files, folder, link, tar
from support.seed_ranges import seeds
from support.stapel_world import stapel, tag
from tiers import long, quick, slow
from world import need, werf

NAMES = ['a', 'b', 'out', 'a.key', 'b.txt', '.c', 'a b', '7', 'é', '*']
PARTS = ['a', 'a', 'b', 'b', 'out', 'a b', 'é', '*', '*', '**', '**', '*.key', '**.key', 'a**', 'a*', '?', '??', '[ab]', '[!a]*',
         '[a-c].*', '[[:digit:]]', '\\*', '.*', '***']


def with_optional_stars(parts):
    """The path with and without each `**` that is neither its first part nor its last."""
    choices = [[[part], []] if part == '**' and 0 < index < len(parts) - 1 else [[part]] for index, part in enumerate(parts)]
    return ['/'.join(itertools.chain(*chosen)) for chosen in itertools.product(*choices)]


def rules(add, includes, excludes):
    """Those of werf 2.77, except that werf has none for an exclude that ends in `/**`."""
    top = [part for part in add.split('/') if part]
    found = [f'-/ {path}' for glob in excludes for path in with_optional_stars(top + glob.split('/'))]
    for parts in (top + glob.split('/') for glob in includes):
        found += [f'+/ {path}/' for end in range(1, len(parts)) for path in with_optional_stars(parts[:end])]
        found += [f'+/ {path}' for path in with_optional_stars(parts) if parts[-1] != '**']
        found += [f'+/ /{"/".join(parts)}{rest}' for rest in ('', '/**')]
    return [*found, '-/ ' + os.path.join(add, '**')] if includes else found


def by_rsync(world, target, add, includes, excludes):
    """From a daemon, as in werf: absolute rules begin at its module."""
    daemon = f'sh -c "exec rsync --server --daemon --config={world.path("rsyncd.conf")} ."'
    filters = [f'--filter={rule}' for rule in rules(add, includes, excludes)]
    # Since 3.2.5 the receiver applies the rules too, to other paths. werf has 3.1.2.
    subprocess.run([need('rsync'), '--archive', '--trust-sender', '-e', daemon, *filters,
                    f'localhost::import{add.rstrip("/")}/', target], check=True, timeout=60)
    return {os.path.relpath(os.path.join(directory, name), target)
            for directory, directories, names in os.walk(target) for name in directories + names}


def by_weft(world, layer, imports):
    """The paths that each `(add, includes, excludes)` takes of the layer."""
    registry = world.registry()
    source = HandMade([layer]).push(registry, 'source', '1')
    items = [{'from': source, 'add': add, 'to': f'/{number}', 'after': 'install',
              'includePaths': includes, 'excludePaths': excludes}
             for number, (add, includes, excludes) in enumerate(imports)]
    ours = world.project({'werf.yaml': werf(stapel('app', 'scratch', **{'import': items}))})
    taken = [set() for _ in imports]
    for path in files(registry, 'shop', tag(world.build(ours, f'--repo={registry.host}/shop'))):
        number, _, rest = path.partition('/')
        taken[int(number)].update([rest] if rest else [])
    return taken


def random_tree(draw, prefix=''):
    for name in NAMES:
        path = prefix + name
        if path in ('out', 'out/a') or (prefix.count('/') < 4 and draw.random() < (0.6 if name in NAMES[:3] else 0.05)):
            yield folder(path)
            yield from random_tree(draw, path + '/')
        elif draw.random() < 0.5:
            yield entry(path) if draw.random() < 0.9 else link(path, 'a')


def random_import(draw):
    def globs(least):
        return ['/'.join(draw.choices(PARTS, k=draw.choice([1, 1, 2, 2, 3]))) for _ in range(draw.randint(least, 2))]

    add = draw.choice(['/out', '/out', '/out/a', '/'])
    includes = globs(1 if add == '/' else 0)
    return add, includes, globs(0 if includes else 1)


def random_imports(count):
    return {f'seed {seed}': random_import(random.Random(seed)) for seed in seeds(count)}


def compare(world, imports):
    layer = tar(random_tree(world.random))
    os.makedirs(world.path('source'))
    subprocess.run(['tar', '-xC', world.path('source')], input=layer, check=True)
    with open(world.path('rsyncd.conf'), 'w') as file:
        file.write(f'uid = 0\ngid = 0\nreverse lookup = no\nlog file = /dev/null\n[import]\npath = {world.path("source")}\n')
    wrong = []
    for (name, item), taken in zip(imports.items(), by_weft(world, layer, imports.values()), strict=True):
        copied = by_rsync(world, world.path(f'copy-{name}'), *item)
        if taken != copied:
            wrong.append(f'{name}, {item}: extra {[*taken - copied][:5]}, missing {[*copied - taken][:5]}')
    assert not wrong, '\n'.join(wrong)


@slow
def test_random_globs_select_what_rsync_selects(world):
    compare(world, random_imports(40))


@long
def test_many_random_globs_select_what_rsync_selects(world):
    compare(world, random_imports(300))


@long
def test_each_order_of_stars_selects_what_rsync_selects(world):
    globs = ['/'.join(parts) for count in (1, 2, 3) for parts in itertools.product(['a', '*', '**', '***'], repeat=count)]
    imports = [(add, *lists) for glob in globs for add in ('/', '/out') for lists in (([glob], []), (['**'], [glob]))]
    compare(world, dict(enumerate(imports)))


@quick
def test_the_globs_of_the_manual(world):
    paths = {'[', 'top.key', 'logs', 'logs/old', 'lib', 'lib/deep.key'}
    layer = tar([folder('out'), *((folder if path in ('logs', 'lib') else entry)('out/' + path) for path in sorted(paths))])
    cases = [([], ['logs/*'], paths - {'logs/old'}), ([], ['logs/**'], paths - {'logs/old'}),
             ([], ['**.key'], paths - {'top.key', 'lib/deep.key'}), ([], ['{logs,lib}'], {'[', 'top.key'}), (['['], [], {'['}),
             (['**/*.key'], [], paths - {'[', 'logs/old'}), (['**/lib'], [], {'logs', 'lib'}),
             ([], ['logs/**/***'], paths - {'logs', 'logs/old'}),
             (['**/' * 200 + 'old'], [], {'logs', 'logs/old', 'lib'})]
    assert by_weft(world, layer, [('/out', includes, excludes) for includes, excludes, _ in cases]) == [case[2] for case in cases]


def test_three_leading_stars_match_at_the_top_of_the_root_only(world):
    layer = tar([entry('key'), entry('other'), folder('out'), entry('out/key'), folder('out/a'), entry('out/a/key')])
    imports = [('/', ['***/key'], []), ('/', ['*'], ['***/key']), ('/out', ['***/key'], [])]
    assert by_weft(world, layer, imports) == [
        {'key', 'out', 'out/key', 'out/a', 'out/a/key'}, {'other', 'out', 'out/a'}, {'a', 'a/key'}]
