"""What repositories and reviews on one mesh share, and what they do not (Scopes.md)."""
import concurrent.futures
import json
import shutil
import subprocess
from pathlib import Path

from images import HandMade, diff_ids, entry, shell_layer, tar
from mesh_world import CLIENT
from services import wait_until
from support.buildx_mesh_world import NetworkServer
from support.docker_world import SERIALS, STAMP, assert_error, commands_run, pulling_from
from support.recorded_builds import project
from support.scope_world import CART, CLASSES, FEATURE, FIX, RULES, SHOP, Tenant, Tenants
from tiers import slow
from world import SHELL, busybox, need, werf
from world import image as werf_image

UUID = 'cat /proc/sys/kernel/random/uuid'
SECRET = 'RUN --mount=type=secret,id=key (cat /run/secrets/key || echo none) > /key\n'
MOUNT = 'ARG WORD\nRUN --mount=type=cache,target=/cache echo $WORD >> /cache/list && cp /cache/list /list\n'


def stamp(name, options=''):
    return f'RUN {options} {UUID} > /{name}\n'


def with_key(job, steps, key, *flags):
    return job.image(job.directory(steps), *['--secret=id=key,env=KEY'] * bool(key), *flags, env={'KEY': key or ''})


def same(one, other, *names):
    """The names of the stamps that both images have from one run."""
    return [name for name in names if one[f'/{name}'].data == other[f'/{name}'].data]


def words(job, word, steps=MOUNT, key=None):
    return with_key(job, steps, key, f'--build-arg=WORD={word}')['/list'].data.decode().split()


def check_sharing(job):
    """`job` gives a new job of a tenant."""
    steps = stamp('plain') + stamp('mounted', '--mount=type=cache,target=/m') + SECRET + stamp('above')
    names = 'plain', 'mounted', 'above'
    shop = with_key(job(SHOP), steps, 'shop')
    assert same(shop, with_key(job(SHOP), steps, 'rotated'), *names) == list(names)
    for tenant, key, shared in (CART, 'cart', ['plain']), (FIX, 'fix', ['plain', 'mounted']):
        image = with_key(job(tenant), steps, key)
        assert same(shop, image, *names) == shared and image['/key'].data == key.encode(), (tenant, image['/key'])
        assert same(image, with_key(job(tenant), steps, key), *names) == list(names)
    assert with_key(job(SHOP), steps, None)['/key'].data == b'none\n'

    # Neither a refresh nor a proxy of one scope changes what another one gets.
    assert not same(shop, refreshed := with_key(job(FIX), steps, 'fix', '--no-cache'), *names)
    assert same(refreshed, with_key(job(FIX), steps, 'fix'), *names) == list(names)
    assert same(shop, with_key(job(FEATURE), steps, 'feature'), *names) == ['plain', 'mounted']
    assert same(shop, with_key(job(SHOP), steps, 'shop'), *names) == list(names)
    proxied = 'RUN echo "via $HTTP_PROXY" > /via\n'
    assert with_key(job(CART), proxied, None, '--build-arg=HTTP_PROXY=cart')['/via'].data == b'via cart\n'
    assert with_key(job(SHOP), proxied, None)['/via'].data == b'via \n'


def test_only_steps_that_their_keys_cover_leave_a_scope(world):
    check_sharing(Tenants(world, 'ab').start().direct)


def test_one_server_builds_with_each_callers_class_and_scope(world):
    tenants = Tenants(world).start()
    callers = {tenant: tenants.served(tenant) for tenant in (SHOP, CART, FIX, FEATURE)}
    check_sharing(callers.get)
    for tenant, protected in (SHOP, True), (FIX, False):
        seen = {(row['class'], row['scope'], row['protected'], row['branch']) for row in tenants.records(tenant)}
        assert seen == {('ci' if protected else 'review', 'acme/shop', protected, tenant.ref)}, seen
    other = tenants.records(CART)[0]['id']
    assert_error(tenants.weft(SHOP, 'mesh', 'logs', other), other)


