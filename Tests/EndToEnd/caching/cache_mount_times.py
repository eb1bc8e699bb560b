"""A step that decides by file times what to rebuild in a cache mount gives what a clean build gives, and rebuilds no more."""
import collections
import glob
import io
import os
import tarfile

from images import entry, folder, hard_link, link, tar
from mesh_world import Mesh
from services import wait_until
from support.cache_mount_world import RUN, SERIALS, build, only, states
from support.docker_world import Builder, build_at_once, on_nodes
from support.image_contents import layer_entries
from support.remote_cache_world import RegistryCache, restored, unpacked
from support.toolchains import cargo_layer, gcc_layer, make_layer, push_toolchain
from tiers import long, quick, slow

# `sources` gives the files of a program that prints the texts of its parts a, b and c. `command` builds it as /kept/program, and
# appends the parts that it has compiled to /compiled.
Tool = collections.namedtuple('Tool', 'layers sources command')
PARTS, ALL = 'abc', 'a b c'
# The ways in which sources reach a step: the instructions before it, and its flags.
INPUTS = {'copy': ('COPY src /src\n', ''), 'bind': ('', '--mount=source=src,target=/src'),
          'stage': ('', '--mount=from=sources,source=/src,target=/src')}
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
    """Each job has a fresh checkout, and a build argument that no earlier job had, so its step is no cache hit."""

    def __init__(self, builder, tool=SCRIPT, way='copy', pause='true'):
        self.builder, self.tool, self.way, self.pause = builder, tool, way, pause
        self.base, self.setup = push_toolchain(builder.registry, *tool.layers()), ''

    def checkout(self, text, file_time=None):
        """`text` has a word for each part."""
        before, flags = INPUTS[self.way]
        sources = self.tool.sources(dict(zip(PARTS, text.split(), strict=False)))
        directory = self.builder.directory(
            f'FROM scratch AS sources\nCOPY src /src\nFROM --platform=$BUILDPLATFORM {self.base} AS build\n{self.setup}{before}'
            f'ARG JOB={next(SERIALS)}\n{RUN},id={self.way} {flags} cd /src && touch /compiled && {self.tool.command}'
            f' && {self.pause} && /kept/program > /printed\nFROM scratch\nCOPY --from=build /printed /compiled /\n',
            {f'src/{path}': content for path, content in sources.items()})
        for path in sources if file_time else []:
            os.utime(directory.path(f'src/{path}'), (file_time, file_time))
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


def check_edit_and_revert(job):
    """An edit, its revert, no change, and an edit whose files are older than every object."""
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
    pipeline, cache = Pipeline(Builder(world), tool), RegistryCache(world.registry())
    wanted, found = [('1 1 1', ALL), ('1 2 1', 'b'), ('1 1 1', 'b')], []
    for text, _ in wanted:
        found.append(pipeline.job(text, *cache.both, builder=pipeline.builder.with_empty_store(), file_time=OLD_TIME))
        assert len(found) == 1 or restored(pipeline.run), pipeline.run
    assert found == wanted, found


def two_nodes(world):
    mesh = Mesh(world, 'ab')
    return mesh, on_nodes(world, mesh, mesh.registry())


@quick
def test_only_changed_and_reverted_files_are_new(world):
    check_edit_and_revert(Pipeline(Builder(world)).job)


def test_files_of_bind_mounts_get_their_times_too(world):
    builder = Builder(world)
    for way in 'bind', 'stage':
        check_edit_and_revert(Pipeline(builder, way=way).job)


def test_a_changed_file_is_later_than_an_object_from_the_future(world):
    """A mount may come from a host whose clock is ahead."""
    pipeline = Pipeline(Builder(world), pause='touch -d @$(($(date +%s) + 3600)) /kept/*.o')
    found = [pipeline.job(text) for text in ('1 1 1', '1 2 1')]
    assert found == [('1 1 1', ALL), ('1 2 1', 'b')], found


def test_removing_a_source_makes_its_directory_new(world):
    """make links again only if an object is newer than the program."""
    pipeline = Pipeline(Builder(world))
    found = [pipeline.job(text, file_time=OLD_TIME) for text in ('1 2 3', '1 2', '1 2 4')]
    assert found == [('1 2 3', ALL), ('1 2', 'b'), ('1 2 4', 'c')], found


