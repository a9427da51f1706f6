import { crc32 } from "node:zlib";
import { expect, test } from "vitest";
import { encodeMessage } from "../../protocols/message.ts";
import type { Hello, Shadow, ShortHello } from "../../protocols/messages.generated.ts";
import { longFormOf } from "../../protocols/short-hello.ts";

const PLACE = { boot: 0, session: 0, uptimeUs: 0, oldestBoot: 0, oldestSeq: 0 };
const SAID: Hello = {
  kind: "hello",
  major: 1,
  minor: 21,
  ...PLACE,
  board: "b",
  app: "a",
  version: "1",
  reason: 0,
  capabilities: 1,
  metrics: [],
  commands: [],
};
const REPORT: Shadow = { kind: "shadow", role: 1, version: 0, entries: [{ key: "on", value: true }] };
const checksum = crc32(Buffer.concat([SAID, REPORT].map((one) => encodeMessage(one))));
const short: ShortHello = {
  kind: "shortHello",
  boot: 8,
  session: 9,
  uptimeUs: 5,
  oldestBoot: 8,
  oldestSeq: 1,
  checksum,
};
const last = {
  hello: { ...SAID, boot: 7, session: 3, lostBoot: 6, lostTo: 99 },
  shadow: { ...REPORT, version: 4, hlc: 77n, changes: Uint8Array.of(0, 1, 0, 0, 0, 0) },
};

test("the long form has the new session, and neither the loss nor the times of the boot before", () => {
  const { kind, checksum: _, ...place } = short;
  expect(longFormOf(short, last)).toEqual({
    hello: { ...SAID, ...place, reason: 1 },
    shadow: { ...REPORT, version: 4 },
  });
});

test("copies that differ from what the board would say are not used", () => {
  const others = [
    { ...last, hello: { ...last.hello, version: "2" } },
    { ...last, shadow: { ...REPORT, entries: [{ key: "on", value: false }] } },
    { hello: last.hello },
  ];
  expect(others.map((other) => longFormOf(short, other))).toEqual([undefined, undefined, undefined]);
});
