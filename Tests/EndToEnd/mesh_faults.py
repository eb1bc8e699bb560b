"""What happens to nodes, links and clients while a build runs; the build ends well, or says why not."""
import os, re, signal, subprocess, time
from mesh import echoes, project, steps_run
from mesh_world import SLOTS, Mesh, built_by
from services import wait_until
from tiers import long, slow
from world import SHELL, Skipped, busybox, finish, image, werf

# What a node that does not answer may cost: it is noticed within 10 s.
NOTICE_SECONDS_MAX = 12
# Stages go on for so long without their client (`LastingStages.absenceMax`), whose silence is noticed after 15 s.
ABSENCE_SECONDS = 30
MARK = 'mark-of-a-stage'
DISK_MIB = 24


def waits(world, count, seconds, after='', name='waits'):
    """Images whose stages wait; each writes its number."""
    files = {'busybox': busybox()}
    images = []
    for number in range(count):
        files[f'Dockerfile.{number}'] = SHELL + f'RUN : {MARK} {number}; sleep {seconds}; echo {number} > /number\n{after}'
        images.append(image(f'app-{number}', dockerfile=f'Dockerfile.{number}'))
    return world.project({**files, 'werf.yaml': werf(*images)}, folder=name)


def assert_made(world, ours, count):
    for number in (0, count - 1):
        said = world.weft(ours, 'run', f'app-{number}', '--', 'cat', '/number').output
        assert said.strip() == str(number), said


def wait_for_stage(node, part='/RUN3', seconds=20):
    wait_until(lambda: any(part in title for title in node.titles()), f'a stage on {node.name}', seconds)


def busy_nodes(mesh, process, seconds=20):
    """Waits until a waiting stage runs on every node."""
    for node in mesh.nodes.values():
        if node.is_running:
            wait_for_stage(node, seconds=seconds)
    assert process.poll() is None, finish(process)


def disturbed(world, disturb, count=6, seconds=3, names='abc', noticed=NOTICE_SECONDS_MAX, before=lambda mesh: None):
    """A build during which `disturb(mesh)` happens to node b; the mesh and the run."""
    mesh = Mesh(world, names)
    before(mesh)
    ours = waits(world, count, seconds)
    process = mesh.start_build(ours)
    busy_nodes(mesh, process)
    disturb(mesh)
    # Stages that were lost wait for their node to be missed, for a slot, and for their time.
    run = finish(process, timeout=noticed + 3 * seconds + 3)
    assert run.code == 0, run
    assert_made(world, ours, count)
    return mesh, ours, run


def test_a_node_is_killed(world):
    mesh, ours, run = disturbed(world, lambda mesh: mesh['b'].kill(), noticed=2)
    assert set(built_by(run)) >= {'a', 'c'}, built_by(run)
    mesh.wait_for_members({'a': 'alive', 'b': 'dead', 'c': 'alive'})
    # It comes back: what it left is ended first, and it works again.
    mesh['b'].start()
    mesh.wait_for_members({name: 'alive' for name in 'abc'})
    assert not [words for words in mesh.stages() if MARK in words], mesh.stages()
    more = waits(world, 6, 1, 'RUN echo more > /more\n', name='more')
    assert set(built_by(mesh.build(more))) == set('abc')


@slow
def test_a_node_is_paused(world):
    mesh, ours, run = disturbed(world, lambda mesh: mesh['b'].pause())
    assert set(built_by(run)) >= {'a', 'c'}, built_by(run)
    mesh['b'].resume()
    mesh.wait_for_members({name: 'alive' for name in 'abc'})
    wait_until(lambda: not [words for words in mesh.stages() if MARK in words], 'the stages of the paused node end', 10)
    more = waits(world, 6, 1, 'RUN echo more > /more\n', name='more')
    assert set(built_by(mesh.build(more))) == set('abc')


