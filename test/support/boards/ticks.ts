/** The conformance app counts ten times a second, so what a link loses or repeats shows. */
import { expect } from "vitest";
import type { StreamRig } from "./stream-rig.ts";

export const CONFORM = "test/fixtures/apps/conform/app.ts";

/** Waits until all that was counted by now has come, each once and in the order of the messages' numbers, in one boot. */
export async function expectAllTicks(rig: StreamRig): Promise<void> {
  const counted = rig.board.nowMs() / 100;
  const ticks = () =>
    rig.accepted
      .toSorted((a, b) => a.seq - b.seq)
      .flatMap((message) => (message.kind === "telemetry" ? message.readings.map(({ value }) => value) : []));
  // Current readings overtake a backlog.
  const isWhole = () => ticks().length >= counted && ticks().at(-1) === ticks().length;
  for (let tenths = 0; tenths < 300 && !isWhole(); tenths += 1) await rig.run(100);
  expect(ticks().length).toBeGreaterThanOrEqual(counted);
  expect(ticks()).toEqual(ticks().map((_, index) => index + 1));
}
