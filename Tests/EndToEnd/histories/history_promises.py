"""What a history's earlier jobs promise to later ones: their refreshes, and the times of their images."""
import collections
from pathlib import Path

from histories.history_images import IDENTITY
from histories.history_jobs import server_of
from histories.history_recipes import STAMP

# Any other event of a host or a node can put a refreshed result out of reach.
HARMLESS_EVENTS = ['settle', 'restart_server', 'start_nodes']


def uptime(text=None):
    """The clock of a stamp, which steps share with the test."""
    return float((text or Path('/proc/uptime').read_bytes()).split()[0])


def place_of_cache(job, option, image):
    """A mesh has its own class, a login its own scope, and each image its own directory."""
    kind = job.options.get(option)
    return kind and ('cache', kind, 'mesh' in job.options, job.login, image if kind == 'local' else None)


def place_of_steps(job):
    if 'mesh' in job.options:
        return ('nodes', job.login)
    return ('store', job.options.get('host', job.directory) if job.options['way'] == 'docker' else server_of(job.options))


class Promises:
    """werf's images are left out: a published stage is reused without a look at its steps, and has the time of its tag."""

    def __init__(self):
        # Place → the uptime at which the last refresh that reached it began.
        self.refreshes = {}
        # An image's config without its time → the times that jobs gave it.
        self.times = collections.defaultdict(set)

    def note_event(self, name, group):
        if group in ('host', 'node') and name not in HARMLESS_EVENTS:
            self.refreshes.clear()

    def note_refreshes(self, jobs, began):
        for job in jobs:
            if 'no_cache' not in job.options or job.options['way'] == 'werf':
                continue
            places = [place_of_steps(job)] * ('here' not in job.options)
            if 'cache_min' not in job.options and 'here' not in job.options:
                places += [place_of_cache(job, 'cache_to', image) for image in job.images]
            self.refreshes |= {place: began for place in places if place}

    def latest_refresh(self, job, image):
        """0 if the job can reach none."""
        places = [place_of_steps(job), place_of_cache(job, 'cache_from', image)]
        return 0 if job.options['way'] == 'werf' else max(self.refreshes.get(place, 0) for place in places)

    @staticmethod
    def stamp(image):
        return uptime(image[STAMP].data)

    def note_times(self, job):
        for image in job.images.values():
            self.times[image[IDENTITY][0]].add(image[IDENTITY][1])
