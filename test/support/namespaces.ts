/**
 * Processes in network namespaces of their own, behind this one (`unshare --net`), which forwards their
 * packets to each other or drops them by the kernel's packet filter. Namespaces and all that is in them end
 * with the processes.
 *
 * ```
 *   this namespace, packet filter ──┬── 10.77.1.2 process 1
 *                                   ├── 10.77.2.2 process 2
 *                                   └── …
 * ```
 */
import { type ChildProcess, type SpawnOptions, spawn, spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { type Ran, run } from "./processes.ts";

/**
 * Returns the arguments with which `unshare` runs a command in namespaces of its own. Nothing that the
 * command starts or mounts outlives it, or reaches a network beyond its own.
 */
export function isolated(command: readonly string[]): readonly string[] {
  const asRoot = process.getuid?.() === 0 ? [] : ["--map-root-user"];
  return [...asRoot, "--net", "--pid", "--kill-child", "--mount-proc", ...command];
}

export function runIsolated(command: readonly string[]): Promise<Ran> {
  return run("unshare", isolated(command));
}

/** This namespace, as the others reach it, whichever of them there are. */
export const HUB = "10.77.0.1";
const hubOf = (id: number): string => `10.77.${id}.1`;
export const addressOf = (id: number): string => `10.77.${id}.2`;

export function becomeHub(): void {
  must("ip", "link", "set", "lo", "up");
  must("ip", "addr", "add", `${HUB}/32`, "dev", "lo");
  writeFileSync("/proc/sys/net/ipv4/ip_forward", "1");
  must("nft", "add", "table", "ip", "cut");
  must("nft", "add chain ip cut way { type filter hook forward priority 0; }");
}

/** `packets`: those that match, such as `ip saddr 10.77.1.2`, go nowhere. */
export function cutPackets(packets: string): void {
  must("nft", "add", "rule", "ip", "cut", "way", ...packets.split(" "), "counter", "drop");
}
export function heal(): void {
  must("nft", "flush", "chain", "ip", "cut", "way");
}

/** The command must wait for a line on its standard input: the namespace has its address only then. */
export async function startApart(
  id: number,
  command: readonly string[],
  options: SpawnOptions = {},
): Promise<ChildProcess> {
  const child = spawn("unshare", ["--net", ...command], { stdio: ["pipe", "pipe", "inherit"], ...options });
  await new Promise((resolve, reject) => child.once("spawn", resolve).once("error", reject));
  const pid = String(child.pid);
  const inside = (...args: readonly string[]) => must("nsenter", "--target", pid, "--net", ...args);
  // Of a process before, which may go a little later than that.
  spawnSync("ip", ["link", "delete", `hub${id}`]);
  must("ip", "link", "add", `hub${id}`, "type", "veth", "peer", "name", `node${id}`);
  await isApart(pid);
  must("ip", "link", "set", `node${id}`, "netns", pid);
  must("ip", "addr", "add", `${hubOf(id)}/24`, "dev", `hub${id}`);
  must("ip", "link", "set", `hub${id}`, "up");
  inside("ip", "link", "set", "lo", "up");
  inside("ip", "addr", "add", `${addressOf(id)}/24`, "dev", `node${id}`);
  inside("ip", "link", "set", `node${id}`, "up");
  inside("ip", "route", "add", "default", "via", hubOf(id));
  return child;
}

/** Hosts on one switch in this namespace, for what no router passes on: ARP and multicast. */
export const lanAddress = (id: number): string => `10.78.0.${id}`;

/** This namespace is host 1. */
export function becomeSwitch(): void {
  must("ip", "link", "set", "lo", "up");
  must("ip", "link", "add", "lan", "address", "02:00:00:00:00:01", "type", "bridge", "mcast_snooping", "0");
  must("ip", "addr", "add", `${lanAddress(1)}/24`, "dev", "lan");
  must("ip", "link", "set", "lan", "up");
  must("ip", "route", "add", "default", "dev", "lan");
}

/** A namespace with `eth0` on the switch, which lasts as long as this process. */
export async function plugIn(id: number): Promise<ChildProcess> {
  const host = spawn("unshare", ["--net", "cat"], { stdio: ["pipe", "ignore", "inherit"] });
  const pid = String(host.pid);
  await isApart(pid);
  must("ip", "link", "add", `port${id}`, "type", "veth", "peer", "name", "eth0", "netns", pid);
  must("ip", "link", "set", `port${id}`, "master", "lan", "up");
  for (const link of ["lo", "eth0"]) await within(host, ["ip", "link", "set", link, "up"]);
  await readdress(host, id);
  return host;
}

export async function readdress(host: ChildProcess, id: number): Promise<void> {
  await within(host, ["ip", "-4", "addr", "flush", "dev", "eth0"]);
  await within(host, ["ip", "addr", "add", `${lanAddress(id)}/24`, "dev", "eth0"]);
  await within(host, ["ip", "route", "replace", "default", "dev", "eth0"]);
}

export function setCable(id: number, state: "up" | "down"): void {
  must("ip", "link", "set", `port${id}`, state);
}

/** Runs in the namespace of a process that startApart() gave, to its end; gives what it printed. */
export function within(
  child: ChildProcess,
  command: readonly string[],
  options: SpawnOptions = {},
): Promise<string> {
  const args = ["--target", String(child.pid), "--net", "--wd=.", ...command];
  const inner = spawn("nsenter", args, { stdio: ["ignore", "pipe", "pipe"], ...options });
  let [stdout, stderr] = ["", ""];
  inner.stdout?.on("data", (chunk: Buffer) => {
    stdout += chunk;
  });
  inner.stderr?.on("data", (chunk: Buffer) => {
    stderr += chunk;
  });
  return new Promise((resolve, reject) => {
    inner.once("error", reject);
    inner.once("close", (code) => {
      if (code === 0) resolve(stdout);
      else reject(new Error(`${command.join(" ")} ended with ${code}: ${stderr}`));
    });
  });
}

function must(command: string, ...args: readonly string[]): void {
  const { status, stderr, error } = spawnSync(command, args, { encoding: "utf8" });
  if (status !== 0) throw error ?? new Error(`${command} ${args.join(" ")}: ${stderr}`);
}

/** Until unshare has done its work the process is still in ours. */
async function isApart(pid: string): Promise<void> {
  const namespace = (of: string) =>
    spawnSync("readlink", [`/proc/${of}/ns/net`], { encoding: "utf8" }).stdout;
  const ours = namespace("self");
  for (let tries = 0; namespace(pid) === ours; tries += 1) {
    if (tries === 500) throw new Error("unshare did not give the process a namespace of its own");
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}
