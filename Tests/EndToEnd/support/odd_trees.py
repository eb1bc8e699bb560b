"""Reads the names and attributes of a published image as bytes."""
import io
import tarfile

ATTRIBUTE = 'SCHILY.xattr.'


def text(name):
    return name.decode('utf-8', 'surrogateescape')


def published(registry, tag, top):
    """The tree below the directory `top` of an image without whiteouts."""
    found = {}
    for layer in registry.manifest('shop', tag)[0]['layers']:
        with tarfile.open(fileobj=io.BytesIO(registry.blob('shop', layer['digest'])), encoding='utf-8') as members:
            for member in members:
                attributes = {key.removeprefix(ATTRIBUTE): value for key, value in member.pax_headers.items()
                              if key.startswith(ATTRIBUTE)}
                content = members.extractfile(member).read() if member.isreg() else member.linkname or b''
                found[member.name] = found[member.linkname] if member.islnk() else (member.type, content, attributes)
    return {path.removeprefix(top + '/'): value for path, value in found.items() if path.startswith(top + '/')}
