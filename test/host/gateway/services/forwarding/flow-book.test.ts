/** The forwarder's open packets, and the bytes in which its journal keeps them. */
import { expect, test, vi } from "vitest";
import {
  type Done,
  FlowBook,
  type FlowChange,
  type FlowEvents,
} from "../../../../../host/gateway/services/forwarding/flow-book.ts";
import {
  encodeFlow,
  type Flow,
  imageOf,
  NOTHING,
  replay,
  TYPE,
} from "../../../../../host/gateway/services/forwarding/forwarder-records.ts";
import { concat } from "../../../../../protocols/bytes.ts";
import { crc32 } from "../../../../../protocols/crc.ts";
import { codeOf, fake, hex, hexOf, range } from "../../../../support/small-fakes.ts";

const flow = (messageId: number, offset: number, more: Partial<Flow> = {}): Flow => ({
  state: "publish",
  messageId,
  offset,
  topic: "t",
  payload: Uint8Array.of(1, 2),
  ...more,
});

class Book extends FlowBook {
  readonly unique = "";
  readonly session = undefined;
  readonly written: string[] = [];
  setSession(): void {}
  outstanding(): void {}
  async close(): Promise<void> {}
  protected write(changes: readonly FlowChange[], done?: Done): void {
    this.written.push(changes.map(({ type, flow }) => `${type} ${flow.messageId}`).join());
    done?.();
  }
}

function open(flows: Flow[], events: Partial<FlowEvents> = {}) {
  const [onRemoved, onAside, done] = [vi.fn(), vi.fn(), vi.fn()];
  return { book: new Book({ onRemoved, onAside, ...events }, flows, 20), onRemoved, onAside, done };
}

test("a packet that is sent again keeps its place, and a new one under its id goes to the end", () => {
  const { book, done, onRemoved } = open([flow(1, 10), flow(2, 20)]);
  book.put(flow(1, 0), -1, done);
  book.put(flow(1, 0, { state: "pubrel" }), -1, done);
  book.put(flow(9, 0, { state: "pubrel" }), -1, done);
  expect([book.openOffsets, book.lastOffset, book.get(1)?.state]).toEqual([[10, 20], 20, "pubrel"]);
  book.put(flow(1, 0), 30, done);
  book.put(flow(3, 0), -1, done);
  book.put(flow(4, 0), 0, done);
  expect([book.openOffsets, book.lastOffset, done.mock.calls.length]).toEqual([[20, 30, -1, 0], 30, 6]);
  book.remove(1);
  book.remove(1);
  expect([book.written, onRemoved.mock.calls]).toEqual([
    ["publish 1", "pubrel 1", "publish 1", "publish 3", "publish 4", "removed 1"],
    [[30]],
  ]);
});

test("a record is done when the last of its pieces is", () => {
  const { book, done, onRemoved } = open([flow(1, 10)]);
  book.replace(1, [flow(2, 0), flow(3, 0)], done);
  book.replace(1, [], done);
  book.remove(2);
  expect([book.written[0], done.mock.calls, onRemoved.mock.calls]).toMatchObject([
    "part 2,part 3,removed 1",
    [[], [{ code: "INTERNAL" }]],
    [],
  ]);
  book.remove(3);
  expect(onRemoved.mock.calls).toEqual([[10]]);
});

test("a refused packet is set aside once, until it is dropped or sent again", () => {
  const { book, onAside, done } = open([flow(1, 10), flow(2, 20), flow(3, 30)]);
  expect([2, 2, 3, 9].map((id) => book.refuse(id, fake({})))).toEqual(["aside", "aside", "aside", "aside"]);
  expect([book.aside, book.outstandingCount, book.openOffsets, onAside.mock.calls.length]).toEqual([
    { count: 2, bytes: 4 },
    1,
    [10],
    2,
  ]);
  book.put(flow(3, 0), -1, done);
  expect([book.dropAside(), book.dropAside(), book.aside]).toEqual([20, -1, { count: 0, bytes: 0 }]);
});

test("only batches get another topic", () => {
  const { book } = open([flow(1, 10), flow(2, 20, { topic: "a/bridge/batch" })]);
  book.readdressBatches("b");
  expect([book.get(1)?.topic, book.get(2)?.topic]).toEqual(["t", "b"]);
});

const EMPTY = imageOf(NOTHING, 5);
const journal = (...records: [keyof typeof TYPE, Flow][]) =>
  concat([EMPTY, ...records.map(([type, one]) => encodeFlow(TYPE[type], one, 5))]);
const BARE = { topic: "", payload: new Uint8Array() };

test("the bytes are those of the format", () => {
  expect(hexOf(EMPTY.subarray(0, 12))).toBe("544657440200000005000000");
  const record = encodeFlow(TYPE.publish, flow(258, 2), 5);
  expect([hexOf(record.subarray(0, 4)), hexOf(record.subarray(8))]).toEqual([
    "10000000",
    hexOf(hex("01 0201 0000000000000040 0100 74 0102")),
  ]);
  expect(
    (["pubrel", "removed", "cursor", "refused", "part"] as const).map(
      (type) => journal([type, flow(1, 1)])[EMPTY.length + 8],
    ),
  ).toEqual([2, 3, 4, 5, 6]);
});

test("an image has everything that a journal held", () => {
  const flows = [
    flow(1, 10),
    flow(2, 20, { state: "pubrel" }),
    flow(3, 30, { state: "refused" }),
    flow(4, 40, { state: "pubrel", ...BARE }),
  ];
  const content = {
    flows: new Map(flows.map((one) => [one.messageId, one])),
    lastOffset: 99,
    session: "s",
    unique: "u",
  };
  expect(replay(imageOf(content, 7))).toEqual(content);
  expect(replay(EMPTY)).toEqual({ flows: new Map(), lastOffset: -1 });
});

test.each<[[keyof typeof TYPE, Flow][], number[]]>([
  [
    [
      ["publish", flow(1, 10)],
      ["publish", flow(2, 20)],
      ["publish", flow(1, 10)],
    ],
    [1, 2],
  ],
  [
    [
      ["publish", flow(1, 10)],
      ["publish", flow(2, 20)],
      ["publish", flow(1, 30)],
    ],
    [2, 1],
  ],
  [
    [
      ["publish", flow(1, 10)],
      ["part", flow(2, 10)],
    ],
    [1],
  ],
  [
    [
      ["publish", flow(1, 10)],
      ["part", flow(2, 10)],
      ["removed", flow(1, 10, BARE)],
    ],
    [2],
  ],
  [
    [
      ["part", flow(2, 10)],
      ["removed", flow(1, 10)],
      ["removed", flow(2, 10)],
      ["refused", flow(3, 10)],
    ],
    [],
  ],
])("the records of row %# leave their packets in order", (records, ids) => {
  expect([...replay(journal(...records)).flows.keys()]).toEqual(ids);
});

test("reading ends at any damage, and a later version is refused", () => {
  const whole = journal(["publish", flow(1, 10)]);
  for (const at of range(whole.length))
    expect([
      replay(whole.subarray(0, at)).flows.size,
      replay(whole.with(at, (whole[at] ?? 0) ^ 1)).flows.size,
    ]).toEqual([0, 0]);
  const ofVersion = (version: number) => {
    const bytes = whole.with(4, version);
    new DataView(bytes.buffer).setUint32(12, crc32(bytes.subarray(0, 12)), true);
    return codeOf(() => replay(bytes));
  };
  expect([0, 1, 3].map(ofVersion)).toEqual(["FORMAT_VERSION", undefined, "FORMAT_VERSION"]);
});
