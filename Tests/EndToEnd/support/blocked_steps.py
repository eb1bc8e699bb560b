"""Finds and releases the steps that sleep until a test ends them."""
import contextlib
import os
import signal

from services import wait_until
from traces import processes


def sleepers(mesh, seconds):
    return [number for number, words in mesh.leftovers() if words.strip() == f'sleep {seconds}']


def running(world, command):
    """The process IDs of a step's command, with or without a mesh."""
    return {int(words[0]) for words in map(str.split, processes(world.folder)) if words[1:] == command.split()}


def release_all(numbers):
    """Some of the steps may have ended already."""
    for number in numbers:
        with contextlib.suppress(ProcessLookupError):
            os.kill(number, signal.SIGKILL)


def release(mesh, seconds):
    (number,) = sleepers(mesh, seconds)
    os.kill(number, signal.SIGKILL)


def node_of(mesh, seconds):
    """The node whose runtime is an ancestor of the blocked step."""
    wait_until(lambda: sleepers(mesh, seconds), f'a step that sleeps {seconds} s')
    nodes, (number,) = {node.process.pid: node for node in mesh.nodes.values()}, sleepers(mesh, seconds)
    while number not in nodes:
        with open(f'/proc/{number}/stat') as file:
            number = int(file.read().rpartition(')')[2].split()[1])
    return nodes[number]
