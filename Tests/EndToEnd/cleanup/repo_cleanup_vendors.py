"""Cleanup in registries that delete through an API of their own, against servers of the test's own."""
import json
import os
import shutil
import time

from images import MANIFEST_TYPE
from support.artifacts import push_artifact, push_fallback, sign
from support.repo_cleanup_world import check_whole
from support.vendor_apis import (
    ECR,
    DockerHub,
    GitHub,
    GitLab,
    Google,
    Quay,
    Server,
    Undeleting,
    exists,
    old_stage,
    project_without_history,
    push_index,
    refusal,
    reply,
    untag,
)

HUB_LOGIN = [f'--repo-docker-hub-username={DockerHub.USER}', f'--repo-docker-hub-password={DockerHub.PASSWORD}']
AWS_KEYS = {'AWS_ACCESS_KEY_ID': ECR.KEY, 'AWS_SECRET_ACCESS_KEY': ECR.SECRET, 'AWS_SESSION_TOKEN': ECR.SESSION}


class Shop:
    """A repo with three stages, of which the keep list names one."""

    def __init__(self, world, vendor, api=None, front=Undeleting, repository='acme/shop'):
        self.world, self.repository, self.registry = world, repository, world.registry()
        self.project, self.front = project_without_history(world), front(world, self.registry)
        self.api = api and api(world, self.registry)
        self.kept, *self.unused = (old_stage(self.registry, repository, name) for name in 'abc')
        with open(world.path('keep'), 'w') as file:
            file.write(self.kept + '\n')
        self.repo = [f'--repo={self.front.host}/{repository}', f'--repo-container-registry={vendor}']
        if api:
            self.repo.append(f'--repo-api-url={self.api.url}')
        self.cleanup = ['cleanup', '--without-kube', f'--keep-list={world.path("keep")}', *self.repo]

    def refuses(self, *flags, says, **options):
        """It fails, and leaves the repo as it was."""
        before = self.registry.digests(self.repository)
        self.world.fails(self.project, *self.cleanup, *flags, says=says, **options)
        assert self.registry.digests(self.repository) == before

    def cleans(self, *flags, **options):
        run = self.world.weft(self.project, *self.cleanup, *flags, **options)
        assert self.registry.tags(self.repository) == sorted([self.kept, 'cleanup']), run
        assert self.registry.config(self.repository, self.kept)['config']['Labels']['name'] == 'a'
        return run

    def rejects_the_first(self, *flags, says):
        """The run goes on after the stage that it tries first, and blames neither the credentials nor the settings."""
        run = self.world.run(self.project, *self.cleanup, '--no-parallel', *flags)
        assert self.left() == [min(self.unused)] and says in run.errors, run
        assert not any(advice in run.all for advice in ('docker login', 'Enable deletion', 'Give an account')), run

    def left(self):
        return [tag for tag in self.registry.tags(self.repository) if tag in self.unused]


def answering(wanted, *answers, then=None):
    """An `intercept` for the next requests of one method, and for all after them. None lets a request pass."""
    rest = iter(answers)
    return lambda method, path: next(rest, then) if method == wanted else None


def test_docker_hub(world):
    shop = Shop(world, 'dockerhub', DockerHub)
    shop.refuses(says=['dockerhub', '--repo-docker-hub-username'])
    shop.refuses(HUB_LOGIN[0], '--repo-docker-hub-password=wrong', says=['cannot log in', '401'])
    assert 'Would delete' in world.weft(shop.project, *shop.cleanup, '--dry-run').output
    shop.cleans(*HUB_LOGIN)
    assert len(shop.api.sessions) > 1, 'the session did not expire'
    world.weft(shop.project, 'managed-images', 'add', 'app', *shop.repo)
    world.weft(shop.project, 'managed-images', 'rm', 'app', *shop.repo, env={'WERF_REPO_DOCKER_HUB_TOKEN': shop.api.sessions[-1]})
    assert 'managed-image-app' not in shop.registry.tags('acme/shop')
    assert not shop.front.has_seen(DockerHub.PASSWORD) and not shop.front.has_seen('hub-session')


