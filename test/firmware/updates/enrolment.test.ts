// @module-tag release
/** Real firmware and a real gateway in simulated time; the test has the broker in its hands. */
import { hash } from "node:crypto";
import { expect, test } from "vitest";
import { VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import { VirtualSlots } from "../../../boards/simulators/virtual/slots.ts";
import { enrolling, enrollingRecord } from "../../../boards/toolchain/image/enrolling.ts";
import { flashOf } from "../../../boards/toolchain/image/uf2.ts";
import { FolderStore } from "../../../host/cluster/records/folder-store.ts";
import type { Store } from "../../../host/cluster/records/store.ts";
import { WAITING_MAX } from "../../../host/gateway/devices/enrolment/registry.ts";
import { openEnrolment } from "../../../host/gateway/devices/enrolment/start.ts";
import { decodeMessage, encodeMessage } from "../../../protocols/message.ts";
import { builtApp, systemModule } from "../../support/boards/board-rig.ts";
import { PICO } from "../../support/boards/pico-target.ts";
import { GatewayWorld, SITE } from "../../support/gateway/gateway-world.ts";
import { accountOf, DEVICE } from "../../support/gateway/serial-world.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { APP, flipped, KEY, updateOf } from "../../support/updates/releases.ts";
import { firstBuild, UpdateWorld } from "../../support/updates/update-world.ts";

const CODE = "c0de".repeat(8);
const DIGEST = hash("sha256", Buffer.from(CODE, "hex"));
const closers: (() => unknown)[] = [];
const kindOf = (bytes: Uint8Array) => Object(decodeMessage(bytes)).message?.kind;

function enrolmentOf(world: GatewayWorld, token = "ours", shared?: Store) {
  const { clock, random } = world;
  return world.settle(
    openEnrolment({ token, except: ["old"] }, { disk: world.disk.mount(), clock, random, shared, closers }),
  );
}

async function site() {
  const world = new GatewayWorld();
  await world.open({ enrolment: await enrolmentOf(world) });
  const { manifest, capabilities, wasm } = await builtApp(APP);
  const clients = new Map(
    ["a", "b", "old", "stranger"].map((clientId) => [clientId, world.broker.connect({ clientId })]),
  );
  const board = async (id: string, code: string | boolean = true) => {
    const client = world.broker.connect({ clientId: `${world.random.u32()}` });
    const slots = new VirtualSlots({ key: KEY.publicKey });
    if (code) slots.record.set(enrollingRecord(slots.record, code));
    const wire = {
      id,
      up: [] as Uint8Array[],
      down: [] as Uint8Array[],
      alter: (bytes: Uint8Array) => bytes,
    };
    const publish = (bytes: Uint8Array) =>
      clients.get(wire.id)?.publish(`tardi/${SITE}/${wire.id}/up`, bytes);
    const send = (bytes: Uint8Array) => {
      publish(wire.alter(bytes));
      return wire.up.push(Uint8Array.from(bytes)) > 0;
    };
    const chip = new VirtualBoard({
      ...{
        id,
        slots,
        clock: world.clock,
        random: () => world.random.u32(),
        analog: () => 0,
        link: { kind: "message", send },
      },
      ...{
        system: await systemModule(),
        image: { ...manifest, capabilities, app: new WebAssembly.Module(wasm) },
      },
    });
    await client.subscribe(`tardi/${SITE}/+/down`, ({ topic, payload }) => {
      if (topic.includes(`/${wire.id}/`) && wire.down.push(Uint8Array.from(payload))) chip.receive(payload);
    });
    chip.setLink(true);
    chip.powerOn();
    await world.clock.advance(1100);
    return Object.assign(wire, { chip, publish });
  };
  const readings = (id: string) => world.gateway.device(id)?.counts.readings ?? 0;
  return {
    ...{ world, board, readings },
    isStored: async (id: string) => {
      const before = readings(id);
      await world.clock.advance(1000);
      return readings(id) > before;
    },
    decide: (device: string, standing: "accepted" | "revoked") =>
      world.settle(world.gateway.decideEnrolment({ device, standing }, "admin")),
    addCode: () => world.settle(world.gateway.addEnrolmentCode(DIGEST)),
    standings: async () =>
      (await world.gateway.enrolment()).boards.map((one) => `${one.device} ${one.standing}`).sort(),
    errors: () => world.gateway.errors().map(({ code }) => code),
    restart: async (token: string) => {
      await world.settle(world.gateway.close());
      await world.settle(Promise.resolve(closers.shift()?.()));
      await world.open({ enrolment: await enrolmentOf(world, token) });
    },
  };
}

test("a board waits, is accepted with all that it has measured, keeps its key, and is revoked", async () => {
  const { world, board, readings, isStored, decide, standings, errors, restart } = await site();
  const a = await board("a");
  expect([await standings(), world.gateway.devices()]).toEqual([["a waiting"], []]);
  await decide("a", "accepted");
  await world.clock.advance(1000);
  expect(readings("a")).toBe(a.chip.figures().readingsProduced);
  expect(new Set(a.up.map(kindOf))).toEqual(new Set(["hello", "handshake", "sealed"]));
  expect(await world.settle(world.gateway.updateDevice("a", await updateOf("virtual", 1)))).toEqual({
    outcome: "confirmed",
  });
  a.chip.powerCut();
  a.chip.powerOn();
  await restart("ours");
  expect([await isStored("a"), await standings()]).toEqual([true, ["a accepted"]]);
  await decide("a", "revoked");
  await world.clock.advance(300);
  expect([await isStored("a"), errors()]).toEqual([false, expect.arrayContaining(["ENROLMENT_REFUSED"])]);
  expect(world.gateway.device("a")?.state).toBe("offline");
  await expect(decide("a", "accepted")).rejects.toThrow("giving one of the keys");
});

test("a code lets one board in; one without a key stays out unless it is excepted", async () => {
  const { world, board, addCode, standings, errors } = await site();
  await addCode();
  for (const id of ["a", "b"]) await board(id, CODE);
  for (const id of ["old", "stranger"]) await board(id, false);
  expect(await standings()).toEqual(["a accepted", "b waiting"]);
  expect(world.gateway.devices().map(({ id }) => id)).toEqual(["a", "old"]);
  expect(errors()).toContain("ENROLMENT_NEEDED");
});

test("no board gets another's name, by its key or by a code, until a person says so", async () => {
  const { world, board, addCode, decide, standings, isStored } = await site();
  const a = await board("a");
  await decide("a", "accepted");
  await world.clock.advance(100);
  a.id = "b";
  expect(await isStored("b")).toBe(false);
  await addCode();
  await board("a", CODE);
  expect([await isStored("a"), await standings()]).toEqual([false, ["a accepted", "a waiting"]]);
  await decide("a", "accepted");
  expect([await isStored("a"), await standings()]).toEqual([true, ["a accepted", "a revoked"]]);
});

test("what is unsealed, changed or played again does nothing, in either direction", async () => {
  const { world, board, addCode, readings, isStored } = await site();
  await addCode();
  const a = await board("a", CODE);
  a.down.length = 0;
  await world.settle(world.gateway.revertDevice("a", 9));
  const order = decodeMessage(a.down[0] as Uint8Array);
  const [said, counts] = [a.up.length, { ...world.gateway.device("a")?.counts }];
  a.chip.receive(encodeMessage({ kind: "update", request: 1, action: 0, sequence: 0 }));
  a.chip.receive(encodeMessage({ ...Object(order).message, counter: 1000 }));
  for (const bytes of a.down) a.chip.receive(bytes);
  const seq = a.chip.figures().nextSequence;
  a.publish(
    encodeMessage({
      kind: "telemetry",
      boot: 1,
      seq,
      uptimeUs: 1,
      readings: [{ metric: 0, offsetUs: 0, value: 1 }],
    }),
  );
  for (const bytes of a.up) a.publish(bytes);
  await world.clock.advance(20);
  expect([a.up.length, world.gateway.device("a")?.counts]).toEqual([said, counts]);
  a.alter = (bytes) => flipped(bytes, 20);
  expect(await isStored("a")).toBe(false);
  a.alter = (bytes) => bytes;
  await world.clock.advance(5000);
  expect(readings("a")).toBe(a.chip.figures().readingsProduced);
});

test("of two hellos under way the later one counts, without a pause", async () => {
  const { board, addCode, isStored } = await site();
  await addCode();
  const { chip } = await board("a", CODE);
  for (const code of [0, 0]) chip.receive(encodeMessage({ kind: "helloRequest", code }));
  expect(await isStored("a")).toBe(true);
});

test("a hello that was changed on its way opens nothing", async () => {
  const { world, board, decide } = await site();
  const a = await board("a");
  a.alter = (bytes) =>
    kindOf(bytes) === "hello"
      ? encodeMessage({ ...Object(decodeMessage(bytes)).message, version: "9" })
      : bytes;
  await decide("a", "accepted");
  await world.clock.advance(1000);
  expect(world.gateway.devices()).toEqual([]);
});

test("an enrolled board tells a site with another key nothing, and that site says why", async () => {
  const { world, board, addCode, isStored, errors, restart } = await site();
  await addCode();
  await board("a", CODE);
  await restart("theirs");
  expect(await isStored("a")).toBe(false);
  await world.clock.advance(35_000);
  expect(errors()).toContain("ENROLLED_ELSEWHERE");
});

test("a lone gateway's list moves into its site, whose other node hears of a revocation; waiting is bounded", async () => {
  const world = new GatewayWorld();
  const proof = (key: string) => ({ key, codeDigest: DIGEST });
  const alone = (await enrolmentOf(world)).registry;
  await world.settle(alone.addCode(DIGEST).then(() => alone.admit("a", proof("aa"))));
  await world.settle(Promise.resolve(closers.shift()?.()));
  const shared = await world.settle(
    FolderStore.open({ disk: world.disk.mount(), clock: world.clock, folder: "site" }),
  );
  const one = (await enrolmentOf(world, "ours", shared)).registry;
  const other = (await enrolmentOf(new GatewayWorld(2), "ours", shared)).registry;
  expect(await other.list()).toMatchObject([{ standing: "accepted" }]);
  await world.settle(one.decide({ device: "a", standing: "revoked" }, "admin"));
  expect([...(await other.list()), await other.admit("b", proof("aa"))]).toMatchObject([
    { standing: "revoked" },
    { standing: "revoked" },
  ]);
  for (let n = 0; n < WAITING_MAX + 5; n += 1) await world.settle(one.admit("x", proof(`${n}`)));
  expect(await other.list()).toHaveLength(WAITING_MAX + 1);
});

test.runIf(IS_HUNT)("a Pico enrols over its UART, and is updated over the sealed link", async () => {
  const flash = flashOf(PICO, enrolling(PICO, await firstBuild(), CODE));
  const world = await UpdateWorld.withPico({ flash }, async (own) => {
    const enrolment = await enrolmentOf(own);
    await own.settle(enrolment.registry.addCode(DIGEST));
    return { enrolment };
  });
  expect((await world.gateway.enrolment()).boards).toMatchObject([{ device: DEVICE, standing: "accepted" }]);
  expect(await world.update(await updateOf("pico", 1))).toBe("confirmed");
  expect(accountOf(await world.records(), DEVICE)).toMatchObject({ gaps: 0, twice: [] });
});
