"""Fits `apt` and `apt_repository`, which read packages with the host's python3-apt, to the image's apt."""
# mypy: disable-error-code="import-not-found, import-untyped"
import platform
import subprocess
from typing import Any


def adapt(module: Any) -> None:  # noqa: ANN401
    apt_get = module.get_bin_path('apt-get', required=True)
    try:
        import apt_pkg
        from apt import cache
    except ImportError:
        # The module would install it, and Python, into the image.
        module.fail_json(msg='this module needs the package python3-apt on the host that runs this stage')

    def update(*_: object) -> None:
        """The host's libapt would drive the download and signature methods of another release."""
        code, _output, errors = module.run_command([apt_get, 'update'], environ_update={'LC_ALL': 'C'})
        # An unreachable repository is only a warning to apt-get.
        if code or 'W: Failed to fetch' in errors:
            raise cache.FetchFailedException(errors.strip())

    cache.Cache.update = update
    # The host's libapt takes its own architecture for the image's.
    dpkg = module.get_bin_path('dpkg', required=True)
    native, foreign = (subprocess.check_output([dpkg, option], text=True).split()
                       for option in ('--print-architecture', '--print-foreign-architectures'))
    if apt_pkg.config['APT::Architecture'] not in native:
        apt_pkg.config['APT::Architecture'] = native[0]
        if not apt_pkg.config.value_list('APT::Architectures'):
            for name in native + foreign:
                apt_pkg.config['APT::Architectures::'] = name
    # Without lsb_release in the image, `ppa:` would be resolved for "sid".
    if module.params.get('codename', '') is None:
        release = platform.freedesktop_os_release()
        module.params['codename'] = release.get('UBUNTU_CODENAME') or release.get('VERSION_CODENAME')
