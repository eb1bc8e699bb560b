"""The example monorepo for three platforms: skopeo, docker and podman pick each platform's image from the index, and it runs."""
import hashlib
import json
import os
import shutil

from images import files
from mesh_example import EXAMPLE
from other_tools import Docker, checked
from support.multiarch import HOST, MACHINE, PLATFORMS, busybox_for, index_entries, platform_fields, platform_of
from tiers import long
from workers import PODMAN_RUNROOT
from world import need

QEMU = {'linux/amd64': 'qemu-x86_64-static', 'linux/arm64': 'qemu-aarch64-static', 'linux/arm/v7': 'qemu-arm-static'}
# Three builds of the example, two of them emulated.
BUILD_SECONDS_MAX = 300


def example(world):
    project = world.project({}, name='harbour')
    shutil.copytree(EXAMPLE, project.folder, dirs_exist_ok=True)
    project.commit()
    for platform in PLATFORMS:
        directory = 'base' if platform == HOST else f'base/foreign/{platform_fields(platform)["architecture"]}'
        project.write({f'{directory}/busybox': busybox_for(platform)})
    return project


def run_arguments(platform, name):
    """Prints the machine. A foreign busybox is started by a mounted QEMU, so no binfmt handler is needed."""
    start = [name] if platform == HOST else [f'--volume={need(QEMU[platform])}:/qemu:ro', '--entrypoint=/qemu', name]
    return ['run', '--rm', '--network=none', f'--platform={platform}', '--pull=never', *start, '/bin/busybox', 'uname', '-m']


def assert_every_image_has_its_platform(registry, report):
    for name, row in report['Images'].items():
        if not row['Final']:
            continue
        entries = index_entries(registry, 'harbour', row['DockerTag'])
        assert sorted(entries) == sorted(PLATFORMS), (name, entries)
        for platform, digest in entries.items():
            assert platform_of(registry.config('harbour', digest)) == platform, (name, platform)
            if name not in ('docs', 'frontend-assets'):
                program = files(registry, 'harbour', digest)['bin/busybox'][-1]
                assert program == hashlib.sha256(busybox_for(platform)).hexdigest(), (name, platform)


def picked_by_skopeo(world, name, platform):
    """The digest of the config that it copied."""
    fields, directory = platform_fields(platform), world.path('skopeo-' + platform.replace('/', '-'))
    checked('skopeo', f'--override-arch={fields["architecture"]}', f'--override-variant={fields.get("variant", "")}',
            'copy', '--insecure-policy', '--src-tls-verify=false', f'docker://{name}', f'dir:{directory}')
    with open(f'{directory}/manifest.json') as file:
        return json.load(file)['config']['digest']


def podman(world, *arguments):
    directory = world.path('podman')
    return checked(
        'podman', f'--root={directory}/root', f'--runroot={PODMAN_RUNROOT}', f'--tmpdir={directory}/tmp',
        '--storage-driver=vfs', '--runtime=runc', '--cgroup-manager=cgroupfs', '--events-backend=none', *arguments,
        env={**os.environ, 'TMPDIR': world.folder})


@long
def test_clients_pick_and_run_each_platform_of_the_example(world):
    need('skopeo', 'podman', *QEMU.values())
    registry, docker = world.registry(), Docker(world)
    report = world.build(
        example(world), f'--repo={registry.host}/harbour', f'--platform={",".join(PLATFORMS)}', timeout=BUILD_SECONDS_MAX).report
    assert_every_image_has_its_platform(registry, report)
    world.services.append(docker)
    docker.start()
    name = report['Images']['backend']['DockerImageName']
    for platform, digest in index_entries(registry, 'harbour', report['Images']['backend']['DockerTag']).items():
        config = registry.manifest('harbour', digest)[0]['config']['digest']
        assert picked_by_skopeo(world, name, platform) == config, platform

        docker('pull', '--quiet', f'--platform={platform}', name)
        assert docker('inspect', '--format={{.Id}}', name).strip() == config, platform
        assert docker(*run_arguments(platform, name)).strip() == MACHINE[platform]

        pulled = podman(world, 'pull', '--quiet', '--tls-verify=false', f'--platform={platform}', name)
        assert f'sha256:{pulled.strip()}' == config, platform
        command, *arguments = run_arguments(platform, name)
        limits = ['--ulimit=nofile=1024:1024', '--ulimit=nproc=1024:1024']
        assert podman(world, command, *limits, *arguments).strip() == MACHINE[platform]
