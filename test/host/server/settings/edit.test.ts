// @module-tag slow
/** `tardi config` on a data folder that no gateway uses at the moment. */
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { configOf, openConfig, placeOf } from "../../../../host/config/config-file.ts";
import {
  type Author,
  confirmed,
  onTrial,
  takenBack,
  VERSIONS_MAX,
  withVersion,
} from "../../../../host/config/versions.ts";
import { changeVersions, readVersions, settingsPath } from "../../../../host/config/versions-file.ts";
import { type Edit, editSettings, rollBack, settingsOf } from "../../../../host/server/settings/edit.ts";

const FILE = `
mqtt: { port: 2883, username: plant, password: very-secret }
serial:
  - { port: /dev/a, device: a }
  - { port: /dev/b, device: b, baud: 9600 }
forward: { url: "mqtt://eve:hidden@cloud" }
`;
const AUTHOR: Author = { who: "anna", via: "cli", timeMs: 1_767_225_600_000 };
let folder = "";
let data = "";
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "tardigrade-settings-"));
  data = join(folder, "data");
  writeFileSync(join(folder, "site.yaml"), `data: ${data}\n${FILE}`);
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const open = () => openConfig({ config: join(folder, "site.yaml") });
const edit = (change: Edit) => editSettings(open(), change, AUTHOR);
const get = (key?: string) => settingsOf(open(), key).map(({ value, from }) => [value, from]);
/** As a gateway does that comes up well with it. */
const confirm = async (): Promise<void> => {
  const number = readVersions(data).versions.at(-1)?.number ?? 0;
  await changeVersions(data, (all) => confirmed(onTrial(all, number), number));
};

test("a value stands over the file's and the default, and each says where it comes from", async () => {
  expect([get("mqtt.port"), get("http.port"), get("log")]).toEqual([
    [[2883, "file"]],
    [[8080, "default"]],
    [["info", "default"]],
  ]);
  await edit({ set: { "mqtt.port": 3883, "http.port": 81 } });
  expect([get("mqtt.port"), get("http.port")]).toEqual([[[3883, "set"]], [[81, "set"]]]);
  expect(configOf(join(folder, "site.yaml")).config).toMatchObject({
    mqtt: { port: 3883 },
    http: { port: 81 },
  });
  await edit({ unset: ["mqtt"] });
  expect([get("mqtt.port"), get("http.port")]).toEqual([[[2883, "file"]], [[81, "set"]]]);
  expect(readFileSync(join(folder, "site.yaml"), "utf8")).toContain(FILE);
});

test("null takes out what the file has; sections and entries of lists are set like values", async () => {
  await edit({ set: { forward: null, "mqtt.username": null, "mqtt.password": null } });
  expect([get("forward"), get("mqtt.username")]).toEqual([[], []]);
  await edit({ set: { "serial[1].baud": 57_600, homeAssistant: {} } });
  expect([get("serial[1].baud"), get("serial[0].device")]).toEqual([[[57_600, "set"]], [["a", "set"]]]);
  expect(get("homeAssistant.prefix")).toEqual([["homeassistant", "default"]]);
  await edit({ set: { "serial[0]": null } });
  expect(get("serial")).toEqual([[[{ port: "/dev/b", baud: 57_600, device: "b" }], "set"]]);
  await edit({ set: { site: "farm" } });
  expect(placeOf({ config: join(folder, "site.yaml") })).toEqual({ site: "farm", data });
});

describe("what the file would be refused for is refused with its words, and nothing changes", () => {
  test.each([
    [{ "mqtt.port": 99_999 }, "settings: mqtt.port must be a whole number from 0 to 65535, not 99999"],
    [{ "mqtt.prot": 1 }, 'settings: unknown key "prot" in mqtt. Did you mean "port"?'],
    [{ "mqtt.mode": "external" }, "settings: mqtt.mode external needs mqtt.url"],
    [{ "http.port": 2883 }, "settings: http.port 2883 is the same as mqtt.port; choose another"],
    [{ "http.host": "0.0.0.0" }, "settings: http.host 0.0.0.0 is reachable from other machines"],
    [{ "serial[7].port": "/dev/c" }, "The list has 2 entries"],
    [{ data: "/elsewhere" }, "because the changed settings are stored in that folder"],
    [{ "__proto__.port": 1 }, "is not a valid key"],
    [{}, "Give at least one setting to change"],
  ])("%j", async (set, words) => {
    await expect(edit({ set })).rejects.toThrow(words);
    expect(readVersions(data).versions).toEqual([]);
  });
});

