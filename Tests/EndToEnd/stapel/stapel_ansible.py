"""Ansible stages of Stapel images, on bases without Python."""
import functools
import hashlib
import http.server
import io
import json
import os
import ssl
import subprocess
import threading
import zipfile

from images import HandMade, entry, files, folder, link, tar
from mesh_world import Mesh, built_by
from support.debian_package import bootstrap
from support.doctor_runs import cover, doctor
from support.programs import output
from support.stapel_world import PACKAGES, need_ansible, push_busybox
from tiers import host_network, long, slow
from workers import leave_host_network
from world import need, werf

# What any step leaves in a base that lacks them.
MOUNT_POINTS = {'dev', 'proc', 'sys'}


def hide(package):
    """From this test's mount namespace."""
    if os.path.isdir(f'{PACKAGES}/{package}'):
        subprocess.run(['mount', '-t', 'tmpfs', 'tmpfs', f'{PACKAGES}/{package}'], check=True)


def config(base, stages):
    """`stages` is YAML, so that its scalars are typed as a user's are. `<<x>>` is Jinja, which Go's templates must not see."""
    text = stages.replace('<<', '{{`{{`}}').replace('>>', '}}')
    return {'werf.yaml': werf(f'image: app\nfrom: {base}\nansible:{text}')}


def added(registry, run):
    base = files(registry, 'base', '1')
    built = files(registry, 'shop', run.report['Images']['app']['DockerTag'])
    return {path: value for path, value in built.items() if base.get(path) != value and path not in MOUNT_POINTS}


def sha(text):
    return hashlib.sha256(text.encode()).hexdigest()


class FileServer:
    def __init__(self, world, directory, context=None):
        handler = type('Quiet', (http.server.SimpleHTTPRequestHandler,), {'log_message': lambda *_: None})
        self.server = http.server.ThreadingHTTPServer(('127.0.0.1', 0), functools.partial(handler, directory=directory))
        if context:
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.url = f'http{"s" if context else ""}://localhost:{self.server.server_port}'
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        world.services.append(self)

    def stop(self):
        self.server.shutdown()
        self.server.server_close()


def test_tasks_change_the_image_and_leave_nothing_else(world):
    need_ansible()
    registry = world.registry()
    # Each would break the host's Python or Ansible, and belongs to the image's programs.
    own = ['PYTHONHOME=/opt/python', 'LD_LIBRARY_PATH=/lib', 'LD_PRELOAD=/lib/libc.so.6', 'ANSIBLE_STDOUT_CALLBACK=own']
    base = push_busybox(
        registry, folder('lib'), entry('lib/libc.so.6', b'no library'), Env=['PATH=/bin', *own], User='7', WorkingDir='/tmp')
    ours = world.project(config(base, '''
  install:
  - name: Write files
    copy: {content: "привет <<item.name>>\\n", dest: "/<<item.name>>", mode: "<<item.mode>>"}
    with_items: [{name: text, mode: "0750"}]
    register: written
  - replace: {path: /text, regexp: text, replace: мир, owner: "300"}
    when: written | changed
  - file: {path: /octal, state: touch, mode: 0640}
  - block:
    - fail: {msg: expected}
    rescue:
    - shell: echo "in $PWD as $(id -u)"; env; ls /.werf/ansible/packages; touch /.werf/ansible/packages/ansible/x || true
      args: {warn: no}
      environment: {OWN: task}
    always:
    - shell: echo confidential
      no_log: yes
'''))
    run = world.build(ours, f'--repo={registry.host}/shop')
    assert {path: value[1:] for path, value in added(registry, run).items()} == {
        'text': (0o750, 300, 0, sha('привет мир\n')), 'octal': (0o640, 0, 0, sha(''))}, run
    for text in ('task: Write files', 'failed: expected', 'in / as 0', 'Read-only file system'):
        assert text in run.all, (text, run)
    for text in ('confidential', 'aptsources', 'WARNING', 'ld.so'):
        assert text not in run.all, (text, run)
    variables = {word for word in run.all.split() if word.partition('=')[0].isupper() and '=' in word}
    expected = {*own, 'PATH=/bin', 'OWN=task'}
    others = {word.partition('=')[0] for word in variables - expected if not word.startswith('WERF_COMMIT_')}
    assert expected <= variables and others <= {'HOME', 'LANG', 'LC_ALL', 'PWD', 'SHLVL'}, variables
    assert 'ANSIBLE_CONFIG' not in json.dumps(registry.config('shop', run.report['Images']['app']['DockerTag']))


