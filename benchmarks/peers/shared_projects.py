"""What shared_mesh.py builds: images of one COPY and one RUN that sleeps, for `weft build` and for buildx bake."""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import heapq
import json
import random
import statistics
from dataclasses import dataclass

import chains
from world import image, werf

STEPS_PER_IMAGE = 2
BASES, RUNTIMES = 2, 6
BASE_SECONDS, RUNTIME_SECONDS = 2, 3
SEED, SIGMA = 1, 0.8
# Cuts the tail, so that one service does not decide the time of the build.
LONGEST_OVER_MEDIAN = 4.5


@dataclass(frozen=True)
class Image:
    name: str
    seconds: float
    parent: 'Image | None' = None

    @property
    def path_seconds(self) -> float:
        return self.seconds + (self.parent.path_seconds if self.parent else 0)


def independent(prefix: str, count: int, seconds: float) -> list[Image]:
    return [Image(f'{prefix}-{number}', seconds) for number in range(count)]


def monorepo(count: int, mean_seconds: float) -> list[Image]:
    """Bases, runtimes on them, and services with log-normal durations on those: `count` images in all."""
    bases = independent('base', BASES, BASE_SECONDS)
    runtimes = [Image(f'runtime-{number}', RUNTIME_SECONDS, bases[number % BASES]) for number in range(RUNTIMES)]
    source = random.Random(SEED)
    weights = [min(source.lognormvariate(0, SIGMA), LONGEST_OVER_MEDIAN) for _ in range(count - BASES - RUNTIMES)]
    scale = mean_seconds / statistics.mean(weights)
    return bases + runtimes + [Image(f'service-{number}', round(weight * scale, 1), runtimes[number % RUNTIMES])
                               for number, weight in enumerate(weights)]


def bound(images: list[Image], slots: int) -> float:
    """The critical path or the work per slot, whichever is longer."""
    return max(max(one.path_seconds for one in images), sum(one.seconds for one in images) / slots)


def least_seconds(ready: list[float], seconds: float, slots: int) -> float:
    """The end of the best schedule for steps of equal length that become ready at these times."""
    free = [0.0] * slots
    for moment in sorted(ready):
        heapq.heapreplace(free, max(free[0], moment) + seconds)
    return max(free)


def files(images: list[Image], base: str, repo: str, first_step: str = '', revision: int = 0) -> dict[str, str]:
    """A context for each image, a werf.yaml and a bake file. Another `revision` changes every source and no instruction."""
    parents = {one.parent for one in images}
    found, sections, targets = {}, [], {}
    for one in images:
        head = f'ARG BELOW={repo}/below\nFROM $BELOW' if one.parent else f'FROM {base}'
        found[f'{one.name}/Dockerfile'] = (f'{head}\n{first_step}\nCOPY source /{one.name}\n'
                                           f'RUN sleep {one.seconds:g} && cp /{one.name} /built\n')
        found[f'{one.name}/source'] = f'{one.name} {revision}\n'
        sections.append(image(one.name, context=one.name, final=one not in parents,
                              dependencies=chains.above(one.parent.name) if one.parent else []))
        targets[one.name] = {'context': one.name, 'tags': [f'{repo}:{one.name}'],
                             'contexts': {f'{repo}/below': f'target:{one.parent.name}'} if one.parent else {}}
    bake = {'group': {'default': {'targets': [one.name for one in images if one not in parents]}}, 'target': targets}
    return found | {'werf.yaml': werf(*sections), 'docker-bake.json': json.dumps(bake)}
