// @module-tag slow
/** A node's new run is copied and the end of the run before is not; then its disk dies. Found by worlds. */
import { afterEach, beforeEach, expect, test } from "vitest";
import { decodeFrame } from "../../../../host/gateway/data/copies/frames.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import type { DeviceModel } from "../../../support/gateway/device-model.ts";
import { SiteRig } from "../../../support/gateway/site-rig.ts";

let rig: SiteRig;
let one: DeviceModel;
const pass = (ms: number): Promise<void> => rig.world.clock.advance(ms);

async function serve(name: string): Promise<void> {
  await rig.world.settle(rig.table.give(["one"], name));
  await pass(100);
  one.connect();
  await pass(500);
}

beforeEach(async () => {
  rig = new SiteRig(5, ["attic", "barn", "cellar"]);
  rig.office.isAble = (name) => name === "attic";
  for (const { name } of rig.boxes) await rig.open(name);
  one = await rig.world.device("one");
  await serve("attic");
});
afterEach(() => rig.close());

/** The device says 7 in the run that is lost, whose end is `last`. */
async function loseRun(last?: () => unknown): Promise<void> {
  let lostRun: number | undefined;
  rig.network.observer = {
    sent: (from, _, message) => {
      const frame = decodeFrame(message);
      if (from !== 1 || frame?.kind !== "records") return;
      lostRun ??= frame.run;
      if (frame.run === lostRun) message.fill(0xff);
    },
    delivered: () => undefined,
  };
  one.telemetry([7]);
  await pass(200);
  await last?.();
  await rig.kill("attic");
  await rig.open("attic");
  await serve("attic");
  await rig.kill("attic", { isDiskLost: true });
  rig.network.observer = undefined;
  rig.office.isAble = () => true;
  await pass(3_000);
  rig.office.look();
}

test("the device keeps the message, and it is stored and forwarded once", async () => {
  await loseRun();
  await serve("barn");
  expect(rig.values("barn", "one").map(([, value]) => value)).toEqual([7]);
  expect(rig.receiver.delivered.get("one")).toEqual([7]);
});

test("where the device loses power, too, the message is part of the gap", async () => {
  await loseRun();
  one.powerCut();
  await serve("barn");
  expect(rig.node("barn").gateway?.device("one")?.counts.possibleGaps).toBe(LIMITS.SEQUENCE_RESERVE);
});

test("a gap that only the lost run stated is stated again, and once", async () => {
  await loseRun(() => {
    one.powerCut();
    return serve("attic");
  });
  for (const name of ["barn", "cellar"]) {
    await serve(name);
    expect(rig.node(name).gateway?.device("one")?.counts.possibleGaps).toBe(LIMITS.SEQUENCE_RESERVE);
  }
});

test.each(["sent", "unsent"])(
  "a flow, %s, whose record died with two disks goes on when the device repeats it",
  async (how) => {
    await serve("barn");
    rig.isReceiverUp = how === "sent";
    // The attic forwards the barn's record; the cellar hears of the flow's beginning alone.
    rig.network.cut(2, 3);
    rig.network.cut(1, 2);
    rig.network.observer = {
      sent: (_from, _to, message) => {
        if (Buffer.from(message).includes("pubrel")) message.fill(0xff);
      },
      delivered: () => undefined,
    };
    one.telemetry([7]);
    await pass(100);
    for (const name of ["attic", "barn"]) await rig.kill(name, { isDiskLost: true });
    expect(rig.receiver.delivered.has("one")).toBe(how === "sent");
    rig.network.observer = undefined;
    rig.network.heal();
    rig.isReceiverUp = true;
    rig.office.isAble = () => true;
    for (const name of ["attic", "barn"]) await rig.open(name);
    await pass(3_000);
    expect(rig.values("cellar", "one")).toEqual([]);
    await serve("cellar");
    one.telemetry([8]);
    await pass(3_000);
    expect(rig.receiver.delivered.get("one")?.toSorted()).toEqual([7, 8]);
  },
);
