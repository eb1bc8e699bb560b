"""The history that is played with every tool. After a change, measure BuildKit's counts again (Testing.md#real-tools)."""
import collections


class Commit(collections.namedtuple('Commit', 'lock a b c d e')):
    """The version of the library that the lock file names, and that of each source file. A file of version 0 is absent."""

    @property
    def parts(self):
        """The name of each source file → the text that its code gives."""
        return {name: f'{name}{version}' for name, version in self._asdict().items() if version and name != 'lock'}

    @property
    def output(self):
        """What the project's program prints."""
        return ''.join(f'{text}\n' for text in [f'library{self.lock}', *self.parts.values()])


# `kind` is the method of `Play` that builds the commits.
Event = collections.namedtuple('Event', 'kind commits')


def event(kind, *versions):
    return Event(kind, [Commit(*each) for each in versions])


LIBRARY_VERSIONS = 1, 2
HISTORY = {
    'cold': event('build', (1, 1, 1, 1, 1, 0)),
    'edit': event('build', (1, 2, 1, 1, 1, 0)),
    'lock file': event('build', (2, 2, 1, 1, 1, 0)),
    'second edit': event('build', (2, 2, 2, 1, 1, 0)),
    'new file': event('build', (2, 2, 2, 1, 1, 1)),
    'removed file': event('build', (2, 2, 2, 1, 0, 1)),
    'revert': event('build', (2, 1, 2, 1, 0, 1)),
    'cancelled': event('cancel', (2, 3, 2, 1, 0, 1)),
    'other branch': event('build', (2, 1, 3, 1, 0, 1)),
    # The layer of its COPY is a cache hit, so its files are older than the outputs of the other branch.
    'retry': event('build', (2, 3, 2, 1, 0, 1)),
    'overlap': event('overlap', (2, 4, 2, 1, 0, 1), (2, 3, 4, 1, 0, 1)),
    'after overlap': event('build', (2, 3, 4, 2, 0, 1)),
    'old commit': event('build', (1, 2, 1, 1, 1, 0)),
}