def test_a_server_without_the_right_keeps_its_callers_apart_and_reaches_no_scope(world):
    tenants = Tenants(world).start()
    tenants.mesh.ca('issue', 'client', 'plain=ci,review')
    server = NetworkServer(world, tenants.mesh, **{'client': 'plain', 'class': 'ci'})
    callers = {tenant: tenants.served(tenant, server) for tenant in (SHOP, CART, FIX, FEATURE)}
    check_sharing(callers.get)
    steps = stamp('first') + SECRET
    direct, served = with_key(tenants.direct(SHOP), steps, 'direct'), with_key(callers[SHOP], steps, 'served')
    assert served['/key'].data == b'served' and not same(direct, served, 'first')
    assert not same(with_key(callers[SHOP], stamp('own'), None), with_key(tenants.direct(CART), stamp('own'), None), 'own')


def test_a_reviews_steps_reach_no_protected_ref_and_no_other_repository(world):
    job = Tenants(world, rules=[rule | {'class': 'ci'} for rule in RULES]).start().direct
    tenants = CART._replace(ref='fix'), FIX, CART
    images = [with_key(job(tenant), stamp('plain'), None) for tenant in tenants]
    assert len({image['/plain'].data for image in images}) == len(tenants)
    for tenant in SHOP, FEATURE:
        assert same(images[-1], with_key(job(tenant), stamp('plain'), None), 'plain')


def check_colleagues(client):
    """`client` gives a new build of a client without a login."""
    steps = stamp('plain') + stamp('mounted', '--mount=type=cache,target=/m') + SECRET + stamp('above')
    names = 'plain', 'mounted', 'above'
    ann, bob = (with_key(client(name), steps, name) for name in ('ann', 'bob'))
    assert same(ann, bob, *names) == ['plain', 'mounted'] and bob['/key'].data == b'bob'
    for name, image in ('ann', ann), ('bob', bob):
        assert same(image, with_key(client(name), steps, 'rotated'), *names) == list(names)
    proxy = '--build-arg=HTTP_PROXY=http://user:password@proxy.invalid'
    assert same(*(with_key(client(name), stamp('proxied'), None, proxy) for name in ('ann', 'bob')), 'proxied')
    # A step with a secret finds what the steps below it wrote to a cache mount.
    steps = MOUNT + 'RUN --mount=type=secret,id=key --mount=type=cache,target=/cache cp /cache/list /seen\n'
    assert with_key(client('ann'), steps, 'ann', '--build-arg=WORD=below')['/seen'].data == b'below\n'


def test_colleagues_share_all_steps_that_no_secret_has_touched(world):
    check_colleagues(Tenants(world, 'ab').start().client)


def test_a_server_keeps_the_secrets_of_colleagues_apart(world):
    tenants = Tenants(world).start()
    for name in 'ann', 'bob':
        tenants.client(name)
    check_colleagues({name: tenants.server.caller(name) for name in ('ann', 'bob')}.get)
    assert with_key(tenants.server.caller('ann'), SECRET, 'served')['/key'].data == b'served'
    assert with_key(tenants.client('ann'), SECRET, 'direct')['/key'].data == b'served'


