"""Small servers that follow the documented APIs of registry vendors, and delete in a docker-registry of the test's own."""
import glob
import hashlib
import hmac
import json
import os
import re
import tempfile
import threading
from urllib.parse import parse_qs, unquote, urlsplit

from images import HandMade, entry, sha256, tar
from services import MANIFEST_TYPES, Relay
from world import image, werf

NO_HISTORY = 'shop\ncleanup:\n  disableGitHistoryBasedPolicy: true'


def project_without_history(world, more='', folder=None):
    """Its cleanup needs no origin."""
    files = {'Dockerfile': 'FROM scratch\nCOPY Dockerfile /\n', 'werf.yaml': werf(image('app'), project=NO_HISTORY + more)}
    return world.project(files, folder=folder)


def old_stage(registry, repository, name):
    """Pushes a stage of 2024 with a manifest of its own, and gives its tag."""
    tag = hashlib.sha3_224(name.encode()).hexdigest() + '-1704067200000'
    HandMade([tar([entry('file')])], {'Labels': {'werf': 'shop', 'name': name}}).push(registry, repository, tag)
    return tag


def untag(registry, repository, tag):
    """docker-registry has no request for it. False when there is no such tag."""
    path = f'{registry.folder}/data/docker/registry/v2/repositories/{repository}/_manifests/tags/{tag}'
    if not os.path.exists(path):
        return False
    os.rename(path, tempfile.mkdtemp(dir=registry.folder) + '/tag')
    return True


def push_index(registry, repository, entries, tag=None):
    """An index of these tags or digests. Gives its digest."""
    manifests = []
    for reference in entries:
        _, headers, body = registry.request('GET', f'/v2/{repository}/manifests/{reference}', Accept=MANIFEST_TYPES)
        manifests.append({'mediaType': headers['Content-Type'], 'size': len(body), 'digest': sha256(body),
                          'platform': {'os': 'linux', 'architecture': 'amd64'}})
    kind = 'application/vnd.docker.distribution.manifest.list.v2+json'
    body = json.dumps({'schemaVersion': 2, 'mediaType': kind, 'manifests': manifests}).encode()
    registry.push_manifest(repository, tag or sha256(body), body, kind)
    return sha256(body)


def exists(registry, repository, reference):
    return registry.request('HEAD', f'/v2/{repository}/manifests/{reference}', Accept=MANIFEST_TYPES)[0] == 200


def manifests(registry, repository):
    """All digests, with a tag or without."""
    folder = f'{registry.folder}/data/docker/registry/v2/repositories/{repository}/_manifests/revisions/sha256'
    return sorted('sha256:' + path.split('/')[-2] for path in glob.glob(f'{folder}/*/link'))


def indexes_with(registry, repository, digest):
    """Those that list `digest`."""
    return [index for index in manifests(registry, repository)
            if any(listed['digest'] == digest for listed in registry.manifest(repository, index)[0].get('manifests', []))]


def refusal(status, code, message='', **headers):
    return reply(status, {'errors': [{'code': code, 'message': message}]}, **headers)


def reply(status, value=None, **headers):
    body = b'' if value is None else json.dumps(value).encode()
    return status, {'Content-Type': 'application/json', **{name.replace('_', '-'): text for name, text in headers.items()}}, body


class Server(Relay):
    """Answers one request at a time with `intercept`, or else with `serve`, and records them all."""

    def __init__(self, world, registry):
        self.requests, self.lock = [], threading.Lock()
        self.intercept = lambda method, path: None
        super().__init__(registry)
        self.url = 'http://' + self.host
        world.services.append(self)

    def answer(self, method, path, headers, body):
        headers = {name.lower(): value for name, value in headers.items()}
        with self.lock:
            self.requests.append((method, path, headers, body))
            return self.intercept(method, path) or self.serve(method, path, headers, body)

    def serve(self, method, path, headers, body):
        return self.forward(method, path, headers, body)

    def forward(self, method, path, headers, body):
        return self.registry.request(method, path, body or None, **headers)

    def has_seen(self, secret):
        return secret in repr(self.requests)


class Undeleting(Server):
    """The registry of a vendor that deletes only through its API."""

    def serve(self, method, path, headers, body):
        if method == 'DELETE':
            return reply(405, {'errors': [{'code': 'UNSUPPORTED', 'message': 'The operation is unsupported.'}]})
        return self.forward(method, path, headers, body)


