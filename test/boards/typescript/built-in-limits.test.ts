// @module-tag slow
/** What input can do to regular expressions and to copies of objects, and which time a Date shows. */
import { expect, test } from "vitest";
import { buildFirmware } from "../../../host/exports/testing.ts";
import { appWriter } from "../../support/boards/written-app.ts";

const write = appWriter();
const SLOW = { timeout: 240_000 };
const SOURCE = [
  'import { onCommand, wallMs } from "tardigrade/firmware";',
  "const report = (run: () => boolean) => { try { console.log(run()); } catch (error) { console.log((error as Error).name); } };",
  "export function setup() {",
  '  onCommand("long", () => report(() => /^[ab]*c.*?$/.test("ab".repeat(1000) + "c".repeat(1000))));',
  '  onCommand("deep", () => report(() => /^(a|b)*$/.test("ab".repeat(1000))));',
  '  onCommand("slow", () => report(() => /^(a+)+$/.test("a".repeat(60) + "!")));',
  '  onCommand("often", () => report(() => "aaaaaaaaaaa!".repeat(200).replace(/(a+)+b|!/g, "") !== ""));',
  '  onCommand("nested", () => report(() => { let list: unknown[] = []; for (let i = 0; i < 200; i++) list = [list]; return structuredClone(list) !== list; }));',
  '  onCommand("clock", () => report(() => wallMs() > 1e12 && Math.abs(Date.now() - wallMs()) < 50));',
  "}",
];

test.each(["virtual", "pico"] as const)(
  "on the board %s, input at worst causes a RangeError",
  SLOW,
  async (board) => {
    const path = write(SOURCE, { language: "typescript", capabilities: ["commands", "log"] });
    const { gateway, clock } = await (await buildFirmware(path, { board })).start();
    for (const name of ["long", "deep", "slow", "often", "nested", "clock"]) await gateway.command(name);
    await clock.advance(200);
    expect(gateway.logs()).toEqual(["true", "RangeError", "RangeError", "RangeError", "true", "true"]);
  },
);
