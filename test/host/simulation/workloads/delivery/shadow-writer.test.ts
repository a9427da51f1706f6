/** The judge of desired shadows: gateways agree, the board has the values, and no acknowledged change vanishes. */
import { expect, test, vi } from "vitest";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";
import { ShadowWriter } from "../../../../../host/simulation/workloads/delivery/shadow-writer.ts";
import { loadedDice, standIn } from "../../../../support/stand-in.ts";

/** With the draw 0.5 a write of worldC comes every 600 ms, at each gateway that serves. */
function site(draw = 0.5) {
  const clock = new SimulatedClock();
  const notes: string[] = [];
  const gatewayOf = (name: string) => {
    const state = { name, serves: name === "a", view: { version: 0, desired: {} } as object };
    const host = {
      row: (): object | undefined => ({}),
      copies: {} as object | undefined,
      ownership: { serves: () => state.serves },
      queries: { shadow: () => state.view, setDesired: vi.fn(async () => undefined) },
    };
    return Object.assign(state, { host });
  };
  const [a, b] = [gatewayOf("a"), gatewayOf("b")];
  const ledger = { desired: { version: 3, entries: [] as object[] } };
  const writer = new ShadowWriter(
    standIn({
      clock,
      random: loadedDice(draw),
      gateways: [a, b],
      boards: [{ id: "b1", ledger }],
      note: (what: string) => notes.push(what),
    }),
  );
  /** Makes both gateways show a value, and gives it to the board. */
  const show = (value: number, conflicts: object[] = []) => {
    for (const one of [a, b]) one.view = { version: 1, desired: { worldC: value }, conflicts };
    ledger.desired.entries = [
      { key: "other", value: 0 },
      { key: "worldC", value },
    ];
  };
  writer.start();
  return { clock, writer, notes, a, b, ledger, show };
}

test("writes go to the gateway that serves the board, until the writer stops", async () => {
  const { clock, writer, notes, a, show } = site();
  await clock.advance(1200);
  writer.stop();
  await clock.advance(5000);
  show(1);
  expect(notes).toEqual(["shadow: b1 worldC=0 at a", "shadow: b1 worldC=1 at a"]);
  expect(a.host.queries.setDesired).toHaveBeenLastCalledWith("b1", { worldC: 1 });
  expect([writer.changes, writer.unsettled()]).toEqual([2, undefined]);
});

test("some writes remove a key", async () => {
  const { clock, writer, a } = site(0.1);
  await clock.advance(120);
  expect([a.host.queries.setDesired.mock.calls, writer.unsettled()]).toEqual([
    [["b1", { worldA: null }]],
    undefined,
  ]);
});

test("the gateways must agree, and the board must have their values", async () => {
  const { clock, writer, b, ledger, show } = site();
  b.view = { version: 9, desired: {} };
  expect(writer.unsettled()).toBeUndefined();
  await clock.advance(600);
  expect(writer.unsettled()).toContain("the shadows of b1 differed");
  show(0);
  ledger.desired.entries[1] = { key: "worldC", value: 5 };
  expect(writer.unsettled()).toContain("b1 had version 3 of its shadow");
});

test("of two writes that did not know each other, the loser must be shown as a conflict", async () => {
  const { clock, writer, b, show } = site();
  b.serves = true;
  await clock.advance(600);
  show(1);
  expect(writer.unsettled()).toBe("worldC=0 of b1 was neither desired nor a conflict");
  show(1, [{ key: "worldC", writes: [{ value: 1 }, { value: 0 }] }]);
  expect([writer.unsettled(), writer.conflicts]).toEqual([undefined, 1]);
});

test.each(["was known", "failed", "was made at a gateway that ran alone"])(
  "a write that %s may vanish",
  async (why) => {
    const { clock, writer, a, b, show } = site();
    b.serves = true;
    if (why === "was known") show(0);
    if (why === "failed") a.host.queries.setDesired.mockRejectedValue(new Error("full"));
    if (why.startsWith("was made")) a.host.copies = undefined;
    await clock.advance(600);
    a.host.copies = {};
    show(1);
    expect(writer.unsettled()).toBeUndefined();
  },
);
