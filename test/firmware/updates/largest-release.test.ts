// @module-tag hunt
// @module-tag release
/** A release of almost the largest size passes through a site's replicated store, and through its backups. */
import { hash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import type { SimulatedNode } from "../../../host/simulation/tools/site/node.ts";
import { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import { World } from "../../../host/simulation/tools/site/world.ts";
import { RELEASE_BYTES_MAX } from "../../../protocols/manifest.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { scratchFolder } from "../../support/command-line.ts";
import { APP, KEY } from "../../support/updates/releases.ts";

const app = await builtApp(APP);
const noise = hash("shake128", "seed", { outputLength: 0.95 * 4e6, outputEncoding: "base64" });
const padded = { ...app, names: [...app.names, noise], manifest: { ...app.manifest, version: "9.0.0" } };
const file = await makeRelease(padded, { key: KEY, sequence: 1, boards: ["virtual"], settleMs: 600 });

test.each([1, 3])("a site of size %i installs it, and still has it on a new disk", async (nodes) => {
  expect(file.length).toBeGreaterThan(0.9 * RELEASE_BYTES_MAX);
  const path = join(scratchFolder(), "large.wasm");
  writeFileSync(path, file);
  const world = new World({ seed: 1 });
  await using _world = { [Symbol.asyncDispose]: () => world.close() };
  const site = await new SimulatedSite(world, { nodes }).open();
  const last = site.nodes.at(-1) as SimulatedNode;
  const board = await site.addBoard("pump", APP, { nodes: [last] });
  await world.pass("20s");
  await board.update(path);
  await world.until(() => last.gateway.device("pump")?.version === "9.0.0", "5m");
  const { releases } = await world.clock.finish(last.gateway.firmware());
  const id = releases[0]?.id as string;
  await (nodes === 1 ? last.restore(await last.backUp()) : last.replace());
  await world.pass("30s");
  expect(hash("sha256", await world.clock.finish(last.gateway.releaseFile(id))).slice(0, 12)).toBe(id);
});
