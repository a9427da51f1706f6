// @module-tag slow
/** Gossip in simulated time. `npm run planted -- gossip` shows what finds each bug. */
import assert from "node:assert/strict";
import { expect, test } from "vitest";
import { gossipRows } from "../../../bench/consensus/gossip.ts";
import { FLAGS, GossipMachine } from "../../../host/core/gossip.ts";
import { look } from "../../../host/library/gossip/look.ts";
import { planted } from "../../host/simulation/workloads/planted-hunt.ts";
import { Group } from "../../support/gossip/group.ts";
import { openGossipStage } from "../../support/gossip/player.ts";
import { byTier, IS_HUNT, seedsByTier } from "../../support/tier.ts";
import { testTranscripts } from "../../support/transcripts.ts";
import { run } from "../../support/worlds/gossip.ts";
import { huntInGossip, PLANTED_GOSSIP } from "../../support/worlds/planted-gossip.ts";

const LONG = { timeout: 1_800_000 };

testTranscripts(import.meta.dirname, 7, openGossipStage);

test("worlds with all faults hold the invariants", LONG, () => {
  for (const seed of seedsByTier({ short: 60, hunt: 1500 }))
    expect(run(seed).violation, `seed ${seed}`).toBeUndefined();
});

test(`each planted bug ${IS_HUNT ? "is found" : "has its place"}`, LONG, async () => {
  for (const bug of PLANTED_GOSSIP)
    expect(IS_HUNT ? await huntInGossip(bug, 1000) : planted(bug), bug.name).toBeDefined();
});

test("Lifeguard spares healthy members where some are slow", () => {
  const row = gossipRows({ members: 16 }).find(({ claim }) => claim.includes("slow"));
  expect(row?.ours).toBeLessThan((row?.peer.value ?? 0) / 4);
});

test("more facts than one answer holds reach a newcomer and an onlooker, which does not join", async () => {
  const group = new Group(1);
  const errors: string[] = [];
  const first = group.start(0, { name: "a", recordsMax: 800 }).gossip;
  for (let index = 0; index < 600; index += 1) first.set(`${index}`.padEnd(128, "k"), "v".repeat(128));
  expect(() => first.set("one more", "")).toThrow(/raise recordsMax/);
  const second = group.start(1, { name: "b", seeds: ["h0"] }).gossip;
  group.start(2, { name: "c", seeds: ["h0"], recordsMax: 8, onError: ({ code }) => errors.push(code) });
  const looked = look({ ...group, datagrams: group.datagrams(9) }, "h0");
  group.clock.advanceSync(120_000);
  expect(second.facts()).toEqual(first.facts());
  expect(await looked).toEqual({ facts: first.facts(), members: first.members(), isWhole: true });
  expect(first.members().map(({ name, state }) => `${name} ${state}`)).toEqual([
    "a alive",
    "b alive",
    "c alive",
  ]);
  expect(errors).toEqual(["POOL_FULL"]);
});

test("an onlooker that gets no answer says so", async () => {
  const group = new Group(1);
  const looked = look({ ...group, datagrams: group.datagrams(9) }, "h0");
  group.clock.advanceSync(4000);
  await expect(looked).rejects.toThrow(/No member answers at h0/);
});

test("two members of one name are told", () => {
  const group = new Group(1);
  const errors: string[] = [];
  for (const [host, name] of ["a", "twin", "twin"].entries())
    group.start(host, { name, seeds: ["h0"], onError: ({ message }) => errors.push(message) });
  group.clock.advanceSync(30_000);
  expect(errors[0]).toMatch(/is called "twin" too/);
});

test("damaged packets neither trap nor make a packet that is too long", () => {
  const group = new Group(1);
  const { random, wasm } = group;
  const packets: Uint8Array[] = [];
  group.onSend = (_, __, packet) => void packets.push(packet);
  for (const host of [0, 1, 2])
    group.start(host, { name: `m${host}`, seeds: ["h0"] }).gossip.set(`k${host}`, "v");
  group.clock.advanceSync(3000);
  const sizes = { recordsMax: 64, periodMs: 100, forgetMs: 6000, seed: 1 };
  const machine = new GossipMachine(wasm, { name: "m0", address: "h0", flags: FLAGS.push | 7, ...sizes });
  for (let nowMs = 0; nowMs < byTier({ short: 10_000, hunt: 1e6 }); nowMs += 1) {
    const whole = packets[random.below(packets.length)] as Uint8Array;
    const packet = whole.slice(0, random.chance(0.2) ? random.below(whole.length) : undefined);
    packet[random.below(packet.length + 1)] = random.below(random.chance(0.5) ? 11 : 256);
    for (const effect of [...machine.receive(nowMs, packet), ...machine.tick(nowMs)])
      assert.ok(effect.kind !== "send" || effect.packet.length <= 1200);
  }
  expect(machine.records()[0]).toMatchObject({ key: "m0", state: "alive" });
});
