"""Meshes made with `weft mesh init` and `weft mesh join`: tokens, the growth of the ledger, and CI identities."""
import base64
import configparser
import json
import os
import re
import shlex
import shutil
import signal
import socket
import ssl
import subprocess
from functools import partial
from pathlib import Path

from mesh_world import VERSION_FIELD, built_by, within
from services import wait_until
from support.joined_hosts import CLASSES, GROWTH_SECONDS_MAX, Hosts, as_nobody, shop
from support.programs import REPOSITORY
from tiers import long, slow
from world import finish

UNIT = Path(REPOSITORY, 'cluster-config/weft-node.service')


def post_anonymously(address, path, body):
    """The first data of the response, over the HTTP/2 of joining hosts."""
    def frame(kind, flags, stream, payload):
        return len(payload).to_bytes(3, 'big') + bytes([kind, flags]) + stream.to_bytes(4, 'big') + payload

    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_alpn_protocols(['weft-join/1'])
    # HPACK: POST and https from the static table, then literals for :path, :authority and the version.
    head = bytes([0x83, 0x87, 4, len(path)]) + path.encode() + b'\x01\x04weft'
    head += b'\0' + b''.join(bytes([len(part)]) + part for part in VERSION_FIELD)
    with context.wrap_socket(socket.create_connection((address, 5090), timeout=30)) as link, link.makefile('rb') as reader:
        link.sendall(b'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n' + frame(4, 0, 0, b'') + frame(1, 4, 1, head) + frame(0, 1, 1, body))
        while header := reader.read(9):
            payload = reader.read(int.from_bytes(header[:3], 'big'))
            if header[3] == 0:
                return payload.decode()
    return ''


@slow
def test_four_commands_make_three_voters_and_a_client(world):
    hosts = Hosts(world)
    nobody, home = as_nobody(world)
    voter, client = hosts.init(extra=CLASSES)
    hosts.join('b', voter)
    hosts.join('c', voter)
    hosts.ok('me', *client, **nobody)

    members = json.loads(hosts.ok('me', 'mesh', 'members', '--json', **nobody).output)
    assert {row['name']: row['address'] for row in members} == {name: f'{hosts.addresses[name]}:5090' for name in 'abc'}
    hosts.wait_for_voters('abc')

    keys = {str(path.relative_to(hosts.directory(''))): path for path in hosts.directory('').rglob('*.key')}
    assert set(keys) == {'a/ca/authority.key', 'a/ca/ledger-authority.key',
                         *(f'{name}/{file}.key' for name in 'abc' for file in (name, 'ledger'))}
    assert {path.stat().st_mode & 0o777 for path in [*keys.values(), *home.glob('.weft/*.key')]} == {0o600}
    assert "'try/**'" in (hosts.directory('c') / 'node.yaml').read_text(), 'a voter without the classes enforces none'

    # The ledger outlives the node that began it.
    hosts.end('a', signal.SIGKILL)
    wait_until(lambda: 'leader' in hosts.voters(via='b').values(), 'a new leader', GROWTH_SECONDS_MAX)
    repo = f'{hosts.network.registry().host}/shop'
    world.build(shop(world), f'--mesh={home}/.weft/mesh.yaml', f'--repo={repo}', '--insecure-registry')
    assert repo in hosts.ask('ledger', 'show', via='b').output


def test_the_right_of_a_server_is_shown_and_kept_for_its_name(world):
    hosts = Hosts(world)
    hosts.init(extra=CLASSES)

    def listed(*flags):
        return hosts.ok('a', 'mesh', 'token', 'list', '--dir', hosts.directory('a'), *flags).output

    def joined(name, *flags):
        command, directory = hosts.token('client', '--name', name, *flags), world.path(f'client-{world.random.random()}')
        [row] = [row for row in json.loads(listed('--json')) if row.get('name') == name]
        [line] = [line for line in listed().splitlines() if line.startswith(row['id'])]
        hosts.ok('me', *command, '--dir', directory)
        show = ['ca', 'show', f'{directory}/{name}.pem']
        assert json.loads(hosts.ok('me', *show, '--json').output)['server'] == row['server'], row
        assert ('\nserver ' in hosts.ok('me', *show).output) == row['server'], row
        return row['server'], *line.split()[1:3]

    assert joined('builder', '--server', '--class=default', '--class=trial') == (True, 'server', 'default,trial')
    assert joined('builder') == (True, 'server', 'default,trial')
    assert joined('laptop') == (False, 'client', 'default')


