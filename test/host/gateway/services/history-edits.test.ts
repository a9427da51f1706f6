// @module-tag slow
import { expect, test } from "vitest";
import { adoptReplaced } from "../../../../host/gateway/data/state/apply-history.ts";
import type { GatewayHost } from "../../../../host/gateway/feature-api/feature.ts";
import { SimulatedBroker } from "../../../../host/simulation/machine/broker.ts";
import type { SimulatedNode } from "../../../../host/simulation/tools/site/node.ts";
import { SimulatedSite } from "../../../../host/simulation/tools/site/site.ts";
import { DAY_MS, HOUR_MS, RESOLUTIONS } from "../../../../host/store/history/streams.ts";
import { evenly, openLoggers } from "../../../support/automations/loggers.ts";
import { worldOfTest } from "../../../support/automations/site.ts";
import { byTier } from "../../../support/tier.ts";

const A = { device: "s-a", metric: "v" };

test("a deletion has a dry run, survives a power cut, and leaves room for later readings", async () => {
  const { site, send, stored, nowMs } = await openLoggers();
  const sent = evenly(nowMs - 5_000_000, 1000, 5000);
  await send("a", sent);
  const request = { ...A, fromMs: nowMs - 4_900_000, toMs: 1e14 };
  expect(await site.request("history/delete", { ...request, dryRun: true })).toMatchObject({
    readings: 4900,
  });
  expect(stored("s-a")).toHaveLength(5000);
  await site.request("history/delete", request);
  site.cutPower(1);
  await site.pass(20);
  expect(site.gateway.device("s-a")?.metrics).toMatchObject([{ value: 99 }]);
  await send("a", [[nowMs - 5, 7]]);
  expect(stored("s-a")).toEqual([...sent.slice(0, 100), [nowMs - 5, 7]]);
});

test("importing or joining twice changes nothing, and summaries are joined too", async () => {
  const { site, send, stored, nowMs } = await openLoggers();
  await send("a", evenly(nowMs - 3000, 1000, 3));
  await send("b", [[nowMs - 1500, 50]]);
  const hourMs = nowMs - 300 * DAY_MS;
  for (const times of [1, 0]) {
    const answers = [
      await site.request("history/import", { ...A, rows: [[5, 5], ...evenly(nowMs - DAY_MS, 1000, 700)] }),
      await site.request("history/import", { ...A, resolution: "hour", rows: [[hourMs, 2, 1, 3, 10]] }),
      await site.request("history/import", { ...A, rows: [[hourMs + 5, 5]] }),
      await site.request("history/join", { ...A, device: "s-b", oldDevice: "s-a" }),
    ];
    expect(answers.map(({ readings }) => readings)).toEqual([700, 10, 0, 712].map((count) => count * times));
    expect(stored("s-b", "v", "hour").map(([, sum]) => sum)).toEqual([20, 244_650, 51]);
  }
  for (const [verb, request, message] of [
    ["delete", { fromMs: hourMs + 5, toMs: nowMs }, "cannot be divided"],
    ["delete", { fromMs: 5, toMs: 5 }, "must end after"],
    ["delete", { fromMs: 0, toMs: 5, metric: "w" }, "Its metrics are: v."],
    ["join", { oldDevice: "s-a" }, "are the same"],
    ["join", { oldDevice: "s-z" }, "No device s-z"],
    ["import", { rows: [[nowMs + DAY_MS, 1]] }, "in the future"],
    ["import", { rows: [[nowMs, 1]], resolution: "hour" }, "does not fit"],
    ["import", { rows: [], unit: "V" }, "is in W"],
    ["import", { rows: [], metric: "__proto__" }, "cannot be the name"],
  ] as const)
    await expect(site.request(`history/${verb}`, { ...A, ...request })).rejects.toThrow(message);
});

test("an import raises no alert and starts no automation, but the next reading does", async () => {
  const { site, send, stored, nowMs } = await openLoggers({
    computed: [{ name: "copy", device: "s-a", formula: "v" }],
    "alerts.rules": [{ metric: "v", above: 50 }, { metric: "copy", above: 50 }, { when: "v * 2 > 100" }].map(
      (rule, at) => ({ ...rule, name: `r${at}`, device: "s-a", forSeconds: 0 }),
    ),
    automations: [
      { name: "a", when: 'device("s-a").v > 50', steps: [{ notify: "High" }] },
      { name: "b", change: 'device("s-a").v', steps: [{ notify: "Changed" }] },
    ],
  });
  await send("a", [[nowMs, 1]], 600);
  await site.request("history/import", {
    ...A,
    rows: [
      [nowMs + 60_000, 99],
      [nowMs + 120_000, 1],
      [site.world.nowMs, 99],
    ],
  });
  await site.pass(60);
  site.cutPower(1);
  await site.pass(90);
  expect(stored("s-a", "copy")).toEqual(stored("s-a"));
  expect(site.phoneLines()).toEqual([]);
  await send("a", [[site.world.nowMs, 99]], 60);
  expect(site.phoneLines()).toHaveLength(5);
});

test("a rule's window forgets a deleted reading", async () => {
  const rule = { name: "peak", device: "s-a", when: 'movingMax(v, "1h") > 50' };
  const { site, send, nowMs } = await openLoggers({ "alerts.rules": [rule] });
  await send(
    "a",
    evenly(nowMs - HOUR_MS, 60_000, 61, (at) => (at === 50 ? 99 : 1)),
    90,
  );
  expect(site.openAlerts()).toHaveLength(1);
  await site.request("history/delete", { ...A, fromMs: nowMs - 600_000, toMs: nowMs - 599_000 });
  await site.pass(400);
  expect(site.openAlerts()).toEqual([]);
});

