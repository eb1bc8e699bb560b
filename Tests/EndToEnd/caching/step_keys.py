"""Steps are keyed by content: which RUN runs again, and which is a cache hit, on one host and over a mesh."""
import re

from images import push_shell
from mesh_world import Mesh, built_by
from support.step_runs import only_on, ran, says
from tiers import quick, slow
from world import SHELL, busybox, image, werf

KINDS = {'plain': False, 'staged': True}


def shell(kind):
    """Each kind has its own. Two images that run one step at once each cache a layer for it, and only the last stays."""
    return SHELL.replace('--chmod=755', '--chmod=555') if KINDS[kind] else SHELL


def both(*words):
    return sorted(f'{word}-{kind}' for word in words for kind in KINDS)


def project_of(world, dockerfile, files=None, **settings):
    """A plain and a staged image; `dockerfile` gives the text of each, so that they share no RUN that says something."""
    return world.project({
        'busybox': busybox(), 'werf.yaml': config(**settings), **(files or {}),
        **{f'Dockerfile.{kind}': dockerfile(kind) for kind in KINDS}})


def config(**settings):
    return werf(*[image(kind, f'Dockerfile.{kind}', staged=staged, **settings) for kind, staged in KINDS.items()])


def content(world, project, kind, path, *flags, **options):
    return world.weft(project, 'run', kind, *flags, '--entrypoint', '/bin/cat', '--', path, **options).output.split()[-1]


def dependent_project(world):
    documents, files = [], {'busybox': busybox(), 'Dockerfile.child': 'ARG BASE\nFROM $BASE\n' + says('child')}
    for kind, staged in KINDS.items():
        files[f'Dockerfile.{kind}'] = shell(kind) + says(f'base-{kind}')
        imports = [{'image': kind, 'imports': [{'type': 'ImageName', 'targetBuildArg': 'BASE'}]}]
        documents += [image(kind, f'Dockerfile.{kind}', staged=staged),
                      image(f'on-{kind}', 'Dockerfile.child', staged=staged, dependencies=imports)]
    return world.project({**files, 'werf.yaml': werf(*documents)})


@slow
def test_a_second_client_runs_no_step_of_a_dependent_image(world):
    mesh, project = Mesh(world, 'a'), dependent_project(world)
    assert ran(mesh.build(project)) == [*both('base'), 'child', 'child']
    host = mesh.registry().host
    for number, flags in enumerate([[], [f'--repo={host}/one'], [f'--repo={host}/two']]):
        run = mesh.build(project, '--insecure-registry', *flags, store=world.path(f'store-{number}'))
        assert ran(run) == [] and not any(built_by(run).values()), run


def test_another_repo_runs_no_step_of_a_dependent_image(world):
    host, project = world.registry().host, dependent_project(world)
    assert ran(world.build(project, '--insecure-registry', f'--repo={host}/one')) == [*both('base'), 'child', 'child']
    assert ran(run := world.build(project, '--insecure-registry', f'--repo={host}/two')) == [], run


def test_a_base_counts_by_its_layers(world):
    registry = world.registry()
    project = project_of(world, lambda kind: f'FROM {push_shell(registry, busybox())}\n' + says(f'top-{kind}'))
    assert ran(world.build(project, '--insecure-registry')) == both('top')
    for name, shell, expected in (('same', busybox(), []), ('other', busybox() + b'\0', both('top'))):
        base = push_shell(registry, shell, name)
        project.write({f'Dockerfile.{kind}': f'FROM {base}\n' + says(f'top-{kind}') for kind in KINDS})
        project.commit()
        assert ran(run := world.build(project, '--insecure-registry')) == expected, run


def copying(kind):
    """The copied file is the first line of `source`, with the time and mode of the second and third."""
    return (shell(kind).replace('scratch', 'scratch AS shell') + 'FROM shell AS builder\nCOPY source /source\n'
            f'RUN echo ran-builder-{kind}; mkdir /out; sed -n 1p /source > /out/app; chmod $(sed -n 3p /source) /out/app; '
            'touch -d @$(sed -n 2p /source) /out/app\n'
            f'FROM shell\nCOPY --from=builder /out /{kind}\n' + says(f'top-{kind}') + says(f'last-{kind}'))


def check_copies(world, flags):
    """`flags` gives those of each build, by its number."""
    project = project_of(world, copying, {'source': 'one\n1000\n644\n'})
    assert ran(world.build(project, *flags(0))) == both('builder', 'top', 'last')
    edits = [('one', '644', True), ('two', '644', False), ('two', '755', False), ('one', '644', True)]
    for number, (word, mode, is_cached) in enumerate(edits, 1):
        project.write({'source': f'{word}\n{1000 + number}\n{mode}\n'})
        project.commit()
        run = world.build(project, *flags(number))
        assert ran(run) == (both('builder') if is_cached else both('builder', 'top', 'last')), run
        for kind in KINDS:
            assert content(world, project, kind, f'/{kind}/app') == word
            for step in ('COPY1', 'RUN2', 'RUN3'):
                assert not is_cached or f'Use cached step {kind}/{step}' in run.all, run
            is_reported = re.search(rf'Building stage {kind}/RUN3.* seconds', run.all) is not None
            assert is_reported != is_cached, run


@quick
def test_steps_after_a_copy_of_unchanged_files_are_cache_hits(world):
    check_copies(world, lambda _: [])


@slow
def test_steps_after_a_copy_of_unchanged_files_are_cache_hits_on_another_node(world):
    mesh = Mesh(world, 'ab')
    check_copies(world, lambda number: only_on(mesh, 'ab'[number % 2]))


def check_cache_versions(world, flags):
    project = project_of(world, lambda kind: shell(kind) + says(f'top-{kind}'))
    assert ran(world.build(project, *flags(0))) == both('top')
    for number, (version, expected) in enumerate([('1', both('top')), ('2', both('top')), ('1', [])], 1):
        project.write({'werf.yaml': config(cacheVersion=version)})
        project.commit()
        assert ran(run := world.build(project, *flags(number))) == expected, run


@quick
def test_a_new_cache_version_runs_the_steps_again(world):
    check_cache_versions(world, lambda _: [])


@slow
def test_a_new_cache_version_runs_the_steps_again_on_nodes(world):
    mesh = Mesh(world, 'a')
    check_cache_versions(world, lambda _: mesh.flags(work={'here': 'never'}))


def check_no_cache(world, flags):
    """Each build has a repo of its own, so that only the step caches can give it a layer."""
    project = project_of(world, lambda kind: shell(kind) + says(f'top-{kind}'))
    seen = []
    for number, (more, expected) in enumerate([([], both('top')), (['--no-cache'], both('top')), ([], [])]):
        project.write({'werf.yaml': config().replace('project: shop', f'project: shop-{number}')})
        project.commit()
        assert ran(run := world.build(project, *flags(number), *more)) == expected, run
        seen.append([content(world, project, kind, f'/top-{kind}') for kind in KINDS])
    assert not set(seen[0]) & set(seen[1]) and seen[2] == seen[1], seen


def test_a_step_that_ignores_the_cache_replaces_its_entry(world):
    check_no_cache(world, lambda _: [])


def test_the_newest_result_wins_over_that_of_another_node(world):
    mesh = Mesh(world, 'ab')
    check_no_cache(world, lambda number: only_on(mesh, 'ab'[number % 2]))
