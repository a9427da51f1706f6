// @module-tag slow
/** Random apps get random inputs. The replay of each recording must make the calls that the board has made. */
import { rmSync } from "node:fs";
import { expect, test } from "vitest";
import { type BuiltApp, buildApp } from "../../../boards/toolchain/build.ts";
import type { Outcome } from "../../../host/develop/replay/outcome.ts";
import { Button, Dht22, Ds18b20, Max31855, Sht4x } from "../../../host/exports/testing.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { createAppFolder } from "../../support/boards/app-folder.ts";
import { DEVICE } from "../../support/gateway/serial-world.ts";
import { seedsByTier } from "../../support/tier.ts";
import { writeRecordedApp } from "../../support/typescript/random-recorded-apps.ts";
import { RecorderWorld } from "../../support/updates/recorder-world.ts";

/** So many of the apps also run as Thumb code. */
const NATIVE_EVERY = 5;

/** Lets the app run with changing inputs until it has taken two snapshots, and replays its recording. */
async function play(
  seed: number,
  open: (parts: (Button | Dht22 | Ds18b20 | Max31855 | Sht4x)[]) => Promise<RecorderWorld>,
) {
  const random = seededRandom(seed);
  const number = (): number => random.u32() % 100;
  const button = new Button({ pin: 15 });
  const sensors = [
    new Sht4x({ sda: 2, scl: 3 }),
    new Max31855({ sck: 18, miso: 16, cs: 17 }),
    new Dht22({ pin: 20 }),
    new Ds18b20({ pin: 22 }),
  ];
  const world = await open([button, ...sensors]);
  const { gateway, clock } = world;
  const sender = world.broker.connect({ clientId: "plant" });
  const ignored = (): void => undefined;
  const changes = [
    () => Object.assign(world, { level: number() / 120 }),
    () => Object.assign(world.stop, { isPressed: number() < 50 }),
    () => Object.assign(button, { isPressed: !button.isPressed }),
    () => Object.assign(world.flowMeter, { isNoisy: number() < 20 }).setFloat(0, number() / 7),
    () => sensors.map((sensor) => Object.assign(sensor, { celsius: number() / 3 })),
    () => gateway.setDesired(DEVICE, { limit: number(), label: `bed ${number()} °` }).catch(ignored),
    () =>
      gateway
        .command(DEVICE, { name: "feed", args: { grams: number(), why: `meal ${number()}` } })
        .catch(ignored),
    () => sender.publish(`plant/${number()}`, Buffer.from("wet ".repeat(1 + (number() % 9))), { qos: 1 }),
  ];
  for (let round = 0; round < 20; round += 1) {
    for (let step = 0; step < 100; step += 1) {
      changes[number() % changes.length]?.();
      await clock.advance(number() * 2);
    }
    const { outcome } = await world.take();
    expect(outcome.doubt).toBeUndefined();
    if (outcome.replay.checkedSnapshots > 0 && outcome.replay.callbacks[0]?.name !== "start") return outcome;
  }
  throw new Error("The recorder has taken no two snapshots.");
}

function lineOf(name: string, values: readonly unknown[], result: unknown): string {
  return `${name}(${values}) ${result}\n`;
}

function callsOf({ replay }: Outcome): string {
  const calls = replay.callbacks.flatMap((callback) => callback.calls);
  return calls.map(({ name, values, result }) => lineOf(name, values, result)).join("");
}

async function built(seed: number): Promise<BuiltApp> {
  const folder = createAppFolder(`recorded ${seed}`);
  return buildApp({ path: writeRecordedApp(folder, seed), board: "pico" }).finally(() =>
    rmSync(folder, { recursive: true }),
  );
}

test.each(seedsByTier({ short: [5], hunt: 20 }))(
  "the app from seed %i",
  { timeout: 600_000 },
  async (seed) => {
    const app = await built(seed);
    // The board notes each call here, outside of the recorder.
    const ledger: string[] = [];
    const noted = ([name, call]: [string, (...values: never[]) => unknown]) => [
      name,
      (...values: never[]) => {
        const result = call(...values);
        ledger.push(lineOf(name, values, result));
        return result;
      },
    ];
    const outcome = await play(seed, (parts) =>
      RecorderWorld.onVirtual(app, {
        parts,
        turnsMax: 2e7,
        intercept: (imports) => Object.fromEntries(Object.entries(imports).map(noted)),
      }),
    );
    const calls = callsOf(outcome);
    expect(calls.length).toBeGreaterThan(10_000);
    expect(ledger.join("").includes(calls)).toBe(true);

    // The replay's own checks have compared the calls, their arguments and the memory.
    if (seed % NATIVE_EVERY === 0)
      await play(seed, (parts) => RecorderWorld.onPico(app, { parts, board: seed % 2 ? "pico" : "pico2" }));
  },
);
