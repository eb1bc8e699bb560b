"""Mirrors, `weft doctor --registry` and stored downloads, together with the binary of an earlier release."""
import gzip
from pathlib import Path

from support.closed_network import ClosedNetwork
from support.docker_world import Builder, on_nodes
from support.doctor_runs import run_doctor
from support.file_server import Files
from support.released_world import answer, older_binary, running
from tiers import long
from world import Skipped


def older_docker_binary(world):
    with running(world, path := older_binary()):
        if answer(world, '--version').startswith('0.1.'):
            raise Skipped('set WEFT_OLDER_BINARY to weft 0.2.0 or later')
    return path


@long
def test_an_older_node_builds_for_a_client_with_a_mirror(world):
    network = ClosedNetwork(world)
    with running(world, older_docker_binary(world)):
        network.start()
    # An older node asks the registry itself, and would wait for a silent one.
    network.docker_hub.stop()
    network.registry('mirror.corp.test', port=5000)
    network.base('library/base')
    variables = network.daemon_config(registry_mirrors=['http://mirror.corp.test:5000'])
    builder = on_nodes(world, network.mesh, network.storage)
    builder.build(builder.directory('FROM base\nRUN cp /origin /seen\n'), '-o', world.path('out'), env=variables)
    assert Path(world.path('out/seen')).read_text() == 'library/base'
    run = run_doctor(world, *network.mesh.flags(), '--registry=docker.io/base', prefix=world.prefix, **variables)
    assert run.returncode == 0 and "an older node can't do this check" in run.stdout, run


@long
def test_a_download_that_a_release_stored_encoded_is_not_reused(world):
    builder, web = Builder(world), Files(world)
    web.body, web.headers = gzip.compress(b'plain'), {'Content-Encoding': 'gzip', 'ETag': '"1"'}
    directory = builder.directory(f'FROM scratch\nADD {web.url} /\n')
    with running(world, older_docker_binary(world)):
        builder.build(directory)
    assert builder.image(directory)['/file'].data == b'plain'
