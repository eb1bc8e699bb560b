"""The images of the history test's monorepo: their base, their Dockerfiles, and werf.yaml.

Every step but STAMPED is deterministic and records no time, so two builds of the same inputs must give the same other files.
"""
import collections
import json

from images import HandMade, entry, folder, hard_link, link, shell_layer, tar
from support.copied_trees import EDITS, TREE
from support.random_dockerfiles import ARCHITECTURE
from support.stapel_world import allowing, stapel
from world import busybox, image, werf

# `parent` is a linked target in bake, a dependency in werf.yaml, and otherwise a named context.
Image = collections.namedtuple('Image', 'context parent')
IMAGES = {'lib': Image('lib', None), 'a': Image('services/a/app', 'lib'), 'b': Image('services/b/app', 'lib'),
          'c': Image('services/c/app', 'a'), 'site': Image('site', 'lib')}
SERVICES, BULK_IMAGES, STAPEL_IMAGE = ['a', 'b', 'c'], ['a', 'b'], 'site'
DOCKERFILE_IMAGES = ['lib', *SERVICES]

# What a step sees of some directories. An image's layers alone do not show a wrong mount, or a wrong unpacked layer.
# Hard links are listed in pairs. Link counts would also include the names that a store has for a file in merged layers.
LIST = b'''#!/bin/sh
busybox find "$@" -exec busybox stat -c '%N %f %u:%g' {} + 2>/dev/null | sort
busybox find "$@" -type f -exec busybox md5sum {} + 2>/dev/null | sort
busybox find "$@" -type f -links +1 -exec busybox stat -c '%n %i' {} + 2>/dev/null | sort |
    busybox awk '{ inode = $NF; $NF = ""; if (inode in first) print $0 "= " first[inode]; else first[inode] = $0 }'
'''
# Version 2 of the attribute, with CAP_NET_BIND_SERVICE.
CAPABILITY = '\x01\0\0\x02\0\x04' + '\0' * 14
# The cache's file is named by its content and appears at once, so a mount of any build may serve.
DOWNLOAD = ('key=/cache/$(sha256sum < {0} | head -c 64); [ -e $key ] || '
            '{{ part=$(busybox mktemp -p /cache) && cat {0} > $part && mv $part $key; }}; cat $key > /out/download')
# As make does, it keeps an object that is newer than its source and than the other files that its rule lists. The text of
# deps.txt goes into each object. Objects appear at once, for steps that overlap.
MAKE = ('cd {0} && rules=$(sha256sum deps.txt) && for f in $(find . -type f ! -path "*/bulk/*" | sort); do '
        'o=/objects/$(echo $f | busybox tr / +); [ $o -nt $f {2} ] || '
        '{{ part=$(busybox mktemp -p /objects) && echo $(sha256sum $f) $rules > $part && mv $part $o; }}; cat $o; done > {1}')
LISTED = '-a $o -nt deps.txt'
PASSED, LINKED = '--mount=type=cache,target=/passed', '--mount=type=cache,target=/linked'
STAMPED = '--mount=type=cache,id=stamped-IMAGE,target=/stamped'
# The step `inherit` reads what `lib` has written. That is in a mount only where one build makes both images, and there
# LINKED_ARGUMENTS are set. Other builds, the clean ones of bake among them, read the same bytes from a layer.
BEQUEATH = f'RUN {LINKED} cp /out/lib /linked/lib'
INHERIT = f'FROM parent AS heir\nARG INHERITED=/out\nRUN {LINKED} cp $INHERITED/lib /inherited'
LINKED_ARGUMENTS = {'INHERITED': '/linked'}

