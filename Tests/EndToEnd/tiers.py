"""Decorators that put an end-to-end test into a tier. A test without one is in the tier `standard`, which CI runs whole."""
TIERS = ('quick', 'standard', 'long')


def quick(test):
    """Runs in `cluster-config/test` without flags."""
    test.tier = 'quick'
    return test


def long(test):
    """Runs with `--long`; CI runs a share of these that depends on the commit."""
    test.tier = 'long'
    return test


def tier_of(test):
    return getattr(test, 'tier', 'standard')
