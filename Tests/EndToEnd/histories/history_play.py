"""Plays a history on real processes."""
import collections
import json
import shutil
import time

from services import wait_until
from support.docker_world import commands_run
from world import RUN_SECONDS_MAX

from histories.history_checks import CHECKS, count_shortcuts, has_only_hits
from histories.history_events import EVENTS
from histories.history_jobs import Job
from histories.history_promises import Promises, uptime
from histories.history_sources import Checkout, Sources
from histories.history_tenants import probe
from histories.history_world import Hosts, own_world

# `index` is that of the event after which the check named `check` complained.
Failure = collections.namedtuple('Failure', 'check index text')


class Play:
    """The state that events change. After each event the checkout is brought up to date with `sources`."""

    def __init__(self, world, history, clean, counts):
        self.hosts, self.clean, self.counts = Hosts(world, history['settings']), clean, counts
        clean.play = self
        self.sources = Sources(history['recipes'], self.hosts.base)
        self.checkout = Checkout(self.hosts.unique('checkout'), self.sources).init()
        self.branch, self.branches = 'main', {}
        self.built = [self.sources.copy()]
        self.promises = Promises()
        self.counted, self.damaged_caches = set(), set()

    def earlier(self, back):
        """The sources of so many builds ago; 1 is the last build."""
        return self.built[max(-back, -len(self.built))]

    def apply(self, event):
        """The name and the lines of the first complaint, if there is one."""
        arguments = {key: value for key, value in event.items() if key != 'do'}
        if event['do'] == 'build':
            return self.build(**arguments)
        if event['do'] == 'probe':
            return probe(self, **arguments)
        EVENTS[event['do']].function(self, **arguments)
        self.promises.note_event(event['do'], EVENTS[event['do']].group)
        self.sources.render()
        self.checkout.update(self.sources)

    def job(self, options):
        if 'back' not in options:
            return Job(self, options, self.sources, self.checkout)
        sources = self.earlier(options['back']).checked_out_over(self.sources)
        return Job(self, options, sources, Checkout(self.hosts.unique('checkout'), sources, origin=self.checkout))

    def build(self, jobs, during=None):
        """The jobs overlap. The event `during` happens when a node has started a step of theirs."""
        jobs, nodes = [self.job(options) for options in jobs], self.hosts.mesh.nodes.values()
        offsets = {node: len(node.log) for node in nodes}
        began = uptime()
        for job in jobs:
            job.is_alone = len(jobs) == 1
            job.start()
        if during:
            wait_until(lambda: any(node.titles(after=offsets[node]) for node in nodes)
                       or all(job.started.process.poll() is not None for job in jobs), 'a step starts', RUN_SECONDS_MAX)
            self.apply(during)
        # docker-registry fails requests for a blob while a client pushes it again, so no image is read before all have ended.
        for job in jobs:
            job.wait()
        self.built.append(self.sources.copy())
        # A job with only cache hits may have them from one that overlapped it.
        for job in sorted(jobs, key=has_only_hits):
            job.read()
            for check in CHECKS:
                if lines := check(self, job):
                    return check.__name__, [f'job {json.dumps(job.options)}', *lines]
            count_shortcuts(self, job)
            self.promises.note_times(job)
            shutil.rmtree(job.directory)
        if not during:
            self.promises.note_refreshes(jobs, began)


def play(parent, history, clean, counts, keeps=False, trace=lambda line: None):
    """The first `Failure`, or None."""
    with own_world(parent, 'on_disk' in history['settings'], keeps) as world:
        state = Play(world, history, clean, counts)
        for index, event in enumerate(history['events']):
            started = time.monotonic()
            try:
                complaint = state.apply(event)
            except AssertionError as error:
                complaint = f'assertion of {event["do"]}', [str(error)]
            trace(f'{index:3} {time.monotonic() - started:5.1f} s  {json.dumps(event)}')
            if crashes := world.crashes():
                complaint = 'nothing_crashes', crashes
            if complaint:
                return Failure(complaint[0], index, '\n'.join(complaint[1]))
        counts['steps on nodes'] += len(commands_run(state.hosts.mesh))
        counts.update(state.hosts.laptop.counts() if state.hosts.laptop else {})
    return None
