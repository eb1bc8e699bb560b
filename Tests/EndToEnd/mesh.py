"""Builds over three nodes in network namespaces: work is shared, images are the same as on one host, nothing is sent twice."""
import base64, collections, glob, importlib, json, os, re, shutil, signal, subprocess, sys, time
from images import HandMade, entry, push_shell, tar
from mesh_world import Mesh, built_by, holders
from services import wait_until
from support.store_index import step_records
from tiers import long, quick, slow
from world import SHELL, busybox, finish, image, werf

SECRET = 'tell-no-node-4711'
BLOB_BYTES = 3_000_000
# Of a build that has nothing to send: calls, news of the mesh, TLS.
CHATTER_BYTES_MAX = 1_000_000
CONFORMANCE = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../Conformance')

GITERMINISM = '''giterminismConfigVersion: 1
config:
  secrets:
    allowEnvVariables: [TOKEN]
'''
# What an image's RUN writes says nothing of the time or of the host.
KINDS = {
    'copy': 'COPY --chmod=640 src /srv/src\nRUN cat /srv/src/a > /srv/a; sleep 0.5\nWORKDIR /srv/work\nENV KIND=copy\n',
    'bind': 'RUN --mount=type=bind,source=src,target=/in cat /in/a /in/deep/b > /both; sleep 0.5\nLABEL kind=bind\n',
    'cache': 'RUN --mount=type=cache,target=/cache echo x >> /cache/x; sleep 0.5; head -n 1 /cache/x > /x\nCMD ["/x"]\n',
    'secret': 'RUN --mount=type=secret,id=token wc -c < /run/secrets/token > /size; sleep 0.5\nUSER 1000:1000\n',
    'heredoc': 'RUN <<END\nset -e\necho one > /one\nsleep 0.5\necho two > /two\nEND\nCOPY <<END /three\nthree\nEND\n',
    'many': 'RUN mkdir /many; for n in $(seq 300); do echo $n > /many/$n; done\nRUN rm /many/1*; ln -s 2 /many/1; sleep 0.5\n',
    'big': 'COPY big /big\nRUN sha256sum /big > /sum; sleep 0.5\nRUN cp /big /copy\nENTRYPOINT ["/bin/sh"]\n',
}
FROM_STAGES = '''FROM scratch AS tools
COPY --chmod=755 busybox /bin/busybox
RUN ["/bin/busybox", "--install", "-s", "/bin"]
FROM tools AS left
RUN sleep 0.5; mkdir /out; echo left > /out/left
FROM tools AS right
RUN sleep 0.5; mkdir /out; echo right > /out/right
FROM scratch
COPY --from=left /out /
COPY --from=right /out/right /right
COPY src/a /
'''


def project(world):
    files = {'busybox': busybox(), 'src/a': 'a\n', 'src/deep/b': 'b\n', 'big': os.urandom(BLOB_BYTES),
             'werf-giterminism.yaml': GITERMINISM, 'Dockerfile.stages': FROM_STAGES}
    images = [image('stages', dockerfile='Dockerfile.stages'), image('staged', dockerfile='Dockerfile.copy', staged=True),
              image('on-top', dockerfile='Dockerfile.on-top', dependencies=[
                  {'image': 'copy', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'BELOW'}]}])]
    files['Dockerfile.on-top'] = 'ARG BELOW\nFROM $BELOW\nRUN sleep 0.5; cat /srv/a > top\n'
    for kind, text in KINDS.items():
        files[f'Dockerfile.{kind}'] = SHELL + text
        more = {'secrets': [{'id': 'token', 'env': 'TOKEN'}]} if kind == 'secret' else {}
        images.append(image(kind, dockerfile=f'Dockerfile.{kind}', **more))
    files['werf.yaml'] = werf(*images)
    world.variables = {'TOKEN': SECRET}
    files.update({'src/empty': '', 'src/odd name \u00fc': 'odd\n', 'src/deep/er/still/c': 'c\n', 'src/run.sh': '#!/bin/sh\n',
                  # Git makes something else of it than the commit has.
                  'src/ident': '$Id$\n', '.gitattributes': 'ident ident\n'})
    made = world.project(files)
    os.symlink('deep/b', made.folder + '/src/link')
    os.symlink('/nowhere', made.folder + '/src/dangling')
    os.chmod(made.folder + '/src/run.sh', 0o755)
    made.commit()
    return made


