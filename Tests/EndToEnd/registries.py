"""What registries do to a build: passwords, deaths in the middle, lost manifests and blobs, strangers' tags."""
import base64, glob, http.client, json, os, re, ssl, subprocess, threading, time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from hostile_bases import Server
from images import HandMade, entry, folder, push_shell, sha256, shell_layer, tar
from services import Registry, Relay, wait_until
from tiers import quick, slow
from two_builds import assert_once
from world import Missing, RUN_SECONDS_MAX, SHELL, busybox, finish, image, need, werf

DOCKERFILE = '''FROM {base}
COPY word /word
RUN cat /word > /copy && echo a-step-runs
'''


def small(world, base, **more):
    return world.project({'Dockerfile': DOCKERFILE.format(base=base), 'word': 'first\n', 'werf.yaml': werf(image('app', **more))})


def docker_config(world, name, host, user, password):
    folder = world.path(name)
    os.makedirs(folder)
    auth = base64.b64encode(f'{user}:{password}'.encode()).decode()
    with open(folder + '/config.json', 'w') as file:
        json.dump({'auths': {host: {'auth': auth}}}, file)
    return '--docker-config=' + folder


def said(world, project, *flags, **options):
    return world.weft(project, 'run', 'app', *flags, '--', 'cat', '/copy', **options).output


@quick
def test_passwords(world):
    registry = world.registry(locked=True)
    project = small(world, push_shell(registry, busybox()))
    repo = f'--repo={registry.host}/shop'
    right = docker_config(world, 'right', registry.host, Registry.USER, Registry.PASSWORD)
    wrong = docker_config(world, 'wrong', registry.host, Registry.USER, 'a-wrong-secret')
    for flags in ([wrong], [], ['--docker-config=' + world.path('nowhere')]):
        run = world.fails(project, 'build', repo, *flags, says=registry.host)
        assert 'HTTP 401' in run.errors, run
        assert 'a-wrong-secret' not in run.all and base64.b64encode(b'a-wrong-secret').decode() not in run.all, run
    run = world.build(project, repo, right, '--log-debug')
    assert Registry.PASSWORD not in run.all, 'the password is printed'
    world.weft(project, 'build', repo, env={'DOCKER_CONFIG': world.path('right')})
    assert said(world, project, repo, right, store=world.path('store-b')) == 'first\n'
    with open(world.path('right') + '/config.json', 'w') as file:
        file.write('{ "auths": ')
    world.fails(project, 'build', repo, right, says='config.json')


def test_no_registry_there(world):
    project = small(world, 'scratch', **{})
    project.write({'Dockerfile': SHELL, 'busybox': busybox()})
    project.commit()
    registry = world.registry()
    registry.stop()
    world.fails(project, 'build', f'--repo={registry.host}/shop', says=registry.host, timeout=60)


@slow
def test_a_registry_that_dies_while_it_is_pushed_to(world):
    registry = world.registry()
    base = push_shell(registry, busybox())
    steps = ''.join(f'COPY big{number} /\nRUN sha256sum /big{number} > /sum{number}\n' for number in range(3))
    project = world.project({'Dockerfile': f'FROM {base}\n{steps}', 'werf.yaml': werf(image('app', staged=True))})
    before, endings = {}, []
    for number in range(4):
        project.write({f'big{n}': os.urandom(6_000_000) for n in range(3)})
        project.commit()
        process = world.start(project, 'build', f'--repo={registry.host}/shop')
        time.sleep(world.random.uniform(0.3, 2.0))
        registry.stop()
        time.sleep(world.random.uniform(0.0, 1.5))
        registry.start()
        run = finish(process)
        endings.append(run.code)
        assert run.code == 0 or (run.code == 1 and registry.host in run.errors), run
        report = world.build(project, f'--repo={registry.host}/shop').report
        tag = report['Images']['app']['DockerTag']
        manifest, _ = registry.manifest('shop', tag)
        for layer in manifest['layers']:
            assert sha256(registry.blob('shop', layer['digest'])) == layer['digest'], layer
        after = registry.digests('shop')
        assert before.items() <= after.items(), 'a tag was overwritten or went away'
        before = after
        assert_once(registry.tags('shop'))
    assert 0 in endings, 'a registry that was away for a second ends every build'


