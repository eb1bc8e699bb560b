"""Edits that leave werf's digest as it is, and must still reach the image."""
import os
import time

from images import push_shell
from services import wait_until
from world import busybox, image, werf


class Case:
    """A project on a base with a shell. In its Dockerfile, BASE stands for that base."""

    def __init__(self, world, base, name, dockerfile, files=None, images=None, staged=False):
        self.world, self.base, self.name = world, base, f'{name}-{"staged" if staged else "unstaged"}'
        self.is_staged = staged
        config = werf(*(image(key, staged=staged, **more) for key, more in (images or {'app': {}}).items()), project=self.name)
        self.project = world.project({'werf.yaml': config, **self.dockerfile(dockerfile), **(files or {})}, name=self.name)

    def dockerfile(self, text):
        return {'Dockerfile': text.replace('BASE', self.base) + '\n'}

    def path(self, name):
        return os.path.join(self.project.folder, name)

    def commit(self, files=None):
        self.project.write(files or {})
        self.project.commit()

    def expect(self, script, expected, *flags, name='app'):
        """What `script` prints in the image; without one, what the image's own command prints."""
        run = self.world.run(self.project, 'run', name, '--log-quiet', *flags, *(['--', 'sh', '-c', script] if script else []))
        assert expected in run.all.splitlines(), f'{self.name}: {expected!r} is not printed: {run}'


def cases(world):
    """Makes each case as an unstaged and as a staged image."""
    base = push_shell(world.registry(), busybox())
    return lambda *arguments, **options: (Case(world, base, *arguments, staged=staged, **options) for staged in (False, True))


def check_instruction_edits(world, edits):
    both = cases(world)
    for name, (script, before, printed_before, after, printed_after) in edits.items():
        for case in both(name, f'FROM BASE\n{before}'):
            case.expect(script, printed_before)
            case.commit(case.dockerfile(f'FROM BASE\n{after}'))
            case.expect(script, printed_after)


def test_an_edit_of_quotes_is_rebuilt(world):
    check_instruction_edits(world, {
        'cmd': (None, "CMD ['echo', 'hi']", '/bin/sh: [echo,: not found', 'CMD ["echo", "hi"]', 'hi'),
        'run': ('ls /d | wc -l', 'RUN mkdir /d && cd /d && touch a b', '2', 'RUN mkdir /d && cd /d && touch "a b"', '1')})


def test_an_edit_of_a_variable_name_is_rebuilt(world):
    check_instruction_edits(world, {
        'run': ('cat /f', 'RUN echo "home=$HOEM" > /f', 'home=', 'RUN echo "home=$HOME" > /f', 'home=/'),
        'env': ('echo "$P"', 'ENV P=/opt:$PAHT', '/opt:', 'ENV P=/opt:$PATH', '/opt:/bin')})


def test_images_that_differ_in_an_inherited_arg_stay_apart(world):
    dockerfile = 'FROM BASE AS base\nARG APP\nWORKDIR /app\nFROM base\nRUN echo "$APP" > /f'
    for case in cases(world)('two', dockerfile, images={name: {'args': {'APP': name}} for name in ('web', 'api')}):
        tags = {record['DockerTag'] for name, record in world.build(case.project).report['Images'].items()
                if name in ('web', 'api')}
        assert len(tags) == 2, f'{case.name}: {tags}'
        for name in ('web', 'api'):
            case.expect('cat /f', name, name=name)


def test_a_file_behind_a_source_with_an_inherited_variable_is_copied_again(world):
    both, copy = cases(world), 'COPY apps/$APP/main.txt /f'
    for name, (dockerfile, path) in {
        'parent-env': (f'FROM BASE AS base\nENV APP=web\nFROM base\n{copy}', 'apps/web/main.txt'),
        'parent-arg': (f'FROM BASE AS base\nARG APP=web\nWORKDIR /app\nFROM base\n{copy}', 'apps/web/main.txt'),
        'env-after-arg': (f'FROM BASE\nARG APP=none\nENV APP=web\n{copy}', 'apps/web/main.txt'),
        'platform': ('ARG TARGETOS\nFROM BASE\nARG TARGETOS\nCOPY bin/app_$TARGETOS /f', 'bin/app_linux'),
    }.items():
        for case in both(name, dockerfile, {path: 'one\n'}):
            if case.is_staged:
                # werf's staged digest needs a file at the path that it takes the source for.
                case.commit(dict.fromkeys(['apps/main.txt', 'apps/none/main.txt', 'bin/app_'], 'not copied\n'))
            case.expect('cat /f', 'one')
            case.commit({path: 'two\n'})
            case.expect('cat /f', 'two')


def test_a_renamed_file_has_its_new_name(world):
    both = cases(world)
    for name, source in {'glob': 'conf/*.ini', 'directory': 'conf'}.items():
        for case in both(name, f'FROM BASE\nCOPY {source} /app/', {'conf/a.ini': 'same\n'}):
            case.expect('echo /app/*', '/app/a.ini')
            os.rename(case.path('conf/a.ini'), case.path('conf/b.ini'))
            case.commit()
            case.expect('echo /app/*', '/app/b.ini')


def test_a_file_that_becomes_executable_has_its_new_mode(world):
    both = cases(world)
    for name, source in {'file': 'bin/start', 'directory': 'bin'}.items():
        for case in both(name, f'FROM BASE\nCOPY {source} /app/', {'bin/start': 'same\n'}):
            case.expect('stat -c %a /app/start', '644')
            os.chmod(case.path('bin/start'), 0o755)
            case.commit()
            case.expect('stat -c %a /app/start', '755')


def test_dev_sees_an_edit_of_the_same_size_in_the_second_of_the_commit(world):
    """Git notices such an edit only because the index is no newer than the file. A copy of the index is newer."""
    for case in cases(world)('dev', 'FROM BASE\nCOPY VERSION /f'):
        def edit_within_a_second(case=case):
            case.commit({'VERSION': '1.0.0\n'})
            committed = os.stat(case.path('VERSION'))
            case.project.write({'VERSION': '1.0.1\n'})
            edited = os.stat(case.path('VERSION'))
            return int(committed.st_mtime) == int(edited.st_ctime) and int(edited.st_ctime)
        second = wait_until(edit_within_a_second, 'a commit and an edit in one second')
        # File times lag behind the clock by up to a tick.
        wait_until(lambda second=second: time.time() > second + 1.05, 'the next second')
        case.expect('cat /f', '1.0.1', '--dev')
