// @module-tag slow
/** Acknowledged, silenced, escalated, sent again: with who and when, and across power cuts. */
import { expect, test } from "vitest";
import { replaceFile } from "../../../../host/io/replace-file.ts";
import { termsOf } from "../../../../host/model/alerts/quiet.ts";
import type { AlertSettings } from "../../../../host/model/alerts/settings.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { alertRig, HOUR, MINUTE, pager } from "../../../support/gateway/alert-rig.ts";

async function withBoards(settings: Partial<AlertSettings> = {}) {
  const rig = await alertRig(settings);
  const [pot, pump] = [await rig.device("pot"), await rig.device("pump")];
  await rig.pass(MINUTE);
  const steps = () =>
    rig.world.gateway.alerts()[0]?.history?.map(({ step, by, to }) => `${step} ${by ?? to ?? ""}`.trim());
  return { ...rig, pot, pump, steps };
}

test("what nobody answers is escalated, and all who were called hear of its end", async () => {
  const [boss, grave, other] = [
    pager("boss", { afterMinutes: 15 }),
    pager("grave", { severity: "critical" }),
    pager("other", { device: "pump" }),
  ];
  const { pot, pass, steps } = await withBoards({ receivers: [boss, grave, other] });
  pot.die();
  await pass(15 * MINUTE);
  expect(boss.got).toEqual([]);
  await pass(2 * MINUTE);
  pot.revive();
  await pass(1000);
  expect(steps()).toEqual(["raised", "notified phone", "escalated boss", "resolved phone,boss"]);
  expect(boss.lines()).toEqual(["firing pot is silent", "resolved pot is silent"]);
});

test("an acknowledgement outlives a power cut, and nothing is sent again", async () => {
  const boss = pager("boss", { afterMinutes: 15 });
  const { world, pot, pass, open, phone, powerCut } = await withBoards({ receivers: [boss] });
  pot.die();
  await pass(2 * MINUTE);
  const timeMs = world.clock.wallMs();
  const alert = await world.settle(
    world.gateway.acknowledge("silent pot", { by: "ana", comment: "on my way" }),
  );
  expect(alert.history?.at(-1)).toEqual({ step: "acknowledged", by: "ana", comment: "on my way", timeMs });
  await powerCut();
  await pass(20 * MINUTE);
  expect([open(), world.gateway.alerts().length, phone.got.length, boss.got]).toEqual([[alert], 1, 1, []]);
  await expect(world.gateway.acknowledge("silent pump", { by: "ana" })).rejects.toMatchObject({
    code: "NOT_FOUND",
  });
});

test("in maintenance nothing is sent; what is still wrong afterwards is", async () => {
  const { world, pot, pass, open, phone, steps, powerCut } = await withBoards();
  const { id } = await world.settle(
    world.gateway.silence({ kind: "maintenance", match: { device: " POT" }, forMs: HOUR, by: "ana" }),
  );
  await powerCut();
  await pass(MINUTE);
  pot.die();
  await pass(10 * MINUTE);
  expect([open()[0]?.state, phone.got]).toEqual(["maintenance", []]);
  await world.settle(world.gateway.unsilence(id, { by: "ben" }));
  await pass(MINUTE);
  expect([steps(), world.gateway.silences()]).toEqual([
    ["raised", "maintenance ana", "unsilenced ben", "notified phone"],
    [],
  ]);
});

test("a silence hides nobody else, and not before it begins", async () => {
  const { world, pot, pump, pass, phone } = await withBoards();
  const request = { kind: "silence", forMs: HOUR, by: "ana" } as const;
  await world.settle(world.gateway.silence({ ...request, match: { device: "pot" } }));
  await world.settle(world.gateway.silence({ ...request, match: {}, fromMs: world.clock.wallMs() + HOUR }));
  for (const board of [pot, pump]) board.die();
  await pass(2 * MINUTE);
  expect(phone.lines()).toEqual(["firing 2 devices are silent: pot, pump"]);
  await expect(world.gateway.acknowledge("silent pump", { by: "ana" })).rejects.toThrow(
    'part of the alert "silent pot"',
  );
  for (const [wrong, says] of [
    [{ match: { device: "pmup" } }, 'did you mean "pump"'],
    [{ match: { devices: "pump" } }, '"devices" is not valid'],
    [{ fromMs: world.clock.wallMs() / 1000 }, "would begin in the year 1970"],
    [{ forMs: Number.NaN }, "between a second and a year"],
  ] as const)
    await expect(world.gateway.silence({ ...request, match: {}, ...(wrong as object) })).rejects.toThrow(
      says,
    );
});

