/** Commands that outlast their handler and report progress: on the wire, and through a real gateway. */
import { expect, test } from "vitest";
import { ERRORS, PROTOCOL_MINOR } from "../../../protocols/table.ts";
import { boardRig } from "../../support/boards/board-rig.ts";
import { BOARDS_BY_TIER } from "../../support/boards/tier-boards.ts";
import { quickFirmware } from "../../support/typescript/drafts.ts";

async function started() {
  const rig = await boardRig("test/fixtures/apps/deferred/app.ts", { minor: PROTOCOL_MINOR });
  rig.board.powerOn();
  rig.board.setLink(true);
  await rig.clock.advance(1000);
  let lastId = 100;
  const answers = (id: number) => rig.of("commandResult").filter((result) => result.id === id);
  const run = (name: string, values: Record<string, number> = {}, id = ++lastId) => {
    rig.send({
      kind: "command",
      id,
      name,
      args: Object.entries(values).map(([key, value]) => ({ key, value })),
    });
    return answers(id).at(-1);
  };
  return { rig, run, answers, percents: () => rig.of("commandProgress").map(({ percent }) => percent) };
}

test("a deferred command runs once, reports each change, and outlasts many other commands", async () => {
  const { run, answers, percents } = await started();
  expect(run("begin", {}, 1)).toBeUndefined();
  for (let count = 0; count < 20; count += 1) run("progress", { to: 40 + count / 10 });
  expect(run("begin", {}, 1)).toBeUndefined();
  run("progress", { to: 41 });
  expect(percents()).toEqual([0, 40, 41]);
  for (const to of [-1, 101]) expect(run("progress", { to })?.code).toBe(ERRORS.ARGUMENT.number);
  expect(run("finish")).toMatchObject({ code: 0, result: 1 });
  expect(answers(1)).toMatchObject([{ code: 0, result: 42 }]);
  for (let count = 0; count < 6; count += 1) run("progress");
  run("begin", {}, 1);
  expect(answers(1)).toMatchObject([{ result: 42 }, { result: 42 }]);
});

test("a command that reports something before it is deferred runs once, and is answered", async () => {
  const { run, answers } = await started();
  for (const _ of [1, 2]) run("begin", { reports: 1 }, 77);
  expect(run("finish")).toMatchObject({ result: 1 });
  expect(answers(77)).toMatchObject([{ result: 42 }]);
});

test("four commands can be open, and the handle of an ended one is refused", async () => {
  const { run, answers } = await started();
  for (const id of [1, 2, 3, 4]) run("begin", {}, id);
  expect(run("begin")?.code).toBe(ERRORS.POOL_FULL.number);
  run("finish", { n: 1, status: -ERRORS.COMMAND_FAILED.number });
  expect(run("begin", {}, 5)).toBeUndefined();
  for (const n of [1, 15]) expect(run("finish", { n })?.code).toBe(ERRORS.ARGUMENT.number);
  expect([1, 2, 3, 4, 5].flatMap(answers)).toMatchObject([{ id: 2, code: ERRORS.COMMAND_FAILED.number }]);
});

test("a handler can fail or finish after it has deferred", async () => {
  const { run, answers } = await started();
  for (const id of [1, 2, 3, 4, 5]) expect(run("begin", { status: -208 }, id)?.code).toBe(208);
  run("begin", { finish: 1, status: -208 }, 6);
  expect(answers(6).map(({ code, result }) => [code, result])).toEqual([[0, undefined]]);
});

test.each(["trap", "restart-app"])("%s interrupts an open command", async (name) => {
  const { rig, run, answers } = await started();
  run("begin", {}, 1);
  run(name);
  await rig.clock.advance(100);
  expect(answers(1)).toMatchObject([{ code: ERRORS.COMMAND_INTERRUPTED.number }]);
});

test.each(BOARDS_BY_TIER)("an app in TypeScript reports progress on the %s board", async (board) => {
  const app = await quickFirmware("test/fixtures/apps/blind/app.ts", board);
  const { gateway } = await app.start();
  const percents: number[] = [];
  expect(await gateway.command("close", {}, { onProgress: (percent) => percents.push(percent) })).toBe(180);
  expect(percents).toEqual([0, 25, 50, 75, 100]);
  await expect(gateway.command("close", {}, { timeoutMs: 1000 })).rejects.toThrow(
    "had done 25 % of close after 1000 ms, and was not stopped",
  );
});
