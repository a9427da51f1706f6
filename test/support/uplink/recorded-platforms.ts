/**
 * What real machines have shown, cut to the lines that detection reads and without mount options. Each names
 * where it was published.
 */
import type { Platform } from "../../../host/io/machine/platform.ts";

interface Recording {
  readonly source: string;
  readonly files: Record<string, string>;
  readonly variables?: Record<string, string>;
  readonly machine?: { readonly cores: number; readonly memoryBytes: number };
  readonly data: string;
  readonly found: Partial<Platform>;
}

const [CGROUP, CPU, MOUNTS] = ["/proc/self/cgroup", "/proc/cpuinfo", "/proc/self/mountinfo"];
const CONTROLLER = {
  source: "Wiren Board controller, github.com/wirenboard/wb-mqtt-metrics, test/test_metrics.py",
  files: {
    [MOUNTS]: [
      "30 1 179:2 / / rw shared:1 - ext4 /dev/root rw",
      "31 30 0:19 / /run rw shared:5 - tmpfs tmpfs rw",
      "36 30 179:6 / /mnt/data rw shared:29 - ext4 /dev/mmcblk0p6 rw",
    ].join("\n"),
  },
};
const FIRECRACKER = {
  [CPU]: "flags\t\t: aes xsave avx f16c rdrand hypervisor lahf_lm cmp_legacy\n",
  [MOUNTS]: "32 2 254:0 / / rw - ext4 /dev/vda rw\n",
};

export const RECORDED: readonly Recording[] = [
  { ...CONTROLLER, data: "/var/lib/tardigrade", found: { storage: "SD card" } },
  { ...CONTROLLER, data: "/mnt/data/tardigrade", found: { storage: "SD card" } },
  { ...CONTROLLER, data: "/run/tardigrade", found: { storage: "temporary storage" } },
  {
    source: "Raspberry Pi 4, github.com/unixabg/cryptmypi/issues/49",
    files: {
      [CPU]: "model name\t: ARMv7 Processor rev 3 (v7l)\nFeatures\t: half thumb fastmult vfp edsp neon\n",
    },
    data: "/data",
    found: { kind: "bare Linux" },
  },
  {
    source: "Firecracker, our own",
    files: FIRECRACKER,
    data: "/data",
    found: { kind: "virtual machine", storage: "disk" },
  },
  {
    source: "Firecracker with Docker's marker, a cgroup and a tmpfs, our own",
    files: {
      ...FIRECRACKER,
      "/.dockerenv": "",
      [CGROUP]: "1:cpu:/half\n0::/\n",
      "/sys/fs/cgroup/cpu/half/cpu.cfs_quota_us": "50000\n",
      "/sys/fs/cgroup/cpu/half/cpu.cfs_period_us": "100000\n",
      [MOUNTS]: `${FIRECRACKER[MOUNTS]}72 52 0:44 / /data rw - tmpfs tmpfs rw\n`,
    },
    data: "/data",
    found: { kind: "container", cores: 0.5, storage: "temporary storage" },
  },
  {
    source: "Podman, github.com/podman-container-tools/podman/issues/10602",
    files: {
      [CGROUP]:
        "11:memory:/machine.slice/libpod-2521e906f0a0c758c3a7dc4fd68c197e32e96abb4b36807d0b0ede6d014a7c24.scope\n",
    },
    data: "/data",
    found: { kind: "container" },
  },
  {
    source: "Kubernetes 1.25 on containerd, github.com/open-telemetry/opentelemetry-java/issues/4730",
    files: {
      [CGROUP]:
        "11:devices:/system.slice/containerd.service/kubepods-pod87a18a64_b74a_454a_b10b_a4a36059d0a3.slice:cri-containerd:05c48c82caff3be3d7f1e896981dd410e81487538936914f32b624d168de9db0\n",
    },
    data: "/data",
    found: { kind: "Kubernetes pod" },
  },
  {
    source: "Kubernetes on Docker, github.com/open-telemetry/opentelemetry-java/pull/4732",
    files: {
      [CGROUP]:
        "11:pids:/kubepods.slice/kubepods-besteffort.slice/kubepods-besteffort-pod82f40de6_1226_4577_ab35_2f378b9f5e49.slice/docker-ca0587256640e2964fb4656da0d99828966f90ba96a29a650860e0ca63e8eced.scope\n",
    },
    data: "/data",
    found: { kind: "Kubernetes pod" },
  },
  {
    source: "a pod of EKS 1.24, github.com/open-telemetry/opentelemetry-js/issues/3614",
    files: { [MOUNTS]: "1320 1357 0:377 / / rw master:247 - overlay overlay rw\n" },
    data: "/data",
    found: { storage: "temporary storage" },
  },
  {
    source: "WebContainer, by envinfo in a report about stackblitz.com/edit/vitest-dev-vitest-fbcukv",
    files: {},
    variables: { SHELL: "/bin/jsh" },
    machine: { cores: 8, memoryBytes: 0 },
    data: "/home/data",
    found: { kind: "WebAssembly host", memoryMb: 0, storage: "temporary storage" },
  },
  {
    source: "AWS Lambda, github.com/haseebnqureshi/serverless-hq/issues/13",
    files: {},
    variables: {
      AWS_LAMBDA_FUNCTION_NAME: "serverless-hq-basic-example-dev-hello",
      AWS_LAMBDA_FUNCTION_MEMORY_SIZE: "1024",
    },
    data: "/tmp/data",
    found: { kind: "serverless function", memoryMb: 1024, storage: "temporary storage" },
  },
];