class Google(Server):
    """Deletes tags, and manifests that have none."""

    def serve(self, method, path, headers, body):
        if method != 'DELETE':
            return self.forward(method, path, headers, body)
        repository, reference = path.removeprefix('/v2/').split('/manifests/')
        if not reference.startswith('sha256:'):
            return reply(202 if untag(self.registry, repository, reference) else 404)
        if reference in self.registry.digests(repository).values():
            return reply(400, {'errors': [{'code': 'GOOGLE_MANIFEST_DANGLING_TAG', 'message': 'Manifest is still referenced'}]})
        if indexes_with(self.registry, repository, reference):
            return refusal(400, 'GOOGLE_MANIFEST_DANGLING_PARENT_IMAGE')
        return self.forward(method, path, headers, body)


class GitLab(Server):
    """Deletes tags, and manifests that no index lists. With a rule for protected tags it deletes no manifest."""

    tag_route, protected = 'manifests', ()

    def serve(self, method, path, headers, body):
        if method != 'DELETE':
            return self.forward(method, path, headers, body)
        repository, route, reference = re.fullmatch(r'/v2/(.+)/(manifests|tags/reference)/(.+)', path).groups()
        if reference in self.protected:
            return refusal(401, 'PROTECTED_TAG')
        if not reference.startswith('sha256:'):
            return reply(202 if route == self.tag_route and untag(self.registry, repository, reference) else 404)
        if self.protected:
            return refusal(401, 'PROTECTED_MANIFEST')
        if indexes_with(self.registry, repository, reference):
            return refusal(409, 'MANIFEST_REFERENCED')
        return self.forward(method, path, headers, body)


class Quay(Server):
    """Its token server knows three actions. A token is the list of its actions, and `push` allows deleting."""

    def serve(self, method, path, headers, body):
        if path.startswith('/v2/auth'):
            scopes = parse_qs(urlsplit(path).query).get('scope', [])
            actions = {action for scope in scopes for action in scope.split(':')[-1].split(',')}
            if actions - {'pull', 'push', '*'}:
                return refusal(400, 'INVALID_REQUEST')
            return reply(200, {'token': '.'.join(['token', *actions])})
        if ('pull' if method in ('GET', 'HEAD') else 'push') not in headers.get('authorization', ''):
            return refusal(401, 'UNAUTHORIZED', WWW_Authenticate=f'Bearer realm="{self.url}/v2/auth",service="quay"')
        return self.forward(method, path, headers, body)


class DockerHub(Server):
    """The first session expires after one deletion."""

    USER, PASSWORD = 'porter', 'hub-password'

    def __init__(self, world, registry):
        self.sessions, self.expired = [], set()
        super().__init__(world, registry)

    def serve(self, method, path, headers, body):
        if (method, path) == ('POST', '/v2/auth/token'):
            if json.loads(body) != {'identifier': self.USER, 'secret': self.PASSWORD}:
                return reply(401, {'message': 'incorrect authentication credentials'})
            self.sessions.append(f'hub-session-{len(self.sessions)}')
            return reply(200, {'access_token': self.sessions[-1]})
        session = headers.get('authorization', '').removeprefix('Bearer ')
        if session not in self.sessions or session in self.expired:
            return reply(401, {'message': 'token expired'})
        self.expired.add(self.sessions[0])
        found = re.fullmatch(r'/v2/repositories/([^/]+/[^/]+)/tags/([^/]+)/', path)
        return reply(204 if method == 'DELETE' and found and untag(self.registry, *found.groups()) else 404)


