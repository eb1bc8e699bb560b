"""What a running process uses, read from /proc, and the traffic of a port."""
import collections
import contextlib
import json
import os
import pathlib
import subprocess

import bounds


def cpu_seconds(pid: int) -> float:
    """Of all its threads, without children."""
    fields = pathlib.Path(f'/proc/{pid}/stat').read_text().rpartition(')')[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf('SC_CLK_TCK')


def descriptors(pid: int) -> list[str]:
    found = []
    for path in pathlib.Path(f'/proc/{pid}/fd').iterdir():
        with contextlib.suppress(FileNotFoundError):
            found.append(os.readlink(path))
    return found


def tcp_peers(pid: int) -> list[str]:
    """The remote ADDRESS:PORT of each TCP socket, in hexadecimal; zeros for a listener."""
    own = set(descriptors(pid))
    rows = [line.split() for table in pathlib.Path(f'/proc/{pid}/net').glob('tcp*')
            for line in table.read_text().splitlines()[1:]]
    return list({row[9]: row[2] for row in rows if f'socket:[{row[9]}]' in own}.values())


def most_connections(pid: int, port: int) -> int:
    """To this port of any one address."""
    return max(collections.Counter(peer for peer in tcp_peers(pid) if peer.endswith(f':{port:04X}')).values(), default=0)


def held(pid: int) -> dict[str, float]:
    status = dict(line.split(':', 1) for line in pathlib.Path(f'/proc/{pid}/status').read_text().splitlines())
    return {'TCP sockets': len(tcp_peers(pid)), 'descriptors': len(descriptors(pid)), 'threads': int(status['Threads']),
            'anonymous MB': int(status.get('RssAnon', '0').split()[0]) * 1024 / 1e6}


class PortTraffic:
    """Counts the packets from and to a port. Unlike the counters of sockets, it includes connections that have closed."""

    def __init__(self, port: int) -> None:
        bounds.require()
        rules = f'''table inet traffic {{
            counter sent {{ }}
            chain output {{
                type filter hook output priority 0
                th sport {port} counter name sent accept
                th dport {port} counter name sent
            }}
        }}
        '''
        subprocess.run(['nft', '-f', '-'], input=rules, text=True, check=True)

    def bytes(self) -> int:
        """With the headers of IP and TCP."""
        listed = json.loads(subprocess.check_output(['nft', '--json', 'list', 'counter', 'inet', 'traffic', 'sent']))
        return int(listed['nftables'][-1]['counter']['bytes'])
