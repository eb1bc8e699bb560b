"""Projects written for werf 3: what needs no setting, and what `--werf-version 3` changes."""
import tarfile

import images
from images import HandMade, entry, folder, tar
from mesh_world import Mesh
from support.docker_world import NEVER
from support.git_servers import repository
from support.included_projects import including
from support.input_record_world import Shop, assert_reused, assert_variant
from support.stapel_world import allowing, edit, hosts, rebuilt, sha, stapel, started, tag
from tiers import quick
from world import image, werf

TWO, THREE = '--werf-version=2', '--werf-version=3'
COPY_ALL = 'FROM scratch\nCOPY . /\n'


class Repo:
    def __init__(self, world, registry=None):
        self.world, self.registry = world, registry or world.registry()
        self.flags = [f'--repo={self.registry.host}/shop', '--insecure-registry']

    def build(self, project, *flags, **options):
        return self.world.build(project, *self.flags, *flags, **options)

    def files(self, run, name='app'):
        """The hashes of the regular files, by path."""
        found = images.files(self.registry, 'shop', tag(run, name))
        return {path: facts[-1] for path, facts in found.items() if facts[0] == tarfile.REGTYPE}

    def copied(self, run):
        """The paths that both images of `both` have."""
        assert self.files(run) == self.files(run, 'staged'), run
        return set(self.files(run))

    def source(self):
        """Its two files `sub/same` differ in nothing but their bytes."""
        return HandMade([tar([item for name in 'ab' for item in (
            folder(name), folder(f'{name}/sub'), entry(f'{name}/sub/{name}'), entry(f'{name}/sub/same', name.encode()))])]
        ).push(self.registry, 'source', '1')


def both(dockerfile):
    return image('app', dockerfile, 'app'), image('staged', dockerfile, 'app', staged=True)


def importing(source, *paths, name='app'):
    return stapel(name, 'scratch', **{'import': [{'from': source, 'add': add, 'to': to, 'after': 'setup'} for add, to in paths]})


def merged(winner):
    return {'all/sub/a': sha(''), 'all/sub/b': sha(''), 'all/sub/same': sha(winner)}


@quick
def test_a_dockerfile_outside_its_context_has_its_ignore_file_and_obeys_giterminism(world):
    repo = Repo(world)
    project = world.project({'werf.yaml': werf(*both('../ci/Dockerfile')), 'ci/Dockerfile': COPY_ALL, 'ci/.dockerignore': '*',
                             'app/a': 'a', 'app/b': 'b', 'app/.dockerignore': '.*\nb'})
    assert repo.copied(repo.build(project)) == {'a'}
    project.write({'ci/Dockerfile.dockerignore': '*\n!b'})
    world.fails(project, 'build', says=['ci/Dockerfile.dockerignore', 'commit'])
    project.commit()
    assert repo.copied(repo.build(project)) == {'b'}
    project.write({'ci/Dockerfile': 'FROM scratch\nCOPY . /dev-mode\n'})
    world.fails(project, 'build', says=['ci/Dockerfile', 'commit'])
    assert repo.copied(repo.build(project, '--dev')) == {'dev-mode/b'}
    project.write({'werf-giterminism.yaml': allowing(dockerfile={
        'allowUncommitted': ['ci/Dockerfile'], 'allowUncommittedDockerignoreFiles': ['ci/*.dockerignore']})})
    project.commit()
    project.write({'ci/Dockerfile': 'FROM scratch\nCOPY . /allowed\n', 'ci/Dockerfile.dockerignore': '*\n!a'})
    assert repo.copied(repo.build(project)) == {'allowed/a'}


def test_a_dockerfile_must_be_inside_the_project(world):
    project = world.project({'Dockerfile': COPY_ALL, 'p/app/a': ''})
    for path, says in (('../../Dockerfile', 'inside the project'), ('..', 'inside the project'),
                       ('../Dockerfile', 'the Dockerfile Dockerfile was not found')):
        project.write({'p/werf.yaml': werf(image('app', path, 'app'))})
        project.commit()
        world.fails(project, 'build', '--dir=p', says=['werf.yaml:', says])


def test_includes_bring_a_dockerfile_and_a_containerignore_outside_the_context(world):
    repo = Repo(world)
    shared = repository(world, 'shared', {'Dockerfile': COPY_ALL, 'Dockerfile.containerignore': 'b'})
    project = including(world, {'werf.yaml': werf(*both('../ci/Dockerfile')), 'app/a': 'a', 'app/b': 'b'},
                        {'git': shared.folder, 'branch': 'main', 'to': '/ci'})
    assert repo.copied(repo.build(project)) == {'a'}
    run = repo.build(project, TWO)
    assert repo.copied(run) == {'a', 'b'} and 'ci/Dockerfile.containerignore is not read' in run.errors, run
    assert repo.copied(repo.build(project, THREE)) == {'a'}


def test_the_first_ignore_file_of_the_version_applies(world):
    repo = Repo(world)
    excluded = {'Dockerfile.dockerignore': 'a', 'Dockerfile.containerignore': 'b', '.dockerignore': 'c', '.containerignore': 'd'}
    project = world.project({'werf.yaml': werf(*both('Dockerfile')), 'app/Dockerfile': COPY_ALL,
                             **{f'app/{path}': text for name, text in excluded.items() for path in (name, text)}})
    for (name, by_three), by_two in zip(excluded.items(), ['a', 'c', 'c', ''], strict=True):
        two, three = repo.build(project, TWO), repo.build(project, THREE)
        assert [set('abcd') - repo.copied(run) for run in (two, three)] == [set(by_two), set(by_three)], name
        assert 'containerignore' not in three.all, three
        if by_two == by_three:
            assert 'containerignore' not in two.all and rebuilt(three) == ['anchor'], (two, three)
        else:
            # One warning for both images, which the end of the log repeats.
            assert two.errors.count(f'app/{name} is not read') == 2 and '# werf-version: 3' in two.errors, two
        project.git('rm', '-q', f'app/{name}')
        project.commit()
    project.write({'app/.containerignore': '.*'})
    world.fails(project, 'build', THREE, says=['app/.containerignore', 'commit'])


