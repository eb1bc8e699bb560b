"""What a release may have built wrongly is built again once, and nothing else (Digests.md#revised-instructions)."""
import json

from support.input_record_world import RECORD, Shop, assert_reused, assert_variant
from support.multiarch import program
from world import image, werf

# Instructions: the beginnings of what 30c0890b gives them, in the order of `keys`.
KEPT = {
    'COPY --chown=5:6 --chmod=600 a/f /x/': '6c2ab112 18691f63 b9ba5a07 df457b35',
    'ARG G=6\nCOPY --chown=5:$G a /': '323d9813 68d99d62 04d10072 b8715603',
    'COPY --parents a /': 'b16b587d ef487a87 77367a9d 0294983b',
    'COPY --link --parents a/f /': '94eae267 1082384e 45559039 6e5386ec',
    'COPY --exclude=f a /x': 'a6de9b00 4b24b1fd c8a99f12 5845b850',
    'ADD a/f /': 'ca18e4b9 4bf078df cf78e8bb fd9953c3',
    'ADD --chown=5 . /': 'f2df2b1a 293fab0a 747be694 1517aac0',
    'USER 5:6\nWORKDIR /w': '794c8bdf 7a7ac9cb 99b0cf54 8f4cf2c5',
    'COPY --chmod=755 true /\nRUN ["/true"]': '3a5e6ad1 c5bd6017 91584fbf e9f19c4e',
}
REVISED = {
    'COPY --parents a/f /': '2cee7189 03391433 72b6ee9e 960d3cd5',
    'COPY --exclude=a --exclude=!a/f . /': 'b09e1824 74639ebe dd59c6c8 13c051dc',
    'COPY --chown=5:$UNSET a /': '852f5313 913816b9 03d94db9 dab66fa3',
    'ADD --chown=5 a/f /': '0cd1cce3 ab376da3 bdbab3f7 11886ca2',
    'USER 5:\nWORKDIR /w': '1fc212d1 a839010c 7df1f880 3230b1f4',
    'COPY --chmod=755 true /\nRUN ["/true"]': '3a5e6ad1 c5bd6017 91584fbf e9f19c4e',
}


def keys(world, cases, **arguments):
    """For each case: werf's digest, the key of its last step, and its input hashes as an unstaged and a staged image."""
    registry = world.registry()
    images = [image(f'{kind}{n}', f'Dockerfile{n}', staged=kind == 's', args=arguments)
              for n in range(len(cases)) for kind in 'us']
    project = world.project({
        'werf.yaml': werf(*images), 'a/f': '', 'true': program('linux/amd64'), '.dockerignore': 'Dockerfile*\nwerf.yaml\n',
        **{f'Dockerfile{n}': f'FROM scratch\n{lines}\n' for n, lines in enumerate(cases)}})
    flags = [f'--repo={registry.host}/shop', '--platform=linux/amd64']
    plans = {plan['image']: plan for plan in json.loads(world.weft(project, 'explain', 'digests', '--json', *flags).output)}
    rows = world.build(project, *flags).report['Images']

    def inputs(name):
        return registry.config('shop', rows[name]['DockerTag'])['config']['Labels'][RECORD].split('inputs=sha256:')[1]

    return {lines: ' '.join(key[:8] for key in (
        plans[f'u{n}']['digest'], plans[f'u{n}']['stages'][-1]['digest'], inputs(f'u{n}'), inputs(f's{n}')))
        for n, lines in enumerate(cases)}


def test_other_instructions_keep_their_keys(world):
    found = keys(world, KEPT, SOURCE_DATE_EPOCH='1')
    assert found == KEPT, found


def test_revised_instructions_keep_only_the_digest_of_werf(world):
    for lines, found in keys(world, REVISED, BUILDKIT_SANDBOX_HOSTNAME='h').items():
        same = [new == old for new, old in zip(found.split(), REVISED[lines].split(), strict=True)]
        assert same == [True, False, False, False], (lines, same)


def test_a_run_with_a_cache_mount_keeps_only_the_digest_of_werf(world):
    """The beginnings are those that 1ecaf56f gives, which hashes such a step as 0.4.0 does."""
    [found] = keys(world, ['COPY --chmod=755 true /\nRUN --mount=type=cache,target=/c ["/true"]']).values()
    same = [new == old for new, old in zip(found.split(), '1c0c1ef2 3f75f679 74b88ab3 dfeae6bd'.split(), strict=True)]
    assert same == [True, False, False, False], found


def check_stage_without_a_record(world, staged):
    shop = Shop(world, 'COPY --parents a/f /', {'app/a/f': ''}, staged=staged)
    first = shop.build()
    shop.strip_records()
    second = shop.build()
    assert_variant(second, first)
    assert_reused(shop.build(), second)
    shop.registry.delete_manifest('shop', shop.registry.manifest('shop', first['DockerTag'])[1])
    shop.strip_records(**{'werf-version': 'v2.0.0'})
    assert_reused(shop.build(), second)


def test_a_stage_without_a_record_is_built_again_unless_werf_built_it(world):
    check_stage_without_a_record(world, staged=False)


def test_a_staged_stage_without_a_record_is_built_again_unless_werf_built_it(world):
    check_stage_without_a_record(world, staged=True)


def test_an_owner_from_the_base_does_not_rebuild_every_time(world):
    """The hash that knows no base sees an empty group."""
    shop = Shop(world, 'COPY --chown=5:$GROUP f /', {'app/f': ''}, base_config={'Env': ['GROUP=6']})
    first = shop.build()
    assert_reused(shop.build(), first)
