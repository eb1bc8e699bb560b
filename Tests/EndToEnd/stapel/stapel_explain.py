"""What weft tells of Stapel images: `explain`, `--verify`, the build report, the trace and `export`."""
import json
import pathlib
import subprocess

from images import files, push_shell
from mesh_world import Mesh
from tiers import long, quick
from world import busybox, werf

SOURCES = {'src/lock': '1', 'src/deps/a.lock': '1', 'src/main': '1', 'src/readme': '1'}


def app(**more):
    """Runs on scratch, with bash's builtins alone."""
    return json.dumps({
        'image': 'app', 'from': 'scratch', 'shell': {'install': ['echo one > /one'], 'setup': ['echo two > /two']},
        'git': [{'add': '/src', 'to': '/app', 'stageDependencies': {'install': ['lock', '**/*.lock']}}], **more})


def change(project, files):
    project.write(files)
    project.commit()
    return head(project)


def head(project):
    return project.git('rev-parse', 'HEAD').strip()


def causes(world, project, name='app', **options):
    """The image's last stage and its causes, by stage name."""
    top = json.loads(world.weft(project, 'explain', name, '--json', **options).output)
    return {stage['stage'].split('/')[-1]: stage for stage in [top, *top['below']]}


def shown_config(world, project, *flags):
    """`explain config` takes no store."""
    return subprocess.check_output(
        [world.program, 'explain', 'config', *flags], cwd=project.folder, env=world.environment(), text=True)


def paths(stage):
    return [path for mapping in stage.get('changedFiles', []) for path in mapping['paths']]


def fates(world, project, *flags, name='app'):
    sets = json.loads(world.weft(project, 'explain', 'plan', '--json', *flags).output)
    entry = next(entry for images in sets for entry in images if entry['image'] == name)
    return {stage['stage'].split('/')[-1]: stage for stage in entry['stages']}


@quick
def test_the_files_that_cause_a_rebuild_are_named(world):
    ours = world.project({'werf.yaml': werf(app()), **SOURCES})
    first = head(ours)
    world.build(ours)
    found = causes(world, ours)
    assert list(found) == ['setup'] and found['setup']['comparison'] == 'same', found

    second = change(ours, {'src/main': '2', 'elsewhere': '1'})
    found = causes(world, ours)
    assert list(found) == ['gitLatestPatch'] and found['gitLatestPatch']['changedFiles'] == [
        {'to': '/app', 'since': 'lastBuild', 'commit': first, 'paths': ['src/main']}], found
    world.build(ours)
    change(ours, {'src/readme': '2'})
    assert paths(causes(world, ours)['gitLatestPatch']) == ['src/readme']

    change(ours, {'src/deps/a.lock': '2'})
    found = causes(world, ours)
    assert list(found) == ['setup', 'install'] and paths(found['install']) == ['src/deps/a.lock'], found
    text = world.weft(ours, 'explain', 'app/install').output
    assert f'differ from the last build (commit {second[:12]}):\n    src/deps/a.lock\n' in text, text
    assert 'changed: src/deps/a.lock\n' in world.weft(ours, 'explain', 'plan').output

    # werf's digest does not see a rename.
    world.build(ours)
    ours.git('mv', 'src/deps/a.lock', 'src/deps/b.lock')
    ours.commit()
    install = causes(world, ours)['install']
    assert paths(install) == ['src/deps/a.lock', 'src/deps/b.lock'], install
    assert [each['label'] for each in install['changes']] == ['stageDependencies of /app'], install


def test_a_plan_has_the_digests_of_the_build_and_changes_no_repo(world):
    registry = world.registry()
    repo = f'--repo={registry.host}/shop'
    tool = json.dumps({'image': 'tool', 'from': 'scratch', 'shell': {'install': ['echo 1 > /tool']}})
    imports = {'import': [{'image': 'tool', 'add': '/tool', 'after': 'install'}], 'docker': {'USER': '7'}}
    ours = world.project({'werf.yaml': werf(tool, app(**imports)), **SOURCES})
    world.build(ours, repo, 'tool')
    for edit in ({}, {'src/main': '2'}, {'src/lock': '2'}):
        change(ours, edit)
        before = registry.tags('shop')
        plan = fates(world, ours, repo)
        assert registry.tags('shop') == before
        built = world.build(ours, repo).report['Images']['app']['Stages']
        assert [(name, stage['digest'], stage['fate'] != 'reused') for name, stage in plan.items()] == [
            (stage['Name'], stage['DockerTag'][:56], stage['Rebuilt']) for stage in built], (plan, built)
    # Another host has no last build.
    below = head(ours)
    change(ours, {'src/lock': '3'})
    run = world.weft(ours, 'explain', 'app/install', '--json', repo, store=world.path('other'))
    assert json.loads(run.output)['changedFiles'][0]['since'] == 'stageBelow', run
    assert json.loads(world.weft(ours, 'explain', 'app/install', '--json', repo).output)['changedFiles'][0]['commit'] == below


