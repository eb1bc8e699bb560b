#!/usr/bin/env python3
"""Builds one of the Swift benchmark programs in .build/benchmarks, and runs it with limits on time and memory.

    benchmarks/program.py [--large] MembershipTable|AvailabilityTable|SchedulerDrain [ARGUMENT…]

Other arguments after the name go to the program, --help too. The gossip figures of RESULTS.md come from:

    benchmarks/program.py --large MembershipTable --growth-only --sizes 10,30,100,300,1000 --picture FILE
    benchmarks/program.py --large MembershipTable --sizes 10,30,100,300 --seconds 120
    benchmarks/program.py --large AvailabilityTable --sizes 10,30,100,300 --picture FILE

AvailabilityTable needs `--gained 0` for 1,000 nodes; without it, that simulation has never finished.
"""
# mypy: allow-untyped-calls
import argparse
import subprocess
import sys

sys.dont_write_bytecode = True
import staging  # noqa: E402
from peers import bounds  # noqa: E402

# A later --sizes overrides these.
LARGE_ARGUMENTS = {'MembershipTable': ['--sizes', '10,30,100,300,1000,3000,5000'],
                   'AvailabilityTable': ['--sizes', '10,30,100,300'],
                   'SchedulerDrain': []}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('name', choices=LARGE_ARGUMENTS)
    parser.add_argument('arguments', nargs=argparse.REMAINDER)
    options = bounds.parse(parser)
    if '--large' in options.arguments:
        options.arguments.remove('--large')
        options.large = True
    bounds.enter_setup()
    program = staging.build(options.name)
    bounds.enter(options)
    code = subprocess.call([program, *(LARGE_ARGUMENTS[options.name] if options.large else []), *options.arguments])
    return code if code >= 0 else 128 - code


if __name__ == '__main__':
    sys.exit(main())