test("a receiver that is down gets all in order afterwards, and the others hear that it is", async () => {
  const mail = pager("mail");
  const { pot, pump, pass, phone, powerCut } = await withBoards({ receivers: [mail] });
  phone.isDown = true;
  for (const step of [pot.die, pump.die, powerCut, pot.revive]) {
    await step();
    await pass(2 * MINUTE);
  }
  await pass(3 * MINUTE);
  phone.isDown = false;
  await pass(2 * MINUTE);
  expect(mail.lines()).toEqual([
    ...["firing pot is silent", "firing pump is silent", "resolved pot is silent"],
    ...["firing Alerts cannot be delivered to phone", "resolved Alerts cannot be delivered to phone"],
  ]);
  expect(phone.lines()).toEqual(mail.lines());
});

test("receivers that fail together are one alert", async () => {
  const [mail, chat] = [pager("mail"), pager("chat")];
  const { pot, pass, phone } = await withBoards({ receivers: [mail, chat] });
  phone.isDown = chat.isDown = true;
  await pot.die();
  await pass(12 * MINUTE);
  expect(mail.lines()).toEqual([
    "firing pot is silent",
    "firing Alerts cannot be delivered to phone and chat",
  ]);
});

test("a receiver that shows the same outage later joins the alert, and a waiting message covers the update", async () => {
  const [mail, owner] = [pager("mail"), pager("owner", { afterMinutes: 10 })];
  const { pot, pass, phone, open } = await withBoards({ receivers: [mail, owner] });
  phone.isDown = owner.isDown = true;
  await pot.die();
  await pass(20 * MINUTE);
  expect(open().map(({ id }) => id)).toEqual(["receiver phone", "silent pot"]);
  phone.isDown = false;
  await pass(2 * MINUTE);
  const both = "firing Alerts cannot be delivered to phone and owner";
  expect(mail.lines()).toEqual(["firing pot is silent", "firing Alerts cannot be delivered to phone", both]);
  expect(phone.lines()).toEqual(["firing pot is silent", both]);
});

test("a receiver that has worked while another was failing gets an alert of its own", async () => {
  const chat = pager("chat");
  const { pot, pump, pass, phone, open } = await withBoards({ receivers: [chat] });
  phone.isDown = true;
  await pot.die();
  await pass(10 * MINUTE);
  chat.isDown = true;
  await pump.die();
  await pass(10 * MINUTE);
  expect(open().flatMap(({ id, code }) => (code === "RECEIVER_FAILING" ? id : []))).toEqual([
    "receiver chat",
    "receiver phone",
  ]);
});

test("a blip wakes nobody, what is ignored is no alert, and a full disk is told", async () => {
  const { world, pot, pass, phone } = await withBoards({ ignore: [{ device: "pot" }] });
  world.broker.setUp(false);
  await pass(5000);
  world.broker.setUp(true);
  pot.die();
  await pass(5 * MINUTE);
  expect([world.gateway.alerts().map(({ id }) => id), phone.got]).toEqual([["broker"], []]);
  world.disk.capacityBytes = world.disk.usedBytes;
  world.gateway.errorMonitor.raise("disk-full", { code: "DISK_FULL", message: "No room." });
  await pass(MINUTE);
  expect(phone.lines()).toEqual(["firing No room"]);
  await expect(world.settle(world.gateway.acknowledge("disk-full", { by: "ana" }))).resolves.toMatchObject({
    state: "acknowledged",
  });
});

test("a damaged file is set aside, and alerts go on", async () => {
  const { world, pot, pass, open, powerCut } = await withBoards();
  await replaceFile(world.disk, "alerts.json", Buffer.from('{"format":1,"tab'));
  await powerCut();
  await pass(2 * MINUTE);
  pot.die();
  await pass(2 * MINUTE);
  expect([world.gateway.errors()[0]?.code, open().map(({ id }) => id)]).toEqual([
    "STATE_CORRUPT",
    ["silent pot", "alerts-damaged"],
  ]);
});

