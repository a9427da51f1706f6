/**
 * Run in a network namespace of its own (`unshare --net`): three nodes in namespaces behind it, whose packets
 * to each other it forwards, or drops by the kernel's packet filter. Clients are here, and reach every node
 * all the time: a leader that is cut off still has whom to lie to.
 *
 * ```
 *   clients, packet filter ──┬── 10.77.1.2 node 1
 *      (this namespace)      ├── 10.77.2.2 node 2
 *                            └── 10.77.3.2 node 3
 * ```
 * Namespaces and all that is in them end with the processes. Says one line of JSON a cut, and one with the
 * verdict.
 */
import type { ChildProcess } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { streamChannels } from "../../../host/cluster/client/stream-channel.ts";
import { addressOf, becomeHub, cutPackets, heal, startApart } from "../namespaces.ts";
import { namespacedNetwork } from "./namespaced-network.ts";
import { leaderAmong } from "./node-processes.ts";
import { StoreLoad } from "./store-load.ts";

const IDS = [1, 2, 3];
const LIMIT_MS = 20_000;
const CUTS = {
  "both ways": (address: string) => [`ip saddr ${address}`, `ip daddr ${address}`],
  "what it sends": (address: string) => [`ip saddr ${address}`],
  "what it hears": (address: string) => [`ip daddr ${address}`],
};

async function startNode(id: number, folder: string): Promise<ChildProcess> {
  const program = join(import.meta.dirname, "namespaced-node.ts");
  const child = await startApart(id, [process.execPath, program, String(id), folder]);
  child.stdin?.write("go\n");
  await new Promise<void>((resolve, reject) => {
    child.stdout?.once("data", () => resolve());
    child.once("exit", (code) => reject(new Error(`node ${id} ended with ${code}`)));
  });
  return child;
}

const folder = await mkdtemp(join(tmpdir(), "tardi-namespaces-"));
const children: ChildProcess[] = [];
const load = new StoreLoad({
  endpoints: IDS.map((id) => `127.0.0.${id}:7001`),
  open: streamChannels(namespacedNetwork()),
  ...{ clients: 16, thinkMs: 5, seed: 11 },
});
const statusesBy = (id: number) => load.newClient(1_000, [`127.0.0.${id}:7001`]);
const say = (line: object) => process.stdout.write(`${JSON.stringify(line)}\n`);

async function sought<T>(what: string, look: () => Promise<T | undefined>): Promise<T> {
  const began = performance.now();
  for (;;) {
    const found = await look();
    if (found !== undefined) return found;
    if (performance.now() - began > LIMIT_MS) throw new Error(`It did not come to this: ${what}.`);
    await load.pause(20);
  }
}

async function statusOf(id: number) {
  const client = statusesBy(id);
  const status = await client.status().catch(() => undefined);
  client.close();
  return status;
}

async function cutOff(cut: keyof typeof CUTS): Promise<void> {
  const old = await sought("somebody leads", () => leaderAmong(IDS, statusesBy));
  const others = IDS.filter((id) => id !== old.id);
  for (const packets of CUTS[cut](addressOf(old.id))) cutPackets(packets);
  const next = await sought("another leads in a later term", async () => {
    const leader = await leaderAmong(others, statusesBy);
    return leader !== undefined && leader.term > old.term ? leader : undefined;
  });
  await sought("who is cut off knows that it does not lead", async () => {
    const status = await statusOf(old.id);
    return status !== undefined && status.role !== "leader" ? status : undefined;
  });
  const before = load.acknowledged;
  await load.moreAcknowledged(200, LIMIT_MS);
  const acknowledged = load.acknowledged - before;
  heal();
  await sought("all three are of one mind again", async () => {
    const statuses = await Promise.all(IDS.map(statusOf));
    const leaders = statuses.filter((status) => status?.role === "leader");
    const terms = new Set(statuses.map((status) => status?.term));
    // What was committed during the cut has reached all of them.
    const isThere = statuses.every((status) => status !== undefined && status.applied >= next.commit);
    return leaders.length === 1 && terms.size === 1 && isThere ? true : undefined;
  });
  await load.moreAcknowledged(100, LIMIT_MS);
  say({ cut, old: old.id, next: next.id, acknowledged });
}

let code = 1;
try {
  becomeHub();
  for (const id of IDS) children.push(await startNode(id, folder));
  load.start();
  await load.moreAcknowledged(100, LIMIT_MS);
  for (const cut of Object.keys(CUTS) as (keyof typeof CUTS)[]) await cutOff(cut);
  const violation = await load.judge();
  say({ violation: violation ?? null, acknowledged: load.acknowledged, answered: load.answered });
  code = 0;
} finally {
  load.close();
  for (const child of children) child.kill("SIGKILL");
  await rm(folder, { recursive: true, force: true });
}
process.exit(code);
