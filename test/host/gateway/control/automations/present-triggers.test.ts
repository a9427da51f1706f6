// @module-tag slow
/** Triggers act on a report before it is stored, and must still agree with what is stored later. */
import { expect, test } from "vitest";
import { AutomatedSite, report } from "../../../../support/automations/site.ts";

const FIELDS = [
  { path: "open", state: "open" },
  { path: "*", metric: "{1}" },
];
const OWN = { device: "hall-a" };

async function rig(triggers: Record<string, object>, nodes = 1) {
  const automations = Object.entries(triggers).map(([name, one]) => ({
    name,
    ...one,
    steps: [{ publish: `out/${name}` }],
  }));
  const rules = [{ family: "hall", topic: "hall/{device}", fields: FIELDS }];
  const site = await new AutomatedSite({ "plain.rules": rules, automations }, nodes).open();
  const runs: string[] = [];
  site.onPublished = (topic) => topic.startsWith("out/") && runs.push(topic.slice(4));
  const sensor = site.addMqttDevice("sensor", { qos: 0, hasBattery: true });
  await site.pass(2);
  const send = (id: string, values: object, seconds: number): Promise<void> => {
    sensor.publish(`hall/${id}`, values);
    return site.pass(seconds);
  };
  return { site, runs, send };
}

test("a restart after a full disk invents no change, and repeats no run", async () => {
  const { site, runs, send } = await rig({
    closed: { ...OWN, change: "open", to: false },
    opened: { ...OWN, when: "open" },
  });
  await send("a", { open: false }, 30);
  const makeRoom = site.inject("full disk");
  await send("b", { other: 1 }, 20);
  await send("a", { open: true }, 20);
  site.cutPower(2);
  makeRoom();
  await site.pass(90);
  await send("a", { open: true }, 5);
  expect(runs).toEqual(["opened"]);
});

test("a power cut just after a reading invents no change, and repeats no run", async () => {
  const { site, runs, send } = await rig({
    down: { ...OWN, change: "level > 5", to: false },
    up: { ...OWN, when: "level > 5" },
  });
  await send("a", { level: 1 }, 30);
  await send("a", { level: 9 }, 0.02);
  site.cutPower(2);
  await site.pass(90);
  await send("a", { level: 9 }, 5);
  expect(runs).toEqual(["up"]);
});

test("a condition over many devices sees each opening, although it waits for its duration", async () => {
  const when = 'any(tag("door").open)';
  const { site, runs, send } = await rig({
    opened: { when: `${when} && hour() >= 0` },
    held: { when, forSeconds: 9 },
  });
  const names = Array.from({ length: 70 }, (_, at) => `d${at}`);
  for (const name of names) await send(name, { open: false }, 0.05);
  await site.settle(Promise.all(names.map((name) => site.gateway.note(`hall-${name}`, { tags: ["door"] }))));
  await site.pass(30);
  for (let count = 0; count < 10; count += 1) {
    await send("d1", { open: true }, 3);
    await send("d1", { open: false }, 4);
  }
  expect(runs).toEqual(new Array(10).fill("opened"));
});

test("a window in onlyIf has the reading that has fired the trigger", async () => {
  const trigger = { ...OWN, when: "power > 100" };
  const { runs, send } = await rig({
    high: { ...trigger, onlyIf: "movingMax(power, 1m) > 100" },
    jump: { ...trigger, onlyIf: "change(power, 1m) > 50" },
  });
  for (const power of [...new Array(9).fill(21), 500]) await send("a", { power }, 10);
  expect(runs.toSorted()).toEqual(["high", "jump"]);
});

test("a pulse that a returning node brings minutes later raises the alert instead of a run", async () => {
  const ids = Array.from({ length: 12 }, (_, at) => `b${at}`);
  const { site, runs } = await rig(Object.fromEntries(ids.map((id) => [id, { device: id, when: "wet" }])), 3);
  const boards = ids.map((id) => site.board(id));
  await site.pass(15);
  for (const board of boards) report(board, { wet: false });
  await site.pass(10);
  const node = ids.map((id) => site.ownerOf(id)).find((one) => one !== site.node) ?? expect.unreachable();
  const own = boards.filter((_board, at) => site.ownerOf(ids[at] as string) === node);
  site.inject("partition", { at: node, for: "140s" });
  for (const wet of [true, false]) {
    await site.pass(0.2);
    for (const board of own) report(board, { wet });
    await site.pass(1);
  }
  for (const board of boards) board.disconnect();
  site.cutPower(150, node);
  await site.pass(195);
  expect([runs, site.openAlerts().join()]).toEqual([[], expect.stringContaining("a run was skipped")]);
});
