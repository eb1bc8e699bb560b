"""What a later job does with built images: several final repos, promotion, checks, and `--use-build-report`."""
import json

from images import push_shell
from mesh_ledger import with_ledger
from support.multiarch import PLATFORMS
from support.platform_projects import project as platform_project
from support.released_world import attempt
from tiers import long, quick, slow
from world import busybox, image, werf

FILES = {
    'Dockerfile': 'FROM scratch\nCOPY word /word\n', 'word': 'one\n', 'werf.yaml': werf(image('app'), image('tool', final=False))}


def tags(registry, name):
    return set(registry.digests(name))


@quick
def test_each_final_repo_gets_the_images_and_custom_tags(world):
    registry, project = world.registry(), world.project(FILES)
    repo, a, b, c = (f'{registry.host}/{name}' for name in ('shop', 'a', 'b', 'c'))
    flags = [f'--repo={repo}', '--add-custom-tag=v1']
    variables = {'WERF_FINAL_REPO': b, 'WERF_FINAL_REPO_1': a, 'WERF_FINAL_REPO_2': b}
    app = world.build(project, *flags, env=variables).report['Images']['app']
    assert app['DockerRepo'] == b, app
    assert registry.digests('a') == registry.digests('b') == dict.fromkeys([app['DockerTag'], 'v1'], app['DockerImageDigest'])
    world.weft(project, 'build', '--check-built-images', *flags, env=variables)
    world.fails(project, 'build', '--check-built-images', *flags, f'--final-repo={a}', f'--final-repo={c}', says=c)
    world.fails(project, 'export', flags[0], f'--tag={c}:v1', env=variables, says='only weft build takes more than one')
    # A tag does not move while one of the repos lacks the image.
    project.write({'word': 'two\n'})
    project.commit()
    closed = world.registry()
    closed.read_only()
    world.fails(project, 'build', *flags, f'--final-repo={a}', f'--final-repo={closed.host}/b', env=variables)
    assert len(tags(registry, 'a')) == 3 and len(tags(registry, 'b')) == 2, 'flags replace the variables'
    assert registry.digests('a')['v1'] == app['DockerImageDigest']


def check_promotion(world, registry, *more):
    project = platform_project(world)
    built = world.build(project, f'--repo={registry.host}/test', *more).report['Images']['app']
    flags = [f'--repo={registry.host}/shop', f'--secondary-repo={registry.host}/test', *more]
    finals = [f'--final-repo={registry.host}/a', f'--final-repo={registry.host}/b', '--add-custom-tag=v1']
    store = world.path('release')
    world.fails(project, 'build', '--check-built-images', *flags, store=store, says='stages required')
    world.fails(project, 'export', '-Z', f'--tag={registry.host}/a:v1', *flags, store=store, says='stages required')
    world.fails(project, 'build', '--check-built-images', '-Z', *flags, says='use one of them')
    report = world.build(project, *flags, *finals, store=store, env={'WERF_REQUIRE_BUILT_IMAGES': '1'}).report
    assert report['StageCache'] == {'copied from secondary storage': len(PLATFORMS)}, report
    assert 'stage build' not in report['Operations'], report
    assert registry.digests('a')['v1'] == registry.digests('b')['v1'] == built['DockerImageDigest']
    commit = project.git('rev-parse', 'HEAD').strip()
    assert any(tag.startswith('meta-') and tag.endswith(f'_{commit}_{built["DockerTag"]}') for tag in tags(registry, 'shop'))
    world.weft(project, 'build', '--check-built-images', *flags, *finals, store=store)
    before = tags(registry, 'shop')
    project.write({'Dockerfile': 'FROM scratch\nLABEL other=image\n'})
    project.commit()
    world.fails(project, 'build', '-Z', *flags, *finals, store=store, says='stages required')
    assert tags(registry, 'shop') == before and registry.digests('a')['v1'] == built['DockerImageDigest']


def test_a_promotion_copies_and_tags_what_a_check_does_not_find(world):
    check_promotion(world, world.registry())


@long
def test_a_promotion_over_a_mesh(world):
    mesh = with_ledger(world, names='a', voters='a')
    check_promotion(world, mesh.registry(), '--insecure-registry', *mesh.flags())


def test_only_a_promotion_takes_local_stages(world):
    registry, project = world.registry(), world.project(FILES)
    tag = world.build(project).report['Images']['app']['DockerTag']
    world.fails(project, 'build', '--check-built-images', f'--repo={registry.host}/shop', says='stages required')
    world.weft(project, 'build', '-Z', f'--repo={registry.host}/shop')
    assert tag in tags(registry, 'shop')


