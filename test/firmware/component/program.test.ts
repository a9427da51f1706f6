// @needs gcc
/** A C program without an app has readings, events, states, settings and commands at a real gateway. */
import { spawn, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { buildAppComponent } from "../../../boards/toolchain/component/app-component.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { tardi } from "../../support/command-line.ts";
import { gatewayAt, productOf, ROOM } from "../../support/component/cold-room.ts";
import { hostProgram } from "../../support/component/programs.ts";
import { until } from "../../support/until.ts";

let program: string;
beforeAll(async () => {
  program = await hostProgram(
    (await buildAppComponent(undefined, "cmake")).files,
    ["cold-room.c"],
    ["gcc", "-O0"],
  );
}, 240_000);

const upTo = (count: number) => Array.from({ length: count }, (_, index) => index + 1);
function scratch() {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-program-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

test("each reading is stored or counted, also from another thread and across a reset", {
  timeout: 120_000,
}, async () => {
  const { boot, order, device, readings, gateway } = await productOf(program);
  const stored = (metric: string) => readings(metric).map(({ value }) => value);
  await boot();
  const fromMs = Date.now();
  await order("record-and-reset", 40);
  const toMs = Date.now();
  await boot();
  await until("the queue of the boot before has arrived", () => device().counts.readings === 40);
  for (const { timeMs } of readings("temperature")) expect(timeMs).toBeGreaterThan(fromMs - 1000);
  expect(readings("temperature").at(-1)?.timeMs).toBeLessThan(toMs + 1000);

  const refused = await order("record", 100);
  expect(refused).toBe(100 - Math.floor(1023 / 19));
  await until("all are stored or counted", () => device().counts.readings + device().counts.dropped === 140);
  expect(device().counts.dropped).toBe(refused);
  await until("the loss is reported", () =>
    gateway.alerts().some(({ message }) => message.includes("TARDI_QUEUE_BYTES")),
  );

  await order("thread", 1000);
  await until("the thread's are too", () => device().counts.readings + device().counts.dropped === 1140);
  expect(stored("pressure")).toEqual(upTo(1000).filter((one) => stored("pressure").includes(one)));
});

test("events, log lines, states and commands reach the other side", { timeout: 120_000 }, async () => {
  const { boot, order, device, records, gateway } = await productOf(program);
  await boot();
  await order("event", 7.5);
  await order("event");
  await order("log");
  await order("door", 2);
  await until("all has arrived", () => records("log").length === 1 && device().reported?.door === true);
  expect(records("event").slice(1)).toMatchObject([
    { name: "alarm", severity: "critical", value: 7.5 },
    { name: "alarm" },
  ]);
  expect(records("event")[2]?.value).toBeUndefined();
  expect(records("log")[0]?.text).toBe("4 ?C, 5 °C");
  expect(device().states).toMatchObject([
    { name: "door", isReadOnly: true },
    { name: "target", unit: "Cel", isReadOnly: false, accepts: { min: -30, max: 15 } },
  ]);
  const defrost = (args: Record<string, number>) => gateway.command(ROOM, { name: "defrost", args });
  expect(await defrost({})).toMatchObject({ result: 2001 });
  expect(await defrost({ zone: 3, minutes: 5 })).toMatchObject({ result: 503 });
  await expect(defrost({ minutes: 61 })).rejects.toThrow("60");
  await expect(defrost({ minutes: 13 })).rejects.toThrow("handler reported a failure");
  await expect(gateway.command(ROOM, { name: "flush" })).rejects.toThrow("outside its range");
});

test("a setting is saved before it is confirmed, and a later firmware takes it only if it fits", {
  timeout: 120_000,
}, async () => {
  const { boot, order, device, records, printed, gateway } = await productOf(program);
  const shows = (target: number) =>
    until(`the target is ${target}`, () => device().reported?.target === target);
  await boot();
  await gateway.setDesired(ROOM, { target: -18 });
  await shows(-18);
  expect(printed()).toBe("target 4\ntarget -18\n");
  await boot();
  expect(printed()).toBe("target -18\n");

  await order("break-flash", 1);
  await gateway.setDesired(ROOM, { target: -20 });
  await until("the board says why", () =>
    records("error").some(({ name, text }) => name === "JOURNAL_FAILED" && text?.includes("target")),
  );
  expect(device().reported?.target).toBe(-18);
  expect(printed()).not.toContain("-20");
  await order("break-flash", 0);

  expect(await order("target", 16)).toBe(-203);
  expect(await order("target", -25)).toBe(0);
  await shows(-25);
  await gateway.overrideOutputs(ROOM, { target: 10 }, { forSeconds: 60 });
  await shows(10);
  await boot("narrower");
  expect(printed()).toMatch(/^target 4\n/);
  await until("the board says so", () => records("error").some(({ name }) => name === "SAVED_VALUE_UNFIT"));
  await boot("fahrenheit");
  expect(printed()).toMatch(/^target 4\n/);
});

test.for([
  ["twice", '"pressure" is added twice.'],
  ["outside", '"target" has an initial value that is outside its range.'],
])("a wrong declaration ends the start: %s", ([version = "", sentence]) => {
  expect(spawnSync(program, [join(scratch(), "chip.bin"), version], { encoding: "utf8" }).stderr).toBe(
    `${sentence}\n`,
  );
});

test("the export's sample runs on this computer, as its first comment says", {
  timeout: 240_000,
}, async () => {
  const cwd = scratch();
  expect(await tardi(`build --sdk zephyr --out ${cwd}`)).toMatch(
    /outbox +8.2 KB +CONFIG_TARDIGRADE_OUTBOX_BYTES/,
  );
  await run(
    "sh",
    ["-c", "$(sed -n 's/^ \\*   \\(cc .*\\) &&.*/\\1/p' sample/main.c) -Wall -Wextra -Werror"],
    cwd,
  );
  const port = await freePort();
  const sample = spawn(join(cwd, "run-sample"), [`${port}`], { cwd });
  onTestFinished(() => void sample.kill());
  await new Promise((done) => sample.stdout.once("data", done));
  const { device, gateway } = await gatewayAt(port);
  await until("a reading has arrived", () => device()?.counts.readings > 0);
  expect(await gateway.command(ROOM, { name: "defrost" })).toMatchObject({ result: 20 });
});