def module(name):
    """One of the modules that compare images with BuildKit's."""
    if CONFORMANCE not in sys.path:
        sys.path.append(CONFORMANCE)
    return importlib.import_module(name)


def described(world, ours, *flags, names=(*KINDS, 'stages', 'staged', 'on-top'), **options):
    """What every image holds, by its name."""
    place = world.path(f'export-{world.random.randrange(1 << 30):x}')
    os.makedirs(place)
    runs = [world.start(ours, 'export', name, f'--output=oci:{place}/{name}', *flags, **options) for name in names]
    for run in map(finish, runs):
        assert run.code == 0, run
    return {name: module('image').describe(f'{place}/{name}') for name in names}

def assert_same_images(left, right):
    assert left.keys() == right.keys(), (left.keys(), right.keys())
    for name in left:
        found = list(module('compare').differences(left[name], right[name]))
        assert not found, f'{name} differs: {found[:10]}'


def steps_run(run):
    """How many stages were built by anybody."""
    return sum(built_by(run).values())


@quick
def test_a_build_is_spread_and_the_same(world):
    """And a second build runs nothing; without its store the client gets layers and steps from the nodes."""
    mesh = Mesh(world)
    ours = project(world)
    first = mesh.build(ours)
    by = built_by(first)
    assert set(by) == set('abc'), f'not spread over all nodes: {by} {first}'
    stages = [stage for each in first.report['Images'].values() for stage in each['Stages']]
    assert {name for stage in stages for name in stage.get('Nodes', [])} == set('abc'), stages
    over_mesh = described(world, ours, *mesh.flags())
    alone = world.path('store-alone')
    world.build(ours, store=alone)
    assert_same_images(over_mesh, described(world, ours, store=alone))
    assert SECRET not in first.all and not any(SECRET in node.log for node in mesh.nodes.values()), 'the secret is logged'
    found = subprocess.run(
        ['grep', '-rlE', SECRET, *[node.store for node in mesh.nodes.values()]], capture_output=True, text=True).stdout
    assert not found, f'the secret is on a node\'s disk: {found}'
    second = mesh.build(ours)
    assert steps_run(second) == 0, f'a second build ran stages: {second}'
    before = {name: len(node.log) for name, node in mesh.nodes.items()}
    mesh.build(ours, store=world.path('store-new'))
    # `on-top` has the new tag of what is below in an argument.
    ran = [title for name, node in mesh.nodes.items() for title in node.titles(before[name]) if not title.startswith('on-top/')]
    assert not ran, f'nodes remember steps, and ran them again: {ran}'
    assert_same_images(over_mesh, described(world, ours, *mesh.flags(), store=world.path('store-new')))


@slow
def test_nothing_is_sent_twice(world):
    """The client sends a file once; other nodes get it, and layers, from each other."""
    mesh = Mesh(world)
    big = os.urandom(20_000_000)
    dockerfile = 'COPY big /big\nRUN sleep 1; cp /big /twice; rm /twice; echo made > /made\n'
    files = {'busybox': busybox(), 'big': big}
    images = []
    for number in range(6):
        files[f'Dockerfile.{number}'] = SHELL + f'ENV N={number}\nRUN sleep 0.{number}\n' + dockerfile
        images.append(image(f'app-{number}', dockerfile=f'Dockerfile.{number}'))
    ours = world.project({**files, 'werf.yaml': werf(*images)})
    _, start = mesh.traffic()
    run = mesh.build(ours)
    by = built_by(run)
    assert len(by) >= 2, f'all on one node: {by}'
    _, end = mesh.traffic()
    sent = end - start
    assert sent < len(big) * 1.5 + CHATTER_BYTES_MAX, f'the client sent {sent} bytes of a file of {len(big)}: {run}'
    # Another image needs the same file: nobody asks the client for it.
    ours.write({'Dockerfile.0': SHELL + 'ENV N=new\n' + dockerfile})
    ours.commit()
    _, start = mesh.traffic()
    mesh.build(ours, 'app-0')
    _, end = mesh.traffic()
    assert end - start < CHATTER_BYTES_MAX, f'the client sent {end - start} bytes of what nodes have'