test.each(byTier({ short: ["log"], hunt: ["log", "state", "comparison"] }))(
  "a node that learns of edits by the %s brings nothing back",
  async (way) => {
    const { site, send, stored, nowMs } = await openLoggers({}, 3);
    const [first, second, third] = site.nodes as [SimulatedNode, SimulatedNode, SimulatedNode];
    const sent = evenly(nowMs - 2 * HOUR_MS, 60_000, 100);
    await send("a", sent, 3);
    const range = { fromMs: 0, toMs: nowMs - 1.5 * HOUR_MS };
    const rows = way === "comparison" ? [] : evenly(nowMs - 30 * DAY_MS, 1000, 2);
    if (way === "comparison")
      await site.settle(
        (first.host as GatewayHost).projection.amend((transaction, rowOf, recent) =>
          adoptReplaced({ transaction, recent, row: rowOf("s-a") }, "v", [{ ...range, version: 1 }]),
        ),
      );
    else {
      const end = site.inject("power cut", { at: third });
      await site.settle(site.request("history/delete", { ...A, ...range }, second));
      await site.request("history/import", { ...A, rows }, first);
      if (way === "state") for (const node of [first, second]) await dropLog(node);
      end();
    }
    // Rounds of the comparison follow the heartbeats, which are sparse while the site is calm.
    site.world.every(1000, () => site.wake());
    await site.pass(way === "comparison" ? 100 : 20);
    expect(stored("s-a", "v", "raw", first)).toEqual([...rows, ...sent.slice(30)]);
    const recent = (node: SimulatedNode) =>
      RESOLUTIONS.map((one) =>
        stored("s-a", "v", one, node).filter(([ms]) => one !== "raw" || ms > nowMs - DAY_MS),
      );
    expect([recent(second), recent(third)]).toEqual([recent(first), recent(first)]);

    async function dropLog(node: SimulatedNode): Promise<void> {
      const { appender, projection, log } = node.host as GatewayHost;
      for (const { end } = log; log.start < end;) {
        appender.append(
          { type: "unknown", number: 250, bytes: new Uint8Array(log.recordBytesMax >> 1) },
          { device: "" },
        );
        await site.settle(
          projection.saveThrough(projection.applied).then(() => log.removeBefore(projection.applied)),
        );
      }
    }
  },
);

test.each([
  [{}, "FORBIDDEN"],
  [{ "mqtt.adminRequests": true }, "DEVICE_UNKNOWN"],
])("with %j, a deletion that comes through an external broker ends with %s", async (set, code) => {
  const world = worldOfTest();
  const externalBroker = new SimulatedBroker(world);
  const site = await new SimulatedSite(world, { set, externalBroker }).open();
  const client = externalBroker.connect({ clientId: "operator" });
  const codes: string[] = [];
  await client.subscribe(`tardi/${site.name}/bridge/response/#`, ({ payload }) => {
    codes.push(JSON.parse(new TextDecoder().decode(payload)).error.code);
  });
  client.publish(
    `tardi/${site.name}/bridge/request/history/delete`,
    JSON.stringify({ ...A, fromMs: 0, toMs: 1 }),
  );
  await world.pass(1000);
  expect(codes).toEqual([code]);
});

test("an undo survives a power cut, reaches every node, and leaves the device's own readings", async () => {
  const { site, send, stored, nowMs } = await openLoggers({}, 3);
  const sent = evenly(nowMs - 60_000, 2000, 20);
  await send("a", sent);
  await site.request("history/import", {
    ...A,
    importId: "i",
    rows: evenly(nowMs - 61_000, 1000, 30, () => 99),
  });
  await site.pass(5);
  site.cutPower(1);
  await site.pass(60);
  expect(await site.request("history/imported", {})).toMatchObject({ series: [{ ...A, readings: 15 }] });
  expect(await site.request("history/undo", { ...A, importId: "i" })).toMatchObject({ readings: 15 });
  await site.pass(20);
  for (const node of site.nodes) expect(stored("s-a", "v", "raw", node)).toEqual(sent);
  await expect(site.request("history/undo", { ...A, importId: "j" })).rejects.toThrow("not the last import");
});

test("an import completes an hour whose first half has expired into a summary meanwhile", async () => {
  const { site, send, stored, nowMs } = await openLoggers();
  await send("a", [[nowMs - 1000, 1]]);
  const rows = evenly(nowMs - (nowMs % HOUR_MS) - 400 * DAY_MS, 60_000, 60);
  const add = (importId: string, count: number) =>
    site.request("history/import", { ...A, importId, rows: rows.slice(0, count) });
  await add("i", 30);
  await site.pass(700);
  expect(stored("s-a")).toHaveLength(1);
  expect(await add("another", 60)).toMatchObject({ readings: 0, skipped: 60 });
  expect(await add("i", 60)).toMatchObject({ readings: 30, skipped: 30 });
  expect(await add("i", 60)).toMatchObject({ readings: 0, skipped: 60 });
  expect(stored("s-a", "v", "hour")[0]?.[1]).toBe((59 * 60) / 2);
});
