"""The events of a history. Each is a function of the `Play` and of its JSON arguments.

An event does nothing where it does not apply, so any part of a history is a history too.
"""
import collections
import os
import random
import shutil
import subprocess
import time
from pathlib import Path

from services import wait_until
from support.damage_world import BLOB_DAMAGES
from support.docker_world import SETTLE_SECONDS, rewrite
from support.remote_cache_world import LocalCache, damage_at_random
from support.store_index import INDEX_DAMAGES
from world import RUN_SECONDS_MAX

from histories.history_recipes import IDLE_SCRIPTS, IMAGES, SCRIPTS, SERVICES, STEPS, STORED_PATHS, WERF_VERSIONS
from histories.history_sources import DIRECTORY, START_TIME, Checkout, File, filled
from histories.history_world import FIRST_NODE, LAPTOP, NODES

# `arguments`: name → a list to draw from, or a function of the generator.
Event = collections.namedtuple('Event', 'function group weight arguments')
EVENTS = {}

# Few, so that edits meet each other. `a.b` and `a0` stand on either side of `a/` in a tar.
DIRECTORIES = ['src/a', 'src/a/skip', 'src/dir', 'src/empty']
PATHS = [*DIRECTORIES, 'src/a.b', 'src/a0', 'src/a/a', 'src/below', 'src/dir/x', 'src/é', 'src/tool', 'src/bulk/3', 'src/bulk/7']
# Steps fail without these, so they are only written to.
REQUIRED = ['config', 'deps.txt']
EXISTING = [*REQUIRED, 'config', 'src/a0', 'src/a0', 'src/dir/x', 'src/tool', 'src/bulk/3']
MODES = ['644', '600', '444', '755', '750', '4755', '2775', '1777']
IGNORE_RULES = ['src/a', '**/skip', 'src/bulk/1*', 'src/dir/*', '!src/a/a', 'Dockerfile']


def event(group, weight, **arguments):
    """Before a build, the generator draws by weight from the groups of edits (`file`, `stage`, `project`), from `host`, and
    for a mesh from `node`."""
    def register(function):
        EVENTS[function.__name__] = Event(function, group, weight, arguments)
        return function
    return register


def image(generator):
    return generator.edited_image()


def service(generator):
    return generator.edited_image(among=SERVICES)


def host(generator):
    return generator.used_host()


def number(generator):
    return generator.random.randrange(1000)


def at(image, path):
    return f'{IMAGES[image].context}/{path}'


def regular_file(play, path):
    file = play.sources.files.get(path)
    return file if file and file.type == 'file' else None


@event('file', 14, image=image, path=PATHS + REQUIRED * 3, text=number, size=[0, 5, 5, 5, 5, 3000, 3000, 70_000, 1_100_000])
def write(play, image, path, text, size):
    old = regular_file(play, at(image, path))
    play.sources.put(at(image, path), File('file', old.mode if old else 0o644, filled(f'{text} ', size), None))


@event('file', 8, image=image, path=EXISTING, text=number)
def write_keeping_time(play, image, path, text):
    """Keeps the size, the mode and the inode too."""
    if old := regular_file(play, at(image, path)):
        play.sources.put(at(image, path), old._replace(data=filled(f'{text} ', len(old.data))), old.time)


@event('file', 3, path=EXISTING, text=number)
def write_alike(play, path, text):
    """Gives each service a file of one path, size and time, as a script does within one tick of the clock."""
    now = time.time_ns()
    for name in SERVICES:
        play.sources.put(at(name, path), File('file', 0o644, filled(f'{name}{text}', 5), None), now)


@event('project', 1, second=number)
def touch_all(play, second):
    moment = START_TIME + (second + 1) * 10 ** 9
    play.sources.files = {path: file._replace(time=file.time and moment) for path, file in play.sources.files.items()}


@event('file', 6, image=image, path=PATHS)
def remove(play, image, path):
    play.sources.remove(at(image, path))


@event('file', 5, image=service)
def toggle_covering_file(play, image):
    """Without it, the base's file at its place must show again."""
    if at(image, 'src/below') in play.sources.files:
        remove(play, image, 'src/below')
    else:
        write(play, image, 'src/below', 'again', 5)


@event('file', 4, image=image, path=PATHS, to=['src/a', 'src/dir', 'src/a.b', 'src/new'])
def rename(play, image, path, to):
    """Keeps the times."""
    moved = play.sources.below(at(image, path))
    play.sources.remove(at(image, path))
    for old, file in sorted(moved.items()):
        play.sources.put(at(image, to) + old.removeprefix(at(image, path)), file, file.time)


