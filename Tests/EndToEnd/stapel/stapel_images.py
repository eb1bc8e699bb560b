"""Stapel images without git: bases, shell stages, cache versions, secrets and the `docker` section."""
import hashlib

from images import HandMade, diff_ids, files, shell_layer
from registries import renamed
from support.stapel_world import KERNEL_DIRECTORIES, allowing, edit, rebuilt, sha, stapel, started, tag
from tiers import quick, slow
from world import SHELL, busybox, image, werf

USER_STAGES = ['beforeInstall', 'install', 'beforeSetup', 'setup']


@quick
def test_an_image_is_built_published_and_run(world):
    registry = world.registry()
    repo = f'--repo={registry.host}/shop'
    settings = {'User': '7', 'WorkingDir': '/tmp', 'Entrypoint': ['sh', '-c'], 'Env': ['PATH=/bin', 'KEPT=kept']}
    base = HandMade([shell_layer(busybox())], settings).push(registry, 'base', '1')
    shell = {
        'beforeInstall': ['words=(a b)', 'cd /etc', 'echo "${words[1]} $PWD $(id -u) $KEPT $LANG" > /one'],
        'install': 'echo "$PWD ${words:-none}" > /two',
        'beforeSetup': ['echo $WERF_COMMIT_HASH $WERF_COMMIT_TIME_UNIX > /commit'],
        'setup': ['false | true', 'if [[ -f /two ]]; then\n  echo three > /three\nfi']}
    docker = {'CMD': ['cat /one /two /three /commit; echo $MORE'], 'ENV': {'MORE': '$KEPT more'}, 'EXPOSE': ['80']}
    ours = world.project({'werf.yaml': werf(stapel('app', base, shell=shell, docker=docker))})
    run = world.build(ours, repo)
    assert rebuilt(run) == ['from', *USER_STAGES, 'dockerInstructions'], run.report
    assert 'warning' not in run.all.lower(), run
    commit = ours.git('log', '-1', '--format=%H %at').strip()
    assert world.weft(ours, 'run', 'app', repo).output.splitlines()[-5:] == [
        'b /etc 0 kept C.UTF-8', '/ none', 'three', commit, 'kept more']

    added = files(registry, 'shop', tag(run)).keys() - files(registry, 'base', '1').keys()
    assert added == {'one', 'two', 'three', 'commit'} | KERNEL_DIRECTORIES, added
    config = registry.config('shop', tag(run))['config']
    labels = config.pop('Labels')
    assert config == settings | {
        'Env': settings['Env'] + ['MORE=kept more'], 'Cmd': docker['CMD'], 'ExposedPorts': {'80/tcp': {}}}, config

    tags = [stage['DockerTag'] for stage in run.report['Images']['app']['Stages']]
    first = hashlib.sha3_224(f'1.2:::from:::{sha(base)}'.encode()).hexdigest()
    assert tags[0].startswith(first + '-'), tags
    content = f'1.2:::install-content::::::{tags[2].split("-")[0]}:::{sha("")}'
    install = registry.config('shop', tags[2])['config']['Labels']
    assert install['werf-stage-content-digest'] == hashlib.sha3_224(content.encode()).hexdigest(), install
    assert (labels['werf'], labels['werf.io/parent-stage-id']) == ('shop', tags[-2]), labels
    assert labels['werf.io/base-image-id'] == registry.manifest('shop', tags[-2])[0]['config']['digest'], labels

    ours.commit()
    again = world.build(ours, repo, '--require-built-images', store=world.path('other-store'))
    assert not rebuilt(again) and tag(again) == tag(run), again.report


def test_bash_runs_where_there_is_no_shell(world):
    registry = world.registry()
    ours = world.project({'werf.yaml': werf(
        stapel('empty', 'scratch'), stapel('app', 'scratch', shell={'install': ['echo {1..3} > /numbers']}))})
    run = world.build(ours, f'--repo={registry.host}/shop')
    assert files(registry, 'shop', tag(run, 'empty')) == {}
    found = files(registry, 'shop', tag(run))
    assert found.keys() == {'numbers'} | KERNEL_DIRECTORIES and found['numbers'][-1] == sha('1 2 3\n'), found


