// @module-tag slow
// @module-tag release
/** A node serves devices while it catches up, and the log that it copies has all their earlier settings. */
import { afterEach, beforeEach, expect, test } from "vitest";
import { entriesOf } from "../../../../host/gateway/data/state/device-row.ts";
import { decodersOf } from "../../../../host/gateway/devices/plain/families.ts";
import { PlainSource } from "../../../../host/gateway/devices/plain/plain-source.ts";
import type { Patch } from "../../../../host/model/outside-values.ts";
import type { DeviceModel } from "../../../support/gateway/device-model.ts";
import { NODES, TalkingSite } from "../../../support/gateway/talking-site.ts";
import { IS_HUNT } from "../../../support/tier.ts";

let site: TalkingSite;
let board: DeviceModel;
/** The board's own record of its settings, and of each change to one. */
let settings: Record<string, unknown>;
let switched: string[];

async function set(node: string, patch: Patch): Promise<void> {
  await site.world.settle(site.gateway(node).setDesired("one", patch));
  await site.pass(200);
}

async function fillLog(messages: number): Promise<void> {
  for (let count = 0; count < messages; count += 1) {
    board.telemetry([count, 0, 0], { areMetrics: true });
    await site.pass(20);
  }
}

async function handToCellar(): Promise<void> {
  switched = [];
  await site.open("cellar");
  await site.give(["one"], "cellar");
  await site.pass(6_000);
  board.connect();
  await site.pass(1_000);
  board.report();
  await site.pass(200);
  expect(site.gateway("cellar").shadow("one").desired.limit).not.toBe(4);
}

async function catchUp(): Promise<void> {
  for (let second = 0; second < 600 && site.lacks("cellar", "log"); second += 5) await site.pass(5_000);
  expect(site.lacks("cellar", "log")).toBe(false);
  await site.pass(20_000);
}

function restartBoard(): void {
  settings = {};
  board.desired = undefined;
  board.warmReset();
}

beforeEach(async () => {
  site = new TalkingSite({ logBytesMax: 1e9, everyMs: 5_000 });
  site.copies = { catchUpBytesPerSecond: 1_200 };
  site.segmentBytes = 8 * 1024;
  for (const name of NODES) await site.open(name);
  board = await site.add("one", "attic");
  [settings, switched] = [{}, []];
  board.onDesired = ({ entries }) => {
    for (const [key, value] of Object.entries(entriesOf(entries))) {
      if (settings[key] !== value) switched.push(`${key}=${value}`);
      settings[key] = value;
    }
    board.report();
  };
  await site.pass(1_000);
  await set("attic", { limit: 1, pump: true });
  await site.stop("cellar");
  for (const limit of [2, 3, 4]) {
    await fillLog(100);
    await set("attic", { limit, pump: limit === 3 });
  }
});

afterEach(async () => {
  await site.close();
  expect(site.fatal).toEqual([]);
});

test("a returning node does not switch a board back", async () => {
  await handToCellar();
  const sent = site.watch("cellar");
  await catchUp();
  expect(switched).toEqual([]);
  // The others compare their histories with it meanwhile, and must not ask again and again while it is behind.
  expect(sent.questions).toBeGreaterThan(0);
  expect(sent.questions).toBeLessThan(80);
});

test("a node with a new disk does not switch a board back", async () => {
  await site.open("cellar");
  await site.kill("cellar", { isDiskLost: true });
  await handToCellar();
  await catchUp();
  expect(switched).toEqual([]);
});

test("a node says that it is in sync only when it has caught up and reaches all others", async () => {
  const isInSync = (name: string) => site.gateway(name).info().shared?.isInSync;
  expect(isInSync("attic")).toBe(false);
  await handToCellar();
  expect(isInSync("cellar")).toBe(false);
  await catchUp();
  expect(NODES.map(isInSync)).toEqual([true, true, true]);
});

test("a board that restarts meanwhile gets only the newest settings", async () => {
  await handToCellar();
  restartBoard();
  await catchUp();
  expect(switched).toEqual(["limit=4", "pump=false"]);
});