def test_a_registry_that_takes_nothing(world):
    """What is there is used; what is built is kept, and published when the registry takes it."""
    registry = world.registry()
    project = small(world, push_shell(registry, busybox()))
    repo = f'--repo={registry.host}/shop'
    first = world.build(project, repo).report['Images']['app']['DockerTag']
    registry.read_only()
    before = registry.digests('shop')
    project.commit('Another commit of the same files')
    run = world.build(project, repo)
    assert run.report['Images']['app']['DockerTag'] == first, run
    assert 'was not written' in run.all, f'nothing is said of the tags that cleanup will miss: {run}'
    project.write({'word': 'second\n'})
    project.commit()
    run = world.fails(project, 'build', repo, says=[registry.host, 'read-only', 'a-step-runs'])
    assert registry.digests('shop') == before
    registry.read_only(False)
    run = world.build(project, repo)
    assert 'a-step-runs' not in run.all, f'what was built is lost: {run}'
    assert said(world, project, repo, store=world.path('store-b')) == 'second\n'


def test_a_registry_that_fails_when_it_has_done_it(world):
    """What a tag holds counts, and not what was said when it was made."""
    registry = world.registry()
    project = small(world, push_shell(registry, busybox()))
    stage = re.compile(r'/manifests/[0-9a-f]{56}-\d{13}$')
    relay = Relay(registry, lambda method, path: (500, True) if method == 'PUT' and stage.search(path) else None)
    world.services.append(relay)
    tag = world.build(project, f'--repo={relay.host}/shop').report['Images']['app']['DockerTag']
    assert relay.failed and registry.stages('shop') == {tag.split('-')[0]: [tag]}, registry.tags('shop')


def test_a_tag_that_is_listed_before_it_holds_its_stage(world):
    """docker-registry lists a tag's folder, which it makes first. Here it is slow between the two, while another host plans."""
    registry = world.registry()
    project = small(world, push_shell(registry, busybox()))
    stage = re.compile(r'/manifests/([0-9a-f]{56}-\d{13})$')
    listed, asked = threading.Event(), threading.Event()

    def slow(method, path):
        found = stage.search(path)
        if found and method == 'PUT' and not listed.is_set():
            os.makedirs(f'{registry.folder}/data/docker/registry/v2/repositories/shop/_manifests/tags/{found[1]}')
            listed.set()
            asked.wait(RUN_SECONDS_MAX)
            time.sleep(0.5)
        elif found and method == 'GET':
            asked.set()
    relay = Relay(registry, slow)
    world.services.append(relay)
    repo = f'--repo={relay.host}/shop'
    first = world.start(project, 'build', repo)
    assert listed.wait(RUN_SECONDS_MAX), finish(first)
    second = world.build(project, repo, store=world.path('store-b'), home=world.path('home-b'))
    run = finish(first)
    assert run.code == 0, run
    assert not second.report['Images']['app']['Rebuilt'] and 'rejected' not in second.all, second
    assert_once(registry.tags('shop'))


def test_check_built_images(world):
    registry = world.registry()
    base = push_shell(registry, busybox())
    for name, more in (('plain', {}), ('staged', {'staged': True})):
        project = world.project({
            'Dockerfile': DOCKERFILE.format(base=base), 'word': name, 'werf.yaml': werf(image('app', **more))}, folder=name)
        repo = f'--repo={registry.host}/{name}'
        run = world.fails(project, 'build', '--check-built-images', repo, says=['stages required', 'app'])
        assert 'a-step-runs' not in run.output, run
        assert registry.tags(name) == [], 'a check has written to the registry'
        world.weft(project, 'build', repo)
        before = registry.digests(name)
        world.weft(project, 'build', '--check-built-images', repo)
        world.weft(project, 'build', '--check-built-images', repo, store=world.path('store-b-' + name))
        assert registry.digests(name) == before, 'a check has written to the registry'
        project.write({'word': 'changed'})
        project.commit()
        world.fails(project, 'build', '--check-built-images', repo, says='stages required')
        assert registry.digests(name) == before, 'a check has written to the registry'


