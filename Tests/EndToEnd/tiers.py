"""Tiers of end-to-end tests, and the choice of those that run. A test without a decorator is `standard`: CI runs it."""
import importlib
from pathlib import Path

TIERS = ('quick', 'standard', 'slow', 'long')
# CI runs one share of each of these tiers, chosen by its seed.
SHARES = {'slow': 8, 'long': 32}


def quick(test):
    """Runs in `cluster-config/test` without flags."""
    test.tier = 'quick'
    return test


def slow(test):
    """Runs when it or its file is named, and with `--long`; CI runs a share of these (Testing.md#tiers)."""
    test.tier = 'slow'
    return test


def long(test):
    """Runs with `--long`; CI runs a share of these that depends on Tests/seed."""
    test.tier = 'long'
    return test


def very_long(test):
    """Runs with `--long`, and is in no share: CI has no time for it."""
    test.is_in_shares = False
    return long(test)


def host_network(test):
    """Starts in the host's network, to reach its package sources. It calls `leave_host_network` before it starts a daemon,
    except a loopback registry for a build that needs those sources."""
    test.has_host_network = True
    return test


def tier_of(test):
    return getattr(test, 'tier', 'standard')


def discover():
    """`file/name` → function, for each `test_name` of the files in this directory and its subdirectories."""
    root, found, modules = Path(__file__).resolve().parent, {}, {}
    for path in sorted(root.rglob('[a-z]*.py'), key=lambda path: path.name):
        module = '.'.join(path.relative_to(root).with_suffix('').parts)
        for name, test in vars(importlib.import_module(module)).items():
            if name.startswith('test_') and test.__module__ == module:
                assert modules.setdefault(path.stem, module) == module, f'two files of tests are named {path.name}'
                found[f'{path.stem}/{name.removeprefix("test_")}'] = test
    return found


def share(tests, tier, seed):
    """Titles of the tier's tests for this seed. Any SHARES[tier] consecutive seeds cover all but `very_long`."""
    titles = [title for title, test in tests.items() if tier_of(test) == tier and getattr(test, 'is_in_shares', True)]
    return titles[seed % SHARES[tier]::SHARES[tier]]


def named(tests, name):
    """Titles of the tests of the directory `name/`, or of the file `name`; if there is neither, those that contain it."""
    if in_directory := [title for title, test in tests.items() if name == test.__module__.rpartition('.')[0] + '/']:
        return in_directory
    return [title for title in tests if title.startswith(name + '/')] or [title for title in tests if name in title]
