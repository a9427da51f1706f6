/** Comparing, pulling and applying a site's file, with a stand-in for its gateway. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { parse, stringify } from "yaml";
import { openConfig } from "../../../../host/config/config-file.ts";
import { type Versions, withVersion } from "../../../../host/config/versions.ts";
import { changeVersions } from "../../../../host/config/versions-file.ts";
import { differencesIn, recordAgreements } from "../../../../host/server/settings/file-edits.ts";
import {
  applyFile,
  type Bridge,
  checkedWith,
  type FolderDifference,
  overwriteRecord,
  recordDifferences,
  withGateway,
} from "../../../../host/server/settings/folder.ts";
import { isOnlySecret, pulledValue, pullInto } from "../../../../host/server/settings/pull.ts";

const AUTHOR = { who: "ann", via: "cli", timeMs: 1 } as const;
const PUMP_LABEL = { key: 'devices "pump" label', id: "pump", field: "label" } as const;

/** The gateway has read these settings. */
async function siteWith(settings: object) {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-test-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const place = { config: join(folder, "tardigrade.yaml"), data: join(folder, "data") };
  mkdirSync(place.data);
  const edit = (next: object) => {
    writeFileSync(place.config, stringify(next));
    return openConfig(place, {});
  };
  const file = edit(settings);
  await recordAgreements(file, () => true);
  const setOnGateway = (overrides: Record<string, unknown>): Promise<Versions> =>
    changeVersions(place.data, (all) => withVersion(all, { ...AUTHOR, overrides, changes: [] }));
  return { file, edit, setOnGateway, written: () => parse(readFileSync(place.config, "utf8")) };
}

function bridgeWith(answer: object) {
  const request = vi.fn(async (..._: unknown[]) => answer);
  return { request, bridge: { request } as Bridge };
}

function differenceAt(key: string, fields: Partial<FolderDifference>): FolderDifference {
  return { key, path: key.split("."), changed: "gateway", file: undefined, gateway: undefined, ...fields };
}

const receiver = (gateway: object, file?: object) =>
  differenceAt("alerts.receivers", { name: "on-call", gateway, file });

test("a receiver's template is never pulled, since it may hold a secret", () => {
  const open = { name: "on-call", type: "webhook" };
  const gateway = { ...open, template: "key=hunter2 {{ message }}" };
  expect(pulledValue(receiver(gateway))).toEqual(open);
  const file = { ...open, template: "{{ message }}" };
  expect(pulledValue(receiver(gateway, file))).toEqual(file);
});

test("a receiver's secrets become variables, unless the file has them already", () => {
  const gateway = { url: "http://localhost/hunter2", token: "hunter2" };
  expect(pulledValue(receiver(gateway))).toEqual({
    urlEnv: "RECEIVER_ON_CALL_URL",
    tokenEnv: "RECEIVER_ON_CALL_TOKEN",
  });
  const file = { urlEnv: "HOOK", token: "hunter2" };
  expect(pulledValue(receiver(gateway, file))).toEqual(file);
  expect(isOnlySecret(receiver(gateway, file))).toBe(true);
});

test("any other secret stays as the file has it, and only then is it no real difference", () => {
  const secret = differenceAt("mqtt.password", { gateway: "hunter2", file: "old" });
  const open = differenceAt("log.level", { gateway: "debug", file: "info" });
  expect([secret, open].map(pulledValue)).toEqual(["old", "debug"]);
  expect([secret, open, { ...secret, changed: "both" as const }].map(isOnlySecret)).toEqual([
    true,
    false,
    false,
  ]);
});

test("a pull writes settings, labels and dashboards, and the next edit of the file is no conflict", async () => {
  const { file, edit, setOnGateway, written } = await siteWith({
    log: { level: "info" },
    devices: [
      { id: "fan", label: "Fan" },
      { id: "pump", tags: ["wet"] },
    ],
  });
  await setOnGateway({ "log.level": "debug" });
  const label = (id: string) =>
    differenceAt("devices", { name: id, gateway: "New", record: { id, field: "label" } });
  const dashboard = { id: "main", title: "Main", tiles: [] };
  const layout = differenceAt("dashboards", {
    name: "main",
    gateway: dashboard,
    record: { id: "main", field: undefined },
  });
  await pullInto(file, [...differencesIn(file), label("pump"), label("valve"), layout]);
  expect(written()).toEqual({
    log: { level: "debug" },
    devices: [
      { id: "fan", label: "Fan" },
      { id: "pump", tags: ["wet"], label: "New" },
      { id: "valve", label: "New" },
    ],
    dashboards: [dashboard],
  });
  const edited = edit({ ...written(), log: { level: "warn" } });
  expect(differencesIn(edited).find(({ key }) => key === "log.level")?.changed).toBe("file");
});

