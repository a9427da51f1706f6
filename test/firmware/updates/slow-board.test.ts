// @module-tag slow
import { expect, test } from "vitest";
import { RealTimePico } from "../../../boards/simulators/pico/real-time.ts";
import { UpdateSender } from "../../../host/gateway/services/updates/sender.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";

test("a board that needs five seconds for a signature is not offered it for ever", async () => {
  const clock = new SimulatedClock();
  const sender: UpdateSender = new UpdateSender({
    ...{ clock, firstRequest: 1 },
    plan: {
      sequence: 1,
      totalBytes: 0,
      next: (_status, { action }) =>
        action === "offer"
          ? { outcome: "confirmed" }
          : { request: { action: "offer", bytes: Uint8Array.of(1) } },
    },
    send: ({ request, bytes }) =>
      void clock.alarm(bytes ? 5000 : 10, () => sender.hear({ request } as never, 20)),
  });
  sender.ask();
  await clock.advance(20_000);
  expect(await Promise.race([sender.outcome, "still asking"])).toEqual({ outcome: "confirmed" });
});

test("an emulated Pico that sleeps keeps the clock's time", async () => {
  const clock = new SimulatedClock();
  const board = {
    nowUs: 0,
    powerOn: () => {},
    nextEventUs: () => board.nowUs + 1_000_000,
    advance: (us: number) => {
      board.nowUs += us;
    },
  };
  new RealTimePico(board as never, clock).powerOn();
  await clock.advance(10_000);
  expect(board.nowUs).toBe(10_000_000);
});
