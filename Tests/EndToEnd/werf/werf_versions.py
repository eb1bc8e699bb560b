"""How the version of werf is found for a project: by its comment, its keys, or the stages in its repo."""
import json
import re
import time

from images import HandMade, entry, tar
from support.git_servers import repository
from support.included_projects import including, weft
from support.stapel_world import BRANCHES, Repo, rebuilt, sha, stapel, started, tag
from tiers import quick
from world import image, werf

ADVICE = '`# werf-version: 2` or `# werf-version: 3`'


def compiling(base, version=None, **more):
    """The versions differ: only werf 3 runs `install` again for a new source."""
    return werf(stapel('app', base, git=[{'add': '/src', 'to': '/src'}], shell={'install': 'cp /src/main /program'}, **more),
                image('plain'), version=version)


class Shop:
    def __init__(self, world, **more):
        self.registry, self.base, _ = started(world)
        self.world, self.repo = world, Repo(world, self.registry)
        self.project = world.project({'werf.yaml': compiling(self.base, **more), 'src/main': 'old',
                                      'Dockerfile': 'FROM scratch\nLABEL a=b\n'})

    def publish(self, release, second, project='shop', repository='shop'):
        """A stage of another program, at a time long ago."""
        stage = HandMade([tar([entry('file')])], {'Labels': {'werf': project, 'werf-version': release}})
        stage.push(self.registry, repository, f'{sha(f"{release}{second}")[:56]}-{1_700_000_000_000 + second * 1000}')

    def is_rebuilt_for_a_change(self):
        self.repo.build(self.project)
        text = str(self.world.random.random())
        self.project.write({'src/main': text})
        self.project.commit()
        self.repo.build(self.project)
        return self.repo.files('app')['program'][4] == sha(text)


@quick
def test_an_undecided_project_is_never_stale_in_a_new_repo(world):
    shop = Shop(world)
    shop.publish('v2.88.1', 1, project='other')
    assert shop.is_rebuilt_for_a_change() and 'werf-version' not in shop.repo.run.all, shop.repo.run
    assert 'anchor' not in rebuilt(shop.repo.run)


def test_the_newest_stage_of_a_real_werf_decides(world):
    shop = Shop(world)
    shop.publish('v2.88.1', 1)
    # Far more stages of weft than the sample has don't hide it.
    for second in range(2, 60):
        shop.publish('weft-0.4.0', second)
    assert not shop.is_rebuilt_for_a_change()
    run = shop.repo.run
    assert all(text in run.errors for text in ('werf.yaml:6', '`stageDependencies`', 'werf v2.88.1', ADVICE)), run
    plan = world.weft(shop.project, 'explain', 'plan', *shop.repo.flags, store=world.path('empty'))
    assert not re.search(r'\brun\b', plan.output), plan
    shop.publish('v3.17.2', 60)
    assert shop.is_rebuilt_for_a_change() and ADVICE not in shop.repo.run.errors, shop.repo.run


def test_no_sample_hides_werf_3_behind_werf_2(world):
    shop = Shop(world)
    shop.publish('v2.88.1', 1)
    for second in range(2, 30):
        shop.publish('weft-0.5.0', second)
    # It is neither among the oldest nor among the newest stages, and has the greatest digest.
    labels = {'werf': 'shop', 'werf-version': 'v3.17.2'}
    HandMade([tar([entry('file')])], {'Labels': labels}).push(shop.registry, 'shop', 'f' * 56 + '-1700000015500')
    assert shop.is_rebuilt_for_a_change(), shop.repo.run


def test_a_repo_of_an_earlier_weft_needs_the_comment_where_the_versions_differ(world):
    shop = Shop(world)
    shop.publish('weft-0.4.0', 1)
    before = shop.registry.tags('shop')
    world.fails(shop.project, 'build', *shop.repo.flags, says=['werf.yaml:6', 'weft 0.4.0', ADVICE])
    assert shop.registry.tags('shop') == before
    world.build(shop.project, 'plain', *shop.repo.flags)
    for version in 2, 3:
        shop.project.write({'werf.yaml': f'# werf-version: {version}\n' + compiling(shop.base)})
        shop.project.commit()
        assert shop.is_rebuilt_for_a_change() == (version == 3) and ADVICE not in shop.repo.run.errors, shop.repo.run
    shop.repo.flags.append('--werf-version=2')
    assert not shop.is_rebuilt_for_a_change()


