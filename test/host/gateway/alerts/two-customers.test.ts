// @module-tag release
/**
 * Two customers have marked names and values, and rules read across them. A seed draws the order in which
 * devices break and recover, and in which people acknowledge. Each customer has a receiver of every type, a
 * topic, an event stream, and every request that reads. tag-limit.test.ts tries the ways by which those reach
 * a real gateway.
 */
import assert from "node:assert/strict";
import { test } from "vitest";
import { limitedEvents } from "../../../../host/api/limited-events.ts";
import { OPERATIONS } from "../../../../host/gateway/assembly/operation-table.ts";
import { openTemplates } from "../../../../host/io/templates.ts";
import { isOpen } from "../../../../host/model/alerts/records.ts";
import type { AlertSettings, Notification, Receiver } from "../../../../host/model/alerts/settings.ts";
import { codeOf } from "../../../../host/model/ports.ts";
import { type AlertView, RECEIVER_TYPES } from "../../../../host/model/service/alerts.ts";
import { receiverOf } from "../../../../host/observe/receivers.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { alertRig, MINUTE } from "../../../support/gateway/alert-rig.ts";
import { inputsFor, type Schema } from "../../../support/gateway/derived-inputs.ts";
import { listenTo } from "../../../support/gateway/topic-listener.ts";
import { IS_HUNT, seedsByTier } from "../../../support/tier.ts";

/** A customer's two values are markers too. */
const CUSTOMERS = [
  { name: "acme", cool: 4.173, warm: 41.173, foreign: /birch|\b41?\.859\b/i },
  { name: "birch", cool: 4.859, warm: 41.859, foreign: /acme|\b41?\.173\b/i },
] as const;
const RULES: AlertSettings["rules"] = [
  { name: "warm", metric: "temperature", above: 30, forSeconds: 0, severity: "critical" },
  { name: "cooler", tag: "lifts", when: 'temperature < max(tag("lifts").temperature) / 2', forSeconds: 0 },
  {
    name: "hot",
    metric: "temperature",
    above: 40,
    forSeconds: 0,
    advice: 'The coolest has {{ min(tag("lifts").temperature) }}.',
  },
  { name: "ahead", device: "acme-1", when: 'temperature > device("birch-2").temperature + 9', forSeconds: 0 },
];
const READS = OPERATIONS.filter(({ role, limited }) => role === "viewer" && limited !== undefined);
const ACKNOWLEDGE = OPERATIONS.find(({ mqtt }) => mqtt.verb === "alert/acknowledge");
const EVENTS = 14;
/** Most events fall within the time in which alerts are grouped. */
const PAUSES_MS = [1000, 1000, 4000, 11_000, 11_000, 21_000, 45_000, 6 * MINUTE];

/** Returns a receiver of each type, and each way to select devices. All that they send goes to `heard`. */
function receiversOf(name: string, heard: string[], got: Map<string, Notification[]>): Receiver[] {
  const send = async (...all: unknown[]): Promise<void> => void heard.push(JSON.stringify(all));
  const templates = async () => openTemplates();
  const ways = { post: send, mail: send, publish: send, templates, clock: { wallMs: () => 0 } } as never;
  const selectors = [{ tag: name }, { place: `${name} works` }, { device: `${name}-1` }];
  return RECEIVER_TYPES.map((type, at) => {
    const address = { url: "http://127.0.0.1:9/a", from: "a@example.org", to: ["b@example.org"] };
    const real = receiverOf({ name: `${name}-${type}`, type, ...address, ...selectors[at % 3] }, ways);
    const own: Notification[] = [];
    const { merged } = real;
    got.set(real.name, own);
    return {
      ...real,
      send: (one, only) => real.send(one, only).then(() => void own.push(one)),
      ...(merged && {
        merged: { ...merged, send: (all, only) => merged.send(all, only).then(() => void own.push(...all)) },
      }),
    };
  });
}