@event('file', 2, image=image, paths=[['src/a0', 'src/a/a'], ['config', 'deps.txt'], ['src/bulk/3', 'src/bulk/7']])
def swap_keeping_times(play, image, paths):
    one, other = (at(image, path) for path in paths)
    if regular_file(play, one) and regular_file(play, other):
        play.sources.files[one], play.sources.files[other] = play.sources.files[other], play.sources.files[one]


@event('file', 5, image=image, path=PATHS + ['src', 'config'], mode=MODES)
def chmod(play, image, path, mode):
    file = play.sources.files.get(at(image, path))
    if file and file.type != 'link':
        play.sources.files[at(image, path)] = file._replace(mode=int(mode, 8))


@event('file', 3, image=image, path=PATHS, target=['a0', 'dir', '../config', 'missing'])
def symlink(play, image, path, target):
    play.sources.put(at(image, path), File('link', 0o777, target.encode(), None))


@event('file', 3, image=image, path=DIRECTORIES + ['src/a0', 'src/a.b'])
def empty_directory(play, image, path):
    play.sources.put(at(image, path), DIRECTORY)


@event('file', 2, image=service, rule=IGNORE_RULES)
def toggle_ignore_rule(play, image, rule):
    old = regular_file(play, at(image, '.dockerignore'))
    rules = old.data.decode().split() if old else []
    rules = [other for other in rules if other != rule] if rule in rules else [*rules, rule]
    play.sources.put(at(image, '.dockerignore'), File('file', 0o644, '\n'.join(rules).encode(), None))


@event('project', 5, image=service, step=list(STEPS), index=[0, 1, 2, 9])
def toggle_step(play, image, step, index):
    steps = play.sources.recipes[image]['steps']
    if step in steps:
        steps.remove(step)
    else:
        steps.insert(index, step)


@event('stage', 4, image=service, script=SCRIPTS + IDLE_SCRIPTS * 4)
def set_script(play, image, script):
    play.sources.recipes[image]['script'] = script


@event('project', 3, image=service, version=number)
def set_version(play, image, version):
    """Only the last step runs again, on the stored layers of the others."""
    play.sources.recipes[image]['version'] = version


@event('project', 3, version=WERF_VERSIONS)
def set_werf_version(play, version):
    play.sources.recipes['lib']['werf'] = version


@event('project', 9, back=[2, 2, 3, 5])
def revert(play, back):
    play.sources = play.earlier(back).checked_out_over(play.sources)


@event('project', 3, back=[2, 3])
def revert_with_old_times(play, back):
    play.sources = play.earlier(back).copy()


@event('project', 6, branch=['main', 'main', 'topic', 'fix'])
def switch_branch(play, branch):
    play.checkout.commit()
    play.branches[play.branch] = play.sources.copy()
    if branch not in play.branches:
        play.checkout.git('branch', branch)
    play.checkout.git('symbolic-ref', 'HEAD', f'refs/heads/{branch}')
    play.sources, play.branch = play.branches.get(branch, play.sources).checked_out_over(play.sources), branch


@event('project', 4, in_place=[True, False])
def fresh_checkout(play, in_place):
    play.sources.files = {path: file._replace(time=file.time and time.time_ns()) for path, file in play.sources.files.items()}
    old = play.checkout
    play.checkout = Checkout(play.hosts.unique('checkout'), play.sources, origin=old)
    shutil.rmtree(old.folder)
    if in_place:
        os.rename(play.checkout.folder, old.folder)
        play.checkout.folder = old.folder


@event('host', 2)
def settle(play):
    """Afterwards weft trusts the status of the files, and may evict what the last build used."""
    time.sleep(SETTLE_SECONDS)


@event('host', 6, host=host, budget=['0B', '3MiB', '8MiB'], flags=[[], [], ['--caches'], ['--caches', '--images']])
def evict(play, host, budget, flags):
    world, store = play.hosts.world, play.hosts.store(host)
    if os.path.isdir(f'{store}/layers'):
        before = set(os.listdir(f'{store}/layers'))
        words = ['host', 'cleanup', f'--backend-storage-path={store}', f'--budget={budget}', *flags]

        def cleanup():
            """A server cleans its own store too, and the command then asks for a retry."""
            run = subprocess.run([*play.hosts.program(host), *words], env=world.environment(), cwd=world.folder,
                                 capture_output=True, text=True, timeout=RUN_SECONDS_MAX)
            return 'another cleanup' not in run.stderr and run

        done = wait_until(cleanup, 'the other cleanup of the store ends')
        assert done.returncode == 0, f'weft host cleanup: {done.stderr}'
        play.counts['evicted layers'] += len(before - set(os.listdir(f'{store}/layers')))


