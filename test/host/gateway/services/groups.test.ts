// @module-tag slow
/** Tags that people give to devices, and what is done to all of a tag at once. */
import { describe, expect, test } from "vitest";
import { Audit, type AuditEntry } from "../../../../host/access/audit.ts";
import type { Gateway } from "../../../../host/gateway/assembly/gateway.ts";
import { decodeRecord, encodeRecord } from "../../../../host/gateway/data/ingest/record.ts";
import type { GroupOutcome, GroupReport } from "../../../../host/model/service/groups.ts";
import { TAGS_MAX } from "../../../../host/model/tags.ts";
import type { Command } from "../../../../protocols/messages.generated.ts";
import { GatewayWorld, SITE } from "../../../support/gateway/gateway-world.ts";
import { SiteRig } from "../../../support/gateway/site-rig.ts";

describe("tags and place", () => {
  async function started() {
    const world = new GatewayWorld();
    await world.open();
    (await world.device("pot")).connect();
    await world.clock.advance(300);
    const note = (notes: Parameters<typeof world.gateway.note>[1]) =>
      world.settle(world.gateway.note("pot", notes));
    return { world, note };
  }

  test("are set as people type them, one beside the other, and outlive the state", async () => {
    const { world, note } = await started();
    const typed = [" Greenhouse 2 ", "greenhouse-2", "tag:Valves", "north_side"];
    await note({ tags: typed });
    await note({ place: " behind the barn " });
    await note({ label: "Pot" });
    const told = {
      ...{ tags: ["greenhouse-2", "north-side", "valves"], place: "behind the barn", label: "Pot" },
    };
    expect(world.gateway.device("pot")).toMatchObject(told);
    await world.crash("power");
    expect(world.gateway.device("pot")).toMatchObject(told);
    await note({ tags: [], place: "" });
    expect(world.gateway.device("pot")).not.toHaveProperty("tags");
    expect(world.gateway.device("pot")).not.toHaveProperty("place");
    expect(world.gateway.device("pot")?.label).toBe("Pot");
  });

  test("are added and removed by several people at once", async () => {
    const { world, note } = await started();
    await note({ tags: ["old"] });
    const changes = [
      { addTags: ["a"] },
      { addTags: ["B", "a"] },
      { removeTags: ["Old"] },
      { addTags: ["c"] },
    ];
    await world.settle(Promise.all(changes.map((change) => world.gateway.note("pot", change))));
    expect(world.gateway.device("pot")?.tags).toEqual(["a", "b", "c"]);
  });

  test.each([
    ["no word", { tags: [""] }],
    ["another alphabet", { tags: ["Gewächshaus"] }],
    ["one that is long", { tags: ["x".repeat(32)] }],
    ["too many", { tags: Array.from({ length: TAGS_MAX + 1 }, (_, at) => `t${at}`) }],
    ["a long place", { place: "x".repeat(97) }],
  ])("%s is refused, and nothing changes", async (_what, notes) => {
    const { world, note } = await started();
    await note({ tags: ["a"], place: "b" });
    await expect(note(notes)).rejects.toMatchObject({ code: "REQUEST_INVALID" });
    expect(world.gateway.device("pot")).toMatchObject({ tags: ["a"], place: "b" });
  });

  test("an edit of an older log is read as it was", () => {
    for (const edit of [{ label: "Pot" }, { isRemoved: true }] as const) {
      const record = { device: "pot", stamp: 1n, wallMs: 2, body: { type: "edit", edit } } as const;
      expect(decodeRecord(encodeRecord(record)).body).toEqual({ type: "edit", edit });
    }
  });
});

