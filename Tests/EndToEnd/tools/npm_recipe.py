"""npm: `npm ci`, and then a build and `npm prune` with the same mount."""
import base64
import hashlib
import json

from images import link, tar
from support.toolchains import files_below, installed, layer

from tools.events import LIBRARY_VERSIONS
from tools.package_server import URL
from tools.recipe import Recipe, conda_prefix, image_of, tar_gz


def archive(name, version):
    return tar_gz({'package.json': json.dumps({'name': name, 'version': f'{version}.0.0'}),
                   'index.js': f'module.exports = "{name}{version}";\n'}, 'package')


def locked(name, version):
    digest = base64.b64encode(hashlib.sha512(archive(name, version)).digest()).decode()
    return {'version': f'{version}.0.0', 'resolved': f'{URL}/{name}-{version}.tgz', 'integrity': f'sha512-{digest}'}


class Npm(Recipe):
    name, held = 'npm', 'npm prune'
    dockerfile = f'''FROM BASE AS build
ENV PATH=/usr/local/bin:$PATH NPM_CONFIG_REGISTRY={URL} NPM_CONFIG_AUDIT=false NPM_CONFIG_FUND=false \\
    NPM_CONFIG_UPDATE_NOTIFIER=false
WORKDIR /app
RUN --mount=type=bind,source=package.json,target=package.json \\
    --mount=type=bind,source=package-lock.json,target=package-lock.json --mount=type=cache,target=/root/.npm npm ci
COPY . .
RUN --mount=type=cache,target=/root/.npm npm run build && npm prune --omit=dev
''' + image_of('build', '/app/node_modules')

    def layers(self):
        prefix = conda_prefix('nodejs')
        npm = files_below(f'{prefix}/lib/node_modules/npm', but='/npm/(docs|man)/')
        return [layer(installed(f'{prefix}/bin/node', '/usr/bin/env'), npm, prefix),
                tar([link('usr/local/bin/npm', '../lib/node_modules/npm/bin/npm-cli.js')])]

    def pages(self):
        packages = [('helper', 1), *(('library', version) for version in LIBRARY_VERSIONS)]
        return {f'{name}-{version}.tgz': archive(name, version) for name, version in packages}

    def sources(self, commit):
        package = {'name': 'shop', 'version': '1.0.0', 'dependencies': {'library': f'{commit.lock}.0.0'},
                   'devDependencies': {'helper': '1.0.0'}}
        packages = {'': package, 'node_modules/helper': locked('helper', 1) | {'dev': True},
                    'node_modules/library': locked('library', commit.lock)}
        modules = ['library', *(f'./{name}' for name in commit.parts)]
        return {'package.json': json.dumps(package | {'scripts': {'build': 'node src/main.js >/out/result'}}),
                'package-lock.json': json.dumps({'name': 'shop', 'version': '1.0.0', 'lockfileVersion': 3, 'packages': packages}),
                'src/main.js': 'require("helper");\n' + ''.join(f'console.log(require("{name}"));\n' for name in modules),
                **{f'src/{name}.js': f'module.exports = "{text}";\n' for name, text in commit.parts.items()}}
