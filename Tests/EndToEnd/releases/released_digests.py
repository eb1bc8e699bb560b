"""Digests to which weft adds a hash of its own stay what the released commit gave, so that its repos keep their hits."""
import json
import os

from world import image, werf

FILES = {'a.json': '1', 'other.txt': '2', 'web/src/main.js': '3', 'web/src/more.css': '4', 'web/notes': '5'}
LINKS = {'site': 'web/src', 'b.json': 'other.txt'}
DEEP_EXCEPTION = 'web\n!**/src\n'

# Name: source of a COPY, .dockerignore, and the digest that 0ea29c2 gives the unstaged image.
CASES = {
    'wildcard-finds-link': ('*.json', '', 'a5a1a4c27c2bc7395003ba3322369c1ad9a64563aafc510e011528ca'),
    'wildcard-behind-link': ('site/*.js', '', '4ebcd48253b84b2ec7893b7ed914c63713a84181ac916556144b2071'),
    'link': ('site', '', '70db7c84e6fd5509a1bfb0c5fe3d89a09394208d9975a469bc87d033'),
    'exception': ('web', DEEP_EXCEPTION, '2afb301f19313a52670e474784f125489c34a9897de6388826619a2f'),
    'exception-and-wildcard': ('*/src/m[a]in.js', DEEP_EXCEPTION, 'c45fede8ea39504c4a937b8f37f6be4341d8397ba0198044e17bea0e'),
}


def digest_of(world, name, source, ignored):
    dockerfile = f'FROM scratch\nCOPY {source} /to/\n'
    files = {**FILES, 'werf.yaml': werf(image('app')), 'Dockerfile': dockerfile, '.dockerignore': ignored}
    project = world.project(files, name=name)
    for link, target in LINKS.items():
        os.symlink(target, os.path.join(project.folder, link))
    project.commit()
    return json.loads(world.weft(project, 'explain', 'digests', '--json').output)[0]['digest']


def test_sources_behind_links_and_ignore_exceptions_keep_their_digests(world):
    found = {name: digest_of(world, name, source, ignored) for name, (source, ignored, _) in CASES.items()}
    assert found == {name: digest for name, (_, _, digest) in CASES.items()}, found
