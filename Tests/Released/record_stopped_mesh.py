"""stopped-mesh.tar.gz: joined hosts with a ledger, a signed policy and the scopes of two repositories, after an orderly stop."""
import json
from pathlib import Path

from record_docker import make_large_context
from record_joined import join
from record_store import make_project
from recording import pack_hosts
from support import released_world as released
from support.changed_files_world import listed
from support.released_hosts import BUILD_FLAGS, GovernedHosts
from support.scope_world import CART, CLASSES, RULES, SHOP


def apply_policy(hosts):
    issuer = hosts.gitlab.config(*RULES) | {'authority': str(hosts.ISSUER_CA)}
    path = hosts.directory('a') / 'policy.yaml'
    path.write_text(json.dumps({'classes': CLASSES, 'login': {'issuers': [issuer]}}, indent=1) + '\n')
    hosts.answer('policy', 'apply', path, '--dir', hosts.network.tls)
    path.unlink()
    assert (policy := hosts.policy())['states'] == {'a': 'current', 'b': 'current'}, policy
    return policy


def record_stopped_mesh(world, out, _):
    hosts, project, context = GovernedHosts(world, 0), make_project(world), make_large_context(world)
    join(hosts)
    for host in 'ba':
        hosts.end(host)
    # As children of this process, the nodes give their exit codes.
    hosts.start_nodes()
    hosts.leave_work_to_b()
    recorded = {
        'policy': apply_policy(hosts), 'tag': hosts.build(project).report['Images']['unstaged']['DockerTag'],
        'export': hosts.exported(project), 'publications': released.publications(hosts),
        'images': {tenant.project: released.pushed(world, context, hosts.images, *BUILD_FLAGS, **hosts.job(tenant))
                   for tenant in (SHOP, CART)},
        'builds': json.loads(hosts.answer('builds', '--json'))}
    assert recorded['images']['shop']['stamp'] != recorded['images']['cart']['stamp'], 'the repositories share a cache mount'
    hosts.stop_nodes()
    store = Path(hosts.directory('b'), 'store')
    assert listed(store) and any(store.glob('access-lists/*')), sorted(store.iterdir())
    hosts.ISSUER_CA.unlink()
    pack_hosts(f'{out}/stopped-mesh.tar.gz', world, 'shop', 'service')
    return {'stopped mesh': recorded}
