// @module-tag release
/** The storage on flash that is written once, with a power cut at each of its operations. */
import assert from "node:assert/strict";
import { expect, test } from "vitest";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { type Call, scriptedBoard } from "../../support/boards/flash-world.ts";
import { OnceFlash } from "../../support/boards/once-flash.ts";
import { byTier, seedOr } from "../../support/tier.ts";

const random = seededRandom(seedOr(1));
const LONG = { timeout: 600_000 };

/** Boots a board on the flash, and runs `work`. Returns false if the power was cut during the write `cutAt`. */
function boot(dataFlash: OnceFlash, work: (call: Call) => void, cutAt = 0): boolean {
  let writes = Number.NaN;
  let isDone = false;
  const setup = (call: Call): void => {
    writes = 0;
    work(call);
    isDone = true;
  };
  const board = scriptedBoard(
    { setup },
    {
      dataFlash,
      clock: new SimulatedClock(),
      random: () => random.u32(),
      link: { kind: "message", send: () => true },
      onFlashWrite: () => (++writes === cutAt ? "cut-during" : undefined),
    },
  );
  board.powerOn();
  assert.ok(isDone || !board.isPowered);
  return board.isPowered;
}

function read(call: Call, key: string): string | undefined {
  const into = Buffer.alloc(512);
  const length = call("value_read", key, into);
  return length === -ERRORS.KEY_MISSING.number ? undefined : into.toString("latin1", 0, length);
}

function write(call: Call, key: string, value: string | undefined): void {
  if (value === undefined) call("value_remove", key);
  else assert.equal(call("value_write", key, Buffer.from(value, "latin1")), 0);
}

const STORIES = byTier({
  short: [{ unit: 32, storageSectors: 2, steps: 9 }],
  hunt: [4, 8, 16, 32].flatMap((unit) => [
    { unit, storageSectors: 2, steps: 40 },
    { unit, storageSectors: 16, steps: 20 },
  ]),
});

test.each(STORIES)(
  "a power cut at any write leaves the old value or the new one, in $storageSectors sectors with units of $unit",
  LONG,
  ({ unit, storageSectors, steps }) => {
    const keys = ["a", "bb", "ccc", "dddd"];
    const model = new Map<string, string | undefined>(keys.map((key) => [key, key]));
    const flash = new OnceFlash({ unit, storageSectors, backlogSectors: 2 });
    boot(flash, (call) => {
      for (const key of keys) write(call, key, key);
      // The story begins shortly before the ring must move the values of its oldest sector.
      for (let round = 0; storageSectors > 2 && flash.erases < 11; round += 1)
        write(call, "filler", `${round}`.padEnd(500));
    });
    const erasesBefore = flash.erases;
    for (let step = 0; step < steps; step += 1) {
      const key = keys[step % 2] as string;
      // Bytes that are all ones look like blank flash.
      const value = step % 7 === 6 ? undefined : `${step}`.padEnd(440 + step, step % 3 === 0 ? "\xff" : "x");
      const check = (call: Call): void => {
        assert.ok([model.get(key), value].includes(read(call, key)), `step ${step}`);
        for (const other of keys) {
          if (other !== key) assert.equal(read(call, other), model.get(other));
          write(call, other, undefined);
          assert.equal(read(call, other), undefined);
        }
        write(call, key, "later".repeat(100));
        assert.equal(read(call, key), "later".repeat(100));
      };
      for (let cutAt = 1; ; cutAt += 1) {
        const copy = flash.copy();
        if (boot(copy, (call) => write(call, key, value), cutAt)) break;
        if (cutAt % 2 === 0) boot(copy, (call) => read(call, key), 1);
        boot(copy, check);
      }
      boot(flash, (call) => write(call, key, value));
      model.set(key, value);
    }
    expect(flash.erases).toBeGreaterThan(erasesBefore);
    expect(flash.faults).toEqual([]);
  },
);

test("two full sectors refuse more, and still take a change after any number of power cuts", () => {
  const flash = new OnceFlash({ unit: 16, storageSectors: 2, backlogSectors: 2 });
  const large = (text: unknown): string => `${text}`.padEnd(480, ".");
  boot(flash, (call) => {
    for (const key of "abcdef") write(call, key, large(key));
    expect(call("value_write", "g", "")).toBe(-ERRORS.STORAGE_FULL.number);
  });
  for (let cut = 0; cut < 30; cut += 1) boot(flash, (call) => write(call, "a", large(cut)), 20 + 5 * cut);
  boot(flash, (call) => write(call, "a", large("new")));
  boot(flash, (call) =>
    expect([..."abcdef"].map((key) => read(call, key))).toEqual(["new", ..."bcdef"].map(large)),
  );
  expect(flash.faults).toEqual([]);
});

test("two sectors take an eighth of the writes, and keep their values while the flash fails", () => {
  const flash = new OnceFlash({ unit: 16, storageSectors: 2, backlogSectors: 2 });
  boot(flash, (call) => {
    const statuses = Array.from({ length: 40 }, (_, at) => call("value_write", "a", `${at}`.padEnd(480)));
    expect(statuses.indexOf(-ERRORS.STORAGE_WEAR.number)).toBe(32);
  });
  flash.isProtected = true;
  boot(flash, (call) => expect(call("value_write", "a", "lost")).toBe(-ERRORS.JOURNAL_FAILED.number));
  boot(flash, (call) => expect(read(call, "a")).toBe("31".padEnd(480)));
});
