// @module-tag slow
/** The versions of a site's settings: how they are added, rolled back and bounded. */

import { join } from "node:path";
import { expect, test, vi } from "vitest";
import type { Coordination } from "../../../../../host/cluster/coordination/coordination.ts";
import { openConfig } from "../../../../../host/config/config-file.ts";
import { editSite, rollBackSite } from "../../../../../host/server/site/settings/edit.ts";
import {
  addSiteVersion,
  changedOverrides,
  readSiteVersions,
} from "../../../../../host/server/site/settings/follow.ts";
import type { SiteVersion } from "../../../../../host/server/site/settings/versions.ts";
import { folderWith } from "../../../../support/folder-with.ts";
import { standIn } from "../../../../support/stand-in.ts";

const AUTHOR = { who: "anna", via: "cli", timeMs: 1 } as const;
const level = (name: string) => ({ "log.level": name });

function site(versions: readonly object[] = [], format = 1) {
  let value: Uint8Array = Buffer.from(
    JSON.stringify({
      format,
      versions: versions.map((one, at) => ({ number: at + 1, overrides: level("warn"), ...one })),
    }),
  );
  const compareAndSet = vi.fn(async (_key: string, _expected: unknown, next: Uint8Array) => {
    value = next;
    return true;
  });
  const store = standIn<Coordination>({ get: async () => ({ value }), compareAndSet });
  const data = folderWith({ "c.yaml": "site: farm" });
  const file = openConfig({ config: join(data, "c.yaml"), data });
  return {
    store,
    compareAndSet,
    edit: (edit: object) => editSite(file, store, edit, AUTHOR),
    back: (number?: number) => rollBackSite(file, store, number, AUTHOR),
    add: (overrides: object) => addSiteVersion(store, () => standIn<SiteVersion>({ overrides })),
    numbers: async () => (await readSiteVersions(store)).versions.map(({ number }) => number),
  };
}

test("an edit adds a version with its changes, unless everything is so already", async () => {
  const { edit } = site([{}]);
  expect(await edit({ set: { log: { level: "warn" } } })).toBeUndefined();
  expect(await edit({ unset: ["log"], set: { "limits.devices": 9 } })).toEqual({
    ...AUTHOR,
    number: 2,
    boxes: {},
    overrides: { "limits.devices": 9 },
    changes: [
      { key: "log.level", before: "warn" },
      { key: "limits.devices", after: 9 },
    ],
  });
  await expect(edit({ unset: ["lgo"] })).rejects.toMatchObject({ code: "CONFIG_INVALID" });
  expect(
    JSON.stringify(changedOverrides({ "mqtt.password": "hunter1" }, { "mqtt.password": "hunter2" })),
  ).not.toContain("hunter");
});

test("each rollback goes one version further, past those that were refused", async () => {
  const { back } = site([{}, { overrides: level("error"), refused: {} }, { overrides: level("debug") }]);
  expect([await back(), await back(), await back()]).toMatchObject([
    { backTo: 1, overrides: level("warn") },
    { backTo: 0 },
    undefined,
  ]);
  expect([await back(3), await back(0)]).toMatchObject([
    { backTo: 3, overrides: level("debug") },
    { backTo: 0 },
  ]);
  await expect(back(99)).rejects.toMatchObject({ code: "NOT_FOUND" });
});

test("a rollback after a refusal confirms what is in force", async () => {
  expect(await site([{}, { refused: {} }]).back()).toMatchObject({ number: 3, backTo: 1, changes: [] });
});

test("a hundred versions are kept, and fewer if they are long", async () => {
  const many = site(Array(100).fill({}));
  await many.add({});
  expect(await many.numbers()).toEqual(Array.from({ length: 100 }, (_, at) => at + 2));
  await expect(many.add({ long: "x".repeat(2 ** 21) })).rejects.toMatchObject({ code: "REQUEST_INVALID" });
});

test("a writer gives up after twenty lost races, and at a newer format", async () => {
  const { add, compareAndSet } = site();
  compareAndSet.mockResolvedValue(false);
  await expect(add({})).rejects.toMatchObject({ code: "TIMED_OUT" });
  expect(compareAndSet).toHaveBeenCalledTimes(20);
  await expect(site([], 2).numbers()).rejects.toThrow("newer version");
});
