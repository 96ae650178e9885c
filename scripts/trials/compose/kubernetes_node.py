"""A single-node Kubernetes cluster in namespaces of its own, with its controllers and CoreDNS, but without kube-proxy."""

import contextlib
import json
import shutil
import subprocess
import sys
import sysconfig
from pathlib import Path

import pytest
from harness import command, environment, until

PROGRAMS = (
    "etcd",
    "kube-apiserver",
    "kube-controller-manager",
    "kube-scheduler",
    "coredns",
    "kubelet",
    "kubectl",
    "containerd",
    "ctr",
    "nft",
    "ss",
)
CNI = Path("/usr/lib/cni")
NODE, ADDRESS, PODS = "node", "10.80.0.1", "10.81.0"
AGENT_IMAGE, PAUSE_IMAGE = "ordeal-test-agent:1", "ordeal-test-pause:1"
# The kubelet sets these for the whole machine, so it gets files in their place.
SYSCTLS = "vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops kernel/keys/root_maxkeys kernel/keys/root_maxbytes"
START = f"""
mount -t tmpfs none /run
mkdir log; mount --bind log /var/log
for name in {SYSCTLS}; do echo 0 >"sysctl-${{name##*/}}"; mount --bind "sysctl-${{name##*/}}" /proc/sys/$name; done
mount -t tmpfs none /var/lib
mount --make-rshared /
ip link set lo up; ip link add uplink up type bridge; ip address add {ADDRESS}/24 dev uplink; ip route add default dev uplink
openssl genrsa -out accounts.key 2048
etcd --data-dir /var/lib/etcd >etcd.log 2>&1 &
containerd --config containerd.toml >containerd.log 2>&1 &
kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certificates --token-auth-file tokens --advertise-address {ADDRESS} \
  --service-account-key-file accounts.key --service-account-signing-key-file accounts.key --service-account-issuer test \
  --service-cluster-ip-range 10.82.0.0/24 --allow-privileged --disable-admission-plugins ServiceAccount \
  --kubelet-preferred-address-types InternalIP >apiserver.log 2>&1 &
until ctr version; do sleep 0.2; done
ctr --namespace k8s.io images import images.tar
until kubectl --kubeconfig kubeconfig get --raw /readyz; do sleep 0.5; done
for part in controller-manager scheduler; do kube-$part --kubeconfig kubeconfig --leader-elect=false --secure-port 0 >$part.log 2>&1 & done
coredns >coredns.log 2>&1 &
kubelet --config kubelet.json --kubeconfig kubeconfig --hostname-override {NODE} --node-ip {ADDRESS} >kubelet.log 2>&1 &
cat
"""


@contextlib.contextmanager
def started(docker, directory, base, *images):
    if missing := [name for name in PROGRAMS if not shutil.which(name)] + ([] if CNI.is_dir() else ["containernetworking-plugins"]):
        pytest.skip(
            f"{', '.join(missing)} not found; conda-forge has kubernetes-server, kubernetes-node, kubernetes-client, coredns and etcd"
        )
    build_images(docker, directory, base, images)
    with contextlib.closing(Node(directory)) as node:
        node.wait_until_ready()
        yield node


def build_images(docker, directory, base, others):
    """`base` has a shell and the C library."""
    root, python = directory / "root", Path(sys.executable).resolve()
    library = Path(sysconfig.get_path("stdlib"))
    shutil.copytree(library, root / "opt/lib" / library.name, ignore=shutil.ignore_patterns("test", "site-packages", "config-*"))
    (root / "opt/bin").mkdir()
    for name, program in (("python3", python), ("ss", shutil.which("ss"))):
        shutil.copy(program, root / "opt/bin" / name)
    linked = subprocess.check_output(["ldd", python, shutil.which("ss"), shutil.which("nft"), *library.glob("lib-dynload/*.so")], text=True)
    for file in {line.split()[2] for line in linked.splitlines() if " => /" in line}:
        shutil.copy(file, root / "opt/lib")
    agent = "COPY root /\nENV PATH=/opt/bin:/usr/bin LD_LIBRARY_PATH=/opt/lib PYTHONHOME=/opt"
    for tag, lines in ((AGENT_IMAGE, agent), (PAUSE_IMAGE, 'ENTRYPOINT ["sleep", "1d"]')):
        (directory / "Dockerfile").write_text(f"FROM {base}\n{lines}\n")
        docker.run("build", "--network", "none", "--tag", tag, str(directory))
    docker.run("save", "--output", str(directory / "images.tar"), base, *others, AGENT_IMAGE, PAUSE_IMAGE)
    docker.run("image", "rm", AGENT_IMAGE, PAUSE_IMAGE)


