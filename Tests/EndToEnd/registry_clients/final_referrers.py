"""Signatures and other referrers follow their image to --final-repo."""
import json

from images import sha256
from support.artifacts import OCI_INDEX, OCI_MANIFEST, descriptor, push_blob, referrer_tag
from support.registry_auth import small
from support.registry_proxy import error, respond, start_proxy
from support.repo_cleanup_world import check_whole
from support.strict_registries import oci_only
from tiers import slow

BUNDLE = 'application/vnd.dev.sigstore.bundle+json;version=0.3'
SIGNATURE = 'dev.cosignproject.cosign/signature'


class Repo:
    """A repository behind a proxy, which can add the referrers API that docker-registry lacks."""

    def __init__(self, world, name, registry=None, has_api=False):
        self.name, self.has_api, self.lists = name, has_api, {}
        self.proxy = start_proxy(world, self.handle, registry)
        self.registry, self.address = self.proxy.registry, f'{self.proxy.host}/{name}'

    def handle(self, request):
        if self.has_api and request.kind == 'referrers':
            return respond(200, {'schemaVersion': 2, 'mediaType': OCI_INDEX, 'manifests': self.lists.get(request.reference)})
        if (request.method, request.kind) == ('PUT', 'manifests') and b'"subject"' in request.body:
            self.note(request.body)
        return None

    def note(self, data):
        manifest = json.loads(data)
        entry = {key: manifest[key] for key in ('mediaType', 'artifactType', 'annotations')}
        self.lists.setdefault(manifest['subject']['digest'], []).append({**entry, 'digest': sha256(data), 'size': len(data)})

    def blob(self, data, media_type='application/octet-stream'):
        return push_blob(self.registry, self.name, data, media_type)

    def put(self, tag, media_type, **members):
        data = json.dumps({'schemaVersion': 2, 'mediaType': media_type, **members}, indent=1).encode()
        self.registry.push_manifest(self.name, tag or sha256(data), data, media_type)
        return data

    def attach(self, subject, text):
        data = self.put(
            None, OCI_MANIFEST, artifactType=BUNDLE, annotations={'text': text}, layers=[self.blob(text.encode())],
            config=self.blob(b'{}', 'application/vnd.oci.empty.v1+json'),
            subject=descriptor(self.registry, self.name, subject))
        self.note(data)
        if not self.has_api:
            self.put(referrer_tag(subject), OCI_INDEX, manifests=self.lists[subject])
        return sha256(data)

    def referrers(self, subject):
        """Digest → the text, which must be in the list's entry and in the blob."""
        entries = self.lists[subject] if self.has_api else self.manifest(referrer_tag(subject))['manifests']
        for entry in entries:
            blob = self.registry.blob(self.name, self.manifest(entry['digest'])['layers'][0]['digest'])
            assert (entry['artifactType'], entry['annotations']) == (BUNDLE, {'text': blob.decode()}), entry
        return {entry['digest']: entry['annotations']['text'] for entry in entries}

    def manifest(self, reference):
        return self.registry.manifest(self.name, reference)[0]

    def sign(self, tag, *signatures):
        """As cosign does: one payload, and a layer for each signature."""
        layers = [{**self.blob(tag.encode()), 'annotations': {SIGNATURE: text}} for text in signatures]
        config = self.blob(b'{}', 'application/vnd.oci.image.config.v1+json')
        return sha256(self.put(tag, OCI_MANIFEST, config=config, layers=layers))

    def signatures(self, tag):
        return [layer['annotations'][SIGNATURE] for layer in self.manifest(tag)['layers']]

    def writes(self):
        return [request for request in self.proxy.requests if request.method not in ('GET', 'HEAD')]


def build(world, project, source, final=None, *flags):
    """The proxies then have the requests of this build alone."""
    for repo in filter(None, (source, final)):
        repo.proxy.requests.clear()
    run = world.build(project, f'--repo={source.address}', *([f'--final-repo={final.address}'] if final else []), *flags)
    run.digest, run.tag = (run.report['Images']['app'][key] for key in ('DockerImageDigest', 'DockerTag'))
    return run


