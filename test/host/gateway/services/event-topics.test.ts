// @module-tag slow
/** What a client hears on the topics of one gateway, and of a site. */
import { expect, test } from "vitest";
import type { AccessFile } from "../../../../host/access/access-file.ts";
import { TOPICS } from "../../../../host/model/topics.ts";
import { aclFile } from "../../../../host/server/access/acl.ts";
import { ERRORS } from "../../../../protocols/table.ts";
import { topicMatches } from "../../../../protocols/topic-filter.ts";
import type { DeviceModel } from "../../../support/gateway/device-model.ts";
import { GatewayWorld, SITE } from "../../../support/gateway/gateway-world.ts";
import { NODES, TalkingSite } from "../../../support/gateway/talking-site.ts";
import { listenTo } from "../../../support/gateway/topic-listener.ts";

function crash(board: DeviceModel, count = 1): void {
  const more = { severity: 3, count };
  board.error(ERRORS.APP_EXCEPTION.number, { ...more, component: "station.ts:31" });
  board.log(`station.ts:31: pump ${count} does not answer`);
  board.error(ERRORS.APP_TRAP.number, { ...more, component: "system" });
  board.hello();
}

test("in a site, each event, restart and change is published once", async () => {
  const site = new TalkingSite({ logBytesMax: 1 << 24, everyMs: 5000 });
  for (const name of NODES) await site.open(name);
  await site.give(["bridge"], "attic");
  const heard = await listenTo(site.world);
  const board = await site.add("pump", "barn");
  await site.pass(15_000);
  board.event("door", true);
  crash(board);
  await site.pass(70_000);
  expect(heard("pump/event")).toMatchObject([{ type: "event", device: "pump", name: "door", value: true }]);
  expect(heard("pump/restart")).toMatchObject([
    { restart: { reason: "first-boot" } },
    { restart: { reason: "exception", place: "station.ts:31" } },
  ]);
  expect(heard("pump/health-change")).toMatchObject([{ device: "pump", health: { state: "ok" } }]);
  expect(heard("bridge/crashes").at(-1)).toMatchObject({ crashes: [{ count: 1, devices: ["pump"] }] });

  for (const name of NODES)
    site.gateway(name).errorMonitor.raise("roof", { code: "LOG_DAMAGED", message: "x" });
  await site.pass(1000);
  expect(heard("bridge/alert-change")).toMatchObject([{ alert: { id: "roof" } }]);
  await site.close();
});

test("a crash loop gives one message for each crash, and few of the whole lists", async () => {
  const world = new GatewayWorld();
  await world.open();
  const ids = Array.from({ length: 40 }, (_, at) => `pump-${at}`);
  const boards = await Promise.all(ids.map((id) => world.device(id)));
  for (const board of boards) board.connect();
  await world.clock.advance(15_000);
  const heard = await listenTo(world);
  const crashes = 120;
  for (let count = 0; count < crashes; count += 1) {
    crash(boards[count % 40] as DeviceModel, 1 + Math.floor(count / 40));
    await world.clock.advance(1000);
  }
  await world.clock.advance(60_000);
  expect(ids.flatMap((id) => heard(`${id}/restart`))).toHaveLength(crashes);
  expect(heard("bridge/devices")).toHaveLength(1);
  expect(heard("bridge/crashes").length).toBeLessThanOrEqual(5);
  expect(heard("bridge/alerts").length).toBeLessThanOrEqual(16);
  expect(world.json(`tardi/${SITE}/bridge/crashes`)).toMatchObject({
    crashes: [{ count: crashes, units: 40 }],
  });
  expect(world.json(`tardi/${SITE}/bridge/alerts`)).toEqual(world.gateway.alerts());
  await world.settle(world.gateway.close());
});

test("a restarted gateway retains the crashes again, and does not repeat old events", async () => {
  const world = new GatewayWorld();
  await world.open();
  const board = await world.device("pump");
  board.connect();
  await world.clock.advance(1000);
  board.event("door", true);
  crash(board);
  await world.clock.advance(30_000);
  await world.crash("kill");
  const heard = await listenTo(world);
  await world.clock.advance(30_000);
  expect([heard("pump/event"), heard("pump/restart")]).toEqual([[], []]);
  expect(heard("bridge/crashes")[0]).toMatchObject({ crashes: [{ count: 1 }] });
  await world.settle(world.gateway.close());
});

test("mosquitto's access list lets a viewer read each topic", () => {
  const access = { users: [{ name: "ana", role: "viewer" }], devices: [] };
  const list = aclFile(SITE, { gateway: "gateway" }, access as unknown as AccessFile);
  const filters = Array.from(list.matchAll(/^topic read (.+)$/gm), ([, filter = ""]) => filter);
  // Only the embedded broker has limited log-ins, and so the topics of their tags.
  const topics = TOPICS.filter(({ path }) => !path.includes("{tag}")).map(
    ({ path }) => `tardi/${SITE}/${path.replace("{device}", "pump")}`,
  );
  expect(topics.filter((topic) => !filters.some((filter) => topicMatches(filter, topic)))).toEqual([]);
});
