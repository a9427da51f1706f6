/** The key-value storage against a Map, with a power cut at every flash operation. */
import assert from "node:assert/strict";
import { expect, test } from "vitest";
import { DataFlash } from "../../../boards/simulators/virtual/data-flash.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { type Call, CUTS, scriptedBoard } from "../../support/boards/flash-world.ts";
import { byTier, IS_HUNT, seedOr } from "../../support/tier.ts";

const SECTORS = 16;
/** The short run cuts each step at a third of its operations, and the next step at others. */
const CUT_EVERY = byTier({ short: 3, hunt: 1 });
const random = seededRandom(seedOr(1));

/** Boots a board on the flash, and runs `work`. Returns false if the power was cut at that write. */
function boot(
  dataFlash: DataFlash,
  work: (call: Call) => void,
  cut?: [number, (typeof CUTS)[number]],
): boolean {
  let writes = Number.NaN;
  const setup = (call: Call): void => {
    writes = 0;
    work(call);
  };
  const board = scriptedBoard(
    { setup },
    {
      dataFlash,
      clock: new SimulatedClock(),
      random: () => random.u32(),
      link: { kind: "message", send: () => true },
      onFlashWrite: () => (++writes === cut?.[0] ? cut[1] : undefined),
    },
  );
  board.powerOn();
  return board.isPowered;
}

function copyOf(flash: DataFlash): DataFlash {
  const copy = new DataFlash();
  for (let at = 0; at < SECTORS * 4096; at += 4096) copy.range(0, at, 4096).set(flash.range(0, at, 4096));
  return copy;
}

function read(call: Call, key: string): string | undefined {
  const into = Buffer.alloc(512);
  const length = call("value_read", key, into);
  return length === -ERRORS.KEY_MISSING.number ? undefined : into.toString("utf8", 0, length);
}

function write(call: Call, key: string, value: string | undefined): void {
  if (value === undefined) call("value_remove", key);
  else assert.equal(call("value_write", key, value), 0);
}

test("a power cut at any flash operation leaves the old value or the new one, and all others", () => {
  const keys = Array.from({ length: 8 }, (_, index) => "k".repeat(index + 1));
  const model = new Map<string, string | undefined>();
  const flash = new DataFlash();
  let longest = 0;
  for (let step = 0; step < byTier({ short: 190, hunt: 600 }); step += 1) {
    // Half of the keys are written only once, so compaction has to move them.
    const key = keys[step < keys.length ? step : random.u32() % 4] as string;
    const value =
      step % 11 === 10 ? undefined : `${step}`.padEnd(step % 17 === 0 ? 0 : 400 + (step % 113), "x");
    const check = (call: Call): void => {
      assert.ok([model.get(key), value].includes(read(call, key)), `step ${step}`);
      // A copy that the cut has left must not come back.
      for (const other of keys) {
        if (other !== key) assert.equal(read(call, other), model.get(other));
        write(call, other, undefined);
        assert.equal(read(call, other), undefined);
      }
      write(call, key, "later");
      assert.equal(read(call, key), "later");
    };
    for (const when of IS_HUNT ? CUTS : (["cut-during"] as const))
      for (let index = 1 + (step % CUT_EVERY); ; index += CUT_EVERY) {
        const copy = copyOf(flash);
        if (boot(copy, (call) => write(call, key, value), [index, when])) break;
        // The recovery is cut too.
        if (IS_HUNT) boot(copy, (call) => read(call, key), [1, "cut-during"]);
        boot(copy, check);
        longest = Math.max(longest, index);
      }
    if (step % 5 === 0) boot(flash, (call) => write(call, key, value), [1 + (step % 3), "cut-during"]);
    boot(flash, (call) => write(call, key, value));
    model.set(key, value);
  }

  expect(longest).toBeGreaterThan(16);
  expect(Buffer.from(flash.range(0, 4, 4)).readUint32LE()).toBeGreaterThan(SECTORS);
}, 600_000);