def with_finals(world, base, **more):
    """A project with an image that is final and one that is not."""
    return world.project({
        'Dockerfile': DOCKERFILE.format(base=base), 'word': 'first\n', 'tools.Dockerfile': f'FROM {base}\nRUN echo b > /b\n',
        'werf.yaml': werf(image('app', **more), image('tools', 'tools.Dockerfile', final=False))})


def test_final_images_are_copied_to_a_final_repo(world):
    registry, final = world.registry(), world.registry()
    project = with_finals(world, push_shell(registry, busybox()))
    repo = f'--repo={registry.host}/shop'
    world.fails(project, 'build', repo, '--final-repo=:local', says='--final-repo=:local')
    world.weft(project, 'build', repo)
    run = world.fails(project, 'build', '--check-built-images', repo, f'--final-repo={final.host}/live', says='not in the final repo')
    assert final.tags('live') == [], run
    for store, place, name in (('store', final, 'live'), ('store-b', final, 'live'), ('store-b', registry, 'mounted')):
        before = place.digests(name)
        report = world.build(project, repo, store=world.path(store), env={'WERF_FINAL_REPO': f'{place.host}/{name}'}).report
        app, tools = report['Images']['app'], report['Images']['tools']
        tag = app['DockerTag']
        assert app['DockerRepo'] == f'{place.host}/{name}' and app['DockerImageName'] == f'{place.host}/{name}:{tag}', app
        assert app['Stages'][-1]['DockerImageName'] == f'{registry.host}/shop:{tag}', app
        assert tools['DockerRepo'] == f'{registry.host}/shop', tools
        assert place.tags(name) == [tag], 'only the last stages of final images belong there'
        manifest, digest = place.manifest(name, tag)
        assert (manifest, digest) == registry.manifest('shop', tag) and digest == app['DockerImageDigest'], app
        for part in [manifest['config'], *manifest['layers']]:
            assert sha256(place.blob(name, part['digest'])) == part['digest'], part
        assert before.items() <= place.digests(name).items()


def test_final_images_of_other_commands_that_build(world):
    registry = world.registry()
    project = with_finals(world, push_shell(registry, busybox()))
    repo = f'--repo={registry.host}/shop'
    world.weft(project, 'run', 'app', repo, f'--final-repo={registry.host}/ran', '--', 'true')
    world.weft(project, 'export', repo, f'--tag={registry.host}/out:%image%', env={'WERF_FINAL_REPO': f'{registry.host}/exported'})
    tag = world.build(project, repo).report['Images']['app']['DockerTag']
    assert registry.tags('ran') == registry.tags('exported') == [tag]


def test_final_images_of_a_host_without_a_repo(world):
    """Their layers are packed for the final repo, and labels stay: werf's cleanup looks at them."""
    registry = world.registry()
    project = with_finals(world, push_shell(registry, busybox()))
    for store in ('store', 'store', 'store-b'):
        report = world.build(project, f'--final-repo={registry.host}/{store}', store=world.path(store)).report
        app = report['Images']['app']
        manifest, digest = registry.manifest(store, app['DockerTag'])
        assert (app['DockerImageID'], app['DockerImageDigest']) == (manifest['config']['digest'], digest), app
        assert registry.config(store, app['DockerTag'])['config']['Labels']['werf'] == 'shop'
        assert all(layer['mediaType'].endswith('gzip') for layer in manifest['layers']), manifest
        assert len(registry.tags(store)) == 1 and report['Images']['tools']['DockerRepo'] == 'shop', report


def marked(registry, tag):
    """The stage that werf's cleanup takes a custom tag for."""
    labels = registry.config('shop', f'custom-tag-meta-{tag}')['config']['Labels']
    assert (labels['werf'], labels['tag']) == ('shop', tag), labels
    return labels['stage-id']


