/** What a board's facts mean for a person's decision: a value that was kept, one that waits, and one that is refused. */
import { expect, test } from "vitest";
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { alertRig, MINUTE } from "../../../../support/gateway/alert-rig.ts";

/** Returns a board that has confirmed `value` for its state "out", and answers nothing by itself from then on. */
async function start(value: Value) {
  const rig = await alertRig();
  const board = await rig.world.device("tank");
  const sent: Value[] = [];
  const report = async (
    now: Value,
    { kept = 0, waiting = 0, version = board.desired?.version ?? 0 } = {},
  ) => {
    const facts = new Uint8Array(Uint32Array.of(kept | (waiting << 16), 0, 0).buffer);
    const descriptions = Uint8Array.of(1, 0);
    board.raw({
      kind: "shadow",
      role: 1,
      version,
      entries: [{ key: "out", value: now }],
      descriptions,
      facts,
      ...board.stamped(),
    });
    await rig.pass(100);
  };
  const set = async (out: Value) => {
    await rig.world.settle(rig.world.gateway.setDesired("tank", { out }));
    await rig.pass(100);
  };
  board.onDesired = ({ entries }) => void sent.push(...entries.map((entry) => entry.value));
  board.connect();
  await rig.pass(100);
  await report(value);
  await set(value);
  await report(value);
  sent.length = 0;
  const restart = async () => {
    board.powerCut();
    board.connect();
    await rig.pass(100);
  };
  const refuse = (value: number, reason: string) => {
    const number = (letter: string, one: number) => [
      letter.charCodeAt(0),
      0xfe,
      ...new Uint8Array(Float64Array.of(one).buffer),
    ];
    const head = [3, ...Buffer.from("S\x03outw"), reason.length, ...Buffer.from(reason)];
    board.raw({ kind: "appData", bytes: Uint8Array.of(...head, ...number("v", value), ...number("k", 18)) });
    return rig.pass(100);
  };
  const alerts = () => rig.world.gateway.alerts().map(({ code }) => code);
  return {
    ...rig,
    board,
    sent,
    report,
    set,
    restart,
    refuse,
    alerts,
    shadow: () => rig.world.gateway.shadow("tank"),
  };
}

test.each([
  ["a kept value replaces the confirmed decision", 1, undefined, []],
  ["a default does not", 0, undefined, [18]],
  ["a decision that the board has not confirmed stands", 1, 19, [19]],
])("after a restart, %s", async (_, kept, later, expected) => {
  const { sent, report, set, restart, pass } = await start(18);
  if (later !== undefined) await set(later);
  await restart();
  sent.length = 0;
  await report(2, { kept, version: 0 });
  await pass(1000);
  expect(sent.filter((value) => value !== 2)).toEqual(expected);
});

test("a switch that waits is not pressed, raises no alert, and confirms the decision later", async () => {
  const { world, sent, report, set, pass, alerts } = await start(false);
  await set(true);
  await report(false, { waiting: 1 });
  await pass(3 * MINUTE);
  expect([sent, alerts(), world.gateway.outputs("tank")]).toMatchObject([
    [true],
    [],
    [{ status: "pending" }],
  ]);
  await report(true);
  expect(world.gateway.outputs("tank")).toMatchObject([
    { status: "confirmed", decision: { source: "person" } },
  ]);
});

test.each([
  [13, { out: 18 }, { out: { value: 13, reason: "no" } }, ["OUTPUT_UNCERTAIN"]],
  [12, { out: 13 }, undefined, ["OUTPUT_DIFFERS"]],
])("a refusal of %i ends only the request for that value", async (refused, desired, shown, raised) => {
  const { refuse, report, set, pass, alerts, shadow, world } = await start(18);
  await set(13);
  await refuse(refused, "no");
  await report(18);
  await pass(3 * MINUTE);
  expect([shadow().desired, shadow().refused, alerts()]).toEqual([desired, shown, raised]);
  await set(19);
  await report(19);
  await pass(10 * MINUTE);
  expect(world.gateway.alerts().filter(({ clearedMs }) => clearedMs === undefined)).toEqual([]);
});

test.each([
  ["The group has no majority. Check its boards and their line.", false],
  ["The group has not confirmed it. Try again later.", true],
])('after "%s", the request stands and is repeated', async (reason, reportsFirst) => {
  const { refuse, report, set, pass, alerts, shadow, sent, world } = await start(18);
  await set(13);
  if (reportsFirst) await report(18);
  await refuse(13, reason);
  await report(18);
  await pass(6000);
  expect([sent, shadow().desired, shadow().refused]).toEqual([[13, 13], { out: 13 }, undefined]);
  await report(13);
  expect([world.gateway.outputs("tank"), alerts()]).toMatchObject([[{ status: "confirmed" }], []]);
});

test.each([[{ b: 1 }], [[{ b: 1 }]], [[]]])("%j is refused for a setting that is no table", async (out) => {
  const { world, sent } = await start("text");
  await expect(world.settle(world.gateway.setDesired("tank", { out }))).rejects.toMatchObject({
    code: "SHADOW_INVALID",
  });
  expect([sent, world.gateway.shadow("tank").desired]).toEqual([[], { out: "text" }]);
});