test("a full storage refuses more, still takes changes, and wears its sectors evenly", () => {
  const flash = new DataFlash();
  const large = (text: unknown) => `${text}`.padEnd(512, ".");
  boot(flash, (call) => {
    for (let index = 10; index < 56; index += 1) write(call, `${index}`, large(index));
    expect(call("value_write", "56", large(56))).toBe(-ERRORS.STORAGE_FULL.number);
  });
  for (let start = 0; start < 5; start += 1)
    boot(flash, (call) => {
      for (let round = 0; round < 200; round += 1) write(call, "10", large(round));
      for (let index = 11; index < 56; index += 1) assert.equal(read(call, `${index}`), large(index));
    });
  const generations = Array.from({ length: SECTORS }, (_, at) =>
    Buffer.from(flash.range(0, at * 4096 + 4, 4)).readUint32LE(),
  );
  const erases = Math.max(...generations);
  expect(erases - Math.min(...generations)).toBe(SECTORS - 1);
  // At the most that an app may write, 100,000 erases of each sector take more than ten years.
  const erasesADay = (erases / (1046 * 523)) * (86_400e6 / 2 ** 18);
  expect((SECTORS * 100_000) / erasesADay / 365).toBeGreaterThan(10);
});

test("wrong sizes and endless writing are refused, and an unchanged value is not written", () => {
  const flash = new DataFlash();
  boot(flash, (call) => {
    write(call, "a", "four");
    const refused = [
      call("value_write", "", "x"),
      call("value_write", "k".repeat(33), "x"),
      call("value_write", "a", "x".repeat(513)),
      call("value_read", "a", new Uint8Array(3)),
    ];
    expect(new Set(refused)).toEqual(new Set([-ERRORS.ARGUMENT.number]));
    const statuses = Array.from({ length: 300 }, (_, at) => call("value_write", "b", `${at}`.padEnd(502)));
    expect(statuses.indexOf(-ERRORS.STORAGE_WEAR.number)).toBe(255);
  });
  expect(boot(flash, (call) => write(call, "a", "four"), [1, "cut-before"])).toBe(true);
});

test("a restart gives an app 4 KB of writes, and the rest comes with the time that the board was off or idle", async () => {
  const clock = new SimulatedClock();
  let [written, wallMs, stamp] = [0, 0, 0];
  const setup = (call: Call): void => {
    if (wallMs > 0) call("clock_set", wallMs);
    for (written = 0; wallMs >= 0 && call("value_write", "b", `${++stamp}`.padEnd(502)) === 0;)
      written += 512;
    call("every", 3_600_000_000n);
  };
  const link = { kind: "message", send: () => true } as const;
  const board = scriptedBoard({ setup }, { clock, random: () => random.u32(), link });
  const kilobytesAfterRestart = (atMs: number): number => {
    wallMs = atMs;
    board.powerCut();
    board.powerOn();
    return Math.round(written / 1024);
  };
  const noonMs = 1_800_000_000_000;
  expect(kilobytesAfterRestart(noonMs)).toBe(128);
  expect(kilobytesAfterRestart(0)).toBeLessThanOrEqual(8);
  expect(kilobytesAfterRestart(noonMs + 86_400_000)).toBe(128);
  kilobytesAfterRestart(-1);
  await clock.advance(86_400_000);
  expect(kilobytesAfterRestart(0)).toBe(128);
});

test("a group's entries have room in a storage that the app has filled", () => {
  boot(new DataFlash(), (call) => {
    for (let key = 0; call("value_write", `${key}`, "x".repeat(100)) === 0;) key += 1;
    expect(call("value_write", "setting:#grout", "x".repeat(200))).toBe(-ERRORS.STORAGE_FULL.number);
    write(call, "setting:#group", "x".repeat(504));
    write(call, "setting:#group+", "x".repeat(208));
    write(call, "0", "y".repeat(100));
  });
});

test("flash that does not take a record is stepped over", () => {
  const flash = new DataFlash();
  boot(flash, (call) => {
    write(call, "a", "old");
    flash.range(0, 40, 8).fill(0);
    write(call, "a", "the new value");
  });
  boot(flash, (call) => expect(read(call, "a")).toBe("the new value"));
});