@slow
def test_each_cache_version_runs_its_stages_again(world):
    registry, base, repo = started(world)
    shell = {stage: [f'head -c 16 /dev/urandom > /{stage}'] for stage in USER_STAGES}
    more = {}
    ours = world.project({'werf.yaml': werf(stapel('app', base, shell=shell))})
    before = files(registry, 'shop', tag(world.build(ours, repo)))
    for section, key, expected in [
            (shell, 'setupCacheVersion', USER_STAGES[3:]), (shell, 'installCacheVersion', USER_STAGES[1:]),
            (shell, 'cacheVersion', USER_STAGES), (more, 'fromCacheVersion', ['from', *USER_STAGES]),
            (more, 'cacheVersion', ['from', *USER_STAGES])]:
        section[key] = '2'
        # One commit for all: its hash is a variable of each stage, and would hide a hit in the step cache.
        ours.write({'werf.yaml': werf(stapel('app', base, shell=shell, **more))})
        run = world.build(ours, repo, '--loose-giterminism')
        after = files(registry, 'shop', tag(run))
        assert rebuilt(run) == expected, (key, run.report)
        assert [stage for stage in USER_STAGES if after[stage] != before[stage]] == expected[-4:], key
        before = after
    run = world.build(ours, repo, '--loose-giterminism', '--no-cache-filter=beforeSetup')
    after = files(registry, 'shop', tag(run))
    assert rebuilt(run) == USER_STAGES[2:] and after['beforeSetup'] != before['beforeSetup'], run.report
    assert tag(world.build(ours, repo, '--loose-giterminism')) == tag(run)


def test_a_moved_base_counts_only_under_from_latest(world):
    registry, base, repo = started(world)
    ours = world.project({'werf.yaml': werf(stapel('app', base), stapel('latest', base, fromLatest=True))})
    world.fails(ours, 'build', repo, says=['werf.yaml:', 'allowFromLatest'])
    ours.write({'werf-giterminism.yaml': allowing(stapel={'allowFromLatest': True})})
    ours.commit()
    first = world.build(ours, repo)
    identity = registry.manifest('base', '1')[0]['config']['digest']
    digest = hashlib.sha3_224(f'1.2:::from:::{sha(f"{identity}:::{base}")}'.encode()).hexdigest()
    assert tag(first, 'latest').startswith(digest), first.report
    HandMade([shell_layer(busybox())], {'Env': ['MOVED=1']}).push(registry, 'base', '1')
    second = world.build(ours, repo)
    assert (rebuilt(second), rebuilt(second, 'latest')) == ([], ['from']), second.report
    assert registry.config('shop', tag(second, 'latest'))['config']['Env'] == ['MOVED=1']


def test_images_of_both_kinds_are_built_on_each_other(world):
    def images(word):
        below = [{'image': 'app', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'BELOW'}]}]
        return [image('base', args={'WORD': word}), stapel('middle', 'base', shell={'setup': 'cat /word > /middle'}),
                stapel('app', 'middle', shell={'setup': 'cat /middle > /app'}, imageSpec={'config': {'user': '5'}}),
                image('top', 'Top', dependencies=below)]

    registry = world.registry()
    ours = world.project({'werf.yaml': werf(*images('one')), 'busybox': busybox(),
                          'Dockerfile': SHELL + 'ARG WORD\nRUN echo $WORD > /word\n',
                          'Top': 'ARG BELOW\nFROM $BELOW\nCMD echo $(cat /app) $(id -u)\n'})
    for flags in [], [f'--repo={registry.host}/shop']:
        assert world.weft(ours, 'run', 'top', *flags).output.splitlines()[-1] == 'one 5'
    edit(ours, *images('two'))
    run = world.build(ours, *flags)
    assert rebuilt(run) == ['from', 'setup', 'imageSpec'], run.report
    assert world.weft(ours, 'run', 'top', *flags).output.splitlines()[-1] == 'two 5'
    start = run.report['Images']['app']['Stages'][0]['DockerTag']
    assert registry.config('shop', start)['config']['Labels']['werf.io/parent-stage-id'] == tag(run, 'middle')
    assert diff_ids(registry, 'shop', start) == diff_ids(registry, 'shop', tag(run, 'middle'))


