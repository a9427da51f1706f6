// @module-tag slow
// @module-tag release
/** Whole numbers stay quick wherever they come from. Emulated cycles are exact, so they can be compared. */
import { beforeAll, describe, expect, test } from "vitest";
import { EmulatedPico, pico } from "../../../bench/firmware/emulated-pico.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { buildNative } from "../../../boards/toolchain/image/image.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { IS_HUNT } from "../../support/tier.ts";

const TIMEOUT_MS = 240_000;
const MANIFEST = { language: "typescript", capabilities: ["commands"] };
const write = appWriter();

const smoothing = (gain: string): string => `for (const x of samples) sum += ${gain} * (x - sum);`;
const counting = (limit: string): string =>
  `const limit = ${limit}; for (let at = 0; at < limit; at++) sum ^= at * at;`;
const adding = (term: string): string => `for (const x of samples) sum += ${term};`;
const LOOPS = {
  nothing: "",
  "an integer": adding("x % integer"),
  "a number from a command": adding("x % fromCommand"),
  "a number from JSON": adding("x % fromJson"),
  "a number from a Map beside fractions": adding("x % fromMap"),
  "a helper that also gets fractions": adding("rest(x, integer)"),
  "a constant limit": counting("1000"),
  "a limit from JSON": counting("settings.limit"),
  "a computed gain": smoothing("computedGain"),
  "a gain from a command": smoothing("gain"),
};
type Loop = keyof typeof LOOPS;

const APP = `import { onCommand } from "tardigrade/firmware";
const samples = new Uint16Array(1000).map((_, at) => (at * 7919) % 4096);
const settings = JSON.parse('{"size":17,"limit":1000}');
const map = new Map<number, number>().set(1, 17).set(2, 0.5);
const rest = (x: number, size: number) => x % size;
let integer = 1, fromCommand = 1, fromJson = 1, fromMap = 1, gain = 1, computedGain = rest(0.5, 1);
const loops = [${Object.values(LOOPS).map((loop) => `() => { let sum = 0; ${loop} return sum; }`)}];
export function setup() {
  onCommand("run", (args) => {
    fromCommand = args.number("size", 0); integer = fromCommand & 255 || 1;
    fromJson = settings.size; fromMap = map.get(1) ?? 1;
    gain = args.number("gain", 0); computedGain = gain / 1;
    for (let left = args.number("n", 1); left > 0; left--) args.answer(loops[args.number("loop", 0)]());
  });
}`;

describe("a loop on the Pico", () => {
  let board: EmulatedPico;
  beforeAll(async () => {
    const { base, app } = await buildNative(
      pico(),
      await buildApp({ path: write([APP], MANIFEST), board: "pico" }),
    );
    board = new EmulatedPico(pico(), base, app);
  }, TIMEOUT_MS);
  const run = (loop: Loop) =>
    board.command("run", { loop: Object.keys(LOOPS).indexOf(loop), size: 17, gain: 0.3 });

  test.each<[Loop, number, Loop]>([
    ["a number from a command", 1.5, "an integer"],
    ["a number from JSON", 1.5, "an integer"],
    ["a number from a Map beside fractions", 1.5, "an integer"],
    ["a helper that also gets fractions", 1.1, "an integer"],
    ["a limit from JSON", 1.1, "a constant limit"],
    ["a gain from a command", 1.15, "a computed gain"],
  ])("with %s takes at most %d times the cycles of one with %s", (loop, factor, model) => {
    const idle = run("nothing").cycles;
    const measured = run(loop);
    const expected = run(model);
    expect(measured.result).toBe(expected.result);
    expect((measured.cycles - idle) / (expected.cycles - idle)).toBeLessThan(factor);
  });
});

test.runIf(IS_HUNT)(
  "an app that has no room for the quick code is built without it",
  { timeout: TIMEOUT_MS },
  async () => {
    const loops = Array.from(
      { length: 24 },
      (_, at) => `for (let i = 0; i < n; i++) sum = sum * n - i + ${at};`,
    );
    const source = `import { onCommand } from "tardigrade/firmware";
const ballast = "${"€".repeat(27_000)}";
export function setup() {
  onCommand("run", (args) => { const n = args.number("n", 0); let sum = 0; ${loops.join("\n")} args.answer(sum + ballast.charCodeAt(n)); });
}`;
    const path = write([source], MANIFEST);
    const bytesFor = async (options: Omit<Parameters<typeof buildApp>[0], "path">) =>
      (await buildApp({ path, ...options })).wasm.length;
    const smallBytes = await bytesFor({ board: "virtual", savesFlash: true });
    expect(await bytesFor({ board: "virtual" })).toBeGreaterThan(smallBytes);
    expect(await bytesFor({ board: "pico" })).toBe(smallBytes);
    expect(await bytesFor({ board: "virtual", releasedFor: "pico" })).toBe(smallBytes);
    expect((await buildNative(pico(), await buildApp({ path, board: "pico" }))).app.warnings).toEqual([]);
  },
);
