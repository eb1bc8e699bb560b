"""The index of an image with several platforms: its tag, its repair, and all that follows from it."""
import concurrent.futures
import glob
import hashlib
import json
import os
import re
import tarfile

from cleanups import age, clean
from images import sha256
from mesh_ledger import with_ledger
from other_tools import Docker, checked
from support.multiarch import FOREIGN, HOST, LIST_TYPE, MACHINE, PLATFORMS, busybox_for, index_entries, platform_of, push_base
from support.platform_projects import DOCKERFILE, OCI_INDEX, architecture, project
from support.registry_proxy import error, start_proxy
from tiers import long, quick
from workers import PODMAN_RUNROOT
from world import image, need

SORTED = sorted(PLATFORMS)
MANIFEST_TYPE = 'application/vnd.docker.distribution.manifest.v2+json'
BY_PLATFORM = {'WERF_ENABLE_REPORT_BY_PLATFORM': '1'}


def app(world, ours, *arguments, **options):
    return world.build(ours, *arguments, **options).report['Images']['app']


def assert_right_images(registry, repository, reference):
    """Each platform leads to an image that was built for it. Returns the entries."""
    entries = index_entries(registry, repository, reference)
    assert list(entries) == SORTED, entries
    for platform, digest in entries.items():
        config = registry.config(repository, digest)
        assert platform_of(config) == platform and config['config']['Labels']['architecture'] == architecture(platform), config
    return entries


def writes(proxy):
    return [request for request in proxy.requests if request.method not in ('GET', 'HEAD')]


@quick
def test_tag_report_and_service_tags(world):
    proxy = start_proxy(world)
    registry, repo = proxy.registry, f'{proxy.host}/shop'
    ours = project(world, image('app', platform=list(PLATFORMS)), image('single', 'Single', platform=[FOREIGN]),
                   image('staged', 'Staged', staged=True, final=False, platform=[FOREIGN, HOST]),
                   files={'Single': 'FROM scratch\nCOPY files /single\n',
                          'Staged': 'FROM scratch AS inner\nCOPY files /files\nFROM scratch\nCOPY --from=inner /files /\n'})
    trace = world.path('trace.json')
    run = world.build(ours, f'--repo={repo}', f'--trace={trace}', env=BY_PLATFORM)
    images, by_platform = run.report['Images'], run.report['ImagesByPlatform']
    assert sorted(images) == ['app', 'single', 'staged'], sorted(images)
    assert {name: list(records) for name, records in by_platform.items()} == {
        'app': SORTED, 'single': [FOREIGN], 'staged': sorted([FOREIGN, HOST]), 'staged/stage/inner': sorted([FOREIGN, HOST])}

    parts = by_platform['app']
    tag = hashlib.sha3_224(':::'.join(parts[platform]['DockerTag'] for platform in SORTED).encode()).hexdigest()
    index, digest = registry.manifest('shop', tag)
    assert index['mediaType'] == LIST_TYPE, index
    assert assert_right_images(registry, 'shop', tag) == {platform: parts[platform]['DockerImageDigest'] for platform in SORTED}
    record = dict(images['app'])
    assert [stage['Name'] for stage in record.pop('Stages')] == [f'dockerfile ({platform})' for platform in SORTED]
    del record['BuildTime']
    assert record == {
        'WerfImageName': 'app', 'ConfigType': '', 'DockerRepo': repo, 'DockerTag': tag, 'DockerImageID': digest,
        'DockerImageDigest': digest, 'DockerImageName': f'{repo}:{tag}', 'TargetPlatform': '', 'Rebuilt': True, 'Final': True,
        'Size': 0, 'Commit': ''}
    assert images['single'] == by_platform['single'][FOREIGN] and images['single']['TargetPlatform'] == FOREIGN

    tags = registry.tags('shop')
    indexes = {tag, images['staged']['DockerTag']}
    assert {name for name in tags if re.fullmatch('[0-9a-f]{56}', name)} == indexes
    inner = {part['DockerTag'] for part in by_platform['staged/stage/inner'].values()}
    assert {name.split('_')[-1] for name in tags if name.startswith('meta-')} == indexes | inner | {images['single']['DockerTag']}
    assert 'managed-image-app' in tags

    summary = run.output.split('Build summary')[1]
    for platform in PLATFORMS:
        assert len(re.findall(rf'image app \[{platform}\] \([\d.]+ seconds\) rebuilt', summary)) == 1, summary
    with open(trace) as file:
        assert 'unfinished' not in file.read()

    proxy.requests.clear()
    env_report = world.path('report.env')
    world.weft(ours, 'build', f'--repo={repo}', '--save-build-report', f'--build-report-path={env_report}')
    assert not writes(proxy) and not proxy.seen('GET', 'manifests'), proxy.requests
    assert sorted(request.reference for request in proxy.seen('HEAD', 'manifests')) == sorted(indexes), proxy.requests
    with open(env_report) as file:
        lines = file.read().splitlines()
    assert f'WERF_APP_DOCKER_IMAGE_NAME={repo}:{tag}' in lines and f'WERF_APP_DOCKER_IMAGE_DIGEST={digest}' in lines, lines
    assert len(lines) == 3 * 7, lines
    assert world.weft(ours, 'stage', 'image', 'app', f'--repo={repo}').output.strip() == f'{repo}:{tag}'


