"""A build that reuses stages gives the image that a build in an empty store gives, for random projects and edits.

A seed builds a project, makes one edit, builds again (warm), and compares with a build of the edited files that shares no
store, repo or git repository with it (cold). WEFT_SEEDS=N runs N seeds from WEFT_FIRST_SEED on; WEFT_SEED=N,… runs those.
history.py covers the other ways to build and what comes between builds; this file covers the syntax of Dockerfiles.
"""
import collections
import concurrent.futures
import difflib
import json
import math
import os
import random
import shutil
import subprocess

from support.image_contents import Entry, ImageReader, differences
from support.random_dockerfiles import push_bases
from support.random_projects import RandomProject
from support.seed_ranges import seeds
from tiers import very_long
from world import Project, busybox

STANDARD_SEEDS, LONG_SEEDS = 30, 200
# Shares of the seeds. Below them the generator has decayed, and a pass says little.
VALID_SHARE_MIN, CHANGED_SHARE_MIN = 0.9, 0.55
FAILURES_SHOWN_MAX = 8

# `images` is None if the build failed.
Build = collections.namedtuple('Build', 'images tags rebuilt run')
# `fault` is the first line of `report`; both are empty if the seed passed.
Result = collections.namedtuple('Result', 'seed edit is_valid is_changed fault report')


class Violation(Exception):
    """The property does not hold."""


def write_tree(directory, old, new):
    """Touches only what differs, and rewrites files in place, as an editor does."""
    for path, file in old.items():
        if path not in new or (new[path] != file and 'link' in (file.kind, new[path].kind)):
            os.unlink(f'{directory}/{path}')
    for path, file in new.items():
        place = f'{directory}/{path}'
        if old.get(path) == file:
            continue
        os.makedirs(os.path.dirname(place), exist_ok=True)
        if file.kind == 'link':
            os.symlink(file.data, place)
            continue
        if path not in old or old[path].kind == 'link' or old[path].data != file.data:
            with open(place, 'wb') as output:
                output.write(file.data)
        os.chmod(place, 0o755 if file.kind == 'executable' else 0o644)


def tree_difference(old, new):
    def lines(tree, path):
        return [f'({tree[path].kind})', *tree[path].data.decode().replace('\0', '').splitlines()] if path in tree else []
    return [line for path in sorted(old.keys() | new.keys())
            for line in difflib.unified_diff(lines(old, path), lines(new, path), path, path, lineterm='', n=0)]


def without_history(images):
    return images and {name: {**contents, 'history': None} for name, contents in images.items()}


class Repository(Project):
    """A git repository with one commit, made with the fewest runs of git."""

    def __init__(self, folder, tree):
        self.folder = folder
        write_tree(folder, {}, tree)
        self.git('init', '-q', '--template=')
        with open(f'{folder}/.git/config', 'a') as file:
            file.write('[user]\nname = Test\nemail = test@localhost\n[commit]\ngpgsign = false\n[maintenance]\nauto = false\n')
        self.commit()


