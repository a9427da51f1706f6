// @module-tag slow
/** Each recipient gets each notification once, the critical ones first, and a backlog as one message. */
import { expect, test } from "vitest";
import { AlertManager } from "../../../../host/gateway/alerts/alert-manager.ts";
import type { Pending } from "../../../../host/gateway/alerts/deliveries.ts";
import { FileRecords } from "../../../../host/gateway/alerts/file-records.ts";
import { SendOrder } from "../../../../host/gateway/alerts/send-order.ts";
import type { Condition } from "../../../../host/model/alerts/records.ts";
import {
  DEFAULT_SETTINGS,
  type Notification,
  type Receiver,
  type Rule,
} from "../../../../host/model/alerts/settings.ts";
import { messageOf } from "../../../../host/observe/alert-text.ts";
import { SkewedClock } from "../../../../host/simulation/machine/skewed-clock.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { alertRig, HOUR, MINUTE, pager } from "../../../support/gateway/alert-rig.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";
import { quietLogger, RecordingMeter } from "../../../support/quiet.ts";

const rule = (name: string): Rule => ({ name, metric: "temperature", above: 8, forSeconds: 0 });
const FIRE: Rule = { ...rule("fire"), above: 15, severity: "critical" };
const rulesOf = (all: readonly Notification[]) => all.flatMap(({ alert }) => alert.rule ?? []);

async function mailRig(error: Error) {
  const byAddress = new Map([["duty", error]]);
  const got: string[] = [];
  const mail: Receiver = {
    name: "mail",
    addresses: ["archive", "duty"],
    send: async ({ alert }, only = []) => {
      for (const address of only)
        if (!byAddress.has(address)) got.push(`${address} ${alert.rule ?? alert.code}`);
      if (only.some((address) => byAddress.has(address))) throw Object.assign(new Error(), { byAddress });
    },
  };
  const rig = await alertRig({ rules: [rule("a"), rule("b")], receivers: [mail] });
  await rig.device("freezer", { value: () => 12 });
  return { ...rig, got, byAddress };
}

test("a deferred address is retried alone and holds up no other, also after a power cut", async () => {
  const { world, pass, powerCut, got, byAddress } = await mailRig(new Error("450"));
  await pass(2 * MINUTE);
  expect(got).toEqual(["archive a", "archive b"]);
  await powerCut();
  const waiting = { address: "duty", state: "waiting", reason: "450" };
  expect(world.gateway.undelivered()).toMatchObject([waiting, waiting]);
  byAddress.clear();
  await pass(30_000);
  expect([got.slice(2), world.gateway.undelivered()]).toEqual([["duty a", "duty b"], []]);
});

test("a refused address is reported to the others, and what it has lost is listed", async () => {
  const { world, pass, got, open } = await mailRig(new TardigradeError("REQUEST_INVALID", "duty: 550"));
  await pass(15 * MINUTE);
  expect(got).toEqual(["archive a", "archive b", "archive RECEIVER_FAILING"]);
  expect(open()[0]).toMatchObject({ code: "RECEIVER_FAILING", cause: "duty: 550" });
  expect(world.gateway.undelivered()).toMatchObject(Array(3).fill({ address: "duty", state: "dropped" }));
});

async function backlogRig(receivers: readonly ReturnType<typeof pager>[] = []) {
  const rig = await alertRig({ rules: [...[..."abcdef"].map(rule), FIRE], receivers });
  let value = 12;
  for (const one of [rig.phone, ...receivers]) one.isDown = true;
  await rig.device("freezer", { value: () => value + rig.world.random.unit() });
  await rig.pass(90_000);
  value = 16;
  await rig.pass(MINUTE);
  return rig;
}

test("a critical alert overtakes a backlog, and a power cut then loses and repeats nothing", async () => {
  const { phone, pass, powerCut } = await backlogRig();
  const { send } = phone;
  phone.send = (one) => {
    phone.isDown = phone.got.length > 0;
    return send(one);
  };
  await pass(MINUTE);
  await powerCut();
  Object.assign(phone, { send, isDown: false });
  await pass(30_000);
  expect(rulesOf(phone.got)).toEqual(["fire", ..."abcdef"]);
});

