"""Nodes that a release set up with `weft node --from-env` keep their identity, tokens, build records and cache mounts."""

from support.released_hosts import PoolHosts
from support.released_world import DOCKER_RELEASES, HOUR, assert_mounts_are_kept, cut_to, for_each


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

    # The client's store is empty: b has the steps and the mounts.
    assert_mounts_are_kept(world, context, hosts.network.registry(), recorded['image'], *hosts.build_flags, env=hosts.variables)
    hosts.start_worker('c', recorded['pool token'])
    hosts.wait_alive('c', 'c')
