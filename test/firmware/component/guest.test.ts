// @needs gcc
/** A component as a guest in a program for this machine: its time budget, and its restarts without a reset. */
import { beforeAll, expect, test } from "vitest";
import { buildAppComponent } from "../../../boards/toolchain/component/app-component.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { GUEST_APP } from "../../support/component/guest.ts";
import { hostProgram } from "../../support/component/programs.ts";

/** These call the app's DEEDS. */
const [LOOP, RECURSION, PROMISES, WAITS, LIBRARY, SOUND, POWER_DOWN] = [0, 1, 2, 3, 4, 5, 6];
const STARTED = "setup running+heat";
const RESTARTED = `stopped ${STARTED}`;

let program: string;
beforeAll(async () => {
  const { files } = await buildAppComponent(GUEST_APP, "cmake");
  program = await hostProgram(files, ["guest.c"], ["gcc", "-O0"]);
}, 240_000);

/** Returns what the program has seen. Its clock is a model, so the times are always the same. */
async function story(events: string): Promise<string> {
  return (await run(program, events.split(" "), ".")).stdout.trim().replace(/\s+/g, " ");
}

async function trapOf(events: string): Promise<{ readonly ms: number; readonly line: number | undefined }> {
  const seen = await story(events);
  expect(seen).toContain(`${STARTED} ${RESTARTED} status -${ERRORS.APP_TRAP.number} after`);
  const [, ms, line] = /after (\d+) ms(?: at line (\d+))?$/.exec(seen) ?? [];
  return { ms: Number(ms), line: line === undefined ? undefined : Number(line) };
}

test.each([
  ["a loop", `init look-us=5000 call=${LOOP}`, 9],
  ["a recursion", `init look-us=5000 call=${RECURSION}`, 13],
  ["promise jobs", `init look-us=5000 call=${PROMISES}`, undefined],
  ["a loop around a slow C function", `init wait-ms=300 call=${WAITS}`, 24],
  ["a loop that is nearly always in the library", `init look-us=2000 call=${LIBRARY}`, 28],
])("by default, %s traps before a watchdog of 4 s would reset the chip", async (_, events, line) => {
  const trap = await trapOf(events);
  expect(trap.line).toBe(line);
  expect(trap.ms).toBeGreaterThanOrEqual(3500);
  expect(trap.ms).toBeLessThan(4000);
});

test("the port lowers the budget", async () => {
  expect(await trapOf(`budget-ms=20 init call=${LOOP}`)).toEqual({
    ms: expect.toBeOneOf([20, 21, 22, 23]),
    line: 9,
  });
});

test("a setup() that hangs leaves the app stopped, and the component alive", async () => {
  expect(await story("look-us=5000 hanging-setup init poll-s=10")).toBe("setup stopped");
});

test("other tasks that take longer than the budget do not end a sound callback", async () => {
  expect(await story(`init preempt-ms=6000 call=${SOUND}`)).toBe(STARTED);
  expect(await story(`budget-ms=20 init preempt-ms=50 call=${SOUND}`)).toBe(STARTED);
});

test("a component that is not polled is not alive", async () => {
  expect(await story("init poll-s=1 stall poll-s=1")).toBe(`${STARTED} dead`);
});

test("a flash that cannot be read at the start fails the start, which can be repeated", async () => {
  expect(await story("failing-reads=1000 init failing-reads=0 init")).toBe(
    `The port's flash cannot be read. ${STARTED}`,
  );
});

test("a flash that cannot be read for minutes stops the app until it can, and a call that waits is made then", async () => {
  const outage = `init call=${POWER_DOWN} failing-reads=1000 poll-s=300 post=${LOOP} call=${SOUND}`;
  expect(await story(`${outage} failing-reads=0 poll-s=70`)).toMatch(
    /^setup running\+heat stopped status -226 after 0 ms setup running\+heat stopped setup running\+heat$/,
  );
});

test("the owner of a chip resets it", async () => {
  expect(await story(`owner init call=${POWER_DOWN} poll-s=10`)).toMatch(/ reset$/);
  expect(await story("owner failing-reads=1000 init")).toBe("reset");
  expect(await story(`owner init wait-ms=300 call=${WAITS} poll-s=1`)).toMatch(/ watchdog$/);
});
