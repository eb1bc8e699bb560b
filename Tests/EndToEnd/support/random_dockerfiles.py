"""Random multi-stage Dockerfiles for never_stale.py, and the base images that they start from.

An instruction is a nested list of strings and `Choice`s, so that one token can be changed and the file stays valid.
Every image name is on the test's own registry. Every RUN calls `record`, which writes what reached it into /out.
"""
import platform

from images import HandMade, entry, folder, link, tar

ARCHITECTURE = {'x86_64': 'amd64', 'aarch64': 'arm64'}[platform.machine()]
# Variables that COPY sources use. Their values always name a directory of apps/, or apps/ itself when they are unset.
PATH_VARIABLES = ('APP', 'PART')
APPS = ('web', 'api')
TEXT_VARIABLES = ('NOTE', 'MODE')
WORDS = ('red', 'green', 'blue')
PLATFORM_ARGUMENTS = ('TARGETOS', 'TARGETARCH', 'BUILDARCH')
# No ARG or ENV of the file sets these.
UNDECLARED = ('$HOME', '$HOEM', '$PATH', '$PAHT', '$FROM_BASE')
REFERENCES = ('$APP', '${PART}', '$NOTE', '$MODE', '${NOTE:-none}', '${MODE:+set}', '$TARGETARCH', '\\$APP', *UNDECLARED)
COMMAND_WEIGHTS = {'quote': 18, 'variable': 14}
SOURCES = ('conf', 'conf/', 'conf/*.ini', 'conf/a.ini', 'conf/?.ini', 'conf/*', 'bin', 'bin/run.sh', 'bin/*.sh', 'apps',
           'apps/*/main.txt', 'apps/web', 'apps/[aw]*', 'docs', 'docs/*', 'current', 'conf/default', 'bundle.tar', '.')

RECORD = b'''#!/bin/sh
out=/out/$1
{
    printf '[%s]\\n' "$@" "$PWD"
    export -p
    while read -r key rest; do case $key in Uid: | Gid:) echo "$key $rest" ;; esac; done </proc/self/status
    while read -r line; do case $line in *.test*) echo "$line" ;; esac; done </etc/hosts
} >>"$out"
cp -a /app "$out.app"
[ -e /mnt/in ] && cp -a /mnt/in "$out.mounted"
exit 0
'''
BASES = {
    'plain': {},
    'env': {'Env': ['PATH=/bin', 'FROM_BASE=web', 'APP=api'], 'WorkingDir': '/app'},
    'onbuild': {'Env': ['PATH=/bin', 'FROM_BASE=api'],
                'OnBuild': ['COPY apps/$FROM_BASE/main.txt conf/*.ini /app/trigger/', 'ENV TRIGGERED=$APP']},
}


def push_bases(registry, busybox):
    """Pushes BASES as tags of `shell`, and of `bare`, which is much smaller and cannot RUN. Returns their layers."""
    bare = [folder('app'), folder('bin'), folder('etc'), folder('mnt'), folder('out', 0o777),
            entry('etc/group', b'root:x:0:\nstaff:x:50:\n'),
            entry('etc/passwd', b'root:x:0:0::/root:/bin/sh\nguest:x:1000:50::/home/guest:/bin/sh\n')]
    programs = [entry('bin/busybox', busybox, 0o755), entry('bin/record', RECORD, 0o755),
                *(link(f'bin/{name}', 'busybox') for name in ('sh', 'cp', 'env'))]
    layers = {'bare': tar(bare), 'shell': tar(bare + programs)}
    for repository, layer in layers.items():
        base = HandMade([layer])
        for tag, config in BASES.items():
            base.config |= {'architecture': ARCHITECTURE, 'config': {'Env': ['PATH=/bin'], 'Cmd': ['sh'], **config}}
            base.push(registry, repository, tag)
    return list(layers.values())


class Choice:
    """A token with the other values that it may take. One that stands in two places changes in both."""

    def __init__(self, kind, options, value):
        self.kind, self.options, self.value = kind, options, value


def flatten(parts):
    for part in parts:
        yield from flatten(part) if isinstance(part, list) else [part]


def text(parts):
    return ''.join(part.value if isinstance(part, Choice) else part for part in flatten(parts))


