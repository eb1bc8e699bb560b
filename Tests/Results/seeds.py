"""The first seed of a test run. It is committed, so that a run before a submission tests what CI will test."""
import os
from pathlib import Path

FILE = Path(__file__).resolve().parents[1] / 'seed'


def export_first():
    """$WEFT_FIRST_SEED, or else the number in Tests/seed; sets the variable for the tests."""
    given = os.environ.get('WEFT_FIRST_SEED')
    text = given or FILE.read_text().strip()
    if not (text.isascii() and text.isdigit() and len(text) <= 18):
        raise SystemExit(f'{"WEFT_FIRST_SEED" if given else FILE}: "{text}" must be a whole number of at most 18 digits')
    os.environ['WEFT_FIRST_SEED'] = text
    return int(text)
