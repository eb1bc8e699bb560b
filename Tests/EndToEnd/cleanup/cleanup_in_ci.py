"""Commands that delete, on a CI runner: flags from the environment, and a checkout that is reused."""
import os
import subprocess
from types import SimpleNamespace

from cleanups import age
from support.repo_cleanup_world import FILES, Shop, built_tag, config, items
from support.vendor_apis import old_stage, project_without_history
from tiers import slow


def test_dry_run_variable_of_host_cleanup(world):
    project = world.project({**FILES, 'werf.yaml': config()})
    world.build(project)

    def clean(*flags):
        age(world.store)
        subprocess.run([world.program, 'host', 'cleanup', *flags], check=True, capture_output=True, timeout=60,
                       env=world.environment(WERF_BACKEND_STORAGE_PATH=world.store, WERF_DRY_RUN='1'))

    clean('--budget=0B', '--images')
    world.weft(project, 'build', '--check-built-images')
    clean('--dry-run=false', '--budget=0B', '--images')
    world.fails(project, 'build', '--check-built-images')


def test_dry_run_variable_of_cleanup_and_purge(world):
    registry, project = world.registry(), project_without_history(world)
    stage = old_stage(registry, 'shop', 'a')
    for command in ('cleanup', 'purge'):
        run = world.weft(project, command, f'--repo={registry.host}/shop', env={'WERF_WITHOUT_KUBE': '1', 'WERF_DRY_RUN': '1'})
        assert 'Would delete' in run.output and registry.tags('shop') == [stage], run


@slow
def test_shallow_commit_that_origin_has_dropped(world):
    shop = Shop(world)
    kept = {built_tag(shop.build()), shop.release()}
    shop.release(branch='topic')
    runner = SimpleNamespace(folder=world.path('runner'))
    shop.git('clone', '-q', '--depth=1', '--no-single-branch', f'file://{shop.origin}', runner.folder)
    shop.git('push', '-q', 'origin', ':topic')
    shop.git('-C', shop.origin, 'gc', '-q', '--prune=now')
    shop.git('-C', runner.folder, 'fetch', '-q', '--prune', '--depth=1')
    # An origin that is shallow itself cannot complete the history.
    shop.git('clone', '-q', '--bare', '--depth=1', f'file://{shop.origin}', world.path('cut.git'))
    shop.git('-C', runner.folder, 'remote', 'set-url', 'origin', f'file://{world.path("cut.git")}')
    shop.refuses(project=runner, says='shallow clone')
    shop.git('-C', runner.folder, 'remote', 'set-url', 'origin', f'file://{shop.origin}')
    shop.cleanup(project=runner)
    assert shop.stages() == kept
    for setting in ('allowUnshallow', 'allowFetchOriginBranchesAndTags'):
        with open(os.path.join(runner.folder, 'werf.yaml'), 'w') as file:
            file.write(config(gitWorktree={setting: False}))
        assert set(items(shop.cleanup('--loose-giterminism', '--dry-run', project=runner), 'kept')) == kept
    assert shop.git('-C', runner.folder, 'rev-parse', '--is-shallow-repository').strip() == 'true'
