"""The guide for werf's users: its commands work as written, and print what the page shows."""
import json
from pathlib import Path

from support.guide_runner import MANUAL, run_guide
from world import need


def test_coming_from_werf(world):
    need('bash-static')
    outputs = run_guide(world, (MANUAL / 'Werf.md').read_text())
    # The guide's deployment is not run, but the report that it reads must name the image of the last build.
    image = json.loads(Path(world.path('user'), 'shop/.werf-build-report.json').read_text())['Images']['app']
    assert image['Rebuilt'] and image['DockerTag'] in outputs[-1], image
