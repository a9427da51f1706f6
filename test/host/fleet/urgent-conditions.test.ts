/** Which of a site's alerts the fleet server announces without waiting. */
import { expect, test } from "vitest";
import { conditionsOf } from "../../../host/fleet/alerts/conditions.ts";

const HOUR = 3_600_000;

test("head office does not hurry to announce a long breach that has ended", () => {
  const isUrgent = (more: object) => {
    const alert = { id: "warm", code: "THRESHOLD", severity: "critical", message: "", raisedMs: 0, ...more };
    return conditionsOf(Object({ site: "north", group: "warm", foundMs: 0, alert }), [])[0]?.[1].isUrgent;
  };
  expect([{}, { endedMs: 500 }, { endedMs: HOUR }].map(isUrgent)).toEqual([true, true, false]);
});
