"""Builds each case with `weft docker build` from a copy without git, in the `World` of `run`, and compares it with BuildKit's.

No label is left out of the comparison, so the bases are built by this command too.
"""
import concurrent.futures
import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import compare
import platform_checks
import platform_suite
import suite
from platform_checks import failure

REPOSITORY = 'conformance'
BUILD_SECONDS_MAX = 120
PLACE = re.compile(r'Dockerfile:\d+(?=\D)')
CRASH = re.compile(r'Fatal error|Swift runtime|Precondition failed')


class Builder:
    """Pushes each image under the name of its case. Builds may run at the same time."""

    def __init__(self, world):
        self.world, self.pushed = world, set()

    def image_name(self, name):
        return f'{self.world.registry.host}/{REPOSITORY}:{name}'

    def copy(self, name, source):
        context = f'{self.world.folder}/contexts/{name}'
        suite.copy_context(source, context)
        platform_suite.name_registry(context, self.world.registry)
        self.world.rename_bases(context)
        return context

    def weft(self, words, runtime):
        """The command line and the environment."""
        world = self.world
        program = [*world.user.prefix, world.user.program] if world.user else [world.weft]
        return ([*program, *words, f'--backend-storage-path={world.folder}/store', f'--home-dir={world.folder}/home'],
                world.environment | ({'WEFT_OCI_RUNTIME': runtime} if runtime else {}))

    def invocation(self, words, runtime):
        """The command line and the environment of a build."""
        return self.weft(['docker', 'build', *words], runtime)

    def error_of(self, done):
        """The message of a refusal; None if the build ended in any other way."""
        _, mark, message = done.stderr.partition('Error:')
        return message if done.returncode == 1 and mark and not CRASH.search(done.stderr) else None

    def build(self, name, context, flags=(), variables=None, runtime=None):
        world = self.world
        command, environment = self.invocation([*flags, '--push', f'--tag={self.image_name(name)}', context], runtime)
        if world.user:
            world.user.own(context)
        try:
            done = subprocess.run(command, cwd=world.folder, env=environment | (variables or {}), stdin=subprocess.DEVNULL,
                                  capture_output=True, text=True, errors='replace', timeout=BUILD_SECONDS_MAX)
        except subprocess.TimeoutExpired:
            return subprocess.CompletedProcess(command, -1, '', f'no end after {BUILD_SECONDS_MAX} s')
        if done.returncode == 0:
            self.pushed.add(name)
        return done

    def build_bases(self, busybox):
        for name in suite.BASES:
            context = self.copy(name, f'{suite.HERE}/{name}')
            if name == 'base':
                shutil.copyfile(busybox, f'{context}/busybox')
            done = self.build(name, context)
            if done.returncode:
                raise SystemExit(f'the build of {name} {failure(done)}')
            self.world.bases[name] = self.image_name(name)

    def build_case(self, name, runtime):
        flags = [f'--build-arg={key}={value}' for key, value in suite.pairs(name, 'args')]
        flags.append('--allow=network.host')
        flags += [f'--target={suite.target(name)}'] if suite.target(name) else []
        variables = {}
        for number, (key, value) in enumerate(suite.pairs(name, 'secrets')):
            flags.append(f'--secret=id={key},env=SECRET_{number}')
            variables[f'SECRET_{number}'] = value
        return self.build(name, self.copy(name, suite.folder(name)), flags, variables, runtime)

    def build_platform_case(self, name):
        flags = ['--platform=' + ','.join(platform_suite.lines(name, 'platforms')),
                 *(f'--build-arg={line}' for line in platform_suite.lines(name, 'args'))]
        return self.build(name, self.copy(name, f'{platform_suite.CASES}/{name}'), flags)


def refusal_problem(builder, done, text):
    error = builder.error_of(done)
    return None if error is not None and text in error else f'should fail with "{text}", and {failure(done)}'


def difference_problem(found):
    return 'differs:\n' + '\n'.join(found) if found else None


def case_problem(builder, name, done, allowed):
    if builder.world.limit in allowed:
        return refusal_problem(builder, done, allowed[builder.world.limit])
    if suite.is_refused(name):
        place = PLACE.match(Path(suite.folder(name), 'expected-error').read_text())
        if place and place[0] not in PLACE.findall(builder.error_of(done) or ''):
            return f'should fail at {place[0]}, and {failure(done)}'
        return f'should fail, and {failure(done)}' if builder.error_of(done) is None else None
    if done.returncode:
        return failure(done)
    want = json.loads(Path(suite.folder(name), 'reference.json').read_text())
    found = list(compare.differences(want, builder.world.fetch(builder.image_name(name))))
    return None if found == allowed.get('differences') else difference_problem(found)


def platform_case_problem(builder, name, done):
    if expected := platform_suite.lines(name, 'expected-error'):
        return refusal_problem(builder, done, expected[0])
    if done.returncode:
        return failure(done)
    have = platform_suite.describe(builder.world.registry, REPOSITORY, name, ignored_labels=())
    return difference_problem(list(platform_suite.differences(platform_checks.reference(name), have)))


def check(world, names, platform_names, allowed, busybox):
    """Yields (case, problem or None)."""
    return check_with(Builder(world), names, platform_names, allowed, busybox)


def check_with(builder, names, platform_names, allowed, busybox):
    world = builder.world
    builder.build_bases(busybox)
    if platform_names:
        platform_suite.push_bases(world.registry)
        platform_names = platform_checks.for_this_host(platform_names)
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0)) + 1) as pool:
        builds = pool.map(builder.build_case, names, [allowed.get(name, {}).get('runtime') for name in names])
        platform_builds = pool.map(builder.build_platform_case, platform_names)
        for name, done in zip(names, builds, strict=True):
            yield name, case_problem(builder, name, done, allowed.get(name, {}))
        for name, done in zip(platform_names, platform_builds, strict=True):
            yield name, platform_case_problem(builder, name, done)
    wrong = set(world.registry.tags(REPOSITORY)) ^ builder.pushed
    yield 'tags', f'missing or not asked for: {" ".join(sorted(wrong))}' if wrong else None
