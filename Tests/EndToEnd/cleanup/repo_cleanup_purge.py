"""`weft purge` and `weft managed-images`."""
import json

from images import MANIFEST_TYPE, HandMade, entry, tar
from support.vendor_apis import old_stage
from world import image, werf

FILES = {'Dockerfile': 'FROM scratch\nCOPY Dockerfile /a\nCOPY werf.yaml /b\n',
         'werf.yaml': werf(image('app', staged=True), image('tools/cli'))}


def test_purge(world):
    """Recent stages go too, and neither an origin nor a cluster is needed."""
    registry, project = world.registry(), world.project(FILES)
    repos = [f'--repo={registry.host}/shop', f'--final-repo={registry.host}/final']
    world.build(project, *repos, '--add-custom-tag=%image_slug%-latest')
    rejected = old_stage(registry, 'shop', 'rejected')
    for tag in (rejected + '-rejected', 'import-metadata-abc', 'client-id-abc-1', 'cleanup', 'foreign'):
        HandMade([tar([entry(tag)])]).push(registry, 'shop', tag)
    shared = old_stage(registry, 'shop', 'shared')
    registry.push_manifest('shop', 'release', registry.request('GET', f'/v2/shop/manifests/{shared}', Accept=MANIFEST_TYPE)[2],
                           MANIFEST_TYPE)
    before, report = (registry.digests('shop'), registry.digests('final')), world.path('report.json')
    flags = [*repos, '--save-cleanup-report', f'--cleanup-report-path={report}']

    world.weft(project, 'purge', *flags, '--dry-run')
    assert (registry.digests('shop'), registry.digests('final')) == before
    with open(report) as file:
        planned = json.load(file)
    world.weft(project, 'purge', *flags)
    assert registry.tags('shop') == sorted(['cleanup', 'client-id-abc-1', 'foreign', 'release', shared])
    assert registry.manifest('shop', 'cleanup')[1] == before[0]['cleanup'] and registry.tags('final') == []
    with open(report) as file:
        done = json.load(file)
    assert done == {**planned, 'dryRun': False} and done['command'] == 'purge'
    assert {item['type'] for item in done['deleted']} == {
        'stage', 'finalStage', 'customTag', 'rejectedStage', 'rejectedStageMarker', 'imageMetadata', 'managedImage',
        'importMetadata'}

    for built in world.build(project, *repos).report['Images'].values():
        assert built['Rebuilt'] and registry.config('final', built['DockerTag'])
    world.weft(project, 'purge', f'--repo={registry.host}/none')
    world.fails(project, 'purge', says='weft host cleanup')


def test_managed_images(world):
    registry, project = world.registry(), world.project(FILES)
    world.variables['WERF_REPO'] = f'{registry.host}/shop'

    def managed(*arguments):
        return world.weft(project, 'managed-images', *arguments).output.splitlines()

    assert managed('ls') == []
    world.build(project)
    for name in ('a b+c', '~', '~'):
        assert managed('add', name) == []
    assert managed('ls') == ['~', 'a b+c', 'app', 'tools/cli']
    assert {'managed-image-__nameless__', 'managed-image-a__space__b__plus__c'} < set(registry.tags('shop'))
    # Two markers of one millisecond are one manifest.
    marker = registry.request('GET', '/v2/shop/manifests/managed-image-app', Accept='*/*, ' + MANIFEST_TYPE)
    registry.push_manifest('shop', 'managed-image-twin', marker[2], marker[1]['Content-Type'])
    others = {tag for tag in registry.tags('shop') if not tag.startswith('managed-image-')}
    assert managed('rm', 'twin', '~', 'tools/cli', 'unknown') == []
    assert set(registry.tags('shop')) == others | {'managed-image-app', 'managed-image-a__space__b__plus__c'}


def test_with_a_meta_repo(world):
    registry, project = world.registry(), world.project(FILES)
    repo, meta = f'--repo={registry.host}/shop', f'--meta-repo={registry.host}/meta'
    world.weft(project, 'managed-images', 'add', 'legacy', repo, meta)
    assert registry.tags('meta') == ['managed-image-legacy']
    world.build(project, repo, meta)
    for command in (['purge'], ['managed-images', 'ls'], ['managed-images', 'add', 'x'], ['managed-images', 'rm', 'legacy']):
        world.fails(project, *command, repo, says=meta)
    world.weft(project, 'managed-images', 'rm', 'legacy', repo, meta)
    assert world.weft(project, 'managed-images', 'ls', repo, meta).output.split() == ['app', 'tools/cli']
    world.weft(project, 'purge', repo, meta)
    assert (registry.tags('shop'), registry.tags('meta')) == (['werf-meta-repo-marker-shop'], [])