def test_bad_tokens_are_refused_logged_and_counted(world):
    hosts = Hosts(world)
    voter, client = hosts.init()
    *command, good = client
    secrets = [good[-32:], voter[-1][-32:]]

    def refuse(token, says, *flags):
        run = hosts.run('me', *command, token, '--dir', world.path('refused'), *flags)
        assert run.code == 1 and says in run.errors, run
        assert not list(Path(world.path('refused')).glob('*')), 'a refused host has files'
        secrets.append(token[-32:])

    def changed(at):
        return good[:at] + ('1' if good[at] == '0' else '0') + good[at + 1:]

    refuse(good[:-1], 'malformed')
    refuse(changed(len(good) - 1), 'unknown')
    refuse(good.replace('client', 'voter'), 'unknown', *hosts.flags('x')[4:])
    refuse(changed(len('weft-client-')), 'of another mesh')
    refuse(hosts.token('client', '--ttl', '1m', **hosts.network.clock(-120))[-1], 'expired')
    revoked = json.loads(hosts.ok('a', 'mesh', 'token', 'create', 'client', '--json', '--dir', hosts.directory('a')).output)
    hosts.ok('a', 'mesh', 'token', 'revoke', revoked['id'], '--dir', hosts.directory('a'))
    refuse(revoked['token'], 'revoked')
    refuse(good, 'is in use', '--name', 'admin')

    # None of that has used the token, and of those who try at once, one gets it.
    racing = [hosts.start('me', *client, '--dir', world.path(f'client-{number}')) for number in range(3)]
    runs = sorted(map(finish, racing), key=lambda run: run.code)
    assert [run.code for run in runs] == [0, 1, 1] and all('used up' in run.errors for run in runs[1:]), runs

    expected = {'unknown_token': 3, 'foreign_token': 1, 'expired_token': 1, 'used_token': 2, 'name': 1}
    counted = hosts.refused()
    assert {reason: counted.get(reason) for reason in expected} == expected
    log = hosts.log('a')
    for reason, count in expected.items():
        assert len(re.findall(rf'a peer was refused.*kind={reason} .*{hosts.addresses["me"]}', log)) == count, log
    stored = (hosts.directory('a') / 'ca/enrollment.json').read_text()
    assert not [secret for secret in secrets if secret in log + stored]
    listed = json.loads(hosts.ok('a', 'mesh', 'token', 'list', '--json', '--dir', hosts.directory('a')).output)
    assert [(row['role'], row['usesLeft']) for row in listed] == [('voter', 2)]

    # The port that takes tokens still wants a certificate for everything else.
    run = hosts.run('me', '-sS', '--http2', '--cacert', hosts.directory('a') / 'authority.pem',
                    f'https://{command[-1]}/weft/denied', program='curl')
    assert run.code != 0, run
    wait_until(lambda: hosts.refused().get('no_certificate') == 1, 'the handshake is refused')

    for path, body, says in (('/weft/denied', b'', 'a client certificate is required'), ('/weft/join/enroll', b'{', 'malformed')):
        assert says in within(hosts.network.space('me'), partial(post_anonymously, hosts.addresses['a'], path, body))

    # A host that can't be a node learns that before its token is used.
    for words, says in ((voter, 'belongs to a mesh'), (['mesh', 'init'], 'belongs to a mesh')):
        run = hosts.run('a', *words, *hosts.flags('a'))
        assert run.code == 1 and says in run.errors, run
    run = hosts.run('a', *voter, *hosts.flags('second'))
    assert run.code == 1 and 'cannot listen on' in run.errors, run
    run = hosts.run('b', *voter, *hosts.flags('b', 'locks:\n  listen: 192.0.2.1:55581\n'))
    assert run.code == 1 and '`locks.listen`' in run.errors, run
    hosts.join('b', voter)
    run = hosts.run('me', 'mesh', 'join', hosts.addresses['b'], voter[-1], *hosts.flags('x'))
    assert run.code == 1 and 'does not accept join tokens' in run.errors, run
    hosts.join('c', voter)


