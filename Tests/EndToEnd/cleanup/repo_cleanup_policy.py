"""`weft cleanup` against a real registry: the policies, what kept images need, doubts, and kills."""
import json
import os
import shutil
import threading
from types import SimpleNamespace

from images import push_shell
from support.registry_proxy import error, respond, start_proxy
from support.repo_cleanup_world import (
    FILES,
    NO_RECENT,
    STAGED,
    Shop,
    abandoned,
    alias,
    built_tag,
    check_whole,
    config,
    items,
    last_of_each_branch,
    push_foreign,
)
from support.stapel_world import document, take
from tiers import long, quick, slow
from world import busybox, finish, image


def policies(*entries, **more):
    return {'werf.yaml': config(cleanup={'keepPolicies': list(entries), **more})}


@quick
def test_default_policies_dry_run_and_report(world):
    shop = Shop(world)
    assert shop.cleanup() == {'command': 'cleanup', 'dryRun': False, 'repo': shop.repo, 'kept': [], 'deleted': []}
    main = built_tag(shop.build('--add-custom-tag=stable'))
    first, second, third = shop.release(branch='feature'), shop.release(), shop.release()
    unpushed = abandoned(shop, '--add-custom-tag=draft')
    before = shop.registry.digests('shop')

    recent = world.weft(shop.project, 'cleanup', f'--repo={shop.repo}', '--dry-run', env={'WERF_WITHOUT_KUBE': '1'})
    assert f'Kept {shop.repo}:{unpushed}: built within last 2 hours' in recent.output, recent
    assert 'Would delete' not in recent.output, recent
    planned = shop.cleanup('--dry-run')
    assert f'Would delete {shop.repo}:{first}' in shop.run.output and shop.registry.digests('shop') == before, shop.run

    report = shop.cleanup()
    assert report == {**planned, 'dryRun': False} and planned['dryRun'] is True, (report, planned)
    assert f'Kept {shop.repo}:{third}: git policy (branch feature)' in shop.run.output, shop.run
    assert items(report, 'kept') == dict.fromkeys([main, second, third], 'git policy'), report
    assert shop.stages() == {main, second, third}, report
    assert set(items(report, 'deleted')) == {first, unpushed}, report
    assert list(items(report, 'kept', 'customTag')) == ['stable'], report
    assert list(items(report, 'deleted', 'customTag')) == ['draft'], report
    metadata = [item for item in report['deleted'] if item['type'] == 'imageMetadata']
    assert {(item['imageName'], item['stageID']) for item in metadata} == {('app', first), ('app', unpushed)}, metadata
    assert shop.tags('custom-tag-meta-') == ['custom-tag-meta-stable'] and len(shop.tags('meta-')) == 3 and not shop.tags('draft')
    assert shop.registry.config('shop', 'cleanup')['config']['Labels']['lastcleanuptimestamp'].isdigit()
    assert shop.cleanup()['deleted'] == []
    shop.check_builds_nothing('main', 'feature')

    # This host's ledger still has the deleted stage as published.
    shop.git('checkout', '-q', 'abandoned')
    again = built_tag(shop.build())
    assert again in shop.stages() and again[:56] == unpushed[:56], again
    check_whole(shop.registry, 'shop')


