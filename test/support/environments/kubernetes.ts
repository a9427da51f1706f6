/**
 * A Kubernetes cluster with one node. The kubelet, kube-proxy and containerd run in the guest. The control
 * plane changes nothing on its machine, so it runs on this one's loopback, where it needs far less CPU time.
 */
import type { ChildProcess } from "node:child_process";
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort } from "../../../host/io/free-ports.ts";
import { certificateAuthority } from "../certificates.ts";
import { ended } from "../processes.ts";
import { until } from "../until.ts";
import { outputOf } from "./cache.ts";
import { GUEST_ADDRESS, Guest, type GuestOptions, HOST_ADDRESS, PATIENTLY, spawnTied } from "./guest.ts";
import { type GuestDisks, kubernetesPrograms } from "./guest-disks.ts";

/** The API server connects to the node by this name, and so reaches the port that QEMU forwards. */
export const NODE = "localhost";

const CONTAINERD = `version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
cni.bin_dir = "/usr/lib/cni"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options.SystemdCgroup = true`;

const POD_NETWORK = {
  cniVersion: "1.0.0",
  name: "pods",
  plugins: [
    { type: "bridge", isDefaultGateway: true, ipam: { type: "host-local", subnet: "10.244.0.0/24" } },
  ],
};

export class Cluster {
  readonly guest: Guest;
  readonly #folder = mkdtempSync(join(tmpdir(), "tardigrade-kubernetes-"));
  readonly #programs = kubernetesPrograms();
  readonly #running = new Map<string, ChildProcess>();
  readonly #ports: Readonly<Record<"api" | "kubelet" | "etcd" | "etcdPeer", number>>;
  readonly #authority = certificateAuthority("cluster");
  /** Every component uses this pair, as a server and as a client. */
  readonly #keys = this.#authority.issue("admin/O=system:masters");

  static async create(disks: GuestDisks, forwards: GuestOptions["forwards"]): Promise<Cluster> {
    return new Cluster(disks, forwards, await freePort(4));
  }

  private constructor(disks: GuestDisks, forwards: GuestOptions["forwards"], api: number) {
    const kubelet = api + 1;
    this.#ports = { api, kubelet, etcd: api + 2, etcdPeer: api + 3 };
    this.guest = new Guest(disks, { forwards: { ...forwards, [kubelet]: kubelet }, hostPort: api });
  }

  /** The node gets the Dockerfile's image under the name `image`. */
  async start(image: string): Promise<void> {
    await this.guest.start();
    await this.#prepareNode(image);
    await this.#startControlPlane();
    await this.startNode();
    await this.kubectl("wait", "--for=create", `node/${NODE}`, "--timeout=15m");
    await this.kubectl("wait", "--for=condition=Ready", `node/${NODE}`, "--timeout=15m");
  }

  /** Call this again after a power cut. */
  async startNode(): Promise<void> {
    const run = "systemd-run --working-directory=/etc/kubernetes";
    const common = `--kubeconfig=kubeconfig --hostname-override=${NODE}`;
    // kube-proxy exits if it starts before the kernel has loaded this module.
    await this.guest.shell(`modprobe nf_conntrack
      systemctl start containerd
      ${run} --unit=kubelet kubelet ${common} --config=kubelet.json --node-ip=${GUEST_ADDRESS}
      ${run} --unit=kube-proxy kube-proxy ${common}`);
  }

