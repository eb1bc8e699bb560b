"""What must hold after each job of a history, and the counts that show which shortcuts its builds took."""
import re

from support.changed_files_world import layer_mirrors, listed, mirrors

from histories.history_images import IDENTITY, Entry, differences

CHECKS = []


def check(function):
    """A check takes the `Play` and a finished `Job`, and returns the lines of a complaint or nothing."""
    CHECKS.append(function)
    return function


@check
def build_succeeds(play, job):
    if job.run.code:
        return [str(job.run)]


@check
def images_equal_clean_builds(play, job):
    for name, image in job.images.items():
        if lines := differences(image, play.clean.image(job.sources, name, job.options['way'])):
            return [f'image {name}', *lines]


@check
def werf_3_finds_what_was_built(play, job):
    """werf takes the oldest tag of an anchor's digest. Jobs that overlap may displace each other's anchors."""
    for name, tag in job.anchors.items() if job.is_alone else []:
        play.counts['anchors'] += 1
        oldest = min(other for other in play.hosts.registry.tags('stages') if re.fullmatch(tag[:56] + r'-\d{13}', other))
        if oldest != tag:
            return [f'image {name} is {tag}, and werf 3 takes {oldest}']


@check
def refreshes_are_not_undone(play, job):
    for name, image in job.images.items():
        if began := play.promises.latest_refresh(job, name):
            play.counts['images after a refresh'] += 1
            if play.promises.stamp(image) < began:
                return [f'image {name} has a result of {play.promises.stamp(image)} s, which was refreshed at {began} s']


@check
def cache_hits_keep_the_digest(play, job):
    for name, image in job.images.items() if has_only_hits(job) else []:
        config, created = image[IDENTITY]
        if earlier := play.promises.times.get(config):
            play.counts['images with a kept digest'] += 1
            if created not in earlier:
                return [f'image {name} has the time {created}, and had {sorted(earlier)}']


@check
def exports_move_no_tag(play, job):
    """So a registry with immutable tags would have had the same history."""
    if job.options.get('cache_to') == 'registry' and (replaced := play.hosts.cache('registry', None).untagged()):
        return [f'manifests of the cache have lost their tags: {sorted(replaced)}']


def has_only_hits(job):
    return job.options['way'] != 'werf' and not logged_steps(job.run.all)[1]


def logged_steps(log):
    """The titles of the steps that were cache hits, and of those that ran, from a log of weft or of buildx."""
    cached, ran = re.findall(r'(?m)^Use cached step (.*)', log), re.findall(r'(?m)^Building step (.*) seconds\)$', log)
    for number, title in set(re.findall(r'(?m)^(#\d+) (\[.*\d+/\d+(?: on \S+)?\] (?:RUN|COPY|ADD).*)', log)):
        (cached if f'\n{number} CACHED\n' in log else ran).append(title)
    return cached, ran


def count_shortcuts(play, job):
    counts, on_mesh = play.counts, 'mesh' in job.options
    cached, ran = logged_steps(job.run.all)
    is_stage_rebuilt = any(re.search(r'\bbuild \d+/', title) for title in ran)
    entries = [entry for image in job.images.values() for entry in image.values() if isinstance(entry, Entry)]
    counts.update({
        'builds': 1, 'images': len(job.images), f'{job.options["way"]} on {"a mesh" if on_mesh else "one host"}': 1,
        'builds with a scope': bool(job.login), 'cached steps': len(cached),
        'imported steps': len(cached) * (job.is_cold and not on_mesh),
        'hits above a rebuilt stage': is_stage_rebuilt * sum('from=build' in title for title in cached),
        'reused werf images': len(re.findall(r'image \S+ \(.*\) reused ', job.run.all)),
        'warm cache mounts': len(re.findall(r'cache mount /cache: (warm|moved|restored)', job.run.all)),
        'warm objects': len(re.findall(r'cache mount /objects: (warm|moved)', job.run.all)),
        'restored objects': job.run.all.count('cache mount /objects: restored'),
        'restored passed files': len(re.findall(r'cache mount /(passed|linked): restored', job.run.all)),
        'files put back': job.run.all.count('of its writers put back'),
        'unconfirmed files': job.run.all.count('has not changed it again'),
        'merged mounts': job.run.all.count('overlapping run'),
        'missing snapshots': job.run.all.count('no host has the files that earlier steps left'),
        'files with attributes': sum(bool(entry.attributes) for entry in entries),
        'hard links': sum(bool(entry.names) for entry in entries)})
    stores = [node.store for node in play.hosts.mesh.nodes.values()] if on_mesh else [job.store]
    for name, find in ('listed layers', listed), ('mirrors of layers', layer_mirrors), ('mirrors', mirrors):
        found = {path for store in stores for path in find(store)} - play.counted
        counts.update({name: len(found), f'{name} on nodes': len(found) * on_mesh})
        play.counted |= found
