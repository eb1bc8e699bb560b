"""A cleanup and builds in one repo, with either held at a chosen request."""
import re
import subprocess
import threading

from services import Relay, wait_until
from world import RUN_SECONDS_MAX, finish, image, werf

RUN_TAG = '0-weft-cleanup-'
STAGE = re.compile(r'[0-9a-f]{56}(-\d{13})?')
# The cleanup has made its plan, and has written no mark.
BEFORE_MARKS = ('PUT', r'/manifests/.*-mark-0')
# It has read the pins.
BEFORE_DELETING = ('DELETE', '/manifests/')
PLATFORMS = '--platform=linux/amd64,linux/arm64'


class Gate:
    """Holds the first request that matches, before the registry sees it."""

    def __init__(self, method, path):
        self.method, self.path = method, path
        self.reached, self.opened, self.lock = threading.Event(), threading.Event(), threading.Lock()
        self.drops = False

    def holds(self, method, path):
        with self.lock:
            is_first = method == self.method and re.search(self.path, path) and not self.reached.is_set()
            if is_first:
                self.reached.set()
        if is_first:
            self.opened.wait(RUN_SECONDS_MAX)
            if self.drops:
                raise ConnectionError

    def finish(self, process):
        self.opened.set()
        run = finish(process)
        assert run.code == 0, run
        return run

    def kill(self, process):
        process.kill()
        finish(process)
        self.drops = True
        self.opened.set()


class Shop:
    """A project whose `main` is on origin. Its checked-out branch is not, so no policy keeps that branch's images."""

    def __init__(self, world, *flags, mesh=None):
        self.world, self.gates, self.requests, self.denied = world, [], [], None
        if mesh:
            self.registry = mesh.registry()
            relay = mesh.relay(self.registry, self.handle)
        else:
            self.registry = world.registry()
            relay = Relay(self.registry, self.handle)
            world.services.append(relay)
        self.host = relay.host
        self.repo = [f'--repo={self.host}/shop', '--insecure-registry']
        self.flags = [*self.repo, *flags]
        self.project = world.project({
            'word': 'main\n', 'more': 'more\n',
            'Dockerfile': 'FROM scratch\nCOPY word /word\nCOPY more /more\n',
            'Dockerfile.late': 'ARG APP\nFROM $APP\nCOPY more /late\n',
            'werf.yaml': werf(image('app', staged=True), image('late', dockerfile='Dockerfile.late', dependencies=[
                {'image': 'app', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'APP'}]}]))})
        subprocess.run(['git', 'init', '-q', '--bare', world.path('origin')], check=True)
        self.project.git('remote', 'add', 'origin', world.path('origin'))
        self.project.git('push', '-q', 'origin', 'HEAD:refs/heads/main')
        self.project.git('checkout', '-q', '-b', 'unpushed')

    def handle(self, method, path):
        self.requests.append((method, path))
        for gate in list(self.gates):
            gate.holds(method, path)
        return self.denied(method, path) if self.denied else None

    def change(self, word):
        self.project.write({'word': word})
        self.project.commit()

    def tags(self, repository='shop'):
        return set(self.registry.tags(repository))

    def stages(self):
        return set(filter(STAGE.fullmatch, self.tags()))

    def run_tags(self):
        return {tag for tag in self.tags() if tag.startswith(RUN_TAG)}

    def build(self, *flags):
        return self.world.build(self.project, *self.flags, *flags)

    def build_old(self, *flags):
        """Returns the stages of a build that the next cleanup deletes."""
        self.change('old\n')
        self.build(*flags)
        return self.stages()

    def cleanup_words(self, *flags):
        return ['cleanup', *self.repo, '--without-kube', '--keep-stages-built-within-last-n-hours=0', '--no-parallel', *flags]

    def cleanup(self, *flags):
        """On another host: it shares no store, ledger or lock with the builds."""
        return self.world.weft(self.project, *self.cleanup_words(*flags), **self.host_of('cleaner'))

    def host_of(self, name):
        return {'store': self.world.path(f'{name}-store'), 'home': self.world.path(f'{name}-home')}

    def hold(self, at, *words, **options):
        gate = Gate(*at)
        self.gates.append(gate)
        process = self.world.start(self.project, *words, **options)
        wait_until(lambda: gate.reached.is_set() or process.poll() is not None, f'the request {at}', RUN_SECONDS_MAX)
        assert gate.reached.is_set(), finish(process)
        return gate, process

    def hold_cleanup(self, at, *flags, host='cleaner'):
        return self.hold(at, *self.cleanup_words(*flags), **self.host_of(host))

    def assert_whole(self, *flags):
        """Every stage of the checked-out commit is in the repo, with its blobs."""
        for tag in self.stages():
            for layer in self.registry.manifest('shop', tag)[0].get('layers', []):
                self.registry.blob('shop', layer['digest'])
        return self.build('--check-built-images', *flags)


def image_tags(run):
    return {name: entry['DockerTag'] for name, entry in run.report['Images'].items()}