@quick
def test_custom_tags(world):
    registry, final = world.registry(), world.registry()
    project = with_finals(world, push_shell(registry, busybox()))
    repo, latest = f'--repo={registry.host}/shop', {'WERF_ADD_CUSTOM_TAG_1': 'latest'}
    first = world.build(project, repo, '--add-custom-tag', '%image%-v1', env=latest).report['Images']['app']
    before = registry.digests('shop')
    assert before['app-v1'] == before['latest'] == first['DockerImageDigest'], before
    assert marked(registry, 'app-v1') == marked(registry, 'latest') == first['DockerTag']
    assert first['DockerImageName'] == f'{registry.host}/shop:{first["DockerTag"]}', first
    world.weft(project, 'build', repo, '--add-custom-tag=%image%-v1', env=latest)
    assert registry.digests('shop') == before, 'nothing changed, and tags were written'
    project.write({'word': 'second\n'})
    project.commit()
    world.weft(project, 'build', repo)
    world.fails(project, 'build', '--check-built-images', repo, env=latest, says=['shop:latest', 'points to another image'])
    second = world.build(project, repo, env=latest).report['Images']['app']
    after = registry.digests('shop')
    assert (after['latest'], after['app-v1']) == (second['DockerImageDigest'], before['app-v1']), after
    assert (marked(registry, 'latest'), marked(registry, 'app-v1')) == (second['DockerTag'], first['DockerTag'])
    world.weft(project, 'build', repo, f'--final-repo={final.host}/live', '--add-custom-tag=live')
    assert final.tags('live') == sorted([second['DockerTag'], 'live']) and 'live' not in registry.tags('shop')
    assert marked(registry, 'live') == second['DockerTag']


def test_a_custom_tag_whose_marker_names_another_stage(world):
    """As after a build that ended between the two: cleanup would delete the tag with that stage."""
    registry = world.registry()
    project = with_finals(world, push_shell(registry, busybox()))
    flags = [f'--repo={registry.host}/shop', '--add-custom-tag=latest']
    world.build(project, *flags)
    marker = 'custom-tag-meta-latest'
    stale, _ = registry.manifest('shop', marker)
    project.write({'word': 'second\n'})
    project.commit()
    second = world.build(project, *flags).report['Images']['app']
    registry.push_manifest('shop', marker, json.dumps(stale).encode(), stale['mediaType'])
    assert marked(registry, 'latest') != second['DockerTag']
    world.weft(project, 'build', *flags)
    assert marked(registry, 'latest') == second['DockerTag']


def test_a_check_asks_a_custom_tag_for_the_image_only(world):
    """Another tool may have written the manifest in its own way, and no marker."""
    registry = world.registry()
    project = with_finals(world, push_shell(registry, busybox()))
    repo, tagged = f'--repo={registry.host}/shop', '--add-custom-tag=latest'
    app = world.build(project, repo).report['Images']['app']
    world.fails(project, 'build', '--check-built-images', repo, tagged, says='shop:latest')
    manifest, digest = registry.manifest('shop', app['DockerTag'])
    registry.push_manifest('shop', 'latest', json.dumps(manifest, indent=1).encode(), manifest['mediaType'])
    before = registry.digests('shop')
    assert before['latest'] != digest
    world.weft(project, 'build', '--check-built-images', repo, tagged)
    assert registry.digests('shop') == before, 'a check has written to the registry'


def test_custom_tags_that_can_t_be_given(world):
    """Said before anything is built."""
    registry = world.registry()
    base = push_shell(registry, busybox())
    project = world.project({
        'Dockerfile': DOCKERFILE.format(base=base), 'word': 'x', 'werf.yaml': werf(image('a/b'), image('c', args={'X': '1'}))})
    repo = f'--repo={registry.host}/shop'
    for flags, words in (([repo, '--add-custom-tag=v1'], ['a/b and c', '%image%']),
                         ([repo, '--add-custom-tag=%image%'], ['a/b', '%image_safe_slug%']),
                         (['--add-custom-tag=%image_safe_slug%'], ['--repo'])):
        run = world.fails(project, 'build', *flags, says=words)
        assert 'a-step-runs' not in run.output and registry.tags('shop') == [], run
    world.weft(project, 'build', 'c', repo, '--add-custom-tag=v1')
    assert 'v1' in registry.tags('shop')


