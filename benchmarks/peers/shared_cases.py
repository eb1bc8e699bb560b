"""The cases of shared_mesh.py. Each yields the columns of its table, and its docstring is its help."""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import signal
import statistics
import sys
import time
from argparse import Namespace
from collections.abc import Iterator

import footprint
import meshnodes
import rounds
from far_client import FarClient
from shared_pool import FINISHED, SAMPLE_SECONDS, WORKER_SLOTS, Figures, Pool, new_pool
from shared_projects import STEPS_PER_IMAGE, bound, independent, least_seconds, monorepo
from support.buildx_world import Started

Columns = Iterator[tuple[str, Figures]]
BAKE = ('bake', '--provenance=false')
BLOCKING_SECONDS = 3000
SAME_STORE = 'no-op, same store'


def beside_bound(figures: Figures, seconds: float) -> Figures:
    ratio = figures['Seconds'] / seconds if seconds and figures['Outcome'] == FINISHED else None
    return figures | {'Bound, s': float(seconds), 'Ratio to the bound': ratio}


def jobs(options: Namespace) -> Columns:
    """Concurrent `weft build` jobs. All images share a first step, and then have a COPY and a RUN of their own.
    The bound is the best schedule of the sleeps. To reach: 1.2 times the bound."""
    begins = [options.over * number / max(1, options.jobs - 1) for number in range(options.jobs)]
    with new_pool(options, 'jobs', options.slots // WORKER_SLOTS) as pool:
        shared = f'RUN sleep {options.shared:g} && touch /shared'
        projects = [pool.project(independent(f'job{job}', options.images, options.sleep), shared) for job in range(options.jobs)]
        before, clients = pool.counters(), []
        for begin, project in zip(begins, projects, strict=True):
            time.sleep(max(0, before.seconds + begin - time.monotonic()))
            clients.append(pool.build(project))
        figures = pool.finish(clients, before, 1 + options.jobs * options.images * STEPS_PER_IMAGE)
    least = least_seconds([max(begin, options.shared) for begin in begins] * options.images, options.sleep, options.slots)
    yield f'{options.jobs} x {options.images} on {options.slots} slots', beside_bound(figures, least)


def bake(options: Namespace) -> Columns:
    """A monorepo by `weft build`, and on a new mesh as one bake through `weft docker serve`. Both push.
    Weft's CPU is that of the nodes with the client or the server; the bake's client is buildx.
    To reach: 1.2 times the time, twice the CPU, and no extra start."""
    images = monorepo(options.images, options.sleep)
    with new_pool(options, 'bake-build', options.slots // WORKER_SLOTS) as pool:
        built = beside_bound(pool.measure(images), bound(images, options.slots))
    built_cpu = built['CPU s of nodes'] + built['CPU s of clients']
    yield 'weft build', built | {'CPU s of weft': built_cpu}
    with new_pool(options, 'bake', options.slots // WORKER_SLOTS) as pool:
        project, (server, buildx) = pool.project(images), pool.serve()
        pid, sockets = server.process.pid, [0]
        before, server_before = pool.counters(), footprint.cpu_seconds(pid)
        baked = pool.finish([buildx.start(project, *BAKE, '--push')], before, len(images) * STEPS_PER_IMAGE,
                            lambda: sockets.append(len(footprint.tcp_peers(pid))))
        server_cpu = footprint.cpu_seconds(pid) - server_before
    cpu = baked['CPU s of nodes'] + server_cpu
    yield 'bake', beside_bound(baked, bound(images, options.slots)) | {
        'CPU s of weft': cpu, 'CPU s of the server': server_cpu, 'Server: most TCP sockets': max(sockets),
        'Ratio of time to weft build': baked['Seconds'] / built['Seconds'], 'Ratio of CPU to weft build': cpu / built_cpu}


def accepted(bakes: list[Started]) -> int:
    """Targets of running bakes for which the server has named a build record."""
    return sum(one.log.count('Mesh build') for one in bakes if one.process.poll() is None)


def wait_for_targets(bakes: list[Started], count: int, deadline: float) -> bool:
    while accepted(bakes) < count:
        if time.monotonic() > deadline or any(one.process.poll() is not None for one in bakes):
            return False
        time.sleep(SAMPLE_SECONDS)
    return True


def waiting_server(pool: Pool, pid: int, options: Namespace) -> Figures:
    time.sleep(options.settle)
    before, server_before = pool.counters(), footprint.cpu_seconds(pid)
    time.sleep(options.window)
    return {'Server: % of a core': 100 * (footprint.cpu_seconds(pid) - server_before) / options.window,
            'All nodes: % of a core': 100 * (pool.counters().nodes_cpu - before.nodes_cpu) / options.window,
            'Server: most connections to a node': footprint.most_connections(pid, meshnodes.PORT),
            **{f'Server: {name}': value for name, value in footprint.held(pid).items()}}


def targets(options: Namespace) -> Columns:
    """Targets that wait on one server, while another client holds every slot. A bake begins when those before it are accepted.
    Then that client is interrupted, and the targets run, without sleep or output.
    To reach: all are accepted and finish, on connections that do not grow with them."""
    images = independent('target', options.targets, 0)
    with new_pool(options, 'targets', options.slots // WORKER_SLOTS) as pool:
        projects = [pool.project(images[first:first + options.per_bake]) for first in range(0, len(images), options.per_bake)]
        server, buildx = pool.serve()
        blocker = pool.build(pool.project(independent('blocker', options.slots, BLOCKING_SECONDS)), '--parallel-tasks-limit=-1')
        meshnodes.wait_until(lambda: blocker.still(pool.counters().starts >= options.slots * STEPS_PER_IMAGE), 'slots are full')
        blocked, bakes, count = pool.counters(), [], 0
        for project in projects:
            bakes.append(buildx.start(project, *BAKE, '--set=*.output=type=cacheonly'))
            count = min(count + options.per_bake, len(images))
            if not wait_for_targets(bakes, count, blocked.seconds + options.timeout):
                break
        seconds = time.monotonic() - blocked.seconds
        figures, waiting = waiting_server(pool, server.process.pid, options), accepted(bakes)
        yield 'waiting', {'Outcome': FINISHED if waiting == len(images) else 'not all accepted', 'Seconds': seconds,
                          'Targets begun': count, 'Targets accepted': waiting, **figures}
        before = pool.counters()
        blocker.signal(signal.SIGINT)
        yield 'running', pool.finish(bakes, before, count * STEPS_PER_IMAGE - (before.starts - blocked.starts))


def durations(options: Namespace) -> Columns:
    """A monorepo with skewed durations, built by two clients in turn. Every image's source changes in between.
    The bound is the critical path or the work per slot. To reach: 1.25 times the bound for the second client."""
    images = monorepo(options.images, options.sleep)
    with new_pool(options, 'durations', options.slots // WORKER_SLOTS) as pool:
        for revision, name in enumerate(('first client', 'second client')):
            yield name, beside_bound(pool.measure(images, revision), bound(images, options.slots))


def slots(options: Namespace) -> Columns:
    """One `weft build` on one large worker, with an image for each slot. To reach: all slots are used."""
    with new_pool(options, 'slots', 1, options.slots) as pool:
        running = [0]
        figures = pool.measure(independent('app', options.slots, options.sleep),
                               sample=lambda: running.append(int(pool.mesh.workers[0].metrics()['weft_stages_running'])))
    yield f'{options.slots} slots', beside_bound(figures, options.sleep) | {'Most slots used': max(running)}


def idle_nodes(pool: Pool, traffic: footprint.PortTraffic, seconds: float) -> Figures:
    nodes = pool.mesh.voters + pool.mesh.workers
    sent, before = traffic.bytes(), {node: footprint.cpu_seconds(node.process.pid) for node in nodes}
    time.sleep(seconds)
    shares = {node: 100 * (footprint.cpu_seconds(node.process.pid) - before[node]) / seconds for node in nodes}
    figures: Figures = {'Bytes/s sent by a node': round((traffic.bytes() - sent) / seconds / len(nodes)),
                        'All nodes: % of a core': sum(shares.values())}
    for role, members in (('Worker', pool.mesh.workers), ('Voter', pool.mesh.voters)):
        held = [footprint.held(node.process.pid) for node in members]
        figures[f'{role}: % of a core'] = statistics.mean(shares[node] for node in members)
        figures |= {f'{role}: {name}': statistics.median_high(one[name] for one in held) for name in held[0]}
    figures['Seconds to start and meet'] = pool.mesh.join_seconds
    figures['Times a node saw a live one as dead'] = sum(node.log.count('state=dead') for node in nodes)
    return figures | {'Fewest members seen alive': int(min(node.metrics()['weft_members', 'alive'] for node in nodes))}


def idle(options: Namespace) -> Columns:
    """Idle nodes in meshes of several sizes. CPU and bytes are means, the rest are medians. Bytes are those of the peers' port,
    with headers. To reach: at most twice the sockets and CPU at any size; 100 nodes idle on one core, and then build."""
    traffic = footprint.PortTraffic(meshnodes.PORT)
    for size in options.nodes:
        with new_pool(options, f'idle-{size}', size - options.voters) as pool:
            time.sleep(options.settle)
            figures = idle_nodes(pool, traffic, options.window)
            yield f'{size} nodes', figures | (pool.measure(independent('app', options.build, 1)) if options.build else {})


def trips(options: Namespace) -> Columns:
    """Round trips of a client for one image of three steps: the slope of its median time over the delay to nodes and registry.
    The nodes have the base image. To reach: 25 cold, and 8 with nothing to do."""
    steps = {'cold': 1 + STEPS_PER_IMAGE, 'no-op': 0, SAME_STORE: 0}
    times: dict[str, dict[int, list[float]]] = {name: {delay: [] for delay in options.delays} for name in steps}
    with new_pool(options, 'trips', options.slots // WORKER_SLOTS) as pool:
        pool.measure(independent('warm-up', options.slots, 1))
        link = FarClient()
        pool.world.services.append(link)
        pool.world.prefix = link.prefix
        for number in range(options.rounds):
            for delay in rounds.rotated(times['cold'], number):
                link.seconds = delay / 1000
                project = pool.project(independent(f'app-{number}-{delay}', 1, 0), f'RUN touch /first-{number}-{delay}')
                stores = dict.fromkeys(('cold', SAME_STORE), pool.new_path('store'))
                for name, count in steps.items():
                    before = pool.counters()
                    figures = pool.finish([pool.build(project, store=stores.get(name))], before, count)
                    if figures['Outcome'] != FINISHED or (figures['Starts'] and not count):
                        sys.exit(f'shared_mesh: {name} at {delay} ms: {figures}')
                    times[name][delay].append(figures['Seconds'])
    for name, found in times.items():
        medians = {delay: statistics.median(seconds) for delay, seconds in found.items()}
        slope = statistics.linear_regression(list(medians), list(medians.values())).slope
        yield name, {f'Seconds at {delay} ms': seconds for delay, seconds in medians.items()} | {'Round trips': 1000 * slope}
