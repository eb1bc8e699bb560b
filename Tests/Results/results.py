"""Results of a test run, as JSON lines in the file $WEFT_TEST_RESULTS, which all runners append to.

A test's line has `part`, `name`, `result` (passed, failed or skipped), `seconds`, `reason`, and `retried`: why its first
try timed out. A part's own line has no `name`.
"""
import json
import os

RESULTS = ('passed', 'failed', 'skipped')
SLOWEST = 20
# Characters of all failure reasons together: CI services keep only the last pages of a log.
REASONS_MAX = 8000


def record(part, name, result, seconds, reason='', retried=''):
    """Appends a line, if results are collected, and returns it."""
    row = {'part': part, 'name': name, 'result': result, 'seconds': round(seconds, 2), 'reason': reason, 'retried': retried}
    if path := os.environ.get('WEFT_TEST_RESULTS'):
        # One write with O_APPEND: parts that run at the same time do not interleave.
        with open(path, 'ab', buffering=0) as file:
            file.write(json.dumps(row).encode() + b'\n')
    return row


def read(path):
    with open(path) as file:
        return [json.loads(line) for line in file]


def shortened(text, length):
    half = length // 2
    return text if len(text) <= length else f'{text[:half]}\n[…]\n{text[len(text) - half:]}'


def outcome(rows):
    """Lines that list each retry and each failure, and then the counts."""
    lines = [f'RETRIED {row["part"]} {row["name"]}: {shortened(row["retried"], 300)}' for row in rows if row.get('retried')]
    failures = [row for row in rows if row['result'] == 'failed']
    for row in failures:
        title = f'{row["part"]} {row["name"] or "(the part)"}'
        lines.append(f'FAILED {title}: {shortened(row.get("reason", ""), REASONS_MAX // len(failures))}')
    # A part counts only where it failed without a failed test, as by a compiler error.
    explained = {row['part'] for row in failures if row['name']}
    counted = [row for row in rows if row['name'] or (row['result'] == 'failed' and row['part'].split()[0] not in explained)]
    return [*lines, ', '.join(f'{sum(row["result"] == result for row in counted)} {result}' for result in RESULTS)]


def summary(rows):
    """Lines with the slowest tests, the minutes of each part, and the outcome."""
    tests = sorted((row for row in rows if row['name']), key=lambda row: -row['seconds'])[:SLOWEST]
    lines = [f'The {len(tests)} slowest tests:'] if tests else []
    lines += [f'{row["seconds"]:7.1f} s    {row["part"]} {row["name"]}' for row in tests]
    lines.append('Parts (some run at the same time):')
    lines += [f'{row["seconds"] / 60:7.1f} min  {row["part"]}: {row["result"]}' for row in rows if not row['name']]
    lines.append(f'Retries after a timeout: {sum(bool(row.get("retried")) for row in rows)}')
    return lines + outcome(rows)
