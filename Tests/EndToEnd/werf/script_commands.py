"""The commands that CI scripts run around a build: `version`, `slugify`, and `run` with docker's options."""
import subprocess
from pathlib import Path

from support.rootless_user import ID, become_user
from world import SHELL, busybox, image, werf


def shop(world):
    return world.project({'werf.yaml': werf(image('app')), 'busybox': busybox(),
                          'Dockerfile': SHELL + 'ENV KEPT=image SET=image UNSET=image\nCMD ["echo", "default"]\n'})


def inside(world, project, options, script, **variables):
    run = world.weft(project, 'run', '--log-quiet', '--docker-options', options, '--', 'sh', '-ec', script, env=variables)
    return run.output.splitlines()


def test_version_and_slugify_need_no_project(world):
    def weft(*arguments):
        return subprocess.run(
            [world.program, *arguments], cwd=world.folder, env=world.environment(), capture_output=True, text=True)

    assert weft('version').stdout == weft('--version').stdout != ''
    for formats, text, slug in [
            (('docker-tag', 'tag'), 'Da.ta_1', 'Da.ta_1'), (('tag',), '-data', 'data-a871d86e'), (('r',), '', ''),
            (('kubernetes-namespace', 'ns'), 'kubernetes.namespace', 'kubernetes-namespace-1507f75c'),
            (('helm-release', 'r'), 'x' * 54, 'x' * 44 + '-18c5dfb9')]:
        for name in formats:
            assert weft('slugify', '-f', name, '--', text).stdout == slug + '\n', (name, text)
    unknown = weft('slugify', '--format=label', 'a')
    assert unknown.returncode == 1 and 'helm-release' in unknown.stderr and not unknown.stdout, unknown


def test_run_takes_the_only_final_image(world):
    project = shop(world)
    project.write({'Other': 'FROM scratch\nCOPY Other /\n'})
    for images in [image('app')], [image('~')], [image('tool', 'Other', final=False), image('app')]:
        project.write({'werf.yaml': werf(*images)})
        project.commit()
        assert world.weft(project, 'run', '--log-quiet', env={'WERF_SHELL': '1'}).output == 'default\n'
        assert world.weft(project, 'run', '--log-quiet', '--', 'echo', 'given').output == 'given\n'
    for images, message in ([image('a'), image('b')], 'specify one of a, b'), ([], 'no image'):
        project.write({'werf.yaml': werf(*images)})
        project.commit()
        world.fails(project, 'run', '--', 'a', says=message)


def test_docker_options_configure_the_container(world):
    project, file = shop(world), Path(world.path('variables'))
    file.write_text('SET=file\nFILE=a b\n')
    assert inside(world, project, f'--rm -e SET=flag -e UNSET --env MINE --env-file {file}',
                  'echo "$KEPT,$SET,${UNSET-none},$MINE,$FILE,${OTHER-none}"', MINE='c d', OTHER='e') == [
        'image,flag,none,c d,a b,none']
    assert inside(world, project, '-h box -u 7:8 -w /new --network none --add-host db:127.0.0.9',
                  'echo $(hostname) $(id -u):$(id -g) $PWD $(grep db /etc/hosts); readlink /proc/self/ns/net'
                  f' | grep -cvF "{Path("/proc/self/ns/net").readlink()}"') == ['box 7:8 /new 127.0.0.9 db', '1']
    run = world.weft(project, 'run', '--log-quiet', env={'WERF_DOCKER_OPTIONS': '-it --entrypoint=echo'})
    assert run.output == '\n' and '-t has no effect' in run.errors, run


def test_docker_options_mount_paths_of_the_host(world):
    project, script = shop(world), Path(world.path('script'))
    script.write_text('#!/bin/sh\necho mounted\n')
    script.chmod(0o755)
    options = (f'-v ../new/out:/out -v .:/host:ro --mount type=bind,src={script},dst=/script,readonly --read-only '
               '--tmpfs /scratch:size=1m --shm-size 2m')
    assert inside(world, project, options, '/script > /out/result; ls /host/werf.yaml; '
                  'for path in /host/x /script /x /scratch/x; do if touch $path; then echo $path; fi; done; '
                  'for path in /scratch /dev/shm; do echo $(($(stat -fc "%b * %S" $path) >> 20)); done') == [
        '/host/werf.yaml', '/scratch/x', '1', '2']
    assert Path(world.path('new/out/result')).read_text() == 'mounted\n'
    run = world.weft(project, 'run', '--log-quiet', f'--docker-options=-v {script}:/script', '--', './script')
    assert run.output == 'mounted\n', run
    world.fails(project, 'run', '--docker-options=--mount type=bind,src=../gone,dst=/a', says='cannot mount ../gone')


def test_a_rootless_container_writes_to_a_mount_as_the_user(world):
    project = shop(world)
    become_user(world).own(project.folder)
    inside(world, project, '-e A=b -v ../out:/out -w /out', 'echo $A > result', WERF_BACKEND_NETWORK='none')
    result = Path(world.path('out/result'))
    assert (result.read_text(), result.stat().st_uid) == ('b\n', ID)
    world.fails(project, 'run', '--docker-options=--cpus 1', says='need root')


def test_a_memory_limit_is_enforced_or_reported(world):
    command = 'dd if=/dev/zero of=/dev/null bs=96M count=1'.split()
    run = world.run(shop(world), 'run', '--docker-options=-m 32m', '--', *command)
    assert run.code == (0 if 'limit of memory is not enforced' in run.errors else 137), run


def test_bad_docker_options_fail_before_the_build(world):
    project = shop(world)
    for flags, message in (['-d'], '-d is not supported'), (['--env-file gone'], '--env-file gone'), (
            ['--entrypoint=a', '--entrypoint=b'], 'remove one'), (['--entrypoint=a', '--shell'], 'mutually exclusive'):
        assert not world.fails(project, 'run', '--docker-options', *flags, says=message).output


def test_a_dry_run_builds_and_prints_the_docker_command(world):
    project = shop(world)
    first = world.weft(project, 'run', '--log-quiet', '--', 'false', env={'WERF_DRY_RUN': '1'}).output
    name = world.weft(project, 'stage', 'image').output.strip()
    assert first == f'docker run --rm {name} false\n'
    for flag, options in ('--shell', '-ti --rm --entrypoint=/bin/sh'), ('--docker-options=-d  -p 1:2', '-d -p 1:2'):
        assert world.weft(project, 'run', '--log-quiet', '--dry-run', flag).output == f'docker run {options} {name}\n'
