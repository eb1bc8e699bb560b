"""Repositories as people have them: submodules, partial clones, builds at once, and weft's own files in the work tree."""
import copy
import os
import shutil
import subprocess

import images
from world import finish, image, need, werf

LOCAL = ('-c', 'protocol.file.allow=always')


def clone(world, project, name, *options):
    subprocess.run(['git', *LOCAL, 'clone', '-q', *options, 'file://' + project.folder, world.path(name)], check=True)
    cloned = copy.copy(project)
    cloned.folder = world.path(name)
    cloned.git('config', 'protocol.file.allow', 'always')
    return cloned


def project_of(world, instructions, files, name='shop'):
    """An unstaged and a staged image for each instruction, called `uN` and `sN`."""
    documents = [image(f'{kind}{n}', f'Dockerfile.{n}', staged=kind == 's') for n in range(len(instructions)) for kind in 'us']
    dockerfiles = {f'Dockerfile.{n}': f'FROM scratch\n{text}\n' for n, text in enumerate(instructions)}
    return world.project({'werf.yaml': werf(*documents), **dockerfiles, **files}, folder=name)


def tags(run):
    return {name: record['DockerTag'] for name, record in run.report['Images'].items()}


def fetched(project):
    directory = project.folder + '/.git/weft/remotes'
    return len(os.listdir(directory)) if os.path.exists(directory) else 0


def with_submodules(world, instructions):
    """`vendor/lib` with `deep` in it, and `unused`; a checkout converts a file of `lib`."""
    world.project({'d': 'deep\n'}, folder='deep')
    world.project({'u': 'unused\n'}, folder='unused')
    lib = world.project({'l': 'lib\n', 'x.log': '', 'dos': 'a\n', '.gitattributes': 'dos eol=crlf\n'}, folder='lib')
    lib.git(*LOCAL, 'submodule', 'add', '../deep', 'deep')
    lib.commit()
    files = {'main.txt': 'main\n', 'links/file': '', '.dockerignore': 'unused\nvendor/lib/*.log\n'}
    app = project_of(world, instructions, files)
    os.symlink('../vendor/lib/l', app.folder + '/links/into')
    os.symlink('main.txt', app.folder + '/alias')
    app.git(*LOCAL, 'submodule', 'add', '../lib', 'vendor/lib')
    app.git(*LOCAL, 'submodule', 'add', '../unused', 'unused')
    app.commit()
    return app


def test_submodules_are_fetched_only_when_needed_and_change_no_tag(world):
    # With the number of submodules that each needs.
    cases = [('COPY main.txt /', 0), ('COPY *.txt /', 0), ('COPY m*.txt /', 0), ('COPY alias /', 0), ('COPY vendor/lib/l /', 1),
             ('COPY links/into /', 1), ('COPY vendor/lib/deep /', 2), ('COPY vendor /', 2), ('COPY . /', 2)]
    app = with_submodules(world, [text for text, _ in cases])
    registry = world.registry()
    repo = ['--repo', f'{registry.host}/shop', '--insecure-registry']
    expected = tags(world.build(clone(world, app, 'whole', '--recurse-submodules'), *repo))
    plain = clone(world, app, 'plain')
    for count in range(3):
        names = [f'{kind}{n}' for n, (_, needed) in enumerate(cases) if needed == count for kind in 'us']
        assert tags(world.build(plain, *names, *repo, store=world.path('other'))) == {name: expected[name] for name in names}
        assert fetched(plain) == count, names
    # Built, not reused.
    again = tags(world.build(plain, 'u8', '--repo', f'{registry.host}/again', '--insecure-registry', store=world.path('third')))
    files = images.files(registry, 'again', again['u8'])
    assert files == images.files(registry, 'shop', expected['u8'])
    for path, content in (('vendor/lib/dos', b'a\r\n'), ('vendor/lib/deep/d', b'deep\n')):
        assert 'sha256:' + files[path][-1] == images.sha256(content), path
    assert plain.git('status', '--porcelain', '--ignored') == '' and not os.listdir(plain.folder + '/vendor/lib')


