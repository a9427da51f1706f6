// @module-tag hunt
// @module-tag release
// @needs gcc
/** A component keeps its values on flash with ECC, whatever its units and pages are, and also with only a journal. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { buildAppComponent } from "../../../boards/toolchain/component/app-component.ts";
import { firmwareFile } from "../../../boards/toolchain/component/files.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { FIXTURES, hostProgram } from "../../support/component/programs.ts";

const KB = 1024;
const APP = appWriter()(
  [
    `import { callHost, every, metric, Storage, stored, Text } from "tardigrade/firmware";
  const level = metric("level", "1");
  const storage = new Storage();
  const key = new Text(8);
  const value = new StaticArray<u8>(400);
  export function setup(): void {
    const total = stored("total", 0);
    storage.getBytes(key.text("count"), value);
    callHost("found", 0, value[399]);
    callHost("found", 1, total.value);
    for (let round = 0; round < 10; round += 1) {
      value[399] += 1;
      callHost("saved", 0, value[399], storage.setBytes(key, value, 400));
      const status = total.set(total.value + 1);
      callHost("saved", 1, total.value, status);
    }
    every(5000, () => { level.record(1); });
  }`,
  ],
  { capabilities: ["telemetry", "storage"] },
);

const { files } = await buildAppComponent(APP, "cmake");
const program = await hostProgram(
  new Map([
    ...files,
    ["port/zephyr-flash.c", firmwareFile("ports/vendor/zephyr-flash.c")],
    ["port/zephyr-port.h", `#include "${join(FIXTURES, "zephyr-flash.h")}"`],
    ["port/zephyr/drivers/flash.h", ""],
    ["port/zephyr/storage/flash_map.h", ""],
  ]),
  ["written-once.c"],
  ["gcc", "-O0", "-Iinclude", "-Iport"],
);

/** Returns the counts after two boots without a cut, or else what went wrong. */
async function outcome(...args: readonly (number | string)[]): Promise<object | string> {
  const { stdout } = await run("sh", ["-c", '"$@"; true', "sh", program, ...args.map(String)], ".");
  if (!/^[\d -]+$/.test(stdout)) return stdout;
  const [storage, total, refusal, backlog, cuts = 0] = stdout.split(" ").map(Number);
  expect(cuts).toBeGreaterThan(10);
  return { storage, total, refusal, hasBacklog: backlog === 1 };
}

const KEPT = { storage: 20, total: 20, refusal: 0, hasBacklog: false };
const LONG = { timeout: 240_000 };

test.each([
  ["units of 8 and pages of 2 KB, as an STM32L4 has", 8, 2 * KB, 16 * KB, 0],
  ["units of 32", 32, 4 * KB, 32 * KB, 0],
  ["units of 16 and pages of 8 KB, with data", 16, 8 * KB, 16 * KB, 32 * KB],
  ["units of 32 and pages of 2 KB, with 80 KB of data", 32, 2 * KB, 16 * KB, 80 * KB],
])("a power cut at any write loses nothing that was saved, on flash with %s", LONG, async (_, ...sizes) => {
  expect(await outcome(...sizes)).toEqual({ ...KEPT, hasBacklog: sizes[3] > 0 });
});

test("a journal keeps its totals when it gives two sectors to the storage", LONG, async () => {
  expect(await outcome(16, 4 * KB, 16 * KB, 0, "old journal")).toEqual({ ...KEPT, total: 30 });
});

test("a total that was saved after a failed write is found again", LONG, async () => {
  expect(await outcome(16, 4 * KB, 8 * KB, 16 * KB, "ignored write")).toEqual({ ...KEPT, hasBacklog: true });
});

test("a journal of two sectors keeps only totals, and flash that is of no use is refused", LONG, async () => {
  const refusal = -ERRORS.NOT_SUPPORTED.number;
  expect(await outcome(16, 4 * KB, 8 * KB, 0)).toEqual({ ...KEPT, storage: 0, refusal });
  expect(await outcome(64, 4 * KB, 16 * KB, 0)).toMatch(/at most 32 bytes at a time/);
  expect(await outcome(32, 4 * KB, 8 * KB, 0)).toMatch(/needs a journal of 16 KB/);
  expect(await outcome(8, 4 * KB, 8 * KB, 12 * KB)).toMatch(/at least four sectors and 16 KB/);
});