@slow
def test_limits_of_references_and_images(world):
    shop = Shop(world, {'werf.yaml': config(cleanup={'keepPolicies': ['POLICY']}).replace('"POLICY"', '{{ env "POLICY" }}'),
                        'werf-giterminism.yaml': 'giterminismConfigVersion: 1\n'
                                                 'config: {goTemplateRendering: {allowEnvVariables: [POLICY]}}\n'})
    world.variables['POLICY'] = json.dumps({'references': {'branch': 'main'}})
    old = shop.release(branch='old', hours_ago=13)
    middle = shop.release(branch='middle', hours_ago=11)
    new = shop.release(branch='new')
    shop.git('tag', 'v1', 'old')
    shop.git('tag', 'v2', 'middle')
    shop.git('tag', '-a', '-m', 'Tagged last', 'v0', 'old')
    shop.git('tag', 'tree', 'HEAD^{tree}')
    shop.git('push', '-q', 'origin', '--tags')
    shop.git('tag', 'v-local', 'new')
    references = shop.git('show-ref')
    for reference, images, kept in [
        ({'branch': 'other'}, None, []),
        ({'branch': 'new'}, None, [new]),
        ({'branch': 'new'}, {'last': -1}, [old, middle, new]),
        ({'branch': 'new'}, {'last': 0}, []),
        ({'branch': 'old'}, {'in': '12h'}, []),
        ({'branch': 'old'}, {'in': '14h'}, [old]),
        ({'branch': 'new'}, {'last': 1, 'in': '12h', 'operator': 'Or'}, [middle, new]),
        ({'branch': 'new'}, {'last': 1, 'in': '12h', 'operator': 'And'}, [new]),
        ({'branch': '/old|middle/', 'limit': {'in': '12h'}}, None, [middle]),
        ({'branch': '/(old|middle|new)/', 'limit': {'last': 1, 'in': '12h', 'operator': 'Or'}}, None, [middle, new]),
        ({'branch': '/(old|middle|new)/', 'limit': {'last': 1, 'in': '12h', 'operator': 'And'}}, None, [new]),
        ({'tag': '/.*/'}, None, [old, middle]),
        ({'tag': '/v.*/', 'limit': {'last': 1}}, None, [old]),
        ({'tag': 'v2'}, {'last': -1}, [middle]),
    ]:
        policy = json.dumps({'references': reference, **({'imagesPerReference': images} if images else {})})
        report = shop.cleanup('--dry-run', env={'POLICY': policy})
        assert set(items(report, 'kept')) == set(kept), (policy, report)
    shop.cleanup(env={'POLICY': policy})
    assert shop.stages() == {middle} and shop.git('show-ref') == references


def test_metadata_follows_origin(world):
    shop = Shop(world, {'werf.yaml': last_of_each_branch()})
    same = [(shop.commit({}), built_tag(shop.build()))[0] for _ in range(3)]
    [stage] = shop.stages()
    shop.git('push', '-q', 'origin', f'{same[0]}:refs/heads/early')
    feature = shop.release(branch='feature')
    rebuilt = built_tag(shop.build('--no-cache'))
    shop.cleanup()
    assert shop.stages() == {stage, feature, rebuilt} and feature != rebuilt
    assert {tag.split('_')[1] for tag in shop.tags('meta-') if tag.endswith(stage)} == {same[0], same[2]}, shop.tags('meta-')

    # The clone's origin/feature is out of date.
    shop.git('--git-dir', shop.origin, 'branch', '-D', 'feature', 'early')
    shop.cleanup()
    assert shop.stages() == {stage} and len(shop.tags('meta-')) == 1, shop.registry.tags('shop')


@slow
def test_stapel_branches_keep_what_their_next_build_needs(world):
    registry = world.registry()
    base = push_shell(registry, busybox())
    mapping = [{'add': '/src', 'to': '/src', 'stageDependencies': {'install': ['lock']}}]
    shop = Shop(world, {'src/lock': '1', 'src/code': '1', 'werf.yaml': last_of_each_branch(
        document(image='tool', final=False, from_=base, git=mapping, shell={'install': 'cp /src/lock /tool'}),
        document(image='app', from_=base, git=mapping, import_=[take('tool', '/tool')], shell={'setup': 'date > /date'}))},
        registry)
    shop.build()
    shop.release(files={'src/code': '2'})
    shop.release(files={'src/lock': 'feature'}, branch='feature')
    shop.release(files={'src/code': '3'})
    needed = shop.stages()
    gone = abandoned(shop, files={'src/lock': 'abandoned'})
    assert len(shop.tags('import-metadata-')) >= 3
    report = shop.cleanup()
    assert gone in items(report, 'deleted') and shop.stages() <= needed, report
    assert {'git policy', 'ancestor'} <= set(items(report, 'kept').values()), report
    assert [item for item in report['deleted'] if item['type'] == 'importMetadata'], report
    imports = shop.tags('import-metadata-')
    shop.check_builds_nothing('main', 'feature')
    assert shop.tags('import-metadata-') == imports


