// @needs gcc
/** A C program and its app call each other through their contract, and the program does not depend on the app. */
import { readdirSync } from "node:fs";
import { dirname } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { buildAppComponent } from "../../../boards/toolchain/component/app-component.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import type { HostEntry } from "../../../protocols/host-contract.ts";
import { productOf, ROOM } from "../../support/component/cold-room.ts";
import { FIXTURES, hostProgram } from "../../support/component/programs.ts";
import { until } from "../../support/until.ts";
import { linesOf, releaseOf } from "../../support/updates/plans.ts";

let program: string;
let host: readonly HostEntry[];
beforeAll(async () => {
  const { app, files } = await buildAppComponent("test/fixtures/apps/cold-room/app.ts", "cmake");
  host = app.needs.host ?? [];
  program = await hostProgram(files, ["cold-room.c"], ["gcc", "-O0"]);
}, 240_000);

test("calls go both ways with their types, and the hello lists them", { timeout: 120_000 }, async () => {
  const { boot, order, device, printed, records, gateway } = await productOf(program);
  await boot();
  const fan = (percent: number) => gateway.command(ROOM, { name: "fan", args: { percent } });
  for (const percent of [255, 256, -1, 1.5, 0]) await fan(percent);
  expect(printed().match(/^fan .*/gm)).toEqual(["fan 255 0.100000001", "fan 0 0.100000001"]);
  await until(
    "the three are reported",
    () => records("error").filter(({ name }) => name === "ARGUMENT").length === 3,
  );
  expect(await gateway.command(ROOM, { name: "sum" })).toMatchObject({ result: -938 });
  expect(await order("post", 32)).toBe(0);
  await until("the app has recorded each event", () => device().counts.readings === 32);
  expect(await order("post", 33)).toBe(-202);

  const { programCalls } = device();
  const plan = (entries: readonly HostEntry[]) =>
    linesOf({ programCalls }, { release: releaseOf(5, { host: entries }) });
  expect(plan(host)).toBe("");
  expect(plan([...host, { kind: "function", name: "set_fan_v2" }])).toMatch(
    /^left-out: .* lacks the function set_fan_v2/,
  );
  expect(plan(JSON.parse(JSON.stringify(host).replace('"f32"', '"f64"')))).toMatch(
    /function set_fan has other types/,
  );
  expect(plan(host.filter(({ kind }) => kind === "function"))).toMatch(/^left-out: .* posts an event/);
});

test("a program that lacks a function of the contract does not link", async () => {
  const folder = dirname(program);
  const objects = readdirSync(folder).filter((name) => name.endsWith(".o"));
  const link = ["-Iinclude", "-w", `${FIXTURES}/backlog.c`, ...objects, "-lm", "-o", "/dev/null"];
  await expect(run("gcc", link, folder)).rejects.toThrow(/undefined reference to .host_set_fan/);
});

test("the program's readings, settings and commands go on while the app is stopped", {
  timeout: 120_000,
}, async () => {
  const { boot, order, device, printed, readings, gateway } = await productOf(program);
  await boot();
  await gateway.setDesired(ROOM, { mode: 3, target: -5 });
  await until("both are set", () => device().reported?.mode === 3 && device().reported?.target === -5);
  await order("break-app", 1);
  await until("the app is stopped", () => device().stopped !== undefined);
  expect(await order("post", 1)).toBe(-216);
  expect(await order("record", 20)).toBe(0);
  await order("door", 1);
  await gateway.setDesired(ROOM, { mode: 4, target: -18 });
  expect(await gateway.command(ROOM, { name: "defrost" })).toMatchObject({ result: 2001 });
  await until("all has arrived", () => device().counts.readings === 20 && device().reported?.target === -18);
  expect(device().reported).toEqual({ door: true, target: -18 });
  expect(readings("temperature").length).toBeGreaterThan(0);
  await gateway.overrideOutputs(ROOM, { target: 10 }, { forSeconds: 1 });
  await until("the value for a time has come and gone", () => printed().endsWith("target 10\ntarget -18\n"));

  await order("break-app", 0);
  await gateway.command(ROOM, { name: "restart-app" });
  await until("the app has its value", () => device().reported?.mode === 4);
  expect(device().reported).toEqual({ mode: 4, door: true, target: -18 });
  expect(printed().match(/^target .*/gm)).toEqual([4, -5, -18, 10, -18].map((one) => `target ${one}`));
});

test("an app that has one of the program's names is stopped, and the program keeps its setting", {
  timeout: 120_000,
}, async () => {
  const { boot, device, printed, records, gateway } = await productOf(program);
  await boot("clash");
  expect(device().stopped).toBe("PROGRAM_MISMATCH");
  await gateway.setDesired(ROOM, { mode: -18 });
  await until("the program has the value", () => printed().includes("target -18"));
  expect(device().commands).toEqual(["defrost", "flush"]);
  expect(records("error").find(({ name }) => name === "PROGRAM_MISMATCH")?.text).toMatch(/^mode\b/);
});