def test_a_stage_whose_tag_is_deleted_is_built_again(world):
    registry = world.registry()
    project = small(world, push_shell(registry, busybox()))
    repo = f'--repo={registry.host}/shop'
    first = world.build(project, repo).report['Images']['app']
    registry.delete_manifest('shop', first['DockerImageDigest'])
    assert first['DockerTag'] not in registry.tags('shop')
    second = world.build(project, repo).report['Images']['app']
    assert second['Rebuilt'] and second['DockerTag'] > first['DockerTag'], (first, second)
    assert said(world, project, repo, store=world.path('store-b')) == 'first\n'


def check_lost(world, lose, stores, **more):
    """A stage of which `lose` takes something away is marked, and built again under another name."""
    registry = world.registry()
    project = small(world, push_shell(registry, busybox()), **more)
    project.write({'other/Dockerfile': 'ARG APP\nFROM $APP\nRUN cat /word /copy > /all\n',
                   'werf.yaml': werf(image('app', **more), image('late', context='other', dependencies=[
                       {'image': 'app', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'APP'}]}]))})
    project.commit()
    repo = f'--repo={registry.host}/shop'
    first = world.build(project, 'app', repo, store=stores[0]).report['Images']['app']
    manifest, _ = registry.manifest('shop', first['DockerTag'])
    lose(registry, manifest, first)
    before = {tag for tag in registry.tags('shop')}
    run = world.build(project, repo, store=stores[1])
    second = run.report['Images']['app']
    assert second['DockerTag'] != first['DockerTag'] and second['Rebuilt'], run
    assert f'{first["DockerTag"]}-rejected' in registry.tags('shop'), registry.tags('shop')
    assert before <= set(registry.tags('shop'))
    fresh = world.path('store-fresh')
    assert said(world, project, repo, store=fresh) == 'first\n'
    third = world.build(project, repo, store=fresh)
    assert not any(value['Rebuilt'] for value in third.report['Images'].values()), third


def test_a_stage_whose_config_is_lost(world):
    check_lost(world, lambda registry, manifest, _: registry.lose_blob(manifest['config']['digest']),
               [world.path('store-a'), world.path('store-b')])


@quick
def test_a_stage_whose_layer_is_lost(world):
    check_lost(world, lambda registry, manifest, _: registry.lose_blob(manifest['layers'][-1]['digest']),
               [world.path('store-a'), world.path('store-b')])


def test_a_staged_stage_whose_layer_is_lost(world):
    check_lost(world, lambda registry, manifest, _: registry.lose_blob(manifest['layers'][-1]['digest']),
               [world.path('store-a'), world.path('store-b')], staged=True)


def reject_in_ledger(store, tag):
    """What a build of the same host leaves that gives a stage up, and dies before it can say so in the repo."""
    place = glob.glob(f'{store}/publications/*/{tag.split("-")[0]}')[0]
    head, _, body = open(place, 'rb').read().partition(b'\n')
    kind, version, count, _ = head.split()
    body = body.replace(b' tagged ', b' rejected ', 1)
    with open(place + '.test', 'wb') as file:
        file.write(b'%s %s %d %s\n%s' % (kind, version, int(count) + 1, sha256(body).encode(), body))
    os.rename(place + '.test', place)


def test_a_stage_that_is_rejected_while_another_is_made_on_it(world):
    registry = world.registry()
    project = world.project({
        'Dockerfile': f'FROM {push_shell(registry, busybox())}\nCOPY word /word\nRUN sleep 4; cat /word > /copy\n',
        'word': 'first\n', 'werf.yaml': werf(image('app', staged=True))})
    repo, report = f'--repo={registry.host}/shop', world.path('rejected.json')
    process = world.start(project, 'build', repo, '--save-build-report', f'--build-report-path={report}')
    records = f'{world.store}/publications/*/' + '[0-9a-f]' * 56
    wait_until(lambda: any(b' tagged ' in open(path, 'rb').read() for path in glob.glob(records)), 'the first stage in the ledger',
               RUN_SECONDS_MAX)
    (below,), = registry.stages('shop').values()
    reject_in_ledger(world.store, below)
    run = finish(process)
    assert run.code == 0 and 'retrying the build' in run.all, run
    assert f'{below}-rejected' in registry.tags('shop') and len(registry.stages('shop')[below.split('-')[0]]) == 2, registry.tags('shop')
    assert json.load(open(report))['Images']['app']['DockerTag'] in registry.tags('shop')


