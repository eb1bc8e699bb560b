"""The chart's voters as processes beside a real API server: whatever is lost, there is one CA and one ledger."""
import base64
import json
import re
import subprocess

from mesh_world import built_by
from services import wait_until
from support.chart_voters import NAMES, Voters
from support.joined_hosts import shop
from support.node_containers import SECONDS_MAX
from tiers import slow


def classes_of(identity):
    pem = json.loads(base64.b64decode(identity.partition('.')[2]))['certificate']
    shown = subprocess.run(['openssl', 'x509', '-noout', '-ext', 'subjectAltName'], input=pem, capture_output=True,
                           text=True, check=True)
    return re.findall(r'class/(\w+)', shown.stdout)


@slow
def test_no_loss_makes_a_second_ca_or_ledger(world):
    voters = Voters(world)
    secret, registry, ours = voters.release.secret, voters.network.registry(), shop(world)

    def publish(word):
        """The repo's mark of the ledger: a client refuses another one."""
        ours.write({'Dockerfile': f'FROM scratch\nCOPY werf.yaml /{word}\n'})
        ours.commit()
        run = world.build(ours, f'--repo={registry.host}/shop', '--insecure-registry', '--require-mesh')
        assert set(built_by(run)) == {'w'}, run
        return [tag for tag in registry.tags('shop') if tag.startswith('weft-ledger-')]

    voters.start_voters('v-0', among=NAMES[:1])
    voters.wait_ready('v-0')
    voters.start_voters('v-1', 'v-2')
    voters.wait_ready(*NAMES)
    authority, token = secret('ca'), secret('worker')
    world.variables |= {'WEFT_MESH_IDENTITY': secret('ci')['identity'], 'WEFT_MESH': ''}
    voters.start_worker()
    assert 'memory: 512MiB' in (voters.directory('w') / 'node.yaml').read_text()
    [mark] = publish('first')
    wait_until(lambda: 'server' in secret('ci'), "the servers' identity", SECONDS_MAX, 0.3)
    assert classes_of(secret('ci')['identity']) == ['default'] and classes_of(secret('ci')['server']) == ['default', 'review']
    logs = ''.join(map(voters.log, NAMES))
    assert 'PRIVATE KEY' not in logs and token['token'][-32:] not in logs and 'weft-identity' not in logs
    voters.empty('worker')
    wait_until(lambda: secret('worker'), 'a new token', SECONDS_MAX, 0.5)
    [valid] = json.loads(voters.ask('token', 'list', '--json').output)
    assert valid['id'] == secret('worker')['id'] != token['id']

    # The first voter's volume and the Secret are lost while the others are down.
    voters.kill('v-1', 'v-2')
    voters.lose('v-0')
    voters.empty('ca')
    voters.start_voters('v-0')
    voters.wait_log('v-0', 'waiting for v-1, v-2')
    voters.start_voters('v-1', 'v-2')
    voters.wait_ready(*NAMES)
    assert secret('ca') == authority and publish('second') == [mark]

    voters.lose('v-2')
    voters.start_voters('v-2')
    voters.wait_ready(*NAMES)
    assert len(json.loads(voters.ask('voter', '--json').output)) == 3
    assert voters.ask('ledger', 'save', world.path('backup')).code == 0

    voters.lose(*NAMES)
    voters.start_voters(*NAMES)
    for name in NAMES:
        voters.wait_log(name, 'run `weft mesh ledger restore`')
    assert voters.health('v-0') == 'lost\n503' and secret('ca') == authority
    restored = voters.ask('ledger', 'restore', world.path('backup'))
    assert restored.code == 0, restored
    voters.wait_ready(*NAMES)
    voters.wait_alive('w', 'w')
    publish('third')

    # A restart does not need the API server.
    voters.cluster.stop()
    voters.kill('v-1')
    voters.start_voters('v-1')
    voters.wait_ready('v-1')
