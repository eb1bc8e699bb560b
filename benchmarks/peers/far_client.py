"""A network namespace whose packets reach the benchmark's loopback addresses after a delay.

Unlike slowlink.py it needs no address of a proxy, so it also delays connections to nodes that a client discovers. Two TUN
devices carry the packets, because not every kernel has netem.
"""
# mypy: allow-untyped-calls
import asyncio
import fcntl
import os
import struct
import subprocess
import threading

import bounds
from meshnodes import ip

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000
PACKET_BYTES_MAX = 65535
NAMESPACE, NET = 'weft-far', '10.99.79'


def open_tun(name: str) -> int:
    device = os.open('/dev/net/tun', os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack('16sH22x', name.encode(), IFF_TUN | IFF_NO_PI))
    return device


class FarClient:
    """`prefix` begins a command line inside. `seconds`, the round-trip time, may be changed between commands."""

    def __init__(self) -> None:
        bounds.require()
        self.seconds, self.prefix = 0.0, ['nsenter', f'--net=/run/netns/{NAMESPACE}']
        self.near, self.far = open_tun('near'), open_tun('far')
        ip('netns', 'add', NAMESPACE)
        ip('link', 'set', 'far', 'netns', NAMESPACE)
        for prefix, name, number in (([], 'near', 1), (self.prefix, 'far', 2)):
            script = (f'echo 1 > /proc/sys/net/ipv4/conf/{name}/route_localnet; ip addr add {NET}.{number}/24 dev {name}; '
                      f'ip link set {name} up txqueuelen 10000')
            subprocess.run([*prefix, 'sh', '-ec', script], check=True)
        # The namespace's own loopback device stays down, or it would take these addresses.
        ip('-n', NAMESPACE, 'route', 'add', '127.0.0.0/8', 'dev', 'far')
        self.loop = asyncio.new_event_loop()
        self.loop.add_reader(self.near, self.forward, self.near, self.far)
        self.loop.add_reader(self.far, self.forward, self.far, self.near)
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()

    def forward(self, source: int, target: int) -> None:
        self.loop.call_later(self.seconds / 2, os.write, target, os.read(source, PACKET_BYTES_MAX))

    def stop(self) -> None:
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        self.loop.close()
        os.close(self.near)
        os.close(self.far)
        ip('netns', 'del', NAMESPACE)
