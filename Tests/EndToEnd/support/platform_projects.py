"""Small projects for several platforms."""
import json
import re

from world import image, werf

from support.multiarch import FOREIGN, HOST, PLATFORMS, push_base

OCI_INDEX = 'application/vnd.oci.image.index.v1+json'
DOCKERFILE = 'FROM scratch\nARG TARGETARCH\nCOPY files/$TARGETARCH /architecture\nLABEL architecture=$TARGETARCH\n'
# The step of an image `slow` blocks on a node that has built `app` for its platform: cache mounts stay on their node.
MARKS = 'RUN --mount=type=cache,target=/cache touch /cache/$(uname -m)'
BLOCKS = 'RUN --mount=type=cache,target=/cache if test -e /cache/$(uname -m); then sleep 1000; fi'


def architecture(platform):
    return platform.split('/')[1]


def project(world, *images, files=None):
    """By default one image, `app`, whose file /architecture and label of that name tell its platforms apart."""
    return world.project({
        'Dockerfile': DOCKERFILE, 'werf.yaml': werf(*images or [image('app', platform=list(PLATFORMS))]),
        **{f'files/{architecture(platform)}': architecture(platform) for platform in PLATFORMS}, **(files or {})})


def shop(world, mesh, **replaced):
    """A project with the images app, slow and web, its registry, and the flags for its repo."""
    registry = mesh.registry()
    base = push_base(registry, (HOST, FOREIGN))
    steps = {'app': MARKS, 'slow': BLOCKS, 'web': 'RUN echo web > /web', **replaced}
    project = world.project({
        'werf.yaml': werf(*[image(name, name) for name in steps]),
        **{name: f'FROM {base}\n{step}\nRUN uname -m > /machine && echo {name}\n' for name, step in steps.items()}})
    return project, registry, ['--insecure-registry', f'--repo={registry.host}/shop']


def started(node):
    """The titles of the steps that began on the node."""
    titles = re.findall(r'stage started .*?stage=(.*)\n', node.log)
    return {json.loads(title) if title.startswith('"') else title for title in titles}
