/** The life of an alert that several customers share, as one of them sees it. */
import { expect, test } from "vitest";
import { limitedEvents } from "../../../../host/api/limited-events.ts";
import { limitedAlert } from "../../../../host/gateway/alerts/alert-filter.ts";
import { OPERATIONS } from "../../../../host/gateway/assembly/operation-table.ts";
import type { ListedOperation } from "../../../../host/model/operations/operation.ts";
import type { AlertView } from "../../../../host/model/service/alerts.ts";
import { alertRig, MINUTE, pager } from "../../../support/gateway/alert-rig.ts";

async function customers(ids: readonly string[]) {
  const own = pager("own", { tag: "own" });
  const staff = pager("staff");
  const rules = [{ name: "warm", metric: "temperature", above: 30, forSeconds: 0 }];
  const rig = await alertRig({ rules, receivers: [own, staff] });
  const { gateway } = rig.world;
  const warm = new Set<string>();
  for (const id of ids) await rig.device(id, { value: () => (warm.has(id) ? 40 : 4) });
  await rig.pass(11_000);
  const tagging = Promise.all(ids.map((id) => gateway.note(id, { tags: [id.replace(/-.*/, "")] })));
  await rig.pass(1000);
  await tagging;
  const ask = async (verb: string, input = {}) => {
    const operation = OPERATIONS.find(({ mqtt }) => mqtt.verb === verb) as ListedOperation;
    const answer = gateway.operations.runHere(operation, input, { by: "ana", tags: ["own"] });
    return (await Promise.all([answer, rig.pass(1000)]))[0];
  };
  return { ...rig, gateway, own, staff, warm, ask, alerts: () => ask("alerts") as Promise<AlertView[]> };
}

test("a customer finds its device in an alert that lists only a hundred others", {
  tags: "slow",
}, async () => {
  const ids = [...Array.from({ length: 100 }, (_, at) => `globex-${at}`), "own-1"];
  const { warm, pass, open, alerts } = await customers(ids);
  for (const id of ids) warm.add(id);
  await pass(20_000);
  expect(open().map(({ devices, deviceCount }) => [devices?.includes("own-1"), deviceCount])).toEqual([
    [false, 101],
  ]);
  expect(await alerts()).toMatchObject([
    { summary: "temperature of own-1 is 40 °C, above 30 °C (warm)", deviceCount: 1 },
  ]);
});

test("a shared alert cannot be answered, ends with the customer's device, and never names the other", async () => {
  const { gateway, world, warm, pass, open, ask, alerts } = await customers(["globex-1", "own-1"]);
  const streamed: AlertView[] = [];
  const filter = limitedEvents(gateway, gateway.operations.visibleTo(["own"]), world.clock);
  gateway.events((event) => {
    const shown = filter(event);
    if (shown?.type === "alert") streamed.push(shown.alert);
  });
  warm.add("globex-1").add("own-1");
  await pass(20_000);
  const [{ id } = { id: "" }] = await alerts();
  await expect(ask("alert/acknowledge", { id })).rejects.toMatchObject({ code: "FORBIDDEN" });
  await expect(ask("alert/acknowledge", { id: open()[0]?.id })).rejects.toMatchObject({ code: "NOT_FOUND" });
  await Promise.all([
    gateway.acknowledge(open()[0]?.id ?? "", { by: "staff", comment: "Globex first" }),
    pass(1000),
  ]);

  warm.delete("own-1");
  await pass(600_000);
  expect([open().length, await alerts()]).toMatchObject([1, [{ id, state: "resolved" }]]);
  expect([...new Set(streamed.map(({ state }) => state))]).toEqual(["raised", "acknowledged", "resolved"]);
  warm.clear();
  await pass(600_000);
  expect(await alerts()).toMatchObject([{ id, state: "resolved", summary: "own-1 broke the rule warm" }]);
  expect(JSON.stringify([streamed, await alerts()])).not.toMatch(/globex/i);
});

test("an alert that a customer has acknowledged stays theirs, and their next device makes it new", async () => {
  const { warm, pass, open, ask, alerts } = await customers(["globex-1", "own-1", "own-2"]);
  warm.add("own-1");
  await pass(20_000);
  await ask("alert/acknowledge", { id: (await alerts())[0]?.id });
  warm.add("globex-1").add("own-2");
  await pass(20_000);
  expect(open().map(({ devices, state }) => `${devices} ${state}`)).toEqual([
    "globex-1 raised",
    "own-1,own-2 raised",
  ]);
});