def test_inner_images_dependencies_and_platforms(world):
    images = [image('app', staged=True, platform=['linux/amd64', 'linux/arm64']), image('tool', dockerfile='plain', final=False),
              image('user', dockerfile='plain',
                    dependencies=[{'image': 'tool', 'imports': [{'type': 'ImageTag', 'targetBuildArg': 'T'}]}])]
    shop = Shop(world, {'Dockerfile': STAGED, 'plain': 'FROM scratch\nARG T\nCOPY version /version\nLABEL tool=$T\n', 'base': '1',
                        'werf.yaml': last_of_each_branch(*images)})
    old = shop.build('--add-custom-tag=%image%-old')
    shop.commit()
    new = shop.build()
    with open(world.path('keep'), 'w') as file:
        file.write(f'\n{built_tag(old, "user")}\r\n')
    report = shop.cleanup(f'--keep-list={world.path("keep")}')
    kept = items(report, 'kept')
    assert kept[built_tag(new)] == 'git policy' and list(kept.values()).count('image index platform') == 2, kept
    assert kept[built_tag(old, 'user')] == 'keep list' and kept[built_tag(old, 'tool')] == 'dependency source', kept
    assert built_tag(old) in items(report, 'deleted') and not shop.tags('app-old') and shop.tags('user-old'), report
    shop.check_builds_nothing('main')


def test_variants_of_one_digest(world):
    """The mode of a file is in the input record and not in the digest."""
    shop = Shop(world, {'werf.yaml': last_of_each_branch()})
    plain = built_tag(shop.build())
    os.chmod(os.path.join(shop.project.folder, 'version'), 0o755)
    executable = shop.release(files={}, branch='feature')
    assert plain[:56] == executable[:56] and plain != executable
    shop.cleanup()
    shop.check_builds_nothing('main', 'feature')
    shop.git('push', '-q', 'origin', 'feature:main')
    shop.cleanup()
    assert shop.stages() == {executable}
    shop.check_builds_nothing('feature')


def test_a_parent_that_another_branch_rebuilt_without_the_cache(world):
    shop = Shop(world, {'Dockerfile': 'FROM scratch\nCOPY base /base\nCOPY version /version\n', 'base': '1',
                        'werf.yaml': last_of_each_branch(image('app', staged=True))})
    shop.build()
    superseding = abandoned(shop, '--no-cache', files={})
    shop.release(branch='feature')
    assert items(shop.cleanup(), 'kept')[superseding] == 'variant on a kept parent'
    shop.check_builds_nothing('main', 'feature')


def test_shared_manifests_foreign_tags_and_rejected_stages(world):
    shop = Shop(world)
    registry = shop.registry
    rejected = built_tag(shop.build('--add-custom-tag=broken'))
    push_foreign(registry, f'{rejected}-rejected')
    registry.lose_blob(registry.manifest('shop', rejected)[0]['config']['digest'])
    main = built_tag(shop.build())
    pinned, listed, overwritten = abandoned(shop), abandoned(shop), abandoned(shop, '--add-custom-tag=theirs')
    alias(registry, pinned, 'pinned')
    push_foreign(registry, 'theirs')
    manifest, digest = registry.manifest('shop', listed)
    size = len(registry.request('GET', f'/v2/shop/manifests/{digest}', Accept=manifest['mediaType'])[2])
    kind = 'application/vnd.docker.distribution.manifest.list.v2+json'
    registry.push_manifest('shop', 'bundle', json.dumps({'schemaVersion': 2, 'mediaType': kind, 'manifests': [
        {'mediaType': manifest['mediaType'], 'digest': digest, 'size': size,
         'platform': {'os': 'linux', 'architecture': 'amd64'}}]}).encode(), kind)
    # Markers that are written in one millisecond have one manifest.
    twin = f'meta-1234_{"0" * 40}_{overwritten}'
    alias(registry, 'managed-image-app', twin)

    report = shop.cleanup()
    assert items(report, 'kept') == {main: 'git policy', pinned: 'shares a manifest', listed: 'image index platform'}, report
    assert list(items(report, 'deleted')) == [overwritten], report
    assert list(items(report, 'deleted', 'rejectedStage')) == [rejected], report
    assert list(items(report, 'deleted', 'rejectedStageMarker')) == [f'{rejected}-rejected'], report
    tags = set(registry.tags('shop'))
    assert {'pinned', 'theirs', 'bundle', 'managed-image-app', twin} <= tags, tags
    assert not {'broken', f'{rejected}-rejected'} & tags, tags
    shop.check_builds_nothing('main')


