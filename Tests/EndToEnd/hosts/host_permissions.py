"""The ACLs, set-group-ID bit and umask around a store reach no image, and an image's own ACLs are kept."""
import glob
import os
import struct

from images import HandMade, entry, files, folder, shell_layer, tar
from support.odd_trees import ATTRIBUTE, published, text
from support.stapel_world import KEPT, MOUNTS_ALLOWED, TEMPORARY, stapel, started, tag
from tiers import slow
from world import busybox, image, werf

ACCESS, DEFAULT = 'system.posix_acl_access', 'system.posix_acl_default'
# u::rwx,g::rwx,g:2000:rwx,m::rwx,o::--- in the form of linux/posix_acl_xattr.h.
ACL = struct.pack('<I' + 'HHi' * 5, 2, 1, 7, -1, 4, 7, -1, 8, 7, 2000, 16, 7, -1, 32, 0, -1)


def share(directory):
    os.chown(directory, 0, 2000)
    os.chmod(directory, 0o2770)
    os.setxattr(directory, DEFAULT, ACL)


@slow
def test_images_are_the_same_wherever_the_store_is(world):
    registry, base, repo = started(world)
    script = ('for top in /. /etc /out /kept /scratch; do mkdir -p $top/new; touch $top/new/file; '
              '(umask 077; touch $top/new/key); stat -c "%n %a %u:%g" $top $top/new $top/new/* >> /out/seen; '
              'cp -a $top/new /out/of-${top#/}; rm -r $top/new; done')
    ours = world.project({
        'src/deep/file': '', 'src.tar': tar([entry('implied/file')]), 'werf-giterminism.yaml': MOUNTS_ALLOWED,
        'Dockerfile': f'FROM {base}\nCOPY src /out/src\nADD src.tar /out/added/\nWORKDIR /out/work\nCOPY <<E /out/text\nx\nE\n'
                      f'RUN --mount=type=cache,target=/kept --mount=target=/scratch,rw {script}\n',
        'werf.yaml': werf(image('docker'), stapel(
            'app', base, mount=[KEPT, TEMPORARY], git=[{'add': '/src', 'to': '/out/src'}], shell={'install': script}))})

    def build(store, umask):
        world.prefix = ['sh', '-c', f'umask {umask}; exec "$@"', 'sh']
        run = world.build(ours, repo, '--no-cache', store=store)
        return [(published(registry, tag(run, name), 'out'), files(registry, 'shop', tag(run, name)))
                for name in ('docker', 'app')]

    expected = build(world.store, '022')
    assert b'/etc/new/key 600 0:0' in expected[0][0]['seen'][1], expected
    os.mkdir(world.path('shared'))
    share(world.path('shared'))
    for umask in '077', '000':
        assert (found := build(world.path('shared', umask), umask)) == expected, (umask, found, expected)

    # As a release leaves a store below such a directory.
    os.remove(f'{world.store}/store-version')
    for path in glob.glob(f'{world.store}/layers/*/exact'):
        os.remove(path)
    for directory, _, _ in os.walk(world.store):
        os.setxattr(directory, DEFAULT, ACL)
    for name in '.', 'run', 'layers', 'caches':
        share(f'{world.store}/{name}')
    assert (found := build(world.store, '022')) == expected, (found, expected)


def test_the_acls_of_a_base_apply_and_are_kept(world):
    registry, team = world.registry(), folder('out/team', 0o770)
    acls = {ACCESS: text(ACL), DEFAULT: text(ACL)}
    team[0].pax_headers = {ATTRIBUTE + name: value for name, value in acls.items()}
    base = HandMade([shell_layer(busybox()), tar([folder('out'), team, entry('out/team/old')])]).push(registry, 'base', '1')
    ours = world.project({'Dockerfile': f'FROM {base}\nRUN touch /out/team/old\nUSER 5:2000\nRUN mkdir /out/team/new\n',
                          'werf.yaml': werf(image('app'))})

    def check():
        found = published(registry, tag(world.build(ours, f'--repo={registry.host}/shop', '--no-cache')), 'out')
        assert {path: value[2] for path, value in found.items()} == {'team': acls, 'team/new': acls, 'team/old': {}}, found

    check()
    # As a release unpacks the base.
    diff_id = registry.config('base', '1')['rootfs']['diff_ids'][1]
    layer = f'{world.store}/layers/{diff_id.removeprefix("sha256:")}'
    os.remove(layer + '/exact')
    for name in acls:
        os.removexattr(layer + '/fs/out/team', name)
    check()
