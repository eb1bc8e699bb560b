"""Kubernetes objects that use images, and an API server that fails on request."""
import json
from urllib.parse import parse_qs, urlsplit

from support.vendor_apis import Server, reply

KINDS = ['CronJob', 'Job', 'Deployment', 'ReplicaSet', 'StatefulSet', 'DaemonSet', 'ReplicationController', 'Pod']


def kubeconfig(world, name, **contexts):
    """Each context is a cluster's entry, a token and a namespace. The first one is the current one."""
    with open(world.path(name), 'w') as file:
        json.dump({'current-context': next(iter(contexts)),
                   'clusters': [{'name': key, 'cluster': value[0]} for key, value in contexts.items()],
                   'users': [{'name': key, 'user': {'token': value[1]}} for key, value in contexts.items()],
                   'contexts': [{'name': key, 'context': {'cluster': key, 'user': key, 'namespace': value[2]}}
                                for key, value in contexts.items()]}, file)
    return world.path(name)


def pod(name, image, **more):
    return {'metadata': {'name': name}, 'spec': {'containers': [{'name': 'main', 'image': image}], **more}}


def workload(name, image, selects=True, **more):
    labels = {'app': name}
    template = {'metadata': {'labels': labels}, 'spec': pod(name, image, **more)['spec']}
    selector = {'selector': {'matchLabels': labels}} if selects else {}
    return {'metadata': {'name': name}, 'spec': {'template': template, **selector}}


class FaultyCluster(Server):
    """Has no objects, and no CronJobs in batch/v1. `pods` answers a list of pods from its continue token."""

    def serve(self, method, path, headers, body):
        address = urlsplit(path)
        if address.path == '/apis/batch/v1/cronjobs':
            return reply(404, {'kind': 'Status'})
        kind, = (kind for kind in KINDS if address.path.endswith(f'/{kind.lower()}s'))
        return self.pods(parse_qs(address.query).get('continue', [None])[0]) if kind == 'Pod' else page(kind)


def page(kind='Pod', items=(), **metadata):
    return reply(200, {'kind': kind + 'List', 'metadata': metadata, 'items': list(items)})