@long
def test_downloads_archives_and_users_need_no_programs_in_the_image(world):
    need_ansible()
    need('unzip', 'useradd')
    os.makedirs(world.path('served'))
    packed = tar([folder('tarred'), entry('tarred/file', b'from tar')])
    with open(world.path('served/a.tar.gz'), 'wb') as file:
        file.write(gzipped := HandMade([packed]).blobs[0])
    memory = io.BytesIO()
    with zipfile.ZipFile(memory, 'w') as archive:
        archive.writestr('zipped', 'from zip')
    with open(world.path('served/a.zip'), 'wb') as file:
        file.write(memory.getvalue())
    # The host trusts the server; the image has no certificates.
    key, certificate = world.path('key.pem'), world.path('certificate.pem')
    output(need('openssl'), 'req', '-x509', '-newkey', 'ed25519', '-nodes', '-keyout', key, '-out', certificate,
           '-subj', '/CN=localhost', '-addext', 'subjectAltName=DNS:localhost')
    cover(world, '/etc/ssl/certs/ca-certificates.crt', open(certificate).read())
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    url = FileServer(world, world.path('served'), context).url
    registry = world.registry()
    ours = world.project(config(push_busybox(registry), f'''
  install:
  - get_url: {{url: "{url}/a.tar.gz", dest: /tmp/a.tar.gz, sha256sum: "{hashlib.sha256(gzipped).hexdigest()}"}}
  - unarchive: {{src: /tmp/a.tar.gz, dest: /tmp}}
  - unarchive: {{src: "{url}/a.zip", dest: /tmp, remote_src: yes}}
  - group: {{name: crew, gid: 1050}}
  - user: {{name: pilot, uid: "1040", group: crew}}
  setup:
  - copy: {{content: mine, dest: ~/copied}}
    become_user: pilot
  - raw: echo "$HOME $USER $(id -un) $(id -G)" > /tmp/who
    sudo_user: pilot
  - tempfile: {{prefix: kept.}}
'''))
    found = added(registry, world.build(ours, f'--repo={registry.host}/shop', '--backend-network=host'))
    assert found['tmp/tarred/file'][4] == sha('from tar') and found['tmp/zipped'][4] == sha('from zip'), found
    assert found['home/pilot/copied'][2:] == (1040, 1050, sha('mine')), found
    assert found['tmp/who'][2:] == (1040, 1050, sha('/home/pilot pilot pilot 1050\n')), found
    assert len([path for path in found if path.startswith('tmp/kept.')]) == 1, found
    assert not [path for path in found if 'ansible' in path or 'werf' in path or path.startswith('root/')], found


@slow
def test_forms_of_ansible_2_7_run(world):
    need_ansible()
    registry = world.registry()
    ours = world.project(config(push_busybox(registry, link('bin/crontab', 'busybox')), f'''
  install:
  - shell: "\\n\\n  echo one > /text\\n"
  - lineinfile: " path=/text line=two follow=yes force=yes"
  - raw: "\\necho << ports.iteritems() | first | join >> >/ports"
    vars:
      ports: {{web: 80}}
    when: ports.has_key('web') and [1] | issubset([1, 2])
  - get_url: {{url: "http://{registry.host}/v2/", dest: /answer, headers: "Accept:application/json,X-Other:1"}}
  - uri: {{url: "http://{registry.host}/v2/", HEADER_Accept: application/json, status-code: 200}}
  - cron: {{cron_file: /jobs, user: root, job: date}}
network: host
'''))
    found = added(registry, world.build(ours, f'--repo={registry.host}/shop'))
    assert {path: value[-1] for path, value in found.items()} == {
        'text': sha('one\ntwo\n'), 'ports': sha('web80\n'), 'answer': sha('{}'),
        'jobs': sha('#Ansible: date\n* * * * * root date\n')}, found


