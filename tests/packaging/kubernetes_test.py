"""The life of the chart's cluster under a real control plane, while the bank runs.

usage: kubernetes_test.py ISOCHRON
"""

import base64
import json
import re
import subprocess
import sys
import time
import urllib.error
from pathlib import Path

import yaml

import containers
import control_plane
from containers import GATEWAY, Container, Image, Link, Mount, Process, run
from control_plane import ControlPlane
from kubelet import OBJECTS, Kubelet
from node_process import UNREPLICATED_SHARDS
from programs import CHART, ROOT, require

LIMIT = 180
ZONES = ["a", "b", "c"]
SERVICE = "db.default.svc.cluster.local"
BUCKET = f"s3://bucket/second?endpoint=http://{GATEWAY}:9000"
VALUES = ["backup.place=/backups/first", "backup.claim=backups", "backup.every=20 seconds",
          "backup.passphraseSecret=passphrase", "monitoring.podMonitor=true",
          "monitoring.alerts=true"]
UNSETTLED_TIME_MASTERS = ("SELECT node FROM isochron.cluster_time"
                          " WHERE cardinality(masters) < 3 OR next_masters IS NOT NULL")


def url_of(host, mode="verify-full"):
    return f"postgresql://isochron@{host}:5433/isochron?sslmode={mode}&sslrootcert=/client/ca.crt"


def host_of(ordinal):
    return f"db-{ordinal}.db-nodes.default.svc.cluster.local"


