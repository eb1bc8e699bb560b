"""Looks in the binary for a known fault of Swift's optimizer (Testing.md#the-release-binary)."""
import platform
import re
import subprocess
import tempfile

from tiers import quick
from world import Skipped, need

TAIL_CALL = re.compile(r'jmp\s+\w+ <mem\w+@plt>')
JUMP = re.compile(r'(?:notrack )?(j\w+)\s+(\w+)?')


def function_ends(program):
    """Start address → end address, for each symbol that has a size."""
    listed = subprocess.run([need('nm'), '--print-size', '--defined-only', program], capture_output=True, text=True, check=True)
    symbols = (line.split() for line in listed.stdout.splitlines())
    return {int(words[0], 16): int(words[0], 16) + int(words[1], 16) for words in symbols if len(words) == 4}


def functions(program):
    """Name and lines of each Swift function that has a tail call of memset or its like."""
    ends = function_ends(program)
    with subprocess.Popen([need('objdump'), '-d', '--no-show-raw-insn', program], stdout=subprocess.PIPE, text=True) as dump:
        name, start, lines, has_call = '', 0, [], False
        for line in dump.stdout:
            if line.endswith('>:\n'):
                if has_call and name.startswith('$s'):
                    # Swift's outlined helpers have no symbol, so objdump lists them as part of the function before them.
                    yield name, [each for each in lines if int(each.partition(':')[0], 16) < ends[start]]
                name, start, lines, has_call = line[line.index('<') + 1:-3], int(line.split()[0], 16), [], False
            elif ':\t' in line:
                lines.append(line)
                has_call = has_call or ('@plt' in line and bool(TAIL_CALL.search(line)))
    assert dump.returncode == 0


def loses_error_register(lines):
    """Whether a path from the entry writes r12 and ends in such a call, in a function that does not save r12."""
    addresses, code = zip(*(line.strip().split(':\t', 1) for line in lines), strict=True)
    places = {address: place for place, address in enumerate(addresses)}
    first_use = next((text for text in code if '%r12' in text), '').split()
    # Zero, and the value that the function got, mean that there is no error.
    restoring = [['xor', '%r12d,%r12d'], *[['mov', f'{word[5:]},%r12'] for word in first_use if word.startswith('%r12,-')]]
    seen, pending = set(), [(0, False)]
    while pending:
        place, is_written = state = pending.pop()
        if state in seen or place >= len(code) or code[place].startswith(('ret', 'ud2')):
            continue
        seen.add(state)
        text = code[place]
        if re.match(r'push\s+%r12', text):
            return False
        if is_written and TAIL_CALL.match(text):
            return True
        if re.search(r',%r12d?$', text) and not text.startswith(('test', 'cmp')):
            is_written = text.split() not in restoring
        jump = JUMP.match(text)
        if jump and jump[2] in places:
            pending.append((places[jump[2]], is_written))
        if not jump or jump[1] != 'jmp':
            pending.append((place + 1, is_written))
    return False


def faulty_functions(program):
    return [name for name, lines in functions(program) if loses_error_register(lines)]


def need_x86_64():
    if platform.machine() != 'x86_64':
        raise Skipped('the check reads x86-64 code')


@quick
def test_the_check_reads_each_function_to_its_end_and_no_further(world):
    need_x86_64()
    # Name → the function's code, and code without a symbol that follows it.
    samples = {
        '$sFaulty': ('lea 16(%r13), %r12; je 1f; ret; 1: jmp memset@PLT', ''),
        '$sUnwritten': ('je 1f; ret; 1: jmp memset@PLT', ''),
        '$sSaved': ('push %r12; lea 16(%r13), %r12; pop %r12; jmp memset@PLT', ''),
        '$sSoundBeforeHelper': ('mov %rbx, %r12; jne 1f; ret; 1: call __stack_chk_fail@PLT', 'jmp memset@PLT'),
        '$sFaultyBeforeHelper': ('lea 16(%r13), %r12; jmp 2f; 1: jmp memset@PLT; 2: je 1b; call abort@PLT', 'push %r12; ret'),
    }
    source = ''.join(f'"{name}": {code}\n.size "{name}", . - "{name}"\n{helper}\n' for name, (code, helper) in samples.items())
    with tempfile.TemporaryDirectory() as directory:
        library = f'{directory}/samples.so'
        subprocess.run([need('gcc'), '-shared', '-Wa,--noexecstack', '-x', 'assembler', '-o', library, '-'],
                       input=source, text=True, check=True)
        found = faulty_functions(library)
    assert found == ['$sFaulty', '$sFaultyBeforeHelper'], found


@quick
def test_no_throwing_function_ends_in_a_tail_call_with_a_stray_error(world):
    need_x86_64()
    if 'libswiftSwiftOnoneSupport' in subprocess.check_output([need('objdump'), '-p', world.program], text=True):
        raise Skipped('only optimized code can have the fault: name a release build with WEFT')
    found = faulty_functions(world.program)
    assert not found, f'{found}: see "The release binary" in Testing.md'
