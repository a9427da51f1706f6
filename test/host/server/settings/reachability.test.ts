/** When a change of settings counts as having cut a connection, and how its file is replaced. */

import { chmodSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Gateway } from "../../../../host/gateway/assembly/options.ts";
import { unwell, wellNow } from "../../../../host/server/settings/reachability.ts";
import { replaceFile } from "../../../../host/server/settings/replace-file.ts";
import { folderWith } from "../../../support/folder-with.ts";
import { standIn } from "../../../support/stand-in.ts";

const gateway = (checks: Record<string, boolean>, connected = true) =>
  standIn<Gateway>({
    info: () => ({ forwarder: { connected } }),
    health: () => ({
      checks: Object.entries(checks).map(([name, ok]) => ({ name, ok, detail: `${name}'s detail` })),
    }),
  });

test("only connections that stand are noted before a change", () => {
  const checks = { disk: true, broker: true, cluster: false, forwarder: true };
  expect([wellNow(gateway(checks)), wellNow(gateway(checks, false))]).toEqual([
    ["broker", "forwarder"],
    ["broker"],
  ]);
});

test.each([
  [
    "mqtt.url",
    { disk: true, broker: false },
    "the broker was reachable before the change, but is not now (broker's detail)",
  ],
  [
    "mqtt.url",
    { broker: true, cluster: false },
    "the cluster was reachable before the change, but is not now (cluster's detail)",
  ],
  ["log.level", { broker: false }, undefined],
  ["mqtt.url", { broker: true }, undefined],
])("a change of %s with the checks %j", (key, checks, verdict) => {
  expect(unwell(gateway(checks), standIn({ wellBefore: ["broker", "cluster"], changes: [{ key }] }))).toBe(
    verdict,
  );
});

test("a replaced file keeps its mode, and leaves no draft", async () => {
  const folder = folderWith({ c: "old", "c.pulling": "left over" });
  const path = join(folder, "c");
  chmodSync(path, 0o666);
  await replaceFile(path, "new");
  expect([readFileSync(path, "utf8"), statSync(path).mode & 0o777, readdirSync(folder)]).toEqual([
    "new",
    0o666,
    ["c"],
  ]);
});