def test_a_failed_task_is_named_and_ends_the_stage(world):
    need_ansible()
    registry = world.registry()
    ours = world.project(config(push_busybox(registry), '''
  install:
  - {name: Not fatal, fail: {msg: first}, ignore_errors: yes}
  - {name: Compile assets, shell: echo no $((6 * 7)) here >&2; exit 3}
  - debug: {msg: afterwards}
'''))
    run = world.fails(ours, 'build', says='no 42 here')
    assert run.errors.splitlines()[-1].endswith('the task "Compile assets" failed: non-zero return code (exit code 3)'), run
    assert 'afterwards' not in run.all, run


@slow
def test_what_is_missing_is_named(world):
    need_ansible()
    registry = world.registry()
    base = push_busybox(registry, link('bin/apt-get', 'busybox'))

    def fails(base, task, *says):
        name = f'project-{world.random.randrange(1 << 40)}'
        world.fails(world.project(config(base, f'\n  install:\n  - {task}'), folder=name), 'build', says=says)

    empty = HandMade([tar([folder('etc')])]).push(registry, 'empty', '1')
    fails(empty, 'debug: {msg: x}', 'Ansible needs /bin/sh in the image')
    fails(base, '{raw: id, become_user: pilot}', 'the image has no user "pilot"')
    fails(base, '{raw: id, wehn: true}', 'invalid task', 'wehn')
    hide('ansible_collections')
    fails(base, '{name: Add curl, apk: {name: curl}}', '"Add curl" is not in ansible-core: install the package ansible on')
    hide('apt')
    fails(base, 'apt: {name: curl}', 'needs the package python3-apt')
    assert 'without ansible and python3-apt' in doctor(world)['ansible']['detail']
    hide('ansible')
    fails(base, 'debug: {msg: x}', 'ansible-core')


@slow
def test_only_a_node_with_ansible_runs_tasks(world):
    need_ansible()
    mesh = Mesh(world, 'ab', start=False)
    # A node takes a mount namespace of its own when it starts; later mounts reach it unless they are private.
    subprocess.run(['mount', '--bind', PACKAGES, PACKAGES], check=True)
    subprocess.run(['mount', '--make-private', PACKAGES], check=True)
    mesh['b'].start()
    hide('ansible')
    mesh.start()
    registry = mesh.registry()
    base = push_busybox(registry, entry('etc/passwd', b'root:x:0:0::/root:/bin/sh\npilot:x:1040:1050::/tmp:/bin/sh\n'))
    tasks = '''
  install:
  - copy: {content: mine, dest: /tmp/%s}
    become_user: pilot
  - shell: cat /proc/self/uid_map
'''
    ours = world.project(config(base, tasks % 'first'))
    flags = [f'--repo={registry.host}/shop', '--insecure-registry']
    run = mesh.build(ours, *flags)
    assert 'b' in built_by(run) and 'task: copy /tmp/first' in run.all, run
    assert '4294967295' not in run.all, f'the step has no user namespace: {run}'
    assert {path: value[2:] for path, value in added(registry, run).items()} == {'tmp/first': (1040, 1050, sha('mine'))}

    mesh['b'].stop()
    mesh.wait_for_members({'a': 'alive', 'b': 'gone'})
    ours.write(config(base, tasks % 'second'))
    ours.commit()
    world.fails(ours, 'build', *mesh.flags(), *flags, says='ansible-core')


