/** While the stored times have not yet followed a step of the clock, `unless` would read another time. */
import { expect, test } from "vitest";
import { DeviceExpressions } from "../../../../host/gateway/alerts/device-expressions.ts";
import { Sources } from "../../../../host/gateway/control/expressions/sources.ts";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";

test.each([
  { wasIdle: true, isSettled: false, isIdle: true },
  { wasIdle: true, isSettled: true, isIdle: false },
  { wasIdle: false, isSettled: false, isIdle: false },
])("a device that seems to be in use is judged by %j", ({ wasIdle, isSettled, isIdle }) => {
  const row = newRow("tank");
  const host = {
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
    time: { isSettled: () => isSettled, follow: () => () => ({ hasMoved: false }) },
    projection: { rows: new Map([[row.id, row]]) },
    row: () => row,
  };
  const settings = Object({ ignore: [{ device: row.id, unless: "true" }] });
  const devices = new DeviceExpressions(new Sources(Object(host)), () => settings);
  expect(devices.isIdle(row, "DEVICE_SILENT", wasIdle)).toBe(isIdle);
});