@slow
def test_an_export_from_a_report_is_that_of_the_build(world):
    registry = world.registry()
    project = platform_project(world, image('app', platform=list(PLATFORMS)), image('one'))
    ways = {
        'repo.json': [f'--repo={registry.host}/shop'], 'final.env': [f'--final-repo={registry.host}/final'], 'local.env': []}
    target = f'--tag={registry.host}/%s:%%image%%-%%image_content_based_tag%%'
    for name, flags in ways.items():
        path = f'--build-report-path={world.path(name)}'
        world.weft(project, 'export', target % f'built-{name}', *flags, '--save-build-report', path)
    project.write({'Dockerfile': 'FROM scratch\nLABEL other=image\n', 'werf.yaml': werf(*map(image, ('app', 'one', 'new')))})
    project.commit()
    for name, flags in ways.items():
        use = ['export', '--use-build-report', f'--build-report-path={world.path(name)}', target % f'used-{name}']
        run = world.weft(project, *use, store=world.path('store-' + name) if flags else None)
        assert 'the image new is not in the build report' in run.errors, run
        assert registry.digests(f'used-{name}') == registry.digests(f'built-{name}'), name
    world.fails(project, *use, 'new', says='the image new is not in the build report')
    world.fails(project, *use, store=world.path('empty'), says="can't use the image")


@slow
def test_a_promotion_and_a_report_of_stapel_images_with_a_source_date(world):
    registry = world.registry()
    base = push_shell(registry, busybox())
    project = world.project({'word': 'one\n', 'Dockerfile': 'ARG BASE\nFROM $BASE\nCOPY word /word\n', 'werf.yaml': werf(
        f'image: tool\nfinal: false\nfrom: {base}\nshell: {{install: [echo made > /made]}}',
        f'image: base\nfrom: {base}\nimport: [{{image: tool, add: /made, before: install}}]',
        image('app', staged=True, args={'SOURCE_DATE_EPOCH': '1000'})
        + '\ndependencies: [{image: base, imports: [{type: ImageName, targetBuildArg: BASE}]}]')})
    world.weft(project, 'build', 'base', f'--repo={registry.host}/test')
    repo, path = f'--repo={registry.host}/shop', f'--build-report-path={world.path("report.json")}'
    world.weft(project, 'build', 'base', '-Z', repo, f'--secondary-repo={registry.host}/test', store=world.path('second'))
    imports = [{tag for tag in tags(registry, name) if tag.startswith('import-')} for name in ('test', 'shop')]
    assert imports[0] and imports[0] == imports[1], imports
    final = f'--final-repo={registry.host}/final'
    world.weft(project, 'export', 'app', repo, final, f'--tag={registry.host}/out:built', '--save-build-report', path)
    world.weft(project, 'export', 'app', repo, f'--tag={registry.host}/out:used', '--use-build-report', path,
               store=world.path('third'))
    assert registry.digests('out')['built'] == registry.digests('out')['used']


def test_a_run_from_a_report_takes_the_image_by_its_digest(world):
    registry = world.registry()
    project = world.project({**FILES, 'Dockerfile': f'FROM {push_shell(registry, busybox())}\nCOPY word /word\n'})
    repo, path = f'--repo={registry.host}/shop', f'--build-report-path={world.path("report.json")}'
    world.weft(project, 'build', repo, '--save-build-report', path)
    old = json.load(open(world.path('report.json')))['Images']['app']
    project.write({'word': 'two\n'})
    project.commit()
    world.weft(project, 'export', repo, f'--tag={old["DockerImageName"]}')
    use = ['run', '--use-build-report', path]
    run = world.weft(project, *use, '--', '/bin/busybox', 'cat', '/word', store=world.path('other'))
    assert run.output == 'one\n', run
    world.weft(project, 'build', '--save-build-report', '--build-report-path=local.env')
    local = ['run', '--use-build-report', '--build-report-path=local.env']
    assert world.weft(project, *local, '--', '/bin/busybox', 'cat', '/word').output == 'two\n'
    assert old['DockerImageName'] in world.weft(project, *use, '--dry-run').output


def test_the_report_has_the_version_and_statistics(world):
    project = world.project({**FILES, 'werf.yaml': '# werf-version: 3\n' + FILES['werf.yaml']})
    first = world.build(project).report
    assert list(first['Images']) == ['app'] and first['Runtime']['WerfVersion'] == attempt(world, 'version').output.strip()
    assert first['StageCache'] == {'built': 1} and first['Operations']['stage publish']['Count'] == 1, first
    second = world.build(project, env={'WERF_FINAL_IMAGES_ONLY': 'false'}).report
    assert list(second['Images']) == ['app', 'tool'], second
    assert second['StageCache'] == {'found in local stages storage': 1} and 'Operations' not in second, second
    assert list(world.build(project, '--build-report-operations=false').report) == ['Runtime', 'Images', 'ImagesByPlatform']
    assert attempt(world, 'config', 'list', cwd=project.folder).output == 'app\n'
    assert attempt(world, 'config', 'list', '--final-images-only=false', cwd=project.folder).output == 'app\ntool\n'
