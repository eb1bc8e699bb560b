"""Makes a history from a seed, and runs nothing.

A history is a JSON object. `recipes` has what each Dockerfile is made from, `settings` the options of the hosts, and `events` a
list of objects whose `do` is `build`, `probe`, or names a function of history_events.py.
"""
import random

from histories.history_events import EVENTS
from histories.history_jobs import SERVED_WAYS, WAYS, server_of
from histories.history_recipes import BULK_IMAGES, DOCKERFILE_IMAGES, SERVICES, STAPEL_IMAGE, STEPS, WERF_VERSIONS
from histories.history_tenants import LOGINS
from histories.history_world import COLLEAGUES, NODES

# Setting → the share of the histories that have it.
SETTINGS = {'three_nodes': 0.3, 'nodes_pull': 0.5, 'cache_repo': 0.2, 'on_disk': 0.25,
            'rootless_node': 0.25, 'few_ids': 0.5, 'moving_node': 0.25}
# Even seeds always have the first of these, and odd ones the second.
ALTERNATING_SETTINGS = ('rootless_node', 'moving_node')
# Option of a job → the share of the jobs that have it.
OPTIONS = {'no_cache': 0.05, 'here': 0.1, 'cache_min': 0.25}
OTHER_OPTIONS = ['mesh', 'login', 'probe', 'host', 'push', 'cache_from', 'cache_to', 'back', 'during']
# A series of builds has one way and place, so that each finds the caches of the one before it warm.
SERIES_BUILDS = 5
EDITS = ('file', 'stage', 'project')
# Most edits of a series are of these groups: a shortcut is taken only while the other inputs stay as they are.
FOCUSES = [('file',), ('file',), ('file',), ('stage',), ('stage',), ('project',), EDITS]