test("a reading at the edge of a rule is one alert, across a restart, until the rule is gone", async () => {
  const settings = { rules: [{ name: "warm", metric: "Temperature", above: 8, advice: "Close the door." }] };
  const { world, device, pass, phone, powerCut } = await alertRig(settings);
  await device("fridge", {
    value: () => (world.clock.monotonicMs() % (4 * MINUTE) < 2 * MINUTE ? 8.1 : 7.9),
  });
  await pass(15 * MINUTE);
  await powerCut();
  await pass(15 * MINUTE);
  expect(phone.lines()).toEqual(["firing temperature of fridge is 8.1 °C, above 8 °C (warm)"]);
  settings.rules = [];
  await pass(11_000);
  expect(phone.got[1]).toMatchObject({ status: "resolved", alert: { advice: "Close the door." } });
});

test("what broke as the node went down wakes nobody after its start", async () => {
  const { world, pass, open, phone, powerCut } = await withBoards();
  world.broker.setUp(false);
  await pass(25_000);
  await powerCut();
  await pass(2 * MINUTE);
  expect([open(), phone.got]).toEqual([[], []]);
});

test("a rule that is removed between a device's first reading and the first look is gone", async () => {
  const settings = { rules: [{ name: "warm", metric: "temperature", above: 0, forSeconds: 0 }] };
  const { world, device, pass } = await alertRig(settings);
  await device("fridge", { everyMs: 1000 });
  await pass(3000);
  settings.rules = [];
  await pass(MINUTE);
  expect(world.gateway.alerts()).toEqual([]);
});

test("a rule that guards nothing says so, until it is corrected", async () => {
  const settings = { rules: [{ name: "frost", metric: "temprature", below: 0 }] };
  const { pass, open } = await withBoards(settings);
  await pass(10 * MINUTE);
  expect(open()).toMatchObject([
    { code: "RULE_IDLE", cause: expect.stringContaining('did you mean "temperature"') },
  ]);
  settings.rules = [{ name: "frost", metric: "temperature", below: 0 }];
  await pass(11_000);
  expect(open()).toEqual([]);
});

test("a rule that guards nothing is well at the next look after a device has got its tag", async () => {
  const { world, pass, open } = await withBoards({
    rules: [{ name: "frost", tag: "outside", metric: "temperature", below: -50 }],
  });
  await pass(11 * MINUTE);
  expect(open()).toMatchObject([{ code: "RULE_IDLE" }]);
  await world.settle(world.gateway.note("pot", { tags: ["outside"] }));
  await pass(11_000);
  expect(open()).toEqual([]);
});

test("a notification that its receiver refuses holds up the others for minutes, not a day", async () => {
  const { pot, pump, pass, phone } = await withBoards();
  const { send } = phone;
  phone.send = (one) =>
    one.alert.id === "silent pot" ? Promise.reject(new TardigradeError("REQUEST_INVALID", "413")) : send(one);
  for (const board of [pot, pump]) await pass(2 * MINUTE).then(board.die);
  await pass(12 * MINUTE);
  expect(phone.lines()[0]).toBe("firing pump is silent");
});

test("one list says what is quiet, in which of the three ways, and until when", async () => {
  const { world, pot, pass } = await withBoards({
    rules: [{ name: "warm", metric: "temperature", above: 9, unless: "hour() < 1" }],
    ignore: [{ code: "BATTERY_LOW" }, { tag: "tank", unless: "hour() > 5" }],
    maintenance: [{ name: "Cleaning", place: "dairy", from: "03:00", to: "04:00" }],
  });
  const { gateway } = world;
  pot.die();
  await pass(2 * MINUTE);
  await world.settle(gateway.acknowledge("silent pot", { by: "ana", forMs: HOUR }));
  await world.settle(gateway.note("pump", { isOutOfService: true }));
  expect(
    gateway.quiet().map((one) => `${one.way} ${one.what}: ${termsOf(one, Number.MAX_VALUE, () => "then")}`),
  ).toEqual([
    "acknowledged pot is silent: until then, by ana",
    "shelved place dairy: until then, set in alerts.maintenance",
    "out of service pump: until it is put into service",
    "shelved code BATTERY_LOW: until the entry is removed, set in alerts.ignore",
    "out of service tag tank: whenever hour() > 5 is false, set in alerts.ignore",
    "shelved rule warm: whenever hour() < 1 is true, set in alerts.rules",
  ]);
});
