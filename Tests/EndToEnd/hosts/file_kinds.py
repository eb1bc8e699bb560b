"""A step gives the same layer as root, on a node, rootless and as root of a user namespace."""
import io
import re
import struct
import tarfile

from images import HandMade, entry, folder, shell_layer, tar
from mesh_world import Mesh
from support.docker_world import NEVER, Builder, commands_run
from support.rootless_user import as_namespace_root, become_user
from tiers import slow
from world import busybox

# Revision 2 of security.capability, with CAP_NET_RAW permitted and effective.
CAPABILITY = struct.pack('<5I', 0x2000001, 1 << 13, 0, 0, 0).decode('latin-1')
XATTR = 'SCHILY.xattr.'
STAT = "stat -c '%a %u:%g %F'"
# A directory's name: what one step makes in it, what the next changes, what a third looks at, and what that must print.
KINDS = {
    'modes': ('touch a b; mkdir c d', 'chmod 4711 a; chmod 2750 b; chmod 1777 c; chmod 0 d', 'stat -c %a a b c d',
              '4711 2750 1777 0'),
    'owners': ('touch a; mkdir b; ln -s a c', 'chown 5:6 a b; chown -h 65534:65534 c', 'stat -c %u:%g a b c',
               '5:6 5:6 65534:65534'),
    'chown-of-setuid': ('touch a; chmod 6755 a', 'chown 5 a', 'stat -c %a a', '755'),
    'moved-setuid': ('echo 1 > a; chmod 4755 a', 'mv a b; cp -p b c; touch b', 'stat -c %a b c', '4755 4755'),
    'written-setuid': ('echo 1 | tee a b c; chmod 6755 a b c', 'echo 2 >> a; : > b; cp c d; echo 3 >> c; chmod u-s c',
                       'stat -c %a a b c d', '6755 6755 2755 6755'),
    'seen-setuid': ('echo 1 > a; chmod 4755 a; echo 2 >> a; stat -c %a a > b; chmod 4755 a', ':', 'cat b', '4755'),
    'setgid-directory': ('chown :7 .; chmod 2775 .', 'mkdir a; touch b', "stat -c '%a %g' a b", '2755 7 644 7'),
    'hard-links': ('echo 1 > a; ln a b', 'echo 2 > c; ln c d', 'stat -c %h a b c d', '2 2 2 2'),
    'symlinks': ('ln -s /nowhere a; ln -s . b', 'ln -sfn other a', 'readlink a; readlink b', 'other .'),
    'fifo': ('mkfifo -m 640 a', 'chown 5:6 a', f'{STAT} a', '640 5:6 fifo'),
    'sparse': ('truncate -s 1M a', 'echo 1 >> a', 'stat -c %s a', '1048578'),
    'removed-file': ('touch a b', 'rm a', 'ls', 'b'),
    'remade-directory': ('mkdir -p a/b; touch a/old a/b/old', 'rm -r a; mkdir a; touch a/new', 'find a', 'a a/new'),
    'replaced-directory': ('mkdir a; touch a/old', 'mkdir b; touch b/new; rm -r a; mv b a', 'find a', 'a a/new'),
    'moved-directory': ('mkdir -p a/b; touch a/b/c', 'mv a d', 'find . -type f', './d/b/c'),
    'file-and-directory': ('mkdir a; touch a/old b', 'rm -r a b; echo 1 > a; mkdir b', 'stat -c %F a b',
                           'regular file directory'),
    'base': (':', 'touch capable noted; rm -r hidden; mkdir hidden', 'find . -type f | sort', './capable ./noted'),
}


def base_image(registry):
    capable, noted = entry('kinds/base/capable'), entry('kinds/base/noted')
    capable[0].pax_headers = {XATTR + 'security.capability': CAPABILITY}
    noted[0].pax_headers = {XATTR + 'user.note': 'text'}
    files = [folder('kinds'), folder('kinds/base'), capable, noted, folder('kinds/base/hidden'), entry('kinds/base/hidden/old')]
    return HandMade([shell_layer(busybox()), tar(files)]).push(registry, 'kinds', '1')


def dockerfile(base):
    def step(commands):
        return 'RUN set -e; ' + '; '.join(f'mkdir -p /kinds/{name}; cd /kinds/{name}; {text}' for name, text in commands) + '\n'
    made, changed = (step((name, row[column]) for name, row in KINDS.items()) for column in (0, 1))
    seen = step((name, f'echo $({row[2]}) > /seen-{name}') for name, row in KINDS.items())
    return f'FROM {base} AS made\n{made}{changed}{seen}FROM made\nCOPY --from=made /kinds /copied\n'


def built_layers(builder, directory, tag):
    """For each layer above the base's two: path → all that its entry says, but for the time."""
    builder.build(directory, '--network=none', '--push', '-t', builder.name(tag))
    layers = []
    for layer in builder.registry.manifest('app', tag)[0]['layers'][2:]:
        with tarfile.open(fileobj=io.BytesIO(builder.registry.blob('app', layer['digest']))) as archive:
            layers.append({
                item.name: (item.type, oct(item.mode), item.uid, item.gid, item.linkname,
                            {key: value for key, value in item.pax_headers.items() if key.startswith(XATTR)},
                            archive.extractfile(item).read() if item.isreg() else None)
                for item in archive})
    return layers


