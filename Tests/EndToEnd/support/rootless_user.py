"""A user with subordinate IDs who exists only in the mount namespace of each command, so the host's accounts stay as they are."""
import os
import subprocess
import types

from world import need

NAME, ID, FIRST_ID = 'builder', 4343, 500000
# Arguments: the user's directory, the program, the mode of /dev/net/tun, and the command.
ENTER = f'''
directory=$1
for name in passwd subuid subgid; do mount --bind "$directory/$name" /etc/$name; done
mount --bind "$directory/shm" /dev/shm
mount --bind "$2" "$directory/weft"
mount -t tmpfs -o mode=755 tmpfs /dev/net
mknod -m "$3" /dev/net/tun c 10 200
shift 3
exec setpriv --reuid={ID} --regid={ID} --clear-groups "$@"
'''


class RootlessUser:
    """`parent` is opened to all users, and gets the directory `account`."""

    def __init__(self, parent, program, home):
        self.directory, self.source, self.tunnel_mode = f'{parent}/account', program, '666'
        # The user may have no access to the directory of the program.
        self.program = f'{self.directory}/weft'
        os.makedirs(f'{self.directory}/shm')
        for path, mode in ((parent, 0o755), (self.directory, 0o755), (f'{self.directory}/shm', 0o1777)):
            os.chmod(path, mode)
        self.write('weft', '')
        self.write('passwd', f'root:x:0:0::/root:/bin/sh\n{NAME}:x:{ID}:{ID}::{home}:/bin/sh\n')
        self.grant(f'{NAME}:{FIRST_ID}:65536\n')

    def write(self, name, text):
        with open(f'{self.directory}/{name}', 'w') as file:
            file.write(text)
            os.fchmod(file.fileno(), 0o644)

    def grant(self, text):
        """The content of /etc/subuid and /etc/subgid."""
        self.write('subuid', text)
        self.write('subgid', text)

    def own(self, *paths):
        """Gives the user these trees; a path that is missing becomes a directory."""
        for path in paths:
            if not os.path.exists(path):
                os.makedirs(path)
        subprocess.run(['chown', '-R', f'{ID}:{ID}', *paths], check=True)

    @property
    def prefix(self):
        """Begins a command line. Each program replaces the one before it, so the process ID stays."""
        return ['unshare', '--mount', 'sh', '-ec', ENTER, 'sh', self.directory, self.source, self.tunnel_mode]


def as_namespace_root(world, count=65536):
    """A prefix for command lines that runs them as root of one new user namespace, as a rootless container does."""
    holder = subprocess.Popen(['unshare', '--user', 'sh', '-c', 'echo; exec cat'], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    world.services.append(types.SimpleNamespace(stop=holder.communicate))
    holder.stdout.readline()
    for name in 'uid_map', 'gid_map':
        with open(f'/proc/{holder.pid}/{name}', 'w') as file:
            file.write(f'0 0 {count}\n')
    return ['nsenter', '--user', f'--target={holder.pid}']


def become_user(world):
    """From now on the world's runs are the user's. Projects are to be given to the user."""
    need('newuidmap')
    user = RootlessUser(world.folder, world.program, world.path('user'))
    user.own(world.home, world.path('user'))
    os.chown(world.folder, ID, ID)
    world.prefix, world.program = [*world.prefix, *user.prefix], user.program
    return user
