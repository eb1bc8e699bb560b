"""Looks in the binary for a known fault of Swift's optimizer (Testing.md#the-release-binary)."""
import platform
import re
import subprocess

from world import Skipped, need

TAIL_CALL = re.compile(r'jmp\s+\w+ <mem\w+@plt>')
JUMP = re.compile(r'(?:notrack )?(j\w+)\s+(\w+)?')


def functions(program):
    """Name and lines of each Swift function that has a tail call of memset or its like."""
    with subprocess.Popen([need('objdump'), '-d', '--no-show-raw-insn', program], stdout=subprocess.PIPE, text=True) as dump:
        name, lines, has_call = '', [], False
        for line in dump.stdout:
            if line.endswith('>:\n'):
                if has_call and name.startswith('$s'):
                    yield name, lines
                name, lines, has_call = line[line.index('<') + 1:-3], [], False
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


def test_no_throwing_function_ends_in_a_tail_call_with_a_stray_error(world):
    if platform.machine() != 'x86_64':
        raise Skipped('the check reads x86-64 code')
    faulty = ['1:\tlea    0x10(%r13),%r12', '2:\tje     4 <f>', '3:\tret', '4:\tjmp    9 <memset@plt>']
    assert loses_error_register(faulty) and not loses_error_register(faulty[1:])
    found = [name for name, lines in functions(world.program) if loses_error_register(lines)]
    assert not found, f'{found}: see "The release binary" in Testing.md'