test("a customer's quick acknowledgement does not keep the alert from the site's staff", async () => {
  const { warm, pass, open, ask, staff } = await customers(["own-1"]);
  warm.add("own-1");
  while (open().length === 0) await pass(500);
  await ask("alert/acknowledge", { id: open()[0]?.id });
  expect(staff.got).toEqual([]);
  await pass(MINUTE);
  expect(staff.got).toMatchObject([{ status: "firing", alert: { state: "acknowledged" } }]);
});

test("an acknowledgement covers no device that joins later, or between the look and the click", async () => {
  const { gateway, world, warm, pass, open } = await customers(["a-1", "a-2", "a-3"]);
  const answer = async (comment: string, { id, raisedMs, devices, deviceCount }: AlertView) => {
    const seen = { raisedMs, devices, deviceCount };
    return (await world.settle(gateway.acknowledge(id, { by: "ana", comment, seen }))).state;
  };
  const now = () => open()[0] as AlertView;
  // Each device is found two rounds after it has become warm.
  for (const id of ["a-1", "a-2"]) await Promise.all([warm.add(id), pass(10_000)]);
  const first = now();
  warm.add("a-3");
  await pass(10_000);
  expect([now().deviceCount, await answer("late", first)]).toEqual([2, "raised"]);
  expect([await answer("both", now()), await answer("from an old page", first)]).toEqual([
    "acknowledged",
    "acknowledged",
  ]);
  await pass(10_000);
  expect(now()).toMatchObject({ deviceCount: 3, state: "raised" });
  await expect(answer("another", { ...first, raisedMs: 1 })).rejects.toMatchObject({ code: "NOT_FOUND" });
  warm.clear();
  await pass(10 * MINUTE);
  await answer("afterwards", first);
  const steps = gateway.alerts()[0]?.history?.filter(({ step }) => step !== "notified");
  expect(steps?.map(({ step, comment, update }) => comment ?? update ?? step)).toEqual([
    "raised",
    "late",
    "grew",
    "both",
    "from an old page",
    "grew",
    "resolved",
    "afterwards",
  ]);
});

test("a receiver knows a shared alert by one id and one set of labels, and in its own words", {
  tags: "slow",
}, async () => {
  const { own, warm, pass } = await customers(["globex-1", "own-1"]);
  warm.add("globex-1").add("own-1");
  await pass(2 * MINUTE);
  warm.delete("own-1");
  await pass(10 * MINUTE);
  warm.clear();
  await pass(10 * MINUTE);
  expect(own.lines()).toEqual([
    "firing temperature of own-1 is 40 °C, above 30 °C (warm)",
    "resolved own-1 broke the rule warm",
  ]);
  const [first, last] = own.got.map(({ alert, labels }) => [alert.id, labels]);
  expect([first, last]).toEqual([[expect.stringMatching(/^alert /), { tags: ["own"] }], first]);
});

test("a receiver hears of a short breach although it has joined an alert that others were told of", async () => {
  const { own, warm, pass, open } = await customers(["globex-1", "own-1"]);
  warm.add("globex-1").add("own-1");
  await pass(10_000);
  warm.delete("own-1");
  await pass(10 * MINUTE);
  expect(open()).toMatchObject([{ devices: ["globex-1"] }]);
  expect(own.got).toMatchObject([{ status: "resolved", alert: { devices: ["own-1"], isPast: true } }]);
});

test("an alert of version 0.7.0 does not say what it has read, so a customer gets none of its words", () => {
  const stored = {
    id: "when idle globex-1 condition",
    code: "CONDITION",
    severity: "error",
    rule: "idle",
    summary: "own-1 meets the condition: max is 73519",
    message: "max is 73519",
    advice: "73519",
    raisedMs: 1,
    clearedMs: 3,
    state: "resolved",
    devices: ["own-1"],
    deviceCount: 1,
    history: [{ step: "acknowledged", timeMs: 2, by: "ana", comment: "73519?" }],
  } as const;
  const visible = { tags: ["own"], has: (id: string) => id === "own-1", hasTag: () => true };
  const shown = limitedAlert(stored, visible, {
    kept: { ...stored, group: "when idle", sinceMs: 1, explains: [] },
  });
  expect(shown?.summary).toBe("own-1 met the condition of the rule idle");
  expect(JSON.stringify(shown)).not.toMatch(/globex|73519/);
});