def test_docker_hub_keeps_a_tag_that_moves(world):
    """It deletes by tag, and a tag may get another manifest after the last listing."""
    shop = Shop(world, 'dockerhub', DockerHub)
    kept = shop.registry.request('GET', f'/v2/acme/shop/manifests/{shop.kept}', Accept=MANIFEST_TYPE)[2]
    serve = shop.api.serve

    def move_the_other_tag(method, path, *rest):
        answer = serve(method, path, *rest)
        if answer[0] == 204 and len(moved) == 0 and any(tag in path for tag in shop.unused):
            moved.extend(tag for tag in shop.unused if tag not in path)
            shop.registry.push_manifest('acme/shop', moved[0], kept, MANIFEST_TYPE)
        return answer

    moved, shop.api.serve = [], move_the_other_tag
    world.weft(shop.project, *shop.cleanup, '--no-parallel', f'--repo-docker-hub-username={DockerHub.USER}',
               f'--repo-docker-hub-password={DockerHub.PASSWORD}')
    assert len(moved) == 1 and shop.registry.tags('acme/shop') == sorted([shop.kept, *moved, 'cleanup'])


def test_github(world):
    """The primary repo is an organization's and has a slash in its name; the final repo is a user's."""
    shop = Shop(world, 'github', GitHub, repository='acme/team/shop')
    for name in 'ab':
        old_stage(shop.registry, 'porter/final', name)
    shop.refuses(says=['github', '--repo-github-token'])
    shop.refuses('--repo-github-token=wrong', says=['Bad credentials', 'delete:packages'])
    final = f'--final-repo={shop.front.host}/porter/final'
    shop.cleans(final, env={'WERF_REPO_GITHUB_TOKEN': GitHub.TOKEN})
    assert shop.registry.tags('porter/final') == [shop.kept]
    assert not shop.front.has_seen(GitHub.TOKEN)
    world.fails(shop.project, 'purge', *shop.repo, final, f'--repo-github-token={GitHub.TOKEN}', says='last tagged version')


def test_github_hides_a_denial_in_a_404(world):
    shop = Shop(world, 'github', GitHub)
    run = world.fails(shop.project, *shop.cleanup, f'--repo-github-token={GitHub.READ_ONLY_TOKEN}',
                      says=['404', 'delete:packages'])
    assert 'Deleted' not in run.output and set(shop.unused) < set(shop.registry.tags('acme/shop')), run


def test_ecr(world):
    """Credentials come from the environment, or else from `aws`, which is the test's own here."""
    shop = Shop(world, 'ecr', ECR)
    os.makedirs(world.path('bin'))
    with open(world.path('bin/aws'), 'w') as file:
        file.write('#!/bin/sh\n[ "$*" = "configure export-credentials --format process" ] && exec cat "$0.json"\n')
    os.chmod(world.path('bin/aws'), 0o755)
    world.variables.update(PATH=world.path('bin') + ':' + os.environ['PATH'], AWS_REGION=ECR.REGION)
    shop.refuses(says=['ecr', 'AWS_ACCESS_KEY_ID'])
    shop.api.referenced = {shop.registry.manifest('acme/shop', shop.unused[0])[1]}
    world.fails(shop.project, *shop.cleanup, env=AWS_KEYS, says=['ImageReferencedByManifestList', '1 of 2'])
    assert shop.registry.tags('acme/shop') == sorted([shop.kept, shop.unused[0]])
    shop.api.referenced = set()
    with open(world.path('bin/aws.json'), 'w') as file:
        json.dump({'Version': 1, 'AccessKeyId': ECR.KEY, 'SecretAccessKey': ECR.SECRET, 'SessionToken': ECR.SESSION}, file)
    shop.cleans()
    assert not shop.front.has_seen(ECR.SESSION) and not shop.api.has_seen(ECR.SECRET)


def test_google(world):
    shop = Shop(world, 'gcr', front=Google)
    immutable = refusal(400, 'MANIFEST_INVALID', 'The repository has enabled tag immutability')
    shop.front.intercept = answering('DELETE', immutable)
    shop.rejects_the_first(says='immutability')
    push_index(shop.registry, 'acme/shop', shop.left())
    shop.cleans()


def test_quay_that_is_not_named(world):
    Shop(world, 'auto', front=Quay).cleans()


