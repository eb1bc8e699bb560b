"""Builds the cases as docker_checks does, but with the real buildx as a client of `weft docker serve`."""
import threading

import docker_checks
from support import buildx_world


class Builder(docker_checks.Builder):
    """The server's environment chooses the runtime, so there is a server for each. They share the store."""

    def __init__(self, world):
        super().__init__(world)
        self.servers, self.clients, self.lock = [], {}, threading.Lock()

    def client_variables(self, runtime):
        with self.lock:
            if runtime not in self.clients:
                place = f'{self.world.folder}/{runtime or "default"}'
                command, environment = self.weft(['docker', 'serve', f'--listen=unix://{place}.sock'], runtime)
                self.servers.append(buildx_world.ServerProcess(command, environment, f'{place}.log'))
                self.clients[runtime] = self.world.environment | buildx_world.docker_variables(f'{place}-docker')
                buildx_world.add_builder(self.servers[-1].create, self.clients[runtime])
            return self.clients[runtime]

    def invocation(self, words, runtime):
        # The references have no attestations.
        return ['docker', 'buildx', 'build', '--provenance=false', *words], self.client_variables(runtime)

    def error_of(self, done):
        message = buildx_world.last_error(done.stderr)
        is_lost = 'code = Unavailable' in message or any(server.process.poll() is not None for server in self.servers)
        return message if done.returncode == 1 and message and not is_lost else None


def check(world, names, platform_names, allowed, busybox):
    """Yields (case, problem or None)."""
    builder = Builder(world)
    try:
        yield from docker_checks.check_with(builder, names, platform_names, allowed, busybox)
    finally:
        failures = [f'ended with {code}:\n{server.log[-3000:]}' for server in builder.servers if (code := server.stop())]
    yield 'server', '\n'.join(failures) or None
