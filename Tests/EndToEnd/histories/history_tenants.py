"""The history test's repositories, reviews and clients. Each marks its secrets and files, which no other may find (Scopes.md)."""
import json
import re
import subprocess
from pathlib import Path

from support.buildx_world import Started
from support.docker_world import SERIALS, Directory
from world import Project, image, werf

from histories.history_world import COLLEAGUES

LOGINS = ['shop-main', 'shop-fix', 'shop-feature', 'cart-main', 'cart-fix']
MARK = re.compile(r'(?:secret|file)-of-\w+-\w+')
SECRET = '--mount=type=secret,id=key'
OPEN, PRIVATE = '--mount=type=cache,id=open,target=/m', '--mount=type=cache,id=private,target=/m'
# All tenants build this text, so every step without `--mount=target=/in` has one key in all scopes. Steps print what they find.
PROBE = f'''FROM {{base}} AS secret
RUN {SECRET} busybox tee /out/secret < /run/secrets/key
RUN cp /out/secret /out/above
ARG ROUND
RUN {PRIVATE} cat /out/secret >> /m/list
FROM {{base}} AS file
RUN --mount=target=/in {OPEN} cat /in/mark >> /m/list
FROM {{base}} AS mounts
ARG ROUND
RUN {OPEN} cat /m/* 2>/dev/null | busybox tee /out/open
RUN {PRIVATE} cat /m/* 2>/dev/null | busybox tee /out/private
RUN cat /out/open /out/private > /out/both
FROM scratch
COPY --from=secret /out /
COPY --from=file /out /
COPY --from=mounts /out /
COPY mark /
'''
# werf gives this image one digest for all tenants.
WERF_PROBE = {
    'Dockerfile': f'FROM {{base}}\nRUN {SECRET} busybox tee /out/above < /run/secrets/key\n',
    'werf.yaml': werf(image('probe', network='none', secrets=[{'id': 'key', 'env': 'KEY'}])),
    'werf-giterminism.yaml': 'giterminismConfigVersion: 1\nconfig:\n  secrets:\n    allowEnvVariables: [KEY]\n'}


def allowed_marks(login):
    """A review also reads the files, but not the secrets, of its repository's protected branch. Colleagues share files."""
    others = COLLEAGUES if login in COLLEAGUES else [f'{login.partition("-")[0]}-main']
    return {f'secret-of-{login}', *(f'file-of-{name}' for name in [login, *others])}


def kept_store(hosts, login):
    """All jobs have one runner, and each colleague has a host."""
    return hosts.store(login if login in COLLEAGUES else 'probe-runner')


def check_werf(hosts, login):
    files = {name: text.replace('{base}', hosts.base) for name, text in WERF_PROBE.items()}
    project, out, store = Project(hosts.unique('probe'), files, 'shop'), hosts.unique('probe-out'), kept_store(hosts, login)
    words = hosts.world.command('export', f'--output=type=local,dest={out}', '--require-mesh', '--insecure-registry',
                                store=store, home=f'{store}-home')
    run = Started(hosts.world, [*hosts.world.prefix, *words], subprocess.DEVNULL, cwd=project.folder,
                  env=hosts.world.environment(KEY=f'secret-of-{login}\n', **hosts.login_variables(login))).finish()
    assert run.code == 0, run
    found = set(MARK.findall(Path(out, 'out/above').read_text() + run.all))
    assert found == {f'secret-of-{login}'}, f'{login} found {sorted(found)} in its werf image or log'


def start_probe(hosts, login, way, number, is_kept):
    world, out = hosts.world, hosts.unique('probe-out')
    context = Directory(hosts.unique('probe'), {'Dockerfile': PROBE.format(base=hosts.base), 'mark': f'file-of-{login}\n'})
    words = ['build', '--secret=id=key,env=KEY', f'--build-arg=ROUND={number}', '--network=none', f'--output={out}', '.']
    if way == 'docker':
        store, variables = kept_store(hosts, login) if is_kept else hosts.unique('probe-store'), hosts.login_variables(login)
        words = world.command('docker', *words, '--require-mesh', '--insecure-registry', store=store, home=f'{store}-home')
    else:
        variables = hosts.buildx_variables('login-server', f'probe-{next(SERIALS)}', login)
        words = [*hosts.buildx(variables), *words]
    return Started(world, [*world.prefix, *words], subprocess.DEVNULL, cwd=context.folder,
                   env=world.environment(KEY=f'secret-of-{login}\n', **variables)), Path(out)


def is_own(row, login):
    if login in COLLEAGUES:
        return login in (row['owner'], row.get('caller'))
    return (row['scope'], row['branch']) == tuple(f'acme/{login}'.split('-'))


def probe(play, logins, way, number, is_kept=False):
    """The jobs overlap. Each then reads its image, and the logs of the probes that the mesh shows it."""
    hosts = play.hosts
    started = [start_probe(hosts, login, way, number, is_kept) for login in logins]
    for login, (job, out) in zip(logins, started, strict=True):
        run = job.finish()
        assert run.code == 0, run
        files = {path.name: path.read_text() for path in out.iterdir()}
        assert files['above'] == f'secret-of-{login}\n' and files['mark'] == f'file-of-{login}\n', f'{login} got {files}'
        rows = json.loads(hosts.as_job(login, 'mesh', 'builds', '--json'))
        assert all(is_own(row, login) for row in rows), f'{login} sees {rows}'
        logs = [hosts.as_job(login, 'mesh', 'logs', row['id']) for row in rows[:1]]
        for place, text in {**files, 'log': '\n'.join([run.all, *logs])}.items():
            foreign = set(MARK.findall(text)) - allowed_marks(login)
            assert not foreign, f'{login} found {sorted(foreign)} in its {place}'
        play.counts['probes of scopes'] += 1
        play.counts['reviews with protected files'] += 'main' not in login and '-main' in files['open']
        play.counts['probes of clients'] += login in COLLEAGUES
    for login in logins * is_kept:
        check_werf(hosts, login)
        play.counts['probes on kept runners'] += 1