@slow
def test_a_second_node_gets_files_from_the_first(world):
    mesh = Mesh(world)
    big = os.urandom(20_000_000)
    ours = world.project({'busybox': busybox(), 'big': big, 'Dockerfile': SHELL + 'COPY big /big\nRUN echo a > /a\n',
                          'werf.yaml': werf(image('app'))})
    run = mesh.build(ours)
    first = next(iter(built_by(run)))
    for name in mesh.nodes:
        if name in built_by(run):
            mesh.weft('mesh', 'drain', name)
    ours.write({'Dockerfile': SHELL + 'ENV A=b\nCOPY big /big\nRUN echo b > /b\n'})
    ours.commit()
    (_, client), (_, node) = mesh.traffic(), mesh.traffic(first)
    run = mesh.build(ours, store=world.path('store-new'))
    assert first not in built_by(run), f'a node that drains built: {run}'
    sent, gave = mesh.traffic()[1] - client, mesh.traffic(first)[1] - node
    assert sent < CHATTER_BYTES_MAX, f'the client sent {sent} bytes of what node {first} has; that gave {gave}'
    assert gave > len(big), f'node {first} gave {gave} bytes'


@slow
def test_nodes_hear_what_others_hold(world):
    """By gossip: what was made, what was there before a node began anew, and what was taken away."""
    mesh = Mesh(world)
    mesh.wait_for_members({name: 'alive' for name in 'abc'})
    ours = world.project({'busybox': busybox(), 'Dockerfile': SHELL + 'RUN echo made > /made\n', 'werf.yaml': werf(image('app'))})
    builder, = built_by(mesh.build(ours))
    made = os.listdir(mesh.nodes[builder].store + '/layers')
    layers = [name for name in made if len(name) == 64]
    step = next(name for name, body in step_records(mesh.nodes[builder].store).items() if layers[0].encode() not in body)
    assert layers, made
    for via in 'abc':
        for digest in (*layers, step, 'sha256:' + layers[0]):
            wait_until(lambda: builder in holders(mesh, digest, via), f'{via} heard that {builder} holds {digest}')
        rows = {row['name']: row['holds'] for row in json.loads(
            mesh.weft('mesh', 'availability', '--json', mesh=mesh.config(via=[via])).output)}
        assert set(rows) == set('abc') and rows[builder] >= len(layers) + 1, rows
    other = next(name for name in 'abc' if name != builder)
    shutil.rmtree(f'{mesh.nodes[builder].store}/layers/{layers[0]}')
    wait_until(lambda: builder not in holders(mesh, layers[0], other), f'{other} heard that the layer is gone')
    mesh.nodes[builder].kill()
    mesh.nodes[builder].start()
    for digest in (layers[-1], step):
        wait_until(lambda: builder in holders(mesh, digest, other), f'{other} heard it of the node that came back')
    for name in mesh.nodes:
        assert 'deprioritized' not in mesh.nodes[name].log and 'invalid signature' not in mesh.nodes[name].log
    wrong = mesh.weft('mesh', 'availability', 'nonsense')
    assert wrong.code == 1 and 'invalid digest' in wrong.all, wrong


@quick
def test_logs_stream_while_a_stage_runs(world):
    """The step ends well only if the client prints its first line while it runs."""
    mesh = Mesh(world, 'ab')
    step = ('RUN --mount=type=cache,target=/c touch /c/go /c/started; echo $((6 * 7)) is said; '
            'timeout 60 sh -c "until [ -s /c/go ]; do sleep 0.1; done" && echo $((6 * 9)) is said\n')
    ours = world.project({'busybox': busybox(), 'werf.yaml': werf(image('app')), 'Dockerfile': SHELL + step})
    process = mesh.start_build(ours)
    assert any('42 is said' in line for line in process.stdout), finish(process)
    started, = glob.glob(world.path('nodes/*/caches/*/*/started'))
    os.truncate(os.path.dirname(started) + '/go', 1)
    assert any('54 is said' in line for line in process.stdout), finish(process)
    run = finish(process)
    assert run.code == 0, run


def test_a_failing_stage_is_explained(world):
    mesh = Mesh(world, 'ab')
    ours = world.project({
        'busybox': busybox(), 'werf.yaml': werf(image('app')), 'Dockerfile': SHELL + 'RUN echo before; cat /nothing-here; exit 3\n'})
    world.fails(ours, 'build', *mesh.flags(), says=['Dockerfile:4', 'nothing-here', '3'])
    assert not mesh.stages(), mesh.stages()
    ours.write({'Dockerfile': SHELL + 'RUN echo good\n'})
    ours.commit()
    mesh.build(ours)


