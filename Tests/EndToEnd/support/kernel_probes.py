"""A project that shows what a step sees of its kernel, and a filter that imitates older kernels."""
from world import busybox, image, werf

# Arguments: numbers of system calls, and a command for which these fail with ENOSYS. As before Linux 5.11, close_range(2)
# also answers EINVAL to CLOSE_RANGE_CLOEXEC.
FILTER = '''
import ctypes, errno, os, sys
class Instruction(ctypes.Structure):
    _fields_ = [('code', ctypes.c_uint16), ('yes', ctypes.c_uint8), ('no', ctypes.c_uint8), ('operand', ctypes.c_uint32)]
class Program(ctypes.Structure):
    _fields_ = [('count', ctypes.c_ushort), ('instructions', ctypes.POINTER(Instruction))]
LOAD_NUMBER, JUMP_IF_EQUAL, RETURN, ALLOW, FAIL, PR_SET_SECCOMP, MODE_FILTER = 0x20, 0x15, 6, 0x7fff << 16, 5 << 16, 22, 2
JUMP_IF_SET, THIRD_ARGUMENT, CLOSE_RANGE, CLOEXEC = 0x45, 32, 436, 4
numbers = [int(word) for word in sys.argv[1].split(',')]
code = [(LOAD_NUMBER, 0, 0, 0), *[(JUMP_IF_EQUAL, len(numbers) - at + 4, 0, number) for at, number in enumerate(numbers)],
        (JUMP_IF_EQUAL, 0, 3, CLOSE_RANGE), (LOAD_NUMBER, 0, 0, THIRD_ARGUMENT), (JUMP_IF_SET, 0, 1, CLOEXEC),
        (RETURN, 0, 0, FAIL | errno.EINVAL),
        (RETURN, 0, 0, ALLOW), (RETURN, 0, 0, FAIL | errno.ENOSYS)]
program = Program(len(code), (Instruction * len(code))(*code))
if ctypes.CDLL(None).prctl(PR_SET_SECCOMP, ctypes.c_ulong(MODE_FILTER), ctypes.byref(program)):
    sys.exit('cannot install a seccomp filter')
os.execvp(sys.argv[2], sys.argv[2:])
'''
# With all that means something in mount options. The paths of its layers exceed the 255 bytes that fsconfig(2) takes.
AWKWARD = 'job:12,a\\b c/' + 'x' * 165 + '/store'
# Each kind of step and mount. 10 layers.
ORDINARY = '''FROM scratch AS shell
COPY --chmod=755 busybox /bin/busybox
RUN ["/bin/busybox", "--install", "-s", "/bin"]
FROM shell AS tools
RUN mkdir /tools && echo tool > /tools/name
FROM shell
WORKDIR /app
RUN mkdir -p old/deep && touch old/deep/file gone && echo moved > a && ln a linked
RUN rm -r old gone && mkdir old && mv a b && chown 12:34 b
COPY --from=tools /tools/name copied
RUN --mount=type=cache,target=/cache --mount=type=tmpfs,target=/scratch echo cached > /cache/word && touch /scratch/file /kept
RUN --mount=type=cache,target=/cache,ro --mount=target=/context --network=none \\
    ! touch /cache/new 2>/dev/null && ! touch /context/new 2>/dev/null && cat /cache/word /context/word > mounted
RUN --mount=from=tools,source=/tools,target=/tools,rw echo changed >> /tools/name && cat /tools/name > bound
RUN --mount=from=tools,target=/root-of-tools cat /root-of-tools/tools/name >> bound
'''
LOOK = 'ls . old; stat -c %u:%g b; cat b copied mounted bound'
SEEN = '.: b bound copied linked mounted old old: 12:34 moved tool cached word tool changed tool'.split()


def ordinary_project(world, more=''):
    return world.project({'busybox': busybox(), 'word': 'word\n', 'Dockerfile': ORDINARY + more, 'werf.yaml': werf(image('app'))})
