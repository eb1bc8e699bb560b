"""A step with a cache mount sees its inputs as after a real copy, and as new where their own times would hide a change."""
import collections
import glob
import io
import os
import re
import tarfile
import time

from images import entry, folder, hard_link, link, tar
from mesh_world import Mesh
from services import wait_until
from support.cache_mount_world import RUN, SERIALS, build, only, states
from support.docker_world import Builder, build_at_once, on_nodes
from support.image_contents import ImageReader, layer_entries
from support.remote_cache_world import RegistryCache, restored, unpacked
from support.stapel_world import ALLOWED, KEPT, stapel
from support.toolchains import cargo_layer, gcc_layer, make_layer, push_toolchain
from tiers import long, quick, slow
from world import image as dockerfile_image
from world import werf

# `sources` gives the files of a program that prints the texts of its parts a, b and c. `command` builds it as /kept/program, and
# appends the parts that it has compiled to /compiled.
Tool = collections.namedtuple('Tool', 'layers sources command')
PARTS, ALL = 'abc', 'a b c'
# The ways in which sources reach a step: the instructions before it, and its flags.
INPUTS = {'copy': ('COPY src /src\n', ''), 'bind': ('', '--mount=source=src,target=/src'),
          'stage': ('', '--mount=from=sources,source=/src,target=/src'),
          'copied_stage': ('COPY --from=sources /src /src\n', '')}
DECLARED = '**/*.in,**/*.c,**/*.rs'
# Older than any build, like the time of a commit.
OLD_TIME = 1_600_000_000
# Long enough for another job to compile.
PAUSE = 'sleep 3'


def script_sources(texts):
    """The compiler is the shell. It appends what the variables of its environment and /usr/bin/compiler say."""
    makefile = ('VPATH = sub\n'
                '/kept/program: $(patsubst %.in,/kept/%.o,$(sort $(notdir $(wildcard *.in sub/*.in))))\n\tcat $^ > $@\n'
                '/kept/%.o: %.in\n\techo $* >> /compiled\n'
                '\techo echo $$(cat $<)$$TARGETARCH$$CC$${CFLAGS}$(MODE)$$(cat /usr/bin/compiler 2>/dev/null) > $@\n')
    return {'Makefile': makefile, **{f'{"" if part == "a" else "sub/"}{part}.in': text for part, text in texts.items()}}


def c_sources(texts):
    makefile = ('/kept/program: /kept/main.o /kept/a.o /kept/b.o /kept/c.o\n\t$(CC) -o $@ $^\n'
                '/kept/%.o: %.c parts.h\n\techo $* >> /compiled\n\t$(CC) -c -o $@ $<\n')
    return {'Makefile': makefile, 'parts.h': '#include <stdio.h>\nvoid a(void), b(void), c(void);\n',
            'main.c': '#include "parts.h"\nint main(void) { a(); b(); c(); }\n',
            **{f'{part}.c': f'#include "parts.h"\nvoid {part}(void) {{ puts("{text}"); }}\n' for part, text in texts.items()}}


def rust_sources(texts):
    def package(name):
        return f'[package]\nname = "{name}"\nversion = "1.0.0"\nedition = "2021"\n'

    files = {'Cargo.toml': package('program') + '[profile.release]\nopt-level = 0\nstrip = true\n[dependencies]\n'
             + ''.join(f'{part} = {{ path = "{part}" }}\n' for part in texts),
             'src/main.rs': 'fn main() { a::print(); b::print(); c::print(); }\n'}
    for part, text in texts.items():
        files |= {f'{part}/Cargo.toml': package(part), f'{part}/src/lib.rs': f'pub fn print() {{ println!("{text}"); }}\n'}
    return files


SCRIPT = Tool(lambda: [make_layer()], script_sources, 'make -s && busybox chmod +x /kept/program')
GCC = Tool(lambda: [make_layer(), gcc_layer()], c_sources, 'make -s')
CARGO = Tool(lambda: [gcc_layer(compiles=False), cargo_layer()], rust_sources,
             '{ cargo build --offline --release --target-dir /kept 2> /compiled || ! cat /compiled; }'
             ' && ln -sf release/program /kept/program')


