"""What the tests of `weft docker build` share: directories without git, runs of the command, and the images that it pushes."""
import concurrent.futures
import copy
import ctypes
import itertools
import os
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from images import entry, push_shell, tar
from world import RUN_SECONDS_MAX, Project, Run, busybox

from support.image_contents import ImageReader

# Two images have the same /stamp only if this step ran once for both.
STAMP = 'RUN cat /proc/sys/kernel/random/uuid > /stamp\n'
# weft's index trusts the status of a file only if its last change is at least two seconds old.
SETTLE_SECONDS = 2.1
SERIALS = itertools.count()
IN_OPEN = 0x20
COPY_ALL = 'FROM scratch\nCOPY . /all\n'
NEVER = {'here': 'never'}


class Directory(Project):
    """Files without git."""

    def __init__(self, folder, files):
        self.folder, self.name = folder, os.path.basename(folder)
        os.makedirs(folder)
        self.write(files)

    def path(self, name):
        return os.path.join(self.folder, name)


class Builder:
    """Runs `weft docker build` with `flags`, in a `World` or as a `ThinClient`. `base` is an image with a shell."""

    def __init__(self, world, registry=None, flags=(), store=None):
        self.world, self.registry, self.flags, self.store = world, registry or world.registry(), flags, store
        self.base, self.reader = push_shell(self.registry, busybox()), ImageReader([])

    def with_empty_store(self):
        """The same client, registry and base, as another CI job."""
        other = copy.copy(self)
        other.store = self.world.path(f'store-of-job-{next(SERIALS)}')
        return other

    def directory(self, steps, files=None):
        """A new context whose Dockerfile has these steps. `FROM BASE` names the base, and is the default first line."""
        return Directory(self.world.path(f'context-{next(SERIALS)}'), {'Dockerfile': self.dockerfile(steps), **(files or {})})

    def dockerfile(self, steps):
        return (steps if steps.startswith('FROM') else f'FROM BASE\n{steps}').replace('FROM BASE', f'FROM {self.base}')

    def name(self, tag):
        return f'{self.registry.host}/app:{tag}'

    def run(self, directory, *flags, context='.', stdin=b'', env=None):
        """A `Run` in this directory, whose `data` is its standard output as bytes."""
        command = self.world.command('docker', 'build', *self.flags, *flags, context,
                                     store=self.store, home=self.store and f'{self.store}-home')
        started = time.monotonic()
        done = subprocess.run([*self.world.prefix, *command], cwd=directory.folder, env=self.world.environment(**(env or {})),
                              input=stdin, capture_output=True, timeout=RUN_SECONDS_MAX)
        run = Run(done.returncode, done.stdout.decode(errors='replace'), done.stderr.decode(errors='replace'),
                  time.monotonic() - started)
        run.data = done.stdout
        return run

    def build(self, directory, *flags, **options):
        run = self.run(directory, *flags, **options)
        assert run.code == 0, f'{" ".join(flags)}: {run}'
        return run

    def fails(self, directory, *flags, says=(), **options):
        run = self.run(directory, *flags, **options)
        assert_error(run, *says)
        return run

    def attempt(self, directory, *flags, **options):
        """The run, and what `read` gives of its image; None if it failed."""
        tag = f'build-{next(SERIALS)}'
        run = self.run(directory, '--push', '-t', self.name(tag), *flags, **options)
        if run.code:
            assert_error(run)
            return run, None
        return run, self.read(tag)

    def image(self, directory, *flags, **options):
        run, image = self.attempt(directory, *flags, **options)
        assert image and not run.output, f'{" ".join(flags)}: {run}'
        return image

    def read(self, reference):
        """`/path` → `image_contents.Entry`, and the settings of the config."""
        return self.reader.from_registry(self.registry, 'app', reference)

    def digest(self, tag):
        return self.registry.manifest('app', tag)[1]


def push_at_once(jobs):
    """Returns the run and the tag of each builder and directory when all pushes have ended. A test must not read earlier:
    docker-registry fails requests for a blob or a manifest while another client pushes it again."""
    tags = [f'build-{next(SERIALS)}' for _ in jobs]
    with concurrent.futures.ThreadPoolExecutor(len(jobs)) as pool:
        runs = list(pool.map(lambda job, tag: job[0].build(job[1], '--push', '-t', job[0].name(tag)), jobs, tags))
    assert not any(run.output for run in runs), runs
    return list(zip(runs, tags, strict=True))


def build_at_once(jobs):
    """The run and the image of each builder and directory."""
    return [(run, builder.read(tag)) for (run, tag), (builder, _) in zip(push_at_once(jobs), jobs, strict=True)]


def pulling_from(registry):
    """The `registry` settings of a node that pulls bases from a plain HTTP registry itself, so that no client sends them."""
    return {'listen': '127.0.0.1:5080', 'upstreams': [{'name': 'bases', 'url': f'http://{registry.host}', 'allow': ['**']}]}


def assert_error(run, *texts):
    assert run.code == 1 and 'Error:' in run.errors and not run.output, f'expected an error: {run}'
    for text in texts:
        assert text in run.errors.partition('Error:')[2], f'the error lacks {text!r}: {run}'


def below(image, directory):
    """Relative path → Entry."""
    return {path.removeprefix(directory + '/'): entry for path, entry in image.items() if path.startswith(directory + '/')}


def contents(image, directory):
    """Relative path → a file's bytes or a link's target; empty for anything else."""
    return {path: entry.data for path, entry in below(image, directory).items()}


def rewrite(path, data):
    """Changes the content in place, and keeps the size and the modification time."""
    before = os.stat(path)
    assert len(data) == before.st_size
    with open(path, 'r+b') as file:
        file.write(data)
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


class WebServer:
    """Serves `pages` at a local address: name → bytes, or a function that returns them."""

    def __init__(self, world, pages, address='127.0.0.1'):
        self.pages = pages

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                page = pages.get(self.path[1:])
                if page is None:
                    return self.send_error(404)
                body = page() if callable(page) else page
                self.send_response(200)
                self.send_header('Content-Length', len(body))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *arguments):
                pass

        self.server = ThreadingHTTPServer((address, 0), Handler)
        self.url = f'http://{address}:{self.server.server_port}'
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()
        world.services.append(self)

    def stop(self):
        self.server.shutdown()
        self.server.server_close()


def archive(files):
    return tar([entry(name, text.encode()) for name, text in files.items()])


def opened(paths, work):
    """The paths that any process opens during `work`."""
    libc, watches = ctypes.CDLL(None), {}
    for path in paths:
        watches[path] = open(libc.inotify_init1(os.O_NONBLOCK), 'rb', buffering=0)
        assert libc.inotify_add_watch(watches[path].fileno(), os.fsencode(path), IN_OPEN) >= 0
    work()
    return [path for path, events in watches.items() if events.read(4096)]


def on_nodes(world, mesh, registry, store=None):
    return Builder(world, registry, [*mesh.flags(work=NEVER), '--require-mesh', '--insecure-registry'], store)


def commands_run(mesh):
    return [title for node in mesh.nodes.values() for title in node.titles(that='built') if '/RUN' in title]
