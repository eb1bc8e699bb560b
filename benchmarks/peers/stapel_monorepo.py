#!/usr/bin/env python3
"""Makes a monorepo of Stapel images with a long history, shaped like the largest public werf project.

    benchmarks/peers/stapel_monorepo.py FOLDER [--images 1000] [--files 50000] [--commits 20000]

Of 1,000 images 760 are not final; they have 1,800 imports, and each has an imageSpec. A module is four images: its sources
(git, stageDependencies, shell), its build (imports, shell), its assets (git alone) and the final image (imports). Base images
hold tools. The image `bundle` has 400 dependencies. werf.yaml renders them from a template in each module, and
werf-rendered.yaml has the same images without templates.

The first commit has all files. Nine of ten later ones change documents, the others a module's sources or assets. The branch
`short` ends after a tenth of them. The same arguments give the same commits.
"""
import argparse
import dataclasses
import pathlib
import random
import re
import subprocess
import sys
from collections.abc import Iterator

HEAD = 'configVersion: 1\nproject: stapel-monorepo\n'
SPEC = '''imageSpec:
  config:
    labels: {module: "{{ .Name }}"}
'''
BASE = '''---
image: base-{{ .Name }}
from: scratch
final: false
git:
- add: /tools/{{ .Name }}
  to: /tools
''' + SPEC
MODULE = '''---
image: src-{{ .Name }}
from: base-{{ .Base }}
final: false
git:
- add: /modules/{{ .Name }}/src
  to: /src
  excludePaths: ["**/*.md"]
  stageDependencies:
    install: ["**/*"]
shell:
  install:
  - echo {{ .Name }} > /src/version
''' + SPEC + '''---
image: build-{{ .Name }}
from: base-{{ .Base }}
final: false
import:
- {image: "src-{{ .Name }}", add: /src, to: /src, before: install}
shell:
  install:
  - echo "$(< /src/0/file0.txt)" > /program
''' + SPEC + '''---
image: assets-{{ .Name }}
from: scratch
final: false
git:
- add: /modules/{{ .Name }}/assets
  to: /assets
''' + SPEC + '''---
image: module-{{ .Name }}
from: scratch
''' + SPEC + '''import:
- {image: "build-{{ .Name }}", add: /program, to: /program, before: setup}
- {image: "assets-{{ .Name }}", add: /assets, to: /assets, before: setup}
'''
# In MODULE; the others take tools from base images.
MODULE_IMPORTS = 3
TOOLS = 8
# Modules whose files the history changes.
ACTIVE = 3
DOCUMENTS = 100


@dataclasses.dataclass(frozen=True)
class Shape:
    images: int = 1000
    files: int = 50_000
    commits: int = 20_000

    @property
    def modules(self) -> int:
        return self.images * 24 // 100 - 1

    @property
    def bases(self) -> int:
        return self.images - 1 - 4 * self.modules

    @property
    def imports(self) -> int:
        return self.images * 18 // 10

    @property
    def dependencies(self) -> int:
        return self.images * 4 // 10


def name(number: int) -> str:
    return f'{number:04}'


def rendered(template: str, **values: str) -> str:
    return re.sub(r'\{\{ \.(\w+) \}\}', lambda match: values[match[1]], template)


def module_template(shape: Shape, number: int) -> str:
    count = len(range(number, shape.imports - MODULE_IMPORTS * shape.modules, shape.modules))
    return MODULE + ''.join(
        f'- {{image: base-{name((number + tool) % shape.bases)}, add: /tools/tool{tool % TOOLS}, '
        f'to: /bin/tool{tool}, before: setup}}\n' for tool in range(count))


def bundle(shape: Shape) -> str:
    names = [f'{kind}-{name(number)}' for kind in ('module', 'build') for number in range(shape.modules)]
    return '---\nimage: bundle\nfrom: scratch\n' + rendered(SPEC, Name='bundle') + 'dependencies:\n' + ''.join(
        f'- image: {image}\n  before: setup\n  imports:\n  - {{type: ImageTag, targetEnv: TAG_{number}}}\n'
        for number, image in enumerate(names[:shape.dependencies]))


