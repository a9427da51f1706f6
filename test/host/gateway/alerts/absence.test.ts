// @module-tag slow
/** A gateway accounts for its absence afterwards, and calls a watchdog for as long as it can raise alerts. */
import { expect, test } from "vitest";
import { AutomatedSite } from "../../../support/automations/site.ts";

const MINUTE_MS = 60_000;

async function open(settings: object = {}, nodes = 1) {
  const rule = { name: "Mains", device: "ups", state: "mains", equals: false, severity: "critical" };
  const site = await new AutomatedSite({ "alerts.rules": [rule], ...settings }, nodes).open();
  site.board("ups").reported.mains = true;
  await site.pass(70);
  const blackOut = async (minutes: number, thenSeconds = 180): Promise<void> => {
    site.inject("power cut", { for: minutes * MINUTE_MS });
    await site.pass(minutes * 60 + thenSeconds);
  };
  const lines = () =>
    site.notifications.flatMap(({ status, alert }) =>
      alert.code === "GATEWAY_ABSENT" ? `${status} ${alert.severity} ${alert.summary?.split(",")[0]}` : [],
    );
  return { site, blackOut, lines };
}

test("a reboot wakes nobody, and a blackout is reported once, even if the gateway fails again at once", async () => {
  const { site, blackOut, lines } = await open();
  await blackOut(3);
  expect(site.notifications).toEqual([]);
  await blackOut(240, 15);
  await blackOut(1);
  expect(lines()).toEqual(["firing critical Nothing was watched for 4 h"]);
  const { id = "", blindRules } = site.notifications[0]?.alert ?? {};
  await site.settle(site.gateway.acknowledge(id, { by: "ana" }));
  await blackOut(1);
  expect([blindRules, lines().slice(1)]).toEqual([
    ["Mains"],
    ["resolved critical Nothing was watched for 4 h"],
  ]);
});

test("a machine that starts where its clock had stopped reports the blackout when it learns the time", async () => {
  const { site, lines } = await open();
  site.inject("power cut", { for: 240 * MINUTE_MS });
  await site.pass(10);
  const learn = site.inject("wrong clock", { by: -240 * MINUTE_MS });
  await site.pass(245 * 60);
  expect(lines()).toEqual([]);
  learn();
  await site.pass(60);
  expect(lines()).toEqual(["firing critical Nothing was watched for 4 h"]);
});

test("a shutdown within a maintenance window is not reported", async () => {
  const { site, blackOut } = await open();
  await site.settle(
    site.gateway.silence({ kind: "maintenance", match: {}, forMs: 21 * MINUTE_MS, by: "ana" }),
  );
  await blackOut(20);
  expect(site.gateway.alerts()).toEqual([]);
});

test("a site of three reports a blackout once, and not the absence of one node", async () => {
  const { site, blackOut, lines } = await open({}, 3);
  site.cutPower(310);
  await site.pass(340);
  expect(lines()).toEqual([]);
  await blackOut(20, 70);
  site.cutPower(20);
  await site.pass(60);
  expect(lines()).toEqual(["firing critical Nothing was watched for 20 min"]);
});

test("the watchdog is called each minute, but not while the disk is full or a receiver fails", async () => {
  const { site } = await open({ heartbeat: { url: "https://watchdog.example/ping/1" } });
  const isCalledAfter = async (seconds: number): Promise<boolean> => {
    await site.pass(seconds);
    return site.world.nowMs - (site.lastHeartbeatMs ?? 0) <= MINUTE_MS;
  };
  expect(await isCalledAfter(120)).toBe(true);
  const free = site.inject("full disk");
  expect(await isCalledAfter(150)).toBe(false);
  const repair = site.inject("receiver outage");
  free();
  expect(await isCalledAfter(150)).toBe(false);
  repair();
  expect(await isCalledAfter(120)).toBe(true);
});