class Site:
    """A Kubernetes cluster with two machines in each of three zones, and a client outside it."""

    def __init__(self, folder, isochron):
        self.folder = folder
        self.values = list(VALUES)
        self.api = ControlPlane(folder)
        self.image = Image(folder, isochron)
        self.kubelet = Kubelet(self.api, self.image, folder)
        self.client = None
        run("kubectl", "label", "namespace", "default",
            "pod-security.kubernetes.io/enforce=restricted")
        self.add_storage()
        for zone in ZONES:
            for number in range(2):
                self.kubelet.add_machine(f"{zone}{number}", zone)
        for kind in ["PodMonitor", "PrometheusRule"]:
            self.add_kind(kind)
        self.add_secret("passphrase", passphrase="word")

    def add_secret(self, name, **data):
        secret = {"metadata": {"name": name}, "stringData": data}
        self.api.call("POST", f"{OBJECTS}/secrets", secret)

    def add_bucket(self):
        (self.folder / "store/bucket").mkdir(parents=True)
        self.add_secret("s3", AWS_ACCESS_KEY_ID="tester", AWS_SECRET_ACCESS_KEY="pencil")
        with self.kubelet.log_of("rclone").open("w") as log:
            subprocess.Popen(["rclone", "serve", "s3", "--config=", f"--addr={GATEWAY}:9000",
                              "--auth-key=tester,pencil", self.folder / "store"], stderr=log)

    def add_storage(self):
        self.api.call("POST", "/apis/storage.k8s.io/v1/storageclasses", {
            "metadata": {"name": "local",
                         "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
            "provisioner": "kubernetes.io/no-provisioner",
            "volumeBindingMode": "WaitForFirstConsumer"})
        for zone in ZONES:
            for number in range(5):
                self.add_volume(f"{zone}{number}", [zone], "local", "ReadWriteOnce")
        self.add_volume("backups", ZONES, "shared", "ReadWriteMany")
        self.api.call("POST", f"{OBJECTS}/persistentvolumeclaims", {
            "metadata": {"name": "backups"},
            "spec": {"storageClassName": "shared", "accessModes": ["ReadWriteMany"],
                     "resources": {"requests": {"storage": "1Gi"}}}})

    def add_volume(self, name, zones, storage_class, mode):
        term = {"key": "topology.kubernetes.io/zone", "operator": "In", "values": zones}
        self.api.call("POST", "/api/v1/persistentvolumes", {
            "metadata": {"name": name},
            "spec": {"storageClassName": storage_class, "accessModes": [mode],
                     "capacity": {"storage": "20Gi"},
                     "local": {"path": f"{self.folder}/volumes/{name}"},
                     "nodeAffinity": {"required": {"nodeSelectorTerms": [
                         {"matchExpressions": [term]}]}}}})

    def add_kind(self, kind):
        """Adds a kind of the Prometheus Operator, without its schema."""
        plural = f"{kind.lower()}s"
        schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
        self.api.call("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
            "metadata": {"name": f"{plural}.monitoring.coreos.com"},
            "spec": {"group": "monitoring.coreos.com", "scope": "Namespaced",
                     "names": {"kind": kind, "plural": plural},
                     "versions": [{"name": "v1", "served": True, "storage": True,
                                   "schema": {"openAPIV3Schema": schema}}]}})

    def until(self, what, condition):
        deadline = time.monotonic() + LIMIT
        while not condition():
            assert not self.kubelet.faults, self.kubelet.faults
            assert time.monotonic() < deadline, f"never came: {what}"
            time.sleep(0.5)

    def launch_helm(self, *command):
        return subprocess.Popen(["helm", *command, f"--timeout={LIMIT}s"], text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def launch_release(self, *values):
        settings = [f"--set={value}" for value in [*self.values, *values]]
        return self.launch_helm("upgrade", "--install", "--wait", "db", CHART, *settings)

    def await_helm(self, helm):
        self.until("the end of helm", lambda: helm.poll() is not None)
        assert helm.returncode == 0, helm.stdout.read()

    def secret(self, name, key):
        return base64.b64decode(self.api.call("GET", f"{OBJECTS}/secrets/{name}")["data"][key])

    def start_client(self, command, log):
        files = self.folder / "client"
        files.mkdir(exist_ok=True)
        files.chmod(0o777)
        (files / "ca.crt").write_bytes(self.secret("db-tls", "ca.crt"))
        env = {"PGPASSWORD": self.secret("db-password", "password").decode()}
        process = Process(command, self.image.user, env, [Mount(files, "/client")])
        return Container(self.image, Link(), process, self.kubelet.log_of(log))

    def sql(self, text, host=SERVICE):
        """Runs a query from outside, with the first password and authority."""
        command = ["isochron", "sql", "-qAt", "-c", text, url_of(host)]
        passed, output = self.client.execute(command, LIMIT)
        assert passed, output
        return output.splitlines()

    def log_in(self, password, mode="verify-full"):
        command = f"PGPASSWORD={password} isochron sql -c 'SELECT 1' '{url_of(SERVICE, mode)}'"
        return self.client.execute(["sh", "-c", command], LIMIT)

    def in_pod(self, name, *command):
        return self.kubelet.pods[name].main.execute(list(command), LIMIT)

    def log(self, pod):
        path = self.kubelet.log_of(pod)
        return path.read_text(errors="replace") if path.exists() else ""

    def names(self, kind):
        return sorted(one["metadata"]["name"]
                      for one in self.api.call("GET", f"{OBJECTS}/{kind}")["items"])

    def uids(self):
        return [self.kubelet.pods[f"db-{ordinal}"].uid for ordinal in range(3)]

    def statefulset(self):
        return self.api.call("GET", "/apis/apps/v1/namespaces/default/statefulsets/db")

    def may_evict(self, pod):
        try:
            self.api.call("POST", f"{OBJECTS}/pods/{pod}/eviction?dryRun=All", {
                "apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}})
        except urllib.error.HTTPError as error:
            assert error.code == 429, error
            return False
        return True

    def await_members(self, count):
        """Waits for exactly one live node for each pod, and for each shard to be in all zones."""
        wanted = [f"{host_of(ordinal)}:6433|t" for ordinal in range(count)]
        self.until(f"{count} nodes", lambda: wanted == self.sql(
            "SELECT address, live FROM isochron.nodes ORDER BY address"))
        self.until("shards in all zones", lambda: {"a,b,c"} == set(self.sql(
            "SELECT string_agg(zone, ',' ORDER BY zone) FROM isochron.shards"
            " JOIN isochron.nodes ON node = ANY (nodes) GROUP BY shard")))
        self.until("all voters", lambda: not self.sql(UNREPLICATED_SHARDS))
        self.until("the time masters", lambda: not self.sql(UNSETTLED_TIME_MASTERS))

    def transfers(self):
        return int(self.sql("SELECT count(*) FROM bank_transfers")[0])


def install(site):
    site.await_helm(site.launch_release())
    site.client = site.start_client(["sleep", "infinity"], "client")
    # The founder must not stop while it is the only time master, which it is for some seconds.
    site.until("a founder that may stop",
               lambda: site.in_pod("db-0", "bash", "/chart/node.sh", "can-restart")[0])
    assert site.sql("SELECT masters FROM isochron.cluster_time WHERE node = 1") == ["{1,2,3}"]
    site.await_members(3)
    for ordinal in range(3):
        machine = site.api.call("GET", f"{OBJECTS}/pods/db-{ordinal}")["spec"]["nodeName"]
        assert site.sql(f"SELECT zone FROM isochron.nodes WHERE address LIKE 'db-{ordinal}.%'") == [
            machine[0]]
    assert site.sql("SHOW isochron.yield_reads_after") == ["1s"]
    assert site.sql("SELECT name FROM isochron.schedules") == ["/backups/first"]
    rule = json.loads(run("kubectl", "get", "prometheusrule", "db", "--output=json"))
    assert rule["spec"] == yaml.safe_load((ROOT / "packaging/alerts.yml").read_text())
    assert site.in_pod("db-0", "id", "-u") == (True, "999\n")


def refuse_strangers(site):
    for password, mode, why in [("wrong", "verify-full", "password authentication failed"),
                                ("$PGPASSWORD", "disable", "TLS")]:
        passed, output = site.log_in(password, mode)
        assert not passed and why in output, output
    site.sql("CREATE ROLE app LOGIN")
    assert site.sql("SELECT rolsuper FROM pg_roles WHERE rolname = 'app'") == ["f"]
    token = "/var/run/secrets/kubernetes.io/serviceaccount/token"
    assert site.in_pod("db-0", "test", "!", "-e", token)[0]


def restart_node_by_node(site):
    """The rollout begins while another node is down, and must wait for it."""
    site.until("a pod that may be evicted", lambda: site.may_evict("db-2"))
    before = site.uids()
    site.kubelet.down.add("db-0")
    site.until("the budget to hold", lambda: not site.may_evict("db-2"))
    passed, output = site.in_pod("db-2", "bash", "/chart/node.sh", "can-restart")
    assert not passed and "node 1 is down or behind" in output, output
    site.values.append("extraArgs={--max-connections=500}")
    helm = site.launch_release()
    site.until("the hook to wait", lambda: "The node waits before it stops" in site.log("db-2"))
    done = site.transfers()
    site.until("transfers while the hook waits", lambda: site.transfers() > done + 50)
    assert site.uids() == before and site.kubelet.pods["db-2"].main.status() is None
    site.kubelet.down.clear()
    site.await_helm(helm)
    assert not set(site.uids()) & set(before)
    site.await_members(3)
    assert site.sql("SHOW max_connections") == ["500"]
    assert site.sql("SELECT node FROM isochron.nodes ORDER BY node") == ["1", "2", "3"]


def scale_up(site):
    before = site.uids()
    site.await_helm(site.launch_release("nodes=5"))
    site.await_members(5)
    site.until("replicas on all nodes",
               lambda: site.sql("SELECT count(*) FROM isochron.nodes WHERE replicas = 0") == ["0"])
    site.until("five time masters", lambda: ["5"] == site.sql(
        "SELECT DISTINCT cardinality(masters) FROM isochron.cluster_time"))
    assert site.uids() == before
    site.until("the renewed certificate", lambda: "certificates_reloaded" in site.log("db-0"))


def keep_needed_nodes(site):
    site.sql("SELECT isochron.set_replicas(5)")
    helm = site.launch_release("nodes=3")
    site.until("a refused drain", lambda: any(
        "add a node first" in site.log(pod) for pod in list(site.kubelet.pods) if "drain" in pod))
    helm.terminate()
    assert helm.wait() != 0 and site.statefulset()["spec"]["replicas"] == 5
    site.sql("SELECT isochron.set_replicas(3)")


def scale_down(site):
    """A rollback must drain, like the upgrade that was refused."""
    before = site.uids()
    helm = site.launch_helm("rollback", "--wait", "db", "2")
    site.until("fewer pods", lambda: site.statefulset()["spec"]["replicas"] == 3)
    assert site.sql("SELECT count(*) FROM isochron.nodes WHERE replicas > 0", host_of(0)) == ["3"]
    masters = "SELECT DISTINCT cardinality(masters) FROM isochron.cluster_time"
    assert site.sql(masters, host_of(0)) == ["3"]
    site.await_helm(helm)
    site.await_members(3)
    claims = ["backups", "data-db-0", "data-db-1", "data-db-2"]
    site.until("the volumes to go", lambda: site.names("persistentvolumeclaims") == claims)
    assert site.uids() == before


def lose_first_volume(site):
    before = site.kubelet.pods["db-0"]
    site.kubelet.down.add("db-0")
    run("kubectl", "delete", "pvc", "data-db-0", "--wait=false")
    site.until("the node's death", lambda: before.main.status() is not None)
    run("kubectl", "delete", "pod", "db-0")
    site.kubelet.down.clear()
    site.until("a new pod", lambda: site.kubelet.pods["db-0"] is not before
               and site.kubelet.pods["db-0"].ready)
    # The pod is ready only when its former node is rebuilt and removed.
    assert site.in_pod("db-0", "isochron", "sql", "-qAt", "-c",
                       "SELECT node FROM isochron.nodes ORDER BY node") == (True, "2\n3\n6\n")
    site.await_members(3)


def reinstall_without_first_volume(site):
    """The first pod has an empty volume, and no other node answers."""
    transfers = site.transfers()
    (zone,) = site.sql("SELECT zone FROM isochron.nodes WHERE address LIKE 'db-0.%'")
    other_zones = f"--selector=topology.kubernetes.io/zone!={zone}"
    site.await_helm(site.launch_helm("uninstall", "db"))
    site.until("the pods to go", lambda: not site.names("pods"))
    run("kubectl", "delete", "pvc", "data-db-0")
    # This keeps the other pods down, and the new volume out of their zones.
    run("kubectl", "cordon", other_zones)
    seen = len(site.log("db-0"))
    site.add_bucket()
    helm = site.launch_release(f"backup.place={BUCKET}", "backup.credentialsSecret=s3",
                               "yieldReadsAfter=2s")
    site.until("the node to wait", lambda: "server.waiting_to_join" in site.log("db-0")[seen:])
    run("kubectl", "uncordon", other_zones)
    site.await_helm(helm)
    site.await_members(3)
    assert site.log("db-0").count("Founded a new cluster") == 1
    assert site.transfers() == transfers
    assert site.sql("SHOW isochron.yield_reads_after") == ["2s"]
    assert site.sql("SELECT name FROM isochron.schedules") == ["s3://bucket/second"]
    assert "/backups/first" not in site.sql("SELECT name FROM isochron.history_holds")


def verify_backups(site):
    site.until("a backup in the bucket", lambda: "succeeded" in site.sql(
        "SELECT state FROM isochron.jobs WHERE schedule = 's3://bucket/second'"))
    assert site.in_pod("db-1", "sh", "-c", "echo word >/run/isochron/word")[0]
    for place in ["/backups/first", BUCKET]:
        verify = ["isochron", "restore", "--from", place, "--verify"]
        passed, output = site.in_pod("db-1", *verify)
        assert not passed and "passphrase" in output, output
        passed, output = site.in_pod("db-1", *verify, "--passphrase-file=/run/isochron/word")
        assert passed, output


def change_password(site):
    site.api.call("PATCH", f"{OBJECTS}/secrets/db-password", {"stringData": {"password": "second"}})
    run("kubectl", "delete", "pod", "db-2")
    site.until("the new password", lambda: site.log_in("second")[0])
    assert not site.log_in("$PGPASSWORD")[0]


def take(site, step):
    began = time.monotonic()
    step(site)
    assert not site.kubelet.faults, site.kubelet.faults
    print(f"{step.__name__}: {time.monotonic() - began:.0f} s")


def main():
    require(*control_plane.PROGRAMS, "curl", "openssl", "rclone")
    folder = containers.isolate()
    site = Site(folder, sys.argv[1])
    take(site, install)
    take(site, refuse_strangers)
    bank = site.start_client(
        ["isochron", "bank", "--duration=30m", "--clients=2", "--auditors=1", "--accounts=50",
         "--json", "--history=/client/history", *[url_of(host_of(n)) for n in range(3)]], "bank")
    site.until("the bank", lambda: site.sql("SELECT to_regclass('bank_transfers')") != [""])
    for step in [restart_node_by_node, scale_up, keep_needed_nodes, scale_down, lose_first_volume]:
        before = site.transfers()
        take(site, step)
        assert bank.status() is None and site.transfers() > before, site.log("bank")
    assert bank.stop(LIMIT) == 0, site.log("bank")
    verdict = json.loads(site.log("bank"))
    print(verdict)
    assert verdict["ok"] and verdict["reconnects"] > 0
    print(run(sys.argv[1], "check", f"{folder}/client/history"))
    for step in [reinstall_without_first_volume, verify_backups, change_password]:
        take(site, step)
    for log in Path(folder, "logs").glob("db-*"):
        assert not re.search("sql.internal_error|server.second_cluster", site.log(log.name)), log


if __name__ == "__main__":
    main()
