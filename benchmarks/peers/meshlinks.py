"""What a link of a node carries, beside docker-registry: the cases `layer`, `verified`, `calls` and `start` of benchmarks/peers/mesh."""
import contextlib, hashlib, json, os, platform, resource, shutil, subprocess
from collections.abc import Iterator
from typing import Any
import meshnodes, rounds
from meshnodes import MIB


def prepare(bench):
    """Throws where there is no core for each side, and builds the load program before anything is measured."""
    if not {0, 1} <= os.sched_getaffinity(0):
        raise meshnodes.Unfit('this needs the cores 0 and 1')
    return bench.load_program


def load(program, *words):
    """What benchmarks/MeshLoad on core 1 says, and the CPU that it took."""
    sample = rounds.run(rounds.Command(['taskset', '-c', '1', program, *words]), 'MeshLoad')
    return {**json.loads(sample.output), 'cpu': sample.cpu}


@contextlib.contextmanager
def builds(bench: Any) -> Iterator[dict[str, tuple[meshnodes.Mesh, str]]]:
    """For weft, and for the baseline if there is one: a mesh of one node on core 0, and the load program."""
    programs = {'weft': (bench.program, prepare(bench))}
    if baseline := bench.options.baseline:
        programs['baseline'] = rounds.weft_program(baseline), rounds.weft_program(os.path.join(os.path.dirname(baseline), 'MeshLoad'))
    with contextlib.ExitStack() as stack:
        yield {name: (stack.enter_context(meshnodes.Mesh(program, bench.path('mesh'), 'a', slots=1, cores={'a': '0'}, first=number)), client)
               for number, (name, (program, client)) in enumerate(programs.items(), 1)}


def give_blob(mesh: meshnodes.Mesh, path: str, digest: str) -> str:
    """Its URL at node a."""
    url = f'https://{mesh.nodes["a"].address}:{meshnodes.PORT}/weft/blobs/{digest}'
    subprocess.run(mesh.curl('--http2', '-o', '/dev/null', '-H', f'weft-size: {os.path.getsize(path)}', '-T', path, url), check=True)
    return url


# ---- a layer beside docker-registry

class Registry:
    """docker-registry on core 0 with one blob; `tls` with the node's certificate, and only for certificates of its authority."""

    def __init__(self, mesh, folder, port, tls):
        self.address = f'{meshnodes.LOOPBACK}.1:{port}'
        self.base = f'{"https" if tls else "http"}://{self.address}/v2/bench'
        os.makedirs(folder)
        place = f'{mesh.folder}/tls'
        text = (f'version: 0.1\nlog: {{level: error, accesslog: {{disabled: true}}}}\nstorage: {{filesystem: {{rootdirectory: {folder}/data}}}}\n'
                f'http:\n  addr: {self.address}\n')
        if tls:
            text += (f'  tls:\n    certificate: {place}/nodes/a/a.pem\n    key: {place}/nodes/a/a.key\n    minimumtls: tls1.2\n'
                     f'    clientcas: [{place}/authority.pem]\n')
        with open(f'{folder}/config.yml', 'w') as file:
            file.write(text)
        self.log = open(f'{folder}/log', 'w')
        words = ['setpriv', '--pdeathsig', 'KILL', 'taskset', '-c', '0', 'docker-registry', 'serve', f'{folder}/config.yml']
        self.process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=self.log, stderr=self.log, start_new_session=True)
        try:
            meshnodes.wait_until(lambda: self.answers(mesh), 'docker-registry answers')
        except BaseException:
            self.end()
            raise

    def answers(self, mesh):
        return subprocess.run(mesh.curl(self.base.removesuffix('bench')), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL).returncode == 0

    def put(self, mesh, path, digest):
        place = subprocess.run(mesh.curl('-o', '/dev/null', '-w', '%header{location}', '-X', 'POST', f'{self.base}/blobs/uploads/'),
                               check=True, stdout=subprocess.PIPE, text=True).stdout
        subprocess.run(mesh.curl('-o', '/dev/null', '-X', 'PUT', '-H', 'Content-Type: application/octet-stream', '-T', path,
                                 f'{place}{"&" if "?" in place else "?"}digest={digest}'), check=True)

    def cpu_seconds(self):
        return meshnodes.Node.cpu_seconds(self)

    def end(self):
        self.process.terminate()
        self.process.wait()
        self.log.close()


