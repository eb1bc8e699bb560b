"""Kubernetes on one node, in the test's network namespace: kubelet, containerd, kube-proxy, scheduler and controller manager.

The node's daemons see the host's sysctls and cgroups read-only, so pods have no resource limits.
"""
import json
import os
import signal
import subprocess
from pathlib import Path

from images import HandMade, shell_layer
from services import wait_until
from world import busybox, need

from support.chart_world import HOST, PodCluster, need_from_conda
from support.cluster_dns import ClusterDNS
from support.programs import output

NODE, POD_NETWORK, CNI_PLUGINS = 'one', '10.88.0.0/24', '/usr/lib/cni'
WAIT_SECONDS_MAX = 240
# Process 1 of the node's namespaces. $1 is its directory, $2 its name and $3 its address.
BOOT = '''
cd "$1"; hostname "$2"
mkdir lib log etc etc-work
mount -t tmpfs tmpfs /run; mount --bind lib /var/lib; mount --bind log /var/log
mount -t overlay overlay -o "lowerdir=/etc,upperdir=$1/etc,workdir=$1/etc-work" /etc
mount --bind /proc/sys /proc/sys; mount --bind /proc/sys/net /proc/sys/net; mount -o remount,bind,ro /proc/sys
for target in $(findmnt -Rrno TARGET /sys); do mount -o remount,bind,ro "$target"; done
# The kubelet insists on these values.
pretend() { file=$(mktemp -p /run); echo "$2" >"$file"; mount --bind "$file" "/proc/sys/$1"; }
pretend vm/overcommit_memory 1; pretend kernel/panic 10; pretend kernel/panic_on_oops 1
mount --make-rshared /
containerd --config=containerd.toml >containerd.log 2>&1 &
until [ -S /run/containerd/containerd.sock ]; do sleep 0.1; done
kubelet --config=kubelet.json --kubeconfig="$KUBECONFIG" --node-ip="$3" >kubelet.log 2>&1 &
kube-proxy --kubeconfig="$KUBECONFIG" --proxy-mode=nftables --oom-score-adj=0 --conntrack-max-per-core=0 \
    --conntrack-tcp-timeout-established=0 --conntrack-tcp-timeout-close-wait=0 >kube-proxy.log 2>&1 &
wait
'''
CONTAINERD = '''version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
sandbox_image = "{pause}"
cni = {{bin_dir = "{plugins}", conf_dir = "{folder}/cni"}}
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options = {{BinaryName = "{folder}/runc"}}
'''
NETWORK = {'cniVersion': '0.4.0', 'name': 'pods', 'plugins': [
    {'type': 'ptp', 'ipam': {'type': 'host-local', 'subnet': POD_NETWORK, 'routes': [{'dst': '0.0.0.0/0'}]}}]}
KUBELET = {
    'apiVersion': 'kubelet.config.k8s.io/v1beta1', 'kind': 'KubeletConfiguration',
    'cgroupsPerQOS': False, 'enforceNodeAllocatable': [], 'failCgroupV1': False, 'failSwapOn': False, 'oomScoreAdj': 0,
    'makeIPTablesUtilChains': False, 'volumePluginDir': '/var/lib/volume-plugins',
    'featureGates': {'KubeletInUserNamespace': True}, 'clusterDNS': [HOST], 'clusterDomain': 'cluster.local', 'resolvConf': '',
    'evictionHard': {'memory.available': '1Mi'}, 'imageGCHighThresholdPercent': 100}


def need_kubernetes():
    need_from_conda('kube-apiserver', 'kube-controller-manager', 'kube-scheduler', 'kube-proxy', 'kubelet', 'kubectl', 'helm')
    need('containerd', 'runc', 'nft', f'{CNI_PLUGINS}/ptp')


def eventually(condition, what):
    return wait_until(condition, what, WAIT_SECONDS_MAX, pause=0.5)


def is_ready(item):
    """Of a pod or a node."""
    conditions = {condition['type']: condition['status'] for condition in item['status'].get('conditions', [])}
    return conditions.get('Ready') == 'True' and 'deletionTimestamp' not in item['metadata']


class Kubernetes:
    def __init__(self, world, registry):
        self.world, self.folder = world, Path(world.path('node'))
        assert len(json.loads(output('ip', '-json', 'route'))) == 0, "this is the host's network"
        for command in ('link add node type bridge', f'address add {HOST}/32 dev node', 'link set node up'):
            output('ip', *command.split())
        # A packet for a Service needs a route before kube-proxy's rules redirect it.
        output('ip', 'route', 'add', 'default', 'dev', 'node')
        self.api = api = PodCluster(world)
        world.services.append(ClusterDNS(api, HOST))
        flags = [f'--kubeconfig={api.kubeconfig}', '--leader-elect=false', '--secure-port=0']
        api.run('kube-scheduler', *flags)
        api.run('kube-controller-manager', *flags, f'--root-ca-file={api.folder}/own.pem',
                f'--flex-volume-plugin-dir={api.folder}/volume-plugins')
        self.write_configs(HandMade([shell_layer(busybox())], {'Cmd': ['sleep', '86400']}).push(registry, 'pause', 'test'))
        with (self.folder / 'boot.log').open('w') as log:
            self.process = subprocess.Popen(
                ['unshare', '--mount', '--uts', '--pid', '--kill-child', '--mount-proc', 'bash', '-ec', BOOT, 'node', self.folder,
                 NODE, HOST], stdin=subprocess.DEVNULL, stderr=log, env=world.environment())
        world.services.append(self)
        eventually(lambda: any(map(is_ready, api.call('GET', '/api/v1/nodes')['items'])), 'the kubelet is ready')

    def write_configs(self, pause):
        (self.folder / 'cni').mkdir(parents=True)
        files = {
            'containerd.toml': CONTAINERD.format(pause=pause, plugins=CNI_PLUGINS, folder=self.folder),
            'cni/pods.conflist': json.dumps(NETWORK),
            'kubelet.json': json.dumps({**KUBELET, 'authentication': {'x509': {'clientCAFile': f'{self.api.folder}/own.pem'}}}),
            # With this flag runc does without cgroups that it can't create.
            'runc': f'#!/bin/sh\nexec {need("runc")} --rootless=true "$@"\n'}
        for name, text in files.items():
            (self.folder / name).write_text(text)
        (self.folder / 'runc').chmod(0o755)

    def stop(self):
        """Kills process 1 of the node, so that unshare returns only when all pods are gone."""
        for child in Path(f'/proc/{self.process.pid}/task/{self.process.pid}/children').read_text().split():
            os.kill(int(child), signal.SIGKILL)
        self.process.wait()

    def add_volumes(self, count):
        """Stands in for a provisioner: each is an empty directory that one claim can take."""
        here = {'matchExpressions': [{'key': 'kubernetes.io/hostname', 'operator': 'In', 'values': [NODE]}]}
        for number in range(count):
            folder = self.folder / f'volume-{number}'
            folder.mkdir()
            self.api.call('POST', '/api/v1/persistentvolumes', {'metadata': {'name': folder.name}, 'spec': {
                'capacity': {'storage': '100Gi'}, 'accessModes': ['ReadWriteOnce'], 'local': {'path': str(folder)},
                'nodeAffinity': {'required': {'nodeSelectorTerms': [here]}}}})