def test_final_and_cache_repos(world):
    shop = Shop(world)
    flags = [f'--final-repo={shop.registry.host}/final', f'--cache-repo={shop.registry.host}/cache']
    main = built_tag(shop.build(*flags, '--add-custom-tag=stable'))
    gone = abandoned(shop, *flags, '--add-custom-tag=draft')
    orphan = abandoned(shop, *flags)
    shop.registry.delete_manifest('shop', shop.registry.manifest('shop', orphan)[1])
    push_foreign(shop.registry, 'theirs', 'final')
    assert shop.stages('cache') == {main, gone, orphan}
    report = shop.cleanup(*flags)
    assert report['finalRepo'] == f'{shop.registry.host}/final', report
    assert items(report, 'kept', 'finalStage') == {main: 'found in repo'}, report
    assert set(items(report, 'deleted', 'finalStage')) == {gone, orphan}, report
    assert shop.registry.tags('final') == sorted([main, 'stable', 'theirs']) and shop.stages('cache') == {main, orphan}
    assert shop.tags('custom-tag-meta-') == ['custom-tag-meta-stable']
    check_whole(shop.registry, 'final')


def test_policies_that_are_turned_off(world):
    shop = Shop(world)
    stage = built_tag(shop.build())
    shop.git('remote', 'remove', 'origin')
    shop.commit({'werf.yaml': config(cleanup={'disable': True})}, pushes=False)
    world.weft(shop.project, 'cleanup', f'--repo={shop.repo}', NO_RECENT)
    assert shop.registry.tags('shop') == [stage]
    off = {'disableGitHistoryBasedPolicy': True, 'disableKubernetesBasedPolicy': True, 'keepImagesBuiltWithinLastNHours': 5}
    shop.commit({'werf.yaml': config(cleanup=off)}, pushes=False)
    assert 'built within last 5 hours' in world.weft(shop.project, 'cleanup', f'--repo={shop.repo}').output
    assert shop.stages() == {stage}
    shop.commit({'werf.yaml': config(cleanup={**off, 'disableBuiltWithinLastNHoursPolicy': True})}, pushes=False)
    world.weft(shop.project, 'cleanup', f'--repo={shop.repo}')
    assert shop.stages() == set()


def test_histories_that_are_not_whole(world):
    shop = Shop(world)
    kept = {built_tag(shop.build()), shop.release(), shop.release(branch='feature')}
    abandoned(shop)
    tagged = abandoned(shop)

    def clone(name, **worktree):
        folder = world.path(name)
        shop.git('clone', '-q', '--depth=1', f'file://{shop.origin}', folder)
        with open(os.path.join(folder, 'werf.yaml'), 'w') as file:
            file.write(config(gitWorktree=worktree))
        return SimpleNamespace(folder=folder)

    loose = '--loose-giterminism'
    shop.refuses(loose, project=clone('a', allowUnshallow=False), says='shallow clone')
    shop.refuses(loose, project=clone('b', allowFetchOriginBranchesAndTags=False, forceShallowClone=True), says='shallow clone')
    shallow = clone('c')
    os.rename(shop.origin, shop.origin + '.away')
    shop.refuses(says=shop.origin)
    shop.git('init', '-q', '--bare', shop.origin)
    shop.refuses(says='origin has no branch')
    shop.project.write({'werf.yaml': config(gitWorktree={'allowFetchOriginBranchesAndTags': False})})
    assert set(items(shop.cleanup(loose, '--dry-run'), 'kept')) == kept
    shop.git('checkout', '-q', '.')
    shop.git('remote', 'remove', 'origin')
    shop.refuses(says='no such remote')
    shutil.rmtree(shop.origin)
    os.rename(shop.origin + '.away', shop.origin)
    # The shallow clone has neither this tag nor its commit.
    shop.git('tag', '-a', '-m', 'Released', 'v1', 'abandoned')
    shop.git('push', '-q', shop.origin, 'v1')
    shop.cleanup(loose, project=shallow)
    assert shop.stages() == kept | {tagged}