def test_a_secret_does_not_reach_a_colleague_through_another_image(world):
    tenants = Tenants(world).start()
    copy = 'FROM scratch\nCOPY --from=parent /key /\n'
    needs = [{'image': 'signed', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'PARENT'}]}]
    ours = world.project({
        'busybox': busybox(), 'Signed': SHELL + SECRET, 'Dockerfile': f'ARG PARENT\nFROM $PARENT AS parent\n{copy}',
        'werf.yaml': werf(werf_image('signed', 'Signed', secrets=[{'id': 'key', 'env': 'KEY'}]),
                          werf_image('app', dependencies=needs)),
        'werf-giterminism.yaml': 'giterminismConfigVersion: 1\nconfig: {secrets: {allowEnvVariables: [KEY]}}\n'})
    for name in 'ann', 'bob':
        client, out = tenants.client(name), world.path(f'out-{name}')
        world.weft(ours, 'export', 'app', f'--output=type=local,dest={out}', *client.flags, store=client.store, env={'KEY': name})
        buildx = tenants.server.caller(name)
        targets = buildx.bake_directory({'signed': (SECRET, None), 'app': (copy, 'signed')})
        run = buildx.docker('buildx', 'bake', '--push', '--set=signed.secrets=id=key,env=KEY', 'app', directory=targets,
                            env={'KEY': name})
        assert run.code == 0, run
        assert (Path(out, 'key').read_text(), buildx.read('app')['/key'].data.decode()) == (name, name)


def test_a_remote_cache_gives_a_secret_step_only_to_its_client(world):
    tenants = Tenants(world).start()
    steps, cache = stamp('plain') + SECRET + stamp('above'), f'type=registry,ref={tenants.registry.host}/cache'
    ann = with_key(tenants.client('ann'), steps, 'ann', f'--cache-to={cache},mode=max')
    tenants.mesh['a'].stop()
    shutil.rmtree(tenants.mesh['a'].store)
    tenants.mesh['a'].start()
    bob = with_key(tenants.client('bob'), steps, 'bob', f'--cache-from={cache}')
    assert bob['/key'].data == b'bob' and same(ann, bob, 'plain', 'above') == ['plain']
    assert same(ann, with_key(tenants.client('ann'), steps, 'rotated', f'--cache-from={cache}'), 'above')


def test_a_review_starts_from_a_copy_of_the_protected_mounts(world):
    tenants = Tenants(world).start()
    job = tenants.direct
    assert words(job(SHOP), 'shop1') == ['shop1'] and words(job(CART), 'cart1') == ['cart1']
    assert words(job(FIX), 'fix1') == ['shop1', 'fix1'] and words(job(SHOP), 'shop2') == ['shop1', 'shop2']
    assert words(job(FIX), 'fix2') == ['shop1', 'fix1', 'fix2']
    assert words(job(FEATURE), 'feature') == ['shop1', 'shop2', 'feature']
    with_key(job(FIX), MOUNT, None, '--no-cache', '--build-arg=WORD=emptied')
    assert words(job(FIX), 'fix3') == ['emptied', 'fix3'] and words(job(SHOP), 'shop3') == ['shop1', 'shop2', 'shop3']

    # The secret reaches the mount through a layer, and a later step's layer through the mount.
    assert 'key' in words(job(SHOP), '', SECRET + MOUNT.replace('$WORD', '$(cat /key)'), 'key')
    assert 'key' in words(job(SHOP), 'shop4', MOUNT + stamp('above'))
    assert words(job(SHOP._replace(ref='late')), 'shop4', MOUNT + stamp('above')) == ['shop4']


@slow
def test_a_review_finds_a_hit_steps_writes_on_another_node(world):
    tenants = Tenants(world, 'ab').start()
    writer = f'RUN --mount=type=cache,target=/cache {UUID} > /cache/list && cp /cache/list /written\n'
    assert tenants.mesh.weft('mesh', 'members').code == 0
    shop = with_key(tenants.direct(SHOP), writer, None)
    [holder] = [node for node in tenants.mesh.nodes.values() if any('RUN' in title for title in node.titles(that='built'))]
    holder.settings['capacity'] = {'slots': 0}
    holder.kill()
    holder.start()
    tenants.mesh.wait_for_members(dict.fromkeys('ab', 'alive'))
    assert words(tenants.direct(FIX), 'fix', writer + MOUNT) == [shop['/written'].data.decode().strip(), 'fix']


