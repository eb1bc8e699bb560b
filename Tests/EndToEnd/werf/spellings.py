"""Reports and configs as other tools and editors write them."""
import json
import re
from pathlib import Path

from world import image, werf

from werf.helm_values import VALUES


def test_reports(world):
    project = world.project({'Dockerfile': 'FROM scratch\nCOPY f /f\n', 'f': 'f', 'werf.yaml': werf(image('app'))})
    repo = f'--repo={world.registry().host}/shop'
    as_json, as_env, purged = (Path(world.path(name)) for name in ('report.JSON', 'report.ENV', 'purged.JSON'))

    def reading(path):
        return [*VALUES, '--use-build-report', f'--build-report-path={path}']
    for path in (as_json, as_env):
        world.weft(project, 'build', repo, '--save-build-report', f'--build-report-path={path}')
    expected, plain = world.weft(project, *reading(as_json)).output, as_env.read_text()
    assert json.loads(as_json.read_text())['Images']['app']['DockerImageName'] in expected
    for line, encoding in ((r'\1="\2"\r', 'utf-8-sig'), (r"export \1='\2' # it's checked", 'utf-8'), (r'\1 = \2\t# a', 'utf-16')):
        text = re.sub(r'(\w+)=(.*)', line, plain.replace('=true', '=True'))
        as_env.write_bytes(f'# images\nWERF_APP_DOCKER_IMAGE_NAME=old\nOTHER="a\\"b\n{text}'.encode(encoding))
        assert world.weft(project, *reading(as_env)).output == expected, line
    as_env.write_text(plain.replace('DIGEST=', 'DIGEST="'))
    world.fails(project, *reading(as_env), says='is not a sha256 digest')
    world.weft(project, 'purge', repo, '--save-cleanup-report', f'--cleanup-report-path={purged}')
    assert json.loads(purged.read_text())


def test_a_config_in_utf_16(world):
    path = Path(world.path('mesh.yaml'))
    path.write_bytes('# from PowerShell\r\njion: []\r\n'.encode('utf-16'))
    project = world.project({'Dockerfile': 'FROM scratch\nENV a=b\n', 'werf.yaml': werf(image('app'))})
    world.fails(project, 'build', f'--mesh={path}', says='mesh.yaml:2:1: unknown key `jion`')