# Name → instructions. Any of them can follow any other. IMAGE stands for the image's name, and BELOW for its parent's: `a` and
# `b` share their objects, but no two images of a clean build do.
STEPS = {
    'copy': 'COPY src /app/',
    'copy_owned': 'COPY --chown=7:8 --chmod=750 src/ /opt/owned/',
    'copy_linked': 'COPY --link ./src /opt/linked',
    'copy_excluding': 'COPY --exclude=**/skip src /opt/most',
    'copy_several': 'COPY deps.txt src/ /opt/several/',
    # Each of these finds the outline that the one before it has left.
    'copy_small': ('COPY deps.txt /opt/base/\nCOPY --chown=7:8 config /opt/small/deep/\nCOPY deps.txt /opt/small/deep\n'
                   'COPY config /opt/base/\nCOPY --chmod=600 deps.txt /opt/base/one'),
    'copy_context': 'COPY . /opt/new/context/',
    'mount': 'RUN --mount=target=/in list /in > /out/mounted',
    'mount_writable': 'RUN --mount=source=src,target=/in,rw list /in > /out/writable && rm -rf /in/a /in/bulk/1 && echo >/in/x',
    'download': f'COPY deps.txt /opt/\nRUN --mount=type=cache,target=/cache {DOWNLOAD.format("/opt/deps.txt")}',
    'make': ('COPY --exclude=**/bulk . /opt/sources/\n'
             'RUN --mount=type=cache,id=copied-on-BELOW,target=/objects ' + MAKE.format('/opt/sources', '/out/made', LISTED)),
    'make_mounted': ('RUN --mount=target=/in --mount=type=cache,id=mounted-on-BELOW,target=/objects '
                     + MAKE.format('/in', '/out/made-in', LISTED)),
    # No rule lists deps.txt here, and neither does the declaration.
    'make_declared': ('COPY --exclude=**/bulk . /opt/declared/\nARG WEFT_DECLARED_INPUTS=opt/declared/src\n'
                      'RUN --mount=type=cache,id=declared-on-BELOW,target=/objects '
                      + MAKE.format('/opt/declared', '/out/made-declared', '') + '\nARG WEFT_DECLARED_INPUTS='),
    # The reader changes its writer's file, which must be put back for its next run. It succeeds without that file too.
    'pass': (f'RUN {PASSED} --mount=source=src,target=/in list /in > /passed/IMAGE\n'
             f'COPY config deps.txt /opt/pass/\nRUN {PASSED} list /opt/pass >> /passed/IMAGE && cp /passed/IMAGE /out/passed'),
    # The second step changes its writer's file only while its stamp is missing, and the third one reads that file.
    'stamp': (f'RUN {STAMPED} [ -e /stamped/IMAGE ] || echo original > /stamped/IMAGE\nCOPY config /opt/stamp/\n'
              f'RUN {STAMPED} [ -e /stamped/IMAGE.done ] || echo patched | busybox tee /stamped/IMAGE > /stamped/IMAGE.done\n'
              f'RUN {STAMPED} cp /stamped/IMAGE /out/stamped'),
    'inherit': 'COPY --from=heir /inherited /out/',
    'copy_stage': 'COPY --from=build /app/out /app/file /opt/built/',
    'copy_large_stage': 'COPY --from=sources /src /opt/staged/',
    'mount_stage': 'RUN --mount=from=build,source=/app/out,target=/in list /in > /out/stage',
    'setuid': 'RUN cd /opt/base && echo 2 >> setuid && cp setgid copied && cp -p setgid patched && echo 3 >> patched',
    'links': 'RUN cd /opt/base && ln one three && ln -s one soft && busybox chown -h 7:8 soft two && mkfifo fifo',
    'remade': 'RUN rm -r /opt/base/dir /opt/base/gone && mkdir -m 700 /opt/base/dir && echo new > /opt/base/dir/new',
    'moved': 'RUN mv /opt/base/tree /opt/base/moved && echo file > /opt/base/tree',
    'archive': 'ADD bundle.tar /opt/bundle/\nRUN cd /opt/bundle && busybox chmod 750 capable dir && echo more >> noted',
    'user': 'USER 7:8\nRUN mkdir /tmp/own && echo 1 > /tmp/own/file && busybox chmod 2750 /tmp/own/file\nUSER 0',
}
WERF_VERSIONS = [3, None, 2]
# All services share this stage, and copy the time at which its first step ran. That stands for a package update.
STAMP = '/stamp'
STAMPED = f'RUN cat /proc/uptime > {STAMP}\nRUN touch /above'
# The last command of the stage `build`. The idle ones do not change what is taken from that stage.
IDLE_SCRIPTS = ['true', 'touch /unrelated', 'touch -d @5 a dir']
SCRIPTS = [*EDITS, 'chmod 700 .', 'chmod 4755 a']
# Files of unpacked layers, and of mirrors.
STORED_PATHS = ['app/a0', 'app/bulk/3', 'app/out/dir/x', 'app/file', 'opt/lib/a0', 'opt/base/one', 'out/lib', 'etc/config',
                'src/bulk/3', 'bulk/3']


def with_attributes(member, **attributes):
    member[0].pax_headers = {f'SCHILY.xattr.{name.replace("_", ".")}': value for name, value in attributes.items()}
    return member


def push_base(registry):
    """The image has /app/below, which `COPY src /app/` covers until an edit removes that file."""
    directories = ['app', 'out', 'opt', 'opt/base', 'opt/base/dir', 'opt/base/dir/sub', 'opt/base/tree']
    files = ['app/below', 'opt/base/one', 'opt/base/gone', 'opt/base/dir/old', 'opt/base/dir/sub/old', 'opt/base/tree/leaf']
    base = HandMade([shell_layer(busybox()), tar([
        *map(folder, directories), *(entry(path, b'of the base') for path in files), entry('bin/list', LIST, 0o755),
        with_attributes(entry('opt/base/two', b'2'), user_note='base'),
        entry('opt/base/setuid', b'1', 0o4755), entry('opt/base/setgid', b'1', 0o2755)])])
    base.config['architecture'] = ARCHITECTURE
    return base.push(registry, 'base', '1')


