"""Random projects for never_stale.py, and single edits of them."""
import collections
import os
import re

from images import entry, tar
from world import image, werf

from support.random_dockerfiles import APPS, ARCHITECTURE, PATH_VARIABLES, TEXT_VARIABLES, WORDS, Dockerfile, text

# `kind` is file, executable or link; `data` is the content or the target.
File = collections.namedtuple('File', 'kind data')

FILES = ('conf/a.ini', 'conf/b.ini', 'conf/sub/c.ini', 'conf/notes.md', 'docs/guide.md', 'docs/old/b.txt', 'docs/extra.txt',
         'bin/setup.sh', 'apps/web/extra.txt', 'apps/api/lib/b.txt',
         *(os.path.join('apps', app, 'main.txt') for app in ('', *APPS, 'linux', ARCHITECTURE)))
LINKS = {'current': ('apps/web', 'apps/api', 'conf'), 'conf/default': ('a.ini', 'b.ini', 'sub/c.ini'),
         'docs/latest': ('guide.md', 'old', '../conf/a.ini', 'missing')}
IGNORE_RULES = ('**/*.md', 'conf/sub', '**/extra.txt', 'docs/old', '**/b.txt', 'bin/setup.sh', 'apps/*/lib', '!conf/notes.md',
                '!**/b.txt', '!docs/old/b.txt', 'Dockerfile*')
PACKED = b'packed 0\n'
HOSTS = ('db.test:127.0.0.2', 'db.test:127.0.0.3', 'queue.test:127.0.0.2')
# Free edits leave these words alone: a mistyped stage is an image on docker.io, a broken heredoc can swallow a FROM, and
# LIB holds a timestamp, which must not reach a RUN.
PROTECTED = re.compile(r'from=|EOF')


def bundle(content):
    return File('file', tar([entry('packed.txt', content)]))