test("a pull leaves a file alone that somebody has just edited", async () => {
  const { file, edit, written } = await siteWith({ site: "old" });
  edit({ site: "new" });
  await expect(pullInto(file, [differenceAt("log.level", { gateway: "debug" })])).rejects.toThrow(
    "just been changed",
  );
  expect(written()).toEqual({ site: "new" });
});

test.each([
  { inFile: "Old", changed: ["gateway"] },
  { inFile: "Edited", changed: ["both"] },
  { inFile: "Renamed", changed: [] },
])(
  "a label that the gateway has renamed, and that is $inFile in the file, differs by $changed",
  async ({ inFile, changed }) => {
    const { edit } = await siteWith({ devices: [{ id: "pump", label: "Old" }] });
    const { bridge } = bridgeWith({
      differences: [{ ...PUMP_LABEL, changed: "gateway", file: "Old", gateway: "Renamed" }],
    });
    const found = await recordDifferences(edit({ devices: [{ id: "pump", label: inFile }] }), bridge);
    expect(found).toMatchObject(changed.map((side) => ({ changed: side, file: inFile, gateway: "Renamed" })));
  },
);

test("an edit of a device's tags does not make its renaming a conflict", async () => {
  const { edit } = await siteWith({ devices: [{ id: "pump", label: "Old" }] });
  const { bridge } = bridgeWith({
    differences: [{ ...PUMP_LABEL, changed: "gateway", file: "Old", gateway: "Renamed" }],
  });
  const found = await recordDifferences(
    edit({ devices: [{ id: "pump", label: "Old", tags: ["wet"] }] }),
    bridge,
  );
  expect(found).toMatchObject([{ changed: "gateway" }]);
});

test("the file's side overwrites a label, and saves or removes a dashboard", async () => {
  const { bridge, request } = bridgeWith({
    dashboards: [
      { id: "other", version: 9 },
      { id: "main", version: 3 },
    ],
  });
  const dashboard = (id: string, file?: object) =>
    differenceAt("dashboards", { file, record: { id, field: undefined } });
  const all = [
    differenceAt("log.level", { file: "info" }),
    differenceAt("devices", { file: "Pump", record: PUMP_LABEL }),
    dashboard("main", { id: "main" }),
    dashboard("new", { id: "new" }),
    dashboard("other"),
  ];
  for (const difference of all) await overwriteRecord(difference, bridge);
  expect(request.mock.calls.filter(([verb]) => verb !== "dashboards")).toEqual([
    ["device/note", { device: "pump", label: "Pump" }],
    ["dashboard/save", { id: "main", version: 3 }],
    ["dashboard/save", { id: "new", version: 0 }],
    ["dashboard/remove", { id: "other" }],
  ]);
});

test("applying makes a version only for an edit that is valid, and says whether it needs a restart", async () => {
  const { file, edit } = await siteWith({ site: "old" });
  const apply = (settings: object) => applyFile(edit(settings), () => true, AUTHOR);
  expect(await apply({ site: "old" })).toEqual({ version: undefined, isLive: false });
  expect(await apply({ site: "old", log: { level: "debug" } })).toMatchObject({
    version: { readsFile: true, changes: [{ key: "log.level", after: "debug" }] },
    isLive: true,
  });
  expect(await apply({ site: "new" })).toMatchObject({ version: { who: "ann" }, isLive: false });
  await expect(apply({ site: "old", log: { level: "loud" } })).rejects.toThrow("log.level");
  expect(() => checkedWith(edit({ log: { level: "loud" } }), [])).toThrow(/yaml:2/);
  await expect(withGateway(file, {}, async () => {})).rejects.toThrow("not running");
});

test("a receiver that was removed on the gateway leaves the file", () => {
  const removed = differenceAt("alerts.receivers", { name: "on-call", file: { name: "on-call" } });
  expect(pulledValue(removed)).toBeUndefined();
});
