"""`imageSpec` of an image and of the project: the config that others see, reuse, and what depends on such an image."""
import json

from mesh_world import Mesh, built_by
from other_tools import checked
from tiers import quick
from world import SHELL, busybox, image, need, werf

RECORD = 'weft.input-record'
ESSENTIAL = {'werf', 'werf-stage-content-digest', 'werf.io/parent-stage-id', 'werf-project-repo-commit'}
DOCKERFILE = SHELL + '''ENV KEPT=kept APP_TOKEN=secret
LABEL old=1 remove.me=2
VOLUME /old /kept
EXPOSE 80
RUN echo one > /one
CMD ["false"]
'''
SPEC = {'author': 'image', 'config': {
    'entrypoint': ['sh', '-c'], 'cmd': ['echo $NEW ${APP_TOKEN:-gone} $(pwd) $(id -u) $(cat /one)'],
    'env': {'NEW': '${KEPT}-${APP_TOKEN}'}, 'removeEnv': ['/APP_.*/'], 'labels': {'name': '%project%/%image%'},
    'removeLabels': ['/remove.*/'], 'volumes': ['/new'], 'removeVolumes': ['/old'], 'expose': ['99'], 'user': '12',
    'workingDir': '/bin', 'stopSignal': 'SIGINT', 'healthcheck': {'test': ['true'], 'startPeriod': 2}}}
STRIPPED = {'clearHistory': True, 'config': {'removeLabels': ['/.*/'], 'keepEssentialWerfLabels': True}}


def config(*images, everywhere=None):
    text = werf(*images)
    return text.replace('---\n', f'build: {json.dumps({"imageSpec": everywhere})}\n---\n', 1) if everywhere else text


def project(world, *images, everywhere=None, **files):
    return world.project({'busybox': busybox(), 'Dockerfile': DOCKERFILE,
                          'werf.yaml': config(*images, everywhere=everywhere), **files})


def edit(ours, *images):
    ours.write({'werf.yaml': config(*images)})
    ours.commit()


def stages(run, name='app'):
    return [(stage['Name'], stage['Rebuilt']) for stage in run.report['Images'][name]['Stages']]


def tag(run, name='app'):
    return run.report['Images'][name]['DockerTag']


def on(base):
    return [{'image': base, 'imports': [{'type': 'ImageName', 'targetBuildArg': 'BELOW'}]}]


@quick
def test_the_published_image_has_the_spec(world):
    registry = world.registry()
    repo = f'--repo={registry.host}/shop'
    everywhere = {'author': 'project', 'config': {'labels': {'team': 'a'}}}
    ours = project(world, image('app', imageSpec=SPEC), everywhere=everywhere)
    run = world.build(ours, repo)
    assert stages(run) == [('dockerfile', True), ('imageSpec', True)], run.report
    report = run.report['Images']['app']
    below_tag, top_tag = (stage['DockerTag'] for stage in report['Stages'])
    assert top_tag == tag(run) and report['Rebuilt'], report
    assert any(name.startswith('meta-') and name.endswith(top_tag) for name in registry.tags('shop'))

    below, found = (
        json.loads(checked(need('skopeo'), 'inspect', '--config', '--raw', '--tls-verify=false',
                           f'docker://{registry.host}/shop:{name}')) for name in (below_tag, top_tag))
    assert found['author'] == 'project', found
    for key in 'created', 'history', 'rootfs':
        assert found[key] == below[key], (key, found, below)
    labels = found['config'].pop('Labels')
    assert found['config'] == {
        'Env': [entry for entry in below['config']['Env'] if entry != 'APP_TOKEN=secret'] + ['NEW=kept-secret'],
        'Entrypoint': SPEC['config']['entrypoint'], 'Cmd': SPEC['config']['cmd'], 'User': '12', 'WorkingDir': '/bin',
        'Volumes': {'/kept': {}, '/new': {}}, 'ExposedPorts': {'99/tcp': {}}, 'StopSignal': 'SIGINT',
        'Healthcheck': {'Test': ['CMD-SHELL', 'true'], 'StartPeriod': 2_000_000_000}}, found
    own = {name: value for name, value in labels.items() if not name.startswith('werf') and name != RECORD}
    assert own == {'old': '1', 'name': 'shop/app', 'team': 'a'}, labels
    assert labels['werf.io/parent-stage-id'] == below_tag and f'stage={top_tag.split("-")[0]}' in labels[RECORD], labels
    assert world.weft(ours, 'run', 'app', repo).output.splitlines()[-1] == 'kept-secret gone /bin 12 one'

    again = world.build(ours, repo, '--require-built-images', store=world.path('other-store'))
    assert stages(again) == [('dockerfile', False), ('imageSpec', False)] and tag(again) == top_tag, again.report
    assert tag(world.build(ours, repo, '--skip-image-spec-stage')) == below_tag


