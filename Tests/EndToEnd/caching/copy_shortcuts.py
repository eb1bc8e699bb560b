"""`COPY --from` is looked up before it copies, and a context is moved into its layer: both give the image of a clean build."""
import glob
import io
import os
import tarfile

from images import files, push_shell
from support.copied_trees import EDITS, TREE
from support.docker_world import opened
from support.step_runs import ran, says
from tiers import quick
from world import busybox, image, werf


def start(world):
    registry = world.registry()
    return registry, push_shell(registry, busybox()), f'--repo={registry.host}/shop'


def last_layer(registry, record):
    """Its entries with all but their times."""
    blob = registry.blob('shop', registry.manifest('shop', record['DockerTag'])[0]['layers'][-1]['digest'])
    with tarfile.open(fileobj=io.BytesIO(blob)) as archive:
        return [(entry.name, entry.type, entry.mode, entry.uid, entry.gid, entry.linkname,
                 entry.isreg() and archive.extractfile(entry).read()) for entry in archive]


def test_no_edit_of_a_stage_gets_the_copy_of_another(world):
    registry, base, repo = start(world)
    steps = [f'RUN {TREE}{joint} {edit}' for edit in EDITS for joint in (' &&', '\nRUN cd /app/out &&')]
    steps += [f'RUN {TREE}' + ''.join(f'\nRUN cd /app/out && {edit}; true' for edit in world.random.sample(EDITS, 3))
              for _ in range(10)]
    world.random.shuffle(steps)
    dockerfiles = {f'app{number}': f'FROM {base} AS build\n{step}\nFROM scratch\nCOPY --from=build /app/out /app/file /to/\n'
                   for number, step in enumerate(steps)}
    project = world.project({**dockerfiles, 'werf.yaml': werf(*(image(name, name) for name in dockerfiles))})
    cached = world.build(project, repo, '--parallel-tasks-limit=1')
    clean = world.build(project, repo, '--no-cache').report['Images']
    for name, record in cached.report['Images'].items():
        assert record['DockerTag'] != clean[name]['DockerTag']
        assert last_layer(registry, record) == last_layer(registry, clean[name]), dockerfiles[name]


def rebuilt_stage(world):
    """A function that builds with another last step in the stage that is copied from, and gives the RUN steps that ran."""
    registry, base, repo = start(world)
    project = world.project({'werf.yaml': werf(image('app'))})

    def build(step, *flags):
        project.write({'Dockerfile': f'FROM {base} AS build\nRUN {TREE}\nRUN {step}\n'
                                     f'FROM {base}\nCOPY --from=build /app/out /to\n' + says('top')})
        project.commit()
        run = world.build(project, repo, *flags)
        return ran(run), files(registry, 'shop', run.report['Images']['app']['DockerTag'])
    return build


@quick
def test_an_unchanged_directory_of_a_rebuilt_stage_is_not_read(world):
    build = rebuilt_stage(world)
    _, first = build('touch /app/one')
    stored = glob.glob(f'{world.store}/**/fs/app/out/dir/x', recursive=True)

    def rebuild(step):
        assert build(step) == ([], first)

    # A copy or a hash would open this file.
    assert not opened(stored, lambda: rebuild('touch /app/two'))
    digests = glob.glob(f'{world.store}/*/*/digest-*')
    assert digests
    for path in digests:
        os.truncate(path, 20)
    assert opened(stored, lambda: rebuild('touch /app/three'))


def test_a_refreshed_copy_replaces_the_result_of_all_sources_with_its_output(world):
    build = rebuilt_stage(world)
    _, old = build('touch /app/one')
    _, new = build('chmod 700 /app/out', '--no-cache')
    assert new != old and build('touch /app/two') == ([], new)


def test_a_context_that_turns_out_to_need_an_overlay_is_whole(world):
    registry, base, repo = start(world)
    project = world.project({
        'werf.yaml': werf(image('app')), 'src/a': '1', 'src/dir/b': '2',
        'Dockerfile': f'FROM {base}\nRUN mkdir -p /to/z\nCOPY src /to/\n', 'src/z': '3'})
    world.fails(project, 'build', repo, says='cannot replace the directory /to/z')
    marked = tarfile.TarInfo('to/dir')
    marked.type, marked.pax_headers = tarfile.DIRTYPE, {'SCHILY.xattr.user.note': 'kept'}
    with tarfile.open(f'{project.folder}/marked.tar', 'w') as archive:
        archive.addfile(marked)
    project.write({'Dockerfile': 'FROM scratch\nADD marked.tar /\nCOPY src /to/\n'})
    project.commit()
    record = world.build(project, repo).report['Images']['app']
    assert {entry[0]: entry[-1] for entry in last_layer(registry, record) if entry[-1]} == {
        'to/a': b'1', 'to/dir/b': b'2', 'to/z': b'3'}
