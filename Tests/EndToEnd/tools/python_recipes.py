"""uv and pip. The package `library` is a wheel, and `helper` a source archive whose wheel stays in the cache mount."""
import glob
import hashlib

from images import tar
from support.toolchains import files_below, installed, layer, output_of

from tools.events import LIBRARY_VERSIONS
from tools.package_server import URL
from tools.recipe import Recipe, conda_prefix, image_of, scripts, tar_gz, zipped

PYTHON = '/usr/bin/python3'
WHEEL = 'Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n'
# The projects have a build backend of their own, so that it can report each wheel as a compile.
BACKEND = f'''import glob, os, subprocess, zipfile


def build_wheel(directory, config_settings=None, metadata_directory=None):
    [name] = os.listdir('src')
    subprocess.run(['report', 'compiles', name], check=True)
    with zipfile.ZipFile(f'{{directory}}/{{name}}-1-py3-none-any.whl', 'w') as wheel:
        for path in sorted(glob.glob('src/*/*.py')):
            wheel.writestr(zipfile.ZipInfo(path.removeprefix('src/')), open(path).read())
        metadata = f'Metadata-Version: 2.1\\nName: {{name}}\\nVersion: 1\\n'
        for file, text in ('METADATA', metadata), ('WHEEL', {WHEEL!r}), ('RECORD', ''):
            wheel.writestr(zipfile.ZipInfo(f'{{name}}-1.dist-info/{{file}}'), text)
    return os.path.basename(wheel.filename)
'''
HELPER = 'helper-1.tar.gz'


def python_layer(*directories):
    """uv reads the name of the C library from /usr/bin/env."""
    library = output_of(*installed(PYTHON), '-c', 'import sysconfig; print(sysconfig.get_path("stdlib"))')
    files = files_below(library, but=r'/(test|config-[^/]*)/|/EXTERNALLY-MANAGED$')
    return layer([PYTHON, '/usr/bin/env', *glob.glob(f'{library}/lib-dynload/*.so')], [*files, *installed(*directories)])


def project(name, requirements=()):
    return {'backend.py': BACKEND, f'src/{name}/__init__.py': '',
            'pyproject.toml': f'[project]\nname = "{name}"\nversion = "1"\nrequires-python = ">=3.11"\n'
                              f'dependencies = {list(requirements)}\n'
                              '[build-system]\nrequires = []\nbuild-backend = "backend"\nbackend-path = ["."]\n'}


def wheel_name(version):
    return f'library-{version}-py3-none-any.whl'


def archives():
    found = {HELPER: tar_gz(project('helper'), 'helper-1')}
    for version in LIBRARY_VERSIONS:
        info = {'METADATA': f'Metadata-Version: 2.1\nName: library\nVersion: {version}\n', 'WHEEL': WHEEL, 'RECORD': ''}
        found[wheel_name(version)] = zipped({'library.py': f'TEXT = "library{version}"\n',
                                             **{f'library-{version}.dist-info/{name}': text for name, text in info.items()}})
    return found


def requirements(commit):
    return ['helper==1', f'library=={commit.lock}']


class PythonRecipe(Recipe):
    # They have the times of source files, or the hashes of files that do.
    varying = r'\.pyc$|/RECORD$|/uv_cache\.json$'

    def pages(self):
        files = archives()
        return files | {f'simple/{package}': ('<!DOCTYPE html>' + ''.join(
            f'<a href="/{name}">{name}</a>' for name in files if name.startswith(package))).encode()
            for package in ('helper', 'library')}

    def sources(self, commit):
        main = 'import helper, library\nprint(library.TEXT)\n' + ''.join(
            f'from shop import {name}\nprint({name}.TEXT)\n' for name in commit.parts)
        return {**project('shop', requirements(commit)), 'src/shop/__main__.py': main,
                **{f'src/shop/{name}.py': f'TEXT = "{text}"\n' for name, text in commit.parts.items()}}


class Uv(PythonRecipe):
    """The dependencies are installed first, and then the project, which is not editable."""

    name, held = 'uv', '-m shop'
    dockerfile = f'''FROM BASE AS build
ENV PATH=/usr/local/bin:$PATH UV_LINK_MODE=copy UV_PYTHON_DOWNLOADS=never UV_DEFAULT_INDEX={URL}/simple
WORKDIR /app
RUN --mount=type=cache,target=/root/.cache/uv --mount=type=bind,source=uv.lock,target=uv.lock \\
    --mount=type=bind,source=pyproject.toml,target=pyproject.toml uv sync --locked --no-install-project --no-editable
COPY . /app
RUN --mount=type=cache,target=/root/.cache/uv uv sync --locked --no-editable && .venv/bin/python -m shop >/out/result
''' + image_of('build', '/app/.venv/lib')

    def layers(self):
        prefix = conda_prefix('uv')
        return [python_layer(), layer(installed(f'{prefix}/bin/uv'), prefix=prefix)]

    def sources(self, commit):
        def archive(name):
            return f'{{ url = "{URL}/{name}", hash = "sha256:{hashlib.sha256(archives()[name]).hexdigest()}" }}'

        return super().sources(commit) | {'uv.lock': f'''version = 1
revision = 3
requires-python = ">=3.11"

[[package]]
name = "helper"
version = "1"
source = {{ registry = "{URL}/simple" }}
sdist = {archive(HELPER)}

[[package]]
name = "library"
version = "{commit.lock}"
source = {{ registry = "{URL}/simple" }}
wheels = [{archive(wheel_name(commit.lock))}]

[[package]]
name = "shop"
version = "1"
source = {{ editable = "." }}
dependencies = [{{ name = "helper" }}, {{ name = "library" }}]

[package.metadata]
requires-dist = [{{ name = "helper", specifier = "==1" }}, {{ name = "library", specifier = "=={commit.lock}" }}]
'''}


class Pip(PythonRecipe):
    """pip caches what comes by plain HTTP only from a trusted host."""

    name, held = 'pip', '-m shop'
    dockerfile = f'''FROM BASE AS build
ENV PIP_INDEX_URL={URL}/simple PIP_TRUSTED_HOST=127.0.0.1 PIP_DISABLE_PIP_VERSION_CHECK=1
WORKDIR /app
RUN --mount=type=cache,target=/root/.cache/pip --mount=type=bind,source=requirements.txt,target=requirements.txt \\
    pip install -r requirements.txt
COPY . .
RUN --mount=type=cache,target=/root/.cache/pip pip install --no-deps . && python3 -m shop >/out/result
''' + image_of('build', '/usr/local/lib')

    def layers(self):
        return [python_layer('/usr/lib/python3/dist-packages/pip'), tar(scripts({'pip': 'exec python3 -m pip "$@"'}))]

    def sources(self, commit):
        return super().sources(commit) | {'requirements.txt': ''.join(f'{line}\n' for line in requirements(commit))}
