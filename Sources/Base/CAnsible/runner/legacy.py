"""Translates what Ansible 2.7, which werf runs, accepts and later versions do not."""
# mypy: disable-error-code="import-not-found, import-untyped"
import re
from typing import Any

PACKAGE_STATES = {'installed': 'present', 'removed': 'absent'}
# Every module with `mode` and `owner` took these too, and ignored those that it had no use for.
FILE_PARAMETERS = {'src', 'follow', 'force', 'content', 'backup', 'remote_src', 'regexp', 'delimiter', 'directory_mode'}
DICTIONARY_METHODS = {'iteritems': 'items', 'iterkeys': 'keys', 'itervalues': 'values', 'has_key': '__contains__'}


def adapt_parsers() -> None:
    """Arguments may begin with white space, and templates may call the methods of Python 2's dictionaries."""
    import jinja2
    from ansible.parsing import splitter
    split, attribute = splitter.split_args, jinja2.Environment.getattr

    def dictionary_attribute(environment: Any, value: object, name: str) -> object:  # noqa: ANN401
        if isinstance(value, dict) and name in DICTIONARY_METHODS and name not in value:
            return getattr(value, DICTIONARY_METHODS[name])
        return attribute(environment, value, name)

    splitter.split_args = lambda text: split(re.sub(r'\A(\s|\\\s)+', '', text))
    jinja2.Environment.getattr = dictionary_attribute


def translate_keywords(task: dict[str, Any]) -> None:
    for old, new in (('sudo', 'become'), ('su', 'become'), ('sudo_user', 'become_user'), ('su_user', 'become_user')):
        if old in task:
            task.setdefault(new, task.pop(old))
    # It only matters in check mode.
    task.pop('always_run', None)


def translate_parameters(module: str, parameters: dict[str, Any]) -> None:
    """Takes the parameters as the module gets them: templated, whichever syntax the task has."""
    if module in ('command', 'shell'):
        parameters.pop('warn', None)
    if module == 'apt' and (state := str(parameters.get('state'))) in PACKAGE_STATES:
        parameters['state'] = PACKAGE_STATES[state]
    if module in ('copy', 'get_url', 'iso_extract') and 'thirsty' in parameters:
        parameters['force'] = parameters.pop('thirsty')
    if module == 'get_url' and (digest := parameters.pop('sha256sum', None)):
        parameters['checksum'] = f'sha256:{digest}'
    if module == 'cron' and is_true(parameters.pop('reboot', '')):
        parameters['special_time'] = 'reboot'
    if module == 'cron' and 'job' in parameters:
        parameters.setdefault('name', str(parameters['job']).strip())
    if module == 'pacman' and is_true(parameters.pop('recurse', '')) and parameters.get('state') in ('absent', 'removed'):
        parameters['extra_args'] = '--recursive'
    if module in ('get_url', 'uri'):
        translate_headers(parameters)


def is_true(value: object) -> bool:
    return str(value).lower() in ('true', 'yes', 'on', '1')


def translate_headers(parameters: dict[str, Any]) -> None:
    if isinstance(text := parameters.get('headers'), str) and re.match(r'[\w-]+:', text):
        items = (item.partition(':') for item in text.split(','))
        parameters['headers'] = {name.strip(): value.strip() for name, _, value in items}
    for key in [key for key in parameters if key.startswith('HEADER_')]:
        parameters.setdefault('headers', {})[key.removeprefix('HEADER_')] = parameters.pop(key)


def translate_unknown(module: str, parameters: dict[str, Any], specification: dict[str, Any]) -> None:
    """Renames or drops parameters that the module's argument specification no longer has."""
    known = {name for key, rules in specification.items() for name in (key, *(rules.get('aliases') or ()))}
    ignored = set(FILE_PARAMETERS) if 'unsafe_writes' in known else set()
    if module == 'cpanm':
        ignored |= {'system_lib', 'use_sudo'}
    for key in parameters.keys() - known:
        if key.replace('-', '_') in known:
            parameters[key.replace('-', '_')] = parameters.pop(key)
        elif key in ignored:
            del parameters[key]
