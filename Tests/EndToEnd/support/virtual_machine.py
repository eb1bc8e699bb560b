"""Runs a shell script on Debian 12's own kernel, 6.1, under QEMU: software emulation, one processor, no network device."""
import glob
import os
import platform
import re
import shutil
import subprocess

from services import Deadline
from world import BUSYBOX, Missing, Run, Skipped, need

# Where cluster-config/test unpacks the kernel's package.
KERNEL = os.path.join(os.path.dirname(__file__), '../../../.build/debian-kernel')
LIBARCHIVE = '/usr/lib/x86_64-linux-gnu/libarchive.so.13'
PROGRAMS = ('git', 'crun', 'runc', 'slirp4netns', 'nft', 'unshare', 'setpriv')
# In the order of their dependencies. The drivers of the disk (NVMe, ext4) are built in.
MODULES = ('overlay', 'tun', 'libcrc32c', 'nfnetlink', 'nf_tables', 'nf_reject_ipv4', 'nf_reject_ipv6', 'nft_reject',
           'nft_reject_inet')
SECONDS_MAX = 1200
# Serial ports: 0 is the console, 1 and 2 are the script's outputs, 3 gets its exit code and what the kernel logged meanwhile.
INIT = f'''#!/bin/busybox sh
/bin/busybox --install -s /bin
export PATH=/usr/bin:/bin HOME=/root LANG=C.UTF-8 WEFT_MESH=none
mount -t proc proc /proc; mount -t sysfs sysfs /sys; mount -t devtmpfs dev /dev; mount -t tmpfs run /run
mount -t cgroup2 cgroup2 /sys/fs/cgroup
ip link set lo up
for module in {' '.join(MODULES)}; do insmod /modules/$module.ko; done
dmesg -c >/dev/null
{{ {{ sh -e /script </dev/null; echo $? >/code; }} | cat >/dev/ttyS1; }} 2>&1 | cat >/dev/ttyS2
{{ cat /code; dmesg -r; }} >/dev/ttyS3
reboot -nf
'''


class VirtualMachine:
    def __init__(self, world):
        if platform.machine() != 'x86_64':
            raise Skipped('the virtual machine runs the programs of an x86-64 host')
        self.world, self.root = world, world.path('root')
        self.qemu, self.mke2fs = need('qemu-system-x86_64', 'mke2fs')
        kernels = glob.glob(f'{KERNEL}/boot/vmlinuz-6.1.*')
        if not kernels:
            raise Missing(f"Debian 12's kernel is not in {os.path.abspath(KERNEL)}: run this test with cluster-config/test")
        self.kernel = kernels[0]
        for name in ('proc', 'sys', 'dev', 'run', 'tmp', 'root', 'etc'):
            os.makedirs(f'{self.root}/{name}')
        # A script that needs binfmt_misc loads it.
        for name in (*MODULES, 'binfmt_misc'):
            self.copy(glob.glob(f'{KERNEL}/lib/modules/*/**/{name}.ko', recursive=True)[0], f'/modules/{name}.ko')
        self.copy(need(BUSYBOX), '/bin/busybox')
        self.install(world.program, 'weft')
        # weft loads it with dlopen, so ldd does not list it.
        self.install(LIBARCHIVE, os.path.basename(LIBARCHIVE), '/usr/lib')
        for name in PROGRAMS:
            self.install(need(name), name)
        shutil.copytree('/usr/lib/locale/C.utf8', self.root + '/usr/lib/locale/C.utf8')
        self.write('/etc/passwd', 'root:x:0:0:root:/root:/bin/sh\n')
        self.write('/etc/resolv.conf', '')
        self.write('/etc/protocols', 'icmp 1\ntcp 6\nudp 17\nipv6-icmp 58\n')
        self.write('/init', INIT)

    def copy(self, source, target):
        os.makedirs(os.path.dirname(self.root + target), exist_ok=True)
        shutil.copy(source, self.root + target)

    def write(self, path, text):
        with open(self.root + path, 'w') as file:
            file.write(text)
        os.chmod(self.root + path, 0o755)

    def install(self, program, name, folder='/usr/bin'):
        """A program of the host with its shared libraries."""
        self.copy(program, f'{folder}/{name}')
        libraries = subprocess.run(['ldd', program], capture_output=True, text=True, check=False).stdout
        for path in re.findall(r'(/\S+) \(0x', libraries):
            self.copy(path, path if 'ld-linux' in path else f'/usr/lib/{os.path.basename(path)}')

    def run(self, script):
        """Boots, runs `script` with `sh -e` as root, and gives a Run with `kernel_log`: lines as `dmesg -r` prints them."""
        self.write('/script', script)
        disk, ports = self.world.path('disk'), [self.world.path(f'serial-{number}') for number in range(4)]
        subprocess.run([self.mke2fs, '-qF', '-t', 'ext4', '-O', '^has_journal', '-d', self.root, disk, '8G'],
                       check=True, capture_output=True)
        command = [
            self.qemu, '-nodefaults', '-display', 'none', '-no-reboot', '-accel', 'tcg', '-m', '1024',
            # The guest's clock counts its instructions, so a loaded host runs into none of the guest's timeouts.
            '-icount', 'shift=1',
            '-drive', f'file={disk},format=raw,if=none,id=disk,cache=unsafe', '-device', 'nvme,drive=disk,serial=root',
            *[word for port in ports for word in ('-serial', f'file:{port}')], '-kernel', self.kernel,
            '-append', 'root=/dev/nvme0n1 rootwait rw init=/init console=ttyS0 quiet panic=-1 mitigations=off cryptomgr.notests']
        try:
            subprocess.run(command, stdin=subprocess.DEVNULL, check=True, timeout=SECONDS_MAX)
        except subprocess.TimeoutExpired:
            raise Deadline(f'the virtual machine ran for {SECONDS_MAX} s: {[read(port)[-1500:] for port in ports]}') from None
        console, output, errors, end = map(read, ports)
        assert end, f'the script did not end: {console[-3000:]}\n{errors[-2000:]}'
        code, *log = end.splitlines()
        run = Run(int(code), output, errors, 0)
        run.kernel_log = log
        return run


def read(path):
    with open(path, errors='replace') as file:
        return file.read()
