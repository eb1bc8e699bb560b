"""The history test's repositories and reviews. Each marks its secrets and files, which no other may find (Scopes.md)."""
import json
import re
import subprocess
from pathlib import Path

from support.buildx_world import Started
from support.docker_world import SERIALS, Directory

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


def allowed_marks(login):
    """A review also reads the files, but not the secrets, of its repository's protected branch."""
    return {f'secret-of-{login}', f'file-of-{login}', f'file-of-{login.partition("-")[0]}-main'}


def start_probe(hosts, login, way, number):
    world, out = hosts.world, hosts.unique('probe-out')
    context = Directory(hosts.unique('probe'), {'Dockerfile': PROBE.format(base=hosts.base), 'mark': f'file-of-{login}\n'})
    words = ['build', '--secret=id=key,env=KEY', f'--build-arg=ROUND={number}', '--network=none', f'--output={out}', '.']
    if way == 'docker':
        store, variables = hosts.unique('probe-store'), hosts.login_variables(login)
        words = world.command('docker', *words, '--require-mesh', '--insecure-registry', store=store, home=f'{store}-home')
    else:
        variables = hosts.buildx_variables('login-server', f'probe-{next(SERIALS)}', login)
        words = [*hosts.buildx(variables), *words]
    return Started(world, [*world.prefix, *words], subprocess.DEVNULL, cwd=context.folder,
                   env=world.environment(KEY=f'secret-of-{login}\n', **variables)), Path(out)


def probe(play, logins, way, number):
    """The jobs overlap. Each then reads its image, and the logs of the probes that the mesh shows it."""
    hosts = play.hosts
    started = [start_probe(hosts, login, way, number) for login in logins]
    for login, (job, out) in zip(logins, started, strict=True):
        run = job.finish()
        assert run.code == 0, run
        image = {path.name: path.read_text() for path in out.iterdir()}
        assert image['above'] == f'secret-of-{login}\n' and image['mark'] == f'file-of-{login}\n', f'{login} got {image}'
        rows = json.loads(hosts.as_job(login, 'mesh', 'builds', '--json'))
        assert {(row['scope'], row['branch']) for row in rows} <= {tuple(f'acme/{login}'.split('-'))}, f'{login} sees {rows}'
        logs = [hosts.as_job(login, 'mesh', 'logs', row['id']) for row in rows[:1]]
        for place, text in {**image, 'log': '\n'.join([run.all, *logs])}.items():
            foreign = set(MARK.findall(text)) - allowed_marks(login)
            assert not foreign, f'{login} found {sorted(foreign)} in its {place}'
        play.counts['probes of scopes'] += 1
        play.counts['reviews with protected files'] += 'main' not in login and '-main' in image['open']
