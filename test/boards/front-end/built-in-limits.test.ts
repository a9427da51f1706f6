// @module-tag slow
/** What input can do to regular expressions, lengths and copies of objects, and which time a Date shows. */
import { expect, test } from "vitest";
import { BOARDS_BY_TIER } from "../../support/boards/tier-boards.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { collectingDraft, quickFirmware } from "../../support/typescript/drafts.ts";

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

test.each(BOARDS_BY_TIER)("on the board %s, input at worst causes a RangeError", SLOW, async (board) => {
  const path = write(SOURCE, { language: "typescript", capabilities: ["commands", "log"] });
  const { gateway, clock } = await (await quickFirmware(path, board)).start();
  for (const name of ["long", "deep", "slow", "often", "nested", "clock"]) await gateway.command(name);
  await clock.advance(200);
  expect(gateway.logs()).toEqual(["true", "RangeError", "RangeError", "RangeError", "true", "true"]);
});

/** Each has the largest length that fits into 65,520 bytes, and a way to ask for the length `n`. */
const SIZED = [
  [65_520, "new Uint8Array(n)"],
  [32_760, "new Int16Array(n)"],
  [16_380, "new Float32Array(n)"],
  [8190, "new Float64Array(n)"],
  [8190, "new Float64Array(new Uint8Array(n))"],
  [65_520, "new Uint8Array(new ArrayBuffer(n))"],
  [8190, "new Array(n)"],
  [8190, "((list: number[]) => ((list.length = n), list))([])"],
  [32_760, "'x'.repeat(n)"],
  [32_760, "'abc'.padStart(n)"],
  [32_760, "'abc'.padEnd(n, 'xy')"],
] as const;

test("a length of more than 65,520 bytes throws a RangeError, wherever it comes from", SLOW, async () => {
  // The compiler leaves out the checks that it can disprove, so it gets to know more and more about `n`.
  const lengthsFrom = (most: number) => [
    `JSON.parse("${most + 1}")`,
    `Uint16Array.of(${most + 1}, 0)[0] | 0`,
    `${most + 1}`,
  ];
  const cases = SIZED.flatMap(([most, made]) =>
    [`${most}`, ...lengthsFrom(most)].map((length) => `() => { const n = ${length}; return ${made}; },`),
  );
  const path = write(
    [
      'import { every } from "tardigrade/firmware";',
      "const cases: (() => ArrayLike<unknown>)[] = [",
      ...cases,
      "];",
      "export function setup() {",
      "  every(100, () => {",
      "    const run = cases.shift();",
      "    try { if (run) console.log(run().length); } catch (error) { console.log((error as Error).name); }",
      "  });",
      "}",
    ],
    { language: "typescript", layout: "large", heapBytes: 150_000 },
  );
  const { gateway, clock } = await (await collectingDraft(path)).start();
  await clock.advance("5s");
  expect(gateway.logs()).toEqual(
    SIZED.flatMap(([most]) => [`${most}`, ...lengthsFrom(most).map(() => "RangeError")]),
  );
});