def test_a_final_image_whose_layer_is_lost(world):
    """Nobody needs the layer until it is copied."""
    registry, final = world.registry(), world.registry()
    project = small(world, push_shell(registry, busybox()))
    repo = f'--repo={registry.host}/shop'
    first = world.build(project, repo).report['Images']['app']
    manifest, _ = registry.manifest('shop', first['DockerTag'])
    registry.lose_blob(manifest['layers'][-1]['digest'])
    second = world.build(project, repo, f'--final-repo={final.host}/live', store=world.path('store-b')).report['Images']['app']
    assert second['DockerTag'] != first['DockerTag'] and final.tags('live') == [second['DockerTag']], second
    assert f'{first["DockerTag"]}-rejected' in registry.tags('shop')


def test_a_lost_layer_that_only_a_command_after_the_build_needs(world):
    registry = world.registry()
    project = small(world, push_shell(registry, busybox()))
    archive = world.path('app.tar')
    for command, *more in (['run', '--', 'cat', '/copy'], ['export', f'--output=docker-archive:{archive}']):
        repo = f'--repo={registry.host}/{command}'
        tag = world.build(project, repo).report['Images']['app']['DockerTag']
        manifest, _ = registry.manifest(command, tag)
        registry.lose_blob(manifest['layers'][-1]['digest'])
        run = world.weft(project, command, 'app', repo, *more, store=world.path('store-' + command))
        assert f'{tag}-rejected' in registry.tags(command) and 'retrying the build' in run.all, run
        assert len(registry.stages(command)[tag.split('-')[0]]) == 2, registry.tags(command)
        assert command == 'export' or run.output == 'first\n', run
    assert os.path.getsize(archive) > len(busybox()) // 4, 'layers are missing'


def test_strangers_tags_are_left_alone(world):
    registry = world.registry()
    base = push_shell(registry, busybox())
    project = small(world, base, staged=True)
    repo = f'--repo={registry.host}/shop'
    stranger = HandMade([tar([entry('stranger', b'x')])])
    names = ['latest', 'v1.0', 'a' * 128, '0' * 56, '0' * 56 + '-1', '0' * 56 + '-123456789012345678901234567890',
             'F' * 56 + '-1700000000000', 'managed-image-other', '0' * 56 + '-1700000000000-rejected', '_']
    for name in names:
        stranger.push(registry, 'shop', name)
    before = registry.digests('shop')
    first = world.build(project, repo)
    world.build(project, repo, store=world.path('store-b'))
    after = registry.digests('shop')
    assert before.items() <= after.items(), 'a stranger was changed'
    # A stranger under the name of one of our stages: it is no image of ours, and must not become one.
    tag = first.report['Images']['app']['DockerTag']
    project.write({'word': 'second\n'})
    project.commit()
    second = world.build(project, repo)
    assert second.report['Images']['app']['DockerTag'].split('-')[0] != tag.split('-')[0]
    assert after.items() <= registry.digests('shop').items(), 'a tag was overwritten'


def test_an_index_under_a_stage_s_name_is_not_used(world):
    registry = world.registry()
    project = small(world, push_shell(registry, busybox()))
    digest = world.build(project, f'--repo={registry.host}/first').report['Images']['app']['DockerTag'].split('-')[0]
    kind = 'application/vnd.oci.image.index.v1+json'
    index = json.dumps({'schemaVersion': 2, 'mediaType': kind, 'manifests': []}).encode()
    tag = digest + '-1700000000000'
    registry.push_manifest('shop', tag, index, kind)
    before = registry.digests('shop')
    report = world.build(project, f'--repo={registry.host}/shop', store=world.path('store-b')).report
    assert report['Images']['app']['DockerTag'] != tag, report
    assert before.items() <= registry.digests('shop').items(), 'a tag was overwritten'


