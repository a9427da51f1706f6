// @module-tag slow
// @module-tag release
/** Crashes that Node cannot show, or in which the optimizer has merged code, have an exact line or none. */
import { expect, test } from "vitest";
import { BOARDS_BY_TIER } from "../../support/boards/tier-boards.ts";
import { CrashingCases } from "../../support/typescript/crash-lines.ts";

const SOURCE = `import { sleep } from "tardigrade/app";
import { timeout } from "tardigrade/policy";
const zones = [{ litres: 1 }];
let sum = 0;
function assert(isTrue: boolean): void {
  if (!isTrue) throw new Error("Assertion failed"); // asserts
}
async function check(index: number): Promise<void> {
  await sleep(1);
  assert(index !== 0); // tank
  assert(index !== 1); // pump
}
async function spin(index: number): Promise<void> {
  sum += 1;
  for (;;) { // spins
    if (zones.length > index) await sleep(1); // spins
  } // spins
}
function search(depth: number): number {
  const text = zones.length + depth;
  sum += text;
  return search(depth + 1) + search(text); // recurses
}
function read(at: number): void {
  console.log(\`zone \${at} of \${zones.length}\`);
  sum += zones[at].litres; // reads
}
function choose(index: number): void {
  if (index % 2 === 0)
    read(index); // even
  else
    read(sum + 9); // odd
}
const limit = timeout({ ms: 100 });
export function crash(index: number): void {
  if (index < 2) void check(index);
  if (index === 2) void spin(index);
  if (index === 3) sum = search(index);
  if (index === 4 || index === 5) choose(index);
  if (index === 6) void limit.execute(() => new Promise<void>(() => {}));
  if (index === 7) read(0);
  sum += \`\${index}\`.length;
}
`;
const linesOf = (comment: string): number[] =>
  SOURCE.split("\n").flatMap((line, at) => (line.endsWith(`// ${comment}`) ? at + 1 : []));
const place = (comment: string): string => `cases.ts:${linesOf(comment)[0]}`;

// random-lines.test.ts has the short case of machine code.
test.each(BOARDS_BY_TIER)("on the board %s", { timeout: 300_000 }, async (board) => {
  using cases = new CrashingCases(SOURCE, 7);
  const [tank, pump, hang, overflow, even, odd, timedOut] = await cases.onBoard(
    board,
    await cases.build(false),
  );
  expect([tank, pump]).toMatchObject(
    ["tank", "pump"].map((call) => ({ place: place("asserts"), calledAt: place(call) })),
  );
  expect(tank?.crash).not.toBe(pump?.crash);
  expect(hang?.frames?.[0]?.name).toBe("spin()");
  expect([undefined, ...linesOf("spins").map((line) => `cases.ts:${line}`)]).toContain(hang?.place);
  expect(overflow).toMatchObject({ reason: "stack-overflow", place: place("recurses") });
  for (const [name, record] of Object.entries({ even, odd })) {
    const lines = record?.frames?.flatMap((frame) => (frame.name === "choose()" ? (frame.line ?? []) : []));
    expect(record?.place).toBe(place("reads"));
    expect([[], linesOf(name)]).toContainEqual(lines);
  }
  // The policy's own timer has ended the call, and no line of the app waits for it.
  expect(timedOut?.reason).toBe("exception");
  expect(timedOut?.place).toBeUndefined();
});