def test_bad_input_stops_before_the_first_request(world):
    proxy = start_proxy(world)
    shop = Shop(world, registry=proxy.registry, host=proxy.host)
    with open(world.path('keep'), 'w') as file:
        file.write('good\nshop:tag\n')
    shop.refuses(f'--keep-list={world.path("keep")}', says=['keep:2', 'is not a tag'])
    shop.refuses(f'--keep-list={world.path("absent")}', says=['--keep-list', 'No such file'])
    shop.refuses('--save-cleanup-report', '--cleanup-report-path=absent/report', says='absent/report.json')
    shop.refuses('--save-cleanup-report', '--cleanup-report-path=report.yaml', says='.json')
    shop.refuses('--keep-stages-built-within-last-n-hours=-1', says='0 or more')
    shop.refuses('--repo=:local', says='weft host cleanup')
    for files, says in [(policies({'references': {'branch': '/(/'}}), 'not a regular expression'),
                        (policies({'references': {'tag': 'v1', 'limit': {'in': '7d'}}}), 'not 7d'),
                        (policies(keepImagesBuiltWithinLastNHours=-1), '0 or more')]:
        shop.commit(files)
        shop.refuses(says=['werf.yaml:3', says])
    assert proxy.requests == []


@slow
def test_doubts_about_the_repo_and_rejected_deletions(world):
    proxy = start_proxy(world)
    shop = Shop(world, {'Dockerfile': STAGED, 'base': '1', 'werf.yaml': config(image('app', staged=True))},
                proxy.registry, proxy.host)
    main = built_tag(shop.build())
    kept = shop.stages()
    gone = abandoned(shop)
    parent = shop.registry.config('shop', gone)['config']['Labels']['werf.io/parent-stage-id']
    config_digest = shop.registry.manifest('shop', main)[0]['config']['digest']

    def cut_listing(request):
        if request.kind == 'tags':
            following = f'</v2/shop/tags/list?n=1&last={gone}>; rel="next"'
            return error(400, 'UNSUPPORTED', 'no') if 'last' in request.query else respond(200, {'tags': [gone]}, Link=following)

    def answering(reference, response):
        return lambda request: response if request.reference == reference else None

    for proxy.handle, says in [
        (cut_listing, 'list the tags'),
        (answering(main, error(403, 'DENIED', 'no')), main),
        (answering(main, respond(200, {'schemaVersion': 2})), [main, 'cannot be read']),
        (answering(main, error(404, 'MANIFEST_UNKNOWN', 'no')), [main, 'has no manifest']),
        (answering(config_digest, error(404, 'BLOB_UNKNOWN', 'no')), [main, 'cannot be read']),
    ]:
        shop.refuses(says=says)

    def cap_listing(request):
        """No Link, and `n` and `last` are ignored: to a client this listing is whole."""
        return respond(200, {'tags': shop.registry.tags('shop')[:len(stages) + 1]}) if request.kind == 'tags' else None

    stages, proxy.handle = shop.stages(), cap_listing
    shop.refuses(says=['is incomplete', max(stages)])

    for answer, says in [(error(405, 'UNSUPPORTED', 'no'), 'Enable deletion'), (respond(404), 'still there')]:
        proxy.handle = lambda request, answer=answer: answer if request.method == 'DELETE' else None
        world.fails(shop.project, *shop.arguments(), says=says)
        assert shop.stages() == stages
    protected, denial = ('DELETE', shop.registry.manifest('shop', gone)[1]), error(412, 'PRECONDITION', 'immutable')
    proxy.handle = lambda request: denial if (request.method, request.reference) == protected else None
    before = shop.stages()
    world.fails(shop.project, *shop.arguments(), says=['immutable', 'cleanup is incomplete'])
    assert {gone, parent} <= shop.stages() < before
    proxy.handle = lambda request: None
    shop.cleanup()
    assert shop.stages() == kept and not shop.tags('0-weft-cleanup-')


