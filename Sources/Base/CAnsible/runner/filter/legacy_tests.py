"""Tests that Ansible 2.7 also accepts as filters, as in `result | changed`."""
# mypy: disable-error-code="import-not-found, import-untyped"
from typing import Any

from ansible.plugins.test import core, files

NAMES = ('failed', 'failure', 'succeeded', 'success', 'successful', 'changed', 'change', 'skipped', 'skip', 'match', 'search',
         'version_compare', 'is_dir', 'is_file', 'is_link', 'exists')


class FilterModule:
    def filters(self) -> dict[str, Any]:
        tests = core.TestModule().tests() | files.TestModule().tests()
        return {name: tests[name] for name in NAMES}
