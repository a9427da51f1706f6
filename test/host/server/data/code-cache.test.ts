// @module-tag slow
import { spawnSync } from "node:child_process";
import { chmodSync, globSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { CODE_CACHE, prepareCodeCache } from "../../../../host/server/data/code-cache.ts";
import { folderWith } from "../../../support/folder-with.ts";

const MODULE = new URL("../../../../host/server/data/code-cache.ts", import.meta.url);
const BUILD = "present.js";
const PROGRAM = `
  import { saveCodeCache, useCodeCache } from "${MODULE}";
  await useCodeCache("data", import.meta.url);
  console.log((await import("./answer.mjs")).answer);
  saveCodeCache();
  process.kill(process.pid, "SIGKILL");`;

describe.skipIf(process.platform === "win32")("the cache of compiled code", () => {
  test("outlasts a kill, and is made again after damage", () => {
    const cwd = folderWith({ "start.mjs": PROGRAM, "answer.mjs": "export const answer = 6 * 7;" });
    const start = () => {
      const env = { NODE_DEBUG_NATIVE: "COMPILE_CACHE" };
      const { stdout, stderr } = spawnSync(process.execPath, ["start.mjs"], { cwd, env, encoding: "utf8" });
      expect(stdout).toBe("42\n");
      return /answer\.mjs was accepted/.test(stderr);
    };
    expect([start(), start()]).toEqual([false, true]);
    const file = join(cwd, globSync(`data/${CODE_CACHE}/*/*/*`, { cwd }).join());
    const bytes = readFileSync(file);
    for (const damaged of [bytes.subarray(0, 0), bytes.subarray(0, 40), Buffer.from(bytes).fill(0, 40)]) {
      writeFileSync(file, damaged);
      expect([start(), start()]).toEqual([false, true]);
    }
  });

  test("keeps only the code of this build", async () => {
    const data = folderWith({});
    mkdirSync((await prepareCodeCache(data, "older.js")) ?? "");
    const own = (await prepareCodeCache(data, BUILD)) ?? "";
    mkdirSync(own);
    expect(await prepareCodeCache(data, BUILD)).toBe(own);
    expect(readdirSync(join(data, CODE_CACHE)).map((name) => join(data, CODE_CACHE, name))).toEqual([own]);
  });

  test("gives its room back on a disk that is nearly full", async () => {
    const data = folderWith({});
    mkdirSync((await prepareCodeCache(data, BUILD)) ?? "");
    expect(await prepareCodeCache(data, BUILD, { freeBytesMin: Number.POSITIVE_INFINITY })).toBeUndefined();
    expect(readdirSync(join(data, CODE_CACHE))).toEqual([]);
  });

  test("is not used where another account could have written it", async () => {
    const data = folderWith({});
    expect(await prepareCodeCache(data, BUILD, { user: -1 })).toBeUndefined();
    expect(readdirSync(data)).toEqual([]);
    expect(await prepareCodeCache(data, BUILD)).toBeDefined();
    chmodSync(join(data, CODE_CACHE), 0o770);
    expect(await prepareCodeCache(data, BUILD)).toBeUndefined();
  });

  test("does not keep a start from saying what is wrong with the folder", async () => {
    expect(await prepareCodeCache(join(folderWith({ data: "a file" }), "data"), BUILD)).toBeUndefined();
  });
});
