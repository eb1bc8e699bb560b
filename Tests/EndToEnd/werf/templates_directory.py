"""Which files of the templates directory giterminism requires to be committed."""
import os

from support.included_projects import names, weft
from support.stapel_world import allowing
from world import image, werf


def test_only_templates_and_files_that_are_read_must_be_committed(world):
    project = world.project({
        'werf.yaml': werf(image('{{ include "deep/a.tmpl" . }}-{{ .Files.Get ".werf/read" }}-{{ .Files.Get ".werf/free" }}')),
        '.werf/deep/a.tmpl': 'a', '.werf/read': 'b', '.werf/edited': '', '.werf/deleted': '', '.werf/d.tmpl/notes': '{{',
        'werf-giterminism.yaml': allowing(goTemplateRendering={'allowUncommittedFiles': ['.werf/free']})})
    project.write({'.werf/free': 'c', '.werf/edited': '{{', '.werf/new/notes': '', '.werf/deep/a.tmpl~': '', 'beside.tmpl': ''})
    os.remove(f'{project.folder}/.werf/deleted')
    assert names(world, project) == ['a-b-c']
    for path in '.werf/deep/a.tmpl', '.werf/untracked/b.tmpl', '.werf/read':
        project.write({path: 'x'})
        weft(world, project, 'config', 'list', fails=[path, 'commit'])
        project.commit()
    assert names(world, project) == ['x-x-c']
