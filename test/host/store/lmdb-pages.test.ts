/** The reader of damaged LMDB files, on pages that the test lays out by hand. */
import { expect, test } from "vitest";
import { type KeyRange, LmdbPages } from "../../../host/store/lmdb-pages.ts";
import { textOf } from "../../support/small-fakes.ts";

const [BRANCH, LEAF, OVERFLOW, META] = [1, 2, 4, 8];
/** A number is a child page in a branch, and in a leaf the page of a big value with three bytes. */
type PageNode = readonly [key: string, value: string | number];

/**
 * Returns a file whose newest commit, number 7, has the root 2 with the leaves 3 and 4. Page 5 has the big
 * value of "n", and page 6 is a leaf that commit 6 has left behind. Each node takes 32 bytes from byte 100.
 */
function laidOut(pageBytes = 4096) {
  const bytes = Buffer.alloc(7 * pageBytes);
  const page = (number: number, flags: number, commit: number, nodes: readonly PageNode[] = []) => {
    const own = bytes.subarray(number * pageBytes);
    own.writeUInt32LE(number, 0);
    own.writeUInt32LE(commit, 8);
    own.writeUInt16LE(flags, 18);
    own.writeUInt16LE(2 * nodes.length, 20);
    for (const [index, [key, value]] of nodes.entries()) {
      const at = 100 + 32 * index;
      const isBig = flags === LEAF && typeof value === "number";
      own.writeUInt16LE(at - 24, 24 + 2 * index);
      own.writeUInt32LE(typeof value === "string" ? value.length : isBig ? 3 : value, at);
      own.writeUInt16LE(Number(isBig), at + 4);
      own.writeUInt16LE(key.length, at + 6);
      own.write(`${key}${typeof value === "string" ? value : String.fromCharCode(value)}`, at + 8);
    }
    return own;
  };
  for (const [number, entries, root] of [
    [0, 2, 6],
    [1, 4, 2],
  ] as const) {
    const meta = page(number, META, 0);
    for (const [at, word] of [
      [24, 0xbeef_c0de],
      [128, entries],
      [136, root],
      [152, 6 + number],
    ] as const)
      meta.writeUInt32LE(word, at);
  }
  page(2, BRANCH, 7, [
    ["", 3],
    ["m", 4],
  ]);
  page(3, LEAF, 7, [
    ["a", "1"],
    ["b", "2"],
  ]);
  page(4, LEAF, 7, [
    ["m", "3"],
    ["n", 5],
  ]);
  page(5, OVERFLOW, 7).write("big", 24);
  page(6, LEAF, 6, [
    ["a", "old"],
    ["z", "deleted"],
  ]);
  const open = () =>
    new LmdbPages({ sizeBytes: bytes.length, read: (at, length) => bytes.subarray(at, at + length) });
  return { bytes, open };
}

const shown = (entries: Iterable<{ key: string; read(): Uint8Array }>) =>
  [...entries].map(({ key, read }) => `${key}=${textOf(read())}`).join(" ");

test.each([4096, 8192, 16_384, 32_768, 65_536])(
  "pages of %i bytes give the newest commit without gaps",
  (pageBytes) => {
    const [pages, gaps] = [laidOut(pageBytes).open(), []];
    expect([pages.commit, shown(pages.current(gaps)), gaps]).toEqual([7, "a=1 b=2 m=3 n=big", []]);
  },
);

test.each([
  ["the newest meta page's magic", 1, 24, 0, "a=old z=deleted", ""],
  ["the newest meta page's flags", 1, 18, LEAF, "a=old z=deleted", ""],
  ["the count of entries", 1, 128, 5, "a=1 b=2 m=3 n=big", "..end"],
  ["a root beyond the file", 1, 136, 7, "", "..end"],
  ["a branch without nodes", 2, 20, 0, "", "..end"],
  ["a branch with an empty key", 2, 138, 0, "", "..end"],
  ["a branch that points to itself", 2, 132, 2, "a=1 b=2", "m..end"],
  ["a leaf's number", 3, 0, 9, "m=3 n=big", "..m"],
  ["a leaf without nodes", 3, 20, 0, "m=3 n=big", "..m"],
  ["a node within the list of nodes", 3, 24, 3, "b=2 m=3 n=big", "..m"],
  ["a node beyond its page", 3, 24, 4065, "b=2 m=3 n=big", "..m"],
  ["a key beyond its page", 3, 106, 3989, "b=2 m=3 n=big", "..m"],
  ["an empty key", 3, 106, 0, "b=2 m=3 n=big", "..m"],
  ["a key that is not UTF-8", 3, 108, 0xff, "b=2 m=3 n=big", "..m"],
  ["a key of the next leaf", 3, 108, 0x6d, "b=2 m=3 n=big", "..m"],
  ["a value beyond its page", 3, 100, 3988, "b=2 m=3 n=big", "..m"],
  ["a big value of more than 64 MiB", 4, 134, 1024, "a=1 b=2 m=3", "m..end"],
  ["a big value's page that is newer", 5, 8, 8, "a=1 b=2 m=3", "m..end"],
  ["a big value's page of another kind", 5, 18, BRANCH, "a=1 b=2 m=3", "m..end"],
])("%s costs only the entries that depend on it", (_what, page, at, word, entries, missing) => {
  const { bytes, open } = laidOut();
  const gaps: KeyRange[] = [];
  bytes.writeUInt16LE(word, page * 4096 + at);
  expect(shown(open().current(gaps))).toBe(entries);
  expect(gaps.map(({ from, to }) => `${from}..${to === "\uffff" ? "end" : to}`).join()).toBe(missing);
});

test("a value may end with its page, and a search of all pages gives the newest wanted copy of each key", () => {
  const { bytes, open } = laidOut();
  expect(shown(open().anywhere(({ key }) => key !== "b"))).toBe("a=1 m=3 n=big z=deleted");
  expect(shown(open().anywhere(({ read }) => textOf(read()) === "old"))).toBe("a=old");
  bytes.writeUInt16LE(3987, 3 * 4096 + 100);
  expect([...open().current([])].map(({ read }) => read().length)).toEqual([3987, 1, 1, 3]);
});
