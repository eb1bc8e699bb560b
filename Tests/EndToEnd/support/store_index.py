"""Reads and damages the SQLite index of a store."""
import contextlib
import shutil
import sqlite3
from pathlib import Path

PAGE_BYTES = 4096


def query(store, sql, *arguments):
    """Returns the rows of one statement, and none if the store has no index."""
    path = Path(store, 'index/index.db')
    if not path.exists():
        return []
    with contextlib.closing(sqlite3.connect(path, timeout=60)) as database, database:
        return database.execute(sql, arguments).fetchall()


def step_records(store):
    """Returns the body of each step's record by its key."""
    return dict(query(store, 'SELECT key, body FROM steps'))


def records(store, kind):
    return [body for body, in query(store, 'SELECT body FROM records WHERE kind = ?', kind)]


def shift_uses(store, seconds):
    """Gives all recorded uses the times that a clock would have given that was so many seconds ahead."""
    for table in ('events', 'items'):
        query(store, f'UPDATE {table} SET time = time + ?', seconds)


def overwrite_pages(store, draw, share):
    """Overwrites random parts of the database and of its log in place."""
    for path in [path for name in ('index.db', 'index.db-wal') for path in Path(store, 'index').glob(name)]:
        with open(path, 'r+b') as file:
            for start in range(0, path.stat().st_size, PAGE_BYTES):
                if draw.random() < share:
                    offset = draw.choice([0, draw.randrange(PAGE_BYTES)])
                    file.seek(start + offset)
                    file.write(draw.randbytes(min(64, PAGE_BYTES - offset)))


INDEX_DAMAGES = {
    'remove': lambda store, _: shutil.rmtree(Path(store, 'index'), ignore_errors=True),
    'remove the log': lambda store, _: Path(store, 'index/index.db-wal').unlink(missing_ok=True),
    'some pages': lambda store, draw: overwrite_pages(store, draw, 0.2),
    'all pages': lambda store, draw: overwrite_pages(store, draw, 1),
}
