"""SBOMs, and provenance with mode=max."""
import base64
import concurrent.futures
import json
import subprocess
from pathlib import Path

from images import HandMade, entry, sha256, shell_layer, tar
from mesh_world import Mesh
from support import docker_world
from support.buildx_mesh_world import on_nodes
from support.buildx_world import Buildx, both_ways
from support.docker_world import STAMP
from tiers import slow
from world import RUN_SECONDS_MAX, busybox, need

# syft needs no library, but it names the loader.
LOADER = '/lib64/ld-linux-x86-64.so.2'
SCAN = '''set -e
for source in $BUILDKIT_SCAN_SOURCE ${BUILDKIT_SCAN_SOURCE_EXTRAS:+$BUILDKIT_SCAN_SOURCE_EXTRAS/*}; do
    { echo '{"_type":"https://in-toto.io/Statement/v0.1","predicateType":"https://spdx.dev/Document","predicate":'
      DOCUMENT
      echo '}'; } > "$BUILDKIT_SCAN_DESTINATION/${source##*/}.spdx.json"
done
'''
# It reports /stamp, a parameter, and a number that differs in each run.
ECHO = SCAN.replace('DOCUMENT', '''printf '{"name":"%s","comment":"%s","run":"%s"}' "$(cat $source/stamp)" \\
    "$BUILDKIT_SCAN_Note" "$(cat /proc/sys/kernel/random/uuid)"''')


def scanner(registry, script, layers=()):
    config = {'Entrypoint': ['sh', '-c'], 'Cmd': [script], 'User': '7', 'Env': ['PATH=/bin', 'SYFT_CHECK_FOR_APP_UPDATE=false']}
    return '--sbom=generator=' + HandMade([shell_layer(busybox()), *layers], config).push(registry, 'scanner', '1')


def inspect(buildx, tag, field):
    run = buildx.docker('buildx', 'imagetools', 'inspect', buildx.name(tag), f'--format={{{{json .{field}}}}}')
    assert run.code == 0, run
    return json.loads(run.output)


def documents(registry, tag):
    """Architecture → SPDX. `imagetools` reads plain HTTP only on the loopback interface."""
    entries, found = {each['digest']: each for each in registry.manifest('app', tag)[0]['manifests']}, {}
    for digest in (digest for digest, each in entries.items() if each['platform']['os'] == 'unknown'):
        statement = json.loads(registry.blob('app', registry.manifest('app', digest)[0]['layers'][0]['digest']))
        subject = entries['sha256:' + statement['subject'][0]['digest']['sha256']]
        found[subject['platform']['architecture']] = statement['predicate']
    return found


@slow
def test_syft_scans_each_platform_once_for_all_jobs_of_a_mesh(world):
    syft, mesh = need('syft'), Mesh(world, 'ab')
    registry, programs = mesh.registry(), {'bin/syft': syft, LOADER[1:]: LOADER}
    flag = scanner(registry, SCAN.replace('DOCUMENT', 'syft scan -q -o spdx-json "dir:$source"'),
                   [tar([entry(name, Path(path).read_bytes(), 0o755) for name, path in programs.items()])])
    buildx = Buildx(world, on_nodes(world, mesh).create, registry)
    command = docker_world.on_nodes(world, mesh, registry)
    jobs = {'served': buildx, 'one': command.with_empty_store(), 'two': command.with_empty_store()}
    versions = {'amd64': '1.2', 'arm64': '3.4'}
    files = {name: f'Package: shop\nStatus: install ok installed\nVersion: {version}\n\n' for name, version in versions.items()}

    def build(tag, builder):
        directory = builder.directory('FROM scratch\nARG TARGETARCH\nCOPY $TARGETARCH /var/lib/dpkg/status\n', files)
        builder.build(directory, flag, '--platform=linux/amd64,linux/arm64', '--push', '-t', builder.name(tag))

    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(build, jobs, jobs.values()))
    build('late', command.with_empty_store())
    # syft gives each document a random namespace.
    sboms = documents(registry, 'late')
    assert all(documents(registry, tag) == sboms for tag in jobs)
    for name, version in versions.items():
        path = Path(world.path(f'{name}.json'))
        path.write_text(json.dumps(sboms[name]))
        table = subprocess.run([syft, 'convert', '-q', path, '-o', 'syft-table'],
                               env=world.environment(SYFT_CHECK_FOR_APP_UPDATE='false'), capture_output=True, text=True,
                               check=True, timeout=RUN_SECONDS_MAX).stdout
        assert table.splitlines()[1].split() == ['shop', version], table