def test_each_kind_of_file_gives_the_same_layer_wherever_its_step_runs(world):
    mesh = Mesh(world, 'a')
    builder = Builder(world, mesh.registry(), ['--insecure-registry'])
    directory = builder.directory(dockerfile(base_image(builder.registry)))
    of_root = built_layers(builder, directory, 'root')
    assert {name: of_root[2][f'seen-{name}'][-1].decode().strip() for name in KINDS} == {
        name: row[3] for name, row in KINDS.items()}
    assert of_root[3]['copied/base/capable'][5] and of_root[3]['copied/base/noted'][5], of_root[3]

    def compare(place, *flags):
        job = builder.with_empty_store()
        job.flags = [*builder.flags, *flags]
        for number, (layer, right) in enumerate(zip(built_layers(job, directory, place), of_root, strict=True)):
            wrong = {path: (layer.get(path), right.get(path)) for path in layer | right if layer.get(path) != right.get(path)}
            assert not wrong, f'{place}, layer {number}: {wrong}'

    compare('node', *mesh.flags(work=NEVER), '--require-mesh')
    assert len(commands_run(mesh)) == 3, commands_run(mesh)
    outer = world.prefix
    world.prefix = [*outer, *as_namespace_root(world)]
    compare('namespace')
    world.prefix = outer
    become_user(world).own(directory.folder)
    compare('rootless')


# What a step does beside /a, which has the mode 4755; the modes that it leaves for /b; whether it must be traced for that.
SETUID_STEPS = [
    ('cp a b', '4755', True),
    ('mv a b; echo 2 >> b', '4755', True),
    ('mv a b; truncate -s 1 b', '4755', True),
    ('mv a b; cp -p b time; echo 2 1<> b; touch -r time b', '4755', True),
    ('mv a b; ln -s ../b bin/link; cd bin; echo 2 > link', '4755', True),
    ('touch b; exec 3> b; cd bin; chmod 2755 ../b; echo 2 >&3', '2755', True),
    ('mv a b; for n in 1 2 3 4; do (for m in $(seq 50); do echo $m; done >> b) & done; wait', '4755', True),
    ('cp a b; find . -xdev -type f -perm /6000 -exec chmod u-s {} +', '755', True),
    ('cp a b; chown 5 b', '755', True),
    ('mv a b; chmod 4777 b; echo u:x:5:5::/:/bin/sh >> etc/passwd; su u -c "echo 2 >> /b"', '777', True),
    ('sleep 60 & kill -STOP $!; kill -CONT $!; kill $!; wait; cp a b', '4755', True),
    ('cp a b; test -u b', '4755', True),
    ('echo 1 > b; chmod 4755 b', '4755', False),
    ('mv a b; chmod u-s b', '755', False),
    ('cp -p a b', '4755', False),
    ('mv a b; tar cf t b; rm b; tar xf t', '4755', False),
    ('cat a > b; rm a; mkdir d; chmod 2775 d', '644', False),
]


def check_setuid_steps(world, rows, **env):
    builder = Builder(world)
    world.prefix = [*world.prefix, *as_namespace_root(world)]
    steps = 'FROM BASE AS start\nRUN mkdir -p /etc; echo 1 > /a; chmod 4755 /a\n'
    for number, (command, _, _) in enumerate(rows):
        steps += f'FROM start AS row{number}\nRUN set -e; {command}; stat -c %a /b > /seen\n'
    steps += 'FROM scratch\n' + ''.join(f'COPY --from=row{number} /b /seen /{number}/\n' for number in range(len(rows)))
    run, image = builder.attempt(builder.directory(steps), '--network=none', env=env)
    assert image, run
    traced = {int(number) for number in re.findall(r'row(\d+).*runs again, traced', run.errors)}
    for number, (command, mode, is_traced) in enumerate(rows):
        found = image[f'/{number}/b'].mode[2:], image[f'/{number}/seen'].data.decode().strip(), number in traced
        assert found == (mode, mode, is_traced), f'{command}: {found}: {run}'


def test_a_step_is_traced_only_if_a_write_may_clear_a_setuid_bit(world):
    check_setuid_steps(world, SETUID_STEPS)


@slow
def test_runc_is_traced_too(world):
    check_setuid_steps(world, [SETUID_STEPS[0], SETUID_STEPS[-1]], WEFT_OCI_RUNTIME='runc')


def test_root_of_a_user_namespace_shares_no_store_with_the_hosts_root(world):
    of_host = Builder(world)
    of_namespace, directory = of_host.with_empty_store(), of_host.directory('RUN chown 70000 /bin\n')
    of_host.build(directory, '--network=none')
    outer, world.prefix = world.prefix, [*world.prefix, *as_namespace_root(world)]
    of_host.fails(directory, says=['root of a user namespace', 'remove the store'])
    of_namespace.fails(directory, '--network=none', says=['the user namespace that weft was started in has only'])
    world.prefix = outer
    of_namespace.fails(directory, says=['in its user namespace'])
