"""Stages of one digest that were built from different inputs: each build gets its own, in whatever repo it is."""
import glob
import hashlib
import json
import os
import re
import shutil

from images import push_shell
from services import by_stage
from tiers import quick
from world import busybox, finish, image, werf

RECORD = 'weft.input-record'
WARNING = 'is a second variant of its digest'
# werf's digest is the same for both. The first is no JSON, so it is a shell command.
SHELL_FORM, EXEC_FORM = "CMD ['a']", 'CMD ["a"]'
COMMANDS = {SHELL_FORM: ['/bin/sh', '-c', "['a']"], EXEC_FORM: ['a']}


def variant(world, base, form, folder=None, **more):
    dockerfile = f'FROM {base}\nRUN echo a-step-runs > /copy\n{form}\nENV A=b\n'
    return world.project(
        {'Dockerfile': dockerfile, 'werf.yaml': werf(image('app', **more))}, folder=folder or f'shop-{world.random.random()}')


def variants(world, **more):
    registry = world.registry()
    base = push_shell(registry, busybox())
    return registry, variant(world, base, SHELL_FORM, **more), variant(world, base, EXEC_FORM, **more)


def app(run):
    return run.report['Images']['app']


def command(registry, repository, run):
    return registry.config(repository, app(run)['DockerTag'])['config']['Cmd']


def warnings(run):
    """The end of a log repeats each warning."""
    return {line for line in run.errors.splitlines() if WARNING in line}


def digest(run):
    return app(run)['DockerTag'].split('-')[0]


@quick
def test_a_second_variant_gets_one_warning(world):
    registry, one, other = variants(world)
    repo = f'--repo={registry.host}/shop'
    first, second = world.build(one, repo), world.build(other, repo)
    assert digest(first) == digest(second) and command(registry, 'shop', second) == COMMANDS[EXEC_FORM], second
    assert WARNING not in first.all and len(warnings(second)) == 1, second
    assert app(first)['DockerTag'] in second.errors and 'build report' in second.errors, second
    for project, run in ((one, first), (other, second)):
        again = world.build(project, repo, store=world.path('store-b'))
        assert (app(again)['DockerTag'], app(again)['Rebuilt']) == (app(run)['DockerTag'], False), again
        assert WARNING not in again.all, again


def test_a_staged_image_gets_one_warning_and_a_local_one_none(world):
    """werf's digest of a COPY leaves the mode of a single file out."""
    registry = world.registry()
    dockerfile = f'FROM {push_shell(registry, busybox())}\nCOPY start /start\nRUN ls -l /start > /copy\nENV A=b\n'
    files = {'Dockerfile': dockerfile, 'werf.yaml': werf(image('app', staged=True))}
    one, other = (world.project({**files, 'start': 'same'}, folder=name) for name in 'ab')
    os.chmod(f'{other.folder}/start', 0o755)
    other.commit()
    repo = f'--repo={registry.host}/shop'
    world.build(one, repo)
    run = world.build(other, repo)
    assert sum(len(tags) > 1 for tags in by_stage(registry.tags('shop')).values()) > 1, registry.tags('shop')
    assert len(warnings(run)) == 1, run
    first, second = world.build(one), world.build(other)
    assert digest(first) == digest(second) and app(second)['Rebuilt'] and WARNING not in second.all, second


def test_concurrent_builders_publish_each_variant_once(world):
    registry, one, other = variants(world)
    builds = []
    for number, (project, form) in enumerate([(one, SHELL_FORM), (other, EXEC_FORM)] * 2):
        path = world.path(f'at-once-{number}.json')
        builds.append((form, path, world.start(
            project, 'build', f'--repo={registry.host}/shop', '--save-build-report', f'--build-report-path={path}',
            store=world.path(f'store-{number}'))))
    tags = set()
    for form, path, process in builds:
        run = finish(process)
        assert run.code == 0, run
        run.report = json.load(open(path))
        assert command(registry, 'shop', run) == COMMANDS[form], run
        tags.add(app(run)['DockerTag'])
    assert len(tags) == 2 and [set(own) for own in by_stage(registry.tags('shop')).values()] == [tags], registry.tags('shop')


