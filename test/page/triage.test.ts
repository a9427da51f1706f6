/** What the page puts first. */
import { expect, test } from "vitest";
import type { AlertView } from "../../host/model/service/service.ts";
import { newModel } from "../../host/ui/model.ts";
import { mostUrgent, openAlerts, verdictOf } from "../../host/ui/triage.ts";
import { device } from "../support/gateway/fake-service.ts";

const alert = (id: string, more: Partial<AlertView> = {}): AlertView => ({
  id,
  code: "DISK_FULL",
  severity: "warning",
  message: "",
  raisedMs: 1,
  ...more,
});

test("the worst alert stands first, but none that is answered takes the room of one that is not", () => {
  const open = openAlerts([
    alert("old"),
    alert("over", { clearedMs: 2 }),
    alert("listed", { isEffect: true }),
    alert("new", { raisedMs: 5 }),
    alert("taken", { severity: "critical", state: "acknowledged" }),
  ]);
  expect(open.map(({ id }) => id)).toEqual(["taken", "new", "old"]);
  expect(mostUrgent(open, 2).map(({ id }) => id)).toEqual(["new", "old"]);
});

test("all is well only without an alert and with every device there", () => {
  const model = newModel();
  expect(verdictOf(model).mood).toBe("plain");
  model.devices.set("a", device("a", { state: "unknown", servedBy: "barn" }));
  expect(verdictOf(model)).toEqual({ mood: "good", text: "All is well" });
  expect(verdictOf({ ...model, alerts: [alert("x", { state: "silenced" })] }).mood).toBe("warned");
  expect(verdictOf({ ...model, alerts: [alert("x", { severity: "error" })] })).toEqual({
    mood: "bad",
    text: "1 alert needs attention",
  });
  model.devices.set("b", device("b", { state: "offline" }));
  expect(verdictOf(model)).toEqual({ mood: "warned", text: "1 device is not online" });
});
