/**
 * A board that takes over a device id numbers its messages from the start, and none of them is a duplicate.
 */

import { expect, test } from "vitest";
import { decodeMessage, encodeMessage } from "../../../protocols/message.ts";
import { GatewayWorld, SITE } from "../../support/gateway/gateway-world.ts";
import { SiteRig } from "../../support/gateway/site-rig.ts";

const NAMES = ["attic", "barn", "cellar"];

test.each([
  ["a healthy site", true],
  ["a site whose uplink is down meanwhile", false],
])("%s forwards the readings of a board and of its successor once", async (_, isReceiverUp) => {
  const rig = new SiteRig(5, NAMES);
  rig.isReceiverUp = isReceiverUp;
  const { clock } = rig.world;
  for (const name of NAMES) await rig.open(name);
  const board = await rig.world.device("pump");
  await rig.table.give(["pump"], "cellar");
  const sent: number[] = [];
  for (const count of [100, 120]) {
    board.reflash();
    // A hello whose numbers went back counts only when a second one confirms it.
    for (let hello = 0; hello < 2; hello += 1) {
      await clock.advance(500);
      board.connect();
    }
    for (let at = 0; at < count; at += 1) {
      board.telemetry([sent.push(sent.length + 1)]);
      await clock.advance(50);
    }
  }
  await rig.stop("attic");
  rig.isReceiverUp = true;
  await clock.advance(10_000);
  expect(rig.receiver.delivered.get("pump")?.toSorted((a, b) => a - b)).toEqual(sent);
  await rig.close();
});

function boardWithJournal(world: GatewayWorld, journalId: () => number) {
  const send = (bytes: Uint8Array): void => {
    const decoded = decodeMessage(bytes);
    const payload =
      decoded.ok && decoded.message.kind === "hello"
        ? encodeMessage({ ...decoded.message, journalId: journalId() })
        : bytes;
    world.devices.get("pump")?.client.publish(`tardi/${SITE}/pump/up`, payload);
  };
  return world.device("pump", { send });
}

test("a board that starts again with an earlier journal id loses nothing", async () => {
  const world = new GatewayWorld();
  await world.open();
  let journalId = 0;
  const board = await boardWithJournal(world, () => journalId);
  for (journalId of [1, 2, 1, 1]) {
    board.reflash();
    board.connect();
    // A real board repeats a hello that gets no answer.
    await world.clock.advance(500);
    if (!board.open) board.connect();
    await world.clock.advance(500);
    board.telemetry([7]);
    await world.clock.advance(1000);
  }
  expect(world.gateway.device("pump")?.counts.readings).toBe(4);
});

test("a new board's readings from before its first hello do not get the times of the old board", async () => {
  const world = new GatewayWorld();
  await world.open();
  let journalId = 1;
  const board = await boardWithJournal(world, () => journalId);
  board.connect();
  board.telemetry([1]);
  await world.clock.advance(3_600_000);
  board.disconnect();
  journalId = 2;
  // Both boards have a boot number 1. The new one restarts before it reaches the gateway.
  board.reflash();
  await world.clock.advance(5000);
  const takenMs = world.clock.wallMs();
  board.telemetry([2]);
  board.warmReset();
  board.connect();
  await world.clock.advance(5000);
  const metric = world.gateway.device("pump")?.metrics[0]?.name ?? "";
  const points = world.gateway.history({
    device: "pump",
    metric,
    fromMs: 0,
    toMs: 8e15,
    limit: 9,
    resolution: "raw",
  });
  expect(points.find(({ value }) => value === 2)?.timeMs).toBeCloseTo(takenMs, -3);
});