test("secrets are shown nowhere, and kept for the owner alone", async () => {
  await edit({
    set: {
      "mqtt.password": "also-secret",
      forward: { url: "mqtt://u:covert@b", username: "u", password: "covert" },
    },
  });
  const shown = JSON.stringify([
    settingsOf(open()),
    readVersions(data).versions.map(({ changes }) => changes),
  ]);
  expect(shown).not.toMatch(/secret|hidden|covert/);
  expect(shown).toContain("[redacted]");
  expect(statSync(settingsPath(data)).mode & 0o077).toBe(0);
});

test("history: who changed what, back by one, to a number, and to the file alone", async () => {
  const file = open();
  await edit({ set: { "http.port": 81 } });
  await confirm();
  await edit({ set: { "http.port": 82 } });
  await confirm();
  expect(readVersions(data).versions.at(-1)).toMatchObject({
    number: 2,
    who: "anna",
    changes: [{ key: "http.port", before: 81, after: 82 }],
  });
  expect((await edit({ set: { "http.port": 82 } })).version).toBeUndefined();
  const back = async (number?: number) => {
    const { version } = await rollBack(file, number, AUTHOR);
    await confirm();
    return [version?.backTo, get("http.port")[0]?.[0]];
  };
  // Once more goes further back, not to and fro.
  expect([await back(), await back()]).toEqual([
    [1, 81],
    [0, 8080],
  ]);
  expect(await back(2)).toEqual([2, 82]);
  await expect(rollBack(file, 9, AUTHOR)).rejects.toMatchObject({ code: "NOT_FOUND" });
});

test("a rollback says that it cannot undo an edit of the file", async () => {
  await edit({ set: { "http.port": 81 } });
  await confirm();
  await changeVersions(data, (all) => {
    const changes = [{ key: "mqtt.port", before: 1883, after: 2883 }];
    return withVersion(all, { ...AUTHOR, overrides: { "http.port": 81 }, changes, readsFile: true });
  });
  await confirm();
  for (const number of [undefined, 1])
    await expect(rollBack(open(), number, AUTHOR)).rejects.toThrow(
      /Version 2 came from an edit of .*site.yaml/,
    );
});

test("after a version was taken back, a rollback confirms what is in force", async () => {
  await edit({ set: { "http.port": 81 } });
  await confirm();
  await edit({ set: { "http.port": 82 } });
  await changeVersions(data, (all) => takenBack(all, 2, { message: "taken" }));
  expect(get("http.port")).toEqual([[81, "set"]]);
  expect((await rollBack(open(), undefined, AUTHOR)).version).toMatchObject({
    number: 3,
    backTo: 1,
    changes: [],
  });
});

test("a hundred versions are kept, and the one in force whatever its age", async () => {
  await edit({ set: { "http.port": 81 } });
  await confirm();
  const { versions } = readVersions(data);
  const old = { ...versions[0], state: "taken back" };
  const more = Array.from({ length: VERSIONS_MAX - 1 }, (_, at) => ({ ...old, number: at + 2 }));
  writeFileSync(settingsPath(data), JSON.stringify({ format: 1, versions: [...versions, ...more] }));
  await edit({ set: { "http.port": 83 } });
  await edit({ set: { "http.port": 84 } });
  const kept = readVersions(data).versions.map(({ number }) => number);
  expect([kept.length, kept.slice(0, 2), kept.at(-1)]).toEqual([VERSIONS_MAX, [1, 4], 102]);
});

test("a damaged file is named, with what to do", () => {
  const path = settingsPath(folder);
  writeFileSync(path, "{");
  expect(() => readVersions(folder)).toThrow(`${path} is damaged, or was written by a newer version.`);
});