class Pipeline:
    """Each job has a fresh checkout, and a declared variable with a new value, so its step is no cache hit."""

    def __init__(self, builder, tool=SCRIPT, way='copy', pause='true', declared=''):
        self.builder, self.tool, self.way, self.pause, self.declared = builder, tool, way, pause, declared
        self.base, self.setup = push_toolchain(builder.registry, *tool.layers()), ''

    def checkout(self, text, file_time=None):
        """`text` has a word for each part. `file_time` is that of all files, or those of some by their paths."""
        before, flags = INPUTS[self.way]
        sources = self.tool.sources(dict(zip(PARTS, text.split(), strict=False)))
        directory = self.builder.directory(
            f'FROM scratch AS sources\nCOPY src /src\nFROM --platform=$BUILDPLATFORM {self.base} AS build\n{self.setup}{before}'
            f'ARG JOB={next(SERIALS)} WEFT_DECLARED_INPUTS=env:JOB,{self.declared}\n'
            f'{RUN},id={self.way} {flags} cd /src && touch /compiled && {self.tool.command}'
            f' && {self.pause} && /kept/program > /printed\nFROM scratch\nCOPY --from=build /printed /compiled /\n',
            {f'src/{path}': content for path, content in sources.items()})
        for path in sources if file_time else []:
            modified = file_time.get(path, OLD_TIME) if isinstance(file_time, dict) else file_time
            os.utime(directory.path(f'src/{path}'), (modified, modified))
        return directory

    def job(self, text, *flags, builder=None, file_time=None):
        """What the program prints, and the parts that were compiled."""
        self.run, image = build(builder or self.builder, self.checkout(text, file_time), *flags)
        return printed(image), ' '.join(part for part in PARTS if part in image['/compiled'].data.decode().split())

    def at_once(self, *texts):
        """What each job's program prints."""
        jobs = [(self.builder.with_empty_store() if self.builder.flags else self.builder, self.checkout(text)) for text in texts]
        return tuple(printed(image) for _, image in build_at_once(jobs))


def printed(image):
    return ' '.join(image['/printed'].data.decode().split())


def causes(run):
    """Why the log says that inputs are shown as new."""
    return re.findall(r'weft: \d+ inputs? (?:is|are) shown as new, because (.*)', run.all)


def check_edit_and_revert(job):
    """For declared inputs: an edit, its revert, no change, and an edit whose files are older than every object."""
    wanted = [('1 1 1', ALL), ('1 2 1', 'b'), ('1 1 1', 'b'), ('1 1 1', ''), ('3 2 1', 'a b')]
    found = [job(text, file_time=OLD_TIME if text == '3 2 1' else None) for text, _ in wanted]
    assert found == wanted, found


def check_branches_at_once(pipeline):
    """The mount is cold for the first pair, and warm for the second. A later job gets nothing of a mixture."""
    for texts in ('1 1 1', '2 1 2'), ('3 3 1', '2 4 2'):
        assert (found := pipeline.at_once(*texts)) == texts, found
    assert (found := pipeline.job('3 4 1'))[0] == '3 4 1', found


def check_restored_mount(world, tool):
    """Both branches were checked out before the first job, and each job has an empty store."""
    pipeline, cache = Pipeline(Builder(world), tool, declared=DECLARED), RegistryCache(world.registry())
    wanted, found = [('1 1 1', ALL), ('1 2 1', 'b'), ('1 1 1', 'b')], []
    for text, _ in wanted:
        found.append(pipeline.job(text, *cache.both, builder=pipeline.builder.with_empty_store(), file_time=OLD_TIME))
        assert len(found) == 1 or restored(pipeline.run), pipeline.run
    assert found == wanted, found


def two_nodes(world):
    mesh = Mesh(world, 'ab')
    return mesh, on_nodes(world, mesh, mesh.registry())


def check_own_times(pipeline):
    """A fresh checkout, an edit in a kept tree, no change, and then times that hide an edit and a revert."""
    def job(text, file_time, compiled, *why):
        found = pipeline.job(text, file_time=file_time)
        assert (found, causes(pipeline.run)) == ((text, compiled), list(why)), pipeline.run

    hidden = '"/src/sub/b.in" has changed, but is not later than the files in the mount'
    job('1 1 1', OLD_TIME, ALL)
    job('1 2 1', None, ALL)
    edited = {'sub/b.in': time.time()}
    job('1 3 1', edited, 'b')
    job('1 3 1', edited, '')
    job('1 4 1', OLD_TIME, ALL, hidden)
    job('1 1 1', OLD_TIME, ALL, hidden)
    job('1 1 1', OLD_TIME, '')


