"""Stapel's mounts on one host, and the bash that runs shell stages."""
import os
import pathlib
import tarfile

from images import HandMade, entry, files, folder, link, shell_layer, tar
from support.cache_mount_world import RERUN
from support.doctor_runs import doctor
from support.remote_cache_world import RegistryCache
from support.stapel_world import (
    KEPT,
    KERNEL_DIRECTORIES,
    MOUNTS_ALLOWED,
    TEMPORARY,
    edit,
    hide_bash,
    rebuilt,
    sha,
    stapel,
    started,
    tag,
)
from tiers import quick
from world import busybox, image, werf


@quick
def test_tmp_dir_has_only_what_the_earlier_stages_of_its_image_left(world):
    registry = world.registry()
    old = tar([folder('scratch', 0o750), folder('scratch/old'), entry('scratch/old/file'), link('short', '/scratch')])
    base = HandMade([shell_layer(busybox()), old]).push(registry, 'base', '1')
    repo = f'--repo={registry.host}/shop'

    def images(version):
        return [stapel(name, base, mount=[TEMPORARY, {'from': 'tmp_dir', 'to': '/new/other'}], shell={
            'install': [f'touch /scratch/{name} /new/other/second'], 'setupCacheVersion': version,
            'setup': ['echo $(ls /short/) $(ls /new/other) $(stat -c %a /scratch) > /seen']}) for name in ('app', 'web')]

    ours = world.project({'werf.yaml': werf(*images('1'))})
    run = world.build(ours, repo, '--verify')
    assert 'not verified' not in run.all, run
    for name in 'app', 'web':
        found = files(registry, 'shop', tag(run, name))
        assert found['seen'][-1] == sha(f'{name} second 1777\n'), found
        assert found['scratch'][:2] == (tarfile.DIRTYPE, 0o750), found['scratch']
        assert [path for path in found if path.startswith(('scratch/', 'new'))] == ['new', 'new/other'], found

    # Only a host that lacks the files runs `install` again.
    for version, store, stages in ('2', world.store, ['setup']), ('3', world.path('empty'), ['install', 'setup']):
        edit(ours, *images(version))
        run = world.build(ours, repo, store=store)
        assert rebuilt(run) == stages and files(registry, 'shop', tag(run))['seen'][-1] == sha('app second 1777\n'), run


def test_mount_points_and_their_parents_stay(world):
    registry, base, repo = started(world)
    mounts = [TEMPORARY | {'to': '/home/app/.cache'}, KEPT | {'to': '/var/kept'}, {'fromPath': 'settings', 'to': '/opt/settings'}]
    app = stapel('app', base, mount=mounts, shell={'install': 'touch /home/app/.cache/x; busybox chown 7 /home/app /var /opt'})
    ours = world.project({'werf.yaml': werf(app), 'werf-giterminism.yaml': MOUNTS_ALLOWED, 'settings': 'private'})
    found = files(registry, 'shop', tag(world.build(ours, repo)))
    owners = {path: facts[2] for path, facts in found.items() if path.startswith(('home', 'var', 'opt', '.werf', 'run'))}
    assert owners == {'home': 0, 'home/app': 7, 'home/app/.cache': 0, 'var': 7, 'var/kept': 0,
                      'opt': 7, 'opt/settings': 0}, owners
    assert found['opt/settings'][1:] == (0o644, 0, 0, sha(''))


def test_tmp_dir_reaches_no_later_build_no_derived_image_and_no_remote_cache(world):
    registry, base, repo = started(world)
    cache = RegistryCache(world.registry())

    def images(version):
        shell = {'install': 'ls /scratch > /before; echo the-$(echo token) > /scratch/install', 'setupCacheVersion': version,
                 'setup': 'ls /scratch > /seen; touch /scratch/setup'}
        derived = 'image: derived\nfromImage: app\nshell: {install: ls /scratch > /inherited}'
        return [stapel(name, base, mount=[TEMPORARY], shell=shell | {'setup': f'{shell["setup"]} # {name}'})
                for name in ('app', 'twin')] + [derived]

    ours = world.project({'werf.yaml': ''})
    for version, flags in ('1', []), ('2', []), ('3', ['--no-cache']):
        edit(ours, *images(version))
        run = world.build(ours, repo, *cache.both, *flags)
        for name in 'twin', 'derived':
            found = files(registry, 'shop', tag(run, name))
            assert (found['before'][-1], found['seen'][-1]) == (sha(''), sha('install\n')), (name, run)
        assert found['inherited'][-1] == sha('') and RERUN not in run.errors, run
    assert not cache.holding(b'the-token')


def test_build_dir_is_kept_for_the_images_of_a_project(world):
    registry, base, repo = started(world)

    def appending(name):
        return stapel(name, base, mount=[KEPT], shell={'install': [f'echo {name} >> /kept/names', 'cp /kept/names /seen']})

    ours = world.project({'werf.yaml': werf(appending('app'), appending('web')), 'werf-giterminism.yaml': MOUNTS_ALLOWED})
    world.build(ours, 'app', repo)
    found = files(registry, 'shop', tag(world.build(ours, 'web', repo), 'web'))
    assert found['seen'][-1] == sha('app\nweb\n') and 'kept/names' not in found, found
    other = world.project(
        {'werf.yaml': werf(appending('api'), project='other'), 'werf-giterminism.yaml': MOUNTS_ALLOWED}, 'other')
    run = world.build(other, f'--repo={registry.host}/other')
    assert files(registry, 'other', tag(run, 'api'))['seen'][-1] == sha('api\n')


