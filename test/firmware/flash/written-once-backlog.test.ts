// @module-tag hunt
// @module-tag release
/** The backlog on flash that is written once, with a power cut at each of its operations. */
import assert from "node:assert/strict";
import { expect, test } from "vitest";
import { type Call, FlashWorld } from "../../support/boards/flash-world.ts";
import { OnceFlash } from "../../support/boards/once-flash.ts";
import { byTier } from "../../support/tier.ts";

const LONG = { timeout: 600_000 };

test.each(byTier({ short: [32], hunt: [4, 8, 16, 32] }))(
  "a power cut at any write of the backlog loses nothing that had left RAM, with units of %i",
  LONG,
  async (unit) => {
    let hasCut = true;
    let erases = 0;
    for (let cutAt = 1; hasCut; cutAt += byTier({ short: 13, hunt: Math.max(1, 32 / unit - 1) })) {
      const flash = new OnceFlash({ unit, storageSectors: 2, backlogSectors: 3 });
      let count = 0;
      const setup = (call: Call): void => {
        call("metric", "count", "1");
        call("every", 1_000_000n);
        call("outbox_keep", 5000);
      };
      const timer = (call: Call): void => {
        call("reading", 0, count++);
        call("send_batch");
        for (const letter of "xy") call("log", 2, letter.repeat(160));
      };
      const world = await new FlashWorld(cutAt, { isPure: true }).start({ setup, timer }, flash);
      world.cut = { write: world.writes + cutAt, when: "cut-during" };
      const { board } = world;
      const mayBeLost = new Set<number>();
      hasCut = false;
      for (let second = 0, safe = 0; second < 48; second += 1) {
        if (second % 16 === 0 || second % 16 === 13) board.setLink(second % 16 !== 0);
        await world.clock.advance(1000);
        if (!board.isPowered) {
          for (; safe < count; safe += 1) mayBeLost.add(safe);
          hasCut = true;
          board.powerOn();
        } else if (board.figures().messagesHeld === 0) safe = count;
      }
      world.cut = undefined;
      await world.online();
      board.pauseApp();
      await world.clock.advance(500);
      const values = (await world.records())
        .flatMap(({ body }) =>
          body.type === "message" && body.message.kind === "telemetry" ? body.message.readings : [],
        )
        .map(({ value }) => value)
        .toSorted((a, b) => a - b);
      const all = Array.from({ length: count }, (_, at) => at);
      assert.ok(mayBeLost.size <= 6);
      assert.deepEqual(
        values,
        all.filter((one) => !mayBeLost.has(one) || values.includes(one)),
      );
      assert.deepEqual(flash.faults, []);
      erases = flash.erases;
    }
    // The outages have gone around the ring.
    expect(erases).toBeGreaterThan(3);
  },
);