@long
def test_a_node_is_paused_for_a_moment(world):
    """Nothing is given up for two seconds of silence."""
    def blink(mesh):
        mesh['b'].pause()
        time.sleep(2)
        mesh['b'].resume()
    mesh, ours, run = disturbed(world, blink, noticed=4)
    assert set(built_by(run)) == set('abc'), built_by(run)
    assert 'lost' not in run.all, run


@slow
def test_a_node_is_cut_off(world):
    mesh, ours, run = disturbed(world, lambda mesh: mesh['b'].cut())
    mesh.wait_for_members({'a': 'alive', 'b': 'dead', 'c': 'alive'}, via='a')
    wait_until(lambda: not [words for words in mesh.stages() if MARK in words], 'the stages of the lonely node end', 40)
    mesh['b'].join_again()
    mesh.wait_for_members({name: 'alive' for name in 'abc'}, seconds=40)


@long
def test_a_node_that_nobody_hears(world):
    mesh, ours, run = disturbed(world, lambda mesh: mesh['b'].mute())
    mesh['b'].unmute()
    mesh.wait_for_members({name: 'alive' for name in 'abc'}, seconds=40)


@long
def test_the_client_is_cut_off_for_a_moment(world):
    """Two seconds without a network are not the end of a build."""
    mesh = Mesh(world, 'ab')
    ours = waits(world, 4, 5)
    process = mesh.start_build(ours)
    busy_nodes(mesh, process)
    space = mesh.space('me')
    subprocess.run(['ip', '-n', space, 'link', 'set', 'eth0', 'down'], check=True)
    time.sleep(2)
    subprocess.run(['ip', '-n', space, 'link', 'set', 'eth0', 'up'], check=True)
    run = finish(process)
    assert run.code == 0, run
    assert_made(world, ours, 4)


def assert_ran_once(mesh, run, name, count):
    """Each stage of `echoes`; what it said last was heard."""
    titles = [title for node in mesh.nodes.values() for title in node.titles() if title.endswith('/RUN3')]
    assert len(titles) == len(set(titles)) == count, f'a stage began twice: {sorted(titles)}'
    assert '' not in built_by(run), built_by(run)
    for number in range(count):
        assert f'{name} said {number + 100}' in run.all, f'a line is missing: {run}'


@long
def test_the_client_is_cut_off_and_comes_back(world):
    """It misses all nodes at once: they go on with its stages, and it does not begin them anew, nor itself."""
    mesh = Mesh(world, 'ab')
    ours = echoes(world, 'away', count=4, seconds=25)
    process = mesh.start_build(ours)
    busy_nodes(mesh, process)
    time.sleep(2)
    space = mesh.space('me')
    subprocess.run(['ip', '-n', space, 'link', 'set', 'eth0', 'down'], check=True)
    time.sleep(12)
    subprocess.run(['ip', '-n', space, 'link', 'set', 'eth0', 'up'], check=True)
    run = finish(process)
    assert run.code == 0, run
    assert_ran_once(mesh, run, 'away', 4)


@long
def test_all_nodes_die(world):
    def all_die(mesh):
        for node in mesh.nodes.values():
            node.kill()
    mesh, ours, run = disturbed(world, all_die, count=4, seconds=2, names='ab', noticed=4)
    assert '' in built_by(run), f'the client had to build alone: {run}'


def test_nobody_is_there(world):
    mesh = Mesh(world, 'ab', start=False)
    ours = waits(world, 2, 0)
    run = mesh.build(ours)
    assert 'no mesh node' in run.all, f'it is not said that the client builds alone: {run}'
    assert_made(world, ours, 2)
    ours.write({'Dockerfile.0': SHELL + 'RUN echo never\n'})
    ours.commit()
    world.fails(ours, 'build', *mesh.flags(work={'here': 'never'}), says='no mesh node is reachable')


