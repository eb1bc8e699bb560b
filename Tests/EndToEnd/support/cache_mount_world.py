"""Projects whose steps write to a cache mount, and checks of what later steps find there."""
import glob
import itertools
import re
import shutil

from world import image, werf

from support.docker_world import NEVER
from support.image_contents import ImageReader
from support.stapel_world import ALLOWED, KEPT, stapel

RUN = 'RUN --mount=type=cache,target=/kept'
COPY_OUT = f'{RUN} cp /kept/program /program\n'
RESTORE = f'COPY lock /\n{RUN} cp /lock /kept/program\nCOPY source /\n'
RERUN = 'no host has the files that earlier steps left in its cache mount'
SERIALS = itertools.count()


def states(run):
    """What the log says of each mount, without the details of a move."""
    return re.findall(r'^(?:\S+|\[[^]]+\])  weft: cache mount /kept: (warm|empty|moved)', run.all, re.MULTILINE)


def build(builder, directory, *flags):
    """The run and the image. On a mesh, each build has an empty store."""
    if builder.flags:
        builder = builder.with_empty_store()
    run, found = builder.attempt(directory, *flags)
    assert found, run
    return run, found


def only(mesh, names):
    """Drains the other nodes, after these are back in service: a drained node declines the handover of cache mounts."""
    for node in sorted(mesh.nodes.values(), key=lambda node: node.name not in names):
        if node.is_running:
            assert mesh.weft('mesh', 'drain', node.name, *['--undo'] * (node.name in names)).code == 0


def evict(store):
    for path in glob.glob(f'{store}/caches/*/'):
        shutil.rmtree(path)


def werf_project(world, base):
    """Every kind of image has a writer that `lock` invalidates, and a reader that `source` does."""
    def git(stage, path):
        return [{'add': f'/{path}', 'to': f'/{path}', 'stageDependencies': {stage: ['**']}}]

    def dockerfile(name, first=base):
        return f'FROM {first}\n' + (RESTORE + COPY_OUT).replace('target=/kept', f'target=/kept,id={name}')

    restore, _, rest = dockerfile('derived').partition('COPY source')
    below = [{'image': 'below', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'BELOW'}]}]
    return world.project({
        'werf-giterminism.yaml': ALLOWED, 'unstaged': dockerfile('unstaged'), 'staged': dockerfile('staged'), 'below': restore,
        'derived': f'ARG BELOW\nFROM $BELOW\nCOPY source{rest}', 'lock': '', 'source': '',
        'werf.yaml': werf(
            image('unstaged', 'unstaged', staged=False), image('staged', 'staged', staged=True),
            image('below', 'below', staged=True), image('derived', 'derived', dependencies=below),
            stapel('stapel', base, git=git('install', 'lock') + git('setup', 'source'), mount=[KEPT],
                   shell={'install': 'cp /lock /kept/program', 'setup': 'cp /kept/program /program'}))})


def commit_and_build(world, mesh, project, registry, repo, lock, source):
    project.write({'lock': lock, 'source': source})
    project.commit()
    run = mesh.build(project, *repo, mesh=mesh.flags(work=NEVER), store=world.path(f'store-{next(SERIALS)}'))
    for name in 'unstaged', 'staged', 'derived', 'stapel':
        found = ImageReader([]).from_registry(registry, 'shop', run.report['Images'][name]['DockerTag'])
        assert found['/program'].data.decode() == lock, (name, found['/program'], run)
    return run
