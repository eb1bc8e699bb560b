"""The monorepo of bake.py: twelve services in one context, which link to the targets `base` and `libraries`."""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import hashlib
import json
import pathlib
import sys

import docker_peer
from world import World

SERVICES = ('accounts', 'billing', 'cart', 'catalog', 'checkout', 'gateway', 'inventory', 'mail', 'orders', 'reviews', 'search',
            'shipping')
SERVICE_RUN_STEPS = 2
# Thousandths of the files.
SHARES = {'vendor': 340, 'libraries': 80, 'docs': 100,
          **{f'services/{name}/{part}': share for name in SERVICES for part, share in (('src', 35), ('static', 5))}}
FILES_MIN = 1000 // min(SHARES.values())
FILES_PER_DIRECTORY = 25
SERVICE_FILE = f'services/{SERVICES[0]}/src/main.js'
SHARED_FILE = 'libraries/main.js'

BASE = '''FROM system
WORKDIR /app
RUN echo app:x:1000:1000::/app:/bin/sh >> /etc/passwd
COPY vendor vendor
RUN find vendor -type f | sort | busybox xargs sha256sum > vendor.sum
'''
LIBRARIES = '''FROM base
COPY libraries libraries
RUN mkdir dist && cp libraries/main.js dist/shared.js && find libraries -type f | sort | busybox xargs cat > dist/libraries.js
'''
SERVICE = '''FROM base AS build
COPY services/{name}/package.json ./
RUN {wait}mkdir dist && sha256sum package.json vendor.sum > dist/lock
COPY --from=libraries /app/dist dist
COPY services/{name}/src src
RUN {wait}cp src/main.js dist && find src -type f | sort | busybox xargs cat dist/libraries.js > dist/bundle.js \\
    && busybox gzip < dist/bundle.js | wc -c > dist/size

FROM base
ENV SERVICE={name}
COPY --chown=1000:1000 services/{name}/static static
COPY --from=build /app/dist dist
USER app
EXPOSE 8080
CMD ["cat", "dist/bundle.js"]
'''
BAKE = '''variable "REGISTRY" {}
variable "SYSTEM" {}
variable "OUTPUT" {}

group "default" {
  targets = ["service"]
}

target "common" {
  context = "."
  network = "none"
}

target "base" {
  inherits   = ["common"]
  dockerfile = "docker/base.Dockerfile"
  contexts   = { system = "docker-image://${SYSTEM}" }
}

target "libraries" {
  inherits   = ["common"]
  dockerfile = "docker/libraries.Dockerfile"
  contexts   = { base = "target:base" }
}

target "service" {
  inherits   = ["common"]
  matrix     = { service = SERVICES }
  name       = service
  dockerfile = "services/${service}/Dockerfile"
  contexts   = { base = "target:base", libraries = "target:libraries" }
  tags       = ["${REGISTRY}/shop/${service}:latest"]
  output     = [OUTPUT]
}
'''.replace('SERVICES', json.dumps(SERVICES))


class Monorepo:
    """A git checkout. With `sleep`, every RUN step of a service first waits for so many seconds."""

    def __init__(self, world: World, count: int, sleep: int = 0) -> None:
        texts, wait = docker_peer.source_texts(), f'sleep {sleep} && ' if sleep else ''
        files = {f'{directory}/package{number // FILES_PER_DIRECTORY}/file{number}.js': next(texts)
                 for directory, share in SHARES.items() for number in range(count * share // 1000)}
        files |= {'docker-bake.hcl': BAKE, 'docker/base.Dockerfile': BASE, 'docker/libraries.Dockerfile': LIBRARIES,
                  '.dockerignore': '.git\n**/*.log\n', SHARED_FILE: '// libraries\n'}
        for name in SERVICES:
            files |= {f'services/{name}/Dockerfile': SERVICE.format(name=name, wait=wait),
                      f'services/{name}/package.json': f'{{"name": "{name}"}}\n', f'services/{name}/src/main.js': f'// {name}\n'}
        self.checkout = world.project({})
        # It would go on in the background, during a build.
        self.checkout.git('config', 'gc.auto', '0')
        self.checkout.write(files)
        self.checkout.commit()
        self.directory = pathlib.Path(self.checkout.folder)

    def change(self, path: str) -> None:
        with open(self.directory / path, 'a') as file:
            file.write('// changed\n')

    def reset(self) -> None:
        self.checkout.git('checkout', '--', '.')

    def require_current(self, service: str, files: docker_peer.Files) -> None:
        for source, built in ((f'services/{service}/src/main.js', 'app/dist/main.js'), (SHARED_FILE, 'app/dist/shared.js')):
            if files[built][-1] != hashlib.sha256((self.directory / source).read_bytes()).hexdigest():
                sys.exit(f'bake: the image of {service} lacks the present text of {source}')