def renamed(registry, repository, tag, change):
    """Puts an image under `tag` whose config is changed by `change`."""
    manifest, _ = registry.manifest(repository, tag)
    config = registry.config(repository, tag)
    change(config)
    data = json.dumps(config).encode()
    registry.push_blob(repository, data, sha256(data))
    manifest['config'].update({'digest': sha256(data), 'size': len(data)})
    registry.push_manifest(repository, tag, json.dumps(manifest).encode(), manifest['mediaType'])


def test_any_time_of_creation(world):
    registry = world.registry()
    project = small(world, push_shell(registry, busybox()))
    repo = f'--repo={registry.host}/shop'
    tag = world.build(project, repo).report['Images']['app']['DockerTag']
    for number, created in enumerate(('0001-01-01T00:00:00Z', '9999-12-31T23:59:59.999999999Z', 'yesterday')):
        renamed(registry, 'shop', tag, lambda config: config.update({'created': created}))
        run = world.build(project, repo, store=world.path(f'store-{number}'))
        assert run.report['Images']['app']['DockerTag'] == tag, run


def test_a_stage_whose_documents_are_no_image_is_built_again(world):
    registry = world.registry()
    project = small(world, push_shell(registry, busybox()))
    repo = f'--repo={registry.host}/shop'
    tag = world.build(project, repo).report['Images']['app']['DockerTag']
    renamed(registry, 'shop', tag, lambda config: config['rootfs'].update({'diff_ids': []}))
    run = world.build(project, repo, store=world.path('store-b'))
    assert run.report['Images']['app']['DockerTag'] != tag, run
    assert f'{tag}-rejected' in registry.tags('shop'), registry.tags('shop')


def test_a_blob_that_rotted_in_the_store(world):
    registry = world.registry()
    project = small(world, push_shell(registry, busybox()))
    tag = world.build(project, f'--repo={registry.host}/one').report['Images']['app']['DockerTag']
    manifest, _ = registry.manifest('one', tag)
    for number, damage in enumerate((lambda size: bytes(size), lambda size: bytes(size - 1))):
        for layer in manifest['layers']:
            path = f'{world.store}/blobs/sha256/{layer["digest"][7:]}'
            if os.path.exists(path):
                with open(path, 'wb') as file:
                    file.write(damage(layer['size']))
        # Another registry has nothing, and mounts nothing.
        other = world.registry()
        report = world.build(project, f'--repo={other.host}/two').report
        made, _ = other.manifest('two', report['Images']['app']['DockerTag'])
        for layer in made['layers']:
            assert sha256(other.blob('two', layer['digest'])) == layer['digest'], layer
        manifest = made


def test_a_base_s_layers_are_mounted_before_they_are_fetched(world):
    registry = world.registry()
    base = push_shell(registry, busybox())
    project = world.project({'Dockerfile': f'FROM {base}\nLABEL a=b\n', 'werf.yaml': werf(image('app'))})
    tag = world.build(project, f'--repo={registry.host}/shop').report['Images']['app']['DockerTag']
    layer = registry.manifest('shop', tag)[0]['layers'][0]['digest']
    assert registry.blob('shop', layer)
    assert not os.path.exists(f'{world.store}/blobs/sha256/{layer[7:]}'), 'a layer was fetched that could be mounted'


def test_a_file_from_the_web(world):
    """Its name is BuildKit's, and what its address says of the user goes nowhere."""
    web = Server()
    world.services.append(web)
    web.answers['/'] = (200, 'text/plain', b'top\n')
    address = f'http://me:a-token@{web.host}/'
    registry = world.registry()
    base = push_shell(registry, busybox())
    project = world.project({
        'Dockerfile': f'FROM {base}\nADD {address} /d/\nRUN ls /d > /copy\n', 'werf.yaml': werf(image('app'))})
    run = world.weft(project, 'build', '--log-debug')
    assert 'a-token' not in run.all, run
    assert said(world, project) == '__unnamed__\n'
    del web.answers['/']
    other = world.path('store-b')
    run = world.fails(project, 'build', store=other, says=web.host)
    assert 'a-token' not in run.all, run


