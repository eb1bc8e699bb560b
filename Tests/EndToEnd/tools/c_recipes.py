"""make, CMake with ninja, and ccache. The lock file names a library, whose source the build downloads."""
import glob
import hashlib

from images import tar
from support.toolchains import gcc_layer, installed, layer, make_layer

from tools.events import LIBRARY_VERSIONS
from tools.package_server import URL
from tools.recipe import Recipe, image_of, scripts, tar_gz

# ccache calls the compiler with -E to preprocess a file.
COUNTED = '''for word; do case $word in *.c) file=$word ;; esac; done
case " $* " in *" -E "*) ;; *" -c "*) report compiles "${file##*/}" ;; esac
exec gcc "$@"'''
MAKEFILE = f'''include library.lock
all: /build/program
OBJECTS = $(patsubst src/%.c,/build/%.o,$(wildcard src/*.c)) /build/$(LIBRARY).o
/build/program: $(OBJECTS) library.lock
\t$(CC) -o $@ $(OBJECTS)
/build/%.o: src/%.c
\t$(CC) -c -o $@ $<
/build/$(LIBRARY).o: /build/$(LIBRARY).c
\t$(CC) -c -o $@ $<
/build/$(LIBRARY).c:
\twget -qO $@ {URL}/$(@F)
install: /build/program
\tcp $< /out
'''
CMAKE_LISTS = '''cmake_minimum_required(VERSION 3.24)
project(shop C)
include(FetchContent)
include(library.cmake)
FetchContent_MakeAvailable(library)
add_executable(program {sources} ${{library_SOURCE_DIR}}/library.c)
install(TARGETS program DESTINATION /out)
'''
RUN_PROGRAM = '/out/program >/out/result'


def compiler_layers():
    return [gcc_layer(), tar(scripts({'counted-cc': COUNTED}))]


def function(name, text):
    return f'const char *{name}(void) {{ return "{text}"; }}\n'


def library_source(version):
    return function('library', f'library{version}')


def library_archive(version):
    return tar_gz({'library.c': library_source(version)}, 'library')


def c_sources(commit):
    names = ['library', *commit.parts]
    main = ('int puts(const char *);\n' + ''.join(f'const char *{name}(void);\n' for name in names)
            + 'int main(void) {\n' + ''.join(f'    puts({name}());\n' for name in names) + '}\n')
    return {'src/main.c': main, **{f'src/{name}.c': function(name, text) for name, text in commit.parts.items()}}


class Make(Recipe):
    name, held = 'make', 'make all'
    dockerfile = f'''FROM BASE AS build
ENV CC=counted-cc
WORKDIR /src
COPY . .
RUN --mount=type=cache,target=/build make all
RUN --mount=type=cache,target=/build make install && {RUN_PROGRAM}
''' + image_of('build')

    def layers(self):
        return [make_layer(), *compiler_layers()]

    def pages(self):
        return {f'library-{version}.c': library_source(version).encode() for version in LIBRARY_VERSIONS}

    def sources(self, commit):
        return {'Makefile': MAKEFILE, 'library.lock': f'LIBRARY = library-{commit.lock}\n', **c_sources(commit)}


class DeclaredInputs(Make):
    name = 'declared_inputs'

    def arguments(self, commit):
        return {'WEFT_DECLARED_INPUTS': '**/*.c'}

    def compared_tree(self, setting, event):
        """A change of declared files costs what it does in a kept tree, and any other what it does in a fresh checkout."""
        return 'fresh' if event in ('lock file', 'removed file') else 'kept'


class Ccache(Make):
    """The compiler, which ccache knows by its size and time, is installed above the base. Each commit has its own argument."""

    name, held = 'ccache', 'make install'
    dockerfile = f'''FROM BASE AS build
COPY --from=COMPILER /usr /usr
ENV CC="ccache counted-cc" CCACHE_DIR=/root/.cache/ccache
WORKDIR /src
COPY . .
ARG COMMIT
RUN --mount=type=cache,target=/root/.cache/ccache make install && {RUN_PROGRAM} && echo $COMMIT >/out/commit
''' + image_of('build')

    def layers(self):
        return [layer(installed('/usr/bin/make', '/usr/bin/ccache'))]

    def other_images(self):
        return {'COMPILER': compiler_layers()}

    def arguments(self, commit):
        return {'COMMIT': '-'.join(map(str, commit))}


class CMake(Recipe):
    name, held = 'cmake', 'cmake --build'
    dockerfile = f'''FROM BASE AS build
ENV CC=counted-cc
WORKDIR /src
COPY . .
RUN --mount=type=cache,target=/build cmake -G Ninja -B /build && cmake --build /build
RUN --mount=type=cache,target=/build cmake --install /build && {RUN_PROGRAM}
''' + image_of('build')

    def layers(self):
        files = [*glob.glob('/usr/share/cmake-*/Modules'), *glob.glob('/usr/share/cmake-*/Templates')]
        return [layer(installed('/usr/bin/cmake', '/usr/bin/ninja'), files), *compiler_layers()]

    def pages(self):
        return {f'library-{version}.tar.gz': library_archive(version) for version in LIBRARY_VERSIONS}

    def sources(self, commit):
        sources, digest = c_sources(commit), hashlib.sha256(library_archive(commit.lock)).hexdigest()
        lock = f'FetchContent_Declare(library URL {URL}/library-{commit.lock}.tar.gz URL_HASH SHA256={digest})\n'
        return {'CMakeLists.txt': CMAKE_LISTS.format(sources=' '.join(sources)), 'library.cmake': lock, **sources}
