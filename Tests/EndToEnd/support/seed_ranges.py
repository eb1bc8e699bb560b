"""The seeds that a random test runs."""
import os


def seeds(count, skipped=0):
    if 'WEFT_SEED' in os.environ:
        return [int(seed) for seed in os.environ['WEFT_SEED'].split(',')]
    first = int(os.environ.get('WEFT_FIRST_SEED', 0)) + skipped
    return range(first, first + int(os.environ.get('WEFT_SEEDS', count)))
