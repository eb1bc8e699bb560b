"""Cleanup keeps the images that clusters use, and deletes nothing when it cannot tell which those are."""
import base64
import http.client
import json
from urllib.parse import urlsplit

from images import push_shell
from kubernetes_locks import Cluster
from services import free_port, wait_until
from support.cluster_workloads import KINDS, FaultyCluster, kubeconfig, page, pod, workload
from support.repo_cleanup_world import Shop, built_tag, check_whole, config, items
from support.stapel_world import document, take
from support.vendor_apis import old_stage, project_without_history, reply
from tiers import slow
from world import busybox

PAGE = 500
PODS, JOBS = '/api/v1/namespaces/shop/pods', '/apis/batch/v1/namespaces/shop/jobs'
THEN = '2024-01-01T00:00:00Z'


def job(name, image):
    return workload(name, image, selects=False, restartPolicy='Never')


def fill(cluster, image, digest):
    """Makes an object of each kind. `image` gives the reference to the stage of a name, and `digest` its digest."""
    for namespace in ('shop', 'other'):
        cluster.change('POST', '/api/v1/namespaces', {'metadata': {'name': namespace}})
        cluster.change('POST', f'/api/v1/namespaces/{namespace}/serviceaccounts', {'metadata': {'name': 'default'}})
    for kind in ('deployment', 'replicaset', 'statefulset', 'daemonset'):
        cluster.change('POST', f'/apis/apps/v1/namespaces/shop/{kind}s', workload(kind, image(kind)))
    cluster.change('POST', '/api/v1/namespaces/shop/replicationcontrollers', workload('rc', image('rc'), selects=False))
    cluster.change('POST', '/apis/batch/v1/namespaces/shop/cronjobs', {'metadata': {'name': 'cron'}, 'spec': {
        'schedule': '0 0 * * *', 'jobTemplate': {'spec': job('cron', image('cron'))['spec']}}})
    for name in ('job', 'complete', 'failed'):
        cluster.change('POST', JOBS, job(name, image(name)))
    for name, conditions in (('complete', ['SuccessCriteriaMet', 'Complete']), ('failed', ['FailureTarget', 'Failed'])):
        cluster.change('PATCH', f'{JOBS}/{name}/status', {'status': {
            'startTime': THEN, **({'completionTime': THEN} if name == 'complete' else {}),
            'conditions': [{'type': condition, 'status': 'True'} for condition in conditions]}})
    repo = image('pod').rpartition(':')[0]
    cluster.change('POST', PODS, pod('pod', image('pod'), initContainers=[{'name': 'init', 'image': image('init')}]))
    cluster.change('PATCH', f'{PODS}/pod/ephemeralcontainers', {'spec': {
        'ephemeralContainers': [{'name': 'debug', 'image': image('ephemeral')}]}})
    cluster.change('POST', PODS, pod('digest', f'{repo}@{digest("digest")}'))
    cluster.change('POST', PODS, pod('both', f'{image("tag-of-both")}@{digest("digest-of-both")}'))
    cluster.change('POST', PODS, pod('moved', f'{repo}:moved'))
    cluster.change('PATCH', f'{PODS}/moved/status', {'status': {'containerStatuses': [
        {'name': 'main', 'image': f'{repo}:moved', 'imageID': f'{repo}@{digest("running")}'}]}})
    cluster.change('POST', PODS, pod('namesake', image('namesake').replace('/shop:', '/other:')))
    cluster.change('POST', PODS, pod('typo', 'Not A Reference'))
    cluster.change('POST', '/api/v1/namespaces/other/pods', pod('pod', image('elsewhere')))
    connection = http.client.HTTPSConnection(urlsplit(cluster.server).netloc, context=cluster.trust, timeout=60)
    for number in range(PAGE):
        connection.request('POST', PODS, json.dumps(pod(f'filler-{number}', f'{repo}:filler')),
                           {'Authorization': 'Bearer admin', 'Content-Type': 'application/json'})
        answer = connection.getresponse()
        assert answer.read() and answer.status == 201, answer.status
    cluster.change('POST', PODS, pod('z', image('second-page')))


