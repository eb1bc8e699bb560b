"""Prints a line for each task and each result, and last the task that failed the stage."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"
# ruff: noqa: ANN401
import json
from typing import Any

from ansible.plugins.callback import CallbackBase
from layout import FAILURE, STREAMING_MODULES


def say(text: object) -> None:
    print(text if isinstance(text, str) else json.dumps(text, ensure_ascii=False, default=str), flush=True)


def title(task: Any) -> str:
    if task.name or task.no_log:
        return str(task.name or task.action)
    subject = next((task.args[key] for key in ('_raw_params', 'cmd', 'name', 'dest', 'path') if key in task.args), '')
    first_line = str(subject).strip().partition('\n')[0]
    return f'{task.action} {first_line[:60]}'.strip()


def reason(values: dict[str, Any]) -> str:
    if 'censored' in values:
        return 'the message is hidden by no_log'
    failures = [reason(item) for item in values.get('results', []) if isinstance(item, dict) and item.get('failed')]
    text = str(values.get('msg') or ('failed_when is true' if values.get('failed_when_result') else 'no message')).strip()
    return failures[0] if failures else text + (f' (exit code {values["rc"]})' if values.get('rc') else '')


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = 'stdout'
    CALLBACK_NAME = 'stage_log'
    task = failure = ''

    def report(self, result: Any, state: str, has_failed: bool = False) -> None:
        values, action = result._result, result._task.action
        self._handle_warnings(values)
        streams = ['module_stdout', 'module_stderr']
        if action in ('raw', 'script') or (has_failed and action not in STREAMING_MODULES):
            streams += ['stdout', 'stderr']
        for stream in filter(values.get, streams):
            say(str(values[stream]).rstrip('\n'))
        if action == 'debug' and not has_failed and 'results' not in values and not values.get('skipped'):
            name = result._task.args.get('var', 'msg')
            say(values.get(name, values.get('censored', '')))
        item = f' [{self._get_item_label(values)}]' if 'ansible_loop_var' in values else ''
        say(f'  {state}{item}' + (f': {reason(values)}' if has_failed else ''))

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        self.task = title(task)
        say(f'task: {self.task}')

    def v2_runner_on_ok(self, result: Any) -> None:
        if not (result._task.loop and 'results' in result._result):
            self.v2_runner_item_on_ok(result)

    def v2_runner_item_on_ok(self, result: Any) -> None:
        self.report(result, 'changed' if result._result.get('changed') else 'ok')

    def v2_runner_on_skipped(self, result: Any) -> None:
        self.report(result, 'skipped')

    def v2_runner_item_on_failed(self, result: Any) -> None:
        self.report(result, 'failed', has_failed=True)

    def v2_runner_retry(self, result: Any) -> None:
        say(f'  attempt {result._result["attempts"]} failed, retrying')

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        self.report(result, 'failed, ignored' if ignore_errors else 'failed', has_failed=True)
        if not ignore_errors:
            self.failure = f'the task "{self.task}" failed: {reason(result._result)}'

    def v2_runner_on_unreachable(self, result: Any) -> None:
        self.v2_runner_on_failed(result)

    def v2_playbook_on_stats(self, stats: Any) -> None:
        if any(stats.failures.values()) or any(stats.dark.values()):
            say(FAILURE + self.failure.replace('\n', ' '))