def test_a_meta_repo_whose_listing_is_cut_short(world):
    proxy = start_proxy(world)
    shop = Shop(world, registry=proxy.registry, host=proxy.host)
    meta = f'--meta-repo={proxy.host}/meta'
    shop.build(meta)
    records = shop.registry.tags('meta')
    proxy.handle = lambda request: (respond(200, {'tags': shop.registry.tags('meta')[:1]})
                                    if (request.repository, request.kind) == ('meta', 'tags') else None)
    shop.refuses(meta, says=['meta is incomplete', 'managed-image-app'])
    assert shop.registry.tags('meta') == records


def test_the_wrong_repo_or_project(world):
    shop = Shop(world)
    final = f'--final-repo={shop.registry.host}/final'
    main = built_tag(shop.build(final))
    shop.refuses(final, f'--repo={shop.registry.host}/typo', says=['typo is empty or missing', 'weft purge'])
    other = world.project({**FILES, 'werf.yaml': config(cleanup={'disableGitHistoryBasedPolicy': True}).replace('shop', 'blog')},
                          folder='blog')
    shop.refuses(project=other, says=['of the project "shop" and none of "blog"'])
    assert main in items(shop.cleanup('--dry-run', '--project-name=shop', project=other), 'deleted')
    blog = f'--repo={shop.registry.host}/blog'
    world.build(other, blog)
    shop.refuses(blog, final, project=other, says=['final has stages of the project "shop"'])
    assert shop.stages('final') == {main} and len(shop.stages('blog')) == 1

    # A renamed project cleans its old stages under its old name.
    old = abandoned(shop)
    shop.commit({'werf.yaml': config().replace('shop', 'store')})
    assert items(shop.cleanup(final), 'kept') == {main: 'other project', old: 'other project'}
    shop.cleanup(final, '--project-name=shop')
    assert shop.stages() == shop.stages('final') == {main}


def check_kills(world, rounds):
    """Each run is killed at a random request, which the registry carries out or not."""
    proxy = start_proxy(world)
    shop = Shop(world, {'Dockerfile': STAGED, 'base': '1', 'werf.yaml': last_of_each_branch(
        image('app', staged=True, platform=['linux/amd64', 'linux/arm64']))}, proxy.registry, proxy.host)
    registry, final = shop.registry, f'--final-repo={proxy.host}/final'
    shop.build(final, '--add-custom-tag=stable')
    kept = {name: registry.digests(name) for name in ('shop', 'final')}
    for _ in range(rounds):
        abandoned(shop, final, '--add-custom-tag=draft')
        while True:
            # One request at a time: none is under way when the run has been killed.
            left, is_done, started, killed = [world.random.randrange(2, 9)], world.random.random() < 0.5, threading.Event(), []

            def kill(request, left=left, is_done=is_done, started=started, killed=killed):
                left[0] -= request.method == 'DELETE'
                if left[0] or request.method != 'DELETE':
                    return None
                if is_done:
                    request.forward()
                started.wait()
                killed[0].kill()
                raise ConnectionError

            proxy.handle = kill
            killed.append(world.start(shop.project, *shop.arguments(final, '--parallel=false')))
            started.set()
            run = finish(killed[0])
            proxy.handle = lambda request: None
            for name, digests in kept.items():
                assert digests.items() <= registry.digests(name).items(), (name, run)
                check_whole(registry, name)
            stages = shop.stages()
            for stage in [stage for stage in stages if '-' in stage]:
                labels = registry.config('shop', stage)['config']['Labels']
                assert labels.get('werf.io/parent-stage-id', stage) in stages, (stage, run)
            if run.code == 0:
                break
            assert run.code == -9, run
        assert set(registry.tags('shop')) == {*kept['shop'], 'cleanup'} and registry.digests('final') == kept['final']
    shop.check_builds_nothing('main', arguments=[final])


@slow
def test_kills_at_random_points(world):
    check_kills(world, rounds=1)


@long
def test_many_kills_at_random_points(world):
    check_kills(world, rounds=10)