class Proxy:
    """An HTTP proxy with a password, for which every name is that of `registry`.

    At the other end of a tunnel it speaks TLS itself, so that a registry without TLS looks like one that has it."""

    PASSWORD = 'let-me-out'

    def __init__(self, registry, folder):
        os.makedirs(folder)
        self.certificate, key = folder + '/certificate.pem', folder + '/key.pem'
        subprocess.run(
            [need('openssl'), 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes',
             '-days', '1', '-subj', '/CN=test', '-addext', 'subjectAltName=DNS:registry.test', '-keyout', key,
             '-out', self.certificate],
            check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.certificate, key)
        seen = self.seen = []
        known = 'Basic ' + base64.b64encode(f'porter:{self.PASSWORD}'.encode()).decode()

        class Handler(BaseHTTPRequestHandler):
            protocol_version = 'HTTP/1.1'

            def do_CONNECT(self):
                seen.append(f'CONNECT {self.path}')
                if self.headers['Proxy-Authorization'] != known:
                    return self.send_error(407)
                if not self.path.endswith(':443'):  # as squid has it
                    return self.send_error(403)
                self.send_response_only(200)
                self.end_headers()
                self.request = context.wrap_socket(self.request, server_side=True)
                self.setup()

            def forward(self):
                is_tunnel = isinstance(self.request, ssl.SSLSocket)
                seen.append(f'{self.command} {self.path}')
                body = self.rfile.read(int(self.headers['Content-Length'] or 0))
                if not is_tunnel and self.headers['Proxy-Authorization'] != known:
                    return self.send_error(407)
                upstream = http.client.HTTPConnection('127.0.0.1', registry.port, timeout=60)
                path = self.path if is_tunnel else '/' + self.path.split('/', 3)[3]
                upstream.putrequest(self.command, path, skip_host=True, skip_accept_encoding=True)
                for name, value in self.headers.items():
                    if not name.lower().startswith('proxy-'):
                        upstream.putheader(name, value)
                if is_tunnel:
                    upstream.putheader('X-Forwarded-Proto', 'https')
                upstream.endheaders(body or None)
                self.give(upstream.getresponse())
                upstream.close()

            do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = forward

            def give(self, answer):
                body = answer.read()
                self.send_response_only(answer.status)
                for name, value in answer.getheaders():
                    if name.lower() not in ('connection', 'content-length', 'transfer-encoding'):
                        self.send_header(name, value)
                if answer.status != 204:
                    self.send_header('Content-Length', answer.headers.get('Content-Length', len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *arguments):
                pass

        self.server = ThreadingHTTPServer(('127.0.0.1', 0), Handler)
        self.server.handle_error = lambda *arguments: None  # weft hangs up
        self.server.daemon_threads = True
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def address(self, password=PASSWORD):
        return f'http://porter:{password}@127.0.0.1:{self.server.server_address[1]}'

    def stop(self):
        self.server.shutdown()
        self.server.server_close()


@quick
def test_proxies(world):
    """Names that nobody but the proxy knows: with TLS through a tunnel, without it by whole addresses."""
    registry = world.registry()
    proxy = Proxy(registry, world.path('proxy'))
    world.services.append(proxy)
    project = small(world, push_shell(registry, busybox()))
    variables = {'HTTPS_PROXY': proxy.address(), 'http_proxy': proxy.address(), 'SSL_CERT_FILE': proxy.certificate}
    world.weft(project, 'build', '--repo=registry.test/safe', env=variables)
    world.weft(project, 'build', '--repo=registry.test:5000/plain', '--insecure-registry', env=variables)
    assert registry.stages('safe') and registry.stages('plain')
    assert 'CONNECT registry.test:443' in proxy.seen, proxy.seen
    assert any(line.startswith('PUT http://registry.test:5000/v2/plain/') for line in proxy.seen), proxy.seen
    assert not any(registry.host in line for line in proxy.seen), 'this host is reached by a proxy'
    wrong = {**variables, 'HTTPS_PROXY': proxy.address('a-wrong-secret')}
    run = world.fails(project, 'build', '--repo=registry.test/other', env=wrong, says='the proxy requires authentication')
    assert 'a-wrong-secret' not in run.all, run