def test_from_path_mounts_files_and_directories_of_the_host(world):
    registry, base, repo = started(world)
    note = pathlib.Path(world.path('note'))
    note.write_text('host\n')
    mounts = [{'fromPath': str(note), 'to': '/etc/note'}, {'fromPath': '~/cache/new', 'to': '/home'},
              {'fromPath': 'made', 'to': '/home/inner'}]
    shell = {'install': ['cp /etc/note /seen', 'echo stage >> /etc/note', 'touch /home/one /home/inner/two']}
    ours = world.project({'werf.yaml': werf(stapel('app', base, mount=mounts, shell=shell)), '.gitignore': 'made\n'})
    world.fails(ours, 'build', repo, says=['werf.yaml:', 'allowFromPaths'])
    ours.write({'werf-giterminism.yaml': MOUNTS_ALLOWED})
    ours.commit()
    found = files(registry, 'shop', tag(world.build(ours, repo)))
    assert found.keys() - files(registry, 'base', '1').keys() == {'seen', 'etc/note', 'home'} | KERNEL_DIRECTORIES, found
    assert found['etc/note'][-1] == sha('')
    assert found['seen'][-1] == sha('host\n') and note.read_text() == 'host\nstage\n'
    assert os.path.exists(world.path('user/cache/new/one')) and os.listdir(f'{ours.folder}/made') == ['two']

    edit(ours, stapel('app', base, mount=[{'fromPath': f'{note}/below', 'to': '/home'}], shell=shell))
    world.fails(ours, 'build', repo, says=['werf.yaml:', f'cannot mount fromPath {note}/below'])


def test_labels_of_a_base_mount_nothing_of_the_host(world):
    registry = world.registry()
    os.makedirs(world.path('private/file'))
    labels = {'werf-mount-type-custom-dir-' + world.path('private').replace('/', '--'): '/private'}
    base = HandMade([shell_layer(busybox())], {'Labels': labels}).push(registry, 'base', '1')
    ours = world.project({'werf-giterminism.yaml': MOUNTS_ALLOWED, 'werf.yaml': werf(
        stapel('app', base, shell={'install': ['[[ ! -e /private ]]', 'mkdir /private', 'touch /private/mine']}))})
    found = files(registry, 'shop', tag(world.build(ours, f'--repo={registry.host}/shop')))
    assert 'private/mine' in found and os.listdir(world.path('private')) == ['file'], found


def test_bash_has_utf_8_and_leaves_nothing_behind(world):
    registry, base, repo = started(world)
    shell = {'install': ['word=é', 'LC_ALL=C env > /dev/null', 'echo ${#word} $(env | grep -c LOCPATH) > /seen',
                         'touch /.werf/left', '[[ ! -w $0 ]]', 'grep -q " $BASH ro," /proc/self/mountinfo']}
    run = world.build(world.project({'werf.yaml': werf(stapel('app', base, shell=shell))}), repo)
    found = files(registry, 'shop', tag(run))
    assert found.keys() - files(registry, 'base', '1').keys() == {'seen'} | KERNEL_DIRECTORIES, found
    assert found['seen'][-1] == sha('1 0\n') and 'setlocale' not in run.all, run


def test_bash_opens_no_library_or_locale_of_the_image(world):
    """Each of them is a FIFO, and a writer in the background notes that it was opened."""
    registry, base, _ = started(world)
    system = f'/usr/lib/{os.uname().machine}-linux-gnu'
    paths = ['/lib/libnss_other.so.2', f'{system}/gconv/gconv-modules.cache', f'{system}/gconv/gconv-modules',
             '/own/gconv-modules', '/own/xx/LC_CTYPE', '/usr/lib/locale/locale-archive', '/usr/lib/locale/xx/LC_CTYPE']
    lookups = r'[[ ~shop == /shop ]]; : <> /dev/tcp/localhost/registry; LC_ALL= LC_CTYPE=xx; LC_ALL=C; printf "\u20ac"'
    shell = {'install': [
        f'for path in {" ".join(paths)}; do mkdir -p ${{path%/*}}; mkfifo $path',
        'while :; do { echo $path >> /opened; } > $path; sleep 0.01; done 2> /dev/null & done; sleep 0.1',
        r'printf "%s: other files\n" passwd hosts services > /etc/nsswitch.conf',
        f'echo shop:x:5:5::/shop: >> /etc/passwd; echo registry {registry.host.split(":")[1]}/tcp > /etc/services',
        f"$BASH -ec '{lookups}'", f"env LOCPATH=/own GCONV_PATH=/own $BASH -ec '{lookups}'", 'sleep 0.1; ! cat /opened']}
    world.build(world.project({'werf.yaml': werf(stapel('app', base, shell=shell, network='host'))}))


def test_hosts_and_resolv_conf_are_writable_for_one_stage(world):
    registry, base, repo = started(world)
    each = 'for file in /etc/hosts /etc/resolv.conf; do {}; done'.format
    shell = {'install': each('echo "# added" >> $file; grep "# added" $file'), 'setup': each('[[ $(< $file) != *"# added"* ]]')}
    ours = world.project({'Dockerfile': f'FROM {base}\nRUN ! touch /etc/hosts\n',
                          'werf.yaml': werf(stapel('app', base, shell=shell), image('plain'))})
    found = files(registry, 'shop', tag(world.build(ours, repo)))
    assert found.keys() - files(registry, 'base', '1').keys() == KERNEL_DIRECTORIES, found


def test_a_missing_bash_is_named(world):
    _, base, repo = started(world)
    hide_bash(world)
    ours = world.project({'werf.yaml': werf(stapel('app', base, shell={'install': 'true'}))})
    world.fails(ours, 'build', repo, says=['app/install', 'bash-static'])
    result = doctor(world, f'--backend-storage-path={world.store}')['bash']
    assert result['status'] == 'warning' and 'bash-static' in result['fix'], result
