"""Cleanup in registries that delete through an API of their own, against servers of the test's own."""
import json
import os

from images import MANIFEST_TYPE
from vendor_apis import ECR, DockerHub, GitHub, Google, Undeleting, old_stage, project_without_history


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


def test_docker_hub(world):
    shop = Shop(world, 'dockerhub', DockerHub)
    login = [f'--repo-docker-hub-username={DockerHub.USER}', f'--repo-docker-hub-password={DockerHub.PASSWORD}']
    shop.refuses(says=['dockerhub', '--repo-docker-hub-username'])
    shop.refuses(login[0], '--repo-docker-hub-password=wrong', says=['cannot log in', '401'])
    assert 'Would delete' in world.weft(shop.project, *shop.cleanup, '--dry-run').output
    shop.cleans(*login)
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
    keys = {'AWS_ACCESS_KEY_ID': ECR.KEY, 'AWS_SECRET_ACCESS_KEY': ECR.SECRET, 'AWS_SESSION_TOKEN': ECR.SESSION}
    world.fails(shop.project, *shop.cleanup, env=keys, says=['ImageReferencedByManifestList', '1 of 2'])
    assert shop.registry.tags('acme/shop') == sorted([shop.kept, shop.unused[0]])
    shop.api.referenced = set()
    with open(world.path('bin/aws.json'), 'w') as file:
        json.dump({'Version': 1, 'AccessKeyId': ECR.KEY, 'SecretAccessKey': ECR.SECRET, 'SessionToken': ECR.SESSION}, file)
    shop.cleans()
    assert not shop.front.has_seen(ECR.SESSION) and not shop.api.has_seen(ECR.SECRET)


def test_google(world):
    Shop(world, 'gcr', front=Google).cleans()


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
