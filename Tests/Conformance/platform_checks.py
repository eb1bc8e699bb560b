"""Builds the cases of platform-cases with weft, staged and not, in the `World` of `run`, and compares them with BuildKit's."""
import json

import platform_suite
from support import multiarch

STAGED = '-staged'


def reference(name):
    return json.loads('\n'.join(platform_suite.lines(name, 'reference.json')))


def needs_build_platform(name):
    """Whether its reference holds only for builds on platform_suite.BUILD_PLATFORM."""
    return any('BUILD' in line for line in platform_suite.lines(name, 'Dockerfile'))


def for_this_host(names):
    """The cases whose references hold here; prints the others."""
    if multiarch.HOST == platform_suite.BUILD_PLATFORM:
        return names
    left_out = list(filter(needs_build_platform, names))
    print(f'left out, as their references are of builds on {platform_suite.BUILD_PLATFORM}:', *left_out)
    return [name for name in names if name not in left_out]


def titles(name):
    """The names of a case's images."""
    return [name] if platform_suite.lines(name, 'unstaged-only') else [name, name + STAGED]


def project(world, project_name, names):
    images = []
    for name in names:
        section = ['platform: ' + json.dumps(platform_suite.lines(name, 'platforms')),
                   'args: ' + json.dumps(platform_suite.arguments(name))]
        for title in titles(name):
            images.append((title, f'{platform_suite.CASES}/{name}', [*section, f'staged: {json.dumps(title != name)}']))
    return world.project(project_name, images)


def failure(done):
    return f'ended with {done.returncode}:\n' + '\n'.join(done.stderr.splitlines()[-12:])


def check_built(world, names, seconds):
    place = project(world, 'platforms', names)
    done, built = world.build(place, seconds=seconds)
    yield 'platforms-at-once', failure(done) if done.returncode else None
    for name in names:
        for title in titles(name):
            if title not in built:
                done, alone = world.build(place, title)
                built |= alone
            if title not in built:
                yield title, failure(done)
                continue
            have = platform_suite.describe(world.registry, 'conformance', built[title].rpartition(':')[2])
            found = list(platform_suite.differences(reference(name), have))
            yield title, 'differs:\n' + '\n'.join(found) if found else None


def check_refused(world, name):
    place, expected = project(world, f'project-{name}', [name]), platform_suite.lines(name, 'expected-error')[0]
    for title in titles(name):
        done, _ = world.build(place, title)
        is_refused = done.returncode == 1 and expected in done.stderr.partition('Error:')[2]
        yield title, None if is_refused else f'should fail with "{expected}", and {failure(done)}'


def check(world, names, seconds):
    """Yields (image, problem or None). `seconds` limits the build of all."""
    platform_suite.push_bases(world.registry)
    names = for_this_host(names)
    refused = [name for name in names if platform_suite.lines(name, 'expected-error')]
    if built := [name for name in names if name not in refused]:
        yield from check_built(world, built, seconds)
    for name in refused:
        yield from check_refused(world, name)
