"""Template functions whose results vary: they reach the image, defeat the cache, and warn once."""
from tiers import quick

CONFIG = """configVersion: 1
project: shop
---
image: fresh
dockerfile: Dockerfile
args:
  VALUE: {{ uuidv4 }}
  UNUSED: {{ uuidv4 }}{{ if false }}{{ now }}{{ end }}
---
image: steady
dockerfile: Dockerfile
args:
  VALUE: "{{ derivePassword 1 "pin" "password" "user" "example.com" }}"
"""


@quick
def test_only_the_image_with_a_random_value_is_built_again(world):
    registry = world.registry()
    dockerfile = 'FROM scratch\nARG VALUE\nLABEL value=$VALUE\nCOPY f /\n'
    project = world.project({'werf.yaml': CONFIG, 'Dockerfile': dockerfile, 'f': 'x'})
    tags = []
    for _ in range(2):
        run = world.build(project, '--repo', f'{registry.host}/shop')
        warnings = [line for line in run.errors.splitlines() if 'defeats the cache' in line]
        assert len(warnings) == 1 and warnings[0].startswith('Warning: werf.yaml:7:13: the result of `uuidv4`'), run
        tags.append({name: image['DockerTag'] for name, image in run.report['Images'].items()})
    first, second = [{name: registry.config('shop', tag)['config']['Labels']['value'] for name, tag in built.items()}
                     for built in tags]
    assert tags[0]['steady'] == tags[1]['steady'] and first['steady'] == '6685', (tags, first)
    assert len(first['fresh']) == 36 and first['fresh'] != second['fresh'], (first, second)