def test_secrets_are_in_no_layer_log_or_digest(world):
    registry, base, repo = started(world)
    app = stapel('app', base, secrets=[{'env': 'TOKEN'}], shell={'install': [
        'cat /run/secrets/TOKEN; echo', 'sha256sum < /run/secrets/TOKEN > /sum']})
    ours = world.project({'werf.yaml': werf(app), 'werf-giterminism.yaml': allowing(secrets={'allowEnvVariables': ['TOKEN']})})
    run = world.build(ours, repo, env={'TOKEN': 'a-long-token'})
    found = files(registry, 'shop', tag(run))
    assert found.keys() - files(registry, 'base', '1').keys() == {'sum'} | KERNEL_DIRECTORIES, found
    assert found['sum'][-1] == sha(sha('a-long-token') + '  -\n') and 'a-long-token' not in run.all, run
    assert not rebuilt(world.build(ours, repo, env={'TOKEN': 'another'}))


def test_a_failed_command_ends_its_stage_and_keeps_those_below(world):
    _, base, repo = started(world)
    shell = {'install': 'true', 'setup': ['(exit 3)', 'echo $((6*7))x']}
    ours = world.project({'werf.yaml': werf(stapel('app', base, shell=shell))})
    run = world.fails(ours, 'build', repo, says=['app/setup', 'werf.yaml:', 'exit code 3'])
    assert '42x' not in run.all, run
    edit(ours, stapel('app', base, shell={'install': 'true', 'setup': 'true'}))
    assert rebuilt(world.build(ours, repo)) == ['setup']


def test_mistakes_are_found_before_anything_is_built(world):
    registry, base, repo = started(world)
    ours = world.project({'werf.yaml': werf(stapel('app', base, docker={'EXPOSE': ['http']}))})
    world.fails(ours, 'build', repo, says=['werf.yaml:', '`http` in `EXPOSE`'])
    edit(ours, stapel('app', f'{registry.host}/none:1'))
    world.fails(ours, 'build', repo, says=['werf.yaml:', '/none', 'not found'])
    assert not registry.stages('shop')


def test_stages_without_a_record_are_built_on_as_in_werf(world):
    registry, base, repo = started(world)
    app = stapel('app', base, git=[{'add': '/src', 'to': '/app'}], shell={'install': 'cp /app/a /installed'})
    ours = world.project({'werf.yaml': werf(app), 'src/a': 'one'})
    first = world.build(ours, repo)
    for stage in first.report['Images']['app']['Stages']:
        renamed(registry, 'shop', stage['DockerTag'], lambda config: config['config']['Labels'].pop('weft.input-record'))
    ours.write({'src/a': 'two'})
    ours.commit()
    run = world.build(ours, repo, store=world.path('other-store'))
    found = files(registry, 'shop', tag(run))
    assert rebuilt(run) == ['gitLatestPatch'], run.report
    assert (found['installed'][-1], found['app/a'][-1]) == (sha('one'), sha('two')), found


def test_imports_count_by_their_source_on_demand(world):
    def images(word):
        return [stapel('source', base, shell={'install': ['echo same > /file', f'true {word}']}),
                stapel('app', base, **{'import': [{'image': 'source', 'add': '/file', 'after': 'setup'}]})]

    registry, base, repo = started(world)
    env = {'WERF_EXPERIMENTAL_IMPORT_BY_SOURCE_IMAGE_TAG': '1'}
    ours = world.project({'werf.yaml': werf(*images('one'))})
    world.build(ours, repo, env=env)
    edit(ours, *images('two'))
    run = world.build(ours, repo, env=env)
    assert rebuilt(run) == ['dependenciesAfterSetup'] and files(registry, 'shop', tag(run))['file'][-1] == sha('same\n')
    assert not [name for name in registry.tags('shop') if name.startswith('import-metadata-')]
