"""Finds the user's buildkitd and buildctl."""
import os
import shutil

MISSING = 'no buildkitd is on the PATH: unpack a release of BuildKit, and name its bin/buildkitd with --buildkitd'


def add_option(parser):
    parser.add_argument('--buildkitd', metavar='PATH', default=shutil.which('buildkitd'),
                        help='a static buildkitd with buildctl beside it, as in a release of BuildKit (default: from the PATH)')


def programs(options):
    """The absolute paths of buildkitd and buildctl."""
    if not options.buildkitd:
        raise SystemExit(MISSING)
    daemon = os.path.abspath(options.buildkitd)
    paths = daemon, f'{os.path.dirname(daemon)}/buildctl'
    for path in paths:
        if not shutil.which(path):
            raise SystemExit(f'{path} is not a program: --buildkitd takes a buildkitd with buildctl beside it')
    return paths
