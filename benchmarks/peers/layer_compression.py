#!/usr/bin/env python3
"""Size and time of one layer under each --compression, beside the encoder of BuildKit's default.

    sudo benchmarks/peers/layer_compression.py [--weft PATH] [--baseline PATH] [--rounds N] [--mebibytes N] [--setting zstd:9]…

The layer is the `mixed` folder of benchmarks/peers/layers: programs, libraries and texts of this host's /usr.

- weft: `weft export` of the built image to an OCI layout: tar, compression, both digests, and a checked copy of the blob.
- The peer: Go's compress/gzip at its default level, which is what BuildKit calls, with both digests. It gets the finished tar.
  Use Go 1.26 or older: Go 1.27 has a faster encoder, but BuildKit keeps the old one so that its layer digests stay the same.
- Before the rounds, each blob is made on one core and decompressed to the diff ID; every timed run must give the same digest.
- With --baseline, the default blob must be the one that this earlier weft makes.

Needs root, git, go, gzip, taskset and zstd.
"""
# mypy: allow-untyped-calls
import argparse
import hashlib
import os
import runpy
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
import bounds  # noqa: E402
import rounds  # noqa: E402

HERE = Path(__file__).resolve().parent
LAYERS = runpy.run_path(str(HERE / 'layers'))
PEER = "BuildKit's gzip"
SETTINGS = ['gzip:1', 'gzip:6', 'zstd:3']
GO_SOURCE = '''package main

import ("bufio"; "compress/gzip"; "crypto/sha256"; "fmt"; "io"; "os")

func check(err error) { if err != nil { panic(err) } }

func main() {
    file, err := os.Create(os.Args[1])
    check(err)
    diffID, blob := sha256.New(), sha256.New()
    buffered := bufio.NewWriterSize(io.MultiWriter(file, blob), 128<<10)
    writer := gzip.NewWriter(buffered)
    _, err = io.Copy(io.MultiWriter(writer, diffID), os.Stdin)
    check(err)
    check(writer.Close())
    check(buffered.Flush())
    fmt.Printf("%x %x\\n", diffID.Sum(nil), blob.Sum(nil))
}
'''


def decompress(program: str, blob: str, tar: Path, diff_id: str) -> None:
    with tar.open('wb') as file:
        subprocess.run([program, '-dc', blob], stdout=file, check=True)
    with tar.open('rb') as written:
        if hashlib.file_digest(written, 'sha256').hexdigest() != diff_id:
            raise SystemExit(f'{blob} does not hold the layer {diff_id}')


def weft_engine(export: Any, setting: str, tar: Path) -> tuple[rounds.Command, int]:  # noqa: ANN401
    """The timed command and the size of its blob. Leaves the layer in `tar`."""
    name, _, level = setting.partition(':')
    words = export.weft('export', 'app', '--output', f'oci:{export.out}', f'--compression={name}', f'--compression-level={level}')
    shutil.rmtree(export.out, ignore_errors=True)
    rounds.run(rounds.Command(['taskset', '-c', str(min(os.sched_getaffinity(0))), *words]), setting)
    diff_id, digest, blob = export.told('')
    decompress(name, blob, tar, diff_id)

    def forget() -> None:
        os.remove(f'{export.store}/blobs/sha256/{digest}')
        shutil.rmtree(export.out, ignore_errors=True)

    def check(_: str) -> str | None:
        return None if export.told('')[1] == digest else 'one core gave another blob'
    return rounds.Command(words, before=forget, check=check), os.path.getsize(blob)


def peer_engine(work: Path, tar: Path, diff_id: str) -> rounds.Command:
    (work / 'peer.go').write_text(GO_SOURCE)
    subprocess.run(['go', 'build', '-o', 'peer', 'peer.go'], cwd=work, check=True)
    return rounds.Command([str(work / 'peer'), str(work / 'peer.gz')], stdin=str(tar),
                          check=lambda output: None if output.startswith(diff_id) else 'it read another tar')


def default_blob(program: str, work: Path, folder: Path) -> tuple[Any, str]:
    """A project whose image is built, and the digest of its layer without any flag."""
    export = LAYERS['Export'](argparse.Namespace(weft=program), str(work))
    export.prepare(str(folder))
    rounds.run(rounds.Command(export.weft('export', 'app', '--output', f'oci:{export.out}')))
    digest = export.told('')[1]
    os.remove(f'{export.store}/blobs/sha256/{digest}')
    return export, digest


def measure(options: argparse.Namespace, work: Path) -> list[dict[str, Any]]:
    folder, tar = work / 'mixed', work / 'layer.tar'
    LAYERS['make_mixed'](str(folder), options.mebibytes << 20)
    export, digest = default_blob(options.weft, work / 'weft', folder)
    if options.baseline and default_blob(options.baseline, work / 'baseline', folder)[1] != digest:
        raise SystemExit("the default blob differs from the baseline's")
    commands, sizes = {}, {}
    for setting in dict.fromkeys(options.setting or SETTINGS):
        commands[setting], sizes[setting] = weft_engine(export, setting, tar)
    diff_id = export.told('')[0]
    commands[PEER] = peer_engine(work, tar, diff_id)
    samples = rounds.measure({'mixed': commands}, rounds.round_count(options))
    decompress('gzip', str(work / 'peer.gz'), tar, diff_id)
    sizes[PEER] = (work / 'peer.gz').stat().st_size
    return [row | {'bytes': sizes[row['engine']], 'size_ratio': sizes[row['engine']] / sizes[PEER]}
            for row in rounds.summarize(samples, own=PEER)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    rounds.add_options(parser, count=3)
    parser.add_argument('--weft', default=str(HERE.parents[1] / '.build/release/weft'), metavar='PATH')
    parser.add_argument('--baseline', metavar='PATH', help='a build of an earlier commit')
    parser.add_argument('--mebibytes', type=rounds.positive, default=bounds.Sized(32, 128), metavar='N',
                        help='of the layer; default: %(default)s')
    parser.add_argument('--setting', action='append', metavar='FORMAT:LEVEL', help=f'repeatable; default: {" ".join(SETTINGS)}')
    options, load = bounds.parse(parser), os.getloadavg()
    if os.geteuid():
        raise SystemExit('this needs root')
    rounds.need_programs({'git': 'git', 'go': 'golang-go', 'gzip': 'gzip', 'taskset': 'util-linux', 'zstd': 'zstd'})
    bounds.enter(options)
    with tempfile.TemporaryDirectory(prefix='weft-compression-') as work:
        rows = measure(options, Path(work))
        machine = rounds.machine(work, load)
    versions = {'weft': rounds.first_line([options.weft, '--version']), 'go': rounds.first_line(['go', 'version'])}
    report = {'machine': machine, 'versions': versions, 'rounds': rounds.round_count(options), 'rows': rows}
    rounds.write(options, report, rounds.heading(report) + rounds.markdown_table(
        ['Setting', 'Blob bytes', 'Size, of the peer', 'Median s', 'Times as fast', 'CPU s'],
        [[row['engine'], f"{row['bytes']:,}", f"{row['size_ratio']:.1%}", f"{row['median']:.2f}", f"{1 / row['ratio']:.1f}",
          f"{row['cpu']:.2f}"] for row in rows]))


if __name__ == '__main__':
    main()