def test_another_platform_command_or_variable_makes_all_inputs_new(world):
    pipeline = Pipeline(Builder(world), SCRIPT._replace(command=SCRIPT.command.replace('-s', '-s MODE=$PROFILE')))
    found, wanted = [], []

    def expect(suffix, *flags, compiled=ALL):
        found.append(pipeline.job('1 2 3', *flags, file_time=OLD_TIME))
        wanted.append((f'1{suffix} 2{suffix} 3{suffix}', compiled))

    pipeline.setup = 'ARG PROFILE CC CFLAGS UNRELATED\n'
    expect('')
    expect('', '--build-arg=UNRELATED=x', compiled='')
    for name in 'PROFILE', 'CC', 'CFLAGS':
        expect(name, f'--build-arg={name}={name}')
    expect('')
    pipeline.tool = SCRIPT._replace(command=SCRIPT.command.replace('-s', '-s MODE=fast'))
    expect('fast')
    pipeline.tool, pipeline.setup = SCRIPT, 'ARG TARGETARCH\n'
    for architecture in 'amd64', 'arm64':
        expect(architecture, f'--platform=linux/{architecture}')
    assert found == wanted, found


def check_scripts(pipeline, script='build', command='sh build'):
    """Each job changes one thing that no rule lists, and the program shows it. The last changes what nothing reads."""
    files = {
        'Makefile': ('include flags.mk\n/kept/program: /kept/a.o /kept/b.o /kept/c.o\n\tcat $^ > $@\n'
                     '/kept/%.o: %.in\n\techo $* >> /compiled\n'
                     '\techo echo r1 $(FLAG) $$(cat text.h) $(ARGUMENT) $(level) > $@\n'),
        'flags.mk': '# YYYY-MM-DD\nFLAG = f1\n', 'text.h': 'h1', 'README': '1', 'deploy.sh': 'echo $JOB',
        'vendor/Makefile': 'CFLAGS = -MMD',
        script: '#!/bin/sh\nmake -s ARGUMENT=s1 && busybox chmod +x /kept/program\n'}
    pipeline.tool = SCRIPT._replace(sources=lambda texts: script_sources(texts) | {'b.in': '', 'c.in': ''} | files,
                                    command=command)
    pipeline.setup, words = 'ARG level\n', ['r1', 'f1', 'h1', 's1', 'v1']

    def check(compiled=ALL):
        found = pipeline.job('1', f'--build-arg=level={words[-1]}', file_time=OLD_TIME)
        assert found == (' '.join(words * 3), compiled), (words, found)

    check()
    for index, name in enumerate(['Makefile', 'flags.mk', 'text.h', script, 'README']):
        old, words[index] = words[index], words[index].replace('1', '2')
        files[name] = files[name].replace(old, words[index])
        check()
    files.update({'README': '2', 'deploy.sh': 'echo $JOB again', 'vendor/new.h': ''})
    check(compiled='')


def test_a_changed_makefile_script_header_or_variable_makes_all_inputs_new(world):
    check_scripts(Pipeline(Builder(world)))


def test_a_script_counts_however_its_name_is_spelled(world):
    for script, command in ('my c++ build.sh', 'sh my\\ c++\\ build.sh'), ('compile', 'sh ${TOOL:-compile}'):
        check_scripts(Pipeline(Builder(world)), script, command)


def test_a_makefiles_change_counts_for_each_step_that_sees_it(world):
    pipeline = Pipeline(Builder(world))
    pipeline.setup = f'COPY src/Makefile /src/\n{RUN},id=copy make -v -f /src/Makefile\n'
    for mode in 'x', 'y':
        def sources(texts, mode=mode):
            return script_sources(texts) | {'Makefile': f'MODE = {mode}\n' + script_sources(texts)['Makefile']}

        pipeline.tool = SCRIPT._replace(sources=sources)
        assert (found := pipeline.job('1 2 3', file_time=OLD_TIME)) == (f'1{mode} 2{mode} 3{mode}', ALL), found


@slow
def test_scripts_in_bind_mounts_count_too(world):
    builder = Builder(world)
    for way in 'bind', 'stage':
        check_scripts(Pipeline(builder, way=way))


@slow
def test_a_header_with_dependency_files_makes_only_its_sources_compile(world):
    def sources(texts):
        makefile = ('/kept/program: /kept/main.o /kept/a.o /kept/b.o /kept/c.o\n\t$(CC) -o $@ $^\n'
                    '-include $(wildcard /kept/*.d)\n'
                    '/kept/%.o: %.c\n\techo $* >> /compiled\n\t$(CC) -MMD -c -o $@ $<\n')
        files = c_sources(texts) | {'Makefile': makefile}
        for part, text in texts.items():
            files[f'{part}.h'] = f'#define TEXT "{text}"\n'
            files[f'{part}.c'] = f'#include "parts.h"\n#include "{part}.h"\nvoid {part}(void) {{ puts(TEXT); }}\n'
        return files

    check_edit_and_revert(Pipeline(Builder(world), GCC._replace(sources=sources)).job)


