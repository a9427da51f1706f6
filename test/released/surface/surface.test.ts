// @module-tag slow
/**
 * Every public name of the last release is still there, unless the changelog names its removal.
 * test/packages/exports.test.ts checks the same for the package's exports.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { freePort } from "../../../host/io/free-ports.ts";
import { MAIN, run } from "../../support/processes.ts";
import { goneSilently, pinned } from "./changelog.ts";
import { currentSurface, type Surface } from "./names.ts";
import { watchTopics } from "./topics.ts";

const HERE = join(import.meta.dirname, "..");
const current = await currentSurface();
const released = pinned<Surface>("names");

test.each(Object.keys(released) as (keyof Surface)[])("the last release's %s are kept", (part) => {
  expect(Object.keys(released[part]).length).toBeGreaterThan(10);
  expect(goneSilently(released[part], current[part])).toEqual([]);
});

test("a gateway and its uplink publish every released topic, with every field", async () => {
  const topics = pinned("topics");
  await using watch = await watchTopics();
  await expect.poll(() => goneSilently(topics, watch.topics), { timeout: 60_000 }).toEqual([]);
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
