"""Go: `go vet` and then `go build`, and a bake of services with one library. The programs import no standard package."""
import base64
import glob
import hashlib
import os

from images import tar
from support.toolchains import installed, layer, output_of

from tools.events import LIBRARY_VERSIONS
from tools.package_server import URL
from tools.recipe import Recipe, image_of, scripts, zipped

GO = '/usr/bin/go'
MOUNTS = '--mount=type=cache,target=/go/pkg/mod --mount=type=cache,target=/root/.cache/go-build'
DOWNLOAD = f'''ENV GOPATH=/go GOPROXY={URL} GOSUMDB=off GOFLAGS=-toolexec=/usr/bin/counted CGO_ENABLED=0
WORKDIR /src
COPY go.mod go.sum ./
RUN --mount=type=cache,target=/go/pkg/mod go mod download
'''
# Go asks each tool for its version in every run.
COUNTED = '''case "$1 $2" in
*" -V=full" | *" -flags") ;;
*/compile\\ * | */vet\\ *) report compiles "${1##*/} $TOOLEXEC_IMPORTPATH" ;;
esac
exec "$@"'''
SERVICES = 'orders', 'billing'


def module_files(name, version):
    return {'go.mod': f'module example.com/{name}\n', f'{name}.go': package(name, f'{name}{version}')}


def archived_files(name, version):
    return {f'example.com/{name}@v1.{version}.0/{path}': text for path, text in module_files(name, version).items()}


def package(name, text):
    return f'package {name}\n\nfunc Text() string {{ return "{text}" }}\n'


def checksum(files):
    """The form of go.sum: a hash of the sorted lines that sha256sum would print."""
    lines = ''.join(f'{hashlib.sha256(files[path].encode()).hexdigest()}  {path}\n' for path in sorted(files))
    return 'h1:' + base64.b64encode(hashlib.sha256(lines.encode()).digest()).decode()


def main_package(commit):
    imports = ['_ "example.com/helper"', '"example.com/library"', *(f'"example.com/shop/parts/{name}"' for name in commit.parts)]
    return ('package main\n\n' + ''.join(f'import {path}\n' for path in imports) + '\nfunc main() {\n'
            + ''.join(f'\tprintln({name}.Text())\n' for name in ['library', *commit.parts]) + '}\n')


class Go(Recipe):
    name, held = 'go', 'go vet'
    dockerfile = f'''FROM BASE AS build
{DOWNLOAD}COPY . .
RUN {MOUNTS} go vet ./...
RUN {MOUNTS} go build -o /out/program . && /out/program 2>/out/result
''' + image_of('build')
    main_directories = ('.',)

    def layers(self):
        """Of the standard library, the image has the sources that `go vet` loads, and the archives that it would compile."""
        root, tools = output_of(*installed(GO), 'env', 'GOROOT', 'GOTOOLDIR').split()
        files = [f'{root}/VERSION', f'{root}/pkg/include', *(f'{tools}/{name}' for name in ('asm', 'compile', 'link', 'vet'))]
        for name in output_of(GO, 'list', '-deps', 'testing/internal/testdeps', 'testing').split():
            files += filter(os.path.isfile, glob.glob(f'{root}/src/{name}/*'))
        for name in output_of(GO, 'list', '-deps', 'fmt').split():
            files += glob.glob(f'{root}/pkg/linux_*/{name}.a')
        return [layer([f'{root}/bin/go'], files), tar(scripts({'counted': COUNTED, 'go': f'exec {root}/bin/go "$@"'}))]

    def pages(self):
        pages = {}
        for name, version in ('helper', 1), *(('library', version) for version in LIBRARY_VERSIONS):
            path = f'example.com/{name}/@v/v1.{version}.0'
            pages |= {f'{path}.info': f'{{"Version": "v1.{version}.0"}}'.encode(),
                      f'{path}.mod': module_files(name, version)['go.mod'].encode(),
                      f'{path}.zip': zipped(archived_files(name, version))}
        return pages

    def sources(self, commit):
        requirements, sums = '', ''
        for name, version in ('helper', 1), ('library', commit.lock):
            module = f'example.com/{name} v1.{version}.0'
            requirements += f'require {module}\n'
            sums += (f'{module} {checksum(archived_files(name, version))}\n'
                     f'{module}/go.mod {checksum({"go.mod": module_files(name, version)["go.mod"]})}\n')
        return {'go.mod': f'module example.com/shop\n\ngo 1.19\n\n{requirements}', 'go.sum': sums,
                **{f'{directory}/main.go': main_package(commit) for directory in self.main_directories},
                **{f'parts/{name}/{name}.go': package(name, text) for name, text in commit.parts.items()}}


class Services(Go):
    """With buildx, `library` is a linked target of a bake. It compiles all that the services share, so they do not race."""

    name, held = 'services', 'go build ./parts'
    targets = main_directories = SERVICES
    data_directory = 'parts/data'
    dockerfile = f'''FROM BASE AS library
{DOWNLOAD}COPY parts parts
RUN {MOUNTS} go build ./parts/... example.com/helper example.com/library
''' + ''.join(f'''FROM library AS build-{name}
COPY {name} {name}
RUN {MOUNTS} go build -o /out/program ./{name} && /out/program 2>/out/result
''' + image_of(f'build-{name}', name=name) for name in SERVICES)