class Trial:
    """One seed."""

    def __init__(self, world, registry, reader, seed):
        self.world, self.registry, self.reader, self.seed = world, registry, reader, seed
        self.directory, self.serial = world.path('seeds', str(seed)), 0
        self.random = random.Random(seed)
        self.project = RandomProject(self.random, registry.host)
        self.is_dev, self.has_registry, self.changes_host, self.repeats, self.undoes = (
            self.random.random() < share for share in (0.3, 0.1, 0.5, 0.15, 0.15))
        self.staged_version = self.random.choice(['v1', 'v1', 'v2'])
        self.before = self.after = self.project.tree()
        self.edit, self.is_valid, self.is_changed = 'none', False, False

    def unique(self, name):
        self.serial += 1
        return f'{self.directory}/{name}-{self.serial}'

    def build(self, repository, store, *arguments, to_registry=False):
        """Without a registry `export` builds, and hands over the images in the same run."""
        report, layout, name = self.unique('report') + '.json', self.unique('layout'), f'seed-{self.seed}'
        command = ['build', f'--repo={self.registry.host}/{name}'] if to_registry else ['export', f'--output=oci:{layout}']
        run = self.world.run(
            repository, *command, *arguments, '--backend-network=none', '--save-build-report', f'--build-report-path={report}',
            store=store, home=f'{store}-home', env={'WERF_STAGED_DOCKERFILE_VERSION': self.staged_version})
        if run.code not in (0, 1):
            raise Violation(f'weft crashed\n{run}')
        if run.code:
            return Build(None, None, None, run)
        with open(report) as file:
            records = {image: record for image, record in json.load(file)['Images'].items() if image in self.project.images}
        tags = {image: record['DockerTag'] for image, record in records.items()}
        images = ({image: self.reader.from_registry(self.registry, name, tag) for image, tag in tags.items()} if to_registry
                  else self.reader.from_layout(layout))
        return Build(images, tags, [image for image, record in records.items() if record['Rebuilt']], run)

    def cold(self):
        """Images that do not depend on each other get a store each: one must not be given the other's stages."""
        repository, images = Repository(self.unique('project'), self.after), {}
        for names in [['app'], ['other']] if 'other' in self.project.images else [[]]:
            build = self.build(repository, self.unique('store'), *names)
            if build.images is None:
                return build
            images |= build.images
        return build._replace(images=images)

    def check(self):
        repository, store = Repository(self.unique('project'), self.before), self.unique('store')

        def warm(old, new):
            write_tree(repository.folder, old, new)
            if not self.is_dev:
                repository.commit()
            return self.build(repository, store, *['--dev'] * self.is_dev, to_registry=self.has_registry)

        first = self.build(repository, store, *['--dev'] * (self.is_dev and self.random.random() < 0.5),
                           to_registry=self.has_registry)
        self.make_edit(first)
        if self.has_registry and self.changes_host:
            store = self.unique('store')
        second, cold = warm(self.before, self.after), self.cold()
        self.compare(first, second, cold)
        if self.repeats and second.images:
            again = warm(self.after, self.after)
            if again.tags != second.tags or again.rebuilt:
                raise Violation('a build without an edit did not reuse everything\n'
                                f'{second.tags}\n{again.tags}\n{again.run.errors}rebuilt: {again.rebuilt}')
        if self.undoes and first.images:
            undone = warm(self.after, self.before)
            if undone.tags != first.tags:
                raise Violation(f'undoing the edit did not give the first tags\n{first.tags}\n{undone.tags}\n{undone.run.errors}')

    def make_edit(self, first):
        self.is_valid = first.images is not None
        self.edit = self.project.edit({entry.data for contents in (first.images or {}).values()
                                       for entry in contents.values() if isinstance(entry, Entry)})
        self.after = self.project.tree()

    def compare(self, first, warm, cold):
        self.is_changed = self.is_valid and cold.images is not None and (
            without_history(first.images) != without_history(cold.images))
        if warm.images == cold.images:
            return
        if warm.images is None:
            raise Violation(f'only the warm build failed\n{warm.run}')
        if cold.images is None:
            raise Violation(f'only the cold build failed\n{cold.run}')
        if (again := self.cold().images) != cold.images:
            raise Violation('\n'.join(['two cold builds differ', *differences(again or {}, cold.images)]))
        fault = 'wrong history' if without_history(warm.images) == without_history(cold.images) else (
            'stale image' if warm.images == first.images else 'wrong image')
        raise Violation('\n'.join([fault, *differences(warm.images, cold.images)]))

    def mode(self):
        return [f'WERF_STAGED_DOCKERFILE_VERSION={self.staged_version}', *['--dev'] * self.is_dev,
                *['a registry'] * self.has_registry, *['then a new store'] * (self.has_registry and self.changes_host)]

    def report(self, violation):
        shown = [f'--- {path} before the edit\n{file.data.decode().rstrip()}' for path, file in self.before.items()
                 if os.path.basename(path).startswith(('Dockerfile', 'werf.yaml', '.dockerignore', 'flags'))]
        return '\n'.join([
            f'=== seed {self.seed} ({", ".join(self.mode())}): {violation}', f'--- edit: {self.edit}',
            *tree_difference(self.before, self.after), *shown,
            f'--- repeat: WEFT_SEED={self.seed} Tests/EndToEnd/run --weft {self.world.program} never_stale'])

    def result(self):
        fault = report = ''
        try:
            self.check()
        except Violation as violation:
            fault, report = str(violation).partition('\n')[0], self.report(violation)
        except Exception:
            print(f'never_stale: seed {self.seed} did not finish', flush=True)
            raise
        shutil.rmtree(self.directory)
        return Result(self.seed, self.edit, self.is_valid, self.is_changed, fault, report)


def floor(share, count):
    """Three standard deviations below the share, so that no choice of a few seeds fails by chance."""
    return share * count - 1.5 * math.sqrt(count)


def check_seeds(world, chosen):
    registry = world.registry()
    reader = ImageReader(push_bases(registry, busybox()))
    # In memory, a build does not wait for the disk.
    os.makedirs(world.path('seeds'))
    subprocess.run(['mount', '-t', 'tmpfs', '-o', 'size=2g', 'tmpfs', world.path('seeds')], check=True)
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0)) + 1) as pool:
        results = list(pool.map(lambda seed: Trial(world, registry, reader, seed).result(), chosen))
    valid, changed = sum(result.is_valid for result in results), sum(result.is_changed for result in results)
    failed = [result for result in results if result.fault]
    summary = (f'{len(results)} seeds from {chosen[0]}: {valid} projects are valid, {changed} edits change an image, '
               f'{len(failed)} seeds fail')
    print(f'never_stale: {summary}', flush=True)
    by_kind = collections.defaultdict(list)
    for result in failed:
        by_kind[f'{result.fault} after {result.edit}'].append(result)
    assert not failed, '\n'.join([
        summary, *(group[0].report for group in list(by_kind.values())[:FAILURES_SHOWN_MAX]), '=== all failing seeds',
        *(f'{kind}: {" ".join(str(result.seed) for result in group)}' for kind, group in sorted(by_kind.items()))])
    assert valid >= floor(VALID_SHARE_MIN, len(results)), f'too few valid projects: {summary}'
    assert changed >= floor(CHANGED_SHARE_MIN, len(results)), f'too few edits change an image: {summary}'


def test_warm_builds_equal_cold_builds(world):
    check_seeds(world, seeds(STANDARD_SEEDS))


@very_long
def test_warm_builds_equal_cold_builds_for_more_seeds(world):
    check_seeds(world, seeds(LONG_SEEDS, skipped=STANDARD_SEEDS))
