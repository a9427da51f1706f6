// @module-tag own-process
/** The group of boards on the page of one of its devices. */
import "../../support/page/window.ts";
import { expect, test } from "vitest";
import { BoardGroup } from "../../../host/ui/components/board-group.tsx";
import { fleetQueryOf } from "../../../host/ui/fleet-query.ts";
import { FleetTable } from "../../../host/ui/pages/devices/fleet-table.tsx";
import { rankedStates } from "../../../host/ui/values.ts";
import { attributes, has, shows } from "../../support/page/screen.ts";
import { device, given, show } from "../../support/page/view.ts";

/** A board with a higher number was seen later. */
function member(number: number, roles: string, state = "online") {
  return device(`b${number}`, {
    state,
    lastSeenMs: number,
    reported: { "pumps-members": `3f2a9c01/${number} ${roles}` },
  });
}

test("a board that is cut off shows the group as the others see it, with a warning", async () => {
  const devices = [member(1, "ready away away"), member(2, "away duty voter"), member(3, "away duty voter")];
  await given({ devices });
  await show(BoardGroup, { device: devices[0] });
  has('Group "pumps"');
  has("One more failure would stop the group. Only 2 of its 3 boards can vote");
  has("Board 2, b2<#/device/b2>, has the duty");
  expect(attributes("p", "class")).toEqual(["said warned"]);
  await given({ devices: devices.slice(0, 1) });
  has("The group has stopped.");
  expect(attributes("p", "class")).toEqual(["said bad"]);
});

test("boards that have died and are still online show no duty, in the panel and in the list", async () => {
  const devices = [member(1, "duty ready voter"), member(2, "away duty voter"), member(3, "away away voter")];
  await given({ devices });
  await show(BoardGroup, { device: devices[0] });
  has("Board 2, b2<#/device/b2>, is not heard on the line");
  has("Board 3, b3<#/device/b3>, votes");
  await show(FleetTable, { devices, query: fleetQueryOf(new URLSearchParams()) });
  for (const id of ["b1", "b2"]) has("Its group no longer hears it.", `[data-device="${id}"]`);
});

test("the last roles are marked as old, and a device without a group has no panel", async () => {
  const offline = member(1, "duty ready voter", "offline");
  await given({ devices: [offline] });
  await show(BoardGroup, { device: offline });
  has("No board of this group is online");
  await show(BoardGroup, { device: device("lamp") });
  shows("");
});

test("the coded list of members gets no tile, but another state with such a name does", () => {
  const reported = { "pumps-members": "00000000/1 new away away", "club-members": 12 };
  expect(rankedStates(device("b1", { reported }))).toEqual(["club-members"]);
});
