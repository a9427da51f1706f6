/** The life of an alert that several customers share, as one of them sees it. */
import { expect, test } from "vitest";
import { limitedEvents } from "../../../../host/api/limited-events.ts";
import { OPERATIONS } from "../../../../host/gateway/assembly/operation-table.ts";
import type { ListedOperation } from "../../../../host/model/operations/operation.ts";
import type { AlertView } from "../../../../host/model/service/alerts.ts";
import { alertRig } from "../../../support/gateway/alert-rig.ts";

async function customers(ids: readonly string[]) {
  const rig = await alertRig({ rules: [{ name: "warm", metric: "temperature", above: 30, forSeconds: 0 }] });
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
  return { ...rig, gateway, warm, ask, alerts: () => ask("alerts") as Promise<AlertView[]> };
}

test("a customer finds its device in an alert that lists only a hundred others", async () => {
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
  expect([open().length, await alerts()]).toEqual([1, []]);
  expect([...new Set(streamed.map(({ state }) => state))]).toEqual(["raised", "acknowledged", "resolved"]);
  warm.clear();
  await pass(600_000);
  expect(await alerts()).toMatchObject([{ id, state: "resolved", summary: "own-1 broke the rule warm" }]);
  expect(JSON.stringify([streamed, await alerts()])).not.toMatch(/globex/i);
});

test("a customer's acknowledgement does not cover another's device that fails a moment later", async () => {
  const { warm, pass, open, ask, alerts } = await customers(["globex-1", "own-1", "own-2"]);
  warm.add("own-1");
  await pass(20_000);
  await ask("alert/acknowledge", { id: (await alerts())[0]?.id });
  warm.add("globex-1").add("own-2");
  await pass(20_000);
  expect(open().map(({ devices, state }) => `${devices} ${state}`)).toEqual([
    "globex-1 raised",
    "own-1,own-2 acknowledged",
  ]);
});
