/** A board that takes over a device id numbers its messages from the start, and none of them is a duplicate. */
import { expect, test } from "vitest";
import { newRow } from "../../../host/gateway/state/device-row.ts";
import { dropInheritedNumbers } from "../../../host/gateway/state/lives.ts";
import { SiteRig } from "../../support/site-rig.ts";

const NAMES = ["attic", "barn", "cellar"];

test.each([
  ["a healthy site", {}, true],
  ["a site whose uplink is down meanwhile", {}, false],
  ["a site that still writes the format of 0.3.0", { version: 3 }, false],
])("%s forwards the readings of a board and of its successor once", async (_, copies, isReceiverUp) => {
  const rig = new SiteRig(5, NAMES);
  Object.assign(rig, { copies, isReceiverUp });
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

test("a board that was replaced under 0.3.0 is forwarded from the upgrade on", () => {
  const forwarded = [
    { boot: 1, to: 9000 },
    { boot: 2, to: 50 },
  ];
  const row = { ...newRow("pump"), helloBoot: 1, numbers: [{ boot: 1, to: 7 }], forwarded };
  dropInheritedNumbers(row);
  expect(row.forwarded).toEqual([{ boot: 1, to: 7 }]);
});