def test_gitlab_untags_what_an_index_lists(world):
    shop = Shop(world, 'auto', front=GitLab)
    index = push_index(shop.registry, 'acme/shop', shop.unused)
    for shop.front.tag_route in ('manifests', 'tags/reference'):
        old_stage(shop.registry, 'acme/shop', 'b')
        shop.cleans()
    platforms = shop.registry.manifest('acme/shop', index)[0]['manifests']
    assert [exists(shop.registry, 'acme/shop', platform['digest']) for platform in platforms] == [True, True]


def test_gitlab_untags_a_signed_image_that_it_fails_to_delete(world):
    shop = Shop(world, 'gitlab', front=GitLab)
    _, digest = shop.registry.manifest('acme/shop', shop.unused[0])
    sign(shop.registry, 'acme/shop', digest)
    shop.front.intercept = lambda method, path: refusal(500, 'UNKNOWN') if method == 'DELETE' and digest in path else None
    shop.cleans()


def test_vendors_delete_referrers(world):
    world.variables.update(AWS_KEYS, AWS_REGION=ECR.REGION, WERF_REPO_GITHUB_TOKEN=GitHub.TOKEN)
    for vendor, api in [('ecr', ECR), ('github', GitHub), ('dockerhub', DockerHub)]:
        shop = Shop(world, vendor, api)
        _, digest = shop.registry.manifest('acme/shop', shop.unused[0])
        sbom = push_artifact(shop.registry, 'acme/shop', 'SBOM', subject=digest)
        push_fallback(shop.registry, 'acme/shop', digest, [sbom])
        sign(shop.registry, 'acme/shop', digest)
        shop.cleans(*HUB_LOGIN)
        assert exists(shop.registry, 'acme/shop', sbom) == (vendor == 'dockerhub'), vendor
        shutil.rmtree(shop.project.folder)


def test_gitlab_with_a_protected_tag(world):
    shop = Shop(world, 'auto', front=GitLab)
    shop.front.protected = [min(shop.unused)]
    shop.rejects_the_first(says='PROTECTED_TAG')


def test_ecr_deletes_only_indexes_without_a_tag(world):
    shop = Shop(world, 'ecr', ECR)
    world.variables.update(AWS_KEYS, AWS_REGION=ECR.REGION)
    registry = shop.registry
    index = push_index(registry, 'acme/shop', [shop.kept, *shop.unused])
    shop.api.allowed.remove('DescribeImages')
    run = world.run(shop.project, *shop.cleanup)
    assert 'ecr:DescribeImages' in run.errors and exists(registry, 'acme/shop', index), run
    shop.api.allowed.add('DescribeImages')

    def tag_after_the_inventory(method, path):
        if 'late' not in registry.tags('acme/shop'):
            push_index(registry, 'acme/shop', [shop.kept, *shop.unused], 'late')

    shop.api.intercept = tag_after_the_inventory
    run = world.run(shop.project, *shop.cleanup)
    assert 'has the tag "late"' in run.errors and len(shop.left()) == 2, run
    check_whole(registry, 'acme/shop')
    untag(registry, 'acme/shop', 'late')
    outer = push_index(registry, 'acme/shop', [index, shop.unused[0]])
    shop.api.intercept = answering('POST', reply(400, {'__type': 'ThrottlingException'}))
    assert 'retrying in' in shop.cleans().errors
    assert not exists(registry, 'acme/shop', index) and not exists(registry, 'acme/shop', outer)


def test_a_protected_manifest_stops_nothing(world):
    shop = Shop(world, 'auto', front=Server)
    for status, code in [(412, 'PRECONDITION'), (409, 'TAG_IMMUTABLE'), (405, 'REGISTRY_DISALLOWED_OPERATION'), (405, 'DENIED')]:
        for name in 'bc':
            old_stage(shop.registry, 'acme/shop', name)
        shop.front.intercept = answering('DELETE', refusal(status, code))
        shop.rejects_the_first(says=f'{min(shop.unused)}: {code} (HTTP {status})')


def test_docker_hub_with_an_immutable_tag(world):
    shop = Shop(world, 'dockerhub', DockerHub)
    shop.api.intercept = answering('DELETE', reply(403, {'message': 'the tag is immutable'}))
    shop.rejects_the_first(*HUB_LOGIN, says='immutable')