  kubectl(...args: readonly string[]): Promise<string> {
    const own = ["--kubeconfig=kubeconfig", "--cache-dir=cache"];
    return outputOf(join(this.#programs, "kubectl"), [...own, ...args], this.#folder);
  }

  /** Writes a file into the folder in which kubectl runs. */
  write(name: string, text: string): void {
    writeFileSync(join(this.#folder, name), text);
  }

  async close(): Promise<void> {
    await this.guest.close();
    for (const child of this.#running.values()) if (child.kill("SIGKILL")) await ended(child);
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #prepareNode(image: string): Promise<void> {
    const kubelet = {
      apiVersion: "kubelet.config.k8s.io/v1beta1",
      kind: "KubeletConfiguration",
      port: this.#ports.kubelet,
      cgroupDriver: "systemd",
      runtimeRequestTimeout: "15m",
      tlsCertFile: "cert.pem",
      tlsPrivateKeyFile: "key.pem",
      authentication: { x509: { clientCAFile: "ca.pem" } },
    };
    for (const [name, text] of this.#credentials(HOST_ADDRESS))
      await this.guest.write({ [`/etc/kubernetes/${name}`]: text });
    await this.guest.write({
      "/etc/kubernetes/kubelet.json": JSON.stringify(kubelet),
      "/etc/containerd/config.toml": CONTAINERD,
      "/etc/cni/net.d/pods.conflist": JSON.stringify(POD_NETWORK),
    });
    await this.guest.shell(`systemctl start containerd
      export CONTAINERD_NAMESPACE=k8s.io
      ctr images import /product/pause.tar
      ctr images import /product/tardigrade.tar
      ctr images tag docker.io/library/tardigrade:latest ${image}
      sync`);
  }

  async #startControlPlane(): Promise<void> {
    for (const [name, text] of this.#credentials("127.0.0.1")) this.write(name, text);
    const [etcd, peer] = [this.#ports.etcd, this.#ports.etcdPeer].map((port) => `http://127.0.0.1:${port}`);
    this.#spawn("etcd", "/usr/bin", [
      `--listen-client-urls=${etcd} --advertise-client-urls=${etcd} --listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer} --initial-cluster=default=${peer}`,
    ]);
    this.#spawn("kube-apiserver", this.#programs, [
      `--etcd-servers=${etcd} --bind-address=127.0.0.1 --secure-port=${this.#ports.api}`,
      `--advertise-address=${HOST_ADDRESS} --endpoint-reconciler-type=none`,
      "--service-cluster-ip-range=10.96.0.0/24 --authorization-mode=RBAC --client-ca-file=ca.pem",
      "--tls-cert-file=cert.pem --tls-private-key-file=key.pem --service-account-issuer=https://localhost",
      "--service-account-key-file=cert.pem --service-account-signing-key-file=key.pem",
      "--kubelet-client-certificate=cert.pem --kubelet-client-key=key.pem",
      "--kubelet-preferred-address-types=Hostname",
    ]);
    await until("the API server is ready", () => this.#isReady(), PATIENTLY);
    const common = "--kubeconfig=kubeconfig --leader-elect=false --secure-port=0";
    this.#spawn("kube-scheduler", this.#programs, [common]);
    this.#spawn("kube-controller-manager", this.#programs, [
      common,
      "--node-monitor-grace-period=15m --flex-volume-plugin-dir=plugins",
    ]);
  }

  #isReady(): Promise<boolean> {
    for (const [name, { exitCode }] of this.#running)
      if (exitCode !== null) throw new Error(readFileSync(join(this.#folder, `${name}.log`), "utf8"));
    return this.kubectl("get", "--raw=/readyz").then(Boolean, () => false);
  }

  #spawn(name: string, folder: string, flags: readonly string[]): void {
    const child = spawnTied(join(folder, name), flags.join(" ").split(" "), this.#folder);
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (chunk: Buffer) => appendFileSync(join(this.#folder, `${name}.log`), chunk));
    this.#running.set(name, child);
  }

  /** Returns the names and texts of the files that a client of the API server at `address` needs. */
  #credentials(address: string): [string, string][] {
    const server = `https://${address}:${this.#ports.api}`;
    const cluster = { server, "tls-server-name": "localhost", "certificate-authority": "ca.pem" };
    const kubeconfig = JSON.stringify({
      apiVersion: "v1",
      kind: "Config",
      clusters: [{ name: "test", cluster }],
      users: [{ name: "test", user: { "client-certificate": "cert.pem", "client-key": "key.pem" } }],
      contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
      "current-context": "test",
    });
    const { cert, key } = this.#keys;
    return Object.entries({ kubeconfig, "ca.pem": this.#authority.cert, "cert.pem": cert, "key.pem": key });
  }
}