def make_blob(bench):
    path, hasher = bench.path('blob'), hashlib.sha256()
    with open(path, 'wb') as file:
        for _ in range(bench.sizes['blob'] // (16 * MIB)):
            piece = os.urandom(16 * MIB)
            hasher.update(piece)
            file.write(piece)
    return path, f'sha256:{hasher.hexdigest()}'


TIMES = '%{time_pretransfer} %{time_total} %{http_version} %{size_download}\\n'


class Get:
    """GETs of one URL, `count` at once, each by a curl of its own on core 1."""

    def __init__(self, mesh, server, url, version, count=1):
        self.mesh, self.server, self.url, self.version, self.count = mesh, server, url, version, count

    def words(self, *more):
        return self.mesh.curl(self.version, *more, self.url)

    def check(self, digest):
        got = subprocess.run(['bash', '-o', 'pipefail', '-c', '"$@" | sha256sum', 'bash', *self.words()], check=True,
                             stdout=subprocess.PIPE, text=True)
        if got.stdout.split()[0] != digest.removeprefix('sha256:'):
            raise SystemExit(f'{self.url} answers with something else')

    def measure(self, size):
        cpu, own = self.server.cpu_seconds(), children_cpu()
        runs = [subprocess.Popen(['taskset', '-c', '1', *self.words('-o', '/dev/null', '-w', TIMES)], stdin=subprocess.DEVNULL,
                                 stdout=subprocess.PIPE, text=True) for _ in range(self.count)]
        texts = [(run.communicate()[0], run.returncode) for run in runs]
        times = [text.split() for text, code in texts if code == 0]
        if len(times) < self.count or any(int(one[3]) != size or one[2] != ('2' if self.version == '--http2' else '1.1') for one in times):
            raise SystemExit(f'{self.url} by {self.version}: {texts}')
        # Both begin within a millisecond or two.
        seconds = max(float(one[1]) for one in times) - min(float(one[0]) for one in times)
        gigabytes = self.count * size / 1e9
        return {'seconds': seconds, 'rate': gigabytes / seconds, 'cpu': (self.server.cpu_seconds() - cpu) / gigabytes,
                'client_cpu': (children_cpu() - own) / gigabytes}


def children_cpu():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


@contextlib.contextmanager
def memory(folder, size):
    """A folder whose files are in memory alone."""
    os.makedirs(folder)
    subprocess.run(['mount', '-t', 'tmpfs', '-o', f'size={size}', 'weft-bench', folder], check=True)
    try:
        yield folder
    finally:
        subprocess.run(['umount', '-l', folder])


class Fetch:
    """weft's own client on core 1, which gets the blob into files below `place` and compares it with its digest. `repo`: from a
    registry."""

    def __init__(self, bench, mesh, server, digest, place, repo=None):
        self.bench, self.server, self.folder = bench, server, f'{place}/fetched'
        self.words = ['fetch', digest, f'--size={bench.sizes["blob"]}', f'--mesh={mesh.client("a")}', f'--folder={self.folder}',
                      *([f'--repo={repo}'] if repo else [])]

    def check(self, digest):
        """Each run does."""

    def measure(self, size):
        os.makedirs(self.folder)
        try:
            cpu, gigabytes = self.server.cpu_seconds(), size / 1e9
            found = load(self.bench.load_program, *self.words)
            return {'seconds': found['seconds'], 'rate': gigabytes / found['seconds'],
                    'cpu': (self.server.cpu_seconds() - cpu) / gigabytes, 'client_cpu': found['cpu'] / gigabytes}
        finally:
            shutil.rmtree(self.folder)


WEFT, DOCKER = 'weft, mutual TLS, HTTP/2', 'docker-registry, mutual TLS'


def getters(bench, mesh, node, own, secure, plain, digest, places):
    """(server, client) → what gets the blob. `places`: {client: folder}."""
    blob = f'blobs/{digest}'
    gets = {(WEFT, 'curl'): Get(mesh, node, own, '--http2'),
            (WEFT, 'two curls'): Get(mesh, node, own, '--http2', 2),
            (f'{DOCKER}, HTTP/2', 'curl'): Get(mesh, secure, f'{secure.base}/{blob}', '--http2'),
            (f'{DOCKER}, HTTP/2', 'two curls'): Get(mesh, secure, f'{secure.base}/{blob}', '--http2', 2),
            (f'{DOCKER}, HTTP/1.1', 'curl'): Get(mesh, secure, f'{secure.base}/{blob}', '--http1.1'),
            ('docker-registry, plain TCP, HTTP/1.1', 'curl'): Get(mesh, plain, f'{plain.base}/{blob}', '--http1.1')}
    for client, place in places.items():
        gets[WEFT, client] = Fetch(bench, mesh, node, digest, place)
        gets[f'{DOCKER}, HTTP/1.1', client] = Fetch(bench, mesh, secure, digest, place, repo=f'{secure.address}/bench')
    return gets


def layer(bench):
    prepare(bench)
    size, servers = bench.sizes['blob'], []
    with bench.mesh('a', slots=1, cores={'a': '0'}) as mesh, memory(bench.path('memory'), 2 * size) as in_memory:
        try:
            path, digest = make_blob(bench)
            node, own = mesh.nodes['a'], give_blob(mesh, path, digest)
            for port, tls in ((5443, True), (5000, False)):
                servers.append(Registry(mesh, bench.path('registry'), port, tls))
                servers[-1].put(mesh, path, digest)
            os.remove(path)
            gets = getters(bench, mesh, node, own, *servers, digest,
                           {'weft, verified, to memory': in_memory, 'weft, verified, to disk': bench.path('disk')})
            for get in gets.values():
                get.check(digest)
            found = bench.each('layer', list(gets), lambda pair: gets[pair].measure(size))
        finally:
            for server in servers:
                server.end()
    rows = [{'server': server, 'client': client, 'rate': rounds.median(samples, 'rate'),
             'ratio': rounds.median(samples, 'rate') / rounds.median(found[WEFT, client], 'rate'), 'samples': samples}
            for (server, client), samples in found.items()]
    table = rounds.markdown_table(
        ['Server', 'Client', 'GB/s', 'Min', 'Max', 'of weft\'s', 'Server CPU s for a GB', 'Client CPU s for a GB'],
        [[row['server'], row['client'], *rounds.spread(row['samples'], 'rate'), f"{row['ratio']:.2f}",
          *(f"{rounds.median(row['samples'], key):.2f}" for key in ('cpu', 'client_cpu'))] for row in rows], text_columns=2)
    return {'rows': rows, 'text': rounds.section(
        'A layer beside docker-registry', table, f'{size // MIB} MiB from the page cache of a server, a core each side. curl throws away '
        'what it gets; weft writes it to files and compares it with its digest. To reach, verified and to memory: weft ≥ 0.7 GB/s, and '
        '≥ 2 times docker-registry behind TLS.')}


# ---- a layer beside openssl speed

# Bit 29 of the second word is CPUID's SHA flag.
WITHOUT_SHA = {'OPENSSL_ia32cap': ':~0x20000000'}


def hash_rate(environment: dict[str, str]) -> float:
    """GB a second."""
    words = ['taskset', '-c', '1', 'openssl', 'speed', '-mr', '-seconds', '1', '-bytes', '16384', '-evp', 'sha256']
    lines = rounds.run(rounds.Command(words, environment=environment), 'openssl speed').output.splitlines()
    return float(next(line for line in lines if line.startswith('+F:')).split(':')[-1]) / 1e9


def fetch_to_disk(bench: Any, mesh: meshnodes.Mesh, client: str, digest: str, environment: dict[str, str]) -> dict[str, float]:
    """GB a second, and seconds of CPU for a GB."""
    size, folder, node = bench.sizes['blob'], bench.path('disk'), mesh.nodes['a']
    os.makedirs(folder)
    try:
        words = ['taskset', '-c', '0,1', client, 'fetch', digest, f'--size={size}', f'--mesh={mesh.client("a")}', f'--folder={folder}']
        served, before = node.cpu_seconds(), resource.getrusage(resource.RUSAGE_CHILDREN)
        seconds = json.loads(rounds.run(rounds.Command(words, environment=environment), 'MeshLoad').output)['seconds']
        served, after = node.cpu_seconds() - served, resource.getrusage(resource.RUSAGE_CHILDREN)
        stored = f'{folder}/blobs/sha256/{digest.removeprefix("sha256:")}'
        if not os.path.isfile(stored) or os.path.getsize(stored) != size:
            raise SystemExit(f'{client} did not store the blob')
        gigabytes = size / 1e9
        return {'rate': gigabytes / seconds, 'server': served / gigabytes, 'user': (after.ru_utime - before.ru_utime) / gigabytes,
                'system': (after.ru_stime - before.ru_stime) / gigabytes}
    finally:
        shutil.rmtree(folder)


def verified(bench: Any) -> dict[str, Any]:
    processors = {'as it is': {}} | ({'SHA masked': WITHOUT_SHA} if platform.machine() == 'x86_64' else {})
    with builds(bench) as meshes:
        path, digest = make_blob(bench)
        for mesh, _ in meshes.values():
            give_blob(mesh, path, digest)
        os.remove(path)
        # The nodes' copies would be written back during the rounds.
        os.sync()

        def measure(variant: tuple[str, str]) -> dict[str, float]:
            processor, name = variant
            if name == 'openssl':
                return {'rate': hash_rate(processors[processor])}
            return fetch_to_disk(bench, *meshes[name], digest, processors[processor])
        found = bench.each('verified', [(processor, name) for processor in processors for name in (*meshes, 'openssl')], measure)
    rows, lines = [], []
    for (processor, name), samples in found.items():
        if name == 'openssl':
            continue
        hashed = rounds.median(found[processor, 'openssl'], 'rate')
        rate, server, user, system = (rounds.median(samples, key) for key in ('rate', 'server', 'user', 'system'))
        rows.append({'processor': processor, 'build': name, 'rate': rate, 'openssl': hashed, 'ratio': rate / hashed, 'samples': samples})
        figures = (hashed, rate / hashed, 1 / hashed, user - 1 / hashed, system, server, 2 / (server + user + system) / hashed)
        lines.append([processor, name, *rounds.spread(samples, 'rate'), *(f'{figure:.2f}' for figure in figures)])
    table = rounds.markdown_table(
        ['Processor', 'Build', 'GB/s', 'Min', 'Max', 'openssl GB/s', 'of openssl', 'Hashing', 'Client, other user', 'Client, kernel', 'Server',
         'Two cores allow, of openssl'], lines, text_columns=2)
    return {'rows': rows, 'text': rounds.section(
        'A layer beside openssl speed', table, f'{bench.sizes["blob"] // MIB} MiB from a node, verified and written to the disk. The parts are '
        'seconds of CPU for a GB: hashing at the speed of openssl; the rest of the client\'s user time, mostly TLS; its kernel time, for the '
        'socket and the file; the server. All of them share two cores. To reach: 0.9 of openssl.')}


# ---- calls over one link

def calls(bench):
    with builds(bench) as meshes:
        def measure(variant):
            count, (mesh, client) = variant[0], meshes[variant[1]]
            node = mesh.nodes['a']
            served, cpu = node.metrics()['weft_calls_total'], node.cpu_seconds()
            found = load(client, 'calls', f'--mesh={mesh.client("a")}', f'--in-flight={count}', f'--seconds={bench.sizes["seconds"]}')
            cpu, served = node.cpu_seconds() - cpu, node.metrics()['weft_calls_total'] - served
            if served < found['count']:
                raise SystemExit(f'the client counted {found["count"]} calls, the node {served:.0f}')
            return {**found, 'rate': found['count'] / found['seconds'], 'node_cpu': cpu / served, 'client_cpu': found['cpu'] / served}
        found = bench.each('calls', [(count, name) for count in (1, 64) for name in meshes], measure)

    def share(count, name):
        if name == 'baseline' or 'baseline' not in meshes:
            return ''
        return f"{rounds.median(found[count, name], 'node_cpu') / rounds.median(found[count, 'baseline'], 'node_cpu'):.2f}"
    table = rounds.markdown_table(
        ['At once', 'Build', 'Calls a second', 'Min', 'Max', 'Median µs', '95 % within µs', 'Node CPU µs of one', 'Client CPU µs of one',
         'Node CPU, of the baseline'],
        [[str(count), name, *rounds.spread(samples, 'rate', '{:.0f}'),
          *(f'{rounds.median(samples, key) * 1e6:.0f}' for key in ('median', 'slow', 'node_cpu', 'client_cpu')), share(count, name)]
         for (count, name), samples in found.items()], text_columns=2)
    rows = [{'at_once': count, 'build': name, 'samples': samples} for (count, name), samples in found.items()]
    return {'rows': rows, 'text': rounds.section(
        'Calls over one link', table, f'For {bench.sizes["seconds"]} s a client asks a node for its card, over one link that is there before, with '
        'certificates on both sides; a core each side.')}


# ---- whole commands

def start(bench):
    calls = bench.sizes['calls']
    with bench.mesh('abc', slots=1) as mesh:
        path, digest = bench.path('small'), 'sha256:' + hashlib.sha256(b'small\n').hexdigest()
        with open(path, 'wb') as file:
            file.write(b'small\n')
        url = f'https://{mesh.nodes["a"].address}:{meshnodes.PORT}/weft/blobs/{digest}'
        subprocess.run(mesh.curl('--http2', '-o', '/dev/null', '-H', 'weft-size: 6', '-T', path, url), check=True)
        client = mesh.client('a')
        members, quiet = f"'{bench.program}' mesh members --mesh '{client}'", '>/dev/null'
        # What follows # is never sent: curl counts with it.
        get = mesh.curl('--http2', '-w', '%{http_code}\\n', '-o', '/dev/null')
        answered = lambda text: None if text.split() == ['200'] * calls else f'not {calls} answers of 200'
        short = {'weft --version': rounds.Command([bench.program, '--version']),
                 'weft mesh members': rounds.Command([bench.program, 'mesh', 'members', '--mesh', client]),
                 'weft mesh status': rounds.Command([bench.program, 'mesh', 'status', '--mesh', client])}
        loop = f'for n in $(seq {calls}); do {members} {quiet} || exit 1; done'
        at_once = f"seq {calls} | xargs -P 64 -n 1 sh -c '\"$0\" mesh members --mesh \"$1\" {quiet}' '{bench.program}' '{client}'"
        many_urls = f'{url}#[1-{calls}]'
        many = {f'{calls} x weft mesh members, one after another': rounds.Command(loop, shell=True),
                f'{calls} x weft mesh members, 64 at once': rounds.Command(at_once, shell=True),
                f'{calls} GETs of a connection, one after another': rounds.Command([*get, many_urls], check=answered),
                f'{calls} GETs of a connection, 64 at once': rounds.Command(
                    [*get, '--parallel', '--parallel-max', '64', many_urls], check=answered)}
        node = mesh.nodes['a']
        before = node.metrics()['weft_calls_total']
        rounds.run(short['weft mesh members'])
        own_calls = node.metrics()['weft_calls_total'] - before
        samples = rounds.measure({'start': short}, 5 * bench.count, warm=1) | rounds.measure({'calls': many}, bench.count)
    rows = rounds.summarize(samples, own=None)
    for row in rows:
        row['count'] = calls if row['case'] == 'calls' else 1
    table = rounds.markdown_table(
        ['What', 'Median ms', 'Min', 'Max', 'A second', 'Client CPU ms of one'],
        [[row['engine'], *(f'{row[key] * 1000:.1f}' for key in ('median', 'min', 'max')), f"{row['count'] / row['median']:.0f}",
          f"{row['cpu'] * 1000 / row['count']:.2f}"] for row in rows])
    return {'rows': rows, 'calls': own_calls, 'text': rounds.section(
        'Start and calls', table, 'Whole commands. A `weft mesh members` is a process, a handshake with certificates on both sides and '
        f'{own_calls:.0f} call{"s"[:own_calls != 1]}; GETs are of six bytes, by one curl over one connection.')}
