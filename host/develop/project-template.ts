/** The files of a new project. Its tests need no package but this one. */
import { wifiBoard } from "../../boards/definitions/targets.ts";
import type { Files } from "./missing-files.ts";
import { vendorFiles } from "./vendor/project-files.ts";

export interface Template {
  /** A folder that has one of these files is refused. */
  readonly own: Files;
  /** These files are written only where they are missing. */
  readonly surroundings: Files;
  readonly scripts: Readonly<Record<string, string> & { test: string }>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

export const SCRIPTS = { dev: "tardi dev", test: 'tardi test && node --test "test/*.test.mts"' };

const PICO_PINS = { lamp: 25, about: "the Pico's own LED", button: 15 };
/** These pins are free on every Wi-Fi board. Their own LEDs differ, or belong to the radio. */
const WIFI_PINS = { lamp: 5, about: "an LED with a resistor", button: 4 };

const app = (
  pins: typeof PICO_PINS,
): string => `/** A lamp that a button or the command \`lamp on=1\` switches. */
import { Button, command, every, metric, Output, setting } from "tardigrade/app";

const lamp = new Output(${pins.lamp}); // ${pins.about}
const button = new Button(${pins.button});
const switches = metric("switches", "count");
const onAtStart = setting("onAtStart", false); // It is kept in flash.
let count = 0;

function turn(on: boolean) {
  count += 1;
  lamp.write(on);
  console.log(on ? "lamp on" : "lamp off");
}

export function setup() {
  if (onAtStart.value) turn(true);
  button.onClick(() => turn(!lamp.isOn));
  command("lamp", { on: { type: "boolean", default: true } }, ({ on }) => turn(on));
  every(10_000, () => switches.record(count));
  console.log("ready; try: lamp on=1");
}
`;

const test = (pins: typeof PICO_PINS): string => `import assert from "node:assert/strict";
import { test } from "node:test";
import { buildFirmware, buildRelease } from "tardigrade/testing";

const app = await buildFirmware(new URL("../app.ts", import.meta.url));
const next = await buildRelease(new URL("../app.ts", import.meta.url));
// Once your boards run a file of \`tardi release\`, name that file here, such as "../releases/NAME-0.1.0.wasm".
const released = await buildRelease(new URL("../app.ts", import.meta.url));

test("no reading is lost while the link is down", async () => {
  const { board, gateway } = await app.start();
  await gateway.command("lamp", { on: 1 });
  await board.cutLink("605s");
  assert.deepEqual(gateway.values("switches"), Array(60).fill(1));
});

test("a setting survives an update, a power cut in its middle, and a rollback", async () => {
  const { board, gateway } = await released.start();
  await gateway.setDesired({ onAtStart: true });
  await board.update(next, { cutPower: "sending" });
  assert.equal(board.pin(${pins.lamp}), 1); // The lamp is on only if the new app has found the setting in flash.
  await board.rollBack();
  assert.equal(board.pin(${pins.lamp}), 1);
});
`;

const SCENARIO = `name: A click turns the lamp on
steps:
  - set-control: { part-id: button, control: pressed, value: 1 }
  - delay: 100ms
  - set-control: { part-id: button, control: pressed, value: 0 }
  - wait-serial: lamp on
`;

export const WORKFLOW = `name: firmware
on: [push, pull_request]
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: npm ci
      - run: npm test
`;
const picoSteps = (board: string): string => `      - run: npm test
        env: { TARDIGRADE_TEST_BOARD: ${board} }
      - run: npx --no tardi build app.ts --board ${board} --out image
      - uses: actions/upload-artifact@v4
        with: { name: firmware, path: image/*.uf2 }
`;

export const json = (value: object) => `${JSON.stringify(value, null, 2)}\n`;

export const IGNORED = "node_modules\n/image\n*.key\n*.cpuprofile\n";
export const APP_TSCONFIG = json({ extends: "tardigrade/firmware/typescript/editor.json" });
export const TEST_COMPILER_OPTIONS = {
  target: "es2024",
  module: "nodenext",
  types: ["node"],
  strict: true,
  skipLibCheck: true,
  noEmit: true,
};

/** Firmware and tests have different globals, so each has its folder and its tsconfig.json. */
export function appFiles(name: string, board = "pico"): Readonly<Record<string, string>> {
  const radio = wifiBoard(board);
  const pins = radio ? WIFI_PINS : PICO_PINS;
  return {
    "app.ts": app(pins),
    "app.json": json({
      name,
      version: "0.1.0",
      language: "typescript",
      ...(radio ? { board } : { layout: "large" }),
      capabilities: ["pins", "log", "telemetry", "commands", "shadow", "storage"],
    }),
    "wiring.yaml": `parts:\n  button: { type: button, pin: ${pins.button} }\n`,
    "app.test.yaml": SCENARIO,
    "tsconfig.json": APP_TSCONFIG,
    "test/app.test.mts": test(pins),
    "test/tsconfig.json": json({ compilerOptions: TEST_COMPILER_OPTIONS }),
    ...(radio && vendorFiles(radio)),
  };
}

/** Returns the files that are written only where they are missing. */
export function surroundings(board: string): Readonly<Record<string, string>> {
  return {
    ".github/workflows/firmware.yml": WORKFLOW + (wifiBoard(board) ? "" : picoSteps(board)),
    ".gitignore": IGNORED,
  };
}