class RandomProject:
    """One image, two from one Dockerfile, or one that is FROM the other."""

    def __init__(self, random, host):
        self.random = random
        self.copied = []
        self.context = random.choice(['.', 'src'])
        self.files = {path: File('file', f'{path} 0\n'.encode()) for path in FILES}
        self.files |= {path: File('link', targets[0].encode()) for path, targets in LINKS.items()}
        self.files |= {'bin/run.sh': File('executable', b'bin/run.sh 0\n'), 'bundle.tar': bundle(PACKED)}
        self.ignore_file = random.choice(['.dockerignore'] * 3 + ['Dockerfile.dockerignore'])
        self.ignored = random.sample(IGNORE_RULES, random.choice([0, 0, 1, 2, 3]))
        shape = random.choices(['one', 'siblings', 'dependency'], [7, 1.5, 1.5])[0]
        stage_count = random.choice([1, 2, 2, 3] if shape == 'one' else [1, 2])
        runs_max = random.choice([0, 1, 1, 2])  # RUN is most of a seed's time
        self.dockerfiles = {'Dockerfile': Dockerfile(random, host, stage_count, runs_max, imports=shape == 'dependency')}
        is_staged = random.random() < 0.5
        self.images = {'app': self.settings('Dockerfile', is_staged)}
        if shape == 'siblings':
            self.images['other'] = self.settings('Dockerfile', is_staged)
        elif shape == 'dependency':
            self.dockerfiles['Dockerfile.lib'] = Dockerfile(random, host, 1, min(runs_max, 1), may_be_scratch=False)
            self.images['lib'] = self.settings('Dockerfile.lib', random.random() < 0.5)
            self.images['app']['dependencies'] = [{'image': 'lib', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'LIB'}]}]

    def settings(self, dockerfile, is_staged):
        names = self.random.sample(PATH_VARIABLES + TEXT_VARIABLES, self.random.randint(0, 3))
        settings = {'dockerfile': dockerfile, 'staged': is_staged,
                    'args': {name: self.random.choice(self.values(name)) for name in names}}
        optional = {'cacheVersion': '1', 'addHost': [self.random.choice(HOSTS)],
                    'target': self.random.choice(self.dockerfiles[dockerfile].stages[-2:])}
        return settings | {key: value for key, value in optional.items() if self.random.random() < 0.15}

    @staticmethod
    def values(name):
        return APPS if name in PATH_VARIABLES else (*WORDS, 'red green', '$APP', '')

    def context_files(self):
        files = self.files | {name: File('file', dockerfile.text().encode()) for name, dockerfile in self.dockerfiles.items()}
        if self.ignored:
            files[self.ignore_file] = File('file', ''.join(rule + '\n' for rule in self.ignored).encode())
        return files

    def tree(self):
        """Path → File, of the whole repository."""
        config = werf(*(image(name, context=self.context, **settings) for name, settings in self.images.items()))
        return {'werf.yaml': File('file', config.encode()),
                **{os.path.normpath(f'{self.context}/{path}'): file for path, file in self.context_files().items()}}

    def edits(self):
        """Each kind of edit, with its weight."""
        return {self.change_token: 38, self.change_word: 4, self.change_instructions: 6, self.change_argument: 6,
                self.change_setting: 4, self.change_content: 11, self.rename: 5, self.move: 4, self.change_mode: 6,
                self.change_link: 4, self.add_file: 3, self.remove_file: 2, self.swap_files: 2, self.change_ignore_rule: 4}

    def edit(self, contents):
        """Makes one edit and returns its kind. It prefers files whose data is among `contents`, those of the built images."""
        self.copied = [path for path, file in self.files.items() if file.data in contents]
        self.copied += ['bundle.tar'] if PACKED in contents else []
        edits, before = self.edits(), self.tree()
        while True:
            kind = self.random.choices(list(edits), list(edits.values()))[0]()
            if self.tree() != before:
                return kind

    def other(self, options, value):
        return self.random.choice([option for option in options if option != value])

    def dockerfile(self):
        return self.random.choice(list(self.dockerfiles.values()))

    def change_token(self):
        weights = self.dockerfile().weighted_choices()
        choice = self.random.choices(list(weights), list(weights.values()))[0]
        choice.value = self.other(choice.options, choice.value)
        return f'Dockerfile {choice.kind}'

    def change_word(self):
        """Any word after FROM, with no regard for the grammar."""
        body = self.random.choice(self.dockerfile().bodies)
        index = self.random.randrange(1, len(body))
        line = text(body[index])
        word = self.random.choice([word for word in re.finditer(r'\S+', line) if not PROTECTED.search(word[0])])
        new = self.random.choice(['"{}"', "'{}'", '{}x', '{}$APP', ' {}', '\\\n  {}', '']).format(word[0])
        body[index] = [line[:word.start()], new, line[word.end():]]
        return 'Dockerfile word'

    def change_instructions(self):
        dockerfile = self.dockerfile()
        body = self.random.choice(dockerfile.bodies)
        index = self.random.randrange(1, len(body))
        kind = self.random.choice(['added', 'removed', 'moved'])
        line = self.random.choice([dockerfile.variable, dockerfile.setting])() if kind == 'added' else body.pop(index)
        if kind != 'removed':
            body.insert(self.random.randint(1, len(body)), line)
        return f'instruction {kind}'

    def change_argument(self):
        settings = self.random.choice(list(self.images.values()))
        declared = re.findall(r'ARG (\w+)', self.dockerfiles[settings['dockerfile']].text())
        name = self.random.choice([name for name in declared if name in PATH_VARIABLES + TEXT_VARIABLES] or PATH_VARIABLES)
        value = self.other([*self.values(name), None], settings['args'].get(name))
        settings['args'] = {key: value for key, value in (settings['args'] | {name: value}).items() if value is not None}
        return 'args'

    def change_setting(self):
        settings = self.random.choice(list(self.images.values()))
        key, options = self.random.choice([
            ('cacheVersion', ['1', '2']), ('staged', [True, False]), *[('addHost', [[host] for host in HOSTS])] * 2,
            *[('target', self.dockerfiles[settings['dockerfile']].stages)] * 2])
        settings[key] = self.random.choice(options)
        return key

    def path(self, *kinds):
        """Mostly one that reached an image, and of those often one that a variable selects."""
        paths = [path for path, file in self.files.items() if file.kind in (kinds or ('file', 'executable'))]
        copied = [path for path in paths if path in self.copied]
        paths = copied if copied and self.random.random() < 0.95 else paths
        return self.random.choices(paths, [4 if re.fullmatch(r'apps/\w+/main.txt', path) else 1 for path in paths])[0]

    def change_content(self):
        path = self.path()
        # Of the same size, which a check of size and time can miss.
        data = bundle(PACKED.replace(b'0', b'1')).data if path == 'bundle.tar' else self.files[path].data.replace(b' 0', b' 1')
        self.files[path] = self.files[path]._replace(data=data)
        return 'content'

    def rename(self):
        path = self.path('file', 'executable', 'link')
        stem, extension = os.path.splitext(path)
        self.files[self.random.choice([f'{stem}2{extension}', f'{stem[:-1]}z{extension}'])] = self.files.pop(path)
        return 'rename'

    def move(self):
        path = self.path()
        directory, name = os.path.split(path)
        target = os.path.join(self.random.choice([os.path.join(directory, 'new'), os.path.dirname(directory), 'docs']), name)
        if target not in self.files:
            self.files[target] = self.files.pop(path)
        return 'move'

    def change_mode(self):
        path = self.path()
        self.files[path] = self.files[path]._replace(kind=self.other(['file', 'executable'], self.files[path].kind))
        return 'chmod'

    def change_link(self):
        path = self.path('link')
        if self.random.random() < 0.25:
            # Git gives both the same blob.
            self.files[path] = self.files[path]._replace(kind='file')
            return 'link to file'
        self.files[path] = File('link', self.other(LINKS[path], self.files[path].data.decode()).encode())
        return 'link target'

    def add_file(self):
        directory, name = os.path.split(self.path())
        self.files[os.path.join(directory, 'n' + os.path.splitext(name)[1])] = File('file', self.random.choice([b'', b'new\n']))
        return 'new file'

    def remove_file(self):
        del self.files[self.path('file', 'executable', 'link')]
        return 'removed file'

    def swap_files(self):
        one, other = self.path(), self.path()
        self.files[one], self.files[other] = self.files[other], self.files[one]
        return 'swapped files'

    def change_ignore_rule(self):
        rule = self.random.choice([*self.ignored, self.random.choice(IGNORE_RULES), self.path(), self.path()])
        self.ignored = [other for other in self.ignored if other != rule] if rule in self.ignored else [*self.ignored, rule]
        return 'ignore rule'
