"""How the scripts of Tests and benchmarks use the helpers of the end-to-end tests."""
import ast
import importlib
from pathlib import Path

import tiers
from support.programs import REPOSITORY


def imports():
    """(file, module, name) for each `from module import name` of a directory in Tests/EndToEnd."""
    root = Path(REPOSITORY)
    packages = {path.parent.name for path in root.glob('Tests/EndToEnd/*/__init__.py')}
    patterns = ('Tests/EndToEnd/**/*.py', 'Tests/*/*.py', 'benchmarks/peers/*.py')
    found = [(str(path.relative_to(root)), node.module, alias.name)
             for path in sorted({path for pattern in patterns for path in root.glob(pattern)})
             for node in ast.walk(ast.parse(path.read_text()))
             if isinstance(node, ast.ImportFrom) and node.module.partition('.')[0] in packages for alias in node.names]
    assert len(found) > 1000, 'the imports were not found'
    return found


@tiers.quick
def test_none_is_imported_from_a_test(world):
    tests = {test.__module__ for test in tiers.discover().values()}
    wrong = [entry for entry in imports() if tests & {entry[1], '.'.join(entry[1:])}]
    assert not wrong, f'move these to Tests/EndToEnd/support: {wrong}'


@tiers.quick
def test_those_that_are_imported_exist(world):
    """No tier runs the benchmarks or the recorder of fixtures, so nothing else would notice a removed helper."""
    missing = [entry for entry in imports() if not hasattr(importlib.import_module(entry[1]), entry[2])]
    assert not missing, missing