def test_a_scanner_gets_stages_the_context_and_parameters(world):
    buildx, command = both_ways(world)
    flag = scanner(buildx.registry, ECHO) + ',Note=given'
    steps = ('FROM BASE AS build\nARG BUILDKIT_SBOM_SCAN_STAGE=true\nRUN echo build > /stamp\n'
             f'FROM BASE\nARG BUILDKIT_SBOM_SCAN_CONTEXT=true\nCOPY --from=build /stamp /\n{STAMP}')
    for builder in buildx, command:
        directory, runs = builder.directory(steps, {'stamp': 'context'}), []
        for flags in [], [], ['--no-cache']:
            builder.build(directory, flag, '--push', '-t', builder.name('1'), *flags)
            image, sbom = buildx.read('1'), inspect(buildx, '1', 'SBOM')
            assert (sbom['SPDX']['name'], sbom['SPDX']['comment']) == (image['/stamp'].data.decode().strip(), 'given'), sbom
            assert [each['name'] for each in sbom['AdditionalSPDXs']] == ['build', 'context'] and '/run' not in image, sbom
            runs.append(sbom['SPDX']['run'])
        assert runs[0] == runs[1] != runs[2], runs

        directory = builder.directory('FROM scratch\nCOPY stamp /\n', {'stamp': 'file'})
        builder.build(directory, flag, '--platform=darwin/arm64', '-o', 'out', '-o', 'type=oci,dest=a.tar')
        statement = json.loads(Path(directory.path('out/sbom.spdx.json')).read_text())
        assert statement['subject'] == [{'name': 'stamp', 'digest': {'sha256': sha256(b'file')[7:]}}], statement
        assert statement['predicate']['run'].encode() in Path(directory.path('a.tar')).read_bytes()
        builder.build(builder.directory('FROM scratch\n'), flag, '--push', '-t', builder.name('empty'))
        assert inspect(buildx, 'empty', 'SBOM')['SPDX']['name'] == ''


@slow
def test_a_scanner_that_fails_leaves_no_image(world):
    for builder in both_ways(world):
        directory = builder.directory('FROM scratch\nCOPY Dockerfile /\n')
        for script, says in (('exit 3', 'exit code 3'), ('true', 'wrote no file'),
                             ('ln -s /etc/passwd /run/out/a', 'wrote no file'),
                             ('echo { > /run/out/sbom.spdx.json', 'no in-toto statement')):
            builder.fails(directory, scanner(builder.registry, script), '--push', '-t', builder.name('1'), says=['sbom', says])
        builder.fails(directory, scanner(builder.registry, ECHO), '-o', 'type=docker,dest=a.tar', says=['oci'])
        assert builder.registry.tags('app') == []


def test_maximal_provenance_has_arguments_steps_lines_and_layers(world):
    buildx, command = both_ways(world)
    steps = ('ARG V FTP_PROXY\nRUN --mount=type=secret,id=T \\\n  --mount=type=ssh touch /$V\n'
             'ENV A=1\nARG W\nCOPY Dockerfile /\nARG LAST\n')
    for builder in buildx, command:
        directory = builder.directory(steps)
        builder.build(directory, '--provenance=mode=max', '--build-arg=V=7', '--label=team=blue', '--secret=id=T', '--push',
                      '--build-arg=FTP_PROXY=http://u:hunter22@proxy.invalid', '-t', builder.name('1'), env={'T': 'hunter22'})
        slsa = inspect(buildx, '1', 'Provenance.SLSA')
        assert 'hunter22' not in json.dumps(slsa), slsa
        definition, metadata = slsa['buildDefinition'], slsa['runDetails']['metadata']['buildkit_metadata']
        request = definition['externalParameters']['request']
        assert request['args'] == {'build-arg:V': '7', 'label:team': 'blue'}, request
        assert request['secrets'] + request['ssh'] == [{'id': 'T', 'optional': True}, {'id': 'default', 'optional': True}]
        base, run, copy = definition['internalParameters']['buildConfig']['llbDefinition']
        assert base['op']['Op']['source']['identifier'].startswith(f'docker-image://{builder.base}@sha256:'), base
        assert run['op']['Op']['exec']['meta']['args'] == ['/bin/sh', '-c', 'touch /$V'] and copy['inputs'] == ['step1:0']
        assert metadata['source']['locations']['step1']['locations'] == [{'ranges': [{'start': {'line': 3}, 'end': {'line': 4}}]}]
        assert base64.b64decode(metadata['source']['infos'][0]['data']).decode() == builder.dockerfile(steps)
        index, _ = builder.registry.manifest('app', '1')
        layers = builder.registry.manifest('app', index['manifests'][0]['digest'])[0]['layers']
        assert metadata['layers'] == {f'step{number}:0': [layers[:number + 1]] for number in range(3)}, metadata['layers']