def configs(shape: Shape) -> Iterator[tuple[str, str]]:
    yield '.werf/base.tmpl', '{{- define "base" }}\n' + BASE + '{{- end }}\n'
    yield 'werf.yaml', HEAD + f'''
{{{{- range $number := until {shape.bases} }}}}
{{{{ include "base" (dict "Name" (printf "%04d" $number)) }}}}
{{{{- end }}}}
{{{{- range $path, $text := .Files.Glob "modules/*/werf.inc.yaml" }}}}
{{{{- $name := $path | dir | base }}}}
{{{{ tpl $text (dict "Name" $name "Base" (printf "%04d" (mod (atoi $name) {shape.bases}))) }}}}
{{{{- end }}}}
''' + bundle(shape)
    plain = [rendered(BASE, Name=name(number)) for number in range(shape.bases)]
    for number in range(shape.modules):
        template = module_template(shape, number)
        yield f'modules/{name(number)}/werf.inc.yaml', template
        plain.append(rendered(template, Name=name(number), Base=name(number % shape.bases)))
    yield 'werf-rendered.yaml', HEAD + ''.join(plain) + bundle(shape)


def source_path(module: int, index: int) -> str:
    """One file in ten is an asset."""
    return f'modules/{name(module)}/{"assets" if index % 10 == 1 else "src"}/{index % 5}/file{index}.txt'


def first_files(shape: Shape) -> Iterator[tuple[str, str]]:
    others = list(configs(shape))
    others += [(f'tools/{name(base)}/tool{tool}', f'{base} {tool}\n')
               for base in range(shape.bases) for tool in range(TOOLS)]
    others += [(f'docs/page{page}.md', '') for page in range(DOCUMENTS)]
    yield from others
    source = random.Random(0)
    for number in range(max(shape.files - len(others), 2 * shape.modules)):
        text = f'{number} {source.randbytes(source.randint(15, 2000)).hex()}\n'
        yield source_path(number % shape.modules, number // shape.modules), text


def stream(shape: Shape) -> Iterator[str]:
    """For git fast-import. All texts are ASCII, so their lengths count bytes."""
    for number in range(shape.commits):
        yield f'commit refs/heads/main\ncommitter weft <weft@example.com> {1_700_000_000 + 60 * number} +0000\ndata 0\n'
        turn = number // 10
        path = f'docs/page{number % DOCUMENTS}.md'
        if number % 10 == 0:
            path = source_path(turn % min(ACTIVE, shape.modules), turn % 2)
        for changed, text in [(path, f'{number}\n')] if number else first_files(shape):
            yield f'M 644 inline {changed}\ndata {len(text)}\n{text}\n'
        if number + 1 == shape.commits // 10:
            yield 'reset refs/heads/short\nfrom refs/heads/main\n\n'


def make(folder: pathlib.Path, shape: Shape) -> None:
    if shape.images < 25 or shape.commits < 10:
        raise ValueError('needs at least 25 images and 10 commits')
    folder.mkdir(parents=True, exist_ok=True)
    if any(folder.iterdir()):
        raise FileExistsError(f'{folder} is not empty')
    git = ['git', '-C', str(folder)]
    subprocess.run([*git, 'init', '--quiet', '--initial-branch=main'], check=True)
    subprocess.run([*git, 'fast-import', '--quiet'], input=''.join(stream(shape)).encode(), check=True)
    # fast-import leaves long chains of deltas that no clone has.
    subprocess.run([*git, 'repack', '-adfq'], check=True)
    subprocess.run([*git, 'reset', '--quiet', '--hard'], check=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('folder', type=pathlib.Path)
    for field in dataclasses.fields(Shape):
        parser.add_argument(f'--{field.name}', type=int, default=field.default)
    options = parser.parse_args()
    try:
        make(options.folder, Shape(options.images, options.files, options.commits))
    except (OSError, ValueError, subprocess.CalledProcessError) as problem:
        sys.exit(f'stapel_monorepo.py: {problem}')


if __name__ == '__main__':
    main()
