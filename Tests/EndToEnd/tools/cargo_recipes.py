"""cargo, with its registry and its target directory in mounts."""
import hashlib
import json
import tempfile

from images import entry, tar
from support.toolchains import cargo_layer, files_below, gcc_layer
from world import Project

from tools.events import LIBRARY_VERSIONS
from tools.package_server import URL
from tools.recipe import Recipe, image_of, scripts, tar_gz

CRATES = {'helper': [1], 'library': LIBRARY_VERSIONS}
# Debian 12's cargo reads an index only from a git repository. The base has that one, and the crates come from the server.
INDEX = 'file:///index'
START = f'''FROM BASE AS build
ENV CARGO_HOME=/usr/local/cargo CARGO_REGISTRIES_LOCAL_INDEX={INDEX} RUSTC_WRAPPER=/usr/bin/counted
WORKDIR /app
'''
MOUNTS = '--mount=type=cache,target=/app/target --mount=type=cache,target=/usr/local/cargo/registry'
BUILD = 'cargo build --locked --release'
INSTALL = 'cp target/release/shop /out && /out/shop >/out/result'
# cargo also calls rustc to ask for its version and its targets.
COUNTED = 'case "$*" in *--emit=*) report compiles "$CARGO_CRATE_NAME" ;; esac\nexec "$@"'


def manifest(name, version):
    return f'[package]\nname = "{name}"\nversion = "{version}.0.0"\nedition = "2021"\n'


def constant(text):
    return f'pub const TEXT: &str = "{text}";\n'


def crate(name, version):
    return tar_gz({'Cargo.toml': manifest(name, version), 'src/lib.rs': constant(f'{name}{version}')}, f'{name}-{version}.0.0')


def checksum(name, version):
    return hashlib.sha256(crate(name, version)).hexdigest()


def index_entries():
    files = {'config.json': json.dumps({'dl': URL + '/{crate}-{version}.crate'})}
    for name, versions in CRATES.items():
        files[f'{name[:2]}/{name[2:4]}/{name}'] = ''.join(json.dumps(
            {'name': name, 'vers': f'{version}.0.0', 'deps': [], 'cksum': checksum(name, version), 'features': {}}) + '\n'
            for version in versions)
    entries = []
    with tempfile.TemporaryDirectory() as directory:
        for path in files_below(Project(f'{directory}/index', files, 'index').folder):
            with open(path, 'rb') as file:
                entries.append(entry(path.removeprefix(f'{directory}/'), file.read()))
    return entries


class Cargo(Recipe):
    """The sources are bind mounts, as in Docker's guide for Rust."""

    name, held = 'cargo', INSTALL
    data_directory = 'src/data'
    dockerfile = f'''{START}RUN --mount=type=bind,source=src,target=src --mount=type=bind,source=Cargo.toml,target=Cargo.toml \\
    --mount=type=bind,source=Cargo.lock,target=Cargo.lock {MOUNTS} {BUILD} && {INSTALL}
''' + image_of('build')

    def layers(self):
        return [gcc_layer(compiles=False), cargo_layer(), tar([*index_entries(), *scripts({'counted': COUNTED})])]

    def pages(self):
        return {f'{name}-{version}.0.0.crate': crate(name, version) for name, versions in CRATES.items() for version in versions}

    def sources(self, commit):
        versions = {'helper': 1, 'library': commit.lock}
        dependencies = ''.join(f'{name} = {{ version = "={version}.0.0", registry = "local" }}\n'
                               for name, version in versions.items())
        locked = ''.join(f'[[package]]\nname = "{name}"\nversion = "{version}.0.0"\nsource = "registry+{INDEX}"\n'
                         f'checksum = "{checksum(name, version)}"\n\n' for name, version in versions.items())
        prints = ''.join(f'    println!("{{}}", {name}::TEXT);\n' for name in ['library', *commit.parts])
        return {'Cargo.toml': f'{manifest("shop", 1)}[dependencies]\n{dependencies}[profile.release]\nstrip = true\n',
                'Cargo.lock': f'version = 3\n\n{locked}[[package]]\nname = "shop"\nversion = "1.0.0"\n'
                              'dependencies = [\n "helper",\n "library",\n]\n',
                'src/main.rs': ''.join(f'mod {name};\n' for name in commit.parts) + f'fn main() {{\n{prints}}}\n',
                **{f'src/{name}.rs': constant(text) for name, text in commit.parts.items()}}


class DummyMain(Cargo):
    """A first step compiles the dependencies with an empty program. Without the `touch`, a clean build would keep that one."""

    name = 'dummy_main'
    dockerfile = f'''{START}COPY Cargo.toml Cargo.lock ./
RUN {MOUNTS} mkdir src && echo 'fn main() {{}}' >src/main.rs && {BUILD} && rm -r src
COPY . .
RUN {MOUNTS} touch src/main.rs && {BUILD} && {INSTALL}
''' + image_of('build')
