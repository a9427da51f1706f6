// @module-tag slow
/** Two nodes of a site with data folders of their own and one store between them. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { openConfig } from "../../../../host/config/config-file.ts";
import { inForce } from "../../../../host/config/versions.ts";
import { readVersions } from "../../../../host/config/versions-file.ts";
import { systemClock } from "../../../../host/io/clock.ts";
import type { Clock, Dispose } from "../../../../host/io/seams.ts";
import { editSettings, settingsOf } from "../../../../host/server/settings/edit.ts";
import {
  differencesIn,
  hiddenEdits,
  mergedForStart,
  recordAgreements,
} from "../../../../host/server/settings/file-edits.ts";
import { type Followed, SettingsKeeper } from "../../../../host/server/settings/keeper.ts";
import { applyToSite, editSite, rollBackSite } from "../../../../host/server/site/settings/edit.ts";
import { readSiteVersions, shareSettings } from "../../../../host/server/site/settings/follow.ts";
import { MemoryCoordination, MemorySite } from "../../../support/cluster/memory-coordination.ts";
import { quietLogger } from "../../../support/quiet.ts";
import { until } from "../../../support/until.ts";

const AUTHOR = { who: "anna", via: "cli", timeMs: 1 } as const;
const real = systemClock();
const clock: Clock = {
  wallMs: () => real.wallMs(),
  monotonicMs: () => real.monotonicMs(),
  alarm: (ms, call, options) => real.alarm(ms / 50, call, options),
};
const closers: Dispose[] = [];
let folder = "";
let site: MemorySite;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "tardigrade-site-settings-"));
  site = new MemorySite(clock);
});
afterEach(() => {
  for (const close of closers.splice(0)) close();
  rmSync(folder, { recursive: true, force: true });
});

/** A node whose gateway takes up everything that it can while it runs. */
async function open(node: string) {
  const place = { config: join(folder, `${node}.yaml`) };
  writeFileSync(place.config, `data: ${join(folder, node)}\n`);
  const keeper = new SettingsKeeper(place, { settledMs: 5, decidedMs: 50, startedMs: 50 });
  await keeper.begin();
  const errorMonitor = { raise: () => undefined, clear: () => undefined };
  const gateway = { errorMonitor, health: () => ({ checks: [] }), info: () => ({}) };
  const followed = keeper.follow({ gateway, apply: () => undefined } as unknown as Followed);
  const coordination = new MemoryCoordination(site, clock);
  const stop = shareSettings(join(folder, node), { node, coordination, clock, logger: quietLogger });
  closers.push(followed.stop, stop, () => void coordination.close());
  const file = () => openConfig(place);
  return {
    coordination,
    file,
    level: () => settingsOf(file(), "log.level").map((one) => [one.value, one.from]),
  };
}

test("what is set for the site at one node is in force at all, below what a node has set itself", async () => {
  const [attic, barn] = [await open("attic"), await open("barn")];
  await editSettings(barn.file(), { set: { "log.level": "error" } }, AUTHOR);
  const states = async () => {
    const { versions } = await readSiteVersions(attic.coordination);
    return Object.values(versions.at(-1)?.boxes ?? {}).map(({ state }) => state);
  };
  const isEverywhere = async () => String(await states()) === "confirmed,confirmed";
  await editSite(attic.file(), attic.coordination, { set: { log: { level: "debug" } } }, AUTHOR);
  await until("both have it", isEverywhere);
  expect([attic.level(), barn.level()]).toEqual([[["debug", "site"]], [["error", "set"]]]);
  await editSettings(barn.file(), { unset: ["log.level"] }, AUTHOR);
  expect(barn.level()).toEqual([["debug", "site"]]);
  await rollBackSite(barn.file(), barn.coordination, undefined, AUTHOR);
  await until("both went back", isEverywhere);
  expect([attic.level(), barn.level()]).toEqual([[["info", "default"]], [["info", "default"]]]);
});

test("a site's setting is checked where it is made, and two made at once both count", async () => {
  const [attic, barn] = [await open("attic"), await open("barn")];
  const change = (node: typeof attic, set: Record<string, unknown>) =>
    editSite(node.file(), node.coordination, { set }, AUTHOR);
  await expect(change(attic, { "limits.devices": "many" })).rejects.toMatchObject({ code: "CONFIG_INVALID" });
  await expect(change(attic, { "mqtt.port": 1 })).rejects.toThrow("is specific to one node");
  await Promise.all([change(attic, { "log.level": "warn" }), change(barn, { "alerts.thresholds": [] })]);
  expect((await readSiteVersions(attic.coordination)).versions.at(-1)?.overrides).toEqual({
    "log.level": "warn",
    "alerts.thresholds": [],
  });
});

test("one node's file is merged into the site's lists, and only when somebody applies it", async () => {
  const [attic, barn] = [await open("attic"), await open("barn")];
  const rule = (name: string) => ({ name, metric: "level", above: 1 });
  const hasEverywhere = (key: string, pattern: RegExp) =>
    until(`both have ${pattern}`, () =>
      [attic, barn].every(({ file }) =>
        pattern.test(JSON.stringify(inForce(readVersions(file().data)).site?.overrides[key])),
      ),
    );
  const apply = () => {
    const taken = differencesIn(attic.file()).filter(({ changed }) => changed === "file");
    return applyToSite(attic.file(), attic.coordination, taken, AUTHOR);
  };
  await editSite(barn.file(), barn.coordination, { set: { "alerts.rules": [rule("cold")] } }, AUTHOR);
  await hasEverywhere("alerts.rules", /cold/);
  await recordAgreements(attic.file(), () => true);
  const { source, data } = attic.file();
  writeFileSync(source, JSON.stringify({ data, http: { port: 81 }, alerts: { rules: [rule("co2")] } }));
  const all = readVersions(data);
  expect(mergedForStart(attic.file(), all, 1)).toBe(all);
  expect(hiddenEdits(attic.file(), all)).toMatchObject([{ name: "co2" }]);
  expect((await apply())?.overrides).toEqual({ "alerts.rules": [rule("co2"), rule("cold")] });
  await hasEverywhere("alerts.rules", /co2.*cold/);
});
