"""Includes: configuration from other repositories, their lock file, and `weft includes`."""
import os
from pathlib import Path

import images
from support.git_servers import Backend, Daemon, force_push, forget_clones, head, push, repository
from support.included_projects import CONFIG, LOCK, includes, including, names, weft
from support.input_record_world import Shop, assert_reused, assert_variant
from tiers import quick
from world import image, werf

# The name of the one image is what the file `name` holds.
NAMED = werf(image('{{ .Files.Get "name" }}'))


@quick
def test_a_project_is_built_from_included_files(world):
    """werf.yaml from one repository; parts of it, a template, a Dockerfile and an ignore file from another."""
    server, registry = Daemon(world), world.registry()
    parts = '{{ range $path, $text := .Files.Glob "**/part.yaml" }}{{ tpl $text $ }}\n---\n{{ end }}'
    first = repository(world, 'first', {'werf.yaml': werf(parts), 'stray': 'first'})
    second = repository(world, 'second', {
        'shared/.werf/images.tpl': '{{ define "image" }}image: {{ . }}\ndockerfile: Dockerfile\ncontext: app{{ end }}',
        'shared/parts/a/part.yaml': '{{ include "image" "unstaged" }}',
        'shared/parts/b/part.yaml': '{{ include "image" "staged" }}\nstaged: true',
        'docker/Dockerfile': 'FROM scratch\nCOPY . /\n', 'docker/.dockerignore': '*.log\n', 'docker/other': ''})
    project = including(
        world, {'app/main': 'own', 'app/x.log': ''}, {'git': first.folder, 'branch': 'main'},
        {'git': server.url(second), 'branch': 'main', 'add': '/shared'},
        {'git': server.url(second), 'branch': 'main', 'add': '/docker', 'to': '/app'})
    assert server.fetches == 1
    assert Path(project.folder, LOCK).read_text().replace('"', '') == (
        f'includes:\n    - git: {first.folder}\n      branch: main\n      commit: {head(first)}\n'
        f'    - git: {server.url(second)}\n      branch: main\n      commit: {head(second)}\n')
    forget_clones(project)
    for fetches in (2, 2):
        rows = world.build(project, f'--repo={registry.host}/shop', '--insecure-registry').report['Images']
        assert server.fetches == fetches
    assert sorted(rows) == ['staged', 'unstaged']
    for row in rows.values():
        assert list(images.files(registry, 'shop', row['DockerTag'])) == ['main'] and not row['Rebuilt']
    assert project.git('status', '--porcelain', '--ignored') == ''


def test_the_project_goes_before_later_includes_and_those_before_earlier_ones(world):
    repository(world, 'first', {'a': 'first', 'b': 'first', 'c': 'first', 'docs/x': '', 'docs/y.md': ''})
    second = repository(world, 'second', {'b': 'second', 'c': 'second', 'one/file': 'single', 'target': 'linked'})
    os.symlink('target', second.folder + '/link')
    os.symlink('../../etc/passwd', second.folder + '/out')
    second.commit()
    project = including(
        world, {'c': 'own'}, {'git': '../first', 'branch': 'main', 'excludePaths': ['docs/*.md']},
        {'git': f'file://{second.folder}', 'branch': 'main', 'includePaths': ['b', 'c', 'link', 'out']},
        {'git': f'file://{second.folder}', 'branch': 'main', 'add': '/one/file', 'to': '/d/renamed'})
    contents = {'a': 'first', 'b': 'second', 'c': 'own', 'd/renamed': 'single', 'link': 'linked'}
    assert {path: weft(world, project, 'includes', 'get-file', path) for path in contents} == contents
    weft(world, project, 'includes', 'get-file', 'out', fails=['outside of that repository', 'excludePaths'])
    weft(world, project, 'includes', 'get-file', 'docs/y.md', fails=['not found'])

    def listed(*arguments):
        rows = [line.split() for line in weft(world, project, 'includes', 'ls-files', *arguments).splitlines()]
        assert rows[0] == ['PATH', 'SOURCE']
        return {path: source.rpartition('/')[2] for path, source in rows[1:]}

    assert listed() == {'a': 'first', 'b': 'second', 'c': 'local', 'd/renamed': 'second', 'docs/x': 'first', 'link': 'second',
                        'out': 'second', LOCK: 'local', CONFIG: 'local'}
    assert listed('--filter=source=local,first', '?', 'docs') == {'a': 'first', 'c': 'local', 'docs/x': 'first'}
    # A file of the project hides the included one before it is committed, too.
    project.write({'b': 'new'})
    weft(world, project, 'includes', 'get-file', 'b', fails=['"b" must be committed'])
    assert weft(world, project, 'includes', 'get-file', '--dev', 'b') == 'new'