def stored_files(play, host, path):
    found = [file for file in Path(play.hosts.store(host)).glob(f'*/*/*/{path}') if file.is_file() and not file.is_symlink()]
    play.counts['damaged files'] += len(found)
    return found


@event('host', 4, host=host, path=STORED_PATHS)
def remove_stored_file(play, host, path):
    for file in stored_files(play, host, path):
        file.unlink()


@event('host', 4, host=host, path=STORED_PATHS, change=['content', 'content', 'size', 'mode'])
def change_stored_file(play, host, path, change):
    """A change of `content` shows only in the ctime."""
    for file in stored_files(play, host, path):
        if change == 'content':
            rewrite(file, b'!' * file.stat().st_size)
        elif change == 'size':
            file.write_bytes(b'damaged')
        else:
            file.chmod(0o606)


@event('host', 4, host=host, change=list(BLOB_DAMAGES), seed=number, share=[0.3, 1])
def damage_blobs(play, host, change, seed, share):
    """These are the states in which a power cut leaves a blob."""
    draw = random.Random(seed).random
    for file in sorted(Path(play.hosts.store(host)).glob('blobs/sha256/*')):
        if draw() < share:
            BLOB_DAMAGES[change](file)
            play.counts['damaged blobs'] += 1


@event('host', 4, host=host, change=list(INDEX_DAMAGES), seed=number)
def damage_index(play, host, change, seed):
    play.counts['damaged indexes'] += Path(play.hosts.store(host), 'index').exists()
    INDEX_DAMAGES[change](play.hosts.store(host), random.Random(seed))


@event('host', 2, kind=['registry', 'local'], seed=number, share=[0.2, 0.5])
def damage_cache(play, kind, seed, share):
    caches = [play.hosts.cache(kind, None)] if kind == 'registry' else [
        LocalCache(path) for path in sorted(Path(play.hosts.world.folder).glob('cache-*'))]
    # A second damage to a blob could undo the first.
    for cache in caches:
        if str(cache.name) not in play.damaged_caches and cache.manifests():
            play.damaged_caches.add(str(cache.name))
            damage_at_random(cache, random.Random(seed), share)


@event('host', 3, host=lambda generator: generator.used_server(), kill=[True, False])
def restart_server(play, host, kill):
    play.hosts.stop_server(host, kill)


@event('host', 1, host=lambda generator: generator.used_server())
def replace_server(play, host):
    """The next one has an empty store."""
    play.hosts.stop_server(host, is_killed=False)
    shutil.rmtree(play.hosts.store(host), ignore_errors=True)


def spare_node(play, name):
    """The node, if it runs and is not the last one that does. A laptop that needs the first node is lost in its place."""
    running, laptop = play.hosts.running_nodes(), play.hosts.laptop
    if name == FIRST_NODE and laptop and laptop.needs_first:
        name = LAPTOP
    return next((node for node in running if node.name == name and len(running) > 1), None)


@event('node', 3, node=NODES)
def stop_node(play, node):
    if found := spare_node(play, node):
        assert found.stop() == 0, f'node {node} did not stop cleanly: {found.log[-2000:]}'
        play.counts['lost nodes'] += 1


@event('node', 3, node=NODES)
def kill_node(play, node):
    if found := spare_node(play, node):
        found.kill()
        play.counts['lost nodes'] += 1


@event('node', 6)
def start_nodes(play):
    if play.hosts.has_nodes and len(play.hosts.running_nodes()) < len(play.hosts.mesh.nodes):
        play.hosts.mesh.start()
        play.counts['returned nodes'] += 1


@event('node', 0, state=['running', 'running', 'stopped', 'killed'])
def change_address(play, state):
    """The laptop is in this state when it gets a new address, unless it is off already. Afterwards it runs."""
    laptop = play.hosts.laptop
    if not (play.hosts.has_nodes and laptop and laptop.moves):
        return
    if state != 'running':
        (stop_node if state == 'stopped' else kill_node)(play, LAPTOP)
    laptop.change_address()
    if not laptop.is_running:
        laptop.start()
    laptop.wait_for_return()
    play.counts['changed addresses'] += 1