class Node:
    def __init__(self, directory):
        self.directory = directory
        self._configure()
        namespaces = ["unshare", "--net", "--mount", "--pid", "--kill-child", "--mount-proc"]
        with (directory / "start.log").open("w") as log:
            self._holder = subprocess.Popen([*namespaces, "sh", "-exc", START], cwd=directory, stdin=-1, stdout=log, stderr=log)

    def _configure(self):
        bridge = {"type": "bridge", "bridge": "pods", "isDefaultGateway": True, "ipam": {"type": "host-local", "subnet": f"{PODS}.0/24"}}
        files = {
            "tokens": "secret,admin,admin,system:masters\n",
            "Corefile": ". {\n kubernetes cluster.local in-addr.arpa {\n kubeconfig kubeconfig test\n }\n}\n",
            "containerd.toml": f"""
                version = 2
                root = "{self.directory}/containerd"
                [plugins."io.containerd.grpc.v1.cri"]
                sandbox_image = "{PAUSE_IMAGE}"
                restrict_oom_score_adj = true
                cni = {{bin_dir = "{CNI}", conf_dir = "{self.directory}"}}
            """,
            "0.conflist": {"cniVersion": "0.4.0", "name": "pods", "plugins": [bridge]},
            "kubeconfig": {
                "current-context": "test",
                "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
                "clusters": [{"name": "test", "cluster": {"server": f"https://{ADDRESS}:6443", "insecure-skip-tls-verify": True}}],
                "users": [{"name": "test", "user": {"token": "secret"}}],
            },
            "kubelet.json": {
                "kind": "KubeletConfiguration",
                "apiVersion": "kubelet.config.k8s.io/v1beta1",
                "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
                "authorization": {"mode": "AlwaysAllow"},
                "cgroupsPerQOS": False,
                "enforceNodeAllocatable": [],
                "failSwapOn": False,
                "failCgroupV1": False,
                "evictionHard": {"memory.available": "1Mi"},
                "imageGCHighThresholdPercent": 100,
                "localStorageCapacityIsolation": False,
                "makeIPTablesUtilChains": False,
                "resolvConf": "",
                "clusterDNS": [ADDRESS],
                "clusterDomain": "cluster.local",
                "featureGates": {"KubeletCrashLoopBackOffMax": True},
                "crashLoopBackOff": {"maxContainerRestartPeriod": "10s"},
            },
        }
        for name, content in files.items():
            (self.directory / name).write_text(content if isinstance(content, str) else json.dumps(content))

    def enter(self):
        return ["nsenter", f"--net=/proc/{self._holder.pid}/ns/net", "env", f"KUBECONFIG={self.directory}/kubeconfig"]

    def run(self, *arguments, **options):
        return subprocess.run([*self.enter(), *arguments], capture_output=True, text=True, timeout=900, **options)

    def wait_until_ready(self):
        def is_ready():
            assert self._holder.poll() is None, (self.directory / "start.log").read_text()
            return (self.directory / "kubelet.log").exists() and " Ready " in self.run("kubectl", "get", "nodes").stdout

        until(is_ready, 120, "the node")

    def add_pod(self, name, labels, container, aliases):
        """Pods get consecutive addresses from 2."""
        spec = {"nodeName": NODE, "dnsPolicy": "Default", "containers": [container], "hostAliases": aliases}
        spec |= {"hostname": name, "subdomain": "brokers", "volumes": [{"name": "data", "emptyDir": {}}]}
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": labels}, "spec": spec}
        self.create(pod)
        self.run("kubectl", "wait", "--for=condition=Ready", "--timeout=60s", f"pod/{name}", check=True)

    def create(self, *objects):
        done = self.run("kubectl", "create", "--filename=-", input="\n".join(map(json.dumps, objects)))
        assert done.returncode == 0, done.stderr

    def outside(self):
        """Returns a prefix that runs a command in a new network, which has a route to the API server but none to the pods."""
        link = f"ip link add eth0 up type veth peer name out$$ netns {self._holder.pid}; ip address add 10.80.0.2/24 dev eth0"
        script = f'{link}; ip link set lo up; {" ".join(self.enter())} ip link set out$$ up master uplink; exec "$@"'
        return "unshare", "--net", "sh", "-ec", script, "sh"

    def pods(self):
        return {pod["metadata"]["name"]: pod for pod in json.loads(self.run("kubectl", "get", "pods", "--output=json").stdout)["items"]}

    def start(self, runs, *arguments):
        argv = [*self.enter(), *command(*arguments)]
        return subprocess.Popen(
            argv, stdin=subprocess.DEVNULL, stdout=-1, stderr=-1, text=True, env=environment(runs), start_new_session=True
        )

    def ordeal(self, runs, *arguments, prefix=()):
        return self.run(*prefix, *command(*arguments), env=environment(runs), stdin=subprocess.DEVNULL)

    def close(self):
        """The first process exits, which ends all others in its PID namespace."""
        self._holder.communicate()