@slow
def test_a_build_into_a_registry(world):
    mesh = Mesh(world)
    registry = mesh.registry()
    ours = project(world)
    flags = [f'--repo={registry.host}/shop', '--insecure-registry']
    run = mesh.build(ours, *flags)
    assert len(built_by(run)) == 3, built_by(run)
    again = mesh.build(ours, *flags, store=world.path('store-new'))
    assert steps_run(again) == 0, f'what the registry has was built again: {again}'
    # A stage on top of what the registry has.
    ours.write({'Dockerfile.many': SHELL + KINDS['many'] + 'RUN cat /many/2 > /two\n'})
    ours.commit()
    more = mesh.build(ours, *flags, store=world.path('store-other'))
    assert steps_run(more) == 1, f'one stage is new: {more}'


@slow
def test_two_clients_at_once(world):
    """What both want is made once, also for the staged image, whose stages each publishes for itself."""
    mesh = Mesh(world)
    ours = project(world)
    runs = [mesh.start_build(ours, store=world.path(f'store-{n}'), home=world.path(f'home-{n}')) for n in range(2)]
    runs = [finish(process) for process in runs]
    assert all(run.code == 0 for run in runs), runs
    left, right = (described(world, ours, store=world.path(f'store-{n}')) for n in range(2))
    assert_same_images(left, right)
    # `on-top` has the tag of what is below in an argument, and that is each client's own.
    # One that waited and is called back may have begun just then: only what was finished counts.
    made = [title for node in mesh.nodes.values() for title in node.titles(that='built')]
    titles = collections.Counter(title for title in made if not title.startswith('on-top/'))
    twice = {title: count for title, count in titles.items() if count > 1}
    assert not twice and {'stages/RUN1', 'stages/RUN1.2'} <= set(titles), f'made more than once: {twice}'


