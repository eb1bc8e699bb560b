"""store.tar.gz: a project, the store that built it, and a registry's data with its stages in zstd."""
import os
import shutil

from recording import pack, program
from support import released_world as released
from support.layer_formats import ZSTD, formats
from support.stapel_world import stapel
from world import image, werf

# The RUN of the stored images. It leaves a whiteout, an opaque directory, links, and bytes that no second run would write.
EDIT = r'''
__attribute__((force_align_arg_pointer)) void _start(void) {
    char bytes[16];
    long file = call(SYS_creat, "/data/random", (void *)0640, 0);
    long failed = file | call(SYS_getrandom, bytes, (void *)16, 0) | call(SYS_write, (void *)file, bytes, 16);
    failed |= call(SYS_unlink, "/data/deleted", 0, 0) | call(SYS_unlink, "/data/replaced/old", 0, 0);
    failed |= call(SYS_rmdir, "/data/replaced", 0, 0);
    failed |= call(SYS_mkdir, "/data/replaced", (void *)0750, 0);
    failed |= call(SYS_link, "/data/random", "/data/hard", 0) | call(SYS_symlink, "kept", "/data/soft", 0);
    call(SYS_exit, (void *)(long)(failed < 0), 0, 0);
}
'''
# The group differs, so that the two images share no RUN.
DOCKERFILE = '''FROM scratch
COPY --chmod=755 edit /edit
COPY --chown=7:{group} data /data
RUN ["/edit"]
ENV KIND={kind}
LABEL team=harbour
WORKDIR /data
CMD ["/edit"]
'''
PLATFORMS = ['linux/amd64', 'linux/arm64']
# On scratch, commands have the host's bash and /edit.
STAPEL = stapel(
    'stapel', 'scratch',
    git=[{'add': '/', 'to': '/', 'includePaths': ['edit', 'data', 'notes'], 'stageDependencies': {'install': ['edit']}}],
    shell={'beforeInstall': 'echo $SRANDOM > /first', 'install': '/edit', 'setup': 'echo $SRANDOM > /last'},
    imageSpec={'config': {'cmd': ['/edit']}},
    **{'import': [{'image': 'staged', 'add': '/data/random', 'to': '/imported', 'after': 'install'}]})


def make_project(world):
    kinds = ('staged', 'unstaged')
    project = world.project({
        'edit': program(world, EDIT), 'data/kept': 'kept\n', 'data/deleted': 'deleted\n', 'data/replaced/old': 'old\n',
        **{f'Dockerfile.{kind}': DOCKERFILE.format(kind=kind, group=group) for group, kind in enumerate(kinds, 8)},
        # No RUN, so that neither recording nor testing needs an emulator.
        'Dockerfile.platforms': 'FROM scratch\nARG TARGETARCH\nCOPY linux/$TARGETARCH /platform\n',
        **{platform: f'{platform}\n' for platform in PLATFORMS}, 'notes': 'first\n',
        'werf.yaml': werf(*[image(kind, f'Dockerfile.{kind}', staged=kind == 'staged') for kind in kinds],
                          image('platforms', 'Dockerfile.platforms', staged=True, platform=PLATFORMS), STAPEL)})
    os.chmod(f'{project.folder}/edit', 0o755)
    project.commit()
    shutil.rmtree(f'{project.folder}/.git/hooks', ignore_errors=True)
    return project


def record_store(world, out, _):
    project, registry = make_project(world), released.FixtureRegistry(world)
    places = {'images': [], 'published images': [registry.flag, ZSTD]}
    for flags in places.values():
        world.build(project, *flags)
    # For a gitLatestPatch stage.
    project.write({'notes': 'second\n'})
    project.commit()
    runs = {key: world.build(project, *flags, env=released.BY_PLATFORM) for key, flags in places.items()}
    for run in runs.values():
        assert 'gitLatestPatch' in [stage['Name'] for stage in run.report['Images']['stapel']['Stages']], run
    for rows in runs['published images'].report['ImagesByPlatform'].values():
        for row in rows.values():
            assert set(formats(registry, 'shop', row['DockerTag'])) == {'zstd'}, row
    # Before the exports, which add blobs to the store.
    pack(f'{out}/store.tar.gz', world.folder, 'shop', 'store', registry.DATA)
    return {key: released.images(world, project, runs[key], *flags[:1]) for key, flags in places.items()}
