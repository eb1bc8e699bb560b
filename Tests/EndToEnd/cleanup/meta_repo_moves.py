"""`weft meta-repo migrate` and `detach` against a real registry."""
from images import HandMade, tar
from support.credential_helpers import execute
from support.registry_proxy import error, start_proxy
from support.repo_cleanup_world import Shop, alias, built_tag, check_whole
from tiers import slow

MARKER = 'werf-meta-repo-marker-shop'


def service_tags(registry, repository):
    return {tag for tag in registry.tags(repository) if tag.startswith(('meta-', 'managed-image-', 'custom-tag-meta-'))}


def push_record(registry, repository, tag, created, /, **labels):
    record = HandMade([tar([])], {'Labels': {'werf': 'shop', **labels}})
    record.config['created'] = created
    record.push(registry, repository, tag)


def migrate(shop, *flags, **options):
    return execute(shop.world, shop.world.program, 'meta-repo', 'migrate', *flags, cwd=shop.project.folder, **options)


@slow
def test_migrate_and_detach(world):
    shop = Shop(world)
    registry, meta = shop.registry, f'{shop.registry.host}/meta'
    stage = built_tag(shop.build('--add-custom-tag=stable'))
    shop.cleanup()
    # Only the name of this tag is that of a service tag.
    alias(registry, stage, 'managed-image-alias')
    # These two share a manifest, as markers that werf wrote in one millisecond do.
    push_record(registry, 'shop', 'managed-image-old', '2024-01-01T00:00:00Z')
    alias(registry, 'managed-image-old', 'unrelated')
    for repository, tag, year in [('shop', 'a', 2025), ('meta', 'a', 2024), ('shop', 'b', 2024), ('meta', 'b', 2025)]:
        push_record(registry, repository, f'custom-tag-meta-{tag}', f'{year}-01-01T00:00:00Z', tag=tag, year=str(year))
    records = service_tags(registry, 'shop') - {'managed-image-alias'} | {'cleanup'}
    variables = {'WERF_META_REPO_MIGRATE_FROM': shop.repo, 'WERF_META_REPO_MIGRATE_TO': meta}

    migrate(shop, '--remove-source=false', **variables)
    assert set(registry.tags('meta')) == records and records | {MARKER} < set(registry.tags('shop'))
    assert [registry.config('meta', f'custom-tag-meta-{tag}')['config']['Labels']['year'] for tag in 'ab'] == ['2025'] * 2
    migrate(shop, '--timeout=1h30m', **variables)
    assert set(registry.tags('shop')) == shop.stages() | {'stable', 'managed-image-alias', 'unrelated', MARKER}
    check_whole(registry, 'meta')

    world.fails(shop.project, 'build', f'--repo={shop.repo}', says=f'--meta-repo={meta}')
    assert MARKER in migrate(shop, f'--to={meta}2', code=1, **variables).errors
    assert 'the same repo' in migrate(shop, f'--to={shop.repo}', code=1, **variables).errors
    shop.cleanup(f'--meta-repo={meta}')
    assert stage in shop.stages()

    assert meta in world.weft(shop.project, 'meta-repo', 'detach', f'--repo={shop.repo}').errors
    assert 'no meta repo marker' in world.weft(shop.project, 'meta-repo', 'detach', f'--repo={shop.repo}').output
    shop.build()
    alias(registry, stage, MARKER)
    world.fails(shop.project, 'meta-repo', 'detach', f'--repo={shop.repo}', says='holds an image')
    assert stage in shop.stages()


def test_an_interrupted_migration_loses_nothing(world):
    """Each run is cut off after one more change of a tag."""
    allowed = [1 << 30]

    def handle(request):
        if request.kind == 'manifests' and request.method in ('PUT', 'DELETE'):
            allowed[0] -= 1
            return error(403, 'DENIED', 'cut off') if allowed[0] < 0 else None

    proxy = start_proxy(world, handle)
    registry = proxy.registry
    shop = Shop(world, registry=registry, host=proxy.host)
    shop.build('--add-custom-tag=stable')
    records = service_tags(registry, 'shop')
    flags = [f'--from={shop.repo}', f'--to={proxy.host}/meta', '--parallel-tasks-limit=1']
    # Each record is copied and deleted, and the marker is written.
    for code in [1] * 2 * len(records) + [0]:
        allowed[0] = 1
        run = migrate(shop, *flags, code=code)
        assert service_tags(registry, 'meta' if MARKER in registry.tags('shop') else 'shop') == records, run
    assert records and not service_tags(registry, 'shop')