@quick
def test_local_stages_are_pushed_under_their_tags(world):
    registry = world.registry()
    base = push_shell(registry, busybox())
    for staged in (False, True):
        project, name = variant(world, base, EXEC_FORM, staged=staged), f'shop-{staged}'.lower()
        repo, store = f'--repo={registry.host}/{name}', world.path(f'store-{staged}')
        local = app(world.build(project, store=store))
        world.weft(project, 'explain', 'plan', repo, store=store)
        assert registry.tags(name) == [], 'explain copied a stage'
        run = world.build(project, repo, *['--secondary-repo=:local'] * staged, store=store)
        pushed = app(run)
        assert (pushed['DockerTag'], pushed['DockerImageID']) == (local['DockerTag'], local['DockerImageID']), run
        assert not pushed['Rebuilt'] and pushed['DockerImageDigest'] == registry.digests(name)[local['DockerTag']], run
        assert all(layer['mediaType'].endswith('gzip') for layer in registry.manifest(name, local['DockerTag'])[0]['layers'])
        run = world.weft(project, 'run', 'app', repo, '--', 'cat', '/copy', store=world.path(f'other-{staged}'))
        assert run.output == 'a-step-runs\n' and len(by_stage(registry.tags(name))[local['DockerTag'].split('-')[0]]) == 1, run


def test_explain_reads_a_base_that_only_the_local_repo_has(world):
    registry = world.registry()
    needs_app = [{'image': 'app', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'APP'}]}]
    project = world.project({
        'Dockerfile': f'FROM {push_shell(registry, busybox())}\nENV A=b\n', 'Dockerfile.late': 'ARG APP\nFROM $APP\nRUN true\n',
        'werf.yaml': werf(image('app'), image('late', 'Dockerfile.late', staged=True, dependencies=needs_app))})
    world.build(project, 'app')
    run = world.weft(project, 'explain', 'plan', f'--repo={registry.host}/shop')
    assert 'late' in run.output and registry.tags('shop') == [], run


def test_a_local_stage_without_its_files_is_built_again(world):
    registry = world.registry()
    project = variant(world, push_shell(registry, busybox()), EXEC_FORM)
    world.build(project)
    shutil.rmtree(world.path('store', 'blobs'))
    run = world.build(project, f'--repo={registry.host}/shop')
    assert app(run)['Rebuilt'] and 'secondary' not in run.errors, run


def test_other_repos_give_the_build_s_own_variant(world):
    registry, one, other = variants(world)
    for project in (one, other):
        world.build(project, f'--repo={registry.host}/team', store=world.path('store-team'))
    # `:local` comes first, and has only the wrong one for the second build.
    local = world.build(one)
    flags = [f'--{role}={registry.host}/{name}' for role, name in
             [('repo', 'shop'), ('secondary-repo', 'team'), ('cache-repo', 'near'), ('final-repo', 'final')]]
    runs = {SHELL_FORM: world.build(one, *flags), EXEC_FORM: world.build(other, *flags)}
    assert app(runs[SHELL_FORM])['DockerTag'] == app(local)['DockerTag']
    assert app(runs[EXEC_FORM])['DockerTag'] in registry.tags('team') and WARNING in runs[EXEC_FORM].all, runs
    for form, run in runs.items():
        assert not app(run)['Rebuilt'], run
        assert command(registry, 'shop', run) == command(registry, 'final', run) == COMMANDS[form], run


def test_a_final_repo_with_another_variant_under_the_tag(world):
    registry, one, other = variants(world)
    repo = f'--repo={registry.host}/shop'
    first = app(world.build(one, repo, f'--final-repo={registry.host}/final', store=world.path('store-b')))['DockerTag']
    second = app(world.build(other, repo))['DockerTag']
    manifest = registry.manifest('final', first)[0]
    registry.push_manifest('final', second, json.dumps(manifest).encode(), manifest['mediaType'])
    world.fails(other, 'build', repo, f'--final-repo={registry.host}/final', says='was built from other inputs')


def test_export_removes_the_record(world):
    registry, project, _ = variants(world)
    repo = f'--repo={registry.host}/shop'
    assert RECORD in registry.config('shop', app(world.build(project, repo))['DockerTag'])['config']['Labels']
    world.weft(project, 'export', repo, f'--tag={registry.host}/out:1', '--add-label=team=harbour')
    assert registry.config('out', '1')['config']['Labels'] == {'team': 'harbour'}


def forget_labels(store):
    """Rewrites the store's stage summaries without labels, as the first release wrote them."""
    paths = glob.glob(f'{store}/**/tags/??/*', recursive=True)
    assert paths
    for path in paths:
        with open(path, 'rb') as file:
            body = re.sub(rb'labels? .*\n', b'', file.read().split(b'\n', 1)[1])
        with open(path, 'wb') as file:
            file.write(f'weft-tag 2 {len(body)} sha256:{hashlib.sha256(body).hexdigest()}\n'.encode() + body)


def test_summaries_of_the_first_release_hide_no_record(world):
    registry, one, other = variants(world)
    for flags in ([f'--repo={registry.host}/shop'], []):
        store = world.path(f'store-{len(flags)}')
        tags = [app(world.build(project, *flags, store=store))['DockerTag'] for project in (one, other)]
        forget_labels(store)
        again = [app(world.build(project, *flags, store=store))['DockerTag'] for project in (one, other)]
        assert again == tags and tags[0] != tags[1], (tags, again)
