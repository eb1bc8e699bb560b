"""The guide for Docker's users, with the real buildx: its commands work as written, and print what the page shows."""
from support.buildx_world import docker_variables
from support.guide_runner import MANUAL, run_guide


def test_coming_from_docker(world):
    registry = world.registry()
    run_guide(world, (MANUAL / 'Docker.md').read_text(), registry=registry, **docker_variables(world.path('docker')))
    assert sorted(registry.tags('shop')) == ['1', '2', '3']
