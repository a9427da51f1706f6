// @module-tag slow
/**
 * Random lives of a site of three gateways: nodes lose power, one loses its disk, links between them are cut
 * in one direction or both, devices are handed over and reset. At the end every node has every reading once;
 * only what was told with one copy, and said so, may be missing after a disk was lost. A reading that two
 * gateways took while they did not hear each other has the time of the one that a node heard first.
 */
import { describe, expect, test } from "vitest";
import { isAfter } from "../../../../host/gateway/data/ingest/session.ts";
import { decodeMessage } from "../../../../protocols/message.ts";
import type { DeviceModel } from "../../../support/gateway/device-model.ts";
import { SiteRig } from "../../../support/gateway/site-rig.ts";
import { seedsByTier } from "../../../support/tier.ts";

const SEEDS = seedsByTier({ short: 2, hunt: 200 });
const NAMES = ["attic", "barn", "cellar"] as const;
const DEVICES = ["one", "two"] as const;
const STEPS = 100;
/** Two hellos of one boot tell its beginning so exactly. */
const SAME_MS = 50;

interface Life {
  readonly rig: SiteRig;
  readonly devices: readonly DeviceModel[];
  readonly disksLost: number;
  /** The readings that a node acknowledged while it reported ONE_COPY. */
  readonly single: ReadonlySet<string>;
  /** On the device when it was reset: whoever never heard that boot guesses when it was. */
  readonly heldOver: ReadonlySet<string>;
}

async function live(seed: number): Promise<Life> {
  const rig = new SiteRig(seed, NAMES);
  const random = rig.world.random.fork("driver");
  for (const name of NAMES) await rig.open(name);
  const devices: DeviceModel[] = [];
  for (const id of DEVICES) {
    devices.push(await rig.world.device(id, { ringMax: 10_000 }));
    devices.at(-1)?.connect();
  }
  const single = new Set<string>();
  const heldOver = new Set<string>();
  let disksLost = 0;
  const isLinked = (a: string, b: string): boolean => {
    const [one, two] = [rig.node(a), rig.node(b)];
    const isCut = rig.network.isCut(one.number, two.number) || rig.network.isCut(two.number, one.number);
    return one.gateway !== undefined && two.gateway !== undefined && !isCut;
  };
  const hasMajority = (name: string): boolean =>
    NAMES.some((other) => other !== name && isLinked(name, other));
  rig.office.isAble = hasMajority;
  const pick = <T>(list: readonly T[]): T => list[random.below(list.length)] as T;
  /** As leases do it: who has no majority serves nothing. */
  const assign = async (): Promise<void> => {
    for (const name of NAMES) if (!hasMajority(name) || random.chance(0.005)) rig.office.end(name);
    rig.office.look();
    for (const id of DEVICES) {
      const owner = rig.table.ownerOf(id);
      if (owner && hasMajority(owner) && !random.chance(0.03)) continue;
      const able = NAMES.filter(hasMajority);
      await rig.world.settle(rig.table.give([id], able.length === 0 ? "" : pick(able)));
    }
  };
  rig.onPublish = ({ gateway }, topic, payload) => {
    const index = DEVICES.findIndex((id) => topic.endsWith(`/${id}/down`));
    const device = devices[index];
    if (!device || !gateway?.errorMonitor.raised().some(({ code }) => code === "ONE_COPY")) return;
    const decoded = decodeMessage(payload as Uint8Array);
    if (!decoded.ok || (decoded.message.kind !== "durableAck" && decoded.message.kind !== "welcome")) return;
    for (const reading of device.produced)
      if (!isAfter(reading, decoded.message) && device.holds(reading.value))
        single.add(`${DEVICES[index]} ${reading.value}`);
  };
  let said = 0;
  for (let step = 0; step < STEPS; step += 1) {
    await assign();
    const device = pick(devices);
    const name = pick(NAMES);
    const node = rig.node(name);
    const dice = random.below(100);
    if (dice < 60) {
      said += 1;
      device.telemetry([said]);
    } else if (dice < 64) {
      for (const { value } of device.produced)
        if (device.holds(value)) heldOver.add(`${DEVICES[devices.indexOf(device)]} ${value}`);
      device.warmReset();
    } else if (dice < 70) {
      const [a, b] = [
        node.number,
        pick(NAMES.filter((other) => other !== name).map((other) => rig.node(other).number)),
      ];
      rig.network.cut(a, b);
      if (random.chance(0.5)) rig.network.cut(b, a);
    } else if (dice < 76) rig.network.heal();
    else if (dice < 82 && node.gateway !== undefined) {
      const isDiskLost = disksLost === 0 && random.chance(0.3) && rig.boxes.every(({ gateway }) => gateway);
      if (isDiskLost) disksLost += 1;
      await rig.kill(name, { isDiskLost });
    } else if (dice < 92)
      for (const { name: one, gateway } of rig.boxes) if (gateway === undefined) await rig.open(one);
    await rig.world.clock.advance(random.chance(0.1) ? random.below(8_000) : random.below(60));
    for (const one of devices) if (!one.open && random.chance(0.3)) one.hello();
  }
  rig.network.heal();
  for (const { name, gateway } of rig.boxes) if (gateway === undefined) await rig.open(name);
  for (let turn = 0; turn < 60 && (turn < 10 || devices.some(({ held }) => held > 0)); turn += 1) {
    await assign();
    for (const one of devices) if (turn % 5 === 4 || !one.open) one.hello();
    await rig.world.clock.advance(1_000);
  }
  await rig.world.clock.advance(5_000);
  return { rig, devices, disksLost, single, heldOver };
}

describe("every node has every reading once", () => {
  test.each(SEEDS)("seed %i", async (seed) => {
    const { rig, devices, disksLost, single, heldOver } = await live(seed);
    expect(rig.fatal).toEqual([]);
    expect(devices.map(({ held }) => held)).toEqual([0, 0]);
    for (const [index, id] of DEVICES.entries()) {
      const times = NAMES.map(
        (name) => new Map(rig.values(name, id).map(([timeMs, value]) => [value, timeMs])),
      );
      const values = rig
        .values("attic", id)
        .map(([, value]) => value)
        .sort((a, b) => a - b);
      const produced = (devices[index]?.produced ?? []).map(({ value }) => value);
      const expected = produced.filter(
        (value) => disksLost === 0 || !single.has(`${id} ${value}`) || values.includes(value),
      );
      expect(values).toEqual(expected);
      expect(rig.receiver.delivered.get(id)?.toSorted((a, b) => a - b)).toEqual(expected);
      for (const [at, name] of NAMES.entries()) {
        expect(rig.values(name, id)).toHaveLength(values.length);
        for (const value of values.filter((one) => !heldOver.has(`${id} ${one}`)))
          expect(Math.abs((times[at]?.get(value) ?? 0) - (times[0]?.get(value) ?? 0))).toBeLessThan(SAME_MS);
      }
    }
    await rig.close();
  });
});
