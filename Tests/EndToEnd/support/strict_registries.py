"""Rules that make a registry proxy immutable, or accept only OCI manifests."""
import threading

from support.registry_proxy import error

OCI_MANIFEST = 'application/vnd.oci.image.manifest.v1+json'
ECR_IMMUTABLE = error(400, 'TAG_INVALID', 'the tag already exists, and the repository is immutable')


def is_put(request):
    return (request.method, request.kind) == ('PUT', 'manifests')


def is_tag_put(request):
    return is_put(request) and ':' not in request.reference


def oci_only(request):
    """zot without its Docker compatibility."""
    if is_put(request) and (request.headers['Content-Type'] != OCI_MANIFEST or b'vnd.docker' in request.body):
        return error(415, 'MANIFEST_INVALID', 'manifest invalid', {'mediaType': request.headers['Content-Type']})
    return None


def immutable(rejection, raced=lambda request: False):
    """No tag is put twice. Where `raced`, another build has just put the same image with other bytes."""
    lock = threading.Lock()

    def handle(request):
        if not is_tag_put(request):
            return None
        with lock:
            if request.reference in request.registry.tags(request.repository):
                return rejection
            if not raced(request):
                return request.forward()
            request.registry.push_manifest(
                request.repository, request.reference, request.body + b' ', request.headers['Content-Type'])
            return rejection
    return handle
