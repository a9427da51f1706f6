// @module-tag slow
/** A test supplies the functions that an app reaches with `callHost()`. */
import { expect, test } from "vitest";
import { buildFirmware, type HostFunction } from "../../../../host/exports/testing.ts";
import { appWriter } from "../../../support/boards/written-app.ts";

const path = appWriter()(
  [
    'import { callHost, callHostWith, onCommand } from "tardigrade/firmware";',
    "const bytes = new Uint8Array([1, 2, 3]);",
    "export function setup() {",
    '  onCommand("mix", (args) => args.answer(callHost("mix", 1.5, 2, 3)));',
    '  onCommand("reverse", (args) => args.answer(callHostWith("reverse", bytes) * 10 + bytes[0]));',
    '  onCommand("unknown", (args) => args.answerBool(Number.isNaN(callHost("toString"))));',
    "}",
  ],
  { language: "typescript" },
);

test.each(["virtual", "pico"] as const)(
  "an app on %s calls the test's functions",
  { timeout: 120_000 },
  async (on) => {
    const app = await buildFirmware(path, { board: on });
    const hostFunctions: Record<string, HostFunction> = {
      mix: (a, b, c) => a + 10 * b + 100 * c,
      reverse: (_a, _b, _c, bytes) => bytes.reverse().length,
    };
    const { board, gateway } = await app.start({ hostFunctions });
    expect(await gateway.command("mix")).toBe(321.5);
    expect(await gateway.command("unknown")).toBe(true);
    await board.powerCut();
    expect(await gateway.command("reverse")).toBe(33);
    hostFunctions.mix = (async () => 1) as never;
    await expect(gateway.command("mix")).rejects.toThrow('"mix" must return a number');
  },
);
