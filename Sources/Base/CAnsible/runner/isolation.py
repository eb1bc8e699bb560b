"""Keeps the host's Python and libc from loading the image's shared objects and locales, which may not fit them."""
import ctypes
import ctypes.util
import locale
import os
import ssl
import sys

from layout import ROOT


def apply() -> None:
    if preload := os.environ.pop('WEFT_LD_PRELOAD', None):
        os.environ['LD_PRELOAD'] = preload
    # These sources are built into glibc; others in the image's nsswitch.conf are shared objects.
    libc = ctypes.CDLL('libc.so.6')
    for database in (b'passwd', b'group', b'shadow', b'initgroups', b'services', b'protocols'):
        libc['__nss_configure_lookup'](database, b'files')
    libc['__nss_configure_lookup'](b'hosts', b'files dns')
    ctypes.CDLL('libcrypto.so.3').OSSL_PROVIDER_set_default_search_path(None, f'{ROOT}/lib/ossl-modules'.encode())
    # Python's UTF-8 mode needs no locale, but Ansible insists on one, and exports another if it is missing.
    vars(locale).update(setlocale=lambda *_: 'C.UTF-8', getlocale=lambda *_: ('C', 'UTF-8'))
    # The original runs the image's ldconfig and compiler.
    vars(ctypes.util).update(find_library={'c': 'libc.so.6'}.get)
    # None makes an import fail.
    vars(sys)['modules']['ansible.module_utils.compat.selinux'] = None
    trust_host_certificates()


def trust_host_certificates() -> None:
    """Beside the image's own: as in werf, HTTPS works in an image without any."""
    bundle, load_defaults = ROOT + '/ca-certificates.crt', ssl.SSLContext.set_default_verify_paths

    def load(context: ssl.SSLContext) -> None:
        load_defaults(context)
        context.load_verify_locations(bundle)

    if os.path.exists(bundle) and os.path.getsize(bundle):
        ssl.SSLContext.set_default_verify_paths = load  # type: ignore[method-assign, assignment]
