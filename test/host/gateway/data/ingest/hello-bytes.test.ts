/** The bytes that stand before a hello in the log, and a device's past settings in the state. */
import { expect, test } from "vitest";
import { helloBytes, readHello, writeHello } from "../../../../../host/gateway/data/ingest/hello-bytes.ts";
import type { RecordBody } from "../../../../../host/gateway/data/ingest/record.ts";
import { keepPast, pastOf } from "../../../../../host/gateway/data/state/device-past.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";
import { hex, hexOf } from "../../../../support/small-fakes.ts";

const GAP = { boot: 3, from: 4, toBoot: 5, to: 6 } as const;
const GAP_HEX = "03000000 04000000 05000000 06000000";

test.each<[Partial<Parameters<typeof writeHello>[2]>, string]>([
  [{}, "00 00"],
  [
    {
      replaced: true,
      gaps: [
        { ...GAP, reason: "power-cut" },
        { ...GAP, reason: "elsewhere" },
      ],
    },
    `01 02 ${GAP_HEX} 00 ${GAP_HEX} 04`,
  ],
  [
    {
      gaps: [{ ...GAP, reason: "adopted" }],
      origins: [
        { boot: 7, originMs: 2 },
        { boot: 8, originMs: 1 },
      ],
    },
    `02 01 ${GAP_HEX} 02 02 07000000 0000000000000040 08000000 000000000000f03f`,
  ],
])("the head of row %# has the bytes of the format", (more, digits) => {
  const [told, bytes] = [
    { boot: 1, seq: 258, replaced: false, gaps: [], ...more },
    hex(`00 01000000 02010000 ${digits}`),
  ];
  const written = new Uint8Array(1 + helloBytes(told));
  writeHello(new DataView(written.buffer), 1, told);
  expect([hexOf(written), readHello(new DataView(bytes.buffer), 1)]).toEqual([
    hexOf(bytes),
    { ...told, bytes: bytes.length - 1 },
  ]);
});

const KEPT_MS = 400 * 86_400_000;

test.each<[string, (at: number) => object, number, unknown]>([
  [
    "reported",
    (at) => ({ type: "message", message: { kind: "shadow", entries: [{ key: "k", value: at }] } }),
    100,
    { k: 2 },
  ],
  [
    "desired",
    (at) => ({ type: "desired", shadow: { entries: [{ key: "k", value: at }] } }),
    KEPT_MS,
    { k: 2 },
  ],
  ["firmware", (at) => ({ type: "hello", hello: { app: "a", version: `${at}` } }), KEPT_MS, "a 2"],
  ["place", (at) => ({ type: "edit", edit: { place: `${at}` } }), KEPT_MS, "2"],
])(
  "the past of %s has each change, and the last of those that are too old",
  async (part, bodyAt, keptMs, value) => {
    const state = memoryState();
    const keep = (wallMs: number, at = wallMs) =>
      state.transaction((transaction) =>
        keepPast(transaction, { device: "d", stamp: 1n, wallMs, body: bodyAt(at) as RecordBody }, 100),
      );
    const since = () =>
      [0, 1, 2, 3, 4].map((timeMs) => Object(pastOf(state, "d", timeMs))[part]?.sinceMs ?? "-").join("");
    for (const wallMs of [0, 1, 2]) await keep(wallMs);
    await keep(4, 2);
    expect([pastOf(state, "d", 3), since()]).toEqual([
      { device: "d", timeMs: 3, [part]: { sinceMs: 2, value } },
      part === "firmware" ? "01222" : "01224",
    ]);
    await keep(keptMs + 2);
    expect(since().slice(0, 3)).toBe("-12");
  },
);
