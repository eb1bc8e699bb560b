"""A ledger whose voters are killed, stopped, cut off and filled up: one order explains all that its users were told."""
import os, re, signal, subprocess, time
from mesh_faults import small_disk
from mesh_world import CLIENT, PORT, Mesh, ip
from services import Deadline, wait_until
from tiers import long
from world import Missing

FOLDER = os.path.dirname(os.path.abspath(__file__))
PROPOSERS = os.path.join(FOLDER, '../../.build', os.environ.get('WEFT_CONFIGURATION') or 'debug', 'LedgerProposers')
# Where half of the proposers are: the others are in the client's namespace.
FAR = 'far'
# etcd takes 64 MiB for each piece of its log before it writes a word, and has two of them.
DISK_MIB = 320
# An election, or a member that is started again after it ended often.
ANSWER_SECONDS_MAX = 90
# Between two faults: a leader's death is over so soon that otherwise faults alone would be tried.
PUBLICATIONS_BETWEEN = 11
# Of clocks, in seconds.
JUMPS = (3600, -120)


class Proposers:
    """Four clients that publish the same stages with bytes of their own, two on each side of a cut."""

    def __init__(self, mesh):
        if not os.access(PROPOSERS, os.X_OK):
            raise Missing(f'{PROPOSERS} is not there: swift build --product LedgerProposers')
        mesh.plug(FAR)
        self.end = mesh.world.path('mesh/end')
        place = f'{mesh.tls}/clients/{CLIENT}/{CLIENT}'
        self.histories, self.processes = [], []
        for number, space in enumerate([CLIENT, CLIENT, FAR, FAR]):
            self.histories.append(mesh.world.path(f'mesh/history-{number}'))
            # Each begins with another node.
            nodes = list(mesh.nodes.values())
            nodes = nodes[number % len(nodes):] + nodes[:number % len(nodes)]
            with open(self.histories[-1], 'wb') as history, open(self.histories[-1] + '.log', 'wb') as log:
                self.processes.append(subprocess.Popen(
                    [*mesh.inside(space), PROPOSERS, 'propose', f'--name=p{number}', f'--certificate={place}.pem', f'--key={place}.key',
                     f'--authority={mesh.tls}/authority.pem', '--repo=registry.example.com/shop', f'--until={self.end}',
                     *[f'--join={node.address}:{PORT}' for node in nodes]],
                    stdin=subprocess.DEVNULL, stdout=history, stderr=log, env=mesh.environment(**mesh.clock(0, space))))
        self.wait_for_answers()

    def publications(self):
        """How many proposals won so far."""
        return sum(open(path, 'rb').read().count(b'"won":{}') for path in self.histories)

    def wait_for_answers(self):
        """Until all of them are answered again, and have published."""
        before, published = [os.path.getsize(path) for path in self.histories], self.publications()
        wait_until(lambda: all(os.path.getsize(path) > size for path, size in zip(self.histories, before)),
                   'all proposers are answered', ANSWER_SECONDS_MAX)
        wait_until(lambda: self.publications() >= published + PUBLICATIONS_BETWEEN, 'they publish', ANSWER_SECONDS_MAX)

    def check(self):
        """Ends them; what they were told has to fit together."""
        open(self.end, 'w').close()
        for process in self.processes:
            assert process.wait(ANSWER_SECONDS_MAX) == 0, [open(f'{path}.log').read()[-1000:] for path in self.histories]
        answer = subprocess.run([PROPOSERS, 'check', *self.histories], capture_output=True, text=True)
        assert answer.returncode == 0 and 'no order explains' not in answer.stdout, (answer.stdout + answer.stderr)[-5000:]
        return answer.stdout