class Dockerfile:
    """Each stage uses the one before it. With `imports`, the first is FROM the build argument LIB."""

    def __init__(self, random, host, stage_count, runs_max, imports=False, may_be_scratch=True):
        self.random, self.bases = random, f'{host}/{"shell" if runs_max else "bare"}'
        self.serial, self.runs_left, self.stages, self.is_scratch = 0, runs_max, [], False
        self.header = [['ARG LIB']] if imports else []
        for name in random.sample(PATH_VARIABLES + TEXT_VARIABLES + PLATFORM_ARGUMENTS, random.randint(0, 3)):
            self.header.append(self.argument(name, default=0.9))
        self.last_chain = 0  # the first of the stages that the last one inherits from
        self.path_variables = []  # declared so far
        # Of each stage: its FROM, then its instructions.
        self.bodies = []
        for index in range(stage_count):
            self.add_stage('$LIB' if imports and index == 0 else None, may_be_scratch and index == stage_count - 1)

    def text(self):
        return ''.join(text(line) + '\n' for lines in [self.header, *self.bodies] for line in lines)

    def weighted_choices(self):
        """Choice → how often to change it: mostly what shows in the last stage, and there what werf's digest loses."""
        weights = {}
        for index, lines in enumerate([*self.bodies, self.header]):
            for line in lines:
                keyword = text(line).split()[0]
                shows = keyword in ('FROM', 'COPY', 'ADD', 'RUN') or (keyword != 'ARG' and index >= self.last_chain)
                is_command = keyword in ('RUN', 'CMD', 'ENTRYPOINT', 'HEALTHCHECK')
                for part in flatten(line):
                    if isinstance(part, Choice) and len(set(part.options)) > 1:
                        weights[part] = (1 if shows else 0.2) * (COMMAND_WEIGHTS.get(part.kind, 1) if is_command else 1)
        return weights

    def choice(self, kind, *options, usual=0.0):
        """With the probability `usual` the first option, otherwise any."""
        return Choice(kind, options, options[0] if self.chance(usual) else self.random.choice(options))

    def chance(self, probability):
        return self.random.random() < probability

    def unique(self, prefix):
        self.serial += 1
        return f'{prefix}{self.serial}'

    def add_stage(self, base, may_be_scratch):
        previous = self.stages[-1] if self.stages else None
        inherits = previous and self.chance(0.6)
        self.is_scratch = may_be_scratch and not base and not inherits and self.chance(0.15)
        if inherits and self.chance(0.15):
            base = '$' + self.unique('PARENT')
            self.header.append([f'ARG {base[1:]}=', self.choice('base', previous, f'{self.bases}:env', usual=1)])
        elif inherits:
            base = previous
        elif self.is_scratch:
            base = 'scratch'
        elif not base:
            base = [f'{self.bases}:', self.choice('base', *BASES)]
        if not inherits:
            self.last_chain, self.path_variables = len(self.stages), []
        name = f's{len(self.stages)}'
        body = [['FROM ', base, f' AS {name}']]
        body += [self.variable() for _ in range(self.random.randint(1, 2))]
        rest = [self.copy() if self.chance(0.7) else self.run()]
        rest += [self.instruction() for _ in range(self.random.randint(0, 2))]
        if previous and not inherits:
            rest.append(self.run(stage=previous) if self.chance(0.25) else self.copy_from(previous))
        self.random.shuffle(rest)
        rest += [self.entry_command()] if self.chance(0.3) else []
        self.bodies.append(body + rest + ([self.run()] if self.chance(0.5) else []))
        self.stages.append(name)

    def instruction(self):
        kinds = {self.variable: 2, self.copy: 3, self.run: 2, self.setting: 5, self.trigger: 1, self.copy_heredoc: 1}
        return self.random.choices(list(kinds), list(kinds.values()))[0]()

    def value(self, name):
        if name in PATH_VARIABLES:
            return self.choice('value', *APPS, *APPS, '$APP', '${PART:-api}', '$FROM_BASE', '$TARGETOS')
        return self.quoted(self.choice('value', *WORDS), ':', self.choice('variable', *REFERENCES))

    def quoted(self, *parts):
        quote = self.choice('quote', '', '"', "'")
        return [quote, *parts, quote]

    def argument(self, name, default):
        return ['ARG ', name, ['=', self.value(name)] if name not in PLATFORM_ARGUMENTS and self.chance(default) else '']

    def variable(self):
        name = self.random.choice(PATH_VARIABLES * 2 + TEXT_VARIABLES)
        if self.chance(0.15):
            return self.argument(self.random.choice(PLATFORM_ARGUMENTS), default=0)
        self.path_variables += [name] if name in PATH_VARIABLES else []
        if self.chance(0.5):
            return self.argument(name, default=0.75)
        if self.chance(0.2):
            return ['ENV ', name, ' ', self.value(name)]
        return [self.choice('keyword', 'ENV ', 'ARG ', usual=1), name, '=', self.value(name)]

    def source(self):
        if self.chance(0.5):
            return self.choice('source', *SOURCES)
        declared = self.random.choice(self.path_variables or ['FROM_BASE'])
        variable = self.choice('variable', f'${declared}', '${APP}', '$PART', '${PART:-web}', '$FROM_BASE', '$TARGETOS',
                               '$TARGETARCH', usual=0.6)
        return ['apps/', variable, self.choice('source', '/main.txt', '/', '/*.txt')]

    def destination(self):
        return [self.choice('destination', '/app/', '/app/more/', './', usual=0.7), self.unique('c'),
                self.choice('destination', '/', '$APP/', '/${PART}x/', usual=0.6)]

    def copy_flags(self):
        owners = [] if self.is_scratch else ['--chown=guest:staff ']
        flags = [('--chmod', '', '--chmod=755 ', '--chmod=640 ', '--chmod=u+x,go-r '),
                 ('--exclude', '', '--exclude=b.* ', '--exclude=**/*.md ', '--exclude=extra* ')]
        chosen = [self.choice(*flag, usual=0.7) for flag in flags if self.chance(0.5)]
        # --link cannot look up names.
        if self.chance(0.25):
            return [*chosen, self.choice('--link', '--link ', ''), self.choice('--chown', '', '--chown=7:8 ', usual=0.5)]
        return [*chosen, self.choice('--chown', '', '--chown=1000 ', '--chown=7:8 ', *owners, usual=0.7)]

    def copy(self):
        keyword = ['COPY ', self.choice('--parents', '--parents ', '')] if self.chance(0.25) else self.choice(
            'keyword', 'COPY ', 'ADD ', usual=0.4)
        paths = [self.source() for _ in range(self.random.choice([1, 1, 2]))] + [self.destination()]
        if self.chance(0.15):
            return [keyword, self.copy_flags(), '["', paths[0], [['", "', path] for path in paths[1:]], '"]']
        return [keyword, self.copy_flags(), paths[0], [[' ', path] for path in paths[1:]]]

    def copy_from(self, stage):
        source = self.choice('source', '/app /out', '/app', '/out', usual=0.7)
        return ['COPY --from=', self.choice('--from', stage, *self.stages[:-1], usual=1), ' ', self.copy_flags(), source, ' ',
                self.destination()]

    def heredoc(self, *content):
        """Its opening word, and the lines that follow the instruction."""
        return ['<<', self.quoted('EOF')], ['\n', *content, '\nEOF']

    def copy_heredoc(self):
        opening, lines = self.heredoc(self.choice('heredoc', *WORDS), ' ', self.choice('variable', *REFERENCES))
        return ['COPY ', opening, ' /app/', self.unique('h'), lines]

    def shell_words(self):
        last = self.choice(*self.random.choice([('variable', *REFERENCES), ('variable', *UNDECLARED), ('value', *WORDS)]))
        return self.quoted(self.choice('value', *WORDS), ' ', last)

    def command(self, *program):
        """The exec form, which single quotes turn into the shell form, or the shell form."""
        if self.chance(0.6):
            return [' '.join(program), ' ', self.shell_words()]
        # A shell cannot run `[record,`.
        quote = '"' if program[0] == 'record' else self.choice('quote', '"', "'", usual=0.4)
        words = [*program, self.choice('value', *WORDS, 'red green', '$APP')]
        return ['[', quote, words[0], quote, [[', ', quote, word, quote] for word in words[1:]], ']']

    def run(self, stage=None):
        """A COPY instead where there is no shell, or when the file has its number of RUNs."""
        if self.is_scratch or not self.runs_left:
            return self.copy_from(stage) if stage else self.copy()
        self.runs_left -= 1
        mount = []
        if stage:
            mount = [f'--mount=type=bind,from={stage},target=/mnt/in,source=', self.choice('mount', '/app', '/out'), ' ']
        elif self.chance(0.35):
            source = self.choice('mount', 'conf', 'bin', 'bin/run.sh', 'apps/$APP', 'apps/${PART}/main.txt', 'docs', '.')
            mount = ['--mount=type=bind,target=/mnt/in,source=', source, ' ']
        if self.chance(0.2):
            opening, lines = self.heredoc(f'record {self.unique("r")} ', self.shell_words())
            return ['RUN ', mount, opening, lines]
        return ['RUN ', mount, self.command('record', self.unique('r'))]

    def entry_command(self):
        return [self.choice('keyword', 'CMD ', 'ENTRYPOINT '), self.command('serve')]

    def setting(self):
        return self.random.choice([
            lambda: ['WORKDIR ', self.choice('value', '/app', '/app/w', 'sub', '/app/w$APP', '/app/w$FROM_BASE')],
            lambda: ['USER ', self.choice('value', '1000', 'guest', 'guest:root', '7:8', '0')],
            self.entry_command,
            lambda: ['LABEL ', self.choice('value', 'team', 'tier'), '=', self.value('NOTE')],
            lambda: ['HEALTHCHECK ', self.choice('value', '', '--interval=5s ', '--retries=2 ', '--start-interval=3s '), 'CMD ',
                     self.command('probe')],
            lambda: ['SHELL ["/bin/env", "VIA=', self.choice('value', *WORDS, '$APP'), '", "/bin/sh", "-c"]'],
            lambda: ['EXPOSE ', self.choice('value', '80', '80/udp', '81', '${PORT:-82}')],
            lambda: ['VOLUME ', self.quoted('/data/', self.choice('variable', 'v', 'v$APP', 'v$FROM_BASE'))],
            lambda: ['STOPSIGNAL ', self.choice('value', 'SIGINT', 'SIGQUIT', '9')],
        ])()

    def trigger(self):
        kinds = [self.copy, self.variable, self.run] + ([lambda: self.copy_from(self.stages[-1])] if self.stages else [])
        return ['ONBUILD ', self.random.choice(kinds)()]