@long
def test_a_node_drains(world):
    mesh = Mesh(world)
    ours = waits(world, 12, 2)
    process = mesh.start_build(ours)
    busy_nodes(mesh, process)
    run = mesh.weft('mesh', 'drain', 'b')
    assert run.code == 0, run
    taken = len(mesh['b'].titles())
    assert mesh.status()['b']['draining'], mesh.status()
    run = finish(process)
    assert run.code == 0, run
    assert len(mesh['b'].titles()) <= taken, f'a node that drains took more: {mesh["b"].titles()}'
    # What ran there was not lost.
    titles = [title for node in mesh.nodes.values() for title in node.titles() if '/RUN3' in title]
    assert len(titles) == len(set(titles)) == 12, f'a stage ran twice: {sorted(titles)}'


@long
def test_a_node_is_asked_to_end(world):
    mesh = Mesh(world)
    ours = waits(world, 12, 3)
    process = mesh.start_build(ours)
    busy_nodes(mesh, process)
    code = mesh['b'].stop()
    run = finish(process)
    assert run.code == 0, run
    assert code == 0 and 'has stopped' in mesh['b'].log, (code, mesh['b'].log[-1000:])
    assert sorted(mesh['b'].titles(that='built')) == sorted(mesh['b'].titles()), f'it did not wait for its stages: {mesh["b"].log}'
    titles = [title for node in mesh.nodes.values() for title in node.titles() if '/RUN3' in title]
    assert len(titles) == len(set(titles)) == 12, f'a stage ran twice: {sorted(titles)}'
    mesh.wait_for_members({'a': 'alive', 'b': 'left', 'c': 'alive'}, seconds=5)


@long
def test_a_node_joins_in_the_middle(world):
    mesh = Mesh(world, 'a')
    late = mesh.add('late')
    ours = waits(world, 12, 3)
    process = mesh.start_build(ours)
    busy_nodes_of = [mesh['a']]
    wait_for_stage(busy_nodes_of[0])
    late.start()
    run = finish(process)
    assert run.code == 0, run
    assert built_by(run).get('late', 0) >= 3, f'the new node got no work: {built_by(run)}'
    mesh.wait_for_members({'a': 'alive', 'late': 'alive'})


def stopped(world, number):
    mesh = Mesh(world)
    ours = waits(world, 6, 60)
    process = mesh.start_build(ours)
    busy_nodes(mesh, process)
    wait_until(lambda: len([words for words in mesh.stages() if MARK in words]) >= 6, 'all stages run')
    process.send_signal(number)
    return mesh, ours, finish(process, timeout=20)


def assert_stages_end(mesh, seconds):
    wait_until(lambda: not mesh.stages(), f'the stages end on the nodes; left: {mesh.stages()}', seconds)
    for node in mesh.nodes.values():
        assert node.is_running, f'{node.name} died: {node.log[-1000:]}'
    # What a stage leaves is removed before its slot is free.
    wait_until(lambda: all(row['running'] == 0 for row in mesh.status().values()), 'slots are free', 10)


@slow
def test_interrupted(world):
    mesh, ours, run = stopped(world, signal.SIGINT)
    assert run.code == 1 and 'stopped' in run.errors, run
    assert_stages_end(mesh, 3)
    mesh.build(waits(world, 3, 0, name='next'))


@long
def test_the_client_is_killed(world):
    """It could be started again: nodes can't tell that from a link that broke."""
    mesh, ours, run = stopped(world, signal.SIGKILL)
    assert_stages_end(mesh, ABSENCE_SECONDS + 10)
    mesh.build(waits(world, 3, 0, name='next'))


@long
def test_the_client_vanishes(world):
    """Its network is cut: nobody tells the nodes that it is gone. They wait for it, and end its stages by themselves."""
    mesh = Mesh(world)
    ours = waits(world, 6, 100)
    process = mesh.start_build(ours)
    busy_nodes(mesh, process)
    assert mesh.stages(on_nodes=True)
    subprocess.run(['ip', '-n', mesh.space('me'), 'link', 'set', 'eth0', 'down'], check=True)
    time.sleep(ABSENCE_SECONDS)
    assert mesh.stages(on_nodes=True), 'stages ended before their client could come back'
    wait_until(lambda: not mesh.stages(on_nodes=True), 'stages end', 60 - ABSENCE_SECONDS)
    process.kill()
    finish(process)