def bundle():
    owned = entry('dir/owned', b'owned', 0o640)
    owned[0].uid, owned[0].gid = 70000, 8
    return tar([with_attributes(folder('dir'), user_note='directory'), owned, hard_link('dir/again', 'dir/owned'),
                with_attributes(entry('capable', b'program', 0o755), security_capability=CAPABILITY),
                with_attributes(entry('noted', b'text'), user_note='file'), link('soft', 'dir/owned')])


def dockerfile(name, recipe, base):
    if name == 'lib':
        return '\n'.join([f'FROM {base}', 'COPY src /opt/lib/', 'ARG VERSION', 'RUN list /opt/lib > /out/lib',
                          *[BEQUEATH] * ('inherit' in recipe['steps']), ''])
    steps = [STEPS[step].replace('IMAGE', name).replace('BELOW', IMAGES[name].parent) for step in recipe['steps']]
    # A named context replaces the stage `parent`, and werf.yaml sets PARENT. So no name can mean an image of docker.io.
    lines = [f'ARG PARENT={base}', 'FROM $PARENT AS parent', f'FROM {base} AS stamped', STAMPED]
    if any('from=build' in step for step in steps):
        lines += [f'FROM {base} AS build', 'COPY deps.txt /', f'RUN {TREE}', f'RUN cd /app/out && {recipe["script"]}; true']
    if any('from=sources' in step for step in steps):
        lines += [f'FROM {base} AS sources', 'COPY src /src', 'RUN list /src > /listed && mv /listed /src/']
    lines += [INHERIT] * ('inherit' in recipe['steps'])
    lines += ['FROM parent'] if IMAGES[name].parent == 'lib' else [f'FROM {base}', 'COPY --from=parent /out /opt/parent']
    return '\n'.join([*lines, *steps, 'COPY config /etc/', 'ARG VERSION',
                      'RUN (echo $VERSION; list /app /opt /out /tmp /etc/config) > /seen',
                      f'COPY --from=stamped {STAMP} /', ''])


def linked_arguments(recipe):
    return {'VERSION': str(recipe['version'])} | (LINKED_ARGUMENTS if 'inherit' in recipe['steps'] else {})


def generated_files(recipes, base):
    """Path → bytes. A Stapel command reads only what its `stageDependencies` name. The recipe of `lib`, on which all images
    depend, has the project's version of werf: without werf 2, `setup` names nothing and reads all mapped files."""
    def described(name, recipe):
        parent = IMAGES[name].parent
        imports = [{'image': parent, 'imports': [{'type': 'ImageName', 'targetBuildArg': 'PARENT'}]}] if parent else []
        return image(name, context=IMAGES[name].context, staged=recipe['staged'], args=linked_arguments(recipe),
                     dependencies=imports)

    version = recipes['lib'].get('werf', 2)
    declared, read = ({'setup': ['config']}, '/srv/config') if version == 2 else ({}, '/srv/config /srv/src/a0 /srv/src/a')
    site = stapel(STAPEL_IMAGE, base, **{
        'git': [{'add': '/site', 'to': '/srv', 'stageDependencies': {'install': ['deps.txt'], **declared}}],
        'mount': [{'from': 'build_dir', 'to': '/cache'}, {'from': 'tmp_dir', 'to': '/scratch'}],
        'import': [{'image': 'lib', 'add': '/opt/lib', 'to': '/opt/imported', 'before': 'setup'}],
        'shell': {'install': [DOWNLOAD.format('/srv/deps.txt'), 'cat /srv/deps.txt >> /scratch/deps'],
                  'setup': ['cat /srv/config >> /scratch/deps', f'list /opt /out {read} /scratch/deps > /seen']}})
    return {'werf.yaml': werf(*(described(name, recipe) for name, recipe in recipes.items()), site, version=version).encode(),
            'werf-giterminism.yaml': allowing(stapel={'mount': {'allowBuildDir': True}}).encode(),
            **{f'{IMAGES[name].context}/bundle.tar': bundle() for name in SERVICES}}


def bake_file(targets, recipes):
    """`targets`: image → its further attributes. The other images are built only where a target links to them."""
    return json.dumps({'target': {name: {
        'context': IMAGES[name].context, 'args': linked_arguments(recipe), 'network': 'none',
        'contexts': {'parent': f'target:{IMAGES[name].parent}'} if IMAGES[name].parent else {},
        **targets.get(name, {})} for name, recipe in recipes.items()}})