@quick
def test_inputs_have_their_own_times_unless_those_hide_a_change(world):
    check_own_times(Pipeline(Builder(world)))


@slow
def test_bind_mounts_and_copies_of_a_stage_with_sources_follow_the_same_rule(world):
    builder = Builder(world)
    for way in 'bind', 'stage', 'copied_stage':
        check_own_times(Pipeline(builder.with_empty_store(), way=way))


def test_only_changed_files_are_new_if_they_are_declared(world):
    builder = Builder(world)
    for way in INPUTS:
        check_edit_and_revert(Pipeline(builder, way=way, declared=DECLARED).job)


def test_an_undeclared_file_that_differs_between_two_stages_of_one_build_makes_all_files_new(world):
    """Both have the same source at the same path, and no rule lists `flags`."""
    make = f'{RUN} [ /kept/out -nt /src/main.c ] || cp /src/flags /kept/out; cp /kept/out /out\n'
    builder = Builder(world)
    directory = builder.directory(
        f'FROM BASE AS one\nCOPY one /src\n{make}FROM BASE\nCOPY --from=one /out /first\nCOPY two /src\n{make}',
        {f'{name}/{file}': text for name in ('one', 'two') for file, text in (('main.c', ''), ('flags', name))})
    for name in 'one', 'two':
        os.utime(directory.path(f'{name}/main.c'), (OLD_TIME, OLD_TIME))
    run, found = build(builder, directory, f'--build-arg=WEFT_DECLARED_INPUTS={DECLARED}')
    assert (found['/first'].data, found['/out'].data) == (b'one', b'two'), run


def test_a_change_that_is_not_declared_makes_all_files_new(world):
    """No rule lists the makefile, and make links again only if an object is newer than the program."""
    pipeline = Pipeline(Builder(world), declared=DECLARED)
    pipeline.job('1 2 3')
    pipeline.tool = SCRIPT._replace(
        sources=lambda texts: script_sources(texts) | {'Makefile': 'MODE = x\n' + script_sources(texts)['Makefile']})
    assert pipeline.job('1 2 3') == ('1x 2x 3x', ALL), pipeline.run
    assert causes(pipeline.run) == ['"/src/Makefile" has changed, and is no declared input'], pipeline.run
    assert pipeline.job('1 2') == ('1x 2x', 'a b'), pipeline.run
    assert causes(pipeline.run) == ['a file was removed from the context'], pipeline.run
    assert pipeline.job('1 2 4') == ('1x 2x 4x', 'c') and not causes(pipeline.run), pipeline.run


def test_a_declaration_may_be_an_argument_without_an_arg_and_must_be_well_formed(world):
    builder = Builder(world)
    steps = f'COPY src /src\n{RUN} stat -c %Y /src/same > /seen && touch /kept/object\n'
    seen = []
    for text, file_time in ('1', OLD_TIME), ('2', OLD_TIME + 1):
        directory = builder.directory(steps, {'src/same': '', 'src/edited.c': text})
        os.utime(directory.path('src/same'), (file_time, file_time))
        seen.append(int(builder.image(directory, '--build-arg=WEFT_DECLARED_INPUTS=**/*.h **/*.c')['/seen'].data))
    assert seen == [OLD_TIME, OLD_TIME], seen
    builder.fails(directory, '--build-arg=WEFT_DECLARED_INPUTS=src/[a', says=['Dockerfile:3', 'WEFT_DECLARED_INPUTS', 'src/[a'])


def test_a_changed_file_is_later_than_an_object_from_the_future(world):
    """A mount may come from a host whose clock is ahead."""
    pipeline = Pipeline(Builder(world), pause='touch -d @$(($(date +%s) + 3600)) /kept/*.o', declared=DECLARED)
    found = [pipeline.job(text) for text in ('1 1 1', '1 2 1')]
    assert found == [('1 1 1', ALL), ('1 2 1', 'b')], found


def test_a_removed_source_makes_its_context_new(world):
    pipeline = Pipeline(Builder(world))
    found = [pipeline.job(text, file_time=OLD_TIME) for text in ('1 2 3', '1 2', '1 2 4')]
    assert found == [('1 2 3', ALL), ('1 2', 'a b'), ('1 2 4', ALL)], found