def test_submodules_of_another_user_are_fetched_as_that_user(world):
    need('setpriv')
    app = with_submodules(world, ['COPY vendor/lib/l /'])
    plain = clone(world, app, 'plain')
    os.chmod(world.folder, 0o755)
    subprocess.run(['chown', '-R', '12345:12345', plain.folder, world.path('lib')], check=True)
    os.rename(world.path('lib'), world.path('away'))
    said = ['Dockerfile.0:2', 'submodule "vendor/lib"', world.path('lib'), 'git submodule update']
    world.fails(plain, 'build', 'u0', says=said)
    os.rename(world.path('away'), world.path('lib'))
    world.weft(plain, 'build', '--trace', 'trace.json')
    assert fetched(plain) == 1
    assert subprocess.check_output(['find', plain.folder + '/.git', '!', '-uid', '12345'], text=True) == ''


def test_a_partial_clone_fetches_in_batches(world):
    files = {f'data/{n}/{name}': f'{name} -diff # {n}\n' for n in range(12) for name in ('file', '.gitattributes')}
    files |= {f'.werf/{n}.tmpl': f'{{{{ define "t{n}" }}}}{{{{ end }}}}' for n in range(12)}
    files |= {f'dos/{n}': f'{n}\n' for n in range(12)} | {'.gitattributes': 'dos/* eol=crlf\n'}
    origin = project_of(world, ['COPY data /data\nCOPY dos /dos'], files)
    origin.git('config', 'uploadpack.allowFilter', 'true')
    for name in ('u0', 's0'):
        sparse = clone(world, origin, name, '--filter=blob:none', '--sparse')
        log = world.path(name + '.log')
        sparse.git('config', 'remote.origin.uploadpack', f'echo request >> {log}; git upload-pack')
        world.build(sparse, name, store=world.path('store-' + name))
        with open(log) as file:
            assert len(file.readlines()) <= 4, 'one each for templates, attributes and the two instructions'


def test_dev_builds_that_start_together_share_one_commit(world):
    app = project_of(world, ['COPY file /'], {'file': 'old'})
    app.write({'file': 'new'})
    # No build moves the branch before all have seen where it is.
    barrier = world.path('barrier')
    os.makedirs(barrier)
    os.makedirs(world.path('bin'))
    with open(world.path('bin/git'), 'w') as file:
        file.write(f'#!/bin/sh\ncase "$*" in *update-ref*) touch {barrier}/$$\n'
                   f'  until [ "$(ls {barrier} | wc -l)" -ge 3 ]; do sleep 0.02; done;; esac\nexec {shutil.which("git")} "$@"\n')
    os.chmod(world.path('bin/git'), 0o755)
    path = world.path('bin') + ':' + os.environ['PATH']
    for process in [world.start(app, 'build', 'u0', '--dev', env={'PATH': path}) for _ in range(3)]:
        run = finish(process)
        assert run.code == 0, run
    assert app.git('rev-list', '--count', 'HEAD.._werf-dev') == '1\n' and app.git('show', '_werf-dev:file') == 'new'


def test_own_output_files_are_no_changes(world):
    app = project_of(world, ['COPY . /'], {})
    first = tags(world.build(app, 'u0'))
    world.weft(app, 'build', 'u0', '--save-build-report', '--trace=trace.json', '--config-render-path=rendered.yaml')
    world.weft(app, 'export', 'u0', '--output=oci:layout', '--output=docker-archive:app.tar', '--save-build-report',
               '--build-report-path=report.env')
    assert len(app.git('status', '--porcelain').splitlines()) == 6
    for mode in ([], ['--dev'], ['--dev', '--trace=trace.json'], ['--dev']):
        assert tags(world.build(app, 'u0', *mode)) == first, mode
    app.write({'trace.json': 'now a file of the project'})
    world.fails(app, 'build', 'u0', says='"trace.json" must be committed')


def test_a_source_that_git_ignores_points_to_context_add_files(world):
    files = {'.gitignore': 'dist\n', 'dist/app.js': ''}
    app = project_of(world, ['COPY dist/app.js /', 'COPY dist/*.js /', 'COPY nowhere /'], files)
    for name in ('u0', 's0', 'u1', 's1'):
        world.fails(app, 'build', name, says=['"dist/app.js" is on disk, but git ignores it', 'contextAddFiles'])
    world.fails(app, 'explain', 'plan', 'u0', says='contextAddFiles')
    for name in ('u2', 's2'):
        assert 'contextAddFiles' not in world.fails(app, 'build', name, says='nowhere').all
