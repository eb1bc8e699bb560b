"""What must hold after each job of a history, and the counts that show which shortcuts its builds took."""
import re

from changed_files_world import deltas, mirrors
from history_images import differences
from history_jobs import server_of

CHECKS = []
# Name → a pattern that the log of a job has once for each.
LOGGED = {
    'cached steps': r'(?m)^#\d+ CACHED$|^Use cached step',
    'reused werf images': r'image \S+ \(.*\) reused ',
    'hits above a rebuilt stage': r'(?s)Building step \[build .*\nUse cached step [^\n]*from=build',
    'warm cache mounts': r'cache mount /cache: (warm|moved|restored)',
}


def check(function):
    """A check takes the `Play` and a finished `Job`, and returns the lines of a complaint or nothing."""
    CHECKS.append(function)
    return function


@check
def build_succeeds(play, job):
    # A server may fail a build that loses a node (DockerBuild.md#a-builder-for-docker-buildx).
    if job.run.code and not (job.run.code == 1 and play.is_losing_node and job.options['way'] in ('buildx', 'bake')):
        return [str(job.run)]


@check
def images_equal_clean_builds(play, job):
    for name, image in (job.images or {}).items():
        if lines := differences(image, play.clean.image(job.sources, name, job.options['way'])):
            return [f'image {name}', *lines]


def count_shortcuts(play, job):
    counts, options = play.counts, job.options
    if not job.images:
        counts['failed builds'] += 1
        return
    place = 'a mesh' if options.get('mesh') else 'one host'
    counts.update({'builds': 1, 'images': len(job.images), f'{options["way"]} on {place}': 1})
    logged = {name: len(re.findall(pattern, job.run.all)) for name, pattern in LOGGED.items()}
    counts.update(logged)
    if 'host' not in options and not options.get('mesh') and options['way'] == 'docker':
        counts['imported steps'] += logged['cached steps']
    stores = [node.store for node in play.hosts.mesh.nodes.values()] + [job.store, play.hosts.store(server_of(options))]
    for name, find in ('delta layers', deltas), ('mirrors', mirrors):
        found = {path for store in stores for path in find(store)} - play.counted
        counts[name] += len(found)
        play.counted |= found