def test_commands_imports_and_dependencies_are_named(world):
    def config(word, command='echo one > /one'):
        tool = {'image': 'tool', 'from': 'scratch', 'shell': {'install': [f'echo {word} > /tool']}}
        needs = {'import': [{'image': 'tool', 'add': '/tool', 'before': 'install'}],
                 'dependencies': [{'image': 'tool', 'after': 'setup', 'imports': [{'type': 'ImageTag', 'targetEnv': 'T'}]}],
                 'shell': {'install': [command]}, 'secrets': [{'id': 'key', 'value': 'hunter22'}]}
        allowed = {'giterminismConfigVersion': 1, 'config': {'secrets': {'allowValueIds': ['key']}}}
        return {'werf.yaml': werf(json.dumps(tool), app(**needs)), 'werf-giterminism.yaml': json.dumps(allowed)}
    ours = world.project({**config('old'), **SOURCES})
    world.build(ours)
    change(ours, config('old', 'echo hunter22 > /one'))
    assert causes(world, ours)['install']['changes'] == [
        {'kind': 'changed', 'label': 'shell', 'old': ['echo one > /one'], 'new': ['echo *** > /one']}]
    for text in (shown_config(world, ours), shown_config(world, ours, '--json'), world.weft(ours, 'explain', 'digests').all):
        assert 'hunter22' not in text and 'echo *** > /one' in text, text

    change(ours, config('new'))
    assert 'see `weft explain tool`' in world.weft(ours, 'explain', 'app').output
    world.build(ours, 'tool')
    found = causes(world, ours)
    assert [each['label'] for each in found['dependenciesBeforeInstall']['changes']] == ['import of /tool from tool'], found
    assert 'dependency tool' in [each['label'] for each in found['dependenciesAfterSetup']['changes']], found


def test_a_commit_that_a_force_push_removed_is_named(world):
    ours = world.project({'werf.yaml': werf(app()), **SOURCES})
    old = head(ours)
    world.build(ours)
    ours.write({'src/lock': '2'})
    ours.git('commit', '-q', '-a', '--amend', '-m', 'Rewritten')
    for is_gone in (False, True):
        if is_gone:
            ours.git('reflog', 'expire', '--expire=now', '--all')
            ours.git('gc', '-q', '--prune=now')
        found = causes(world, ours)
        assert found['gitArchive']['otherCommits'] == [old], found
        assert paths(found['install']) == ([] if is_gone else ['src/lock']), found
        for command in ('app', 'plan'):
            assert f'not ancestors of this one, or are gone: {old[:12]}' in world.weft(ours, 'explain', command).output


@quick
def test_the_config_and_the_graph_are_shown_without_a_base(world):
    more = {'from': 'localhost:1/base:1', 'mount': [{'from': 'tmp_dir', 'to': '/tmp'}], 'docker': {'ENV': {'A': 'b'}}}
    ours = world.project({'werf.yaml': werf(app(**more)), **SOURCES})
    stages = ['from', 'gitArchive', 'install', 'setup', 'gitCache', 'gitLatestPatch', 'dockerInstructions']
    entry, = json.loads(shown_config(world, ours, '--json'))['images']
    assert entry['isStapel'] and entry['stages'] == stages and entry['docker'] == {'ENV': ['A=b']}, entry
    text = shown_config(world, ours)
    assert 'own:/src → /app; install depends on lock, **/*.lock' in text and 'tmp_dir → /tmp' in text, text
    lines = world.weft(ours, 'explain', 'graph').output.splitlines()
    assert lines[0] == 'app  (Stapel)' and 'from: localhost:1/base:1' in lines[1] and 'scratch' not in lines[1], lines
    assert [line.split()[1] for line in lines[1:]] == [f'app/{name}' for name in stages[:4] + stages[6:]], lines
    world.fails(ours, 'explain', 'app/instal', says='did you mean app/install?')


def test_the_report_the_trace_and_an_export_have_its_stages(world):
    registry = world.registry()
    repo, trace = f'--repo={registry.host}/shop', pathlib.Path(world.path('trace.json'))
    more = {'from': push_shell(registry, busybox()), 'imageSpec': {'config': {'user': '7'}}}
    ours = world.project({'werf.yaml': werf(app(**more)), **SOURCES})
    first = head(ours)
    run = world.build(ours, repo, f'--trace={trace}')
    assert 'Building stage app/install' in run.all and 'app/gitArchive' in trace.read_text(), run
    second = change(ours, {'src/main': '2'})
    record = world.build(ours, repo).report['Images']['app']
    assert (record['ConfigType'], record['Commit'], record['Rebuilt']) == ('stapel', second, True), record
    assert [(stage['Name'], stage['Commit'], stage['Rebuilt']) for stage in record['Stages']] == [
        *((name, first, False) for name in ('from', 'gitArchive', 'install', 'setup')),
        ('gitLatestPatch', second, True), ('imageSpec', second, True)], record
    world.weft(ours, 'export', repo, f'--tag={registry.host}/exported:1')
    assert files(registry, 'exported', '1') == files(registry, 'shop', record['DockerTag'])
    config = registry.config('exported', '1')['config']
    assert config['User'] == '7' and not [name for name in config.get('Labels') or {} if name.startswith('werf')], config


def check_verification(world, *flags):
    tool = json.dumps({'image': 'tool', 'from': 'scratch', 'shell': {'install': ['echo 1 > /tool']}})
    dice = json.dumps({'image': 'dice', 'from': 'scratch', 'shell': {'setup': ['echo $SRANDOM$SRANDOM > /dice']}})
    imports = {'import': [{'image': 'tool', 'add': '/tool', 'after': 'install'}]}
    ours = world.project({'werf.yaml': werf(tool, dice, app(**imports)), **SOURCES})
    run = world.weft(ours, 'build', 'app', '--verify', *flags)
    assert run.all.count('same files when rebuilt') == 5, run
    ours.git('rm', '-q', 'src/readme')
    change(ours, {'src/main': '2'})
    assert world.weft(ours, 'build', 'app', '--verify', *flags).all.count('same files when rebuilt') == 1
    world.fails(ours, 'build', 'dice', '--verify', *flags, says=['dice/setup', 'not reproducible', '"dice": '])


def test_stages_are_verified(world):
    check_verification(world)


@long
def test_stages_are_verified_on_another_node(world):
    check_verification(world, *Mesh(world, 'ab').flags())