def test_what_a_cluster_uses_stays(world):
    cluster, registry, project = Cluster(world), world.registry(), project_without_history(world)
    repo, tags = f'{registry.host}/shop', {}

    def tag(name):
        if name not in tags:
            tags[name] = old_stage(registry, 'shop', name)
        return tags[name]

    fill(cluster, lambda name: f'{repo}:{tag(name)}', lambda name: registry.manifest('shop', tag(name))[1])
    tag('unused')
    unused = {'unused', 'complete', 'failed', 'namesake'}
    own = {'server': cluster.server, 'certificate-authority': f'{cluster.folder}/own.pem'}
    admin = kubeconfig(world, 'admin', other=(own, 'admin', 'other'), shop=(own, 'admin', 'shop'))
    limited = kubeconfig(world, 'ci', ci=(own, 'ci', 'shop'))
    cleanup = ['cleanup', f'--repo={repo}']

    def to_delete(*flags, **variables):
        output = world.weft(project, *cleanup, '--dry-run', *flags, env=variables).output
        return {name for name in tags if f'Would delete {repo}:{tags[name]}' in output}

    only, all_but_other = '--scan-context-namespace-only', set(tags) - {'elsewhere'}
    assert to_delete(only, KUBECONFIG=admin, WERF_KUBE_CONTEXT='other') == unused, 'each context counts'
    assert to_delete(only, '--kube-context=other', KUBECONFIG=admin) == all_but_other
    assert to_delete(only, KUBECONFIG=admin, WERF_SCAN_CONTEXT_ONLY='shop') == unused | {'elsewhere'}
    assert to_delete(only, '--kube-scan-namespaces=other', f'--kube-config={admin}') == all_but_other
    assert to_delete('--without-kube', KUBECONFIG=admin) == set(tags)
    with open(f'{cluster.folder}/own.pem', 'rb') as file:
        authority = base64.b64encode(file.read()).decode()
    assert to_delete(f'--kube-api-server={cluster.server}', '--kube-token=admin', f'--kube-ca-data={authority}') == unused

    world.fails(project, *cleanup, env={'KUBECONFIG': f'{admin}:{limited}'}, says=['context "ci"', 'cronjobs', '403'])
    assert registry.tags('shop') == sorted(tags.values())
    rights = '/apis/rbac.authorization.k8s.io/v1/namespaces/shop'
    cluster.change('POST', f'{rights}/roles', {'metadata': {'name': 'scan'}, 'rules': [
        {'apiGroups': ['', 'apps', 'batch'], 'resources': [kind.lower() + 's' for kind in KINDS], 'verbs': ['list']}]})
    cluster.change('POST', f'{rights}/rolebindings', {
        'metadata': {'name': 'scan'}, 'roleRef': {'kind': 'Role', 'name': 'scan'}, 'subjects': [{'kind': 'User', 'name': 'ci'}]})
    review = {'spec': {'user': 'ci', 'resourceAttributes': {'namespace': 'shop', 'verb': 'list', 'resource': 'pods'}}}
    wait_until(lambda: json.loads(cluster.ask('POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', review)[1])
               ['status']['allowed'], 'the role')
    with open(limited, 'rb') as file:
        assert to_delete(only, WERF_KUBE_CONFIG_BASE64=base64.b64encode(file.read()).decode()) == unused | {'elsewhere'}

    run = world.weft(project, *cleanup, f'--kube-config={admin}', '--scan-context-only=shop')
    assert registry.tags('shop') == sorted([tags[name] for name in set(tags) - unused] + ['cleanup']), run
    assert f'{tags["cron"]}: used in Kubernetes (context/shop ns/shop cronjob/cron)' in run.output, run
    for name in set(tags) - unused:
        assert registry.config('shop', tags[name])['config']['Labels']['name'] == name