@slow
def test_the_policy_can_share_more(world):
    classes = [*CLASSES[:2], CLASSES[2] | {'reuseSecrets': True}]
    unscoped = {'class': 'ci', 'scope': 'none', 'claims': {'project_id': [30, 31]}}
    trusted = {'class': 'ci', 'scope': 'protected', 'claims': {'project_id': 20, 'ref': 'next'}}
    tenants = Tenants(world, classes=classes, rules=[unscoped, trusted, *RULES]).start()
    job = tenants.direct
    steps = SECRET + MOUNT
    assert words(job(SHOP), 'shop', steps, 'release') == ['shop']
    assert with_key(job(FIX), steps, 'fix')['/key'].data == b'release' and words(job(FIX), 'fix', steps, 'fix')[0] == 'shop'
    pushed = job(SHOP)
    pushed.variables = tenants.gitlab.job(tenants.variables, ref='next', ref_path='refs/heads/next', ref_protected='false')
    assert words(pushed, 'next') == ['shop', 'next'] and 'next' in words(job(SHOP), 'later')
    assert with_key(job(CART._replace(ref='fix')), steps, 'cart')['/key'].data == b'cart'
    assert words(job(Tenant('one', 30)), 'one') == ['one'] and words(job(Tenant('two', 31)), 'two') == ['one', 'two']
    assert sorted(row['owner'] for row in tenants.records(Tenant('one', 30))) == ['gitlab.acme.one.30']
    for tenant in Tenant('one', 30), Tenant('two', 31):
        assert with_key(job(tenant), SECRET, tenant.project)['/key'].data == tenant.project.encode()


def push_naming(registry, tag, victim):
    """An image in its own repository whose config names the layers of `victim`. Its blobs are harmless."""
    image = HandMade([tar([entry(f'file{number}')]) for number in range(len(diff_ids(registry, 'app', victim)))])
    image.config['rootfs']['diff_ids'] = diff_ids(registry, 'app', victim)
    return image.push(registry, 'forged', tag)


def write_layout(directory, registry, tag):
    """An OCI layout with the manifest and config of an image, and zeros in place of its layers."""
    manifest, digest = registry.manifest('app', tag)
    blobs = Path(directory, 'blobs/sha256')
    blobs.mkdir(parents=True)
    text = registry.request('GET', f'/v2/app/manifests/{digest}', Accept=manifest['mediaType'])[-1]
    (blobs / digest[7:]).write_bytes(text)
    (blobs / manifest['config']['digest'][7:]).write_bytes(registry.blob('app', manifest['config']['digest']))
    for layer in manifest['layers']:
        (blobs / layer['digest'][7:]).write_bytes(bytes(layer['size']))
    Path(directory, 'oci-layout').write_text('{"imageLayoutVersion": "1.0.0"}')
    listed = {'mediaType': manifest['mediaType'], 'digest': digest, 'size': len(text)}
    Path(directory, 'index.json').write_text(json.dumps({'schemaVersion': 2, 'manifests': [listed]}))
    return f'oci-layout://{directory}@{digest}'


