/** A group of three emulated Picos on one line, and what a group adds to an app. Times are emulated. */
import { join } from "node:path";
import { boardNamed, type NativeDefinition } from "../../boards/definitions/definition.ts";
import { buildApp } from "../../boards/toolchain/build.ts";
import { buildNative } from "../../boards/toolchain/image/image.ts";
import { buildFirmware, type PulseMeter, type Relay } from "../../host/exports/testing.ts";
import { ROOT } from "../support/child.ts";
import type { SuiteOptions } from "../support/measure.ts";
import { type BenchRow, goalRow } from "../support/rows.ts";

const EXAMPLE = "firmware/apps/pump-group";
const IDLE_MS = 10_000;
/** The time that a board gets to start and to catch up. */
const REJOIN_MS = 3000;

export async function groupSuite({ rounds }: SuiteOptions): Promise<BenchRow[]> {
  return [...(await timeRows(rounds)), ...(await sizeRows())];
}

async function timeRows(rounds: number): Promise<BenchRow[]> {
  const path = join(ROOT, EXAMPLE, "app.ts");
  const app = await buildFirmware<{ pump: Relay; flow: PulseMeter }>(path, { board: "pico" });
  const { clock, line, members } = await app.startGroup();
  for (const { parts } of members) parts.flow.hertz = 5;
  const onDuty = () => members.find(({ parts }) => parts.pump.isOn);
  await clock.until(() => onDuty() !== undefined);
  await clock.advance(REJOIN_MS);
  const beforeMs = line.busyMs;
  await clock.advance(IDLE_MS);
  const busyPercent = (100 * (line.busyMs - beforeMs)) / IDLE_MS;
  const takeoversMs: number[] = [];
  for (let round = 0; round < rounds; round += 1) {
    const dead = onDuty();
    dead?.powerOff();
    takeoversMs.push(await clock.until(() => onDuty() !== undefined));
    dead?.powerOn();
    await clock.advance(REJOIN_MS);
  }
  const seconds = takeoversMs.map((ms) => ms / 1000);
  return [
    goalRow("from the power cut of the board on duty to the other pump", "s", Math.max(...seconds), 10, {
      note: `the longest of ${rounds}, and the shortest took ${Math.min(...seconds)} s`,
    }),
    goalRow("use of a line of 19,200 baud by three idle boards", "%", busyPercent, 100 / 3),
  ];
}

async function sizeRows(): Promise<BenchRow[]> {
  const alone = await sizesOf("bench/apps/group/alone");
  const duty = await sizesOf("bench/apps/group/duty");
  const example = await sizesOf(EXAMPLE);
  if (alone.hasGroup) throw new Error("An app without a group contains code of the group or of Raft.");
  return [
    goalRow("flash that a group with a duty adds to an app", "bytes", duty.flash - alone.flash, 24 * 1024, {
      note: `the whole example, which also shares settings and a total, has ${example.flash} bytes`,
    }),
    goalRow("RAM that it adds, beside the heap", "bytes", duty.ram - alone.ram, 6 * 1024, {
      note: "an app without a group contains none of its code",
    }),
  ];
}

async function sizesOf(folder: string): Promise<{ flash: number; ram: number; hasGroup: boolean }> {
  const built = await buildApp({ path: join(ROOT, folder, "app.ts"), board: "pico" });
  const { app } = await buildNative(boardNamed("pico") as NativeDefinition, built);
  return {
    flash: app.bytes.length,
    ram: built.arenaBytes - (built.heapBytes ?? 0),
    hasGroup: built.names.some((name) => /(sdk|app)\/group\/|\/raft\/|callGuard/.test(name)),
  };
}