def test_a_failed_init_can_be_repeated(world):
    hosts = Hosts(world)
    flags = hosts.flags('a')
    for text, says in (('\ufeff---\r\nzone: x\r\nstore: /x\r\nlog: {level: loud}\r\n', 'a-extra.yaml:4:14: '),
                       ('zone: x\npeers: {}\n', 'a-extra.yaml:2: '), ('{"zone": "x"}\n', 'a-extra.yaml:1: ')):
        flags[-1].write_text(text)
        run = hosts.run('a', 'mesh', 'init', *flags)
        assert run.code == 1 and says in run.errors, run
    assert not hosts.directory('a').exists()

    # A store with a file in place of a directory passes the checks.
    store = Path(world.path('nodes', 'a'))
    store.mkdir()
    (store / 'run').touch()
    run = hosts.run('a', 'mesh', 'init', *hosts.flags('a'))
    assert run.code == 1 and 'the node exited' in run.errors and str(store) in run.errors, run
    assert os.listdir(hosts.directory('a')) == ['node.log']
    (store / 'run').unlink()
    hosts.init()


def test_a_ci_job_needs_one_variable(world):
    hosts = Hosts(world)
    _, client = hosts.init(extra=CLASSES)
    run = hosts.run('a', 'mesh', 'token', 'create', 'client', '--class', 'other', '--dir', hosts.directory('a'))
    assert run.code == 1 and 'default, trial' in run.errors, run
    command = hosts.token('client', '--name', 'ci', '--class', 'trial', '--days', '90')
    identity = hosts.ok('me', *command, '--print-identity').output.strip()
    assert re.fullmatch(r'[\w.+/=-]+', identity), 'CI systems mask only one line of these characters'

    job = {'WEFT_MESH': '', 'WEFT_MESH_IDENTITY': identity}
    project, registry = shop(world), hosts.network.registry()
    run = world.build(project, f'--repo={registry.host}/try/shop', '--insecure-registry', env=job)
    assert built_by(run).get('a'), run
    world.fails(project, 'build', f'--repo={registry.host}/shop', '--insecure-registry', env=job, says='`trial` may not publish')
    key = json.loads(base64.b64decode(identity.partition('.')[2]))['key'].splitlines()[1]
    search = subprocess.run(['grep', '-rqsF', '-D', 'skip', '-e', key, '-e', identity, world.folder])
    assert search.returncode != 0, 'the key is on disk'

    # A config without a certificate adds its keys to the identity.
    config = Path(world.path('job.yaml'))
    config.write_text('class: default\n')
    run = hosts.run('me', 'mesh', 'status', '--mesh', config, **job)
    assert run.code == 1 and 'are: trial' in run.errors, run
    for variables, says in (({'WEFT_MESH_IDENTITY': identity[:-40]}, 'truncated'),
                            ({'WEFT_MESH_IDENTITY': client[-1]}, 'not a mesh identity'),
                            (hosts.network.clock(91 * 86400), 'has expired')):
        run = hosts.run('me', 'mesh', 'status', **{**job, **variables})
        assert run.code == 1 and says in run.errors and 'WEFT_MESH_IDENTITY' in run.errors, run
        assert identity[100:140] not in run.all and client[-1] not in run.all, run

    hosts.ok('a', 'ca', 'deny', 'ci', '--dir', hosts.directory('a') / 'ca')
    wait_until(lambda: 'revoked' in hosts.run('me', 'mesh', 'status', **job).errors, 'the identity is revoked')


@long
def test_a_client_that_joined_is_renewed(world):
    hosts = Hosts(world)
    _, client = hosts.init()
    hosts.ok('me', *client, '--name', 'ann', '--dir', world.path('ann'))
    certificate = Path(world.path('ann/ann.pem'))
    before = certificate.read_text()

    def renewed():
        hosts.ok('me', 'mesh', 'status', '--mesh', world.path('ann/mesh.yaml'), **hosts.network.clock(21 * 86400))
        return certificate.read_text() != before
    wait_until(renewed, 'a new certificate')
    recorded = hosts.directory('a') / 'ca/clients/ann/ann.pem'
    assert recorded.read_text() == certificate.read_text()


@long
def test_a_first_node_that_lost_its_ledger_begins_no_other(world):
    hosts = Hosts(world)
    hosts.init()
    backup = world.path('ledger.copy')
    assert hosts.ask('ledger', 'save', backup).code == 0
    hosts.end('a')
    shutil.rmtree(world.path('nodes', 'a'))
    hosts.restart('a')
    wait_until(lambda: hosts.voters() == {'a': 'lost'}, 'the voter reports its loss')
    assert not os.path.exists(world.path('nodes/a/ledger/etcd'))
    run = hosts.ask('ledger', 'restore', backup)
    assert run.code == 0, run
    hosts.wait_for_voters('a')


