"""The README and the manual: links resolve, generated and quoted text is current, and the commands work as written."""
import os
import re
import shutil
import subprocess
from pathlib import Path

from multiarch import FOREIGN, busybox_for
from services import Deadline
from tiers import quick
from world import BUSYBOX, RUN_SECONDS_MAX, busybox, need

ROOT = Path(__file__).resolve().parents[2]
MANUAL = ROOT / 'Sources/weft/Documentation.docc'
GENERATED = '<!-- Generated from here on. -->\n'
FENCE = re.compile(r'^ *```(\w*)\n(.*?)^ *```$', re.M | re.S)


def pages():
    others = ('README.md', 'cluster-config/README.md', 'benchmarks/RESULTS.md')
    return sorted(MANUAL.glob('*.md')) + [ROOT / name for name in others]


def prose(page):
    return FENCE.sub('', page.read_text())


def links(page):
    return [target for target in re.findall(r'\]\(([^)]+)\)', prose(page)) if '://' not in target]


def resolves(directory, target):
    """Whether `FILE` or `FILE#anchor` exists, with anchors derived from headings as GitHub does."""
    name, _, anchor = target.partition('#')
    file = directory / name
    if not anchor or not file.exists():
        return file.exists()
    headings = re.findall(r'^#+ (.*)', prose(file), re.M)
    return anchor in [re.sub(r'[^\w -]', '', heading.lower()).replace(' ', '-') for heading in headings]


def swift_text(directory):
    """All Swift below `directory`, without comment lines and with concatenated string literals joined."""
    text = '\n'.join(file.read_text() for file in sorted(directory.rglob('*.swift')))
    return re.sub(r'"\s*\+\s*"', '', re.sub(r'^ *//.*', '', text, flags=re.M))


def broken_links(files):
    found = [(page, target) for page in files for target in links(page)]
    assert len(found) > 100, 'the links were not found'
    return [f'{page.name}: {target}' for page, target in found
            if not resolves(page.parent, page.name + target if target.startswith('#') else target)]


@quick
def test_links_resolve(world):
    broken = broken_links(pages())
    assert not broken, broken


@quick
def test_readme_leads_to_an_index_of_every_page(world):
    index = MANUAL / 'weft.md'
    assert str(index.relative_to(ROOT)) in links(ROOT / 'README.md')
    listed = {Path(target.partition('#')[0]).name for target in links(index)}
    missing = {page.name for page in MANUAL.glob('*.md')} - listed - {index.name}
    assert not missing, f'{index.name} lacks {sorted(missing)}'


@quick
def test_werf_page_links_every_section_of_differences(world):
    sections = {f'{page.name}#differences-from-werf' for page in MANUAL.glob('*.md')
                if '# Differences from werf\n' in prose(page)}
    assert sections, 'the sections were not found'
    missing = sections - set(links(MANUAL / 'Werf.md'))
    assert not missing, f'Werf.md lacks {sorted(missing)}'


@quick
def test_pages_cited_in_comments_exist(world):
    """A citation is a page of the manual in parentheses. Other projects' pages are cited with the project's name first."""
    cited = [(file, citation) for folder in ('Sources', 'Tests', 'benchmarks') for suffix in ('swift', 'py')
             for file in (ROOT / folder).rglob(f'*.{suffix}')
             for group in re.findall(r'\((\w+\.md\b[^()]*|design \d[^()]*)\)', file.read_text())
             for citation in group.split(', ')]
    assert len(cited) > 50, 'the citations were not found'
    broken = [f'{file.relative_to(ROOT)}: {citation}' for file, citation in cited if not resolves(MANUAL, citation)]
    assert not broken, broken


@quick
def test_source_files_named_in_the_manual_exist(world):
    named = [(page, path) for page in MANUAL.glob('*.md') for path in re.findall(r'`(\w+/[\w/+*]+\.swift)`', prose(page))]
    assert named, 'the paths were not found'
    places = (ROOT, ROOT / 'Sources', *(ROOT / 'Sources').iterdir())
    missing = [f'{page.name}: {path}' for page, path in named if not any(any(place.glob(path)) for place in places)]
    assert not missing, missing


@quick
def test_troubleshooting_quotes_existing_messages(world):
    quoted = re.findall(r'^\| `([^`]+)` \|', prose(MANUAL / 'Troubleshooting.md'), re.M)
    assert quoted, 'the messages were not found'
    sources = swift_text(ROOT / 'Sources')
    stale = [text for text in quoted if not re.search('.*'.join(map(re.escape, text.split('…'))), sources)]
    assert not stale, f'Troubleshooting.md quotes messages that weft does not print: {stale}'