@long
def test_modules_of_collections_have_their_short_names(world):
    need_ansible('ansible_collections/community/general')
    registry = world.registry()
    # Stands in for Alpine's.
    apk = entry('bin/apk', b'#!/bin/sh\n[ "$1" = add ] || exit 1\necho "$*" > /installed\n', 0o755)
    ours = world.project(config(push_busybox(registry, apk, folder('etc/apk'), entry('etc/apk/world')), '''
  install:
  - ini_file: {path: /app.ini, section: server, option: port, value: 80}
  - apk: {name: curl}
  - openssl_privatekey: {path: /key.pem, size: 2048}
  - openssl_certificate: {path: /certificate.pem, privatekey_path: /key.pem, provider: selfsigned}
'''))
    found = added(registry, world.build(ours, f'--repo={registry.host}/shop'))
    assert set(found) == {'app.ini', 'installed', 'key.pem', 'certificate.pem'}, found
    assert found['app.ini'][4] == sha('\n[server]\nport = 80\n') and found['installed'][4] == sha('add curl\n'), found


def apt_repository(world):
    """A directory with the signed package `greeting`, and `key.asc`."""
    directory, package, home = world.path('apt'), world.path('greeting'), world.path('gnupg')
    for path in (directory, package + '/DEBIAN', package + '/usr/share', home):
        os.makedirs(path)
    os.chmod(home, 0o700)

    def write(path, text):
        with open(path, 'w') as file:
            file.write(text)

    write(package + '/DEBIAN/control', 'Package: greeting\nVersion: 1\nArchitecture: all\nMaintainer: Test\nDescription: test\n')
    write(package + '/usr/share/greeting', 'hello')
    output('dpkg-deb', '--build', package, directory + '/greeting.deb')
    index = output(need('dpkg-scanpackages'), '.', cwd=directory)
    write(directory + '/Packages', index)
    write(directory + '/Release', f'Date: Mon, 01 Jan 2024 00:00:00 UTC\nSHA256:\n {sha(index)} {len(index)} Packages\n')
    gpg = [need('gpg', 'gpg-agent')[0], '--homedir', home, '--batch']
    try:
        output(*gpg, '--passphrase=', '--quick-generate-key', 'test@localhost', 'ed25519', 'sign', 'never')
        output(*gpg, '--clearsign', '--output', directory + '/InRelease', directory + '/Release')
        write(directory + '/key.asc', output(*gpg, '--armor', '--export'))
    finally:
        output('gpgconf', '--homedir', home, '--kill', 'gpg-agent')
    return directory


@long
@host_network
def test_apt_modules_install_no_python(world):
    need_ansible('apt')
    debian = bootstrap(
        world.path('debian.tar'), '--variant=apt',
        '--customize-hook=rm -f "$1"/etc/apt/sources.list "$1"/etc/apt/sources.list.d/* "$1"/etc/apt/apt.conf.d/99mmdebstrap')
    leave_host_network()
    url = FileServer(world, apt_repository(world)).url
    registry = world.registry()
    with open(debian, 'rb') as file:
        base = HandMade([file.read()], {'Env': ['PATH=/usr/sbin:/usr/bin']}).push(registry, 'base', '1')
    source = f'  - apt_repository: {{repo: "deb {url} ./", update_cache_retries: 1}}\n'
    flags = [f'--repo={registry.host}/shop', '--backend-network=host']
    ours = world.project(config(base, '\n  install:\n' + source))
    world.fails(ours, 'build', *flags, says='NO_PUBKEY')

    ours.write(config(base, f'''
  install:
  - apt_key: {{url: "{url}/key.asc"}}
{source}  - apt: name=greeting state=installed update_cache=yes
'''))
    ours.commit()
    run = world.build(ours, *flags)
    assert 'Setting up greeting (1)' in run.all, run
    found = added(registry, run)
    assert found['usr/share/greeting'][4] == sha('hello'), found
    assert [path for path in found if not path.startswith(('etc/apt/', 'var/'))] == ['usr/share/greeting'], found