@long
def test_a_slow_link(world):
    """A node that is hard to reach costs time, and nothing else."""
    mesh = Mesh(world)
    mesh['b'].slow('4mbit')
    ours = world.project({
        'busybox': busybox(), 'big': os.urandom(3_000_000), 'werf.yaml': werf(*[image(f'app-{n}', dockerfile=f'Dockerfile.{n}') for n in range(6)]),
        **{f'Dockerfile.{n}': SHELL + f'RUN sleep 0.{n}\nCOPY big /big\nRUN sha256sum /big; sleep 1; echo {n} > /number\n' for n in range(6)}})
    mesh.build(ours, timeout=60)
    assert_made(world, ours, 6)
    mesh.wait_for_members({name: 'alive' for name in 'abc'})


def small_disk(world, node, mib):
    os.makedirs(node.store)
    mount = subprocess.run(['mount', '-t', 'tmpfs', '-o', f'size={mib}m', 'tmpfs', node.store], capture_output=True, text=True)
    if mount.returncode:
        raise Skipped(f'no tmpfs can be mounted: {mount.stderr.strip()}')
    world.mounts.add(node.store)


@slow
def test_a_full_disk(world):
    """A node without space refuses, or fails a stage: the others take it."""
    mesh = Mesh(world, start=False)
    small_disk(world, mesh['b'], DISK_MIB)
    mesh.start()
    ours = waits(world, 6, 1, 'RUN dd if=/dev/urandom of=/big bs=1000000 count=20; sleep 1\n')
    run = mesh.build(ours)
    assert_made(world, ours, 6)
    assert mesh['b'].is_running, mesh['b'].log[-1000:]
    # By the step that met its end, or by the node that saw it coming.
    said = re.search('o space|too much of the node|nearly full', mesh['b'].log + run.all)
    assert said or built_by(run).get('b', 0) == 0, f'nothing is said of the full disk: {run}'
    mesh.build(waits(world, 6, 0.5, name='next'))


@long
def test_a_wrong_clock(world):
    """A node an hour ahead builds as the others do."""
    mesh = Mesh(world, start=False)
    mesh['b'].start(**mesh.clock(3600))
    mesh['c'].start(**mesh.clock(-120))
    mesh.start()
    ours = project(world)
    run = mesh.build(ours)
    assert set(built_by(run)) == set('abc'), built_by(run)
    again = mesh.build(ours)
    assert steps_run(again) == 0, again
    mesh['b'].kill()
    mesh.wait_for_members({'a': 'alive', 'b': 'dead', 'c': 'alive'})
    mesh['b'].start()
    mesh.wait_for_members({name: 'alive' for name in 'abc'})


def chains(world, count, steps, seconds, name='chains'):
    """Images of several steps that nobody else makes; each writes what the one before wrote, and more."""
    files = {'busybox': busybox()}
    for number in range(count):
        lines = [f'RUN : {MARK}; sleep {seconds}; cat /said > /more 2> /dev/null; echo {number}.{step} >> /more; mv /more /said'
                 for step in range(steps)]
        files[f'Dockerfile.{number}'] = SHELL + '\n'.join(lines) + f'\nRUN echo {number} > /number\n'
    images = [image(f'app-{number}', dockerfile=f'Dockerfile.{number}') for number in range(count)]
    return world.project({**files, 'werf.yaml': werf(*images)}, folder=name)


def assert_chains(world, ours, count, steps):
    for number in range(count):
        said = world.weft(ours, 'run', f'app-{number}', '--', 'cat', '/said').output
        assert said.split() == [f'{number}.{step}' for step in range(steps)], said