def test_an_equal_index_stays_and_a_wrong_one_is_replaced(world):
    proxy, ours = start_proxy(world), project(world)
    registry, repo = proxy.registry, f'--repo={proxy.host}/shop'
    first = app(world, ours, repo, '--add-custom-tag=v1')
    tag = first['DockerTag']
    index, _ = registry.manifest('shop', tag)

    def replace(value):
        data = json.dumps(value, indent=3).encode()
        registry.push_manifest('shop', tag, data, value['mediaType'])
        return sha256(data)

    rewritten = replace(index)
    proxy.requests.clear()
    assert app(world, ours, repo)['DockerImageDigest'] == rewritten != first['DockerImageDigest']
    world.weft(ours, 'build', repo, '--check-built-images', '--add-custom-tag=v1')
    assert not writes(proxy), proxy.requests
    app(world, ours, repo, '--add-custom-tag=v1')
    assert registry.manifest('shop', 'v1')[1] == rewritten

    one, two, three = index['manifests']
    swapped = [one | {'platform': two['platform']}, two | {'platform': one['platform']}, three]
    no_index, _ = registry.manifest('shop', one['digest'])
    for wrong in (index | {'manifests': swapped}, index | {'manifests': [one, two]}, no_index, None):
        if wrong:
            replace(wrong)
        else:
            registry.delete_manifest('shop', first['DockerImageDigest'])
        proxy.requests.clear()
        world.fails(ours, 'build', repo, '--check-built-images', says=['app/index is not in the repo', tag])
        assert not writes(proxy), proxy.requests
        repaired = app(world, ours, repo)
        assert repaired['DockerImageDigest'] == registry.manifest('shop', tag)[1] == first['DockerImageDigest']
        assert not repaired['Rebuilt']

    replace(index | {'manifests': swapped})
    proxy.handle = lambda request: error(400, 'TAG_INVALID', 'immutable') if request.method == 'PUT' else None
    world.fails(ours, 'build', repo, says=['the index of image app', 'does not allow overwriting', '--no-cache'])


def test_a_stage_that_is_deleted_before_its_index_is_written(world):
    proxy, ours = start_proxy(world), project(world)
    registry, repo = proxy.registry, f'--repo={proxy.host}/shop'
    first = app(world, ours, repo)
    stage = first['Stages'][0]
    registry.delete_manifest('shop', first['DockerImageDigest'])

    def delete_the_stage(request):
        if (request.method, request.reference) == ('HEAD', stage['DockerTag']) and stage['DockerTag'] in registry.tags('shop'):
            registry.delete_manifest('shop', stage['DockerImageDigest'])

    proxy.handle = delete_the_stage
    second = app(world, ours, repo)
    assert [stage['Rebuilt'] for stage in second['Stages']] == [True, False, False], second
    assert second['DockerTag'] != first['DockerTag'] and first['DockerTag'] not in registry.tags('shop')
    assert_right_images(registry, 'shop', second['DockerTag'])


