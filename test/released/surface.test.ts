// @module-tag slow
/**
 * What is released stays: whoever wrote a script, a configuration or a program against a release changes
 * nothing. What its modules export is in test/packages/exports.test.ts, where library.mjs runs too; its
 * data folders in test/host/cli/released.test.ts and data-folders.test.ts.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { freePort } from "../../host/io/free-ports.ts";
import { MAIN, run } from "../support/processes.ts";
import { currentSurface, type Surface } from "./surface.ts";
import { watchTopics } from "./topics.ts";
import { releasedSince } from "./versions.ts";

const HERE = import.meta.dirname;
const current = await currentSurface();

/** What is there no more: whole rows, and single entries of those that are left. */
function gone(before: Surface[keyof Surface], now: Surface[keyof Surface]): readonly string[] {
  return Object.entries(before).flatMap(([name, entries]) => {
    // A command whose arguments have become optional still takes them.
    const left = now[name] ?? now[name.replaceAll("<>", "[]")];
    if (left === undefined) return [name];
    return entries.filter((entry) => !left.includes(entry)).map((entry) => `${name} ${entry}`);
  });
}

const pinned = (name: string) => JSON.parse(readFileSync(join(HERE, `${name}.json`), "utf8"));

describe.each(releasedSince("0.1.0"))("version %s", (version) => {
  const released: Surface = pinned(`surface-${version}`);
  test.each(Object.keys(released) as (keyof Surface)[])("keeps all its %s", (part) => {
    expect(Object.keys(released[part]).length).toBeGreaterThan(10);
    expect(gone(released[part], current[part])).toEqual([]);
  });
});

test("a gateway and its uplink publish every released topic, with every field", async () => {
  const released = releasedSince("0.3.0").map((version) => pinned(`topics-${version}`));
  await using watch = await watchTopics();
  const missing = () => released.flatMap((topics) => gone(topics, watch.topics));
  await expect.poll(missing, { timeout: 60_000 }).toEqual([]);
});

test("a program that lives with a gateway over MQTT, HTTP and the command line", async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-released-"));
  const [mqtt, http] = [await freePort(), await freePort()];
  const config = readFileSync(join(HERE, "programs/site.yaml"), "utf8");
  writeFileSync(
    join(folder, "tardigrade.yaml"),
    config.replace("1883", `${mqtt}`).replace("8080", `${http}`),
  );
  let program: ReturnType<typeof run> | undefined;
  try {
    const args = [MAIN, "gateway", "run", "--announce"];
    const gateway = await run(process.execPath, args, {
      cwd: folder,
      whenOut: (out, stop) => {
        if (program !== undefined || !out.includes('"ready"')) return;
        const urls = [`mqtt://127.0.0.1:${mqtt}`, `http://127.0.0.1:${http}`];
        program = run(process.execPath, [join(HERE, "programs/site.mjs"), ...urls, MAIN]);
        program.finally(stop);
      },
    });
    expect(gateway.code).toBe(0);
    expect(await program).toMatchObject({
      stdout:
        'mqtt tasmota-plug online 11 true 11\nhttp 2 11 {}\ntardi tasmota-plug weather-roof {"power":true}\n',
      code: 0,
    });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});
