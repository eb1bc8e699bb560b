"""A mesh whose jobs log in through a mock of GitLab, with the two rules of CI.md, and one server for all their builders."""
import collections
import functools
import json
from pathlib import Path

from mesh_world import CLIENT, Mesh

from support.buildx_mesh_world import NetworkServer
from support.buildx_world import Buildx
from support.docker_world import SERIALS, Builder
from support.oidc_world import GitLab, accept_logins
from support.released_world import attempt

CLASSES = [{'name': 'default', 'publish': ['**'], 'reuse': ['ci']}, {'name': 'ci', 'publish': ['{repository}/**']},
           {'name': 'review', 'reuse': ['ci']}]
RULES = [{'class': 'ci', 'claims': {'namespace_id': 72, 'ref_protected': True}},
         {'class': 'review', 'claims': {'namespace_id': 72, 'pipeline_source': 'merge_request_event'}}]
CLIENTS = {CLIENT: 'default', 'server': 'ci,review'}
SERVER = {'client': 'server', 'class': 'ci'}

# `ref` is `main`, or the branch of a merge request.
Tenant = collections.namedtuple('Tenant', 'project id ref', defaults=['main'])
SHOP, CART = Tenant('shop', 20), Tenant('cart', 21)
FIX, FEATURE = SHOP._replace(ref='fix'), SHOP._replace(ref='feature')


def claims(tenant):
    review = GitLab.MERGE_REQUEST | {'ref': tenant.ref, 'ref_path': f'refs/heads/{tenant.ref}'}
    return {'project_id': str(tenant.id), 'project_path': f'acme/{tenant.project}', **(review if tenant.ref != 'main' else {})}


def builder_flags(server):
    """For `weft mesh login`."""
    return ['--buildx', f'--buildx-address={server.create.split()[-1]}', f'--buildx-ca={server.certificate}']


class DirectJob(Builder):
    """`weft docker build` in a job with an empty store. Each command logs in anew."""

    def __init__(self, tenants, tenant):
        super().__init__(tenants.world, tenants.registry, ['--require-mesh', '--insecure-registry'],
                         tenants.world.path(f'job-{next(SERIALS)}'))
        self.variables = tenants.variables_of(tenant)

    def run(self, directory, *flags, env=None, **options):
        return super().run(directory, *flags, env=self.variables | (env or {}), **options)


class Tenants:
    def __init__(self, world, names='a', classes=CLASSES, rules=RULES, **settings):
        self.world, self.mesh = world, Mesh(world, names, start=False, classes=classes, clients=CLIENTS, **settings)
        self.mesh.ca('issue', 'client', 'server', '--force', '--server')
        self.gitlab, self.registry = GitLab(self.mesh), self.mesh.registry()
        self.variables = accept_logins(self.mesh, names[0], {'issuers': [self.gitlab.config(*rules)]})

    def start(self):
        self.mesh.start()
        return self

    def variables_of(self, tenant):
        return self.gitlab.job(self.variables, **claims(tenant))

    @functools.cached_property
    def server(self):
        return NetworkServer(self.world, self.mesh, **SERVER)

    def direct(self, tenant):
        return DirectJob(self, tenant)

    def client(self, name):
        """`weft docker build` with an empty store, as a client of the class `ci` that has no login."""
        if not Path(self.mesh.tls, 'clients', name).exists():
            self.mesh.ca('issue', 'client', f'{name}=ci')
        flags = [*self.mesh.flags(**{'client': name, 'class': 'ci'}), '--require-mesh', '--insecure-registry']
        return Builder(self.world, self.registry, flags, self.world.path(f'store-{next(SERIALS)}'))

    def served(self, tenant, server=None):
        """buildx after a login. `keys` is the directory of its certificate."""
        buildx, temporary = Buildx(self.world, 'true', self.registry), self.world.path(f'runner-{next(SERIALS)}')
        run = attempt(self.world, 'mesh', 'login', *builder_flags(server or self.server), **self.variables_of(tenant),
                      **buildx.variables, RUNNER_TEMP=temporary)
        assert run.code == 0, run
        [buildx.keys] = Path(temporary).iterdir()
        return buildx

    def weft(self, tenant, *words):
        return attempt(self.world, *words, **self.variables_of(tenant))

    def records(self, tenant):
        run = self.weft(tenant, 'mesh', 'builds', '--json')
        assert run.code == 0, run
        return json.loads(run.output)