def test_a_secondary_repo_decides_for_a_new_repo(world):
    shop = Shop(world)
    shop.publish('v2.88.1', 1, repository='main')
    shop.repo.flags.append(f'--secondary-repo={shop.registry.host}/main')
    assert not shop.is_rebuilt_for_a_change() and 'werf v2.88.1' in shop.repo.run.errors, shop.repo.run


def test_a_key_of_werf_2_decides_and_is_named(world):
    shop = Shop(world, docker={'USER': '1'})
    assert not shop.is_rebuilt_for_a_change()
    assert 'werf 3 rejects `docker` at werf.yaml:8' in shop.repo.run.errors, shop.repo.run
    run = world.build(shop.project, *shop.repo.flags, '--werf-version=3')
    assert 'werf.yaml:8: werf 3 rejects `docker`' in run.errors, run


def test_werf_3_refuses_dependencies_of_a_stage_without_commands(world):
    text = stapel('app', 'scratch', git=[{'to': '/src', 'stageDependencies': {'install': [], 'setup': ['a']}}])
    project = world.project({'werf.yaml': werf(text, version=None), 'a': ''})
    assert '`stageDependencies.setup` has no effect' in world.build(project).errors
    run = world.fails(project, 'build', '--werf-version=3', says=['werf.yaml:6', 'stageDependencies.setup'])
    assert 'stageDependencies.install' not in run.all, run
    weft(world, project, 'config', 'list', '--werf-version=3')


def test_templates_find_included_files_except_in_werf_2(world):
    shared = repository(world, 'shared', {'conf/hardened': ''})
    asked = ('{{ .Files.Exists "conf/hardened" }}-{{ .Files.Exists "conf" }}-'
             '{{ .Files.IsDir "conf" }}-{{ .Files.IsDir "conf/hardened" }}')
    project = including(world, {'werf.yaml': werf(image(asked))}, {'git': shared.folder, 'branch': 'main', 'to': '/'})

    def listed(*flags):
        return weft(world, project, 'config', 'list', *flags).split()

    assert listed() == listed('--werf-version=3') == ['true-true-true-false']
    assert listed('--werf-version=2') == ['false-false-false-false']
    project.write({'werf.yaml': werf(image(asked), 'artifact: old\nfrom: scratch')})
    project.commit()
    assert 'false-false-false-false' in listed()


def test_commands_know_the_sources_of_their_git_mappings(world):
    registry, base, _ = started(world)
    remote = repository(world, 'remote', {'lib/a': ''})
    git = [{'add': '/src', 'to': '/src'}, {'url': f'file://{remote.folder}', 'branch': 'main', 'add': '/lib', 'to': '/<lib>'}]
    shell = {'beforeInstall': 'printf %s "$WERF_GIT_SOURCES" > /sources'}
    project = world.project({'werf.yaml': werf(stapel('app', base, git=git, shell=shell),
                                               stapel('bare', base, shell={'install': 'test -z "${WERF_GIT_SOURCES+set}"'})),
                             'src/a': '', **BRANCHES})

    def described(source, branch, of, add, to):
        commit, date = of.git('log', '-1', '--format=%H %ct').split()
        return {'source': source, 'tag': None, 'branch': branch, 'commit': commit,
                'commitDate': time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime(int(date))), 'add': add, 'to': to}

    expected = [described('.', None, project, 'src', '/src'),
                described(f'file://{remote.folder}', 'main', remote, 'lib', '/<lib>')]
    text = json.dumps(expected, separators=(',', ':')).replace('<', r'\u003c').replace('>', r'\u003e')
    repo = Repo(world, registry)
    repo.build(project)
    assert repo.files('app')['sources'][4] == sha(text), text
    assert 'GIT_SOURCES' not in str(registry.config('shop', tag(repo.run))['config'])


def test_a_staged_stage_may_be_nothing_but_from(world):
    registry, base, _ = started(world)
    project = world.project({'werf.yaml': werf(image('app', staged=True), image('bare', staged=True, target='base')),
                             'Dockerfile': f'FROM {base} AS base\nFROM base\nRUN echo built > /file\n'})
    for flags in [], ['--werf-version=3']:
        repo = Repo(world, registry, *flags)
        repo.build(project)
        assert repo.files('app').keys() - repo.files('bare').keys() == {'file'}
