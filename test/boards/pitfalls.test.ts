/** The warnings about AssemblyScript arithmetic that differs from TypeScript's. */
import { expect, test } from "vitest";
import { buildApp } from "../../boards/toolchain/build.ts";
import { appWriter } from "../support/boards/written-app.ts";

const write = appWriter();
const HEAD = [
  "const b: StaticArray<u8> = [0xde, 0xad]; const DAY_MS = 24 * 60 * 60 * 1000;",
  "let raw = 30000; let count: u64 = 3; let real = 0.5; let whole = 0; let word: u32 = 0; let long: i64 = 0;",
  "function take(value: f64): void {}",
  "export function setup(): void {",
];
/** A row without words is right as it stands. */
const ROWS: readonly (readonly [statement: string, words?: RegExp])[] = [
  [
    "const volts: number = (raw / 65535) * 3.3;",
    /`raw \/ 65535` divides whole numbers.*f64\(raw\) \/ f64\(65535\)/,
  ],
  ["const percent = (raw / 65535) * 100; take(percent);", /`raw \/ 65535` divides/],
  ["real = f64(count / 2);", /or u64\(count \/ 2\) if you mean that/],
  ["real += -(raw / 2) + 1;", /`raw \/ 2` divides/],
  ["if (raw / 7 > real) whole = 1;", /`raw \/ 7` divides/],
  ["real = f64(raw) / 65535;"],
  ["real = raw / 65535.0;"],
  ["real = f64(i32(raw / 60));"],
  ["const minutes: i32 = raw / 60; take(minutes);"],
  ["whole = raw / 60; long = raw / 60;"],
  ["real = f64(DAY_MS / 1000);"],
  [
    "word = (b[0] << 24) | b[1];",
    /`b\[0\] << 24` shifts a value of 8 bits by 24, which counts as 0.*u32\(b\[0\]\)/,
  ],
  ["word >>= 32;", /32 bits by 32/],
  ["long = raw << 40;", /32 bits by 40, which counts as 8.*u64\(raw\)/],
  ["word = b[0] << 4;", /computed in 8 bits, so the higher bits are lost/],
  ["word = (u32(b[0]) << 24) | (b[1] >> 4);"],
  ["b[0] = b[1] << 4; whole = 1 << 31; count <<= 40;"],
  [
    "const month = 30 * 24 * 60 * 60 * 1000;",
    /is 2592000000, which does not fit i32, so it becomes -1702967296/,
  ],
  ["const year = 365 * DAY_MS * 2;", /^`365 \* DAY_MS \* 2` is 63072000000/],
  ["const wide: i64 = 30 * 24 * 60 * 60 * 1000; real = 30.0 * DAY_MS; long = i64(30) * DAY_MS;"],
  ["word = word * 16777619;"],
];

test("each trap is reported once with its line, and right code is not", async () => {
  const path = write([...HEAD, ...ROWS.map(([statement]) => statement), "}"]);
  const { warnings } = await buildApp({ path, board: "virtual", isDraft: true });
  const told = warnings.map((warning) => /app\.ts:(\d+): (.*)/.exec(warning)?.slice(1));
  expect(told).toEqual(
    ROWS.flatMap(([, words], at) =>
      words ? [[`${HEAD.length + at + 1}`, expect.stringMatching(words)]] : [],
    ),
  );
});