def test_equal_digests_do_not_share_a_stage_between_the_versions(world):
    """werf's digest counts the Dockerfile even if it is ignored."""
    shop = Shop(world, 'COPY Dockerfile* /', {'app/.containerignore': 'Dockerfile', 'app/Dockerfile.txt': ''})
    two = shop.build(TWO)
    shop.strip_records()
    undecided = shop.build()
    assert_variant(undecided, two)
    assert ['Dockerfile' in images.files(shop.registry, 'shop', row['DockerTag']) for row in (two, undecided)] == [True, False]
    assert_reused(shop.build(TWO), two)
    assert_reused(shop.build(), undecided)


def test_only_werf_3_copies_an_ignored_dockerfile(world):
    repo = Repo(world)
    project = world.project({'werf.yaml': werf(*both('Dockerfile')), 'app/Dockerfile': COPY_ALL, 'app/a': '',
                             'app/.dockerignore': 'Dockerfile\n.dockerignore'})
    assert [repo.copied(repo.build(project, *flags)) for flags in ([TWO], [THREE], [])] == [{'a'}, {'a', 'Dockerfile'}, {'a'}]


def test_the_commit_of_a_stage_without_a_record_is_read_by_the_rules_of_werf_2(world):
    shop = Shop(world, 'COPY Dockerfile* /', {'app/.containerignore': 'Dockerfile', 'app/Dockerfile.txt': ''})
    two = shop.build(TWO)
    shop.strip_records()
    shop.commit({'app/.dockerignore': 'Dockerfile'})
    assert_variant(shop.build(), two)


def test_stages_depend_on_all_mapped_files_by_default(world):
    registry, base, _ = started(world)
    repo = Repo(world, registry)
    git = [{'add': '/src', 'to': '/src', 'excludePaths': 'notes', 'stageDependencies': {'install': 'lock'}},
           {'add': '/single', 'to': '/single'}]
    shell = {'beforeInstall': 'true', 'install': 'true', 'setup': 'cat /src/.hidden /single > /made'}
    project = world.project({'werf.yaml': werf(stapel('app', base, git=git, shell=shell)),
                             'src/lock': '', 'src/.hidden': '1', 'single': '1'})
    repo.build(project, '--werf-version=2', env={'WEFT_WERF_VERSION': '3'})
    for path, stages, made in (('README', ['install', 'setup'], '11'), ('src/notes', [], '11'),
                               ('src/.hidden', ['setup'], '21'), ('single', ['install', 'setup'], '22')):
        project.write({path: '2'})
        project.commit()
        run = repo.build(project, env={'WEFT_WERF_VERSION': '3'})
        assert [name for name in rebuilt(run) if name != 'anchor'] == stages and repo.files(run)['made'] == sha(made), run
        assert 'stageDependencies' not in run.errors, run
    world.fails(project, 'build', env={'WERF_WERF_VERSION': '3'}, says='WEFT_WERF_VERSION')
    run = repo.build(project, TWO)
    assert (rebuilt(run), repo.files(run)['made']) == (['gitLatestPatch'], sha('11')), run
    world.fails(project, 'build', '--werf-version=4', says=['--werf-version', 'expected 2 or 3'])


def test_imports_with_one_target_are_merged_in_their_order(world):
    repo = Repo(world)
    source, project = repo.source(), world.project({})
    for order in 'ab', 'ba', 'bab':
        edit(project, importing(source, *((f'/{name}', '/all') for name in order)))
        assert repo.files(repo.build(project)) == merged(order[-1]), order
    assert not rebuilt(repo.build(project, THREE))


def test_nested_imports_are_merged_except_by_the_rules_of_werf_2(world):
    repo = Repo(world)
    project = world.project({'werf.yaml': werf(importing(repo.source(), ('/b/sub', '/all/sub'), ('/a', '/all')))})
    assert repo.files(repo.build(project, THREE)) == merged('a')
    assert repo.files(repo.build(project)) == merged('a')
    assert repo.files(repo.build(project, TWO)) == {'all/sub/b': sha(''), 'all/sub/same': sha('b')}


def test_a_node_builds_by_the_rules_of_its_client(world):
    mesh = Mesh(world, 'a')
    repo = Repo(world, mesh.registry())
    parts = importing(repo.source(), ('/b', '/all'), ('/a', '/all'), name='parts')
    project = world.project({'werf.yaml': werf(*both('../Dockerfile'), parts), 'Dockerfile': COPY_ALL,
                             'Dockerfile.containerignore': 'b', 'app/a': 'a', 'app/b': 'b'})
    run = repo.build(project, THREE, *mesh.flags(work=NEVER))
    assert repo.copied(run) == {'a'} and repo.files(run, 'parts') == merged('a'), run
    assert hosts(run, 'app', ['dockerfile']) == hosts(run, 'parts', ['dependenciesAfterSetup']) == {'a'}, run
    assert repo.copied(repo.build(project, TWO, *mesh.flags(work=NEVER))) == {'a', 'b'}
