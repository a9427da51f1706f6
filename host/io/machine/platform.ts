/** Where this process runs, and on what its data lies: read from /proc, /sys and the environment. */
import { existsSync, readdirSync, realpathSync } from "node:fs";
import { availableParallelism, totalmem } from "node:os";
import { dirname, resolve } from "node:path";
import { memoryLimits, processorLimit, type ReadText, textOf } from "./cgroup.ts";

/** All that is looked at, so that a test can stand in for any machine. */
export interface System {
  readonly read: ReadText;
  readonly exists: (path: string) => boolean;
  /** The names in a folder; none where there is no folder. */
  readonly list: (path: string) => readonly string[];
  readonly variables: Readonly<Record<string, string | undefined>>;
  readonly versions: Readonly<Record<string, string | undefined>>;
  readonly memoryBytes: number;
  readonly cores: number;
}

interface Kind {
  readonly kind: string;
  /** For the reference. */
  readonly sign: string;
  readonly is: (system: System) => boolean;
}

const FUNCTION_VARIABLES = ["AWS_LAMBDA_FUNCTION_NAME", "FUNCTION_TARGET", "FUNCTIONS_WORKER_RUNTIME"];

/** The innermost first: a pod is also a container, and often in a virtual machine. */
export const KINDS = [
  {
    kind: "WebAssembly host",
    sign: "`process.versions.webcontainer`, or its shell `/bin/jsh`",
    is: ({ versions, variables: { SHELL } }) => "webcontainer" in versions || SHELL === "/bin/jsh",
  },
  {
    kind: "serverless function",
    sign: FUNCTION_VARIABLES.map((name) => `\`${name}\``).join(", "),
    is: ({ variables }) => FUNCTION_VARIABLES.some((name) => variables[name]),
  },
  {
    kind: "Kubernetes pod",
    sign: "`KUBERNETES_SERVICE_HOST`, its cgroup, or the kubelet's `/etc/hosts`",
    is: isPod,
  },
  {
    kind: "container",
    sign: "the marker file of Docker, Podman or systemd, its cgroup, or a mounted `/etc/hostname`",
    is: ({ exists, read }) =>
      ["/.dockerenv", "/run/.containerenv", "/run/systemd/container"].some((path) => exists(path)) ||
      /\/(docker|libpod|lxc)[-/.][^\n]*[0-9a-f]{12}/.test(read("/proc/self/cgroup")) ||
      // containerd leaves no marker, and with cgroup version 2 every container's group is "/".
      mountsOf(read).some(({ point }) => point === "/etc/hostname/"),
  },
  {
    kind: "virtual machine",
    sign: "the processor's `hypervisor` flag; on Arm the firmware's vendor",
    is: ({ read }) =>
      /^flags.*\bhypervisor\b/m.test(read("/proc/cpuinfo")) ||
      /QEMU|VMware|Amazon EC2|Google|Xen|Parallels/.test(read("/sys/class/dmi/id/sys_vendor")),
  },
  { kind: "bare Linux", sign: "none of those", is: ({ read }) => read("/proc/cpuinfo") !== "" },
  { kind: "other system", sign: "no `/proc`: macOS, Windows", is: () => true },
] as const satisfies readonly Kind[];

export interface Platform {
  readonly kind: (typeof KINDS)[number]["kind"];
  /** Within the limits of its cgroup, both. A WebAssembly host may not tell its memory: 0. */
  readonly memoryMb: number;
  readonly cores: number;
  /** eMMC counts as a card. Temporary storage goes with the container, the function or the power. */
  readonly storage: "disk" | "SD card" | "network share" | "temporary storage";
}

/** `data` need not exist yet. */
export function detectPlatform(data: string): Platform {
  let folder = resolve(data);
  while (!existsSync(folder) && folder !== dirname(folder)) folder = dirname(folder);
  const { env: variables, versions } = process;
  const machine = { memoryBytes: totalmem(), cores: availableParallelism() };
  const list = (path: string): string[] => (existsSync(path) ? readdirSync(path) : []);
  return platformOf(
    { read: textOf, exists: existsSync, list, variables, versions, ...machine },
    realpathSync(folder),
  );
}

export function platformOf(system: System, folder: string): Platform {
  const { kind } = KINDS.find(({ is }) => is(system)) as (typeof KINDS)[number];
  const limits = memoryLimits(system.read).map(({ memoryBytes }) => memoryBytes);
  const { AWS_LAMBDA_FUNCTION_MEMORY_SIZE: functionMb } = system.variables;
  const storage = storageOf(system, folder);
  // A function in a pod may have a volume that lasts, and its mounts say so.
  const isPassing = (kind === "serverless function" && !isPod(system)) || kind === "WebAssembly host";
  return {
    kind,
    memoryMb: Number(functionMb) || Math.round(Math.min(system.memoryBytes, ...limits) / 2 ** 20),
    cores: Math.min(system.cores, processorLimit(system.read)?.cores ?? system.cores),
    storage: isPassing && storage !== "network share" ? "temporary storage" : storage,
  };
}

function isPod({ variables, read }: System): boolean {
  return (
    "KUBERNETES_SERVICE_HOST" in variables ||
    read("/proc/self/cgroup").includes("kubepods") ||
    mountsOf(read).some(({ root, point }) => point === "/etc/hosts/" && root.endsWith("/etc-hosts"))
  );
}

interface Mount {
  /** major:minor */
  readonly device: string;
  readonly root: string;
  /** Ends in a slash. */
  readonly point: string;
  readonly type: string;
  readonly source: string;
}

/** By proc_pid_mountinfo(5). */
function mountsOf(read: ReadText): Mount[] {
  return read("/proc/self/mountinfo")
    .split("\n")
    .filter(Boolean)
    .map((line) => {
      const [own = "", general = ""] = line.split(" - ");
      const [, , device = "", root = "", point = ""] = own.split(" ");
      const [type = "", source = ""] = general.split(" ");
      return { device, root, type, source, point: point.replaceAll("\\040", " ").replace(/\/?$/, "/") };
    });
}

const MMC_MAJOR = "179:";
/** Without a named volume, Docker and Podman make one with a random name, which the next container does not get. */
const PASSING_VOLUME = /kubernetes\.io~empty-dir|\/volumes\/[0-9a-f]{64}\/_data/;

/** Of the mounts above the folder the deepest counts, and of equal ones the last. */
function storageOf(system: System, folder: string): Platform["storage"] {
  const mount = mountsOf(system.read)
    .filter(({ point }) => `${folder}/`.startsWith(point))
    .sort((a, b) => a.point.length - b.point.length)
    .at(-1);
  if (mount === undefined) return "disk";
  if (/^(tmpfs|ramfs|overlay)$/.test(mount.type) || PASSING_VOLUME.test(mount.root))
    return "temporary storage";
  if (/^(nfs4?|cifs|smb3|ceph|fuse\.(sshfs|glusterfs|gcsfuse))$/.test(mount.type)) return "network share";
  const isCard =
    mount.device.startsWith(MMC_MAJOR) ||
    mount.source.startsWith("/dev/mmcblk") ||
    liesOnCard(system, `/sys/dev/block/${mount.device}`);
  return isCard ? "SD card" : "disk";
}

/** An encrypted or logical volume names the devices under it, which may be such volumes again. */
function liesOnCard(system: System, device: string): boolean {
  return system
    .list(`${device}/slaves`)
    .some((name) => name.startsWith("mmcblk") || liesOnCard(system, `/sys/class/block/${name}`));
}
