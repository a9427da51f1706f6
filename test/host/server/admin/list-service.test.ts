/** Edits of single entries in the lists of the settings. */

import { join } from "node:path";
import { expect, test } from "vitest";
import { configOf } from "../../../../host/config/config-file.ts";
import { listService } from "../../../../host/server/admin/list-service.ts";
import { enterFolderWith } from "../../../support/folder-with.ts";
import { IDLE_GATEWAY } from "../../../support/gateway/idle-gateway.ts";

const rule = (name: string, above = 1) => ({ name, metric: "t", above });
const PAGER = { name: "pager", type: "webhook", url: "https://pager.invalid", token: "secret-token" };

function service() {
  const settings = {
    alerts: { rules: [rule("a"), rule("b")], receivers: [PAGER] },
    plain: { families: ["homie"] },
  };
  const config = join(enterFolderWith({ "tardigrade.yaml": JSON.stringify(settings) }), "tardigrade.yaml");
  return { ...listService({ config }, false, IDLE_GATEWAY), now: () => configOf(config).config };
}

test("entries are added, replaced and removed, one change after the other", async () => {
  const { editAlerts, alertLists, addFamily, now } = service();
  await Promise.all([
    editAlerts({ list: "rules", entry: rule("c") }, "anna"),
    editAlerts({ list: "rules", replaces: "b", entry: rule("d", 5) }, "anna"),
    editAlerts({ list: "rules", replaces: "a" }, "anna"),
    addFamily("tasmota", "anna"),
    addFamily("homie", "anna"),
  ]);
  expect([alertLists().rules.entries, now().plain.families]).toEqual([
    [rule("d", 5), rule("c")],
    ["homie", "tasmota"],
  ]);
});

test("a later answer about a series replaces the earlier one", async () => {
  const { addSensor, now } = service();
  const sensors = ["0000000A", "0000000B"].map((address) => ({ address, metric: "room", device: "store" }));
  for (const sensor of sensors) await addSensor(sensor, "anna");
  expect(now().plain.sensors).toEqual(sensors.slice(1));
});

test("a change that is refused does not hold up the next", async () => {
  const { editAlerts } = service();
  await expect(editAlerts({ list: "rules" }, "anna")).rejects.toMatchObject({ code: "REQUEST_INVALID" });
  await expect(editAlerts({ list: "computed", replaces: "x" }, "anna")).rejects.toThrow(
    '"x" is not in computed',
  );
  expect(await editAlerts({ list: "rules", replaces: "a" }, "anna")).toEqual({ unconfirmed: [] });
});

test("a masked secret stays while its server does", async () => {
  const { editAlerts, alertLists, now } = service();
  const [shown] = alertLists().receivers.entries;
  const edit = (change: object) =>
    editAlerts({ list: "receivers", replaces: "pager", entry: { ...shown, ...change } }, "anna");
  expect(JSON.stringify(shown)).not.toContain(PAGER.token);
  await expect(edit({ url: "https://other.invalid" })).rejects.toThrow(
    "body/token: the address names another server",
  );
  await edit({ name: "phone" });
  expect(now().alerts.receivers).toMatchObject([{ ...PAGER, name: "phone" }]);
});