def test_builds_at_the_same_time_write_one_index(world):
    proxy = start_proxy(world)
    ours = project(world, image('app', platform=list(PLATFORMS)), image('twin', platform=list(PLATFORMS)))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        runs = list(pool.map(lambda _: world.build(ours, f'--repo={proxy.host}/shop'), range(2)))
    tag, = {record['DockerTag'] for run in runs for record in run.report['Images'].values()}
    assert [request.reference for request in proxy.seen('PUT', 'manifests')].count(tag) == 1


def test_registries_that_reject_the_docker_form(world):
    ours, proxy = project(world), start_proxy(world)
    for repository, rejected in (('lists', {LIST_TYPE}), ('all', {LIST_TYPE, MANIFEST_TYPE})):
        proxy.handle = lambda request, rejected=rejected: (
            error(415, 'MANIFEST_INVALID', 'manifest invalid') if request.headers.get('Content-Type') in rejected else None)
        repo = f'--repo={proxy.host}/{repository}'
        record = app(world, ours, repo)
        proxy.requests.clear()
        assert app(world, ours, repo)['DockerImageDigest'] == record['DockerImageDigest'] and not writes(proxy), proxy.requests
        world.weft(ours, 'export', repo, f'--tag={proxy.host}/{repository}-out:1')
        for place in ((repository, record['DockerImageDigest']), (f'{repository}-out', '1')):
            assert proxy.registry.manifest(*place)[0]['mediaType'] == OCI_INDEX
            assert_right_images(proxy.registry, *place)


def test_final_repo_and_custom_tags(world):
    proxy = start_proxy(world)
    ours = project(world, image('app', platform=list(PLATFORMS)), image('hidden', final=False, platform=[HOST, FOREIGN]))
    registry, final = proxy.registry, f'{proxy.host}/final'
    flags = [f'--repo={proxy.host}/shop', f'--final-repo={final}', '--add-custom-tag=v-%image_content_based_tag%']
    tag = app(world, ours, flags[0])['DockerTag']
    world.fails(ours, 'build', *flags, '--check-built-images', says='is not in the final repo')

    # As werf copies an index: its images have no tags.
    checked(need('skopeo'), 'copy', '--all', '--insecure-policy', '--src-tls-verify=false', '--dest-tls-verify=false',
            f'docker://{registry.host}/shop:{tag}', f'docker://{registry.host}/by-werf:{tag}')
    by_werf = f'{proxy.host}/by-werf'
    assert app(world, ours, flags[0], f'--final-repo={by_werf}', '--check-built-images')['DockerRepo'] == by_werf

    report = world.build(ours, *flags, env=BY_PLATFORM).report
    record, parts = report['Images']['app'], report['ImagesByPlatform']['app'].values()
    assert record['DockerImageName'] == f'{final}:{tag}' and {part['DockerRepo'] for part in parts} == {final}
    assert all(stage['DockerImageName'].startswith(f'{proxy.host}/shop:') for stage in record['Stages'])
    assert registry.tags('final') == sorted([tag, f'v-{tag}'] + [part['DockerTag'] for part in parts])
    assert registry.manifest('final', tag)[1] == registry.manifest('final', f'v-{tag}')[1] == record['DockerImageDigest']
    assert_right_images(registry, 'final', tag)
    marker, = [name for name in registry.tags('shop') if name.startswith('custom-tag-meta-')]
    assert registry.config('shop', marker)['config']['Labels']['stage-id'] == tag

    proxy.requests.clear()
    world.build(ours, *flags)
    world.build(ours, *flags, '--check-built-images')
    assert not writes(proxy), proxy.requests
    one_platform, _ = registry.manifest('final', next(iter(parts))['DockerTag'])
    registry.push_manifest('final', f'v-{tag}', json.dumps(one_platform).encode(), MANIFEST_TYPE)
    world.fails(ours, 'build', *flags, '--check-built-images', says='points to another image')


