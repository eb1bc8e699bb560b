"""mesh.tar.gz: a CA directory, a registry token, and configs that have every key."""
import os
import re
import shutil
import subprocess

from recording import pack, source
from support import released_world as released
from support.released_hosts import ISSUER_URL
from world import need

NODE = '''name: a
zone: rack-1
store: store
tls:
  certificate: ca/nodes/a/a.pem
  key: ca/nodes/a/a.key
  authority: ca/authority.pem
  denied: ca/denied
  authorityKey: ca/authority.key
  renews: ['client:ci']
  enrollment: ca
peers:
  listen: 127.0.0.1:5090
  advertise: 127.0.0.1:5090
  join: [127.0.0.1:5090]
registry:
  listen: 127.0.0.1:5080
  advertise: 127.0.0.1:5080
  names: [registry.example.com]
  tls:
    certificate: ca/nodes/a/a.pem
    key: ca/nodes/a/a.key
  auth:
    anonymousPull: false
    users: users
  push:
    - repos: ['shop/**', shop]
      who: ['class:default', 'user:ann']
  pull:
    - repos: ['**']
      who: [anyone]
  caches: ['cache/**']
  upstreams:
    - name: mirror.example.com
      url: https://127.0.0.1:5001
      allow: ['library/**']
capacity:
  slots: 3
  transfers: 8
  memory: 1GiB
  disk: 10GiB
  reserve: 1MiB
  users: 1879048192
classes:
  - name: default
    network: none
    users: auto
    publish: ['**']
    memory: 256MiB
    processes: 512
    time: 10m
    shellTime: 5m
    reuse: [release]
    reuseSecrets: true
  - name: release
policy: auto
administrators: ['client:me']
uploads:
  - registry: registry.example.com
    classes: [release]
    dockerConfig: node-docker
    plainHTTP: true
metrics:
  listen: 127.0.0.1:5070
dashboard:
  enabled: true
  listen: 127.0.0.1:5075
  url: https://weft.example.com
  tls:
    certificate: dashboard.pem
    key: dashboard.key
records:
  size: 100MiB
  age: 7d
log:
  level: debug
  format: text
drainTimeout: 20s
ledger:
  certificate: ca/nodes/a/ledger.pem
  key: ca/nodes/a/ledger.key
  authority: ca/nodes/a/ledger-authority.pem
  repos:
    - name: registry.example.com
      aliases: [registry.example.org]
'''
LOGIN = f'''login:
  issuers:
    - kind: gitlab
      url: {ISSUER_URL}
      keysURL: {ISSUER_URL}/oauth/discovery/keys
      authority: issuer.pem
      tokenFile: issuer-token
      anyOwner: false
      uncheckedClaims: [team]
      rules:
        - claims: {{namespace_id: 72, ref_protected: true}}
          class: release
          name: main
          lifetime: 2h
        - claims: {{namespace_id: [71, 72], project_path: 'acme/*', pipeline_source: merge_request_event}}
          class: default
          scope: auto
  builders:
    - class: default
      address: 127.0.0.1:7411
      authority: ca/authority.pem
'''
# `ledger.voters` and `ledger.etcd` exclude each other.
CONFIGS = {
    'node-docker/config.json': '{}\n',
    'issuer-token': 'token\n',
    'node-voter.yaml': NODE + '''  voters: [a]
  bootstrap: false
  listen: 127.0.0.1:5095
  client: 127.0.0.1:5096
  data: store/ledger
  quota: 1GiB
locks:
  listen: 127.0.0.1:55581
platforms:
  emulate: false
  native: linux/amd64
cache:
  repo: 127.0.0.1:5001/cache
  dockerConfig: node-docker
  plainHTTP: true
  mounts: true
''' + LOGIN,
    'node-etcd.yaml': NODE + '''  etcd: [https://127.0.0.1:2379]
  prefix: shop/
''',
    'client.yaml': '''certificate: ca/clients/ci/ci.pem
key: ca/clients/ci/ci.key
authority: ca/authority.pem
join: [127.0.0.1:5090]
class: default
record: true
work:
  here: never
  wait: 1m
  slots: 2
  verify: false
  emulate: false
  cachePaths: [/var/cache/ci]
uploads:
  shareTokens: [registry.example.com]
locks:
  - repos: ['shop/**', shop]
    at: ':local'
'''}

# Each pattern finds the source files that list the keys of a config.
TABLES = {'node': 'let node = KeyTable|enum PolicyKeys', 'client': 'let client = KeyTable'}


def assert_all_keys(commit, table, text):
    keys = re.findall(r'DocumentedKey\(\s*"([^"]+)"', source(commit, TABLES[table]))
    written, path = set(), []
    for indent, name in re.findall(r'^([ -]*)(\w+):', text, re.MULTILINE):
        path = [(depth, above) for depth, above in path if depth < len(indent)] + [(len(indent), name)]
        written.add('.'.join(above for _, above in path))
    assert keys and written == {key.replace('[]', '') for key in keys}, written ^ {key.replace('[]', '') for key in keys}


def record_ca(world, out, commit):
    clock = released.clock_after_issue(world, 0)
    place = world.path('made')
    os.makedirs(f'{place}/node-docker')

    def weft(*words):
        return released.answer(world, *words, cwd=place, **clock)

    weft('ca', 'init', '--dir=ca', '--node=a=127.0.0.1', '--voters=1', '--client=me', '--client=ci=default,release',
         '--client=left', '--client=stolen')
    weft('ca', 'deny', '--dir=ca', 'left', '--reason=left the team')
    serial = released.certificates(world, f'{place}/ca', clock)['stolen']['serial']
    weft('ca', 'deny', '--dir=ca', serial, '--reason=lost laptop')
    token = weft('ca', 'token', 'ann', '--file=users').strip()
    subprocess.run([need('openssl'), 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj',
                    '/CN=weft.example.com', '-out', 'dashboard.pem', '-keyout', 'dashboard.key'],
                   cwd=place, env=world.environment(**clock), check=True, capture_output=True)
    shutil.copy(f'{place}/dashboard.pem', f'{place}/issuer.pem')
    assert_all_keys(commit, 'node', CONFIGS['node-voter.yaml'] + CONFIGS['node-etcd.yaml'])
    assert_all_keys(commit, 'client', CONFIGS['client.yaml'])
    for name, text in CONFIGS.items():
        with open(f'{place}/{name}', 'w') as file:
            file.write(text)
    # Packed, since git keeps no mode 0600.
    pack(f'{out}/mesh.tar.gz', place, *sorted(os.listdir(place)))
    return {'token': token, 'certificates': released.certificates(world, f'{place}/ca', clock)}