def test_another_platform_command_variable_or_base_makes_contexts_new(world):
    pipeline = Pipeline(Builder(world))

    def expect(suffix, *flags, why=None):
        found = pipeline.job('1 2 3', *flags, file_time=OLD_TIME)
        assert (found, causes(pipeline.run)) == ((f'1{suffix} 2{suffix} 3{suffix}', ALL), [why] if why else []), pipeline.run

    pipeline.setup = 'ARG MODE\n'
    expect('')
    expect('x', '--build-arg=MODE=x', why='the variable "MODE" has changed')
    expect('', why='a variable was removed')
    for mode, setup in ('fast', 'RUN true\n'), ('small', ''), ('fast', 'RUN true\n'):
        pipeline.tool, pipeline.setup = SCRIPT._replace(command=SCRIPT.command.replace('-s', f'-s MODE={mode}')), setup
        expect(mode, why='the command has changed')
    compiler = tar([entry('usr/bin/compiler', b'y', 0o755)])
    pipeline.base = push_toolchain(pipeline.builder.registry, make_layer(), compiler, tag='other')
    expect('fasty', why='the base image has changed')
    pipeline.setup = 'ARG TARGETARCH\n'
    expect('arm64fasty', '--platform=linux/arm64', why='the mount was last used for another platform')


def test_a_later_step_of_the_build_finds_the_outputs_up_to_date(world):
    """That is `make` and then `make install`, in a first build, after an edit, after its revert, and with another variable."""
    pipeline = Pipeline(Builder(world), pause=f'true\n{RUN},id=copy cd /src && make -s')
    pipeline.setup = 'ARG MODE\n'
    for text, mode in ('1 1 1', ''), ('1 2 1', ''), ('1 1 1', ''), ('1 1 1', 'x'):
        run, image = build(pipeline.builder, pipeline.checkout(text), f'--build-arg=MODE={mode}')
        assert printed(image).replace(mode, '') == text and image['/compiled'].data.split() == [b'a', b'b', b'c'], run


def test_only_the_differing_files_of_other_layers_are_new(world):
    """The third job's generated file comes from the first job's layer. The large file is never copied, so it keeps its ctime."""
    builder = Builder(world)
    directory = builder.directory(
        'RUN head -c 2000000 /dev/zero > /large\nARG TEXT\nRUN echo $TEXT > /generated && echo same > /compiler\nARG JOB\n'
        f'RUN stat -c %Y /compiler > /own\n{RUN} [ /kept/object -nt /generated ] || cp /generated /kept/object;'
        ' cp /kept/object / && stat -c %Y /compiler > /seen && stat -c %z /large > /ctime\n')
    images = [builder.image(directory, f'--build-arg=TEXT={text}', f'--build-arg=JOB={job}') for job, text in enumerate('aba')]
    assert [image['/object'].data for image in images] == [b'a\n', b'b\n', b'a\n']
    assert all(image['/seen'].data == image['/own'].data for image in images)
    assert len({image['/ctime'].data for image in images}) == 1


def test_each_file_of_another_layer_has_another_ctime(world):
    """A mirror is updated in place, here first for a step without a cache mount. Two steps on one layer see one ctime."""
    builder = Builder(world)
    look = '--mount=source=src,target=/bound stat -c %z /src/0 /bound/0'
    directory = builder.directory(f'COPY src /src\nRUN {look}\n{RUN} {look} > /first\n{RUN} {look} > /second\n',
                                  {f'src/{number}': '' for number in range(300)})
    ctimes = []
    for text in '123':
        directory.write({'src/1': text})
        run, image = build(builder, directory)
        assert image['/first'].data == image['/second'].data and not causes(run), run
        ctimes += image['/first'].data.splitlines()
    assert len(set(ctimes[0::2])) == len(set(ctimes[1::2])) == 3, ctimes
    assert len(glob.glob(f'{world.store}/contexts/*/fs/src/0')) == 2


def test_a_step_sees_the_times_that_the_image_has(world):
    """Python records them in .pyc files. Each checkout is younger than a second, and a writer has run since."""
    builder = Builder(world)
    times = 'stat -c %Y /src/*'
    steps = f'COPY lock /\n{RUN} touch /kept/$(cat /lock)\nCOPY src /src\n{RUN} {times} > /seen\nRUN {times} > /own\n'
    for text in '12':
        image = builder.image(builder.directory(steps, {'lock': text, 'src/edited': text, 'src/same': ''}))
        assert image['/seen'].data == image['/own'].data, text