def test_a_digest_is_not_enough_to_read_a_layer(world):
    tenants = Tenants(world, 'ab').start()
    mesh, registry, shop, cart = tenants.mesh, tenants.registry, tenants.served(SHOP), tenants.served(CART)
    flags = '--secret=id=key,env=KEY', '--provenance=false', '--push', '-t'
    shop.build(shop.directory(SECRET), *flags, shop.name('served'), env={'KEY': 'release'})
    direct = tenants.direct(SHOP)
    direct.build(direct.directory(SECRET), *flags, direct.name('direct'), env={'KEY': 'release'})
    blob = registry.manifest('app', 'direct')[0]['layers'][-1]['digest']
    # This step's result is cached for all repositories, on the layer with the secret.
    reader = 'RUN cp /key /copy\n'
    with_key(tenants.direct(SHOP), f'FROM {direct.name("direct")}\n{reader}', None)

    def statuses(keys, route):
        own = ['--cert', keys / 'cert.pem', '--key', keys / 'key.pem']
        return {mesh.curl(*own, mesh.url(node, f'/weft/{route}/{blob}'), client=None)[0] for node in 'ab'}

    assert 200 in statuses(shop.keys, 'blobs')
    for other in cart, tenants.served(FIX):
        assert statuses(other.keys, 'blobs') == statuses(other.keys, 'part-digests') == {404}
    colleague = tenants.client('ann')
    assert {mesh.curl(mesh.url(node, f'/weft/blobs/{blob}'), client='ann')[0] for node in 'ab'} == {404}
    forged, out = push_naming(registry, '1', 'direct'), world.path('out')
    for job in cart, tenants.direct(CART), tenants.direct(FIX), colleague, tenants.server.caller('ann'):
        for steps in reader, 'COPY Dockerfile /\n':
            run = job.run(job.directory(f'FROM {forged}\n{steps}'), '-o', out)
            assert run.code == 1 and not Path(out, 'key').exists() and not Path(out, 'copy').exists(), run
    layout = write_layout(world.path('layout'), registry, 'served')
    cart.fails(cart.directory('FROM scratch AS parent\nFROM parent\n'), f'--build-context=parent={layout}', '-o', out,
               says=['does not match its digest'])


@slow
def test_a_job_sends_only_what_its_scope_has_not_sent(world):
    tenants = Tenants(world)
    mesh = tenants.mesh
    mesh['a'].settings['registry'] = pulling_from(tenants.registry)
    tenants.start()
    large = world.random.randbytes(2 << 20)
    base = HandMade([shell_layer(busybox()), tar([entry('large', large[::-1])])]).push(tenants.registry, 'large', '1')

    def sent(tenant):
        job, before = tenants.direct(tenant), mesh.traffic()[1]
        job.build(job.directory(f'FROM {base}\nCOPY . /in\nRUN true\n', {'large': large, 'edit': str(next(SERIALS))}), '-o',
                  'type=cacheonly')
        return (mesh.traffic()[1] - before) >> 20

    assert [sent(tenant) for tenant in (SHOP, SHOP, FIX, CART)] == [2, 0, 0, 2]
    mesh['a'].stop()
    mesh['a'].start()
    assert [sent(tenant) for tenant in (SHOP, FEATURE, CART)] == [0, 0, 0]


def test_a_revocation_drops_the_steps_that_its_holder_could_influence(world):
    tenants = Tenants(world).start()
    mesh = tenants.mesh
    steps = f'FROM BASE AS build\n{stamp("plain")}{SECRET}FROM scratch\nCOPY --from=build /plain /key /\n'
    stolen = tenants.served(SHOP)
    first = with_key(stolen, steps.replace('/plain /key', '/key /plain'), 'stolen')
    assert with_key(tenants.direct(SHOP), steps, 'honest')['/key'].data == b'stolen'
    serial = subprocess.run([need('openssl'), 'x509', '-noout', '-serial', '-in', stolen.keys / 'cert.pem'], check=True,
                            capture_output=True, text=True).stdout.strip().removeprefix('serial=').lower()
    mesh.ca('deny', serial, space=CLIENT)
    wait_until(lambda: 'revocation list updated' in mesh['a'].log, 'the node has the list')
    for job in tenants.direct(SHOP), tenants.served(SHOP):
        image = with_key(job, steps, 'honest')
        assert image['/key'].data == b'honest' and same(first, image, 'plain')

    # Clients without a login share their class's steps, until the one that could influence them is revoked.
    mounted = stamp('plain') + stamp('mounted', '--mount=type=cache,target=/m')
    ann = with_key(tenants.client('ann'), mounted, None)
    assert same(ann, with_key(tenants.client('bob'), mounted, None), 'plain', 'mounted') == ['plain', 'mounted']
    mesh.ca('deny', 'ann', space=CLIENT)
    wait_until(lambda: mesh['a'].log.count('revocation list updated') == 2, 'the node has the list')
    assert same(ann, with_key(tenants.client('bob'), mounted, None), 'plain', 'mounted') == ['plain']


