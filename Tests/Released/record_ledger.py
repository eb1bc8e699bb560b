"""ledger.copy: the backup of a ledger with records in every state."""
import glob
import os

from mesh_ledger import refuse_stages, with_ledger
from support import released_world as released
from world import image, werf


def record_ledger(world, out, _):
    mesh = with_ledger(world, 'a', 'a')
    registry = mesh.registry()
    relay = mesh.relay(registry, lambda method, path: None)
    project = world.project({
        'Dockerfile': 'FROM scratch\nCOPY base /base\nCOPY word /word\n', 'base': 'base\n', 'word': 'first\n',
        'werf.yaml': werf(image('staged', staged=True), image('plain'))})
    shop, team = ([f'--repo={relay.host}/{name}', '--insecure-registry'] for name in ('shop', 'team'))

    def change(word):
        project.write({'word': word})
        project.commit()

    # Tags from before the ledger, which it takes in when a stage is built on them.
    world.build(project, 'staged', *team, store=world.path('store-alone'))
    change('second')
    mesh.build(project, 'staged', *team)
    # Cleaned: its tag is gone when a build next looks.
    gone = mesh.build(project, *shop).report['Images']['plain']['DockerTag']
    registry.delete_manifest('shop', registry.manifest('shop', gone)[1])
    change('third')
    for path in glob.glob(f'{world.store}/ledgers/*/swept/*'):
        os.utime(path, (0, 0))
    mesh.build(project, 'plain', *shop)
    # Rejected: the registry refuses its manifest for good.
    change('fourth')
    relay.fault = refuse_stages
    world.fails(project, 'build', 'plain', *mesh.flags(), *shop)
    refused, _ = relay.failed[-1]
    relay.fault = lambda method, path: (413, False) if (method, path) == ('PUT', refused) else None
    mesh.build(project, 'plain', *shop)
    # Won: recorded, and never tagged.
    change('fifth')
    relay.fault = refuse_stages
    world.fails(project, 'build', 'plain', *mesh.flags(), *shop)
    saved = mesh.weft('mesh', 'ledger', 'save', f'{out}/ledger.copy')
    assert saved.code == 0, saved
    found = released.publications(mesh)
    rows = [row for rows in found.values() for row in rows]
    assert {row['state'] for row in rows} == {'won', 'tagged', 'cleaned', 'rejected'}, rows
    assert {row['origin'] for row in rows} == {'tag', 'proposal'} and any(row['parents'] for row in rows), rows
    return {'publications': found}