def test_a_file_that_is_mounted_and_then_copied_has_not_changed(world):
    """The guides of uv, pip and npm mount the lock file for one step, and copy it with the sources for the next."""
    builder = Builder(world)
    times = 'stat -c %Y /src/*'
    for count, flag in (1, ''), (300, '--chown=7:8 '):
        directory = builder.directory(
            f'{RUN} --mount=source=src/lock,target=/src/lock --mount=source=src/links,target=/src/links touch /kept/package\n'
            f'COPY {flag}src /src\n{RUN} {times} > /seen\nRUN {times} > /own\n',
            {'src/lock': 'lock', 'src/links/file': '', **{f'src/{number}': '' for number in range(count)}})
        os.symlink('file', directory.path('src/links/link'))
        run, image = build(builder.with_empty_store(), directory)
        assert not causes(run) and image['/seen'].data == image['/own'].data, run


def test_every_kind_of_werf_image_follows_the_rule(world):
    """All files have one old time. `derived` compiles the sources of another image, and a commit alone makes nothing new."""
    builder = Builder(world)
    make = 'for f in a b; do [ /kept/$f -nt /src/$f ] || { cp /src/$f /kept; echo $f; }; done > /compiled; cat /kept/? > /program'

    def step(name):
        return f'{RUN},id={name} --mount=source=job,target=/job {make}\n'

    below = [{'image': 'sources', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'BELOW'}]}]
    git = [{'add': '/src', 'to': '/src', 'stageDependencies': {'install': ['**']}}]
    sources = f'FROM {builder.base}\nCOPY src /src\n'
    project = world.project({
        'werf-giterminism.yaml': ALLOWED, 'sources': sources, 'staged': sources + step('staged'),
        'derived': 'ARG BELOW\nFROM $BELOW\n' + step('derived'), 'src/a': '1', 'src/b': '', 'job': '',
        'werf.yaml': werf(dockerfile_image('sources', 'sources'), dockerfile_image('staged', 'staged', staged=True),
                          dockerfile_image('derived', 'derived', dependencies=below),
                          stapel('stapel', builder.base, git=git, mount=[KEPT], shell={'install': make}))})
    compiled = []
    for job, text in enumerate('1213'):
        project.write({'src/b': text, 'job': str(job)})
        project.commit()
        for name in 'ab':
            os.utime(os.path.join(project.folder, 'src', name), (OLD_TIME, OLD_TIME))
        report = world.build(project, f'--repo={builder.registry.host}/shop').report['Images']
        images = {name: ImageReader([]).from_registry(builder.registry, 'shop', report[name]['DockerTag'])
                  for name in ('staged', 'derived', 'stapel')}
        assert {found['/program'].data.decode() for found in images.values()} == {'1' + text}, (job, images)
        compiled = {name: found['/compiled'].data.split() for name, found in images.items()}
    assert compiled == {'staged': [b'a', b'b'], 'derived': [b'b'], 'stapel': [b'b']}, compiled


def test_jobs_at_once_get_their_own_programs(world):
    check_branches_at_once(Pipeline(Builder(world), pause='sleep 1'))


@long
def test_jobs_at_once_get_their_own_programs_on_a_mesh(world):
    mesh, builder = two_nodes(world)
    pipeline = Pipeline(builder, pause=PAUSE)
    for names in 'a', 'ab':
        only(mesh, names)
        check_branches_at_once(pipeline)


@long
def test_times_move_with_a_mount_from_node_to_node(world):
    mesh, builder = two_nodes(world)
    pipeline, names = Pipeline(builder, pause='sleep 1', declared=DECLARED), enumerate('ababa')

    def handovers():
        return sum(node.log.count('cache mounts were handed over') for node in mesh.nodes.values())

    def job(text, file_time):
        number, name = next(names)
        only(mesh, name)
        wait_until(lambda: handovers() >= number, 'the drained node has handed its mount over')
        return pipeline.job(text, file_time=file_time)

    check_edit_and_revert(job)
    assert states(pipeline.run) != ['empty'], pipeline.run


@slow
def test_make_compiles_only_what_an_edit_or_a_revert_changed(world):
    check_edit_and_revert(Pipeline(Builder(world), GCC, declared=DECLARED).job)