@slow
def test_a_step_with_an_agent_is_a_hit_in_the_next_job_of_its_scope(world):
    tenants = Tenants(world).start()
    key = Path(world.path('key'))
    subprocess.run([need('ssh-keygen'), '-q', '-t', 'ed25519', '-N', '', '-f', key], check=True)

    def build(job):
        copy = Path(world.path(f'key-{next(SERIALS)}'))
        copy.write_bytes(key.read_bytes())
        copy.chmod(0o600)
        return job.image(job.directory(stamp('ssh', '--mount=type=ssh,required')), f'--ssh=default={copy}')['/ssh'].data

    for job in tenants.direct, tenants.served:
        shop, again, cart, fix = (build(job(tenant)) for tenant in (SHOP, SHOP, CART, FIX))
        assert shop == again and len({shop, cart, fix}) == 3


@slow
def test_the_remote_cache_keeps_scopes_apart(world):
    tenants = Tenants(world)
    node = tenants.mesh['a']
    node.settings['cache'] = {'repo': f'{tenants.registry.host}/cache', 'plainHTTP': True, 'mounts': True}
    job = tenants.start().direct
    steps, names = stamp('plain') + stamp('mounted', '--mount=type=cache,target=/m') + SECRET, ('plain', 'mounted')
    shop = with_key(job(SHOP), steps, 'shop')
    node.stop()
    subprocess.run(['rm', '-rf', node.store], check=True)
    node.start()
    for tenant, key, shared in (CART, 'cart', ['plain']), (FIX, 'fix', list(names)), (SHOP, 'shop', list(names)):
        image = with_key(job(tenant), steps, key.upper() if tenant == SHOP else key)
        assert same(shop, image, *names) == shared and image['/key'].data == key.encode(), tenant


@slow
def test_each_repository_publishes_under_its_own_path(world):
    tenants = Tenants(world, voters='a').start()
    wait_until(lambda: tenants.mesh.weft('mesh', 'ledger', 'init').code == 0, 'the ledger is open', 60)
    ours = project(world, STAMP)
    ours.git('remote', 'add', 'origin', 'https://user:password@git.example.invalid/acme/shop.git')

    def build(tenant, repo):
        return world.run(ours, 'build', '--require-mesh', '--insecure-registry', f'--repo={tenants.registry.host}/{repo}',
                         env=tenants.variables_of(tenant), store=world.path(f'store-{next(SERIALS)}'))

    assert (run := build(SHOP._replace(project='Shop'), 'acme/shop/stages')).code == 0, run
    [row] = tenants.records(SHOP)
    assert row['repository'] == 'https://git.example.invalid/acme/shop.git'
    assert row['commit'] == ours.git('rev-parse', 'HEAD').strip()
    assert len(row['images']) == 1, row
    assert (run := build(CART, 'acme/shop/other')).code == 1 and 'may not publish' in run.errors, run
    assert (run := build(CART, 'acme/cart')).code == 0, run


@slow
def test_fifty_repositories_build_through_one_server(world):
    tenants = Tenants(world, 'ab').start()
    jobs = [tenants.served(Tenant(f'project{number}', 100 + number)) for number in range(50)]

    def build(number):
        out = world.path(f'out-{number}')
        steps = f'FROM BASE AS build\n{STAMP}{SECRET}FROM scratch\nCOPY --from=build /stamp /key /\n'
        jobs[number].build(jobs[number].directory(steps), '--secret=id=key,env=KEY', '-o', out, env={'KEY': f'key{number}'})
        return Path(out, 'stamp').read_text(), Path(out, 'key').read_text()

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        stamps, keys = zip(*pool.map(build, range(50)), strict=True)
    assert len(set(stamps)) == 1 and keys == tuple(f'key{number}' for number in range(50)), (stamps, keys)
    assert len(commands_run(tenants.mesh)) == 51
