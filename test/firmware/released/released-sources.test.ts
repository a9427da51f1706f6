// @module-tag slow
/** Apps that were written for 0.2.0, whose app.json has no `language`, build and run as they did. */
import { expect, test } from "vitest";
import { VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { systemModule } from "../../support/boards/board-rig.ts";
import { appWriter } from "../../support/boards/written-app.ts";

const write = appWriter();
const blink = (...more: readonly string[]) => [
  "import { Analog, every, metric, Output } from 'tardigrade/firmware';",
  "const led = new Output(4);",
  "const dial = new Analog(5);",
  "export function setup(): void { every(500, () => { if (dial.read() > 0) led.toggle(); });",
  ...more,
  "}",
];
const BLINK = blink('metric("a_name_that_is_much_too_long", "1");', "new Output(40);");
const path = write(BLINK);

/** Returns the level of pin 4 after each of three periods. */
async function levelsOf(wasm: Uint8Array<ArrayBuffer>): Promise<readonly number[]> {
  const clock = new SimulatedClock();
  const board = new VirtualBoard({
    id: "older",
    system: await systemModule(),
    image: { app: await WebAssembly.compile(wasm), name: "blink", version: "1.0.0", capabilities: 0xffff },
    clock,
    analog: () => 0.5,
    random: () => 4,
    link: { kind: "message", send: () => true },
  });
  board.powerOn();
  const levels: number[] = [];
  while (levels.length < 3) levels.push(await clock.advance(510).then(() => board.pins.level(4)));
  return levels;
}

test.each(["virtual", "pico"])(
  "built for %s, it has warnings, and blinks on a virtual pin 4",
  async (board) => {
    const { warnings, watched, wasm } = await buildApp({ path, board, isDraft: true });
    expect(warnings).toEqual([
      expect.stringMatching(/app\.ts:2: .*uses pin 4 itself.*virtual board still allows it/),
      expect.stringMatching(/app\.ts:3: .*channels 0 to 3, not 5.*virtual board still allows it/),
      expect.stringMatching(/app\.ts:5: The name of a metric.*has no effect/),
      expect.stringMatching(/app\.ts:6: .*has no pin 40.*has no effect/),
    ]);
    expect(await levelsOf(watched)).toEqual([1, 0, 1]);
    // Like the images that 0.2.0 has built, this one has no section that describes it.
    expect(await levelsOf(wasm)).toEqual([1, 0, 1]);
  },
);

test("an app that insists on pin 4 builds for the virtual board only", async () => {
  const options = { path: write(blink("if (led.status < 0) unreachable();")), isDraft: true };
  const { warnings, watched } = await buildApp({ ...options, board: "virtual" });
  expect(warnings).toEqual([expect.stringContaining("runs only on the virtual board")]);
  expect(await levelsOf(watched)).toEqual([1, 0, 1]);
  await expect(buildApp({ ...options, board: "pico" })).rejects.toMatchObject({ code: "BUILD_FAILED" });
});

test.each([
  { board: "virtual", path: write(BLINK, { language: "assemblyscript" }) },
  { board: "pico2", path },
])("a new project and a new board stay strict: $board", async (options) => {
  await expect(buildApp({ ...options, isDraft: true })).rejects.toMatchObject({ code: "BUILD_DECLARATION" });
});
