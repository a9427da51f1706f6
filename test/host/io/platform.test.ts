/** Environments as people have recorded them, and cases written after the documents. */
import { expect, test } from "vitest";
import { loadLayers } from "../../../host/config/load.ts";
import { choicesFor, platformText } from "../../../host/config/platform-defaults.ts";
import { platformOf } from "../../../host/io/machine/platform.ts";
import { GatewayWorld } from "../../support/gateway/gateway-world.ts";
import { RECORDED } from "../../support/uplink/recorded-platforms.ts";

const MOUNTS = "/proc/self/mountinfo";
const PI = {
  "/proc/cpuinfo": "processor\t: 0\nFeatures\t: fp asimd evtstrm crc32 cpuid\n",
  [MOUNTS]:
    "20 1 179:2 / / rw,noatime shared:1 - ext4 /dev/root rw\n31 20 8:1 / /dat rw - ext4 /dev/sda1 rw\n",
};
const VM = {
  "/proc/cpuinfo": "flags\t\t: fpu vme hypervisor lahf_lm\n",
  [MOUNTS]: "25 1 254:1 / / rw - ext4 /dev/vda1 rw\n",
};
const CONTAINER = {
  ...VM,
  "/proc/self/cgroup": "0::/\n",
  "/sys/fs/cgroup/memory.max": "268435456\n",
  "/sys/fs/cgroup/cpu.max": "50000 100000\n",
  [MOUNTS]: "600 500 0:52 / / rw master:1 - overlay overlay rw,lowerdir=/a\n",
};
const mounted = (files: typeof VM, line: string) => ({ ...files, [MOUNTS]: `${files[MOUNTS]}${line}\n` });
const POD = { variables: { KUBERNETES_SERVICE_HOST: "10.96.0.1" } };
const LAMBDA = { variables: { AWS_LAMBDA_FUNCTION_NAME: "f", AWS_LAMBDA_FUNCTION_MEMORY_SIZE: "1024" } };

function platform(files: Record<string, string>, more: object = {}, data = "/data/my site") {
  const system = {
    read: (path: string) => files[path] ?? "",
    exists: (path: string) => path in files,
    list: (path: string) => files[path]?.split(" ") ?? [],
  };
  return platformOf(
    { ...system, variables: {}, versions: {}, memoryBytes: 2 ** 32, cores: 4, ...more },
    data,
  );
}

test.each(RECORDED)("$source: $found", ({ files, variables = {}, machine, data, found }) => {
  expect(platform(files, { variables, ...machine }, data)).toMatchObject(found);
});