def test_an_edit_builds_only_what_it_changes(world):
    def app(*command):
        return image('app', imageSpec={'config': {'cmd': command}})

    ours = project(world, app('printf', '%s,\\n', 'a b'))
    first = world.build(ours)
    assert world.weft(ours, 'run', 'app').output.splitlines()[-1] == 'a b,'

    # werf's digest joins the words, so it stays.
    edit(ours, app('printf', '%s,\\n', 'a', 'b'))
    variant = world.build(ours)
    assert stages(variant) == [('dockerfile', False), ('imageSpec', True)], variant.report
    assert variant.report['Images']['app']['Rebuilt'], variant.report
    assert tag(variant) != tag(first) and tag(variant).split('-')[0] == tag(first).split('-')[0], variant.report
    assert world.weft(ours, 'run', 'app').output.splitlines()[-2:] == ['a,', 'b,']
    edit(ours, app('printf', '%s,\\n', 'a b'))
    assert tag(world.build(ours)) == tag(first)

    ours.write({'Dockerfile': DOCKERFILE + 'RUN echo two > /one\n'})
    ours.commit()
    assert stages(world.build(ours)) == [('dockerfile', True), ('imageSpec', True)]
    assert world.weft(ours, 'run', 'app', '--', 'cat', '/one').output.splitlines()[-1] == 'two'


def test_images_that_differ_only_in_their_name_get_their_own_labels(world):
    registry = world.registry()
    ours = project(world, image('web'), image('api'), everywhere={'config': {'labels': {'name': '%image%'}}})
    first, second = (world.build(ours, f'--repo={registry.host}/shop') for _ in range(2))
    for name in 'web', 'api':
        assert registry.config('shop', tag(first, name))['config']['Labels']['name'] == name
        assert tag(second, name) == tag(first, name), second.report


def test_an_image_without_labels_and_history_is_reused_exported_and_built_on(world):
    registry = world.registry()
    repo = f'--repo={registry.host}/shop'
    ours = project(world, image('app', imageSpec=STRIPPED), image('top', dockerfile='Top', dependencies=on('app')),
                   Top='ARG BELOW\nFROM $BELOW\nRUN cp /one /two\n')
    run = world.build(ours, repo)
    found = registry.config('shop', tag(run))
    assert set(found['config']['Labels']) == ESSENTIAL | {RECORD} and 'history' not in found, found
    top = registry.config('shop', tag(run, 'top'))
    assert tag(run) in top['config']['Labels'].values() and 'old' not in top['config']['Labels'], top
    assert len([line for line in top['history'] if not line.get('empty_layer')]) == len(top['rootfs']['diff_ids']), top
    assert world.weft(ours, 'run', 'top', repo, '--', 'cat', '/two').output.splitlines()[-1] == 'one'

    again = world.build(ours, repo, store=world.path('other-store'))
    assert not any(one['Rebuilt'] for one in again.report['Images'].values()), again.report
    world.weft(ours, 'export', 'app', repo, f'--tag={registry.host}/app:1')
    exported = registry.config('app', '1')
    assert 'Labels' not in exported['config'] and 'history' not in exported, exported


def test_a_stage_below_from_a_secondary_repo_keeps_its_commit(world):
    registry = world.registry()
    ours = project(world, image('app'))
    commit = ours.git('rev-parse', 'HEAD').strip()
    world.build(ours, f'--repo={registry.host}/old')
    edit(ours, image('app', imageSpec={'author': 'me'}))
    repos = [f'--repo={registry.host}/shop', f'--secondary-repo={registry.host}/old']
    assert 'author: me' in checked(world.program, 'explain', 'config', cwd=ours.folder, env=world.environment())
    assert 'imageSpec' in world.weft(ours, 'explain', 'plan', *repos, store=world.path('other-store')).output
    assert 'app/imageSpec' in world.weft(ours, 'explain', 'app', *repos).output
    for view in 'plan', 'digests', 'graph':
        world.weft(ours, 'explain', view, repos[0])
    assert registry.tags('shop') == []
    run = world.build(ours, *repos)
    assert stages(run) == [('dockerfile', False), ('imageSpec', True)], run.report
    found = registry.config('shop', tag(run))
    assert (found['author'], found['config']['Labels']['werf-project-repo-commit']) == ('me', commit), found


def test_werf_2_ignores_the_spec_of_a_staged_image_and_a_bad_value_is_an_error(world):
    ours = project(world, image('app', staged=True, imageSpec={'author': 'me'}))
    run = world.build(ours, '--werf-version=2')
    assert 'werf.yaml:8: imageSpec is ignored for the staged image app' in run.all, run
    assert 'imageSpec' not in dict(stages(run)), run.report
    edit(ours, image('app', imageSpec={'config': {'expose': ['http']}}))
    world.fails(ours, 'build', says='werf.yaml:7: `http` in `expose` is not a port')


def test_over_a_mesh(world):
    mesh = Mesh(world, 'ab')
    registry = mesh.registry()
    spec = {'config': {'removeEnv': ['APP_TOKEN'], 'env': {'NEW': '$KEPT'}}}
    ours = project(world, image('app', imageSpec=spec), image('top', dockerfile='Top', dependencies=on('app')),
                   Top='ARG BELOW\nFROM $BELOW\nRUN test "$NEW,$APP_TOKEN" = kept,\n')
    run = mesh.build(ours, f'--repo={registry.host}/shop', '--insecure-registry')
    assert stages(run) == [('dockerfile', True), ('imageSpec', True)], run.report
    assert 'NEW=kept' in registry.config('shop', tag(run))['config']['Env']
    assert set(built_by(run)) - {''}, run