@slow
def test_a_deployed_image_keeps_its_stages_and_import_sources(world):
    cluster, registry = Cluster(world), world.registry()
    base = push_shell(registry, busybox())

    def project(version, data):
        return {'werf.yaml': config(
            document(image='tool', final=False, from_=base, fromCacheVersion=version, shell={'install': f'echo {data} > /data'}),
            document(image='app', from_=base, import_=[take('tool', '/data')]), cleanup={'disableGitHistoryBasedPolicy': True})}

    shop, final = Shop(world, project('1', 'one'), registry), f'{registry.host}/final'
    own = {'server': cluster.server, 'certificate-authority': f'{cluster.folder}/own.pem'}
    shop.scan = '--kube-config=' + kubeconfig(world, 'admin', shop=(own, 'admin', 'shop'))
    deployments = '/apis/apps/v1/namespaces/shop/deployments'
    cluster.change('POST', '/api/v1/namespaces', {'metadata': {'name': 'shop'}})
    shop.build()
    assert not items(shop.cleanup(), 'kept') and not shop.stages() and not shop.tags('import-metadata-')

    first = built_tag(shop.build())
    stages = shop.stages()
    cluster.change('POST', deployments, workload('app', f'{shop.repo}:{first}'))
    kept = items(shop.cleanup(), 'kept')
    assert shop.stages() == stages and set(kept.values()) == {'used in Kubernetes', 'import source', 'ancestor'}, kept
    shop.check_builds_nothing('main')

    # Another source of the same files.
    assert shop.release(files=project('2', 'one')) == first
    both = shop.stages()
    shop.cleanup()
    assert shop.stages() == both > stages and len(shop.tags('import-metadata-')) == 2
    shop.check_builds_nothing('main')

    # Other files, deployed from the final repo by tag and digest.
    flag = f'--final-repo={final}'
    second = shop.release(flag, files=project('2', 'two'))
    cluster.change('PATCH', f'{deployments}/app', workload('app', f'{final}:{second}@{registry.manifest("final", second)[1]}'))
    shop.cleanup(flag)
    assert len(shop.stages()) == len(stages) and first not in shop.stages() and len(shop.tags('import-metadata-')) == 1
    assert registry.tags('final') == [second]
    check_whole(registry, 'final')
    shop.check_builds_nothing('main', arguments=[flag])


def test_a_list_that_is_not_whole_stops_the_run(world):
    registry, project = world.registry(), project_without_history(world)
    used, unused = (old_stage(registry, 'shop', name) for name in ('used', 'unused'))
    cluster = FaultyCluster(world, registry)
    cleanup = ['cleanup', f'--repo={registry.host}/shop']
    config = '--kube-config=' + kubeconfig(world, 'config', faulty=({'server': cluster.url}, 'token', ''))
    token = {'continue': 'a+b/c=&'}
    faults = [
        (lambda at: (200, {}, page()[2][:-2]), 'not a complete PodList'),
        (lambda at: reply(200, {'kind': 'Status', 'metadata': {}, 'items': []}), 'not a complete PodList'),
        (lambda at: page(remainingItemCount=3), 'not a complete PodList'),
        (lambda at: page(items=[{'metadata': {'name': 'a', 'namespace': 'b'}}]), 'not a complete PodList'),
        (lambda at: page(**token), 'repeats a page'),
        (lambda at: reply(410) if at else page(**token), 'HTTP 410'),
        (lambda at: reply(404) if at else page(**token), 'HTTP 404'),
        (lambda at: reply(404), 'HTTP 404'),
        (lambda at: reply(500), 'HTTP 500'),
    ]
    for cluster.pods, says in faults:
        world.fails(project, *cleanup, config, says=['cannot list the pods', says])
    down = kubeconfig(world, 'down', down=({'server': f'http://127.0.0.1:{free_port()}'}, 'token', ''))
    world.fails(project, *cleanup, f'--kube-config={down}', says='context "down"')
    world.fails(project, *cleanup, says=['no Kubernetes context', '--without-kube'])
    world.fails(project, *cleanup, f'{config}:{world.path("missing")}', says='missing')
    world.fails(project, *cleanup, config, '--kube-context=typo', says='no context "typo"')
    assert registry.tags('shop') == sorted([used, unused])

    user = {**pod('a', f'{registry.host}/shop:{used}'), 'metadata': {'name': 'a', 'namespace': 'b'}}
    second_pages = [page(items=[user]), reply(410)]
    cluster.pods = lambda at: second_pages.pop() if at == token['continue'] else page(**token)
    world.weft(project, *cleanup, config)
    assert registry.tags('shop') == sorted([used, 'cleanup'])

    cluster.requests.clear()
    world.weft(project_without_history(world, '\n  disableKubernetesBasedPolicy: true', 'without'), *cleanup, config)
    assert registry.tags('shop') == ['cleanup'] and cluster.requests == []