def test_another_toolchain_makes_all_inputs_new(world):
    pipeline, found = Pipeline(Builder(world)), []
    for version in 'x', 'y':
        compiler = tar([entry('usr/bin/compiler', version.encode(), 0o755)])
        pipeline.base = push_toolchain(pipeline.builder.registry, make_layer(), compiler, tag=version)
        found.append(pipeline.job('1 2 3', file_time=OLD_TIME))
    for version in 'z', 'w':
        pipeline.setup = f'RUN echo {version} > /usr/bin/compiler\n'
        found.append(pipeline.job('1 2 3', file_time=OLD_TIME))
    assert found == [(f'1{version} 2{version} 3{version}', ALL) for version in 'xyzw'], found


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
    pipeline, names = Pipeline(builder, pause='sleep 1'), enumerate('ababa')

    def handovers():
        return sum(node.log.count('cache mounts were handed over') for node in mesh.nodes.values())

    def job(text, file_time):
        number, name = next(names)
        only(mesh, name)
        wait_until(lambda: handovers() >= number, 'the drained node has handed its mount over')
        return pipeline.job(text, file_time=file_time)

    check_edit_and_revert(job)
    assert states(pipeline.run) != ['empty'], pipeline.run


def test_make_compiles_only_what_an_edit_or_a_revert_changed(world):
    check_edit_and_revert(Pipeline(Builder(world), GCC).job)


@slow
def test_make_builds_two_branches_at_once(world):
    check_branches_at_once(Pipeline(Builder(world), GCC, pause=PAUSE))


@slow
def test_make_continues_in_a_restored_mount(world):
    check_restored_mount(world, GCC)


@slow
def test_cargo_compiles_only_what_an_edit_or_a_revert_changed(world):
    check_edit_and_revert(Pipeline(Builder(world), CARGO).job)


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
        # Other content makes the files new, and another value of a variable that the command names makes all inputs new.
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
    """The first two jobs overwrite nothing, so later ones may share the mount. The program is not kept in it."""
    builder = Builder(world)
    steps = (f'COPY src /src\n{RUN} cd /src && for f in *.in; do [ /kept/$f -nt $f ] || cp $f /kept; done'
             f' && sleep $(cat pause) && cat /kept/new.in > /program || true\n')

    def checkout(pause, **files):
        return builder.directory(steps, {'src/old.in': '', 'src/pause': pause, **{f'src/{n}.in': t for n, t in files.items()}})

    for pause in '0', '0.0':
        builder.build(checkout(pause))
    built = build_at_once([(builder, checkout('3', new=text)) for text in 'ab'])
    assert [image['/program'].data for _, image in built] == [b'a', b'b']


def test_many_inputs_get_their_times_in_a_mirror_and_are_not_copied(world):
    def padded(texts):
        return script_sources(texts) | {f'data/{number % 9}/{number}.txt': str(number) for number in range(300)}

    for way in INPUTS:
        builder = Builder(world).with_empty_store()
        pipeline = Pipeline(builder, SCRIPT._replace(sources=padded), way)
        check_edit_and_revert(pipeline.job)
        # One has the checkout's times, and one those that the step saw.
        mirrors = glob.glob(f'{builder.store}/contexts/*/fs/src/data/0/0.txt')
        inodes = sorted(os.stat(path).st_ino for path in mirrors)
        assert pipeline.job('3 4 1') == ('3 4 1', 'b') and sorted(os.stat(path).st_ino for path in mirrors) == inodes, way
        assert len(mirrors) == 2, way


def test_a_command_does_not_keep_the_objects_of_another(world):
    pipeline, found = Pipeline(Builder(world)), []
    for mode, setup in ('release', ''), ('debug', 'RUN true\n'), ('release', ''):
        pipeline.tool, pipeline.setup = SCRIPT._replace(command=SCRIPT.command.replace('-s', f'-s MODE={mode}')), setup
        found.append(pipeline.job('1 2 3', file_time=OLD_TIME)[0].split()[0])
    assert found == ['1release', '1debug', '1release']


def test_a_read_only_step_finds_its_writers_outputs_up_to_date(world):
    """The second commit gives the same object, so the first one's writer stays a cache hit."""
    builder = Builder(world)
    make = '[ /source -nt /kept/object -o ! -e /kept/object ] && head -c 4 /source > /kept/object; [ ! /source -nt /kept/object ]'
    for source in 'same', 'same # comment', 'same':
        steps = f'COPY source /\n{RUN} {make}\nARG JOB={next(SERIALS)}\n{RUN},ro {make}\n'
        builder.build(builder.directory(steps, {'source': source}))
