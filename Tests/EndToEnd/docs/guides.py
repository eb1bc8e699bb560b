"""The README and the guides: their commands work as written, and print what the pages show."""
import re

from support.guide_runner import ROOT, commands_of, is_printed, run_guide
from tiers import quick


@quick
def test_output_is_compared_by_whole_lines(world):
    output = 'built app  (0.12 seconds)\n2 steps\nsha256:0123456789ab\ndone\n'
    for shown in ('built app (3.5 seconds)\n2 steps\n', 'built …\n…\ndone\n', 'sha256:fedcba9…\n'):
        assert is_printed(shown, output), shown
    for shown in ('3 steps\n', 'built app\n', 'steps\n', '2 steps\ndone\n', 'done\n…\n2 steps\n'):
        assert not is_printed(shown, output), shown


@quick
def test_a_wrong_page_fails(world):
    registry = world.registry()

    def passes(page):
        try:
            return bool(run_guide(world, page, registry=registry))
        except AssertionError:
            return False
    assert passes('<!-- fails -->\n```sh\necho a; false\n```\n```text\na\n```\n<!-- not run: why -->\n```sh\nfalse\n```\n')
    for page in ('```sh\nfalse\ntrue\n```\n', '```sh\nfalse && true\n```\n', '<!-- fails -->\n```sh\ntrue\n```\n',
                 '```sh\necho a\n```\n```sh\necho b\n```\n```text\na\n```\n'):
        assert not passes(page), page


@quick
def test_readme(world):
    def without_times(text):
        return re.sub(r'[\d.]+ seconds', 'seconds', text)
    readme = (ROOT / 'README.md').read_text()
    [output] = run_guide(world, readme)
    [shown] = [text for block in commands_of(readme) for text in block.shown]
    # The README's output must also match in its spaces, which run_guide ignores.
    assert without_times(shown) in without_times(output) and output.splitlines()[-1] == 'Hello', output