@slow
def test_short_stages_go_together(world):
    """A node is given a chain of stages at once, and says of each when it is made."""
    mesh = Mesh(world, 'ab')
    count = 40
    lines = [f'COPY <<END /copied-{n}\n{n}\nEND\nRUN cat /copied-{n} > /ran-{n}; rm /copied-{n}\n' for n in range(count // 2)]
    # A branch from the middle: it does not wait for the whole chain.
    branch = 'FROM shell AS slow\nRUN sleep 3\nFROM shell\nCOPY --from=slow /bin/busybox /again\n'
    ours = world.project({
        'busybox': busybox(), 'werf.yaml': werf(image('app'), image('branch', dockerfile='Dockerfile.branch')),
        'Dockerfile': SHELL + ''.join(lines), 'Dockerfile.branch': SHELL.replace('FROM scratch', 'FROM scratch AS shell', 1) + branch})
    run = mesh.build(ours)
    together = [int(found) for node in mesh.nodes.values() for found in re.findall(r'received a batch of stages.* count=(\d+)', node.log)]
    assert together and max(together) >= count // 2, f'orders with more than one stage: {together} {run}'
    assert sum(len(node.titles()) for node in mesh.nodes.values()) >= count, run
    text = world.run(ours, 'run', 'app', *mesh.flags(), '--', 'sh', '-c', 'cat /ran-* | sort -n | tail -n 1; ls / | grep -c copied').output
    assert text.split() == [str(count // 2 - 1), '0'], text


def echoes(world, name, count=4, seconds=2):
    """Images that say who they are."""
    files = {f'Dockerfile.{n}': SHELL + f'RUN echo {name} says $(({n} + 100)); sleep {seconds}; echo {name} said $(({n} + 100))\n'
             for n in range(count)}
    images = [image(f'app-{n}', dockerfile=f'Dockerfile.{n}') for n in range(count)]
    return world.project({**files, 'busybox': busybox(), 'werf.yaml': werf(*images, project=name)}, name=name)


def test_a_build_on_a_node_s_own_host(world):
    """With the node's certificate and in its store, as `weft ca init` leaves them; nobody takes the build for the node."""
    mesh = Mesh(world, 'ab')
    world.prefix = mesh.inside('a')
    flags = {'mesh': [f'--mesh={mesh.tls}/nodes/a/mesh.yaml'], 'store': mesh['a'].store}
    ours = echoes(world, 'own', seconds=1)
    process = mesh.start_build(ours, **flags)
    while process.poll() is None:
        assert mesh.members('b') == {'a': 'alive', 'b': 'alive'}, mesh.members('b')
        time.sleep(0.2)
    run = finish(process)
    assert run.code == 0 and set(built_by(run)) == set('ab'), run
    again = mesh.build(ours, **flags)
    assert steps_run(again) == 0, f'a second build ran stages: {again}'


@long
def test_two_builds_with_one_certificate(world):
    """Each hears its own stages; one that is stopped does not stop the other."""
    mesh = Mesh(world)
    mesh.build(echoes(world, 'first', seconds=0))
    left, right = echoes(world, 'left', seconds=4), echoes(world, 'right', seconds=4)
    runs = [mesh.start_build(ours, store=world.path(f'store-{ours.name}'), home=world.path(f'home-{ours.name}')) for ours in (left, right)]
    wait_until(lambda: len([1 for node in mesh.nodes.values() for title in node.titles() if title.endswith('/RUN3')]) >= 4 + 4, 'stages run')
    time.sleep(1)
    runs[0].send_signal(signal.SIGINT)
    stopped, run = finish(runs[0]), finish(runs[1])
    assert stopped.code == 1, stopped
    assert run.code == 0, run
    for number in range(4):
        for word in ('says', 'said'):
            assert f'right {word} {number + 100}' in run.all, f'a line is missing: {run}'
    assert 'left says' not in run.all and 'right says' not in stopped.all, f'lines of another build: {run}'


@slow
def test_many_lines(world):
    """A stage that says a lot is heard, or waits; nothing is lost."""
    mesh = Mesh(world, 'ab')
    ours = world.project({'busybox': busybox(), 'werf.yaml': werf(image('app')), 'Dockerfile': SHELL + 'RUN seq 100000; echo all of $((6 * 7)) is said\n'})
    run = mesh.build(ours)
    lines = [line.split()[-1] for line in run.all.splitlines() if line.strip()]
    heard = [int(word) for word in lines if word.isdigit()]
    assert 'all of 42 is said' in run.all
    assert heard == sorted(heard), 'lines are out of order'
    assert len(heard) >= 100_000, f'{len(heard)} of 100000 lines are heard'


@slow
def test_a_base_that_only_the_client_can_pull(world):
    """Its registry wants a password, which stays with the client; its layers travel."""
    mesh = Mesh(world)
    registry = mesh.registry(locked=True)
    base = push_shell(registry, busybox())
    os.makedirs(world.path('docker'))
    word = base64.b64encode(f'{registry.USER}:{registry.PASSWORD}'.encode()).decode()
    with open(world.path('docker/config.json'), 'w') as file:
        json.dump({'auths': {registry.host: {'auth': word}}}, file)
    files = {f'Dockerfile.{n}': f'FROM {base}\nRUN sleep 1; echo {n} > /number\n' for n in range(4)}
    ours = world.project({**files, 'word': 'x', 'werf.yaml': werf(*[image(f'app-{n}', dockerfile=f'Dockerfile.{n}') for n in range(4)])})
    flags = ['--insecure-registry', f'--docker-config={world.path("docker")}']
    run = mesh.build(ours, *flags)
    assert len(built_by(run)) >= 2 and '' not in built_by(run), built_by(run)
    assert world.weft(ours, 'run', 'app-3', *flags, '--', 'cat', '/number').output == '3\n'
    into = [*flags, f'--repo={registry.host}/shop']
    run = mesh.build(ours, *into, store=world.path('store-new'))
    for node in mesh.nodes.values():
        assert registry.PASSWORD not in node.log and word not in node.log, 'the password is logged'
    found = subprocess.run(['grep', '-rlE', f'{registry.PASSWORD}|{word}', *[node.store for node in mesh.nodes.values()]],
                           capture_output=True, text=True).stdout
    assert not found, f'the password is on a node: {found}'


def test_credentials_of_a_node_are_not_for_orders(world):
    """Its host has them for upstreams: any client could name a repo that they open."""
    mesh = Mesh(world, 'a', start=False)
    registry = mesh.registry(locked=True)
    word = base64.b64encode(f'{registry.USER}:{registry.PASSWORD}'.encode()).decode()
    # The home of the client, and of the node.
    os.makedirs(world.path('user/.docker'))
    with open(world.path('user/.docker/config.json'), 'w') as file:
        json.dump({'auths': {registry.host: {'auth': word}}}, file)
    mesh['a'].settings = {'registry': {'listen': '127.0.0.1:5080', 'upstreams': [
        {'name': 'own.example', 'url': f'http://{registry.host}', 'allow': ['**']}]}}
    mesh.start()
    ours = world.project({'Dockerfile': f'FROM {push_shell(registry, busybox())}\nRUN touch /x\n', 'werf.yaml': werf(image('app'))})
    assert set(built_by(mesh.build(ours, '--insecure-registry'))) == {'a'}
    assert 'HTTP 401' in mesh['a'].log, mesh['a'].log[-2000:]


def test_two_bases_that_only_the_client_can_pull(world):
    """Stages of one shard stand on one each: neither costs a try."""
    mesh = Mesh(world, 'a')
    registry = mesh.registry(locked=True)
    base = push_shell(registry, busybox())
    other = HandMade([tar([entry('word', b'other\n')])]).push(registry, 'other', '1')
    os.makedirs(world.path('docker'))
    word = base64.b64encode(f'{registry.USER}:{registry.PASSWORD}'.encode()).decode()
    with open(world.path('docker/config.json'), 'w') as file:
        json.dump({'auths': {registry.host: {'auth': word}}}, file)
    steps = f'FROM {base}\nRUN echo one > /one\nCOPY --from={other} /word /word\nRUN cat /one /word > /both\n'
    ours = world.project({'Dockerfile': steps, 'werf.yaml': werf(image('app'))})
    flags = ['--insecure-registry', f'--docker-config={world.path("docker")}']
    run = mesh.build(ours, *flags)
    assert set(built_by(run)) == {'a'}, built_by(run)
    assert not re.findall(r'WARNING: \S+ on a: ', run.all), f'a stage was tried again: {run}'
    assert world.weft(ours, 'run', 'app', *flags, '--', 'cat', '/both').output == 'one\nother\n'


@slow
def test_a_stage_of_the_repo_that_only_the_client_can_pull(world):
    """The node that made it is gone, and the other may not speak to the repo without TLS."""
    mesh = Mesh(world, 'ab')
    registry = mesh.registry()
    steps = f'FROM {push_shell(registry, busybox())}\nRUN sleep 0.5; echo one > /one\nCOPY word /word\nRUN cat /one /word > /both\n'
    ours = world.project({'Dockerfile': steps, 'word': 'first\n', 'werf.yaml': werf(image('app', staged=True))})
    flags = [f'--repo={registry.host}/shop', '--insecure-registry']
    config = mesh.flags(work={'here': 'never'})
    mesh['b'].kill()
    assert set(built_by(mesh.build(ours, *flags, mesh=config))) == {'a'}
    mesh['a'].kill()
    mesh['b'].start()
    ours.write({'word': 'second\n'})
    ours.commit()
    assert set(built_by(mesh.build(ours, *flags, mesh=config))) == {'b'}
    assert world.weft(ours, 'run', 'app', *flags, '--', 'cat', '/both').output == 'one\nsecond\n'


@long
def test_damaged_layers_are_noticed(world):
    """Bytes of a node's blobs changed on its disk: nobody takes them for what they were."""
    mesh = Mesh(world)
    ours = project(world)
    mesh.build(ours)
    good = described(world, ours)
    damaged = 0
    for node in mesh.nodes.values():
        for path in glob.glob(node.store + '/blobs/sha256/*'):
            if os.path.getsize(path) > 1000:
                with open(path, 'r+b') as file:
                    file.seek(500)
                    file.write(b'damaged here')
                damaged += 1
    assert damaged
    mesh.build(ours, store=world.path('store-new'))
    assert_same_images(good, described(world, ours, store=world.path('store-new')))


@long
def test_five_nodes(world):
    mesh = Mesh(world, 'abcde')
    ours = echoes(world, 'wide', count=30, seconds=1)
    run = mesh.build(ours)
    assert set(built_by(run)) == set('abcde'), built_by(run)