/** Runs only the alert manager, whose receiver is down, so that a day passes quickly. */
function managerRig(receiver = {}) {
  const { clock, disk } = new GatewayWorld(1, { isPure: true });
  const wall = new SkewedClock(clock);
  const phone = Object.assign(pager("phone", { noticeEnds: "none", ...receiver }), { isDown: true });
  const manager = new AlertManager({
    site: "home",
    clock: wall,
    logger: quietLogger,
    meter: new RecordingMeter(),
    records: new FileRecords(disk),
    leads: () => true,
    originOf: (id) => ({ id, site: "home", timeZone: undefined }),
    settings: () => ({ ...DEFAULT_SETTINGS, receivers: [phone] }),
    silencesAt: () => new Map(),
    onChange: () => undefined,
    onDoubt: () => undefined,
  });
  const raise = (id: string, more: Partial<Condition> = {}): void => {
    const common = { code: "THRESHOLD", severity: "error", sinceMs: 0, foundMs: 0, isUrgent: true } as const;
    manager.conditions.set(id, { ...common, id, group: id, summary: id, ...more });
  };
  const pass = (ms: number) => {
    manager.step();
    return clock.advance(ms);
  };
  return { manager, phone, raise, pass, wall };
}

test("a step of the clock brings no reminder early, although another alert is being stored", async () => {
  const { manager, phone, raise, pass, wall } = managerRig({ repeatMinutes: 30 });
  const minutes = async (count: number) => {
    for (let left = count; left > 0; left -= 1) await pass(MINUTE);
    return phone.got.filter(({ update }) => update === "reminder").length;
  };
  phone.isDown = false;
  raise("fire", { severity: "critical" });
  await minutes(35);
  wall.jumpWall(HOUR);
  raise("clock");
  manager.step();
  expect([await minutes(24), await minutes(3)]).toEqual([1, 2]);
});

test("an outage of more than a day costs the oldest notification, and not the critical one", async () => {
  const { phone, raise, pass } = managerRig();
  for (const id of "ab") raise(id);
  raise("fire", { severity: "critical" });
  await pass(25 * HOUR);
  phone.isDown = false;
  await pass(MINUTE);
  expect(phone.lines()).toEqual(["firing fire", "firing b"]);
});

test("beyond 1,000 waiting notices, the oldest is given up and listed", async () => {
  const { manager, raise, pass } = managerRig();
  for (const ids of [["oldest"], Array.from({ length: 1000 }, (_, at) => `${at}`)]) {
    for (const id of ids) raise(id, { code: "AUTOMATION_NOTICE" });
    await pass(1000);
    for (const id of ids) manager.conditions.set(id, undefined);
    await pass(MINUTE);
  }
  expect(manager.undelivered().slice(999)).toMatchObject([
    { state: "waiting" },
    { alert: "oldest", state: "dropped" },
  ]);
});

test("people get a backlog as one message, and what does not fit follows", async () => {
  const messages: string[][] = [];
  const send = async (all: readonly Notification[]): Promise<void> => {
    if (chat.isDown) throw new Error("It is down.");
    messages.push(rulesOf(all));
  };
  const chat = pager("chat", { merged: { countFitting: () => 5, send } });
  const { pass } = await backlogRig([chat]);
  chat.isDown = false;
  await pass(MINUTE);
  expect([messages, rulesOf(chat.got)]).toEqual([[[..."abcde"]], ["fire", "f"]]);
});

test("a message begins with its rule's name, and has the site's time", async () => {
  const rules = [
    rule("Warm"),
    { name: "Thawing", device: "freezer", when: "temperature > 8", forSeconds: 0 },
  ];
  const { device, pass, phone } = await alertRig({ rules }, { timeZone: "Asia/Kolkata" });
  await device("freezer", { value: () => 12 });
  await pass(2 * MINUTE);
  expect(phone.got.map(messageOf).sort((a, b) => a.title.localeCompare(b.title))).toMatchObject([
    {
      title: expect.stringMatching(/ERROR: Thawing: freezer$/),
      text: expect.stringMatching(/^What: .*temperature > 8/),
    },
    {
      title: expect.stringMatching(/ERROR: Warm: temperature .* above 8 °C$/),
      text: expect.stringMatching(/Since: .* \+05:30/),
    },
  ]);
});

const pending = (serial: number, id: string, severity = "warning", step = "notified") =>
  ({ serial, step: { step }, alert: { id, code: "THRESHOLD", severity } }) as Pending;

test("a critical alert does not overtake the end of an earlier one with its id", () => {
  const queue = [pending(1, "a"), pending(2, "b", "critical", "resolved"), pending(3, "b", "critical")];
  expect(new SendOrder(() => "home").next(queue, false, 0)).toEqual([queue[1]]);
});

test("a cause that spreads to other sites is gathered for a minute, unless it is critical", () => {
  const order = new SendOrder(({ id }) => id);
  order.taken([pending(1, "north")], [pending(1, "north")], 0);
  const queue = [pending(2, "south"), pending(3, "west")];
  const critical = pending(4, "east", "critical");
  expect(order.next(queue, true, 59_000)).toEqual([]);
  expect(order.next(queue, false, 59_000)).toEqual([queue[0]]);
  expect(order.next([...queue, critical], true, 59_000)).toEqual([critical]);
  expect(order.next(queue, true, 60_000)).toEqual(queue);
});
