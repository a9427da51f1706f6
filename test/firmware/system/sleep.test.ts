/** A board and its gateway agree on each sleep, and no path leaves a board awake. */
import { expect, test } from "vitest";
import { ERRORS, PROTOCOL_MINOR } from "../../../protocols/table.ts";
import { boardRig, type Rig } from "../../support/boards/board-rig.ts";
import { apiAppWriter } from "../../support/typescript/app-api.ts";

const MINUTE_MS = 60_000;
const write = apiAppWriter();
const APP = write(`
const power = new Sleep();
const probe = new Analog(0);
export function setup() {
  if ((probe.measure() ?? 0) > 0.9) throw new Error("a bug");
  command("slow", {}, () => sleep(10_000));
  command("endless", {}, () => sleep(Infinity));
  power.begin(${10 * MINUTE_MS});
}`);

async function started(minor = PROTOCOL_MINOR, analog = () => 0): Promise<Rig> {
  const rig = await boardRig(APP, { minor, analog });
  rig.board.setLink(true);
  rig.board.powerOn();
  await rig.clock.advance(1);
  return rig;
}
const answer = (rig: Rig, request = rig.of("sleep").at(-1)?.request ?? 0) =>
  rig.send({ kind: "sleep", request });

test("the board says when it will return, and sleeps as soon as its latest request is answered", async () => {
  const rig = await started();
  expect(rig.of("sleep")).toEqual([{ kind: "sleep", request: 1, ms: 10 * MINUTE_MS }]);
  await rig.clock.advance(2000);
  rig.send({ kind: "command", id: 1, name: "unknown", args: [] });
  answer(rig, 1);
  await rig.clock.advance(2900);
  expect([rig.board.isAsleep, rig.received.at(-2)?.kind]).toEqual([false, "commandResult"]);
  answer(rig);
  expect(rig.board.isAsleep).toBe(true);
});

test.for([
  ["a gateway that does not answer", PROTOCOL_MINOR, 3000],
  ["a gateway of 0.7.0", 20, 250],
] as const)("the board does not wait long for %s", async ([, minor, ms]) => {
  const rig = await started(minor);
  await rig.clock.advance(ms - 2);
  expect([rig.board.isAsleep, rig.of("sleep").length]).toEqual([false, Number(minor > 20)]);
  await rig.clock.advance(2);
  expect(rig.board.isAsleep).toBe(true);
});

test.for([
  ["slow", 13_000, 1],
  ["endless", 120_000, 0],
] as const)("the command %s keeps the board awake for %i ms at most", async ([name, ms, results]) => {
  const rig = await started();
  rig.send({ kind: "command", id: 1, name, args: [] });
  await rig.clock.advance(9000);
  expect(rig.board.isAsleep).toBe(false);
  await rig.clock.advance(ms - 9000);
  expect([rig.board.isAsleep, rig.of("commandResult").length]).toEqual([true, results]);
  expect(rig.of("sleep").at(-1)?.request).toBe(2);
});

test("a board whose setup() throws sleeps for ever longer, and runs its app when that works again", async () => {
  let input = 1;
  const rig = await started(PROTOCOL_MINOR, () => input);
  await rig.clock.advance(130 * MINUTE_MS);
  expect(rig.board.isAsleep).toBe(true);
  const pauses = () => rig.of("sleep").map(({ ms = 0 }) => Math.round(ms / MINUTE_MS));
  expect([pauses(), rig.hello?.stopped]).toEqual([[1, 2, 4, 8, 16, 32, 60, 60], ERRORS.APP_ISOLATED.number]);
  input = 0;
  await rig.clock.advance(55 * MINUTE_MS);
  expect([pauses().at(-1), rig.hello?.stopped]).toEqual([10, undefined]);
  input = 1;
  rig.board.reset();
  await rig.clock.advance(1);
  expect(pauses().at(-1)).toBe(1);
});
