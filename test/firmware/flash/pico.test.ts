// @module-tag hunt
// @module-tag release
/** The backlog and the key-value storage as an app in TypeScript uses them, on the emulated Pico. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { crc32, gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { buildFirmware } from "../../../host/simulation/tools/firmware/firmware.ts";
import { PICO } from "../../support/boards/pico-target.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { DEVICE } from "../../support/gateway/serial-world.ts";
import { IS_HUNT, seedOr } from "../../support/tier.ts";
import { KEY } from "../../support/updates/releases.ts";
import { UpdateWorld } from "../../support/updates/update-world.ts";

const path = appWriter()(
  [
    `import { Analog, every, keepOffline, metric, now, onCommand, random, sendWithin, Storage, stored, Text } from "tardigrade/firmware";
    const metrics = [metric("sample", "1"), metric("temperature", "Cel"), metric("humidity", "%")];
    const dial = new Analog(0);
    const total = stored("total", 0);
    const storage = new Storage();
    const key = new Text(32);
    const value = new Text(32);
    export function setup() {
      keepOffline();
      sendWithin(1000);
      every(10_000, () => {
        // The test turns the dial to the number of the boot. No value has a short form.
        metrics[0].record(Math.round(dial.scaled(0, 100)) * 100_000 + now() / 1e7 + 1 / 7);
        metrics[1].record(20 + random() / 3e9);
        metrics[2].record(50 + random() / 7e8);
      });
      onCommand("add", (args) => storage.setText(\`card/\${args.number("id", 0)}\`, "Zoë"));
      onCommand("list", () => {
        while (storage.nextKey(key) > 0 && storage.getText(key, value) > 0) console.log(\`\${key.toString()}=\${value.toString()}\`);
        console.log(total.value, storage.has("card/7"), storage.has("card"));
      });
    }`,
  ],
  { name: "updated", version: "1.5.0", language: "typescript" },
);

// A day is 1.4 billion emulated instructions, which take about 90 seconds on a free core.
test("a Pico is offline through power cuts, and then delivers all that had reached flash", async () => {
  const [cuts, offlineMs] = IS_HUNT ? [12, 86_400_000] : [3, 1_200_000];
  const { board, clock, gateway } = await (await buildFirmware(path, { board: "pico" })).start();
  const random = seededRandom(seedOr(7));
  const moments = Array.from({ length: cuts }, () => clock.nowMs + random.unit() * offlineMs);
  const ends = [...moments.sort((a, b) => a - b), clock.nowMs + offlineMs];
  const begins = [clock.nowMs];
  await board.cutLink();
  for (const [boot, endMs] of ends.entries()) {
    await clock.advance(Math.max(0, endMs - clock.nowMs));
    if (boot === cuts) break;
    board.setAnalog(0, (boot + 1) / 100);
    await board.powerCut(1000 + random.unit() * 9000);
    begins.push(clock.nowMs);
  }
  const backMs = clock.nowMs;
  await board.restoreLink();

  const points = gateway.readings("sample");
  const byBoot = Map.groupBy(points, ({ value }) => Math.floor(value / 100_000));
  let [lostMax, errorMsMax] = [0, 0];
  for (const [boot, beganMs] of begins.entries()) {
    const own = byBoot.get(boot) ?? [];
    for (const [index, { value, timeMs }] of own.entries()) {
      assert.equal(value, boot * 100_000 + index + 1 + 1 / 7);
      const errorMs = Math.abs(timeMs - beganMs - (index + 1) * 10_000);
      assert.ok(errorMs < 2000 || (boot > 0 && boot < cuts));
      errorMsMax = Math.max(errorMsMax, errorMs);
    }
    lostMax = Math.max(lostMax, Math.floor(((ends[boot] as number) - beganMs) / 10_000) - own.length);
  }
  const { counts } = gateway.device();
  if (IS_HUNT)
    console.log({ ...counts, lostMax, errorMsMax, sendingS: (clock.nowMs - backMs) / 1000 }, gateway.records);
  // A cut takes at most the last minute.
  expect(lostMax).toBeLessThanOrEqual(6);
  expect(counts).toMatchObject({ readings: 3 * points.length, dropped: 0 });
  expect(gateway.errors()).toEqual(["TIME_ESTIMATED"]);
}, 900_000);

/** Adds what `stored(name).set(value)` of version 0.2.0 leaves in the journal's first sector. */
function withStored(image: Uint8Array, name: string, value: number): Uint8Array {
  const tag = crc32(name, ~crc32("updated") >>> 0) | 1;
  const [low = 0, high = 0] = new Uint32Array(Float64Array.of(value).buffer);
  const records = [
    [0x4c4e524a, 1, 0],
    [9, low, high],
    [8, tag, 0],
  ].flatMap((words) => [...words, crc32(Uint32Array.from(words))]);
  image.set(new Uint8Array(Uint32Array.from(records).buffer), PICO.flash.journal.offset);
  return image;
}

test("a Pico with the base of 0.2.0 takes the update, and keeps numbers and entries over updates", async () => {
  const released = gunzipSync(readFileSync(join(import.meta.dirname, "../released/pico-flash-0.2.0.bin.gz")));
  const world = await UpdateWorld.withPico({ flash: withStored(released, "total", 12.5) });
  const app = await buildApp({ path, board: "pico" });
  const update = async (sequence: number) => {
    const release = await makeRelease(app, { key: KEY, sequence, settleMs: 100, boards: ["pico"] });
    expect(await world.update(await prepareUpdate(release, "pico"))).toBe("confirmed");
  };
  const command = (name: string, args = {}) => world.settle(world.gateway.command(DEVICE, { name, args }));
  const lines: unknown[] = [];
  world.gateway.events((event) => event.type === "log" && lines.push(event.text));
  await update(5);
  for (const id of [7, 12, 1]) expect(await command("add", { id })).toMatchObject({ state: "acked" });
  if (IS_HUNT) await update(6);
  world.pico.powerCut();
  world.pico.powerOn();
  await world.clock.advance(2000);
  await command("list");
  await world.clock.advance(500);
  expect(lines).toEqual(["card/1=Zoë", "card/12=Zoë", "card/7=Zoë", "12.5 true false"]);
}, 300_000);