class Generator:
    def __init__(self, seed):
        self.random, self.decks, self.usual, self.has_probed = random.Random(seed), {}, {}, False
        self.settings = [name for name, share in SETTINGS.items() if self.chance(share) or name == ALTERNATING_SETTINGS[seed % 2]]

    def chance(self, share):
        return self.random.random() < share

    def deal(self, name, options):
        """Gives each option once before it repeats one, so that a short history has them all."""
        if not self.decks.get(name):
            self.decks[name] = self.random.sample(options, len(options))
        return self.decks[name].pop()

    def recipes(self):
        def steps(count):
            return list(dict.fromkeys(self.deal('steps', list(STEPS)) for _ in range(count)))

        # Both services copy the same files, so their layers share contents and take over each other's mirrors.
        first = self.random.choice(['copy', 'copy', 'copy_owned', 'copy_linked', 'copy_excluding'])
        stages = self.random.sample(['copy_stage', 'mount_stage'], 2)
        others = self.random.sample(['mount', 'setuid', 'download', *steps(1)], 4)
        makes = self.random.sample(['make', 'make_mounted', 'make_declared'], 2)
        passes = self.random.sample(['pass', 'inherit'], 2)
        # In `lib`, `inherit` is the writer. Its file reaches `c` through `a`, with or without a step of `a` that mounts it.
        chosen = {'lib': ['inherit'], 'a': [first, stages[0], *others[:2], makes[0], passes[0]],
                  'b': [first, stages[1], *others[2:], makes[1], passes[1]], 'c': [*steps(4), 'inherit']}
        return {name: {'steps': list(dict.fromkeys(chosen[name])), 'script': 'true', 'version': 0,
                       'staged': self.chance(0.3)} for name in DOCKERFILE_IMAGES}

    def edited_image(self, among=None):
        """Mostly one that is about to be built. Only an edit of `lib` changes what the Stapel image imports."""
        images = ['lib'] if self.chance(0.35 if STAPEL_IMAGE in self.usual['images'] else 0.08) else self.usual['images']
        return self.random.choice([name for name in images if not among or name in among] or among)

    def used_server(self):
        return server_of(self.usual)

    def used_host(self):
        """One whose store the next build uses."""
        if self.usual.get('mesh') and self.chance(0.8):
            return self.random.choice(NODES[:2])
        return self.used_server() if self.usual['way'] in SERVED_WAYS else self.usual.get('host', 'client')

    def event(self, name):
        return {'do': name, **{key: self.random.choice(values) if isinstance(values, list) else values(self)
                               for key, values in EVENTS[name].arguments.items()}}

    def drawn_event(self, *groups):
        names = [name for name, event in EVENTS.items() if event.group in groups for _ in range(event.weight)]
        return self.event(self.deal(groups, names))

    def usual_job(self, way, on_mesh):
        images = {'bake': [['a', 'b'], ['a', 'b'], ['a', 'b', 'c'], ['b', 'c']],
                  'werf': [['a'], ['b', STAPEL_IMAGE], [STAPEL_IMAGE], [STAPEL_IMAGE], ['c']]}
        job = {'way': way, 'images': self.deal(way, images.get(way, [[name] for name in [*SERVICES, 'a', 'b']]))}
        job |= {'mesh': True} if on_mesh else {}
        job |= {'push': True} if self.chance(0.3) else {}
        client = self.deal(f'client {on_mesh}', ['client', None] if on_mesh else ['client', 'client', 'runner', None])
        job |= {'host': client} if client else {}
        # Without a mesh, an empty store has nothing else to reuse.
        if self.chance(0.2) or not (on_mesh or client):
            job |= dict.fromkeys(['cache_from', 'cache_to'], self.deal('cache', ['registry', 'local']))
        return job

    def job(self):
        job = self.usual | {name: True for name, share in OPTIONS.items() if self.chance(share)}
        if 'login' in job and self.chance(0.4):
            job['login'] = self.random.choice(LOGINS)
        if 'cache_to' in job and self.chance(0.3):
            job.pop('host', None)
        useless = ['here'] * ('mesh' not in job or job['way'] in SERVED_WAYS) + ['cache_min'] * ('cache_to' not in job)
        return {key: value for key, value in job.items() if key not in useless}

    def build(self):
        jobs = [self.job()]
        while len(jobs) < 3 and self.chance(0.25):
            other = self.job() if self.chance(0.6) else self.usual_job(self.random.choice(list(WAYS)), 'mesh' in self.usual)
            # Two clients that write one directory replace each other's index.
            jobs.append({key: value for key, value in other.items() if (key, value) != ('cache_to', 'local')}
                        | {'back': self.random.choice([1, 1, 2, 4])})
        is_losing = 'mesh' in self.usual and self.chance(0.08)
        losses = ['kill_node', 'stop_node', *['change_address'] * 2 * ('moving_node' in self.settings)]
        return {'do': 'build', 'jobs': jobs, **({'during': self.event(self.random.choice(losses))} if is_losing else {})}

    def refresh(self):
        """A nightly job for any service. Where it can, it has a host of its own, so the usual one keeps the old results."""
        job = self.usual | {'no_cache': True, 'images': [self.random.choice(SERVICES)]}
        if 'mesh' in job or 'cache_to' in job:
            job = {key: value for key, value in job.items() if key != 'host'} | {'way': 'docker'}
        return {'do': 'build', 'jobs': [job]}

    def needs_new_server(self):
        """A warm server takes nothing from a remote cache."""
        return self.usual['way'] in SERVED_WAYS and 'cache_from' in self.usual and 'mesh' not in self.usual and self.chance(0.6)

    def probe(self):
        """Rounds repeat, so that some probes are cache hits. The protected branch comes first, for reviews to start from."""
        groups = [LOGINS[1:3], LOGINS[3:], [LOGINS[0], LOGINS[4]], COLLEAGUES]
        logins = self.deal('probes', groups) if self.has_probed else LOGINS[:1]
        self.has_probed = True
        return {'do': 'probe', 'logins': logins, 'way': 'buildx' if self.usual['way'] in SERVED_WAYS else 'docker',
                'number': self.random.randrange(3), 'is_kept': self.deal('kept', [True, False])}

    def series(self, way, on_mesh):
        self.usual = self.usual_job(way, on_mesh)
        if on_mesh and self.deal('logins', [True, False]):
            self.usual['login'] = LOGINS[0]
        focus = self.deal('focus', FOCUSES) if set(BULK_IMAGES) & set(self.usual['images']) else EDITS
        for number in range(SERIES_BUILDS):
            if number and self.chance(0.45):
                yield self.drawn_event('host')
            if number and self.needs_new_server():
                yield {'do': 'replace_server', 'host': self.used_server()}
            if 'mesh' in self.usual and self.chance(0.3):
                yield self.drawn_event('node')
            if number == 1 and on_mesh and 'moving_node' in self.settings and self.deal('moves', [True, False]):
                yield self.event('change_address')
            for _ in range(self.random.choice([1, 1, 2, 3]) if number else 0):
                yield self.drawn_event(*(focus if self.chance(0.8) else EDITS))
            if number == SERIES_BUILDS // 2 and way != 'werf' and self.chance(0.6):
                yield self.refresh()
            yield self.build()
            if 'login' in self.usual and number % 2 == 0:
                yield self.probe()


def generate(seed):
    """It has a series for each way, on one host and on a mesh, where half log in. Its first event makes the services alike."""
    generator = Generator(seed)
    places = [(way, on_mesh) for way in WAYS for on_mesh in (False, True)]
    generator.random.shuffle(places)
    recipes = generator.recipes()
    recipes['lib']['werf'] = WERF_VERSIONS[seed % len(WERF_VERSIONS)]
    return {'recipes': recipes, 'settings': generator.settings,
            'events': [generator.event('touch_all'), *(event for place in places for event in generator.series(*place))]}


def build_count(history):
    return sum(len(event.get('jobs', [])) for event in history['events'])


def features():
    """What `without` can leave out."""
    return [*EVENTS, *STEPS, *WAYS, *SETTINGS, *OPTIONS, *OTHER_OPTIONS, 'staged']


def without(history, names):
    """The history without these events, steps, ways, settings and options."""
    def kept(event):
        if event['do'] != 'build':
            return None if event['do'] in names or event.get('step') in names else event
        jobs = [{key: value for key, value in job.items() if key not in names}
                for job in event['jobs'] if job['way'] not in names]
        during = 'during' in event and 'during' not in names and kept(event['during'])
        return jobs and {'do': 'build', 'jobs': jobs, **({'during': during} if during else {})}

    return {'recipes': {name: recipe | {'steps': [step for step in recipe['steps'] if step not in names],
                                        'staged': recipe['staged'] and 'staged' not in names}
                        for name, recipe in history['recipes'].items()},
            'settings': [name for name in history['settings'] if name not in names],
            'events': [event for event in map(kept, history['events']) if event]}
