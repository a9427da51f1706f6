/** Releases with a build for each hardware revision, and boards that take only their own. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { parseManifest } from "../../../boards/toolchain/manifest.ts";
import { readRelease } from "../../../boards/toolchain/release/file.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { revisionPath } from "../../../boards/toolchain/revisions.ts";
import { keepOtherHardware } from "../../../host/develop/release/other-hardware.ts";
import { changes, read } from "../../../host/server/tasks/release-tasks.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { DEVICE } from "../../support/gateway/serial-world.ts";
import { APP, BROKEN_APP, KEY, releaseOf, updateOf } from "../../support/updates/releases.ts";
import { UpdateWorld } from "../../support/updates/update-world.ts";

const folder = mkdtempSync(join(tmpdir(), "revisions-"));
afterAll(() => rmSync(folder, { recursive: true }));

/** The revisions are given by their names, with the app that each is built from. */
async function releaseFor(sequence: number, apps: Record<string, string>, boards = ["virtual"]) {
  const { manifest } = await builtApp(APP);
  const builds = [];
  for (const [revision, path] of Object.entries(apps))
    builds.push({
      ...(await builtApp(path)),
      manifest: { ...manifest, version: `1.${sequence}.0`, revision },
    });
  return makeRelease(builds, { key: KEY, sequence, boards, settleMs: 600, trialMs: 5000 });
}

test("a board takes its revision from its first build, and then refuses those of another revision or of none", async () => {
  const world = await UpdateWorld.withVirtual();
  const send = async (sequence: number, revision: string) =>
    world.update(
      await prepareUpdate(await releaseFor(sequence, { b: APP, b2: APP, c: APP }), "virtual", { revision }),
    );
  expect(await send(2, "b")).toBe("confirmed");
  expect(world.gateway.device(DEVICE)).toMatchObject({ version: "1.2.0", revision: "b" });
  expect(await send(3, "c")).toBe("refused UPDATE_REVISION");
  expect(await send(3, "b2")).toBe("refused UPDATE_REVISION");
  expect(await world.update(await updateOf("virtual", 3))).toBe("refused UPDATE_REVISION");
  await world.revert(2);
  expect(world.gateway.device(DEVICE)).not.toHaveProperty("revision");
  expect(await send(3, "c")).toBe("confirmed");
  expect(await send(4, "c")).toBe("confirmed");
});

test("one release holds each revision's own build, and nobody gets a build by default", async () => {
  const file = await releaseFor(2, { a: APP, b: BROKEN_APP });
  expect(read(file).needs?.map(({ revision }) => revision)).toEqual(["a", "b"]);
  const world = await UpdateWorld.withVirtual();
  expect(await world.update(await prepareUpdate(file, "virtual", { revision: "b" }))).toBe(
    "reverted APP_TRAP",
  );
  await expect(prepareUpdate(file, "virtual")).rejects.toThrow(/revision \(a, b\), so choose one/);
  await expect(prepareUpdate(file, "virtual", { revision: "c" })).rejects.toThrow(
    /revision c, only for a, b/,
  );
  const before = await releaseOf(1, { boards: ["virtual"] });
  expect(await changes({ before, after: file, revision: "a" })).not.toContainEqual(
    expect.stringMatching(/share|revision/),
  );
  expect(await changes({ before, after: file })).toContainEqual(
    expect.stringMatching(/share.* on revision b$/),
  );
});

test("the builds of a release share their bases, so further revisions take little room", async () => {
  const one = await releaseFor(2, { a: APP }, ["pico"]);
  const three = await releaseFor(2, { a: APP, b: APP, c: APP }, ["pico"]);
  expect(three.length).toBeLessThan(1.1 * one.length);
});

test("a release file with a build for other hardware is kept when a new one takes its name", async () => {
  const out = join(folder, "lift.wasm");
  const file = await releaseFor(2, { a: APP, b: APP });
  writeFileSync(out, file);
  const { needs = [] } = readRelease(file);
  expect(keepOtherHardware(out, { needs })).toEqual([]);
  const moved = needs.map((build) => ({ ...build, pins: [{ pin: 7, use: "output" as const }] }));
  expect(keepOtherHardware(out, { needs: moved })).toEqual([expect.stringContaining("other pins")]);
  expect(keepOtherHardware(out, { needs: needs.slice(0, 1) })).toEqual([
    expect.stringContaining("revision b"),
  ]);
  const [copy = ""] = readdirSync(folder).filter((name) => /^lift\.\w+\.wasm$/.test(name));
  expect(readFileSync(join(folder, copy)).equals(file)).toBe(true);
});

test("an app with revisions is not built until one is chosen", async () => {
  const path = join(folder, "app.ts");
  const manifest = {
    name: "lift",
    version: "1.0.0",
    language: "assemblyscript",
    capabilities: [],
    revisions: { a: "old.ts", b: "new.ts" },
  };
  writeFileSync(join(folder, "app.json"), JSON.stringify(manifest));
  writeFileSync(path, "");
  await expect(buildApp({ path, board: "pico" })).rejects.toThrow(
    /\(a, b\), so choose one. Add --revision a/,
  );
  expect(revisionPath(path, "b")).toBe(join(folder, "new.ts"));
  expect(() => revisionPath(path, "constructor")).toThrow("Its revisions are a, b.");
  expect(() => revisionPath(APP, "a")).toThrow("has no hardware revisions");
  for (const [revisions, problem] of [
    [["a"], "must name the entry files"],
    [{ A: "a.ts" }, "must be made of"],
    [{ a: "app.ts" }, "other than app.ts"],
    [{ a: "../a.ts" }, "beside app.json"],
    [{ a: "a.ts", b: "a.ts" }, "of its own"],
    [{ "the-second-layout": "a.ts" }, "shorten"],
  ] as const)
    expect(() => parseManifest({ ...manifest, revisions }, "app.json")).toThrow(problem);
});