def test_the_lock_pins_an_include_until_it_is_updated(world):
    server, common = Daemon(world), repository(world, 'common', {'name': 'one'})
    common.git('tag', '-am', 'First', 'v1')
    url, first = server.url(common), head(common)
    project = including(world, {'werf.yaml': NAMED}, {'git': url, 'branch': 'main'})
    push(common, {'name': 'two'})
    assert names(world, project) == ['one'] and server.fetches == 1
    weft(world, project, 'config', 'list', '--allow-includes-update', fails=['includes.allowIncludesUpdate'])
    assert names(world, project, '--allow-includes-update', '--loose-giterminism') == ['two']
    push(project, {'werf-giterminism.yaml': 'giterminismConfigVersion: 1\nincludes: {allowIncludesUpdate: true}\n'})
    assert names(world, project, WERF_ALLOW_INCLUDES_UPDATE='1') == ['two'] and names(world, project) == ['one']

    assert 'Updated' in weft(world, project, 'includes', 'update')
    assert 'up to date' in weft(world, project, 'includes', 'update')
    weft(world, project, 'config', 'list', fails=[f'"{LOCK}" must be committed'])
    assert names(world, project, '--dev') == ['two']
    for revision in ({'tag': 'v1'}, {'commit': first}, {'commit': first[:8]}):
        push(project, {CONFIG: includes({'git': url, **revision})})
        if revision.get('commit') != first[:8]:
            weft(world, project, 'config', 'list', fails=[f'{CONFIG}:2: {LOCK} has no entry', 'weft includes update'])
        weft(world, project, 'includes', 'update')
        project.commit()
        assert first in Path(project.folder, LOCK).read_text() and names(world, project) == ['one']
    # An update sees a tag that has moved.
    common.git('tag', '-f', 'v1')
    project.write({CONFIG: includes({'git': url, 'tag': 'v1'})})
    weft(world, project, 'includes', 'update')
    assert head(common) in Path(project.folder, LOCK).read_text()


def test_mistakes_name_their_line_and_cure(world):
    server, common = Daemon(world), repository(world, 'common', {'name': 'one'})
    url = server.url(common)
    project = world.project({'werf.yaml': NAMED})
    weft(world, project, 'includes', 'update', fails=[f'{CONFIG}: file not found'])
    project.write({CONFIG: includes({'git': url, 'branch': 'main'})})
    weft(world, project, 'config', 'list', fails=[f'"{CONFIG}" must be committed'])
    project.commit()
    weft(world, project, 'config', 'list', fails=[f'{LOCK}: file not found', 'weft includes update'])
    assert server.fetches == 0
    for entry, says in [
            ({'branch': 'nowhere'}, 'has no branch "nowhere"'), ({'tag': 'main'}, 'has no tag "main"'),
            ({'commit': '1' * 40}, 'does not have the commit'), ({'commit': 'main'}, 'is not a commit id'),
            ({'branch': 'main', 'add': '/nothing'}, 'matches no file'), ({'branch': 'main', 'git': url + '-gone'}, 'failed'),
            ({'branch': 'main', 'git': f'ext::touch {world.path("ran")}'}, 'not a valid URL'),
            ({'branch': 'main', 'git': '--upload-pack=true'}, 'not a valid URL')]:
        project.write({CONFIG: includes({'git': url, **entry})})
        weft(world, project, 'includes', 'update', fails=[f'{CONFIG}:2: ', says])
    assert not os.path.exists(world.path('ran')) and not Path(project.folder, LOCK).exists()

    project.git('checkout', CONFIG)
    weft(world, project, 'includes', 'update')
    project.commit()
    force_push(common, {'name': 'two'})
    assert names(world, project) == ['one']
    forget_clones(project)
    weft(world, project, 'config', 'list', fails=[f'{CONFIG}:2: ', 'force push', 'weft includes update'])


def test_a_password_reaches_only_its_host_and_is_stored_nowhere(world):
    password = 'p@ss "$w0rd" \\n'
    server, common = Backend(world, f'robot:{password}'), repository(world, 'common', {'name': 'one'})
    project = world.project({'werf.yaml': NAMED})
    os.makedirs(world.path('user'))
    Path(world.path('user/.gitconfig')).write_text('[credential]\nhelper = store\n')
    Path(world.path('user/token')).write_text(password + '\n')

    def update(source, **more):
        auth = {'basicAuth': {'username': 'robot', 'password': source}} if source else {}
        project.write({CONFIG: includes({'git': server.url(common), 'branch': 'main', **auth})})
        return weft(world, project, 'includes', 'update', **more)

    update(None, fails=[f'{CONFIG}:2: ', '`basicAuth`'])
    update({'env': 'TOKEN'}, fails=['TOKEN', 'is not set'])
    update({'src': '~/none'}, fails=["can't read"])
    assert 'wrong-one' not in update({'env': 'TOKEN'}, TOKEN='wrong-one', fails=['Authentication failed'])
    update({'value': password})
    update({'src': '~/token'})
    update({'env': 'TOKEN'}, TOKEN=password)
    assert server.fetches == 3
    project.commit()
    forget_clones(project)
    assert names(world, project, TOKEN=password) == ['one']
    stored = [file for folder in (project.folder, world.path('user')) for file in Path(folder).rglob('*')
              if file.is_file() and b'w0rd' in file.read_bytes()]
    assert stored == [Path(world.path('user/token'))]


def test_a_stage_without_a_record_is_compared_with_the_includes_of_its_commit(world):
    """werf's digest has no `network`, and the Dockerfile's comments are in no hash."""
    shop = Shop(world, 'RUN true')
    dockerfile = Path(shop.project.folder, 'app/Dockerfile').read_text()
    common = repository(world, 'common', {'werf.yaml': werf(image('app', context='app')), 'app/Dockerfile': dockerfile})
    shop.project.git('rm', '-q', 'werf.yaml', 'app/Dockerfile')
    shop.project.write({'app/file': '', CONFIG: includes({'git': common.folder, 'branch': 'main'})})

    def build_with(changes):
        push(common, changes)
        weft(world, shop.project, 'includes', 'update')
        shop.project.commit()
        return shop.build()

    first = build_with({})
    shop.strip_records()
    assert_reused(build_with({'app/Dockerfile': dockerfile + '# A comment.\n'}), first)
    assert_variant(build_with({'werf.yaml': werf(image('app', context='app', network='none'))}), first)