test.each([
  ["bare Linux, 4 cores, 4096 MB, data on SD card", platform(PI), "store.syncPauseMs"],
  [
    "bare Linux, 4 cores, 4096 MB, data on disk",
    platform(mounted(PI, "9 20 8:2 / /data/my\\040site rw - ext4 /dev/sda2 rw")),
    "",
  ],
  [
    // A logical volume in an encrypted one.
    "bare Linux, 4 cores, 4096 MB, data on SD card",
    platform({
      ...mounted(PI, "9 20 254:1 / /data rw - ext4 /dev/mapper/vg-data rw"),
      "/sys/dev/block/254:1/slaves": "dm-0",
      "/sys/class/block/dm-0/slaves": "mmcblk0p3",
    }),
    "store.syncPauseMs",
  ],
  [
    "container, 4 cores, 4096 MB, data on disk",
    platform(mounted(VM, "9 25 254:1 /var/lib/nerdctl/c/hostname /etc/hostname rw - ext4 /dev/vda1 rw")),
    "",
  ],
  [
    "Kubernetes pod, 4 cores, 4096 MB, data on disk",
    platform(mounted(VM, "9 25 254:1 /var/lib/kubelet/pods/p/etc-hosts /etc/hosts rw - ext4 /dev/vda1 rw")),
    "",
  ],
  [
    // What is on its volume is kept as long as anywhere else.
    "serverless function, 4 cores, 4096 MB, data on disk",
    platform(mounted(VM, "9 25 8:16 / /data rw - ext4 /dev/sdb rw"), {
      variables: { ...POD.variables, FUNCTIONS_WORKER_RUNTIME: "node" },
    }),
    "",
  ],
  ["virtual machine, 4 cores, 4096 MB, data on disk", platform(VM), ""],
  [
    "container, 0.5 cores, 256 MB, data on temporary storage",
    platform({ ...CONTAINER, "/.dockerenv": "" }),
    "limits.pendingMb,tracing.ratio",
  ],
  [
    "container, 4 cores, 4096 MB, data on disk",
    platform({ ...VM, "/proc/self/cgroup": "4:memory:/docker/3f2a9c0b77d1e5\n" }),
    "",
  ],
  [
    "Kubernetes pod, 0.5 cores, 256 MB, data on disk",
    platform(mounted(CONTAINER, "9 600 8:16 / /data rw - ext4 /dev/sdb rw"), POD),
    "limits.pendingMb,tracing.ratio",
  ],
  [
    "Kubernetes pod, 4 cores, 4096 MB, data on temporary storage",
    platform(mounted(VM, "9 25 8:1 /p/volumes/kubernetes.io~empty-dir/d /data rw - ext4 /dev/sda1 rw"), POD),
    "",
  ],
  [
    "serverless function, 4 cores, 1024 MB, data on temporary storage",
    platform(VM, LAMBDA),
    "store.state,store.segmentMb,store.retentionMb",
  ],
  [
    "serverless function, 4 cores, 1024 MB, data on network share",
    platform(mounted(VM, "9 25 0:40 / /data rw - nfs4 127.0.0.1:/ rw"), LAMBDA),
    "",
  ],
  [
    "WebAssembly host, 4 cores, memory unknown, data on temporary storage",
    platform({}, { versions: { webcontainer: "1" }, memoryBytes: 0 }),
    "limits.pendingMb,store.state,store.segmentMb,store.retentionMb",
  ],
  ["other system, 4 cores, 4096 MB, data on disk", platform({}), ""],
])("%s", (text, found, keys) => {
  expect([platformText(found), Object.keys(choicesFor(found)).join()]).toEqual([text, keys]);
  // Each choice is a value that the configuration takes.
  loadLayers("", "t.yaml", { overrides: choicesFor(found) });
});

test.each([
  ["ab".repeat(32), "temporary storage"],
  ["tardigrade_data", "disk"],
])("Docker's volume %s counts as %s", (name, storage) => {
  const line = `9 600 8:1 /var/lib/docker/volumes/${name}/_data /data rw - ext4 /dev/sda1 rw`;
  expect(platform(mounted(CONTAINER, line)).storage).toBe(storage);
});

test("the configuration overrules a choice, also with the usual default", () => {
  const { config, chosen } = loadLayers("store: { syncPauseMs: 0 }", "t.yaml", {
    choicesAt: () => choicesFor({ ...platform(PI), memoryMb: 512 }),
  });
  expect(config).toMatchObject({ store: { syncPauseMs: 0, segmentMb: 16 }, limits: { pendingMb: 4 } });
  expect(chosen).toEqual({ "limits.pendingMb": 4 });
});

test("a small container samples less, and traces only where it is told to", () => {
  const ratioOf = (text: string) =>
    loadLayers(text, "t.yaml", { choicesAt: () => choicesFor(platform(CONTAINER)) }).config.tracing?.ratio;
  const texts = ["", "tracing: {}", "otlp: { url: 'http://localhost:4318' }", "tracing: { ratio: 1 }"];
  expect(texts.map(ratioOf)).toEqual([undefined, 0.01, 0.01, 1]);
});

test("with a pause, a hundred readings a second take ten syncs", async () => {
  const world = new GatewayWorld();
  let syncs = 0;
  world.meter.duration = (name = "") => {
    if (name.includes("log_sync")) syncs += 1;
  };
  await world.open({ log: { segmentBytes: 65_536, syncPauseMs: 100 } });
  const device = await world.device("a");
  device.connect();
  await world.clock.advance(500);
  syncs = 0;
  for (let n = 0; n < 130; n += 1) {
    if (n < 100) device.telemetry([n]);
    await world.clock.advance(10);
  }
  expect([world.gateway.device("a")?.counts.readings, syncs]).toEqual([100, 11]);
});