test("changes made meanwhile arrive at once, and bring no earlier values along", async () => {
  await handToCellar();
  restartBoard();
  await site.pass(1_000);
  board.report();
  await site.pass(200);
  const first = site.gateway("cellar").setDesired("one", { lamp: true });
  await set("cellar", { fan: true });
  await first;
  expect(settings).toEqual({ lamp: true, fan: true });
  await catchUp();
  expect(switched.slice(2)).toEqual(["limit=4", "pump=false"]);
  for (const name of NODES) expect(site.gateway(name).shadow("one").desired).toEqual(settings);
});

/** Leaves the board with one new setting, from a node that is catching up and will have nothing to merge. */
async function sendOnlyTheLamp(): Promise<void> {
  await handToCellar();
  await catchUp();
  await site.give(["one"], "attic");
  await site.stop("cellar");
  board.connect();
  await fillLog(300);
  await site.open("cellar");
  await site.give(["one"], "cellar");
  await site.pass(6_000);
  restartBoard();
  await site.pass(1_000);
  await set("cellar", { lamp: true });
  expect(settings).toEqual({ lamp: true });
}

test("a board that got only a new change gets the rest, also when there is nothing to merge", async () => {
  await sendOnlyTheLamp();
  await catchUp();
  expect(settings).toEqual({ lamp: true, limit: 4, pump: false });
});

test.runIf(IS_HUNT)("the board also gets the rest if the node crashes before it has caught up", async () => {
  await sendOnlyTheLamp();
  await site.kill("cellar");
  await site.open("cellar");
  await site.give(["one"], "cellar");
  await site.pass(6_000);
  board.connect();
  await catchUp();
  expect(settings).toEqual({ lamp: true, limit: 4, pump: false });
});

test.runIf(IS_HUNT)("another node that takes the board over sends the rest", async () => {
  await sendOnlyTheLamp();
  await site.pass(5_000);
  await site.give(["one"], "barn");
  await site.stop("cellar");
  await site.pass(6_000);
  board.connect();
  await site.pass(20_000);
  expect(settings).toEqual({ lamp: true, limit: 4, pump: false });
  const { version } = site.gateway("barn").shadow("one");
  await site.pass(60_000);
  expect(site.gateway("barn").shadow("one")).toMatchObject({ version, reportedVersion: version });
});

test("a returning node does not switch a third-party plug back, and can switch it meanwhile", async () => {
  const [PLUG, commands] = ["tasmota-plug", [] as string[]];
  const plug = site.world.broker.connect({ clientId: PLUG });
  let power = "OFF";
  const report = () => plug.publish("stat/plug/RESULT", JSON.stringify({ POWER: power }));
  await plug.subscribe("cmnd/plug/POWER", ({ payload }) => {
    const text = Buffer.from(payload).toString();
    if (text !== "" && text !== power) commands.push(text);
    power = text || power;
    report();
  });
  const switchAt = async (node: string, isOn: boolean) => {
    await site.world.settle(site.gateway(node).setDesired(PLUG, { power: isOn }));
    await site.pass(1_000);
  };
  const handTo = async (node: string) => {
    await site.give([PLUG], node);
    await site.pass(6_000);
    report();
    await site.pass(1_000);
  };
  site.more = () => ({ sources: [new PlainSource(decodersOf(["tasmota"], {}))] });
  await site.stop("attic");
  await site.open("attic");
  await site.give(["one"], "attic");
  board.connect();
  await handTo("attic");
  await switchAt("attic", true);
  await fillLog(100);
  await switchAt("attic", false);
  expect(commands.splice(0)).toEqual(["ON", "OFF"]);

  await site.open("cellar");
  await handTo("cellar");
  for (let second = 0; site.gateway("cellar").shadow(PLUG).desired.power !== true; second += 1) {
    expect(second).toBeLessThan(600);
    await site.pass(1_000);
  }
  await site.pass(6_000);
  expect(site.lacks("cellar", "log")).toBe(true);
  expect(commands).toEqual([]);
  await switchAt("cellar", true);
  expect(commands).toEqual(["ON"]);
  await catchUp();
  expect(commands).toEqual(["ON"]);
});
