/** The service of notes on a simulated disk, with devices and alerts that the tests write out. */
import { expect, test } from "vitest";
import type { GatewayHost } from "../../../../host/gateway/feature-api/feature.ts";
import { openNotes } from "../../../../host/gateway/services/notes/notes.ts";
import type { NoteInput } from "../../../../host/model/schemas/notes.ts";
import type { AlertView } from "../../../../host/model/service/alerts.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { SimulatedDisk } from "../../../../host/simulation/machine/disk.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";

const device = "tank";
const BATCH = { device, note: "batch" };

async function open() {
  const clock = new SimulatedClock();
  clock.setWallMs(5000);
  const random = seededRandom(1);
  const rows = new Map<string, object>();
  const place = (id: string, fields: object = {}) => rows.set(id, { id, values: {}, ...fields });
  place(device, { values: { level: { unit: "L" } } });
  const alerts: Partial<AlertView>[] = [];
  const steps: number[] = [];
  const time = { isSet: true, follow: () => () => ({ stepMs: steps.pop() ?? 0 }) };
  const host: object = {
    clock,
    random,
    time,
    disk: new SimulatedDisk({ random }),
    row: (id: string) => rows.get(id),
    projection: { rows },
    queries: { alerts: () => alerts, alertFor: (alert: AlertView) => alert },
    longReads: { run: async () => [] },
  };
  const { service, tick } = await openNotes(undefined)(host as GatewayHost);
  const save = (note: Partial<NoteInput>, by = "ann") => service.save({ device, text: "Text", ...note }, by);
  const raise = (id: string, fields: Partial<AlertView>) =>
    alerts.push({ id, message: id, severity: "warning", devices: [device], ...fields });
  const upkeepAfter = async (ms: number) => {
    await clock.advance(ms);
    tick?.();
    await clock.settle();
  };
  return { service, save, place, raise, upkeepAfter, alerts, steps, time };
}

test("a period remembers the devices that were inside, also when it is edited after they have moved", async () => {
  const { save, place } = await open();
  place("hydrometer", { place: device });
  place("removed", { place: device, isRemoved: true });
  place("elsewhere", { place: "cellar" });
  expect(await save({ ...BATCH, isPeriod: true })).toMatchObject({
    inside: ["hydrometer"],
    fromMs: 5000,
    by: "ann",
  });
  place("hydrometer", { place: "cellar" });
  const edited = await save({ ...BATCH, version: 1, toMs: 6000 }, "bob");
  expect(edited).toMatchObject({
    inside: ["hydrometer"],
    fromMs: 5000,
    version: 2,
    by: "ann",
    changedBy: "bob",
  });
  expect(await save({})).not.toHaveProperty("inside");
});

test("a range lists the moments in it and the periods that touch it, the latest first", async () => {
  const { service, save } = await open();
  for (const fromMs of [99, 100, 200, 201]) await save({ note: `at-${fromMs}`, fromMs });
  await save({ note: "ended", fromMs: 1, toMs: 99 });
  await save({ note: "touching", fromMs: 2, toMs: 100 });
  await save({ note: "running", fromMs: 3, isPeriod: true });
  const listed = await service.list({ device, fromMs: 100, toMs: 200 });
  expect(listed.map(({ note }) => note)).toEqual(["at-200", "at-100", "running", "touching"]);
});

test("a reading by hand takes the unit of the device's metric, and needs no text", async () => {
  const { save } = await open();
  expect(await save({ metric: "level", value: 3, text: "" })).toMatchObject({ unit: "L" });
});

test("a note that makes no sense is refused", async () => {
  const { service, save, time } = await open();
  await save(BATCH);
  await expect(save(BATCH)).rejects.toThrow("saved already");
  await expect(save({ ...BATCH, version: 2 })).rejects.toThrow("Somebody else");
  await expect(save({ fromMs: 7, toMs: 7 })).rejects.toThrow("end after it begins");
  await expect(save({ metric: "level", value: 3, isPeriod: true })).rejects.toThrow("cannot be a period");
  await expect(service.report(BATCH)).rejects.toThrow("has no period");
  time.isSet = false;
  await expect(save({})).rejects.toThrow("clock is not set");
  await save({ fromMs: 7 });
});

test("a report has the alerts of its devices, each from when its cause began", async () => {
  const { service, save, place, raise } = await open();
  place("hydrometer", { place: device });
  await save({ ...BATCH, fromMs: 100, toMs: 200 });
  raise("plain", { raisedMs: 150, devices: ["hydrometer"] });
  raise("delayed", { sinceMs: 120, raisedMs: 250, clearedMs: 260, summary: "Too warm" });
  raise("earlier", { raisedMs: 50, clearedMs: 99 });
  raise("foreign", { raisedMs: 150, devices: ["pump"] });
  expect((await service.report(BATCH)).alerts).toEqual([
    { severity: "warning", text: "Too warm", fromMs: 120, toMs: 260 },
    { severity: "warning", text: "plain", fromMs: 150 },
  ]);
});

test("once a minute a period copies its ended alerts, and they go when it is removed", async () => {
  const { service, save, raise, upkeepAfter, alerts } = await open();
  await save({ ...BATCH, fromMs: 100, toMs: 200 });
  await upkeepAfter(0);
  raise("forgotten", { raisedMs: 110, clearedMs: 120 });
  await upkeepAfter(59_999);
  alerts.length = 0;
  raise("ended", { raisedMs: 130, clearedMs: 140 });
  raise("active", { raisedMs: 150 });
  await upkeepAfter(1);
  alerts.length = 0;
  expect(await service.report(BATCH)).toMatchObject({ alerts: [{ text: "ended" }], mayLackAlerts: false });

  await service.remove(BATCH);
  expect(await service.current(device)).toEqual([]);
  await expect(service.remove(BATCH)).rejects.toThrow("has no note");
  await save({ ...BATCH, version: 2, fromMs: 100, toMs: 200 });
  expect((await service.report(BATCH)).alerts).toEqual([]);
});

test("a period keeps 200 alerts, and its report says that there may have been more", async () => {
  const { service, save, raise, upkeepAfter, alerts } = await open();
  await save({ ...BATCH, fromMs: 100, toMs: 200 });
  for (const count of [150, 51]) {
    for (let at = 0; at < count; at += 1) raise(`${count} ${at}`, { raisedMs: 110, clearedMs: 120 });
    await upkeepAfter(60_000);
  }
  alerts.length = 0;
  const report = await service.report(BATCH);
  expect([report.alerts.length, report.mayLackAlerts]).toEqual([200, true]);
});

test("when the clock is set, a time that it gave moves, and one that a person gave stays", async () => {
  const { service, save, upkeepAfter, steps } = await open();
  await save({ note: "clock" });
  await save({ note: "person", fromMs: 4000 });
  await service.save({ ...BATCH, text: "Text", fromMs: 10, toMs: 5000 }, "ann", "toMs");
  steps.push(1000);
  await upkeepAfter(0);
  expect(await service.list({ device })).toMatchObject([
    { note: "clock", fromMs: 6000, version: 2 },
    { note: "person", fromMs: 4000, version: 1 },
    { note: "batch", fromMs: 10, toMs: 6000 },
  ]);
});

test("the report of a running period has the notes up to now, the earliest first", async () => {
  const { service, save } = await open();
  await save({ ...BATCH, fromMs: 100, isPeriod: true });
  for (const fromMs of [99, 200, 5000, 5001]) await save({ fromMs });
  expect((await service.report(BATCH)).notes.map(({ fromMs }) => fromMs)).toEqual([200, 5000]);
});
