"""Translates what Ansible 2.7, which werf runs, accepts and later versions do not."""
from typing import Any

PACKAGE_STATES = {'installed': 'present', 'removed': 'absent'}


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
    if module == 'cron' and str(parameters.pop('reboot', '')).lower() in ('true', 'yes', 'on', '1'):
        parameters['special_time'] = 'reboot'
