// @module-tag slow
/**
 * Arguments that an app declares: told in the hello, and held against by the board itself, whatever the
 * gateway lets through.
 */
import { expect, test } from "vitest";
import { ERRORS } from "../../../protocols/table.ts";
import { boardRig, type Rig } from "../../support/boards/board-rig.ts";

async function started(app: string): Promise<Rig> {
  const rig = await boardRig(`test/fixtures/apps/${app}/app.ts`);
  rig.board.powerOn();
  rig.board.setLink(true);
  await rig.clock.advance(1000);
  return rig;
}

test("a board tells and keeps the ranges of its app", async () => {
  const rig = await started("arguments");
  // "early" came before any command; backwards, endless and too long a name are none.
  expect(rig.hello?.arguments).toEqual([
    { command: 1, name: "seconds", low: 0.5, high: 600 },
    { command: 1, name: "level", low: -1, high: 1 },
  ]);
  const refused = { code: ERRORS.ARGUMENT.number };
  const cases = [
    ["pour", { seconds: 600, level: -1 }, { code: 0, result: 599 }],
    ["pour", {}, { code: 0, result: 1100 }],
    ["pour", { seconds: 0.4 }, refused],
    ["pour", { level: true, seconds: 601 }, refused],
    ["pour", { second: 5 }, refused],
    ["pour", { seconds: "2,5" }, refused],
    ["free", { seconds: 9999, other: 1 }, { code: 0, result: 10999 }],
    ["free", { seconds: "2,5" }, { code: 0, result: 1100 }],
    ["statuses", {}, { code: 0, result: 100111 }],
  ] as const;
  for (const [id, [name, values]] of cases.entries()) {
    const args = Object.entries(values).map(([key, value]) => ({ key, value }));
    rig.send({ kind: "command", id, name, args });
  }
  const kind = "commandResult";
  expect(rig.of(kind)).toEqual(cases.map(([, , answer], id) => ({ kind, id, ...answer })));
});

test("a hello that is full leaves the arguments out", async () => {
  const rig = await started("full-hello");
  expect(rig.hello).toMatchObject({ commands: { length: 8 }, metrics: { length: 16 } });
  expect(rig.hello?.arguments).toBeUndefined();
  expect(rig.hello).toMatchObject({ board: "virtual", app: rig.image.name });
  expect(rig.board.figures().sessionOpen).toBe(true);
});
