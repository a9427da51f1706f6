// @module-tag slow
/** What a board without a gateway has after a power cut: timed values, and an older app's numbers. */
import { expect, test } from "vitest";
import type { Value } from "../../../protocols/messages.generated.ts";
import { encodeTimers } from "../../../protocols/shadow-times.ts";
import { boardRig, builtApp } from "../../support/boards/board-rig.ts";

const APP = "test/fixtures/apps/saved-settings/app.ts";
await builtApp(APP);

async function start() {
  const { board, clock, send, of } = await boardRig(APP);
  let count = 0;
  const reported = async () => {
    await clock.advance(1000);
    return Object.fromEntries(
      of("shadow")
        .at(-1)
        ?.entries.map(({ key, value }) => [key, value]) ?? [],
    );
  };
  const powerOn = () => {
    board.powerOn();
    board.setLink(true);
    return reported();
  };
  await powerOn();
  return {
    /** With `final`, the first value ends after an hour. */
    set: (values: Record<string, Value>, final?: number | boolean) => {
      const entries = Object.entries(values).map(([key, value]) => ({ key, value }));
      const timed =
        final === undefined ? {} : { timers: encodeTimers([{ index: 0, inMs: 3_600_000, value: final }]) };
      send({ kind: "shadow", role: 0, version: ++count, entries, ...timed });
      return reported();
    },
    run: async (name: string) => {
      send({ kind: "command", id: ++count, name, args: [] });
      await reported();
      return of("commandResult").at(-1)?.result;
    },
    restart: () => {
      board.powerCut();
      return powerOn();
    },
  };
}

test.each([
  ["on for an hour", [false], false],
  ["on, and then on for an hour", [undefined, false], false],
  ["on for an hour, and then on for good", [false, undefined], true],
])("a power cut leaves the final value of %s", async (_, finals, on) => {
  const { set, restart } = await start();
  for (const final of finals) expect(await set({ on: true }, final)).toMatchObject({ on: true });
  expect(await restart()).toMatchObject({ on });
});

test("the app's own change under a timer, and a refused final value, are not saved", async () => {
  const { set, run, restart } = await start();
  await set({ on: true }, false);
  await run("press");
  await run("press");
  await set({ speed: 2 });
  await set({ speed: 9 }, 13);
  expect(await restart()).toMatchObject({ on: false, speed: 2 });
});

test("a setting takes over a stored number only with wasStoredAs", async () => {
  const { set, run, restart } = await start();
  await run("older");
  await restart();
  expect(await restart()).toEqual({ on: true, speed: 7, renamed: 7, fresh: 1 });
  await set({ on: false, speed: 1 });
  expect(await restart()).toMatchObject({ on: false, speed: 1, renamed: 7 });
});
