/**
 * Messages of some 100 bytes that are acknowledged, so many in flight over all devices. The same bytes from
 * the same generator, each device with a connection of its own, go to one gateway, to a site of three with
 * copies, and to JetStream in three servers as it is and with each write synced. All are on one disk and have
 * the same processors; a side begins when the one before has nothing left to do.
 */
import { spawnSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { builtRelease } from "../../test/released/built-release.ts";
import type { LoadJob, LoadResult } from "../load/load-generator.ts";
import { Child, ROOT, SOURCE_CLI } from "../support/child.ts";
import { type GatewayProcess, SITE, startGateway } from "../support/gateway-process.ts";
import { interleave, scaled, short } from "../support/measure.ts";
import type { BenchRow } from "../support/rows.ts";
import { type CopiedRound, EARLIER_VERSION, type SideName, toRows } from "./copied-rows.ts";
import { type NatsServers, natsBinary, natsVersion, startNats } from "./nats-servers.ts";
import type { SiteSuiteOptions } from "./site.ts";
import { startBroker, startSite } from "./site-process.ts";

/** Messages a round by what is in flight. */
const COUNTS = { 1: 600, 64: 6_400, 256: 12_800 } as const;
const DEVICES_MAX = 64;
/** Makes 101 to 107 bytes. */
const READINGS = 6;

type Work = Omit<LoadJob, "port" | "counting">;

interface Side {
  /** Where the next round goes. */
  port(): Promise<number> | number;
  readonly counting: LoadJob["counting"];
  readonly cpuS: () => number;
  /** Resolves when all that was acknowledged so far has gone its way. */
  readonly settled: (messages: number) => Promise<unknown>;
  /** Sum of the CRC-32 of all that it has. */
  readonly content?: () => Promise<{ readonly messages: number; readonly checksum: number }>;
}

export async function copiedRows(options: SiteSuiteOptions): Promise<BenchRow[]> {
  const { rounds, scale, folder, say } = options;
  const binary = options.nats === false ? undefined : natsBinary();
  const children: Child[] = [];
  const stops: (() => Promise<void>)[] = [];
  try {
    const { sides, isSynced } = await openSides({ ...options, binary, children, stops });
    const measured = new Map<string, readonly CopiedRound[]>();
    let [boot, total, checksum] = [0, 0, 0];
    for (const [text, usual] of Object.entries(COUNTS)) {
      const inFlight = Number(text);
      const devices = Math.min(inFlight, DEVICES_MAX);
      const messagesPerDevice = Math.ceil(scaled(usual, scale, inFlight) / devices);
      const job = { site: SITE, devices, messagesPerDevice, readings: READINGS, window: inFlight / devices };
      const before = { boot, total };
      const run = (name: SideName, side: Side, generator: Child) => async (round: number) => {
        boot = before.boot + round + 1;
        total = before.total + (round + 1) * devices * messagesPerDevice;
        const result = await roundOf(side, generator, { work: { ...job, boot }, total, folder });
        if (name === "one") checksum = (checksum + result.checksum) >>> 0;
        say(
          `round ${round}/${rounds} ${name}, ${inFlight} in flight: ${short(result.perSecond)}/s, ${Math.round(result.cpuUs)} us of processor a message, generator ${Math.round(result.generatorCpu * 100)} % of a core`,
        );
        return result;
      };
      const results = await interleave(
        rounds,
        Object.fromEntries(sides.map(({ name, side, generator }) => [name, run(name, side, generator)])),
      );
      for (const [name, all] of results) measured.set(`${name} ${inFlight}`, all);
    }
    for (const { name, side } of sides) {
      const content = await side.content?.();
      if (content !== undefined && (content.messages !== total || content.checksum !== checksum))
        throw new Error(`"${name}" has ${content.messages} messages of ${total}, or not the same.`);
    }
    const version = binary === undefined ? undefined : natsVersion(binary);
    return toRows({ measured, inFlight: Object.keys(COUNTS).map(Number), version, isSynced });
  } catch (error) {
    const obituaries = children.map((child) => child.obituary).filter((text) => text !== undefined);
    throw new Error([...obituaries, (error as Error).message].join("\n"), { cause: error });
  } finally {
    await Promise.all(stops.map((stop) => stop().catch(() => undefined)));
  }
}

async function roundOf(
  side: Side,
  generator: Child,
  { work, total, folder }: { readonly work: Work; readonly total: number; readonly folder: string },
): Promise<CopiedRound> {
  const port = await side.port();
  const before = side.cpuS();
  generator.send({ ...work, port, counting: side.counting });
  const result = (await generator.next("result")) as unknown as LoadResult;
  await side.settled(total);
  const cpuUs = ((side.cpuS() - before) * 1e6) / result.messages;
  // What it left in memory must not be written while the next is measured.
  spawnSync("sync", ["--file-system", folder]);
  return {
    perSecond: (result.messages / result.elapsedMs) * 1000,
    cpuUs,
    generatorCpu: result.cpuMs / result.elapsedMs,
    checksum: result.checksum,
  };
}

interface NamedSide {
  readonly name: SideName;
  readonly side: Side;
  /** One each, so that neither's code is compiled for the other's. */
  readonly generator: Child;
}

/** Starts every side's processes; notes them in `children` and how to stop them in `stops`. */
async function openSides(
  options: SiteSuiteOptions & {
    readonly binary: string | undefined;
    readonly children: Child[];
    readonly stops: (() => Promise<void>)[];
  },
): Promise<{ readonly sides: readonly NamedSide[]; readonly isSynced: boolean }> {
  const { folder, cli = SOURCE_CLI, nodeArgs = [], binary, children, stops } = options;
  const sides: NamedSide[] = [];
  const add = (name: SideName, side: Side): void => {
    const generator = Child.node(`load generator of ${name}`, [join(ROOT, "bench/load/load-generator.ts")]);
    stops.push(() => generator.stop());
    sides.push({ name, side, generator });
  };
  const keep = (child: Child): void => {
    children.push(child);
    stops.push(() => child.stop());
  };
  const own = join(folder, "one");
  mkdirSync(own);
  const broker = await startBroker();
  keep(broker.child);
  const one = await startGateway({ folder: own, cli, nodeArgs, brokerPort: broker.port });
  keep(one.child);
  add("one", oneGateway(one, broker));
  const addSite = async (name: SideName, program: string): Promise<void> => {
    const site = await startSite({ folder: join(folder, name), cli: program, nodeArgs });
    stops.push(() => site.close());
    children.push(...site.gateways.map(({ child }) => child));
    await site.settled();
    add(name, {
      port: () => site.brokerPort,
      counting: "durable",
      cpuS: () => site.cpuS(),
      settled: site.level,
    });
  };
  await addSite("copies", cli);
  if (options.hasEarlier) {
    const program = cli === SOURCE_CLI ? "host/cli/main.ts" : "dist/cli.js";
    await addSite("earlier", join(builtRelease(EARLIER_VERSION, options.say), program));
  }
  if (binary === undefined) return { sides, isSynced: false };
  const synced = await startNats({ folder: join(folder, "nats-synced"), binary, isSynced: true });
  synced.children.forEach(keep);
  add("synced", jetStream(synced));
  const usual = await startNats({ folder: join(folder, "nats"), binary, isSynced: false });
  usual.children.forEach(keep);
  add("unsynced", jetStream(usual));
  return { sides, isSynced: synced.isSynced };
}

function oneGateway(gateway: GatewayProcess, broker: { readonly child: Child; readonly port: number }): Side {
  return {
    ...{ port: () => broker.port, counting: "durable" },
    cpuS: () => gateway.child.usage().cpuS + broker.child.usage().cpuS,
    settled: (messages) => gateway.settled(messages * READINGS),
  };
}

function jetStream({ children, leader, content }: NatsServers): Side {
  return {
    ...{ port: leader, counting: "stored", content },
    cpuS: () => children.reduce((sum, child) => sum + child.usage().cpuS, 0),
    settled: async () => undefined,
  };
}