@long
def test_a_layer_that_is_lost_before_the_final_copy_gives_a_new_index(world):
    registry, final, ours = world.registry(), world.registry(), project(world)
    repo = f'--repo={registry.host}/shop'
    first = app(world, ours, repo)
    layer, = registry.manifest('shop', first['Stages'][2]['DockerTag'])[0]['layers']
    registry.lose_blob(layer['digest'])
    second = app(world, ours, repo, f'--final-repo={final.host}/final', store=world.path('other-store'))
    assert [stage['Rebuilt'] for stage in second['Stages']] == [False, False, True], second
    assert assert_right_images(final, 'final', second['DockerTag']) == index_entries(registry, 'shop', second['DockerTag'])
    assert first['DockerTag'] not in final.tags('final')


@long
def test_stapel_and_image_spec_on_a_mesh_with_a_ledger(world):
    mesh = with_ledger(world)
    registry = mesh.registry()
    platforms = f'platform: {json.dumps(PLATFORMS)}'
    ours = project(
        world, image('source', final=False, platform=list(PLATFORMS)),
        f'image: app\nfromImage: source\n{platforms}\ngit:\n- add: /files\n  to: /files\nimageSpec:\n  author: weft')
    flags = [*mesh.flags(), f'--repo={registry.host}/shop', '--insecure-registry']
    first = app(world, ours, *flags)
    entries = assert_right_images(registry, 'shop', first['DockerTag'])
    assert [registry.config('shop', digest)['author'] for digest in entries.values()] == ['weft'] * 3
    held = registry.digests('shop')
    second = app(world, ours, *flags, store=world.path('other-store'))
    assert (second['DockerImageDigest'], second['Rebuilt']) == (first['DockerImageDigest'], False), second
    assert registry.digests('shop') == held


def test_a_local_index_is_reported_copied_and_cleaned_up(world):
    registry, ours = world.registry(), project(world)
    record = app(world, ours)
    tag = record['DockerTag']
    assert (record['DockerImageName'], record['DockerImageDigest']) == (f'shop:{tag}', '') and len(tag) == 56, record
    assert app(world, ours, '--check-built-images')['DockerImageID'] == record['DockerImageID']

    # The stages keep their tags wherever they are copied, and so does the index.
    for repository, flag in (('final', '--final-repo'), ('shop', '--repo')):
        copied = app(world, ours, f'{flag}={registry.host}/{repository}')
        assert copied['DockerTag'] == tag and copied['DockerImageDigest'] == registry.manifest(repository, tag)[1], copied
        assert_right_images(registry, repository, tag)

    def local_tags():
        return {os.path.basename(path): path for path in glob.glob(world.path('store/repos/shop/tags/*/*'))}

    os.unlink(local_tags()[tag])
    world.fails(ours, 'build', '--check-built-images', says='app/index')
    assert not app(world, ours)['Rebuilt']
    whole = set(local_tags())
    assert whole == {tag} | {stage['DockerTag'] for stage in record['Stages']}

    age(world.store)
    os.utime(local_tags()[tag])
    clean(world, '--older-than=1h', '--images')
    assert set(local_tags()) == whole, 'an index in use keeps its images'
    assert not app(world, ours)['Rebuilt']
    os.unlink(local_tags()[record['Stages'][0]['DockerTag']])
    age(world.store)
    clean(world)
    assert set(local_tags()) == {stage['DockerTag'] for stage in record['Stages'][1:]}, 'an index that lacks an image goes'
    app(world, ours)
    age(world.store)
    clean(world, '--budget=0B', '--images')
    assert not local_tags()


