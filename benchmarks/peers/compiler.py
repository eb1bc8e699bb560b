"""What stages of benchmarks/peers/mesh compile, and in what: an image with gcc, and C sources that take it a known time.

- The image is Debian's minbase with gcc, from the mirrors that apt has on this host. mmdebstrap makes it once (two minutes); it stays in
  .build/peers.
- The same number gives the same source. Sources differ in constants only, so each takes as long as the others.
"""
import os, shutil, subprocess, sys
import rounds
from meshnodes import Unfit
CACHE = os.path.abspath(f'{os.path.dirname(os.path.abspath(__file__))}/../../.build/peers')
# A quarter of the bytes, which `gcc -c` never opens and every node would fetch.
UNUSED = ('/usr/share/doc/*', '/usr/share/locale/*', '/usr/share/man/*', '*/lto1', '*-lto-dump*', '*/lib?san*')
PROBE_FUNCTIONS, PROBES = 100, 3
FUNCTION = '''
unsigned mix_{number}(unsigned *a, const unsigned *b, unsigned count)
{{
    unsigned sum = {start}, last = {factor};
    for (unsigned i = 0; i < count; i++) {{
        switch ((a[i] ^ {start}) % 5) {{
        case 0:
            sum += b[i] * {factor};
            break;
        case 1:
            last = sum % {divisor};
            break;
        case 2:
            a[i] = sum / {divisor} + last;
            break;
        default:
            sum ^= last << {shift};
        }}
    }}
    return sum ^ last;
}}
'''


def source(number, functions):
    texts = []
    for index in range(functions):
        seed = number * 1_000_003 + index * 7_919
        texts.append(FUNCTION.format(number=index, start=seed % 65_521 + 2, factor=seed % 8_191 + 3, divisor=seed % 127 + 5,
                                     shift=seed % 31 + 1))
    return ''.join(texts)


def line(path, made):
    return f'gcc -O2 -c {path} -o {made}'


def archive():
    """The path of the image's files, as tar.gz."""
    path, part = f'{CACHE}/gcc.tar.gz', f'{CACHE}/unfinished-gcc.tar.gz'
    if os.path.exists(path):
        return path
    if not shutil.which('mmdebstrap'):
        raise Unfit('mmdebstrap is not installed: apt-get install mmdebstrap')
    mirrors = subprocess.run(['apt-get', 'indextargets', '--format', 'deb $(REPO_URI) $(RELEASE) $(COMPONENT)', 'Created-By: Packages',
                              'Origin: Debian'], check=True, stdout=subprocess.PIPE, text=True).stdout
    if not mirrors:
        raise Unfit('apt knows no packages of Debian: apt-get update')
    print('making an image with gcc, once (two minutes)', file=sys.stderr, flush=True)
    os.makedirs(CACHE, exist_ok=True)
    # An empty suite and `-`: the lines of standard input. Once for each architecture that apt knows, they are there several times.
    subprocess.run(['mmdebstrap', '--variant=minbase', '--include=gcc,libc6-dev', '--skip=output/dev',
                    *(f'--dpkgopt=path-exclude={pattern}' for pattern in UNUSED), '', part, '-'],
                   input='\n'.join(sorted(set(mirrors.splitlines()))) + '\n', check=True, text=True)
    os.replace(part, path)
    return path


def functions_for(seconds, folder):
    """How many functions a source must have to take the image's gcc so many seconds of a core here. `folder` is made, and removed."""
    os.makedirs(folder)
    subprocess.run(['tar', '-xzf', archive(), '-C', folder], check=True)
    with open(f'{folder}/probe.c', 'w') as file:
        file.write(source(0, PROBE_FUNCTIONS))
    command = rounds.Command(['chroot', folder, *line('/probe.c', '/probe.o').split()])
    # Whoever else uses the cores makes it slower, never faster.
    least = min(rounds.run(command, 'gcc').cpu for _ in range(PROBES))
    shutil.rmtree(folder)
    return max(1, round(PROBE_FUNCTIONS * seconds / least))