describe("a group", () => {
  const ranged = [{ command: 0, name: "seconds", low: 0, high: 60 }];

  test("of 200 devices at three nodes answers with 200 outcomes, whatever became of each", async () => {
    const rig = new SiteRig(7, ["attic", "barn"]);
    await rig.open("attic");
    await rig.open("barn");
    const closed: string[] = [];
    const kinds = {
      /** Served by the gateway that is asked. */
      here: 150,
      /** By one that answers. */
      barn: 20,
      /** By one that is down. */
      cellar: 10,
      offline: 8,
      /** Its app has no such command. */
      unknown: 7,
      /** Its app takes no such argument. */
      narrow: 5,
    };
    const ids = Object.entries(kinds).flatMap(([kind, count]) =>
      Array.from({ length: count }, (_, at) => `${kind}-${at}`),
    );
    const isAt = (id: string, kind: string): boolean => id.startsWith(`${kind}-`);
    await rig.table.give([...ids, "bridge"], "attic");
    await rig.world.clock.advance(50);
    for (const id of ids) {
      const close = ({ args }: Command) => {
        closed.push(id);
        return { code: 0, result: args.length };
      };
      const device = await rig.world.device(id, {
        commands: isAt(id, "unknown") ? {} : { close },
        ...(isAt(id, "narrow") ? { arguments: ranged } : {}),
      });
      device.connect();
    }
    await rig.world.clock.advance(1_000);
    const attic = rig.node("attic").gateway as Gateway;
    await rig.world.settle(Promise.all(ids.map((id) => attic.note(id, { tags: ["valves"] }))));
    await rig.world.clock.advance(1_000);
    for (const kind of ["barn", "cellar"]) {
      const theirs = ids.filter((id) => isAt(id, kind));
      await rig.world.settle(rig.table.give(theirs, kind));
      await rig.world.clock.advance(1_000);
    }
    for (const id of ids.filter((id) => isAt(id, "offline"))) rig.world.devices.get(id)?.model.disconnect();

    const told: GroupOutcome[] = [];
    const request = { name: "close", args: { seconds: 90 }, timeoutMs: 2_000 };
    const run = attic.commandGroup("Valves", request, (outcome) => told.push(outcome));
    expect([run.tag, run.devices.length, told.length]).toEqual(["valves", 200, 0]);
    const outcomes = await rig.world.settle(run.outcomes);
    expect(told).toEqual(outcomes);
    expect(outcomes.map(({ device }) => device).sort()).toEqual(ids.toSorted());
    const byKind = Object.keys(kinds).map((kind) => [
      kind,
      ...new Set(outcomes.filter(({ device }) => isAt(device, kind)).map(({ outcome }) => outcome)),
    ]);
    expect(byKind).toEqual([
      ["here", "ok"],
      ["barn", "ok"],
      ["cellar", "DEVICE_ELSEWHERE"],
      ["offline", "COMMAND_TIMEOUT"],
      ["unknown", "COMMAND_UNKNOWN"],
      ["narrow", "REQUEST_INVALID"],
    ]);
    expect(closed.toSorted()).toEqual(ids.filter((id) => isAt(id, "here") || isAt(id, "barn")).sort());
    const messageOf = (id: string) => outcomes.find(({ device }) => device === id)?.message;
    expect(messageOf("cellar-0")).toContain('"cellar"');
    expect(messageOf("narrow-0")).toContain("0 to 60");
    expect(outcomes.find(({ device }) => device === "barn-0")?.result).toBe(1);
    await rig.close();
  });

  test("is asked over MQTT, which says how far it is; one key is one command; all is audited", async () => {
    const world = new GatewayWorld();
    const written: AuditEntry[] = [];
    const audit = new Audit({ clock: world.clock, write: (entry) => written.push(entry) });
    await world.open({ audit });
    let closed = 0;
    const close = () => {
      closed += 1;
      return { code: 0 };
    };
    for (const id of ["a", "b", "c"]) (await world.device(id, { commands: { close } })).connect();
    await world.clock.advance(300);
    for (const id of ["a", "b", "c"]) await world.settle(world.gateway.note(id, { tags: ["valves"] }));
    world.devices.get("c")?.model.disconnect();
    const client = world.broker.connect({ clientId: "asking" });
    const answers: Record<string, unknown>[] = [];
    await client.subscribe(`tardi/${SITE}/bridge/response/#`, ({ payload }) =>
      answers.push(JSON.parse(new TextDecoder().decode(payload))),
    );
    const ask = async (verb: string, request: object): Promise<readonly Record<string, unknown>[]> => {
      const asked = JSON.stringify({ transaction: 7, tag: "valves", ...request });
      client.publish(`tardi/${SITE}/bridge/request/${verb}`, asked);
      await world.clock.advance(1_500);
      return answers.splice(0);
    };
    const command = { name: "close", timeoutMs: 1_000, idempotencyKey: "k" };
    const [first, last, ...others] = await ask("command", command);
    expect(first).toMatchObject({
      status: "progress",
      transaction: 7,
      data: { devices: 3, done: 2, failed: 0 },
    });
    expect(last).toMatchObject({ status: "ok", transaction: 7, data: { tag: "valves", devices: 3 } });
    expect(others).toEqual([]);
    const { outcomes } = Object(last?.data) as GroupReport;
    expect(outcomes.map(({ device, outcome }) => `${device} ${outcome}`)).toEqual([
      ...["a ok", "b ok", "c COMMAND_TIMEOUT"],
    ]);
    world.devices.get("c")?.model.connect();
    await world.clock.advance(300);
    expect((await ask("command", command)).at(-1)).toMatchObject({
      data: { outcomes: [{ outcome: "ok" }, { outcome: "ok" }, { outcome: "ok" }] },
    });
    expect(closed).toBe(3);
    expect(() => world.gateway.commandGroup("valve", command)).toThrow(
      'No device has the tag "valve". The existing tags are: valves.',
    );
    await ask("shadow/set", { desired: { fan: true } });
    expect(["a", "b", "c"].map((id) => world.gateway.shadow(id).desired)).toEqual(
      Array.from({ length: 3 }, () => ({ fan: true })),
    );
    expect(await ask("command", { ...command, device: "a" })).toMatchObject([
      { error: { code: "REQUEST_INVALID" } },
    ]);
    expect(
      written
        .filter(({ outcome }) => outcome !== "asked")
        .map(({ action, target, outcome }) => `${action}, ${target}: ${outcome}`),
    ).toEqual([
      "command close, tag:valves: 1 of 3 failed",
      "command close, tag:valves: ok",
      "shadow/set, tag:valves: ok",
      "command close, a: REQUEST_INVALID",
    ]);
    await world.settle(world.gateway.close());
  });
});
