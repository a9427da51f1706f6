/**
 * How long a device waits when the gateway that serves it is killed (`kill -9`): from the signal to the first
 * word, on the device's own topic, that a message is durable which was not before. The devices are virtual
 * boards with the real firmware, a message a second each.
 */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { systemClock } from "../../host/io/clock.ts";
import { decodeMessage } from "../../protocols/message.ts";
import { deviceTopic } from "../../protocols/topic.ts";
import { buildImage, startBoards } from "../support/board-processes.ts";
import { SITE } from "../support/gateway-process.ts";
import { hex, median, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import type { SiteSuiteOptions } from "./site.ts";
import { nameOf, type Site, startSite } from "./site-process.ts";

export interface TakeoverCase {
  /** The default without. */
  readonly leaseSeconds?: number;
  readonly told: string;
  readonly boundMs: number;
  readonly kills: number;
}

const USUAL: TakeoverCase = { told: "the default lease", boundMs: 12_000, kills: 5 };
export const QUICK: TakeoverCase = { leaseSeconds: 2, told: "a lease of 2 s", boundMs: 3_000, kills: 9 };
const BOARDS = 12;
const LIMIT_MS = 60_000;
const LOOK_MS = 5;
const GATEWAYS = 3;

export async function takeoverRows(
  options: SiteSuiteOptions,
  cases: readonly TakeoverCase[] = [USUAL, QUICK],
): Promise<BenchRow[]> {
  const image = await buildImage("bench/apps/heartbeat/app.ts", join(options.folder, "image"));
  const rows: BenchRow[] = [];
  for (const one of cases) rows.push(await caseRow(options, one, image));
  return rows;
}

async function caseRow(options: SiteSuiteOptions, one: TakeoverCase, image: string): Promise<BenchRow> {
  const { folder, say, scale, cli, nodeArgs } = options;
  const { leaseSeconds, told, boundMs } = one;
  const own = join(folder, `takeover-${leaseSeconds ?? "default"}`);
  mkdirSync(own);
  const more = { ...(cli === undefined ? {} : { cli }), ...(nodeArgs === undefined ? {} : { nodeArgs }) };
  const site = await startSite({
    folder: own,
    ...more,
    ...(leaseSeconds === undefined ? {} : { leaseSeconds }),
  });
  const boards = startBoards({ port: site.brokerPort, count: BOARDS, image, ...more });
  const watch = await watchDurable(site.brokerPort);
  const gaps: number[] = [];
  const kills = scaled(one.kills, scale);
  try {
    await boards.until(({ connected }) => connected === BOARDS);
    for (let kill = 0; kill < kills; kill += 1) {
      const found = await gapsOf(site, watch, kill % GATEWAYS);
      say(`kill ${kill + 1}/${kills} with ${told}: ${found.map((ms) => Math.round(ms)).join(", ")} ms`);
      gaps.push(...found);
    }
  } finally {
    await watch.close();
    await boards.child.stop();
    await site.close();
  }
  return benchRow({
    claim: `a device's gateway killed, with ${told}: to its next acknowledged message`,
    ...{ unit: "ms", better: "less", ours: median(gaps), goal: 1, checksum: hex(gaps.length) },
    peer: { name: "bound", version: "", value: boundMs },
    note: `${Math.round(Math.min(...gaps))} to ${Math.round(Math.max(...gaps))} ms for ${gaps.length} devices in ${kills} kills`,
  });
}

interface Watch {
  /** What each device was last told, as one rising number. */
  readonly durable: ReadonlyMap<string, number>;
  close(): Promise<void>;
}

async function watchDurable(port: number): Promise<Watch> {
  const durable = new Map<string, number>();
  const client = await connectAsync(`mqtt://127.0.0.1:${port}`);
  client.on("message", (topic, payload) => {
    const decoded = decodeMessage(payload);
    const { message } = decoded.ok ? decoded : { message: undefined };
    if (message?.kind !== "durableAck" && message?.kind !== "welcome") return;
    durable.set(topic, Math.max(durable.get(topic) ?? 0, message.boot * 2 ** 32 + message.seq));
  });
  await client.subscribeAsync(deviceTopic(SITE, "+", "down"));
  return { durable, close: () => client.endAsync(true) };
}

/** One for each device that the gateway served; the gateway is started again before it returns. */
async function gapsOf(site: Site, { durable }: Watch, at: number): Promise<number[]> {
  const clock = systemClock();
  const pause = (ms: number) => new Promise<void>((resolve) => clock.alarm(ms, resolve));
  const endMs = clock.monotonicMs() + LIMIT_MS;
  let served: readonly string[] = [];
  // Another one may have all of so few for a moment.
  while (served.length === 0) {
    await site.settled();
    const devices = (await site.gateways[(at + 1) % GATEWAYS]?.devices()) ?? [];
    const topics = devices
      .filter(({ servedBy }) => servedBy === nameOf(at))
      .map(({ id }) => deviceTopic(SITE, id, "down"));
    if (topics.every((topic) => durable.has(topic))) served = topics;
    if (clock.monotonicMs() > endMs) throw new Error(`${nameOf(at)} serves no device.`);
    await pause(LOOK_MS);
  }
  await site.kill(at);
  const killedMs = clock.monotonicMs();
  const before = new Map(served.map((topic) => [topic, durable.get(topic) as number]));
  const gaps: number[] = [];
  while (before.size > 0) {
    await pause(LOOK_MS);
    const nowMs = clock.monotonicMs();
    for (const [topic, last] of before) {
      if ((durable.get(topic) as number) <= last) continue;
      gaps.push(nowMs - killedMs);
      before.delete(topic);
    }
    if (nowMs > killedMs + LIMIT_MS) throw new Error(`Nobody serves ${[...before.keys()].join(", ")}.`);
  }
  await site.start(at);
  return gaps;
}
