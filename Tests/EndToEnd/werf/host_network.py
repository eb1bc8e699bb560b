"""Who gets the host's network: only the caller grants it, whatever a Dockerfile or a base image asks for."""
from support.docker_world import Builder, WebServer
from support.stapel_world import stapel
from world import SHELL, busybox, image, need, werf

ALLOW = '--allow=network.host'
PROXY = 'http://127.0.0.1:9'


def loopback_step(world):
    """A command that writes to /seen, and prints, whether it has reached a server on the host's loopback."""
    need('slirp4netns', 'nft')
    web = WebServer(world, {'page': b'reached-42'})
    return f'(busybox wget -Y off -qO- {web.url}/page || echo -n alone-$((6 * 7))) > /seen; cat /seen'


def test_a_proxy_on_the_loopback_counts_only_if_the_caller_gave_or_allowed_it(world):
    builder, command = Builder(world), loopback_step(world)

    def seen(steps, *flags):
        return builder.image(builder.directory(f'{steps}\nRUN {command}\n'), *flags)['/seen'].data

    for name, line in ('env', f'ENV ftp_proxy={PROXY}'), ('trigger', f'ONBUILD ENV ALL_PROXY={PROXY}'):
        builder.build(builder.directory(line), '--push', '-t', builder.name(name))
    for steps in (f'ENV http_proxy={PROXY}', f'ARG HTTPS_PROXY={PROXY}', f'FROM {builder.name("env")}',
                  f'FROM {builder.name("trigger")}'):
        # Neither result may be a cache hit for the other.
        assert [seen(steps), seen(steps, ALLOW), seen(steps)] == [b'alone-42', b'reached-42', b'alone-42'], steps
    assert seen('ARG http_proxy HTTP_PROXY', *[f'--build-arg={name}={PROXY}' for name in ('http_proxy', 'HTTP_PROXY')]) \
        == b'reached-42'
    assert seen('ARG OTHER\nENV http_proxy=$OTHER', f'--build-arg=OTHER={PROXY}/other') == b'alone-42'
    builder.fails(builder.directory(f'ENV http_proxy={PROXY}\nRUN false\n'), says=['http_proxy', '--allow network.host'])


def test_a_werf_image_needs_the_permission_on_a_cache_hit_too(world):
    own = f'RUN --network=host {loopback_step(world)}\n'
    trigger = SHELL.replace('scratch', 'scratch AS parent') + f'ONBUILD {own}FROM parent\n'
    project = world.project({'busybox': busybox(), 'Dockerfile': SHELL + own, 'Trigger': trigger, 'werf.yaml': werf(
        image('app'), image('staged', staged=True), image('trigger', dockerfile='Trigger'), image('own', network='host'))})
    assert 'reached-42' in world.build(project, ALLOW).all
    for name in 'app', 'staged', 'trigger':
        world.fails(project, 'build', name, says=['RUN --network=host', '--allow network.host'])
    world.build(project, 'own')
    world.build(project, 'app', '--backend-network=host')
    world.build(project, 'app', '--check-built-images')
    world.fails(project, 'build', '--allow=device', says=['--allow', 'network.host'])


def test_the_base_of_a_stapel_image_does_not_grant_it(world):
    builder, command = Builder(world), loopback_step(world)
    builder.build(builder.directory(f'ENV ftp_proxy={PROXY}'), '--push', '-t', builder.name('env'))
    project = world.project({'werf.yaml': werf(stapel('app', builder.name('env'), shell={'install': [command]}))})
    assert 'alone-42' in world.build(project).all
    assert 'reached-42' in world.build(project, ALLOW, '--no-cache').all
