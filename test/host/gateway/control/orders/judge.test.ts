/** The judge of the orders finds each kind of failure, and the enumeration leaves out only what it should. */
import { expect, test } from "vitest";
import type { Notification } from "../../../../../host/model/alerts/settings.ts";
import { enumerateDistinct } from "../../../../support/orders/equivalents.ts";
import { Judge } from "../../../../support/orders/judge.ts";
import { enumerate, SETTINGS, storyOf, textOf } from "../../../../support/orders/orders.ts";
import { Readings } from "../../../../support/orders/readings.ts";

/** A word is what the judge sees, or a number of seconds. `+CODE` and `-CODE` open and resolve an alert. */
function judge(story: string): string[] {
  let nowMs = 0;
  const one = new Judge(
    () => nowMs,
    () => undefined,
  );
  const scene = { isSensorConnected: true, isLoadConnected: true, isGatewayUp: true, isTroubled: false };
  for (const word of story.split(" ")) {
    const [sign, code] = [word[0], word.slice(1)];
    if (word === "wet" || word === "dry") one.floorChanged(word === "wet", scene.isSensorConnected);
    else if (word === "on" || word === "off") one.relayChanged(word === "on");
    else if (word === "press") one.pressed();
    else if (word === "cut") one.loadLostPower();
    else if (word === "power") one.loadGotPower();
    else if (word === "away" || word === "back")
      Object.assign(scene, { isSensorConnected: word === "back", isLoadConnected: word === "back" });
    else if (sign === "+" || sign === "-") {
      const devices = code === "DISK_LOW" ? [] : ["floor"];
      const alert = { id: code, code, severity: "error", message: "", raisedMs: nowMs, devices } as const;
      const status: Notification["status"] = sign === "+" ? "firing" : "resolved";
      one.notified({ id: code, site: "cellar", status, alert });
    } else
      for (let left = Number(word); left > 0; left -= 1) {
        nowMs += 1000;
        one.look(scene);
      }
  }
  return [...one.failures.keys()];
}

test.each([
  ["wet off +WATER_LEAK 200 dry on -WATER_LEAK 200", []],
  ["wet off 2 away 5 on", ["starts on a wet floor"]],
  ["wet off +WATER_LEAK 5 press on", []],
  ["wet off +WATER_LEAK 5 -WATER_LEAK", ["wet floor resolved"]],
  ["wet off 125", ["leak untold"]],
  ["wet +WATER_LEAK +OUTPUT_OVERRULED 125", ["runs on a wet floor untold"]],
  ["away wet 115 +INPUT_UNCONFIRMED 200", []],
  ["away wet +DISK_LOW 125", ["runs on a wet floor untold"]],
  ["away wet +BROKER_UNREACHABLE 30 back -BROKER_UNREACHABLE 125", ["runs on a wet floor untold"]],
  ["away 5 press off 5 back 5 on", ["starts against a stop"]],
  ["20 press off 20 cut 5 on", ["starts against a stop"]],
  ["away 5 press off 5 cut 5 back on 125", ["runs against a stop untold"]],
  ["wet 20 cut off 5 power on", []],
  ["wet 20 cut off 5 power 1 on", ["starts on a wet floor"]],
  ["wet off 20 cut 5 power on", ["starts on a wet floor"]],
  ["cut off 125", ["stays off untold"]],
])("the judge of %s finds %j", (story, kinds) => {
  expect(judge(story)).toEqual(kinds);
});

test("a reading is lost only if it is owed, and doubled whether it is or not", () => {
  const readings = new Readings(() => 0);
  for (const isOwed of [true, true, false, false]) readings.take(isOwed);
  expect(readings.compare([0.1, 0.4, 0.400001])).toEqual({ lost: [0.2], doubled: [0.4] });
});

test("an order is left out only for one that is played, and no order of two events is", () => {
  const setting = storyOf("zigbee embedded");
  const played = new Set(enumerateDistinct(setting, 3).map(textOf));
  const has = (order: string): boolean => played.has(`zigbee embedded ${order}`);
  expect(["gateway-stop wet press", "gateway-stop settings wet"].filter(has)).toEqual([]);
  expect(["gateway-stop press wet", "gateway-stop wet", "wet press late"].every(has)).toBe(true);
  expect(enumerate(setting, 2).filter((story) => !played.has(textOf(story)))).toEqual([]);
});

test("the enumeration has each order once, but none that is impossible or is the ending of another", () => {
  const all = SETTINGS.flatMap((setting) => enumerate(setting, 3)).map(textOf);
  const set = new Set(all);
  expect(set.size).toBe(all.length);
  const has = (order: string): boolean => set.has(`zigbee external ${order}`);
  expect(["gateway-crash gateway-return wet", "gateway-stop bridge-stop bridge-return"].map(has)).toEqual([
    true,
    true,
  ]);
  expect(["wet wet", "bridge-return", "wet bridge-crash bridge-return"].filter(has)).toEqual([]);
  expect(() => storyOf("board embedded bridge-stop")).toThrow('"bridge-stop" cannot come here');
});
