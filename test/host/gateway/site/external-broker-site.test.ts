// @module-tag slow
/** Nodes that share an external broker store a third-party device's readings once, whatever owner it has. */
import { afterEach, beforeEach, expect, test } from "vitest";
import { PlainSource } from "../../../../host/gateway/devices/plain/plain-source.ts";
import { ruleDecoder } from "../../../../host/gateway/devices/plain/rule.ts";
import type { SimulatedClient } from "../../../../host/simulation/machine/broker.ts";
import { SkewedClock } from "../../../../host/simulation/machine/skewed-clock.ts";
import { METER_RULE } from "../../../../host/simulation/workloads/delivery/simulated-meter.ts";
import { NODES, TalkingSite } from "../../../support/gateway/talking-site.ts";

const meterDecoder = () => ruleDecoder({ rules: [METER_RULE], controls: [] });

const METER = "meter-1";
let site: TalkingSite;
let sent: number[];
const machines = new Map<string, { readonly clock: SkewedClock; readonly broker: SimulatedClient }>();

beforeEach(async () => {
  site = new TalkingSite({ logBytesMax: 1e9, everyMs: 1_000 });
  sent = [];
  site.more = (name) => {
    const machine = {
      clock: new SkewedClock(site.world.clock),
      broker: site.world.broker.connect({ clientId: name }),
    };
    machines.set(name, machine);
    return { ...machine, sources: [new PlainSource([meterDecoder()])] };
  };
  for (const name of NODES) await site.open(name);
  await site.give([METER], "attic");
  await site.pass(20_000);
});
afterEach(() => site.close());

async function publishFor(seconds: number, valueAt = (count: number) => count): Promise<void> {
  const client = site.world.broker.connect({ clientId: METER });
  for (let count = 0; count < 2 * seconds; count += 1) {
    sent.push(valueAt(sent.length));
    client.publish("meter/1", JSON.stringify({ n: sent.at(-1) }), { qos: 1 });
    await site.pass(500);
  }
}
async function kill(name: string): Promise<void> {
  machines.get(name)?.clock.end();
  await machines.get(name)?.broker.close();
  await site.kill(name);
}
const storedAt = (name: string): number[] => site.values(name, METER, "n").map(([, value]) => value);

test("the readings between an owner's death and the next owner are stored, with their times", async () => {
  const beganMs = site.world.clock.wallMs();
  await publishFor(10);
  await kill("attic");
  await publishFor(10);
  await site.give([METER], "barn");
  await publishFor(10);
  await site.pass(5_000);
  expect([storedAt("barn"), storedAt("cellar")]).toEqual([sent, sent]);
  for (const [timeMs, value] of site.values("barn", METER, "n"))
    expect(Math.abs(timeMs - beganMs - value * 500)).toBeLessThan(100);
});

test("a device that always says the same keeps its count through a failover", async () => {
  await publishFor(10, () => 7);
  await kill("attic");
  await publishFor(10, () => 7);
  await site.give([METER], "barn");
  await site.pass(5_000);
  expect(storedAt("barn")).toEqual(sent);
});

test("without any lease one node stores the device and a board, and the owner goes on afterwards", async () => {
  const board = await site.add("one", "attic");
  await publishFor(5);
  site.table.isLeased = () => false;
  await site.give([METER, "one"], "nobody");
  await publishFor(40);
  expect(NODES.map((name) => storedAt(name).length > sent.length - 3)).toEqual([true, true, true]);
  expect(board.held).toBeLessThan(3);
  site.table.isLeased = () => true;
  await site.give([METER, "one"], "cellar");
  await publishFor(10);
  await site.quiet();
  expect(NODES.map(storedAt)).toEqual([sent, sent, sent]);
  expect(site.differences("attic", "barn")).toEqual([]);
});

test("a node that gains a device while it starts does not store again what it got earlier", async () => {
  await kill("barn");
  const source = new PlainSource([meterDecoder()]);
  const open = source.open.bind(source);
  source.open = () => undefined;
  const { more } = site;
  site.more = (name) => ({ ...more(name), sources: [source] });
  await site.open("barn");
  await publishFor(1);
  await site.give([METER], "barn");
  await site.pass(1_000);
  await publishFor(1);
  open();
  await site.pass(5_000);
  expect(NODES.map(storedAt)).toEqual([sent, sent, sent]);
});