def test_exports(world):
    registry, ours, skopeo = world.registry(), project(world), need('skopeo')
    archive = world.path('app.tar')
    run = world.fails(ours, 'export', f'--output=docker-archive:{archive}', says=['holds one platform', '--platform', 'oci:DIR'])
    assert 'Building stage' not in run.all, run
    for name, flags in (('local', []), ('remote', [f'--repo={registry.host}/shop'])):
        layout = world.path(name)
        world.weft(ours, 'export', *flags, f'--tag={registry.host}/{name}:1', f'--output=oci:{layout}', '--add-label=team=a')
        assert registry.tags(name) == ['1']
        for platform, digest in assert_right_images(registry, name, '1').items():
            labels = {'architecture': architecture(platform), 'team': 'a'}
            assert registry.config(name, digest)['config']['Labels'] == labels
            config = checked(skopeo, f'--override-arch={architecture(platform)}', 'inspect', '--config', f'oci:{layout}:app')
            assert json.loads(config)['config']['Labels'] == labels, config
        checked(skopeo, 'copy', '--all', '--insecure-policy', f'oci:{layout}:app', f'oci:{layout}-copy:app')
    world.weft(ours, 'export', f'--platform={FOREIGN}', f'--output=docker-archive:{archive}')
    assert platform_of(json.loads(checked(skopeo, 'inspect', '--config', f'docker-archive:{archive}'))) == FOREIGN


def test_run_builds_the_platform_that_it_runs(world):
    ours = project(world, image('app', platform=[FOREIGN, HOST]), image('other', platform=[FOREIGN, 'linux/arm/v7']),
                   files={'busybox': busybox_for(HOST), 'Dockerfile': DOCKERFILE + 'COPY --chmod=755 busybox /\n'})
    command = ['--', '/busybox', 'cat', '/architecture']
    assert world.weft(ours, 'run', 'app', *command).output == architecture(HOST)
    built = world.build(ours, 'app', env=BY_PLATFORM).report['ImagesByPlatform']['app']
    assert {platform: record['Rebuilt'] for platform, record in built.items()} == {HOST: False, FOREIGN: True}
    world.fails(ours, 'run', 'other', *command, says=[FOREIGN, 'linux/arm/v7', '--platform'])
    assert world.weft(ours, 'run', 'other', f'--platform={FOREIGN},{HOST}', *command).output == architecture(HOST)
    without_qemu = {'WEFT_QEMU_PATH': world.folder}
    world.fails(ours, 'run', 'app', f'--platform={FOREIGN}', *command, env=without_qemu, says='qemu-user-static')


def test_run_emulates_a_foreign_platform(world):
    need(f'qemu-{MACHINE[FOREIGN]}-static')
    base = push_base(world.registry(), [HOST, FOREIGN])
    ours = project(world, image('app', platform=[HOST, FOREIGN]), files={'Dockerfile': f'FROM {base}\nCMD ["uname", "-m"]\n'})
    assert world.weft(ours, 'run', 'app', f'--platform={FOREIGN}').output.strip() == MACHINE[FOREIGN]


def test_skopeo_docker_and_podman_pick_the_platform(world):
    skopeo, podman = need('skopeo', 'podman')
    docker = Docker(world)
    name = app(world, project(world), f'--repo={world.registry().host}/shop')['DockerImageName']
    world.services.append(docker)
    docker.start()
    podman = [podman, '--root', world.path('podman'), '--runroot', PODMAN_RUNROOT, '--tmpdir', world.path('podman-tmp'),
              '--storage-driver', 'vfs', '--events-backend', 'none', '--cgroup-manager', 'cgroupfs']
    for platform in PLATFORMS:
        wanted, directory = architecture(platform), world.path(architecture(platform))
        checked(skopeo, f'--override-arch={wanted}', 'copy', '--insecure-policy', '--src-tls-verify=false', f'docker://{name}',
                f'dir:{directory}')
        with open(f'{directory}/manifest.json') as file:
            layer, = json.load(file)['layers']
        with tarfile.open(f'{directory}/{layer["digest"].split(":")[1]}') as files:
            assert files.extractfile('architecture').read().decode() == wanted
        docker('pull', '--quiet', f'--platform={platform}', name)
        pulled = checked(*podman, 'pull', '--quiet', '--tls-verify=false', f'--platform={platform}', name).strip()
        for found, in (json.loads(docker('image', 'inspect', name)), json.loads(checked(*podman, 'image', 'inspect', pulled))):
            assert (found['Architecture'], found['Config']['Labels']['architecture']) == (wanted, wanted), found
