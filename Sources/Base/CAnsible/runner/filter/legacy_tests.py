"""Tests that Ansible 2.7 also accepts as filters, as in `result | changed`."""
# mypy: disable-error-code="import-not-found, import-untyped"
from typing import Any

from ansible.plugins.test import core, files, mathstuff

NAMES = ('failed', 'failure', 'succeeded', 'success', 'successful', 'changed', 'change', 'skipped', 'skip', 'match', 'search',
         'version_compare', 'is_dir', 'is_file', 'is_link', 'exists', 'reachable', 'unreachable', 'finished', 'started',
         'regex', 'version', 'any', 'all', 'directory', 'file', 'link', 'link_exists', 'is_abs', 'is_same_file', 'same_file',
         'is_mount', 'mount', 'issubset', 'subset', 'issuperset', 'superset', 'isnan', 'nan')


class FilterModule:
    def filters(self) -> dict[str, Any]:
        tests = core.TestModule().tests() | files.TestModule().tests() | mathstuff.TestModule().tests()
        return {name: tests[name] for name in NAMES}
