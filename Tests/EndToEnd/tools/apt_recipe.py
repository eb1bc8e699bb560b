"""apt, with the two mounts of Docker's manual. A later stage installs another package with the same mounts."""
import gzip
import hashlib

from images import entry, folder, link, tar
from support.toolchains import installed, layer

from tools.events import LIBRARY_VERSIONS
from tools.package_server import URL
from tools.recipe import Recipe, image_of, tar_gz

MOUNTS = '--mount=type=cache,target=/var/cache/apt,sharing=locked --mount=type=cache,target=/var/lib/apt,sharing=locked'
# Name, version and dependency. apt records in /var/lib/apt which packages came as dependencies.
PACKAGES = [*(('library', version, 'helper') for version in LIBRARY_VERSIONS), ('helper', 1, None),
            ('checker', 1, 'checker-data'), ('checker-data', 1, None)]
DIRECTORIES = ('etc/apt/apt.conf.d', 'etc/apt/preferences.d', 'var/cache/apt', 'var/lib/apt', 'var/lib/dpkg/info',
               'var/lib/dpkg/updates', 'var/log/apt')
PROGRAMS = ('/usr/bin/apt-get', '/usr/lib/apt/methods/http', '/usr/lib/apt/methods/store', '/usr/bin/dpkg', '/usr/bin/dpkg-deb',
            '/usr/bin/dpkg-split', '/usr/bin/tar', '/usr/bin/diff')


def control(name, version, dependency):
    return (f'Package: {name}\nVersion: {version}\nArchitecture: all\nMaintainer: Test <test@localhost>\nDescription: {name}\n'
            + (f'Depends: {dependency}\n' if dependency else ''))


def deb(name, version, dependency):
    """An ar archive, as deb(5) describes it."""
    program = entry(f'./usr/bin/{name}', f'#!/bin/sh\necho {name}{version}\n'.encode(), 0o755)
    members = {'debian-binary': b'2.0\n', 'control.tar.gz': tar_gz({'control': control(name, version, dependency)}),
               'data.tar.gz': gzip.compress(tar([program]), mtime=0)}
    return b'!<arch>\n' + b''.join(
        f'{member:16}{0:<12}{0:<6}{0:<6}{644:<8}{len(data):<10}`\n'.encode() + data + b'\n' * (len(data) % 2)
        for member, data in members.items())


class Apt(Recipe):
    name, held = 'apt', 'checker'
    dockerfile = f'''FROM BASE AS build
RUN rm -f /etc/apt/apt.conf.d/docker-clean; \\
    echo 'Binary::apt::APT::Keep-Downloaded-Packages "true";' >/etc/apt/apt.conf.d/keep-cache
COPY packages.txt /
RUN {MOUNTS} apt-get update && apt-get install -y --no-install-recommends $(cat /packages.txt)
COPY . /app
FROM build AS test
RUN {MOUNTS} apt-get update && apt-get install -y --no-install-recommends checker && sh /app/src/main.sh >/out/result
''' + image_of('test', '/var/lib/dpkg/status')

    def layers(self):
        # dpkg refuses to start without these two programs, and calls neither.
        unused = [link('usr/sbin/ldconfig', '/bin/true'), link('usr/sbin/start-stop-daemon', '/bin/true')]
        return [layer(installed(*PROGRAMS), [f'/usr/share/dpkg/{name}table' for name in ('abi', 'cpu', 'os', 'tuple')]),
                tar([*map(folder, DIRECTORIES), entry('var/lib/dpkg/status'), *unused,
                     entry('etc/apt/sources.list', f'deb [trusted=yes] {URL} ./\n'.encode())])]

    def pages(self):
        pages, index = {}, ''
        for package in PACKAGES:
            name, data = f'{package[0]}_{package[1]}_all.deb', deb(*package)
            pages[name] = data
            index += f'{control(*package)}Filename: {name}\nSize: {len(data)}\nSHA256: {hashlib.sha256(data).hexdigest()}\n\n'
        return pages | {'Packages': index.encode()}

    def sources(self, commit):
        return {'packages.txt': f'library={commit.lock}\n',
                'src/main.sh': 'library\n' + ''.join(f'. /app/src/{name}.sh\n' for name in commit.parts),
                **{f'src/{name}.sh': f'echo {text}\n' for name, text in commit.parts.items()}}
