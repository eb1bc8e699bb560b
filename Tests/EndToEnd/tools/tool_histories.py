"""With each real tool, images equal clean builds and cost no more work than with BuildKit (Testing.md#real-tools)."""
import os
import re

from support.changed_files_world import listed, mirrors
from support.image_contents import differences
from support.seed_ranges import seeds
from tiers import slow
from world import World

from tools.builders import SETTINGS, Builder, base_images
from tools.catalog import RECIPES
from tools.limits import allowance, limits, recorded
from tools.play import Play, wrong_outputs

SEED = seeds(1)[0]
CANDIDATES = [recipe for recipe in RECIPES.values() if recipe.is_in_ci]
IN_CI = [CANDIDATES[(SEED + offset) % len(CANDIDATES)] for offset in range(2)]


def chosen_settings(index):
    """The seed gives each tool one. $WEFT_TOOL_SETTINGS chooses all that have its words, such as `buildx,mesh`, or `all`."""
    if not (text := os.environ.get('WEFT_TOOL_SETTINGS')):
        return [SETTINGS[(SEED // len(CANDIDATES) + index) % len(SETTINGS)]]
    settings = [setting for setting in SETTINGS if set(text.split(',')) <= {'all', *setting}]
    assert settings, f'WEFT_TOOL_SETTINGS={text} matches none of {SETTINGS}'
    return settings


def comparable(recipe, images):
    return {target: files | {path: files[path]._replace(data=None) for path in files if re.search(recipe.varying, path)}
            for target, files in images.items()}


def image_faults(builder, images, clean_images):
    """`clean_images` keeps the clean build of each commit."""
    faults = wrong_outputs(images)
    for commit, built in images.items():
        if commit not in clean_images:
            job = builder.start_clean(commit)
            job.finish()
            clean_images[commit] = job.images()
        faults += differences(comparable(builder.recipe, built), comparable(builder.recipe, clean_images[commit]))
    return faults


def work_faults(recipe, setting, event, work):
    faults, trees = [], recorded()[recipe.name]
    for measure, limit in limits(trees, recipe.compared_tree(setting, event), event).items():
        names, cold = work[measure], trees['fresh']['cold'][measure]
        limit += allowance(trees, setting, event, measure)
        if len(names) > limit:
            faults.append(f'{len(names)} {measure}, with a limit of {limit}: {names}')
        # A cold build can save nothing, so a lower count means that work goes unreported.
        if event == 'cold' and len(names) < cold:
            faults.append(f'only {len(names)} {measure} were counted: {names}')
    return faults


def check_history(world, recipe, bases, setting, clean_images):
    builder, faults, counts = Builder(world, recipe, bases, setting), [], []
    for event, outcome in Play(builder).events():
        found = image_faults(builder, outcome.images, clean_images) + work_faults(recipe, setting, event, outcome.work)
        faults += [f'{event}: {fault}' for fault in found]
        counts.append(f'{event} {"/".join(str(len(names)) for names in outcome.work.values())}')
    print(f'{recipe.name} ({",".join(setting)}), steps/downloads/compiles: {", ".join(counts)}', flush=True)
    if not any(listed(store) or mirrors(store) for store in builder.stores):
        faults.append('the sources were in no listed layer and in no mirror')
    return faults


def check_mounts_save_work(tool):
    """If the tool kept its cache outside of the mounts, any builder would be within the limits."""
    events = recorded()[tool]['kept']
    warm, cold = (events[event]['downloads'] + events[event]['compiles'] for event in ('lock file', 'cold'))
    assert warm < cold, f'with BuildKit, the mounts of {tool} save nothing'


def tool_test(index, recipe):
    def test(parent):
        check_mounts_save_work(recipe.name)
        bases, clean_images, faults = base_images(recipe), {}, []
        for setting in chosen_settings(index):
            world = World(parent.program, parent.random.random())
            try:
                found = check_history(world, recipe, bases, setting, clean_images)
            finally:
                crashes = world.crashes()
                world.close()
                assert not crashes, '\n'.join(crashes)
            faults += [f'WEFT_TOOL_SETTINGS={",".join(setting)}', *found] if found else []
        assert not faults, '\n'.join(faults)

    if recipe in IN_CI:
        return test
    test.is_in_shares = False
    return slow(test)


for index, recipe in enumerate(RECIPES.values()):
    globals()[f'test_{recipe.name}'] = tool_test(index, recipe)