@long
def test_layers_die_with_their_node(world):
    """What only the dead node had is made again."""
    mesh = Mesh(world)
    ours = chains(world, 6, 4, 1)
    process = mesh.start_build(ours)
    wait_until(lambda: any('/RUN5' in title for title in mesh['b'].titles()), 'the third step on b')
    mesh['b'].kill()
    run = finish(process)
    assert run.code == 0, run
    assert_chains(world, ours, 6, 4)


@long
def test_nodes_die_one_after_the_other(world):
    mesh = Mesh(world)
    ours = chains(world, 6, 4, 1)
    process = mesh.start_build(ours)
    for name in 'ba':
        wait_for_stage(mesh[name])
        time.sleep(1.5)
        mesh[name].kill()
    run = finish(process)
    assert run.code == 0, run
    assert_chains(world, ours, 6, 4)
    assert built_by(run).get('c', 0) > 0, built_by(run)


@long
def test_a_node_starts_again_at_once(world):
    mesh = Mesh(world)
    ours = chains(world, 6, 4, 1)
    process = mesh.start_build(ours)
    busy_nodes(mesh, process)
    for _ in range(2):
        mesh['b'].kill()
        mesh['b'].start()
        time.sleep(2)
    run = finish(process)
    assert run.code == 0, run
    assert_chains(world, ours, 6, 4)
    mesh.wait_for_members({name: 'alive' for name in 'abc'})


@long
def test_a_link_that_comes_and_goes(world):
    mesh = Mesh(world)
    ours = chains(world, 6, 4, 1)
    process = mesh.start_build(ours)
    busy_nodes(mesh, process)
    for _ in range(5):
        mesh['b'].cut()
        time.sleep(1)
        mesh['b'].join_again()
        time.sleep(0.7)
    run = finish(process)
    assert run.code == 0, run
    assert_chains(world, ours, 6, 4)
    mesh.wait_for_members({name: 'alive' for name in 'abc'}, seconds=40)


@long
def test_all_nodes_drain(world):
    """Then the client builds what is left."""
    mesh = Mesh(world, 'ab')
    ours = waits(world, 8, 2)
    process = mesh.start_build(ours)
    busy_nodes(mesh, process)
    for name in 'ab':
        run = mesh.weft('mesh', 'drain', name)
        assert run.code == 0, run
    run = finish(process, timeout=60)
    assert run.code == 0, run
    assert_made(world, ours, 8)
    assert '' in built_by(run), built_by(run)
    # And the next build begins with nobody.
    mesh.build(waits(world, 2, 0, name='next'))


@long
def test_the_client_is_paused(world):
    """Nodes have missed it when it comes back, and it finds its stages going on."""
    mesh = Mesh(world, 'ab')
    ours = echoes(world, 'paused', count=4, seconds=30)
    process = mesh.start_build(ours)
    busy_nodes(mesh, process)
    time.sleep(2)
    heard = {node: len(node.log) for node in mesh.nodes.values()}
    process.send_signal(signal.SIGSTOP)
    time.sleep(20)
    for node, place in heard.items():
        assert re.search(r'connection closed.*peer=me', node.log[place:]), f'{node.name} has not missed the client'
    process.send_signal(signal.SIGCONT)
    run = finish(process)
    assert run.code == 0, run
    assert_ran_once(mesh, run, 'paused', 4)


@long
def test_a_drain_has_an_end(world):
    """Stages that run longer than a node may take to end are made elsewhere."""
    mesh = Mesh(world, 'ab', drainTimeout='2s')
    ours = waits(world, 4, 8)
    process = mesh.start_build(ours)
    busy_nodes(mesh, process)
    assert mesh['b'].stop() == 0, mesh['b'].log[-1000:]
    assert not [title for title in mesh['b'].titles(that='built') if '/RUN3' in title], 'it waited for its stages'
    wait_until(lambda: len([1 for words in mesh.stages() if MARK in words and words.startswith('/bin/sh')]) <= SLOTS,
               'what ran on it is gone', 3)
    run = finish(process)
    assert run.code == 0, run
    assert_made(world, ours, 4)