@slow
def test_referrers_of_an_index_and_its_platforms(world):
    project, platforms = small(world), '--platform=linux/amd64,linux/arm64'
    registries = world.registry(), world.registry()
    for name, has_api in (('api', True), ('tags', False)):
        source, final = Repo(world, name, registries[0], has_api), Repo(world, name, registries[1], not has_api)
        tag = build(world, project, source, None, platforms).tag
        listed = source.manifest(tag)
        # In other bytes, as werf writes it.
        index = sha256(source.put(tag, listed['mediaType'], manifests=listed['manifests']))
        platform = listed['manifests'][1]['digest']
        first, sbom = source.attach(index, 'first'), source.attach(platform, 'sbom')
        nested = source.attach(sbom, 'nested')
        assert build(world, project, source, final, platforms).digest == index
        assert [final.referrers(each) for each in (index, platform, sbom)] == [
            {first: 'first'}, {sbom: 'sbom'}, {nested: 'nested'}]

        own, later = final.attach(index, 'own'), source.attach(index, 'later')
        build(world, project, source, final, platforms, '--check-built-images')
        assert not final.writes()
        build(world, project, source, final, platforms)
        assert final.referrers(index) == {first: 'first', own: 'own', later: 'later'}
        assert (referrer_tag(index) in final.registry.tags(name)) != final.has_api
        assert 'not copied' not in build(world, project, source, final, platforms).all and not final.writes()
        assert len((final if has_api else source).proxy.seen('GET', 'referrers')) == 1


def test_tags_of_cosign_are_merged(world):
    project, source, final = small(world), Repo(world, 'shop'), Repo(world, 'final')
    build(world, project, source, final)
    digest = build(world, project, source, final).digest
    asked = [[request.kind for request in repo.proxy.requests if request.kind] for repo in (source, final)]
    assert asked == [['tags', 'tags', 'referrers', 'tags'], ['tags']], asked

    sig, att, sbom = (referrer_tag(digest, suffix) for suffix in ('.sig', '.att', '.sbom'))
    made = {tag: source.sign(tag, 'a') for tag in (sig, att, sbom)}
    nested = referrer_tag(made[sbom], '.sig')
    made[nested] = source.sign(nested, 'a')
    build(world, project, source, final, '--add-custom-tag=v1')
    assert made.items() < final.registry.digests('final').items()
    assert final.writes()[-1].reference == 'v1'

    def sign_during_the_upload(request):
        if (request.kind, request.reference) == ('blobs', sha256(sig.encode())):
            final.sign(sig, 'a', 'own')

    final.proxy.handle = sign_during_the_upload
    source.sign(sig, 'a', 'b')
    longer = source.sign(att, 'a', 'b')
    final.sign(sbom, 'own')
    assert 'another SBOM' in build(world, project, source, final).all
    assert (final.signatures(sig), final.signatures(sbom)) == (['a', 'own', 'b'], ['own'])
    assert final.registry.digests('final')[att] == longer
    check_whole(final.registry, 'final')
    build(world, project, source, final)
    assert not final.writes()


@slow
def test_what_cannot_be_copied_is_a_warning(world):
    project, source, final = small(world), Repo(world, 'shop'), Repo(world, 'final')
    chain = [build(world, project, source, final).digest]
    for level in range(9):
        chain.append(source.attach(chain[-1], f'level {level}'))
    final.proxy.handle = lambda request: None if request.method in ('GET', 'HEAD') else error(403, 'DENIED', 'read-only')
    assert 'were not copied' in build(world, project, source, final).errors
    final.proxy.handle = final.handle
    assert 'deeper than 8 levels' in build(world, project, source, final).errors
    assert list(final.referrers(chain[7])) == [chain[8]] and referrer_tag(chain[8]) not in final.registry.tags('final')

    gone, whole = source.attach(chain[0], 'gone'), source.attach(chain[0], 'whole')
    source.registry.delete_manifest('shop', gone)
    assert gone in build(world, project, source, final).errors
    assert set(final.referrers(chain[0])) == {chain[1], whole}

    foreign = final.sign(referrer_tag(chain[0]), 'no index')
    assert 'is not an OCI index' in build(world, project, source, final).errors
    assert final.registry.digests('final')[referrer_tag(chain[0])] == foreign

    converting = Repo(world, 'oci', final.registry)
    converting.proxy.handle = oci_only
    run = build(world, project, source, converting)
    assert 'has another digest' in run.errors and final.registry.tags('oci') == [run.tag], run
