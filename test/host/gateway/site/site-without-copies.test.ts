/** Gateways that do not replicate their logs must not both store a reading, because nothing would notice. */

import { expect, test, vi } from "vitest";
import type { OpenShare } from "../../../../host/gateway/data/storing/ownership-gate.ts";
import { every } from "../../../../host/io/every.ts";
import type { SimulatedClient } from "../../../../host/simulation/machine/broker.ts";
import { GatewayWorld, SITE } from "../../../support/gateway/gateway-world.ts";

const UP = `tardi/${SITE}/pot/up`;
const HEARTBEAT = `tardi/${SITE}/bridge/heartbeat`;

/** The view of the gateway attic. Without a lease, it knows no owner. */
const ownedBy =
  (owner: string | undefined): OpenShare =>
  () => ({
    serves: () => owner === "attic",
    owner: () => owner,
    state: () => ({
      gateway: "attic",
      gateways: owner === undefined ? [] : ["attic", "barn"],
      isSettled: true,
    }),
    onGained: () => () => undefined,
    close: async () => ({ isLast: false }),
  });

function storedBy({ gateway, clock }: GatewayWorld): number[] {
  if (gateway.device("pot") === undefined) return [];
  const query = { device: "pot", metric: "temperature", fromMs: 0, toMs: clock.wallMs() + 60_000 };
  return gateway.history({ ...query, resolution: "raw", limit: 100 }).map(({ value }) => value);
}

test("a gateway that returns does not store what the broker has queued and another gateway has stored", async () => {
  const [barn, attic] = [new GatewayWorld(1), new GatewayWorld(2)];
  await barn.open();
  const queued: Uint8Array[] = [];
  const board = await barn.device("pot", {
    send: (payload) => {
      queued.push(payload.slice());
      line.publish(UP, payload);
    },
  });
  let line = barn.devices.get("pot")?.client as SimulatedClient;
  board.connect();
  await barn.clock.advance(1000);
  for (const value of [1, 2]) board.telemetry([value]);
  await barn.clock.advance(60_000);
  expect([storedBy(barn), board.held]).toEqual([[1, 2], 0]);

  // Barn has given the board back, and does not get this reading.
  line = attic.broker.connect({ clientId: "pot" });
  board.telemetry([3]);
  await attic.clock.advance(61_000);
  let isLate = true;
  const subscribe = attic.broker.subscribe.bind(attic.broker);
  attic.broker.subscribe = (filter, take) => subscribe(filter, (delivery) => take({ ...delivery, isLate }));
  await attic.open({ share: ownedBy("attic") });
  for (const payload of queued) line.publish(UP, payload);
  await attic.clock.advance(1000);

  isLate = false;
  await line.subscribe(`tardi/${SITE}/pot/down`, ({ payload }) => board.receive(payload));
  board.connect();
  await attic.clock.advance(60_000);
  expect([storedBy(attic), board.held]).toEqual([[3], 0]);
});

test.each([
  ["leaves a board to an owner that is starting", "barn", true, []],
  ["stands in for an owner that keeps its lease but has lost the broker", "barn", false, [1]],
  ["stands in while the store has no majority", undefined, false, [1]],
])("a gateway %s", async (_, owner, isHeard, stored) => {
  const attic = new GatewayWorld();
  await attic.open({ share: ownedBy(owner) });
  const beat = { node: "barn", status: "no-lease", members: [], hears: [], uptimeMs: 0 };
  const barn = attic.broker.connect({ clientId: "barn" });
  const sendBeat = () => barn.publish(HEARTBEAT, JSON.stringify(beat));
  sendBeat();
  if (isHeard) every(1000, attic.clock, sendBeat);
  await attic.clock.advance(20_000);
  const board = await attic.device("pot");
  board.connect();
  board.telemetry([1]);
  await attic.clock.advance(5000);
  if (owner !== undefined) expect(storedBy(attic)).toEqual([]);
  await attic.clock.advance(30_000);
  board.hello();
  await attic.clock.advance(30_000);
  expect([storedBy(attic), board.held]).toEqual([stored, 1 - stored.length]);
});

test("a gateway that was itself cut off from the broker does not take the owner's boards when it returns", async () => {
  const attic = new GatewayWorld();
  const listening = vi.spyOn(attic.broker, "onState");
  await attic.open({ share: ownedBy("barn") });
  const beat = { node: "barn", status: "serving", members: ["attic", "barn"], hears: ["attic"], uptimeMs: 0 };
  attic.broker.connect({ clientId: "barn" }).publish(HEARTBEAT, JSON.stringify(beat));
  await attic.clock.advance(1000);
  for (const [listener] of listening.mock.calls) listener(false);
  await attic.clock.advance(60_000);
  for (const [listener] of listening.mock.calls) listener(true);
  const board = await attic.device("pot");
  board.connect();
  board.telemetry([1]);
  await attic.clock.advance(5000);
  expect([storedBy(attic), board.held]).toEqual([[], 1]);
});