@slow
def test_make_builds_two_branches_at_once(world):
    check_branches_at_once(Pipeline(Builder(world), GCC, pause=PAUSE))


@slow
def test_make_continues_in_a_restored_mount(world):
    check_restored_mount(world, GCC)


@slow
def test_cargo_compiles_only_what_an_edit_or_a_revert_changed(world):
    check_edit_and_revert(Pipeline(Builder(world), CARGO, declared=DECLARED).job)


@long
def test_cargo_builds_two_branches_at_once(world):
    check_branches_at_once(Pipeline(Builder(world), CARGO, pause=PAUSE))


@long
def test_cargo_continues_in_a_restored_mount(world):
    check_restored_mount(world, CARGO)


TREES = '/added /bound /file /staged'
BINDS = '--mount=source=tree,target=/bound --mount=source=tree/tool,target=/file --mount=from=tree,source=/tree,target=/staged'
# Each line is a fact that no new time may change.
FACTS = (f"(find {TREES} -exec stat -c '%N %f %u:%g' {{}} + | sort; find {TREES} -type f -exec sha256sum {{}} + | sort;"
         ' for d in /added /staged; do [ $d/tool -ef $d/hard ] && stat -c "%n is linked %h" $d/tool; done; true)')
TIMES = "find /added -mindepth 1 ! -name edited -exec stat -c '%n %Y' {} + | sort"
METADATA = f'''FROM BASE AS tree
ADD tree.tar /tree/
FROM BASE
ADD tree.tar /added/
RUN {BINDS} {FACTS} > /facts-before && {TIMES} > /times-before
{RUN} {BINDS} {FACTS} > /facts && echo more >> /added/edited \\
    && for f in /added/tool /added/hard /added/private/owned /bound/tool /file /staged/tool /staged/hard; \\
    do [ ! /kept/object -nt $f ] || echo $f; done > /older && touch /kept/object
RUN {TIMES} > /times-after
'''


def owned(member):
    member[0].uid, member[0].gid = 7, 8
    return member


def check_metadata(builder):
    """The step without a cache mount tells how the inputs must look. All files are dated long before the build."""
    directory = builder.directory(METADATA)
    for text in b'1', b'2':
        directory.write({'tree/tool': text, 'tree.tar': tar([
            owned(entry('tool', text, 0o6755)), owned(hard_link('hard', 'tool')), owned(link('soft', 'tool')),
            link('dangling', 'missing'), owned(folder('private', 0o2750)), owned(entry('private/owned', text, 0o400)),
            owned(entry('edited', text, 0o640)), entry('same', b'same')])})
        if text == b'1':
            os.symlink('tool', directory.path('tree/soft'))
        os.chmod(directory.path('tree/tool'), 0o4750)
        for path in glob.glob(directory.path('tree/*')):
            os.utime(path, (OLD_TIME, OLD_TIME), follow_symlinks=False)
        tag = f'metadata-{text.decode()}'
        builder.build(directory, '--push', '-t', builder.name(tag))
        image = builder.read(tag)
        facts = image['/facts'].data.decode()
        assert facts == image['/facts-before'].data.decode() and facts.count(' is linked 2') == 2, (facts, image['/facts-before'])
        assert image['/times-after'].data == image['/times-before'].data, (image['/times-after'], image['/times-before'])
        digest = builder.registry.manifest('app', tag)[0]['layers'][-2]['digest']
        layer = layer_entries(unpacked(builder.registry.blob('app', digest)))
        # The runtime's mounts touch /etc.
        assert set(layer) - {'etc'} == {'added', 'added/edited', 'facts', 'older'}, list(layer)
        assert layer['added/edited'][1:] == ('0o640', 7, 8, text + b'more\n'), layer['added/edited']
        assert not image['/older'].data, image['/older']


def test_inputs_keep_their_metadata_and_stay_out_of_the_layer(world):
    check_metadata(Builder(world))


@slow
def test_inputs_keep_their_metadata_on_a_node(world):
    mesh = Mesh(world, 'a')
    check_metadata(on_nodes(world, mesh, mesh.registry()))