def test_github_rate_limits(world):
    def primary(reset):
        """By a clock that is years behind."""
        return reply(403, {'message': 'API rate limit exceeded'}, Date='Mon, 01 Jan 2024 00:00:00 GMT', X_RateLimit_Limit='1000',
                     X_RateLimit_Remaining='0', X_RateLimit_Reset=str(1704067200 + reset))

    shop = Shop(world, 'github', GitHub)
    shop.api.is_throttling, world.variables['WERF_REPO_GITHUB_TOKEN'] = False, GitHub.TOKEN
    shop.api.intercept = answering('GET', reply(403, {'message': 'You have exceeded a secondary rate limit.'}))
    shop.refuses(env={'WERF_RATE_LIMIT_TIMEOUT': '59s'}, says=['secondary rate limit of', 'at most 59 s'])
    shop.api.intercept = answering('GET', primary(13 * 3600))
    shop.refuses('--rate-limit-timeout=1d', says='must stop deleting')
    shop.api.intercept = answering('DELETE', None, then=primary(3000))
    run = world.fails(shop.project, *shop.cleanup, says=['primary rate limit (1000 requests)', 'resets at', 'at most 900 s'])
    assert len(shop.left()) == 1 and 'scopes' not in run.all, run
    shop.api.intercept = answering('DELETE', primary(1))
    assert 'retrying in 1 s' in shop.cleans().errors


def test_rate_limit_of_a_registry(world):
    shop = Shop(world, 'auto', front=Server)
    shop.front.intercept = answering('DELETE', None, then=refusal(429, 'TOOMANYREQUESTS', Retry_After='3600'))
    world.fails(shop.project, *shop.cleanup, says=['rate limit of', 'resets at', '--rate-limit-timeout'])
    assert len(shop.left()) == 1
    shop.front.intercept = answering('DELETE', refusal(429, 'TOOMANYREQUESTS'))
    assert 'retrying in' in shop.cleans().errors


def check_tag_that_moves_during_a_wait(shop, server, *flags):
    kept = shop.registry.request('GET', f'/v2/acme/shop/manifests/{shop.kept}', Accept=MANIFEST_TYPE)[2]
    unmoved = shop.unused[:1]

    def move(method, path):
        if method == 'DELETE' and unmoved and unmoved[0] in path:
            shop.registry.push_manifest('acme/shop', unmoved.pop(), kept, MANIFEST_TYPE)
            return reply(429, Retry_After=str(int(time.time())))

    server.intercept = move
    shop.world.weft(shop.project, *shop.cleanup, *flags)
    assert shop.left() == shop.unused[:1]


def test_docker_hub_keeps_a_tag_that_moves_during_a_wait(world):
    shop = Shop(world, 'dockerhub', DockerHub)
    check_tag_that_moves_during_a_wait(shop, shop.api, *HUB_LOGIN)


def test_a_registry_keeps_a_tag_that_moves_during_a_wait(world):
    shop = Shop(world, 'gcr', front=Google)
    check_tag_that_moves_during_a_wait(shop, shop.front)


def test_vendors_with_the_distribution_api(world):
    registry, project = world.registry(), project_without_history(world)
    for vendor in ('acr', 'gitlab', 'harbor', 'quay', 'default', 'auto'):
        old_stage(registry, vendor, 'a')
        world.weft(project, 'purge', f'--repo={registry.host}/{vendor}', f'--repo-container-registry={vendor}')
        assert registry.tags(vendor) == [], vendor


def test_credentials_go_to_no_other_place(world):
    shop = Shop(world, 'github', GitHub)
    token, other = f'--repo-github-token={GitHub.TOKEN}', Undeleting(world, shop.registry)
    shop.refuses('--repo-container-registry=nexus', says=['"nexus" is not supported', 'dockerhub'])
    final = [f'--final-repo={other.host}/acme/shop', '--final-repo-container-registry=github']
    shop.refuses(token, *final, says=['is not a host of that service', '--final-repo-api-url'])
    shop.refuses(token, *final, f'--final-repo-api-url={other.url}', says='--final-repo-github-token')
    shop.api.serve = lambda method, path, *_: (307, {'Location': other.url + path}, b'')
    shop.refuses(token, says='307')
    assert other.requests == []