class GitHub(Server):
    """`acme` is an organization, every other owner a user. Pages have two versions, and the first deletion is throttled."""

    TOKEN, READ_ONLY_TOKEN = 'github-token', 'github-read-only-token'

    def __init__(self, world, registry):
        self.ids, self.is_throttling = {}, True
        super().__init__(world, registry)

    def serve(self, method, path, headers, body):
        token = headers.get('authorization', '').removeprefix('Bearer ')
        if token not in (self.TOKEN, self.READ_ONLY_TOKEN) or 'user-agent' not in headers:
            return reply(401, {'message': 'Bad credentials'})
        address = urlsplit(path)
        if found := re.fullmatch(r'/users/([^/]+)', address.path):
            return reply(200, {'login': found[1], 'type': 'Organization' if found[1] == 'acme' else 'User'})
        found = re.fullmatch(r'/(orgs|users)/([^/]+)/packages/container/([^/]+)/versions(?:/(\d+))?', address.path)
        if not found or (found[1] == 'orgs') != (found[2] == 'acme'):
            return reply(404, {'message': 'Not Found'})
        repository = f'{found[2]}/{unquote(found[3])}'
        versions = {self.ids.setdefault(digest, len(self.ids) + 1): digest for digest in manifests(self.registry, repository)}
        if method == 'GET':
            page = int(parse_qs(address.query)['page'][0])
            listed = [{'id': number, 'name': versions[number]} for number in sorted(versions, reverse=True)]
            more = {'Link': f'<{self.url}{address.path}?page={page + 1}>; rel="next"'} if len(listed) > 2 * page else {}
            return reply(200, listed[2 * page - 2:2 * page], **more)
        if self.is_throttling:
            self.is_throttling = False
            return reply(403, {'message': 'You have exceeded a secondary rate limit.'}, Retry_After='0')
        if token != self.TOKEN or int(found[4]) not in versions:
            return reply(404, {'message': 'Not Found'})
        if set(self.registry.digests(repository).values()) == {versions[int(found[4])]}:
            return reply(400, {'message': 'You cannot delete the last tagged version of a package.'})
        self.registry.delete_manifest(repository, versions[int(found[4])])
        return reply(204)


class ECR(Server):
    """Checks the signature of each request. It reports a failure with the status 200."""

    KEY, SECRET, SESSION, REGION = 'AKIDEXAMPLE', 'aws-secret', 'aws-session', 'eu-west-1'

    def __init__(self, world, registry):
        self.referenced, self.allowed = set(), {'BatchDeleteImage', 'DescribeImages'}
        super().__init__(world, registry)

    def authorization(self, path, headers, body):
        names = sorted(name for name in headers if name in ('host', 'content-type') or name.startswith('x-amz-'))
        request = '\n'.join(['POST', path, '', *(f'{name}:{headers[name]}' for name in names), '', ';'.join(names),
                             hashlib.sha256(body).hexdigest()])
        scope = [headers['x-amz-date'][:8], self.REGION, 'ecr', 'aws4_request']
        digest = hashlib.sha256(request.encode()).hexdigest()
        text = '\n'.join(['AWS4-HMAC-SHA256', headers['x-amz-date'], '/'.join(scope), digest])
        key = ('AWS4' + self.SECRET).encode()
        for part in [*scope, text]:
            key = hmac.digest(key, part.encode(), 'sha256')
        return f'AWS4-HMAC-SHA256 Credential={self.KEY}/{"/".join(scope)}, SignedHeaders={";".join(names)}, Signature={key.hex()}'

    def serve(self, method, path, headers, body):
        if headers['authorization'] != self.authorization(path, headers, body) or headers['x-amz-security-token'] != self.SESSION:
            return reply(400, {'__type': 'InvalidSignatureException'})
        service, operation = headers['x-amz-target'].split('.')
        protocol = (method, headers['content-type'], service)
        if protocol != ('POST', 'application/x-amz-json-1.1', 'AmazonEC2ContainerRegistry_V20150921'):
            return reply(400, {'__type': 'UnknownOperationException'})
        if operation not in self.allowed:
            return reply(400, {'__type': 'AccessDeniedException'})
        request = json.loads(body)
        named, = request['imageIds']
        repository, digest = request['repositoryName'], named['imageDigest']

        def failure(code, **more):
            return reply(200, {'imageIds': [], 'failures': [{'imageId': named, 'failureCode': code, **more}]})

        if not exists(self.registry, repository, digest):
            return reply(400, {'__type': 'ImageNotFoundException'}) if operation == 'DescribeImages' else failure('ImageNotFound')
        if operation == 'DescribeImages':
            tags = [tag for tag, held in self.registry.digests(repository).items() if held == digest]
            return reply(200, {'imageDetails': [{**named, 'imageTags': tags} if tags else named]})
        if digest in self.referenced:
            return failure('ImageReferencedByManifestList')
        if indexes := indexes_with(self.registry, repository, digest):
            return failure('ImageReferencedByManifestList',
                           failureReason=f'Requested image referenced by manifest list: [{", ".join(indexes)}]')
        self.registry.delete_manifest(repository, digest)
        return reply(200, {'imageIds': [named], 'failures': []})