def check_layer_times(builder, count):
    """The overlay copies up the directories above a change or a mount point, and a file whose mode or link count changes."""
    directory = builder.directory(
        f'FROM BASE\nCOPY src /src\nARG JOB\n{RUN} touch /kept/$JOB && stat -c %Y /src/deep/mode > /kept/seen'
        ' && chmod 700 /src/deep/mode && ln /src/deep/linked /src/deep/er/link && touch -d @1000 /src/deep/er\n'
        f'{RUN} cp /kept/seen /seen\n')
    seen = []
    for job in 'cold', 'warm':
        # Another value of the variable makes all files of the context new.
        files = {f'src/{path}': job for path in ('deep/mode', 'deep/linked', *(f'deep/er/{n}' for n in range(count)))}
        directory.write(files)
        for path in *files, 'src/deep/er', 'src/deep', 'src':
            os.utime(directory.path(path), (OLD_TIME, OLD_TIME))
        builder.build(directory, f'--build-arg=JOB={job}', '--push', '-t', builder.name(job))
        seen.append(int(builder.read(job)['/seen'].data))
        digests = [layer['digest'] for layer in builder.registry.manifest('app', job)[0]['layers']]
        times = []
        for digest in digests[:-1]:
            with tarfile.open(fileobj=io.BytesIO(unpacked(builder.registry.blob('app', digest)))) as layer:
                times.append({member.name: member.mtime for member in layer})
        below = {name: time for layer in times[:-1] for name, time in layer.items()}
        for name in 'etc', 'src', 'src/deep', 'src/deep/mode', 'src/deep/linked':
            assert times[-1][name] == below[name], (job, name, times[-1], below[name])
        assert times[-1]['src/deep/er'] == 1000, times[-1]
    assert seen[0] == OLD_TIME < seen[1], seen


def test_inputs_that_a_step_copies_up_have_their_own_times_in_its_layer(world):
    """Few inputs get other times in a temporary layer, and many in a mirror."""
    for count in 1, 300:
        check_layer_times(Builder(world).with_empty_store(), count)


@slow
def test_inputs_have_their_own_times_in_a_layer_of_a_node(world):
    mesh = Mesh(world, 'a')
    check_layer_times(on_nodes(world, mesh, mesh.registry()), 1)


@slow
def test_jobs_that_add_the_same_file_at_once_get_their_own_objects(world):
    """The program is not kept in the mount."""
    builder = Builder(world)
    steps = (f'COPY src /src\n{RUN} cd /src && for f in *.in; do [ /kept/$f -nt $f ] || cp $f /kept; done'
             f' && sleep $(cat pause) && cat /kept/new.in > /program || true\n')

    def checkout(pause, **files):
        return builder.directory(steps, {'src/old.in': '', 'src/pause': pause, **{f'src/{n}.in': t for n, t in files.items()}})

    for pause in '0', '0.0':
        builder.build(checkout(pause))
    built = build_at_once([(builder, checkout('3', new=text)) for text in 'ab'])
    assert [image['/program'].data for _, image in built] == [b'a', b'b']


@slow
def test_many_inputs_get_their_times_in_a_mirror_and_are_not_copied(world):
    def padded(texts):
        return script_sources(texts) | {f'data/{number % 9}/{number}.txt': str(number) for number in range(300)}

    for way in 'copy', 'bind', 'stage':
        builder = Builder(world).with_empty_store()
        pipeline = Pipeline(builder, SCRIPT._replace(sources=padded), way, declared=DECLARED)
        check_edit_and_revert(pipeline.job)
        # One has the checkout's times, and one those that the step saw.
        mirrors = glob.glob(f'{builder.store}/contexts/*/fs/src/data/0/0.txt')
        inodes = sorted(os.stat(path).st_ino for path in mirrors)
        assert pipeline.job('3 4 1') == ('3 4 1', 'b') and sorted(os.stat(path).st_ino for path in mirrors) == inodes, way
        assert len(mirrors) == 2, way


def test_a_read_only_step_finds_its_writers_outputs_up_to_date(world):
    """The second commit gives the same object, so the first one's writer stays a cache hit."""
    builder = Builder(world)
    make = '[ /source -nt /kept/object -o ! -e /kept/object ] && head -c 4 /source > /kept/object; [ ! /source -nt /kept/object ]'
    for source in 'same', 'same # comment', 'same':
        steps = f'COPY source /\n{RUN} {make}\nARG JOB={next(SERIALS)}\n{RUN},ro {make}\n'
        builder.build(builder.directory(steps, {'source': source}))
