"""A TCP proxy in front of a registry on loopback that counts HTTP/1.1 requests and bytes, and adds latency.

    link = SlowLink(registry.port, milliseconds=30)
    ... weft build --repo={link.host}/shop ...
    link.take()     # Counter({'PUT manifests': 300, 'GET tags': 2, ...}) since the last call
    link.traffic    # bytes and blobs since it was last set to Traffic()
    link.stop()

Each direction is delayed by half of the round-trip time, and a new connection by one more round trip. Bandwidth is not limited.
"""
import asyncio
import collections
import re
import threading
from dataclasses import dataclass, field
from typing import cast

# Clients do not pipeline, so a request line is always at the start of a read.
REQUEST = re.compile(rb'(GET|HEAD|POST|PUT|PATCH|DELETE) (/\S*) HTTP/1\.1\r\n')
KIND = re.compile(rb'/(tags|manifests|referrers|uploads|blobs)/[^/]*$')
MOVED_BLOB = re.compile(rb'(?:GET \S*/blobs/|(?:PUT|POST) \S*[?&]digest=)sha256(?::|%3[Aa])([0-9a-f]{64})')


@dataclass
class Traffic:
    """Bytes to and from clients, with headers, and the digests of the blobs that they asked for or uploaded."""

    down: int = 0
    up: int = 0
    blobs: set[str] = field(default_factory=set)


class Side(asyncio.Protocol):
    """One socket of a proxied connection. What it reads goes to `peer` after `delay` seconds, in order."""

    peer: 'Side'
    transport: asyncio.Transport

    def __init__(self, link: 'SlowLink') -> None:
        self.link, self.delay = link, link.seconds / 2
        self.queue: collections.deque[bytes | None] = collections.deque()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.Transport, transport)

    def connection_lost(self, exc: Exception | None) -> None:
        self.forward(None)

    def forward(self, data: bytes | None) -> None:
        self.queue.append(data)
        if self.delay:
            asyncio.get_running_loop().call_later(self.delay, self.deliver)
        else:
            self.deliver()

    def deliver(self) -> None:
        data = self.queue.popleft()
        if data is None:
            self.peer.transport.close()
        elif not self.peer.transport.is_closing():
            self.peer.transport.write(data)


class RegistrySide(Side):
    def data_received(self, data: bytes) -> None:
        self.link.traffic.down += len(data)
        self.forward(data)


class ClientSide(Side):
    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        super().connection_made(transport)
        self.transport.pause_reading()
        self.connecting = asyncio.create_task(self.connect())

    async def connect(self) -> None:
        self.peer = RegistrySide(self.link)
        self.peer.peer = self
        await asyncio.get_running_loop().create_connection(lambda: self.peer, '127.0.0.1', self.link.target)
        await asyncio.sleep(self.link.seconds)
        self.transport.resume_reading()

    def data_received(self, data: bytes) -> None:
        if request := REQUEST.match(data):
            kind = KIND.search(request[2].partition(b'?')[0])
            self.link.requests[f'{request[1].decode()} {kind[1].decode() if kind else "other"}'] += 1
            if blob := MOVED_BLOB.match(data):
                self.link.traffic.blobs.add(f'sha256:{blob[1].decode()}')
        self.link.traffic.up += len(data)
        self.forward(data)


class SlowLink:
    def __init__(self, target: int, milliseconds: float = 0) -> None:
        """`target` is the registry's port. `seconds`, the round-trip time, may be changed between commands."""
        self.target, self.seconds = target, milliseconds / 1000
        self.requests: collections.Counter[str] = collections.Counter()
        self.traffic = Traffic()
        self.loop = asyncio.new_event_loop()
        listening = self.loop.create_server(lambda: ClientSide(self), '127.0.0.1', 0, backlog=1024)
        self.server = self.loop.run_until_complete(listening)
        self.host = f'127.0.0.1:{self.server.sockets[0].getsockname()[1]}'
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()

    def take(self) -> collections.Counter[str]:
        """The requests since the last call, by method and kind."""
        taken, self.requests = self.requests, collections.Counter()
        return taken

    def stop(self) -> None:
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        self.server.close()