async function openSite() {
  const got = new Map<string, Notification[]>();
  const customers = CUSTOMERS.map((customer) => {
    const heard: string[] = [];
    const ids = [1, 2].map((number) => `${customer.name}-${number}`);
    const receivers = receiversOf(customer.name, heard, got);
    return { ...customer, ids, heard, receivers, streamed: [] as AlertView[] };
  });
  const settings = { rules: RULES, receivers: customers.flatMap(({ receivers }) => receivers) };
  const alerts = { settings: () => settings, limitedTags: () => customers.map(({ name }) => name) };
  const rig = await alertRig({}, { alerts });
  const { world } = rig;
  const { gateway } = world;
  const warm = new Set<string>();
  const boards = new Map<string, Awaited<ReturnType<typeof rig.device>>>();
  for (const one of customers)
    for (const id of one.ids)
      boards.set(
        id,
        await rig.device(id, { everyMs: 5000, value: () => (warm.has(id) ? one.warm : one.cool) }),
      );
  await rig.pass(11_000);
  for (const { name, ids, heard, streamed } of customers) {
    for (const id of ids)
      await world.settle(
        gateway.note(id, { tags: [name, "lifts"], place: `${name} works`, label: `Lift of ${name}` }),
      );
    const filter = limitedEvents(gateway, gateway.operations.visibleTo([name]), world.clock);
    gateway.events((event) => {
      const shown = filter(event);
      if (shown?.type !== "alert") return;
      streamed.push(shown.alert);
      heard.push(JSON.stringify(shown));
    });
  }
  const topics = await listenTo(world);
  await rig.pass(MINUTE);
  return { ...rig, gateway, customers, got, warm, boards, topics };
}

interface Breach {
  readonly device: string;
  readonly isSilence: boolean;
  readonly fromMs: number;
}

/** Each customer has heard of each own breach in every way, and has heard no marker of the other. */
function assertToldAlone(
  { customers, got, topics }: Awaited<ReturnType<typeof openSite>>,
  breaches: readonly Breach[],
): void {
  for (const { name, ids, foreign, heard, receivers, streamed } of customers) {
    const published = topics(`bridge/alerts/${name}`).flat() as AlertView[];
    for (const text of [...heard, JSON.stringify(published)]) assert.doesNotMatch(text, foreign);
    for (const { device, isSilence, fromMs } of breaches.filter((one) => ids.includes(one.device))) {
      const tells = (alert: AlertView): boolean =>
        (isSilence ? alert.code === "DEVICE_SILENT" : alert.rule === "warm") &&
        alert.devices?.includes(device) === true &&
        alert.raisedMs >= fromMs - 2 * MINUTE;
      const what = `${isSilence ? "silence" : "breach"} of ${device} at ${fromMs}`;
      assert.ok(streamed.filter(isOpen).some(tells), `the event stream lacks the ${what}`);
      assert.ok(published.some(tells), `the topic lacks the ${what}`);
      for (const receiver of receivers.filter((one) => (one.device ?? device) === device))
        assert.ok(
          got.get(receiver.name)?.some(({ alert }) => tells(alert)),
          `${receiver.name} lacks the ${what}`,
        );
    }
  }
}

function ordersOf(events: readonly string[]): string[][] {
  if (events.length === 0) return [[]];
  return events.flatMap((first, at) => ordersOf(events.toSpliced(at, 1)).map((rest) => [first, ...rest]));
}

const STEPS = ["breaks", "is-acknowledged", "recovers"];
/** These are the 80 orders in which each customer's breach comes before its acknowledgement and its recovery. */
const ORDERS = ordersOf(CUSTOMERS.flatMap(({ name }) => STEPS.map((step) => `${name} ${step}`))).filter(
  (order) =>
    CUSTOMERS.every(({ name }) => order.find((event) => event.startsWith(name)) === `${name} breaks`),
);

// After the short pause, an alert is still being grouped. After the long one, it has been sent. The short run takes every ninth
// order, with the two pauses in turn.
const pausesOf = (at: number): number[] =>
  [6000, 45_000].filter((_, which) => IS_HUNT || at % 18 === 9 * which);

test.each(ORDERS.flatMap((order, at) => pausesOf(at).map((pauseMs) => [order.join(", "), pauseMs] as const)))(
  "each customer is told, and of nobody else, when %s, %i ms apart",
  async (order, pauseMs) => {
    const site = await openSite();
    const { gateway, world, warm, pass, open } = site;
    const breaches: Breach[] = [];
    for (const [name, step] of order.split(", ").map((event) => event.split(" "))) {
      const device = `${name}-1`;
      if (step === "breaks") {
        warm.add(device);
        breaches.push({ device, isSilence: false, fromMs: world.clock.wallMs() });
      } else if (step === "recovers") warm.delete(device);
      else
        for (const { id, message } of open().filter(({ devices }) => devices?.includes(device)))
          await world.settle(gateway.acknowledge(id, { by: "staff", comment: message.slice(0, 200) }));
      await pass(pauseMs);
    }
    // A breach that is over before its alert is sent has only one message, at the alert's end.
    if (pauseMs < 30_000) await pass(6 * MINUTE);
    assertToldAlone(site, breaches);
    await world.settle(gateway.close());
  },
);