SYSTEMCTL = '''#!/bin/sh
echo "$*" >>"$CALLS"
case $1 in
is-active) test -e /run/started ;;
enable)
    cd /etc/systemd/system
    command=$(cat weft-node.service weft-node.service.d/*.conf | sed -n 's/^ExecStart=//p' | tail -n 1)
    touch /run/started
    setsid sh -c "echo \\$\\$ >$NODE/node.pid; exec $command" >"$NODE/node.log" 2>&1 &
    ;;
esac
'''


def directives(path):
    parser = configparser.ConfigParser(interpolation=None, strict=False)
    parser.read(path)
    return {(section, key): value for section in parser for key, value in parser[section].items()}


def test_under_systemd_a_node_is_a_unit(world):
    """systemctl is a stand-in, and /etc and /run are the command's own."""
    hosts = Hosts(world)
    tools = Path(world.path('tools'))
    tools.mkdir()
    (tools / 'systemctl').write_text(SYSTEMCTL)
    (tools / 'systemctl').chmod(0o755)

    def with_systemd(host, *words, packaged):
        place = hosts.directory(host)
        for name in ('etc', 'work', 'units'):
            (place / name).mkdir(parents=True)
        if packaged:
            shutil.copy(UNIT, place / 'units')
        script = f'''set -e
            mount -t overlay overlay -o lowerdir=/etc,upperdir={place}/etc,workdir={place}/work /etc
            mount -t tmpfs tmpfs /run
            mkdir -p /run/systemd/system /etc/systemd/system
            rm -rf /etc/weft /etc/systemd/system/weft-node.service*
            for units in /lib/systemd/system /usr/lib/systemd/system /usr/local/lib/systemd/system; do
                if [ -d $units ]; then mount --bind {place}/units $units; fi
            done
            [ -d /lib/systemd/system ] || cp -r {place}/units/. /etc/systemd/system
            exec "$@"'''
        flags = hosts.flags(host)
        run = hosts.ok(host, *words, *flags[4:6], *flags[8:], prefix=['unshare', '--mount', 'sh', '-c', script, 'sh'],
                       PATH=f'{tools}:{os.environ["PATH"]}', CALLS=str(place / 'calls'), NODE=str(place))
        assert 'systemctl disable --now weft-node' in run.output, run
        calls = [line for line in (place / 'calls').read_text().splitlines() if not line.startswith('is-active')]
        assert calls == ['daemon-reload', 'enable --now weft-node.service']
        return run, place / 'etc/systemd/system'

    expected = [os.path.realpath(world.program), 'node', '--config', '/etc/weft/node.yaml']
    start = ('Service', 'execstart')
    first, units = with_systemd('a', 'mesh', 'init', packaged=False)
    written = directives(units / 'weft-node.service')
    assert shlex.split(written[start]) == expected
    assert written == {key: value.replace('/usr/local/bin/weft', expected[0]) for key, value in directives(UNIT).items()}

    second, units = with_systemd('b', *re.search(r'weft (mesh join .*)', first.output)[1].split(), packaged=True)
    assert shlex.split(directives(units / 'weft-node.service.d/weft-mesh.conf')[start]) == expected
    # Both hosts have the same name.
    name = re.search(r'Node (\S+) is running', first.output)[1]
    assert re.search(r'Joined as node (\S+)', second.output)[1] == name[:57] + '-2', second


@long
def test_the_ledger_grows_to_five_from_voters_only_and_never_shrinks(world):
    hosts = Hosts(world)
    hosts.init()
    hosts.join('spot', hosts.token('node'))
    voter = hosts.token('voter', '--uses', '5')
    for name in 'bcd':
        hosts.join(name, voter)
    hosts.wait_for_voters('abc')
    hosts.end('a')
    hosts.restart('a')
    hosts.wait_for_voters('abc')
    for name in 'ef':
        hosts.join(name, voter)
    hosts.wait_for_voters('abcde')
    assert not (hosts.directory('spot') / 'ledger.pem').exists()

    hosts.end('e', signal.SIGKILL)
    wait_until(lambda: '"dead"' in hosts.ask('members', '--json').output, 'e is declared dead', GROWTH_SECONDS_MAX)
    assert set(hosts.voters()) == set('abcde')
    hosts.ok('me', *hosts.token('client', '--name', 'admin'), '--dir', hosts.directory('me'))
    run = hosts.ask('voter', 'replace', 'e', 'f', via='me')
    assert run.code == 0, run
    hosts.wait_for_voters('abcdf')
    assert re.findall(r'adding a voter to the ledger.*voter=(\w+)', hosts.log('a')) == list('bcde')
