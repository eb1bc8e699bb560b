"""Makes a failing history short. It runs nothing itself."""
import functools
import time

from histories.history_generator import OPTIONS, OTHER_OPTIONS, without


def with_events(history, events):
    return history | {'events': events}


def last_builds(history):
    """Builds take the time, so the first tries keep every edit and only the last few builds."""
    builds = [index for index, event in enumerate(history['events']) if event['do'] == 'build']
    for count in 1, 2, 3, 5, 10:
        yield with_events(history, [event for index, event in enumerate(history['events']) if index not in builds[:-count]])


def fewer_events(size, history):
    """Leaves out runs of `size` events. The last event is the one that fails."""
    *events, last = history['events']
    for start in reversed(range(0, len(events) if len(events) > size // 2 else 0, size)):
        yield with_events(history, [*events[:start], *events[start + size:], last])


def fewer_jobs(history):
    events = history['events']
    for index, event in enumerate(events):
        jobs = event.get('jobs', [])
        for at, job in enumerate(jobs):
            fewer_images = [[job | {'images': [other for other in job['images'] if other != name]}] for name in job['images']]
            for replacement in [[]] * (len(jobs) > 1) + fewer_images * (len(job['images']) > 1):
                changed = event | {'jobs': jobs[:at] + replacement + jobs[at + 1:]}
                yield with_events(history, [*events[:index], changed, *events[index + 1:]])


def fewer_features(history):
    steps = sorted({step for recipe in history['recipes'].values() for step in recipe['steps']})
    groups = [steps, history['settings'], steps[:len(steps) // 2], steps[len(steps) // 2:]]
    for names in groups + [[name] for name in [*OTHER_OPTIONS, *OPTIONS, 'staged', *history['settings'], *steps]]:
        yield without(history, names)


def shrink(history, failure, play, seconds):
    """The shortest history found within about `seconds` that fails the same check, and its failure."""
    end, tried = time.monotonic() + seconds, []
    history = with_events(history, history['events'][:failure.index + 1])
    runs = [functools.partial(fewer_events, size) for size in (64, 32, 16, 8, 4, 2, 1)]
    for candidates in last_builds, *runs, fewer_jobs, fewer_features, runs[-1]:
        remaining = candidates(history)
        while (candidate := next(remaining, None)) and time.monotonic() < end:
            if candidate == history or candidate in tried:
                continue
            tried.append(candidate)
            if (found := play(candidate)) and found.check == failure.check:
                history, failure = with_events(candidate, candidate['events'][:found.index + 1]), found
                remaining = candidates(history)
    return history, failure
