// @module-tag slow
/** A wake-up says only what has changed, and the gateway knows all the same what the board would have said. */
import { expect, test } from "vitest";
import { apiAppWriter } from "../../support/typescript/app-api.ts";
import { quickFirmware } from "../../support/typescript/drafts.ts";

const SOURCE = `
const depth = setting("depth", 2.5, { min: 0, max: 9, unit: "m" });
const name = setting("name", "tank");
const probe = new Analog(0);
const isFull = state("full", (probe.measure() ?? 0) > 0.5);
const supply = new Output(1, { offLevel: "low" });
export function setup() {
  command("echo", { n: { type: "number", min: 0, max: 9 } }, ({ n }) => n);
  dutyCycle({ everyMs: 600_000 }, () => isFull.set((probe.measure() ?? 0) > 0.5));
}`;
const firmware = await quickFirmware(apiAppWriter()(SOURCE, { board: "esp32-c3" }));
const QUIET = [
  "connecting",
  "disconnecting",
  "received sleep",
  "received welcome",
  "sent shortHello",
  "sent sleep",
];

async function started() {
  const run = await firmware.start();
  await run.clock.advance("25m");
  const kinds = async () =>
    Object.keys((await run.board.measure(() => run.clock.advance("1h"))).traffic).sort();
  return { ...run, kinds };
}

test("a wake-up without news has four short messages, also after a setting has changed", async () => {
  const { clock, gateway, kinds } = await started();
  expect(await kinds()).toEqual(QUIET);
  await gateway.setDesired({ depth: 3.1, name: "süd" });
  await clock.advance("25m");
  expect(await kinds()).toEqual(QUIET);
  expect(gateway.shadow()).toMatchObject({ reported: { depth: 3.1, name: "süd", full: false }, delta: {} });
  expect(await gateway.command("echo", { n: 7 })).toBe(7);
});

test("a state that has changed in a wake-up reaches the gateway in that wake-up", async () => {
  const { board, clock, gateway } = await started();
  for (const share of [1, 0]) {
    board.setAnalog(0, share);
    await clock.advance("10m");
    expect(gateway.shadow().reported.full).toBe(share === 1);
  }
});
