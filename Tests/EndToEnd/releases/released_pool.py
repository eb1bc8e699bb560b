"""Nodes that a release set up with `weft node --from-env` keep their identity, tokens, build records and cache mounts."""
import json

from support.released_hosts import PoolHosts
from support.released_world import DOCKER_RELEASES, HOUR, SCOPE_RELEASES, assert_mounts_are_kept, cut_to, for_each


@for_each(DOCKER_RELEASES, slow_for=['917a0f25'])
def nodes_of_a_pool_keep_their_setup_tokens_records_and_cache_mounts(world, release):
    context, recorded = release.project(world, 'pool.tar.gz', 'service'), release.expected('pool')
    # Within the hour after which an absent worker is forgotten.
    hosts = PoolHosts(world, HOUR // 2)
    # The first node is down, so only setup.json and the stored certificate can start b.
    hosts.start_worker('b', recorded['pool token'])
    hosts.start_first()
    hosts.wait_alive('b', 'b')
    hosts.wait_for_voters('a')

    records = recorded['records']
    assert cut_to(found := hosts.records(), records) == records, found
    for host in 'ab':
        found = hosts.dashboard(host, recorded['dashboard token'], records)
        assert cut_to(found, recorded['dashboard']) == recorded['dashboard'], found

    # Records have slot times only since the first release with scopes.
    total, is_measured = json.loads(hosts.answer('usage', '--json'))['total'], release in SCOPE_RELEASES
    assert (total['builds'], total['built']) == (3, sum(row['built'] for row in records['builds'])), total
    assert (total.get('unmeasuredBuilds', 0), 'slotMilliseconds' in total) == (0 if is_measured else 3, is_measured), total
    assert ('leave out 3 of 3 builds' in hosts.ask('usage').errors) != is_measured

    # The client's store is empty: b has the steps and the mounts.
    assert_mounts_are_kept(world, context, hosts.network.registry(), recorded['image'], *hosts.build_flags, env=hosts.variables)
    hosts.start_worker('c', recorded['pool token'])
    hosts.wait_alive('c', 'c')
