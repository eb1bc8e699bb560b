"""werf's flags and variables as pipelines write them. WerfFlagTableTests walks the whole table."""
import json
import subprocess

from support.released_world import attempt

FILES = {
    'Dockerfile': 'FROM scratch\nCOPY word /word\n', 'word': 'one\n',
    'werf.yaml': 'configVersion: 1\nproject: shop\n---\nimage: app\ndockerfile: Dockerfile\n'
                 '---\nimage: tool\ndockerfile: Dockerfile\nfinal: false\n'}


def test_a_build_job_inherits_the_variables_of_deployment(world):
    project = world.project(FILES)
    inherited = {'WERF_USE_BUILD_REPORT': '1', 'WERF_USE_CUSTOM_TAG': '%image%-v1', 'WERF_REQUIRE_BUILT_IMAGES': 'true'}
    world.fails(project, 'build', env=inherited, says='WERF_REQUIRE_BUILT_IMAGES=false')
    run = world.build(project, env={**inherited, 'WERF_REQUIRE_BUILT_IMAGES': 'false'})
    assert 'app' in run.report['Images'] and 'WERF_' not in run.errors, run


def test_hidden_aliases_and_quiet_commands(world):
    project = world.project(FILES)
    assert world.weft(project, 'build', '--quiet').output == ''
    assert attempt(world, '--dir', project.folder, 'config', '--verbose', 'list', '--images-only').output == 'app\n'
    graph = attempt(world, 'config', 'graph', cwd=project.folder, WERF_FINAL_IMAGES_ONLY='1')
    assert 'app' in graph.output and 'tool' not in graph.output, graph
    assert world.weft(project, 'host', 'cleanup', env={'WERF_QUIET': '1'}).output == ''
    run = world.weft(project, 'host', 'cleanup', '--quiet', '--dry-run', '--force')
    assert run.output and '--force has no effect' in run.errors, run


def test_werf_3_skips_an_image_that_is_not_final_with_a_warning(world):
    project = world.project(FILES)
    run = world.build(project, '--werf-version=3', 'app', 'tool')
    assert list(run.report['Images']) == ['app'] and 'the image tool is skipped' in run.errors, run
    run = world.build(project, '--werf-version=3', '--final-images-only=false', 'tool')
    assert list(run.report['Images']) == ['tool'] and 'skipped' not in run.errors, run


def test_labels_are_split_at_the_separator(world):
    layout = f'oci:{world.path("out")}'
    world.weft(world.project(FILES), 'export', 'app', f'--output={layout}',
               env={'WERF_EXPORT_ADD_LABEL_1': 'a=1,b=2\n3', 'WERF_EXPORT_ADD_LABEL_SEPARATOR': ','})
    assert json.loads(subprocess.check_output(['skopeo', 'inspect', layout]))['Labels'] == {'a': '1', 'b': '2\n3'}


def test_the_lock_server_names_the_flags_that_it_lacks(world):
    # Its directory can't be made, so it ends after the warnings.
    server = ['synchronization', '--local-lock-manager-base-dir=/dev/null/x']
    assert 'Error: --kubernetes is not supported' in attempt(world, *server, '--kubernetes').errors
    for flag in ('--ttl', '--local-stages-storage-cache-base-dir', '--kubernetes-namespace-prefix', '--kube-context'):
        assert f'Warning: {flag} has no effect' in attempt(world, *server, f'{flag}=1').errors
