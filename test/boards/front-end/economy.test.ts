// @module-tag slow
/** An app pays only for what it needs. representations.test.ts checks that its results stay those of Node. */
import { dirname } from "node:path";
import { expect, test } from "vitest";
import { appWriter } from "../../support/boards/written-app.ts";
import { apiAppWriter } from "../../support/typescript/app-api.ts";
import { translation } from "../../support/typescript/drafts.ts";

const write = appWriter();
const writeWithApi = apiAppWriter();

test("rest parameters and objects that do not escape need no heap", { timeout: 120_000 }, () => {
  const path = write(
    [
      `import { every, event, setting } from "tardigrade/app";
      const bytes = new Uint8Array(64), limit = setting("limit", 8);
      let length = 0;
      function put(...values: number[]) { for (const value of values) bytes[length++] = value; }
      const head = (at: number) => (at > 0 ? { major: bytes[at] >> 5, value: at } : { major: 0 });
      function halves(word: number): [number, number] { return [word >> 8, word & 0xff]; }
      class Counter { add({ major }: { major: number }) { put(major); } }
      const counter = new Counter();
      export function setup() {
        every(10, () => {
          const [high, low] = halves(limit.value), first = head(low);
          put(high, low, first.value ?? head(1).major);
          counter.add(head(high));
          for (let at = 0; at < length; at++) bytes[at] ^= 1;
          event("sent", { value: length });
        });
      }`,
    ],
    { language: "typescript" },
  );
  const { heapBytes, text } = translation(dirname(path));
  expect(heapBytes).toBe(0);
  expect(text).not.toContain("newArray");
  // The quick version of the loop has a counter of its own.
  expect(text).toMatch(/\bat\$\d+: i32/);
});

test("a command has no dictionary, and no code for strings that it does not declare", {
  timeout: 120_000,
}, () => {
  const path = write(
    [
      `import { command } from "tardigrade/app";
      export function setup() {
        command("dose", { ml: { type: "number", min: 1, max: 50 } }, ({ ml }) => ml);
        command("fan", { on: { type: "boolean" } }, ({ on }) => on);
      }`,
    ],
    { language: "typescript" },
  );
  const { text } = translation(dirname(path));
  expect(text).toContain("commandArgument$sdk");
  expect(text.match(/Dictionary|KeyIterator|stringOfText|takeException|bindCallback/g)).toBeNull();
});

test("a local instance needs no heap, and older counters get a plain copy", { timeout: 120_000 }, () => {
  const path = write(
    [
      `import { every, event } from "tardigrade/app";
      const bytes = new Uint8Array(64);
      let used = 0;
      class Reader {
        #at = 0;
        constructor(private readonly source: Uint8Array) {}
        get isDone() { return this.#at >= this.source.length; }
        next() { return this.source[this.#at++]; }
        skipZeros() { while (this.source[this.#at] === 0) this.#at++; }
      }
      class Writer { length = 0; fill() { do bytes[this.length++] = 1; while (this.length % 8); } }
      const writer = new Writer();
      export function setup() {
        every(10, () => {
          const reader = new Reader(bytes);
          reader.skipZeros();
          while (bytes[used] > 0) used++;
          writer.fill();
          if (!reader.isDone) event("first", { value: reader.next() + used });
        });
      }`,
    ],
    { language: "typescript" },
  );
  const { heapBytes, text } = translation(dirname(path));
  expect(heapBytes).toBe(0);
  // A member of a local object, a global and a field have one each. Each is written before its loop and in it.
  expect(new Set(text.match(/\bcounter\$\d+(?=: i32)/g)).size).toBe(3);
  expect(text.match(/\bcounter\$\d+ = /g)).toHaveLength(6);
});

test("declarations that run only at the start do not test for it, or for errors", {
  timeout: 120_000,
}, () => {
  const path = write(
    [
      `import { command, metric, state } from "tardigrade/app";
      const level = metric("level", "m"), isOpen = state("isOpen", false);
      export function setup() { command("read", {}, () => { level.record(1); return isOpen.value; }); }`,
    ],
    { language: "typescript" },
  );
  const { text } = translation(dirname(path));
  expect(text).toContain("CATCHES: bool = true");
  expect(text).not.toMatch(/requireSetup|if \(\$\.isThrown\)/);
});

test.each([
  [
    "a state is not tested against a range that it does not declare",
    `const limit = state("limit", 8, { isSettable: true });
    export function setup() { every(10, () => console.log(limit.value.toFixed(1))); }`,
    /isAtMost/g,
  ],
  [
    "the readers of a sensor take turns without arrays or the constructor of Promise",
    `const air = new Dht22(2);
    export function setup() { every(5000, async () => { await air.measure(); }); }`,
    /newArray|PromiseObject_construct\b/g,
  ],
])("%s", { timeout: 120_000 }, (_, source, needless) => {
  const { diagnostics, text } = translation(dirname(writeWithApi(source)));
  expect(diagnostics).toEqual([]);
  expect(text.match(needless)).toBeNull();
});

test("an app has Node's sort and Node's longer messages only if it could notice others", {
  timeout: 120_000,
}, () => {
  const textOf = (code: string): string => {
    const source = `import { setting } from "tardigrade/app";
      const level = setting("level", 8);
      export function setup() { const whole = [level.value | 0, 1], view = () => new DataView(new ArrayBuffer(1), level.value); ${code} }`;
    return translation(dirname(write([source], { language: "typescript" }))).text;
  };
  const plain = textOf(
    `whole.sort((a, b) => b - a); [...whole].sort(); try { view(); } catch (error) { console.log((error as Error).name); }`,
  );
  expect(plain).not.toMatch(/sortedPositions|outsideMessage/);
  const noticing = textOf(
    `[level.value / level.value, 1].sort((a, b) => a - b); try { view(); } catch (error) { console.log((error as Error).message); }`,
  );
  expect(noticing).toContain("sortedPositions");
  expect(noticing).toContain("outsideMessage");
});