def metrics_table():
    """From the calls of MetricsPage. A running node omits the series that have had no event."""
    sources = swift_text(ROOT / 'Sources/Mesh/NodeDaemon')
    call = r'\b(gauge|counter|histogram)\(\s*"(weft_\w+)",\s*"([^"]*)"((?:[^()]|\((?:[^()]|\([^()]*\))*\))*)\)'
    rows = {}
    for kind, name, description, arguments in re.findall(call, sources):
        labels = ', '.join(f'`{label}`' for label in re.findall(r'"(\w+)":', arguments))
        rows[name] = f'| `{name}` | {kind} | {labels} | {description} |\n'
    unread = set(re.findall(r'"(weft_\w+)"', sources)) - set(rows)
    assert rows and not unread, f'these metrics are not declared with a literal name and description: {sorted(unread)}'
    return '\n| Metric | Type | Labels | Description |\n|---|---|---|---|\n' + ''.join(rows[name] for name in sorted(rows))


@quick
def test_metrics_reference_is_current(world):
    page = MANUAL / 'Metrics.md'
    expected = page.read_text().partition(GENERATED)[0] + GENERATED + metrics_table()
    if os.environ.get('WEFT_WRITE_EXAMPLES'):
        page.write_text(expected)
    assert page.read_text() == expected, 'Metrics.md is out of date: run this test with WEFT_WRITE_EXAMPLES=1'


def run_sections(world, page, headings, directory):
    """Runs the shell blocks of these sections as one script, with the test's own registry and store. Returns its output."""
    need('git')
    busybox()
    text = page.read_text()
    script = ''
    for heading in headings:
        section = text.split(f'\n## {heading}\n')[1].split('\n## ')[0]
        script += ''.join(body for language, body in FENCE.findall(section) if language == 'sh')
    tools = Path(world.path('bin'))
    tools.mkdir()
    os.makedirs(world.path('user'), exist_ok=True)
    (tools / 'weft').symlink_to(world.program)
    identity = {f'GIT_{role}_{field}': value for role in ('AUTHOR', 'COMMITTER')
                for field, value in (('NAME', 'test'), ('EMAIL', 'test@localhost'))}
    environment = world.environment(PATH=f'{tools}:{os.environ["PATH"]}', WERF_BACKEND_STORAGE_PATH=world.path('store'),
                                    **identity)
    script = script.replace('localhost:5000', f'127.0.0.1:{world.registry().port}')
    try:
        done = subprocess.run(['bash', '-exc', script], cwd=directory, env=environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=RUN_SECONDS_MAX * len(headings))
    except subprocess.TimeoutExpired as error:
        raise Deadline(f'the commands of {page.name} did not end') from error
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout.splitlines()


@quick
def test_getting_started_works_as_written(world):
    directory = Path(world.path('work'))
    directory.mkdir()
    lines = run_sections(world, MANUAL / 'GettingStarted.md', ['Build an image', 'Change it', 'Push it'], directory)
    assert 'Hello' in lines and 'Hello again' in lines, lines
    assert any(re.fullmatch(r'127\.0\.0\.1:\d+/hello:[0-9a-f]{56}-\d{13}', line) for line in lines), lines
    assert (directory / 'app-oci/index.json').exists() and (directory / 'app.tar').exists()


@quick
def test_readme_project_prints_what_is_shown(world):
    def without_times(text):
        return re.sub(r'[\d.]+ seconds', 'seconds', text)
    readme = ROOT / 'README.md'
    lines = run_sections(world, readme, ['A project'], world.folder)
    [shown] = [body for language, body in FENCE.findall(readme.read_text()) if language == 'text']
    assert without_times(shown) in without_times('\n'.join(lines)) and lines[-1] == 'Hello', lines


def test_commands_for_the_example_work_as_written(world):
    busybox()
    example = Path(world.path('weft-example'))
    shutil.copytree(ROOT / 'cluster-config/example', example)
    for arguments in (['init', '-q'], ['add', '-A'], ['commit', '-qm', 'Add the example']):
        subprocess.run(['git', '-c', 'user.name=test', '-c', 'user.email=test@localhost', *arguments], cwd=example,
                       env=world.environment(), check=True)
    shutil.copy(BUSYBOX, example / 'base/busybox')
    foreign = example / 'base/foreign' / FOREIGN.removeprefix('linux/')
    foreign.mkdir()
    (foreign / 'busybox').write_bytes(busybox_for(FOREIGN))
    run_sections(world, MANUAL / 'GettingStarted.md', ['Build many images'], example)
    assert (example.parent / 'backend/index.json').exists()
