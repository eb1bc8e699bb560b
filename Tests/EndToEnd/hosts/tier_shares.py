"""The shares of slow and long tests that CI runs."""
import tiers

# Testing.md tells developers to add this to Tests/seed.
SEED_STEP = 10_001


@tiers.quick
def test_successive_seeds_run_each_test_once(world):
    tests = tiers.discover()
    for tier, count in tiers.SHARES.items():
        taken = [title for turn in range(count) for title in tiers.share(tests, tier, 7 + turn * SEED_STEP)]
        expected = [title for title, test in tests.items() if tiers.tier_of(test) == tier and getattr(test, 'is_in_shares', True)]
        assert taken and sorted(taken) == sorted(expected), tier
