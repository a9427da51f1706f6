/**
 * Makes the start of an ordinary test from a recording. A snapshot cannot run in corrected code, so the test starts the app afresh, and
 * gives it the recorded settings, commands, pins and analog inputs.
 */
import { Lead } from "../../../boards/parts/wire.ts";
import type { BuiltApp } from "../../../boards/toolchain/build.ts";
import { imageCapabilities } from "../../../boards/toolchain/manifest.ts";
import { watchedForm } from "../../../boards/toolchain/watched/form.ts";
import { isTardigradeError } from "../../../protocols/error.ts";
import { firmwareOf } from "../../simulation/tools/firmware/firmware.ts";
import type { Input, Moment } from "./happenings.ts";
import type { Outcome } from "./outcome.ts";

export interface Plan {
  /** The times count from the board's start. */
  readonly steps: readonly { readonly atMs: number; readonly input: Input }[];
  readonly pins: readonly number[];
  readonly endMs: number;
  /** The app has also read a bus, whose answers the test lacks. */
  readonly usesBuses: boolean;
}

const START = "2026-01-01T00:00Z";
/** The test moves all times by a multiple of this, so that most timers keep their place among the inputs. */
const CYCLE_MS = 60_000;
/** The test needs about so long to connect, and to send the first settings. */
const LEAD_MS = 2000;
const AFTER_MS = 5000;
const BUS_READS = /^(uart_read|i2c_transfer|spi_transfer|onewire_bits|pulses_read|topic_take)$/;

export function planOf({ replay }: Outcome, moments: readonly Moment[]): Plan {
  const firstMs = moments[0]?.atMs ?? 0;
  const shiftMs = Math.max(0, Math.floor((firstMs - LEAD_MS) / CYCLE_MS) * CYCLE_MS);
  const steps = moments
    .flatMap(({ atMs, happenings }, at) =>
      happenings.flatMap(({ input, isFirstLook }) => {
        const isSent = replay.callbacks[at]?.name === "on_shadow" || input?.type === "command";
        // A level must be there just before the callback that has read it.
        const dueMs = isSent ? atMs - shiftMs : isFirstLook ? 0 : atMs - shiftMs - 1;
        return input === undefined ? [] : { atMs: Math.max(0, Math.floor(dueMs)), input };
      }),
    )
    .sort((a, b) => a.atMs - b.atMs);
  return {
    steps,
    pins: [...new Set(steps.flatMap(({ input }) => (input.type === "pin" ? input.pin : [])))],
    endMs: Math.ceil((moments.at(-1)?.atMs ?? 0) - shiftMs + AFTER_MS),
    usesBuses: replay.callbacks.some(({ calls }) => calls.some(({ name }) => BUS_READS.test(name))),
  };
}

/** `appPath` is relative to the test's file. */
export function testText(
  { steps, pins, endMs, usesBuses }: Plan,
  { app, failure }: Outcome,
  appPath: string,
): string {
  const json = JSON.stringify;
  const { revision } = app.manifest;
  const lineOf = (input: Input): string => {
    if (input.type === "pin") return `pin${input.pin}.drive(${input.level});`;
    if (input.type === "analog") return `board.setAnalog(${input.channel}, ${input.share});`;
    if (input.type === "setting") return `await gateway.setDesired(${json({ [input.name]: input.value })});`;
    return `await gateway.command(${json(input.name)}, ${json(input.args)}).catch(unlessTrap);`;
  };
  const lines = steps.flatMap(({ atMs, input }, at) => [
    ...(atMs > (steps[at - 1]?.atMs ?? 0) ? [`await until(${atMs});`] : []),
    lineOf(input),
  ]);
  const names = pins.map((pin) => `pin${pin}`);
  const hasCommands = steps.some(({ input }) => input.type === "command");
  return `// These inputs are from a recording of ${app.manifest.name} ${app.manifest.version}. A crash of the app fails the test.
import { test } from "node:test";
import { buildFirmware${pins.length > 0 ? ", Lead" : ""} } from "tardigrade/testing";

const app = await buildFirmware(new URL(${json(appPath)}, import.meta.url)${revision ? `, { revision: ${json(revision)} }` : ""});
${
  hasCommands
    ? `
/** The app may refuse a command. */
function unlessTrap(error: Error & { code?: string }): void {
  if (error.code === "APP_TRAP") throw error;
}
`
    : ""
}
test(${json(failure?.place ? `the app does not crash at ${failure.place}` : "the app takes the recorded inputs")}, async () => {
${[
  ...pins.map((pin) => `const pin${pin} = new Lead(${pin});`),
  ...(usesBuses
    ? [
        app.names.some((name) => name.includes("sdk/group/"))
          ? "// The app is in a group. Start all its boards with app.startGroup(), and cause the change of roles that the replay shows."
          : "// The app has also used a bus. Add its simulated parts here, with the answers that the replay shows.",
      ]
    : []),
  `const parts = { ${pins.length > 0 ? `inputs: { title: "recorded pins", leads: { ${names.join(", ")} } } ` : ""}};`,
  `const { board, clock, gateway } = await app.start({ at: ${json(START)}, parts });`,
  `const until = (ms: number) => clock.advance(Math.max(0, Date.parse(${json(START)}) + ms - clock.nowMs));`,
  "",
  ...lines,
  `await until(${endMs});`,
]
  .map((line) => line && `  ${line}`)
  .join("\n")}
});
`;
}

/**
 * Does what the test does, with the code that has crashed, and returns the message of its crash. A recording cannot tell a setting from
 * a state that only the app changes, so the returned plan lacks the values that the gateway has refused to set.
 */
export async function tryPlan(
  given: Plan,
  { app, facts }: Outcome,
): Promise<{ readonly plan: Plan; readonly crash: string | undefined }> {
  const { steps, pins, endMs } = given;
  const refused = new Set<string>();
  const ended = (crash: string | undefined) => ({
    plan: {
      ...given,
      steps: steps.filter(({ input }) => input.type !== "setting" || !refused.has(input.name)),
    },
    crash,
  });
  const built: BuiltApp = {
    ...app,
    manifest: { ...app.manifest, ...(facts.layout && { layout: facts.layout }) },
    ...{ board: "virtual", capabilities: imageCapabilities(app.manifest), watched: watchedForm(app) },
    ...{ used: [], warnings: [], needs: app.needs as BuiltApp["needs"] },
  };
  const leads = Object.fromEntries(pins.map((pin) => [pin, new Lead(pin)]));
  try {
    const firmware = await firmwareOf(built, "");
    const { board, clock, gateway } = await firmware.start({
      at: START,
      parts: { inputs: { title: "recorded pins", leads } },
    });
    const until = (ms: number): Promise<void> =>
      clock.advance(Math.max(0, Date.parse(START) + ms - clock.nowMs));
    for (const { atMs, input } of steps) {
      await until(atMs);
      if (input.type === "pin") leads[input.pin]?.drive(input.level ? 1 : 0);
      else if (input.type === "analog") board.setAnalog(input.channel, input.share);
      else if (input.type === "setting")
        await gateway.setDesired({ [input.name]: input.value }).catch((error) => {
          throwTrap(error);
          refused.add(input.name);
        });
      else await gateway.command(input.name, input.args).catch(throwTrap);
    }
    await until(endMs);
    return ended(undefined);
  } catch (error) {
    if (isTardigradeError(error) && error.code === "APP_TRAP") return ended(error.message);
    throw error;
  }
}

function throwTrap(error: unknown): void {
  if (isTardigradeError(error) && error.code === "APP_TRAP") throw error;
}