test.each(seedsByTier({ short: 1, hunt: 80 }))(
  "each customer is told, and of nobody else, seed %i",
  { tags: "slow" },
  async (seed) => {
    const site = await openSite();
    const { gateway, world, customers, got, warm, boards, topics, pass, open } = site;
    const random = seededRandom(seed);
    const draw = <T>(all: readonly T[]): T | undefined => all[random.below(Math.max(all.length, 1))];
    const ask = (
      name: string,
      operation: (typeof OPERATIONS)[number] | undefined,
      input: Record<string, unknown>,
    ) =>
      world
        .settle(
          Promise.try(() =>
            gateway.operations.runHere(operation as never, input, { by: `${name} staff`, tags: [name] }),
          ),
        )
        .catch((error: Error) => ({ code: codeOf(error), message: error.message }));
    const readAll = async (): Promise<void> => {
      for (const { name, ids, heard } of customers)
        for (const operation of READS)
          for (const input of inputsFor(operation.input as Schema, new Map([["device", [...ids]]])))
            heard.push(`${operation.mqtt.verb} ${JSON.stringify(await ask(name, operation, input))}`);
    };
    /** A breach that begins while the last one has not closed is the same for the gateway. */
    const breaches: Breach[] = [];
    const calmSinceMs = new Map<string, number>();
    const dead = new Set<string>();

    for (let event = 0; event < EVENTS; event += 1) {
      const customer = draw(customers) as (typeof customers)[number];
      const [device = "", nowMs] = [draw(customer.ids), world.clock.wallMs()];
      const kind = draw(["turn", "turn", "turn", "staff", "staff", "customer", "silence"]);
      if (kind === "staff") {
        const alert = draw(open());
        // Staff write about what they see.
        if (alert)
          await world.settle(
            gateway.acknowledge(alert.id, { by: "staff", comment: alert.message.slice(0, 200) }),
          );
      } else if (kind === "customer") {
        const visible = gateway.operations.visibleTo([customer.name]);
        const id = draw(open().flatMap((one) => gateway.alertFor(one, visible) ?? []))?.id ?? "none";
        customer.heard.push(
          JSON.stringify(await ask(customer.name, ACKNOWLEDGE, { id, comment: customer.name })),
        );
      } else if (kind === "silence" && !dead.has(device) && !warm.has(device)) {
        dead.add(device);
        boards.get(device)?.die();
        breaches.push({ device, isSilence: true, fromMs: nowMs });
      } else if (warm.delete(device)) calmSinceMs.set(device, nowMs);
      else if (!dead.has(device)) {
        if (nowMs - (calmSinceMs.get(device) ?? 0) > 6 * MINUTE)
          breaches.push({ device, isSilence: false, fromMs: nowMs });
        warm.add(device);
        // The device has to measure it once.
        await pass(5000);
      }
      await pass(draw(PAUSES_MS) ?? 0);
      if (event % 4 === 3) await readAll();
    }
    // One customer recovers while the other's alerts go on.
    await pass(3 * MINUTE);
    for (const { name, ids, receivers } of random.below(2) === 0 ? customers : customers.toReversed()) {
      for (const id of ids) {
        warm.delete(id);
        if (dead.delete(id)) boards.get(id)?.revive();
      }
      await pass(8 * MINUTE);
      await readAll();
      // What reads across the customers may go on for as long as the other's devices have trouble.
      const isLast = warm.size + dead.size === 0;
      const isOwn = ({ rule, code }: AlertView): boolean =>
        isLast || rule === "warm" || code === "DEVICE_SILENT";
      assert.deepEqual((topics(`bridge/alerts/${name}`).at(-1) as AlertView[]).filter(isOwn), []);
      for (const receiver of receivers) {
        const last = new Map(
          got.get(receiver.name)?.map((one) => [`${one.alert.id} ${one.alert.raisedMs}`, one]),
        );
        const firing = [...last.values()].filter(({ status, alert }) => status === "firing" && isOwn(alert));
        assert.deepEqual(firing, [], `${receiver.name} has not heard of an end`);
      }
    }

    assertToldAlone(site, breaches);
    await world.settle(gateway.close());
  },
);

test("a gateway that starts with open alerts publishes each customer's list again", async () => {
  const { world, warm, pass, powerCut } = await openSite();
  warm.add("acme-1");
  await pass(MINUTE);
  await powerCut();
  const topics = await listenTo(world);
  await pass(1000);
  const list = topics("bridge/alerts/acme").at(-1) as AlertView[];
  assert.deepEqual(list.find(({ rule }) => rule === "warm")?.devices, ["acme-1"]);
  await world.settle(world.gateway.close());
});
