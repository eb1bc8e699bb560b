"""pool.tar.gz: a first node and a pool's worker that `weft node --from-env` set up, with the records of three builds."""
from record_docker import make_context
from record_store import make_project
from recording import pack_hosts
from support.released_hosts import PoolHosts
from support.released_world import pushed


def record_pool(world, out, _):
    hosts, context, project = PoolHosts(world, 0), make_context(world), make_project(world)
    hosts.start_first()
    pool = hosts.joining('node', '--pool')
    hosts.start_worker('b', pool)
    hosts.wait_alive('b', 'b')
    hosts.wait_for_voters('a')
    image = pushed(world, context, hosts.network.registry(), *hosts.build_flags, env=hosts.variables)
    world.build(project, 'staged', *hosts.build_flags, env=hosts.variables)
    project.write({'Dockerfile.unstaged': 'FROM scratch\nCOPY edit /edit\nRUN ["/edit"]\n'})
    project.commit()
    world.fails(project, 'build', 'unstaged', *hosts.build_flags, env=hosts.variables, says='Dockerfile.unstaged:3')
    records = hosts.records()
    assert [row['outcome'] for row in records['builds']] == ['failed', 'succeeded', 'succeeded'], records
    assert 'stamped' in str(records['logs']), records
    token = hosts.answer('dashboard', '--token').strip()
    recorded = {'image': image, 'records': records, 'pool token': pool, 'dashboard token': token,
                'dashboard': hosts.dashboard('a', token, records)}
    hosts.kill('a', 'b')
    pack_hosts(f'{out}/pool.tar.gz', world, 'service')
    return {'pool': recorded}
