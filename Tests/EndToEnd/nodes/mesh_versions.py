"""A node refuses hosts of another protocol on every route, and `weft mesh status` names them."""
import json

from mesh_world import CLIENT, Mesh
from support.programs import attempt

ROUTES = ('/weft/calls', '/weft/relay', '/weft/denied', '/weft/policy', '/weft/files', '/weft/uploads', '/weft/caches',
          '/weft/login', '/weft/join/enroll', '/v2/')
UNSTATED = 'weft 0.4.0 or older (mesh protocol 12 or older)'
NEWER = 'weft 7.0.0 (mesh protocol 9999)'


def call(mesh, identity, path, *words):
    """Returns the body and the status that node a gives the owner of a certificate."""
    files = ['--cacert', f'{mesh.tls}/authority.pem', '--cert', f'{identity}.pem', '--key', f'{identity}.key']
    run = attempt(*mesh.inside(CLIENT), 'curl', '-sS', '--http2', '-m', '10', '-d', '', '-w', '%{http_code}', *files, *words,
                  mesh.url('a', path))
    assert run.code == 0, run
    return run.output.strip().rsplit('\n', 1)


def test_other_versions_are_refused_and_named_until_they_are_upgraded(world):
    mesh = Mesh(world, 'ab', start=False, clients={CLIENT: 'default', 'ci': 'default'})
    mesh['a'].start()
    own = mesh.status()['a']
    program = own['version'].removeprefix('weft-')
    versions = f'weft versions differ: node a has weft {program} (mesh protocol {own["protocolVersion"]})'
    advice = 'Install the same version on all hosts of the mesh'
    for path in ROUTES:
        assert call(mesh, f'{mesh.tls}/clients/ci/ci', path) == [f'{versions}, and client ci has {UNSTATED}. {advice}', '403']
    answer = call(mesh, f'{mesh.tls}/nodes/b/b', ROUTES[0], '-H', 'weft-version: 9999 7.0.0')
    assert answer == [f'{versions}, and node b has {NEWER}. {advice}', '403']
    assert mesh['a'].refused()['version'] == len(ROUTES) + 1

    run = mesh.weft('mesh', 'status', '--json')
    rows = [(row['name'], row['state'], row['version'], row['protocolVersion']) for row in json.loads(run.output)]
    assert rows == [('a', 'alive', own['version'], own['protocolVersion']), ('b', 'incompatible', 'weft-7.0.0', 9999)], run
    assert f'\n  client ci has {UNSTATED}\n  node b has {NEWER}\n{advice}' in run.errors, run

    mesh['b'].start()
    mesh.wait_for_members({'a': 'alive', 'b': 'alive'})
    run = mesh.weft('mesh', 'status', mesh=mesh.config('ci'))
    assert run.code == 0 and not run.errors and 'incompatible' not in run.output, run
