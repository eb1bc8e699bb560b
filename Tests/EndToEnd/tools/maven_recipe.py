"""Maven, with its local repository in a mount. The server has its plugins from Debian's packages."""
import functools
import os
import tempfile
from pathlib import Path

from images import tar
from support.programs import output
from support.toolchains import files_below, installed, layer
from world import Missing

from tools.events import LIBRARY_VERSIONS
from tools.package_server import URL
from tools.recipe import Recipe, image_of, scripts, zipped

JAVA = '/usr/bin/java'
DEBIAN_REPOSITORY = '/usr/share/maven-repo'
SETTINGS = f'<settings><mirrors><mirror><id>local</id><mirrorOf>*</mirrorOf><url>{URL}</url></mirror></mirrors></settings>\n'
PROPERTIES = ('<properties><maven.compiler.source>17</maven.compiler.source><maven.compiler.target>17</maven.compiler.target>'
              '<project.build.outputTimestamp>2024-01-01T00:00:00Z</project.build.outputTimestamp></properties>')
PLUGINS = 'resources', 'compiler', 'surefire', 'jar'


def coordinates(name, version):
    return f'<groupId>example</groupId><artifactId>{name}</artifactId><version>{version}</version>'


def pom(name, version, rest=''):
    return f'<project><modelVersion>4.0.0</modelVersion>{coordinates(name, version)}{rest}</project>\n'


def plugin(name):
    """Debian has the jar of one version, and redirections for some others."""
    jars = sorted(Path(DEBIAN_REPOSITORY).glob(f'org/apache/maven/plugins/maven-{name}-plugin/*/*.jar'))
    if not jars:
        raise Missing(f"Maven's {name} plugin is not installed")
    return f'<plugin><artifactId>maven-{name}-plugin</artifactId><version>{jars[0].parent.name}</version></plugin>'


def java_class(name, body):
    return f'public class {name} {{\n    {body}\n}}\n'


@functools.cache
def library_jar(version):
    """The compiler copies the constant into the program, which then runs without this jar."""
    with tempfile.TemporaryDirectory() as directory:
        source = Path(directory, 'Library.java')
        source.write_text(java_class('Library', f'public static final String TEXT = "library{version}";'))
        output(JAVA, '--module', 'jdk.compiler/com.sun.tools.javac.Main', str(source))
        return zipped({'Library.class': source.with_suffix('.class').read_bytes()})


class Maven(Recipe):
    name, held = 'maven', 'mvn'
    # Its builds take minutes in all.
    is_in_ci = False
    dockerfile = '''FROM BASE AS build
ENV MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"
WORKDIR /app
COPY . .
RUN --mount=type=cache,target=/root/.m2 mvn --batch-mode --quiet --settings settings.xml package -DskipTests && \\
    cp target/shop-1.jar /out && java -cp /out/shop-1.jar Main >/out/result
''' + image_of('build')

    def layers(self):
        java, mvn = map(os.path.realpath, installed(JAVA, '/usr/bin/mvn'))
        home = java.removesuffix('/bin/java')
        files = files_below(home, but=r'/(docs|include|jmods|legal|man)/|/ct\.sym$|/src\.zip$|_nocoops\.jsa$')
        return [layer([java, f'{home}/lib/server/libjvm.so'], files + files_below(mvn.removesuffix('/bin/mvn'))),
                tar(scripts({'java': f'exec {java} "$@"', 'mvn': f'exec {mvn} "$@"'}))]

    def pages(self):
        pages = {os.path.relpath(path, DEBIAN_REPOSITORY): Path(path) for path in files_below(DEBIAN_REPOSITORY)}
        for version in LIBRARY_VERSIONS:
            path = f'example/library/{version}/library-{version}'
            pages |= {f'{path}.pom': pom('library', version).encode(), f'{path}.jar': library_jar(version)}
        return pages

    def sources(self, commit):
        plugins = ''.join(map(plugin, PLUGINS))
        texts = ['Library.TEXT', *(f'{name.upper()}.text()' for name in commit.parts)]
        prints = ''.join(f'        System.out.println({text});\n' for text in texts)
        classes = {'Main': f'public static void main(String[] words) {{\n{prints}    }}',
                   **{name.upper(): f'static String text() {{ return "{text}"; }}' for name, text in commit.parts.items()}}
        return {'settings.xml': SETTINGS,
                'pom.xml': pom('shop', 1, f'{PROPERTIES}<dependencies><dependency>{coordinates("library", commit.lock)}'
                                          f'</dependency></dependencies><build><plugins>{plugins}</plugins></build>'),
                **{f'src/main/java/{name}.java': java_class(name, body) for name, body in classes.items()}}
