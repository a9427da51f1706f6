/** Where a restore puts a backup's configuration and files, and what it tells the user. */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { collectConfig } from "../../../../host/server/backup/backup-config.ts";
import { findOrigin, noteOrigin } from "../../../../host/server/backup/config-origin.ts";
import { adviceForMachine } from "../../../../host/server/backup/restore-advice.ts";
import { restoreConfig, takeSavedConfig } from "../../../../host/server/backup/restore-config.ts";
import { enterFolderWith, folderWith } from "../../../support/folder-with.ts";

const TEXT = "site: farm\nhttp: { tokenFile: keys/token }\n";
const COPY = join("data", "backup-config", "tardigrade.yaml");
const read = (path: string) => (existsSync(path) ? readFileSync(path, "utf8") : undefined);
const saying = (...words: string[]) => words.map((some) => expect.stringContaining(some));

test.each([
  ["an empty folder", {}, undefined, [TEXT, "saved"], ["Wrote the configuration to tardigrade.yaml"]],
  ["the same files", { "tardigrade.yaml": TEXT, "keys/token": "saved" }, undefined, [TEXT, "saved"], []],
  [
    "newer files",
    { "tardigrade.yaml": `${TEXT}#`, "keys/token": "new" },
    undefined,
    [`${TEXT}#`, "new"],
    ["tardigrade.yaml differs", "keys/token differs"],
  ],
  [
    "a file that needs another",
    { "tardigrade.yaml": TEXT.replace("token }", "b }") },
    undefined,
    [TEXT.replace("token }", "b }"), undefined],
    ["differs", "The backup lacks keys/b"],
  ],
  [
    "another site",
    { "tardigrade.yaml": "site: b" },
    COPY,
    ["site: b", undefined],
    ["not that of the restored gateway", "now names"],
  ],
])("a restore beside %s", async (_, files, config, after, notes) => {
  enterFolderWith({ "data/backup-config/0/token": "saved", ...files });
  expect(await restoreConfig({ text: TEXT, paths: ["keys/token"] }, "data", undefined)).toEqual({
    config,
    notes: saying(...notes),
  });
  expect([read("tardigrade.yaml"), read("keys/token"), existsSync(COPY)]).toEqual([...after, true]);
  expect(readdirSync(".").filter((name) => name.includes("partial"))).toEqual([]);
});

test("a restore writes nothing beside the data of another gateway, or into an unrelated folder", async () => {
  const saved = { text: "site: farm\n", paths: [] };
  const elsewhere = folderWith({ "backup-config/x": "" });
  enterFolderWith({ "new/backup-config/x": "" });
  expect((await restoreConfig(saved, elsewhere, undefined)).config).toBe(
    join(elsewhere, "backup-config", "tardigrade.yaml"),
  );
  enterFolderWith({ "data/log/x": "", "new/backup-config/x": "" });
  await restoreConfig(saved, "new", undefined);
  expect(existsSync("tardigrade.yaml")).toBe(false);
  expect((await restoreConfig(saved, "new", "etc/a/farm.yaml")).config).toBe("etc/a/farm.yaml");
  expect(read("etc/a/farm.yaml")).toBe(`data: ${JSON.stringify(resolve("new"))}\nsite: farm\n`);
});

test.each(["../token", ".hidden/token"])("the file %s stays in the data folder", async (path) => {
  enterFolderWith({ "data/backup-config/0/token": "saved" });
  const { notes } = await restoreConfig(
    { text: `http: { tokenFile: ${path} }`, paths: [path] },
    "data",
    undefined,
  );
  expect([read(path), notes]).toEqual([undefined, saying("Wrote", `instead of ${path}`)]);
});

test("a backup without a configuration is remarked on, unless the folder has one", async () => {
  enterFolderWith({ "mine.yaml": "" });
  expect(await takeSavedConfig(".")).toBeUndefined();
  expect((await restoreConfig(undefined, "data", undefined)).notes).toEqual(saying("has no configuration"));
  expect(await restoreConfig(undefined, "data", "mine.yaml")).toEqual({ config: "mine.yaml", notes: [] });
});

test.each([
  [
    {
      http: { host: "0.0.0.0" },
      mqtt: { host: "127.0.0.2" },
      wifi: { host: "pi.local" },
      backup: { folder: "." },
    },
    [],
  ],
  [{ mqtt: { host: "192.0.2.7" } }, ["mqtt.host is 192.0.2.7"]],
  [{ mqtt: { passwordEnv: "PASS" }, http: { tokenEnv: "oops!" } }, ["PASS, the one in http.tokenEnv."]],
  [{ backup: { folder: "no-such-folder" } }, ["Create or mount the folder no-such-folder"]],
  [{ virtualAddress: { hook: ["move", "it"] } }, ["runs move."]],
  [{ authority: {} }, []],
])("the advice for a new machine with %j", (settings, words) => {
  expect(adviceForMachine(settings, folderWith())).toEqual(saying(...words));
});

test.each([
  [false, "own", "secret", true],
  [true, "own", "secret", true],
  [true, "../outside", "secret", false],
  [true, "../outside", "\0asm", true],
  [true, "../outside", "-----BEGIN CERTIFICATE-----\nAA\n-----END CERTIFICATE-----\n", true],
  [false, "../outside", "secret", true],
])("a backup (download: %s) that names %s with %j has it: %s", async (isDownload, path, contents, isKept) => {
  const text = `http: { tokenFile: ${path} }`;
  const root = enterFolderWith({ "site/c.yaml": text, [join("site", path)]: contents, "data/x": "" });
  process.chdir("site");
  expect(await collectConfig("../data", root, { config: "c.yaml", isDownload })).toEqual([]);
  expect(await takeSavedConfig(root)).toEqual({ text, paths: [path] });
  expect([existsSync(join(root, "backup-config/0")), await takeSavedConfig(root)]).toEqual([
    isKept,
    undefined,
  ]);
});

test("a backup names what it cannot bring along", async () => {
  enterFolderWith({ "c.yaml": "http: { tokenFile: data }\nmqtt: { passwordEnv: PASS }", "data/x": "" });
  expect(await collectConfig("data", ".", { config: "c.yaml" })).toEqual(
    saying("lacks data, so keep a copy yourself: it is not an ordinary file", "PASS"),
  );
  expect(await collectConfig("data", ".", { config: "gone.yaml" })).toEqual(saying("lacks gone.yaml"));
  expect(await collectConfig("data", ".", {})).toEqual(saying("has no configuration"));
});

test("a data folder remembers the configuration of its last start, from any current folder", () => {
  const root = enterFolderWith({ "site/tardigrade.yaml": "site: farm", "site/data/x": "", "data/x": "" });
  const config = join(root, "site", "tardigrade.yaml");
  process.chdir("site");
  expect([findOrigin("data", undefined).config, findOrigin("../data", undefined).config]).toEqual([
    "tardigrade.yaml",
    undefined,
  ]);
  noteOrigin("data");
  process.chdir(root);
  expect(findOrigin("site/data", undefined)).toEqual({ config, folder: join(root, "site") });
});