class Faults:
    """What can befall voters; each gives what undoes it."""

    def __init__(self, mesh):
        self.mesh, self.random = mesh, mesh.world.random
        ip('-n', mesh.hub, 'link', 'add', 'name', 'split', 'type', 'bridge')
        ip('-n', mesh.hub, 'link', 'set', 'split', 'up')

    def voters(self):
        """The leader, and the others in any order."""
        names = list(self.mesh.nodes)
        self.random.shuffle(names)
        run = self.mesh.weft('mesh', 'status')
        leader = re.search(r'^(\w+)\b.*\bleader\b', run.output, re.MULTILINE)
        return sorted(names, key=lambda name: not leader or name != leader[1])

    def kill(self, names):
        """They start again, perhaps with a clock that has jumped."""
        for name in names:
            self.mesh[name].kill()
        def undo():
            for name in names:
                self.mesh[name].start(waits=False, **self.mesh.clock(self.random.choice([0, 0, *JUMPS]), name))
        return undo

    def jump(self, names):
        """While they run; so does the clock of half of the proposers."""
        for name in [*names, FAR]:
            self.mesh.clock(self.random.choice(JUMPS), name)
        return lambda: [self.mesh.clock(0, name) for name in [*names, FAR]]

    def stop(self, names, only_member=False):
        processes = [int(re.findall(r'member started.*?process=(\d+)', self.mesh[name].log)[-1]) for name in names]
        if not only_member:
            processes += [self.mesh[name].process.pid for name in names]
        def send(number):
            for process in processes:
                try:
                    os.kill(process, number)
                except ProcessLookupError:
                    pass  # It had ended.
        send(signal.SIGSTOP)
        return lambda: send(signal.SIGCONT)

    def cut(self, names):
        """Half of the proposers go with them."""
        def join(names, bridge):
            for name in names:
                ip('-n', self.mesh.hub, 'link', 'set', f'v-{name}', 'master', bridge)
        join([*names, FAR], 'split')
        return lambda: join([*names, FAR], 'bridge')

    def mute(self, names):
        for name in names:
            self.mesh[name].mute()
        return lambda: [self.mesh[name].unmute() for name in names]

    def fill(self, names):
        paths = [f'{self.mesh[name].store}/filler' for name in names]
        for path in paths:
            subprocess.run(['dd', 'if=/dev/zero', f'of={path}', 'bs=1M', f'count={DISK_MIB}'], capture_output=True)
        return lambda: [os.unlink(path) for path in paths]

    def drawn(self, number):
        """One of all kinds in turn, with its name."""
        leader, *others = self.voters()
        minority = others[:len(others) // 2]
        kinds = [
            ('the leader is killed', self.kill, [leader]), ('the leader is stopped', self.stop, [leader]),
            ('the leader is cut off with a minority', self.cut, [leader, *minority[1:]]),
            ('all are killed', self.kill, [leader, *others]), ('nobody hears the leader', self.mute, [leader]),
            ('others are killed', self.kill, minority), ('the disk of the leader is full', self.fill, [leader]),
            ('others are stopped', self.stop, minority), ('the others are cut off, a majority', self.cut, others),
            ('the member of the leader is stopped', lambda names: self.stop(names, only_member=True), [leader]),
            ('nobody hears others', self.mute, minority), ('the disks of others are full', self.fill, minority),
            ('clocks jump', self.jump, [leader, *minority])]
        title, fault, names = kinds[number % len(kinds)]
        return f'{title}: {" ".join(names)}', fault, names


def told(world, voters, count, hold, has_disks=True):
    """Faults one after the other; between two of them everybody is answered."""
    mesh = Mesh(world, voters, start=False, voters=voters, classes=[{'name': 'default', 'publish': ['**']}])
    if has_disks:
        for node in mesh.nodes.values():
            small_disk(world, node, DISK_MIB)
    for name in voters:
        mesh[name].start(**mesh.clock(0, name))
    mesh.start()
    made = mesh.weft('mesh', 'ledger', 'init', timeout=70)
    assert made.code == 0, made
    proposers, faults = Proposers(mesh), Faults(mesh)
    story = []
    try:
        for number in range(count):
            title, fault, names = faults.drawn(number)
            story.append(title)
            undo = fault(names)
            time.sleep(world.random.uniform(*hold))
            undo()
            proposers.wait_for_answers()
        summary = proposers.check()
    except (AssertionError, Deadline) as error:
        raise type(error)(f'after {len(story)} faults, the last of them {story[-3:]}: {error}')
    publications = int(re.search(r'(\d+) publications', summary)[1])
    assert publications > 10 * count, summary
    return summary


def test_five_faults_of_three_voters(world):
    told(world, 'abc', 5, (0.5, 1), has_disks=False)


@long
def test_fifty_faults_of_three_voters(world):
    print(told(world, 'abc', 50, (1, 6)), end='', flush=True)


@long
def test_fifty_faults_of_five_voters(world):
    print(told(world, 'abcde', 50, (1, 6)), end='', flush=True)
