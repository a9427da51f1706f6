/**
 * How fast a gateway has what it missed: one that was away while the others took messages, and one that comes
 * back with an empty folder. From the start of its process until its log and its state have every message.
 */
import { join } from "node:path";
import { systemClock } from "../../host/io/clock.ts";
import type { LoadResult } from "../load/load-generator.ts";
import { Child, ROOT } from "../support/child.ts";
import { SITE } from "../support/gateway-process.ts";
import { hex, median, scaled, short, spread } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import type { SiteSuiteOptions } from "./site.ts";
import { startSite } from "./site-process.ts";

const DEVICES = 64;
const WINDOW = 32;
const MESSAGES_PER_DEVICE = 1_500;
const READINGS = 6;
const ROUNDS_MAX = 3;
const PER_SECOND_MIN = 10_000;
const AWAY = 2;

export async function catchUpRows(options: SiteSuiteOptions): Promise<BenchRow[]> {
  const { folder, say, scale, cli, nodeArgs } = options;
  const clock = systemClock();
  const rounds = Math.min(options.rounds, ROUNDS_MAX);
  const messagesPerDevice = scaled(MESSAGES_PER_DEVICE, scale, 10);
  const generator = Child.node("load generator", [join(ROOT, "bench/load/load-generator.ts")]);
  const site = await startSite({
    ...{ folder: join(folder, "catch-up"), leaseSeconds: 2 },
    ...(cli === undefined ? {} : { cli }),
    ...(nodeArgs === undefined ? {} : { nodeArgs }),
  });
  const [away, empty]: [number[], number[]] = [[], []];
  let [total, checksum] = [0, 0];
  const levelPerSecond = async (missed: number, isEmpty: boolean): Promise<number> => {
    const beganMs = clock.monotonicMs();
    await site.start(AWAY, isEmpty);
    await site.level(total);
    return (missed / (clock.monotonicMs() - beganMs)) * 1000;
  };
  try {
    await site.settled();
    for (let round = 1; round <= rounds; round += 1) {
      await site.stop(AWAY);
      await site.settled(2);
      const job = {
        site: SITE,
        port: site.brokerPort,
        devices: DEVICES,
        messagesPerDevice,
        readings: READINGS,
      };
      generator.send({ ...job, window: WINDOW, counting: "durable", boot: round });
      const result = (await generator.next("result")) as unknown as LoadResult;
      total += result.messages;
      checksum = (checksum + result.checksum) >>> 0;
      away.push(await levelPerSecond(result.messages, false));
      await site.settled();
      await site.kill(AWAY);
      empty.push(await levelPerSecond(total, true));
      say(
        `round ${round}/${rounds}: away ${short(away.at(-1) ?? 0)}/s, empty ${short(empty.at(-1) ?? 0)}/s of ${total} messages`,
      );
      await site.settled();
    }
  } finally {
    await generator.stop();
    await site.close();
  }
  const row = (claim: string, rates: readonly number[]): BenchRow =>
    benchRow({
      ...{ claim, unit: "1/s", better: "more", ours: median(rates), goal: 1, checksum: hex(checksum) },
      peer: { name: "bound", version: "", value: PER_SECOND_MIN },
      note: `rounds ${spread(rates)}, its start included; ${total} messages of 100 B in the end`,
    });
  return [
    row("messages until a gateway that was away is level", away),
    row("messages until a gateway with an empty folder is level", empty),
  ];
}
