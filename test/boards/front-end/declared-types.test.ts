// @module-tag slow
/** Strict TypeScript without `as` or `any` gives what Node gives, also where its types are wrong. */
import { expect, test } from "vitest";
import { byTier } from "../../support/tier.ts";
import { Comparison } from "../../support/typescript/compare.ts";
import { translation } from "../../support/typescript/drafts.ts";

const SLOW = { timeout: 120_000 };
/** `doubled` is where a wrong type would show. Its value also passes through a Map. */
const PRELUDE = `import { show } from "./show.ts";
const [numbers, texts] = [new Map<string, number>(), new Map([["unit", "V"]])];
function doubled(value: number) {
  numbers.set("last", value);
  show(value + value, numbers.get("last"), texts.size);
}
`;
const EVERYTHING = `const inner = new Set([1]);
class Everything {
  size = 9; has() { return true; } forEach() {} keys() { return inner.keys(); }
  values() { return inner.values(); }
  entries() { return inner.entries(); } [Symbol.iterator]() { return inner.values(); }
}
`;
const moduleOf = (code: string): string =>
  `${PRELUDE}${EVERYTHING}export async function run() {\ndoubled(0);\n${code}\n}`;

/** One such place changes how the whole app is compiled, so each needs an app of its own. */
const UNSOUND = {
  "an element after shift()": `const tokens: (string | number)[] = [7, "set"];
    if (typeof tokens[0] === "number") { tokens.shift(); doubled(tokens[0]); }`,
  "an entry after a call": `const state: Record<string, number | string> = {};
    const reset = () => { state["air"] = "pending"; };
    state["air"] = 21; reset(); doubled(state["air"]);`,
  "a property after an await": `const box: { value: number | string } = { value: 1 };
    Promise.resolve().then(() => { box.value = "late"; });
    if (typeof box.value === "number") { await 0; const { value } = box; doubled(value); }`,
  "a property that changes through another name": `const box: { value: number | string }
      = { value: 1 }, same = box;
    if (typeof box.value === "number") for (const _ of [1, 2]) { doubled(box.value); same.value = "other"; }`,
  "a variable that a closure changes": `type State = { kind: "on"; value: number }
      | { kind: "off"; value: string };
    let state: State = { kind: "on", value: 1 };
    [1].forEach(() => { state = { kind: "off", value: "none" }; });
    doubled(state.value);`,
  "the entries of a wider object": `const settings = { name: "porch", limit: 5 };
    const limits: { limit: number } = settings;
    for (const [, value] of Object.entries(limits)) doubled(value);`,
  "a hidden property that a spread copies": `const wide = { low: 1, high: "many" };
    const narrow: { low: number } = wide;
    doubled({ high: 2, ...narrow }.high);`,
  "a hidden property that becomes optional": `const wide = { low: 1, high: "many" };
    const narrow: { low: number } = wide;
    const range: { low: number; high?: number } = narrow; doubled(range.high ?? 0);`,
  "a hidden property that `in` finds": `const wide = { low: 1, high: "many" };
    const read = (one: { low: number } | { high: number }) => doubled("high" in one ? one.high : 0);
    read(wide);`,
  "an array under a wider type": `const list = [1], mixed: (number | string)[] = list;
    mixed.push("two"); list.forEach(doubled);`,
  "a Map under a wider type": `const mixed: Map<string, number | string> = numbers;
    mixed.set("first", "one"); doubled(numbers.get("first") ?? 0);`,
  "an inner object under a wider type": `const outer = { inner: { value: 1 } };
    const mixed: { inner: { value: number | string } } = outer;
    mixed.inner.value = "one"; doubled(outer.inner.value);`,
  "a method under a wider type": `const sink: { take(value: number | string): void } = { take: doubled };
    sink.take("one");`,
};

const SOUND = {
  "a match as an object with an index": `const at = (found: { index: number }) => doubled(found.index);
    const match = /b/.exec("ab"); if (match) at(match); at({ index: 4 });`,
  "an own class as a ReadonlySet": `const count = (set: ReadonlySet<number>) => doubled(set.size);
    count(inner); count(new Everything());`,
  "a narrowing that no call changes": `const box: { value: number | string } = { value: 1 };
    if (typeof box.value === "number") { doubled(box.value); doubled(box.value); }
    box.value = "done";`,
  "a change in another branch": `type State = { kind: "on"; level: number } | { kind: "off" };
    const lamp: { state: State } = { state: { kind: "off" } };
    const turnOn = () => { lamp.state = { kind: "on", level: 3 }; };
    for (const _ of [1, 2]) switch (lamp.state.kind) {
      case "off": turnOn(); break;
      case "on": doubled(lamp.state.level);
    }`,
  "a wider type that is only read": `const list = [1], mixed: (number | string)[] = list;
    list.push(2); show(mixed.join()); list.forEach(doubled);`,
  "the entries of an object that hides nothing": `const range = { low: 1, high: 2 };
    for (const [, value] of Object.entries(range)) doubled(value);`,
};

const CASES = Object.entries({ ...UNSOUND, ...SOUND });

test.each(Object.entries(UNSOUND))("%s makes the build distrust declared types", SLOW, (_, code) => {
  using comparison = new Comparison(moduleOf(code));
  const { diagnostics, text } = translation(comparison.folder);
  expect([diagnostics, text.includes("not of its declared type")]).toEqual([[], false]);
});

// The front end's verdict decides the outcome, so only the hunt builds and runs every case.
test.each(byTier({ short: CASES.filter((_, at) => at % 14 === 0), hunt: CASES }))(
  "%s shows what Node shows",
  SLOW,
  async (_, code) => {
    using comparison = new Comparison(moduleOf(code), { isDraft: true });
    const expected = await comparison.inNode();
    expect(expected.run?.join()).toMatch(/^(?!.*threw).+/);
    expect(await comparison.onBoard("virtual")).toEqual(expected);
  },
);

test.each(Object.entries(SOUND))("%s keeps the smaller code that declared types give", SLOW, (_, code) => {
  using comparison = new Comparison(moduleOf(code));
  expect(translation(comparison.folder).text.includes("not of its declared type")).toBe(true);
});

test("an app that cannot be compiled without its types builds with a warning", SLOW, () => {
  // All maps share a slot, so the call seems to create an Output, which a callback must not do.
  using comparison = new Comparison(
    moduleOf(`${UNSOUND["an element after shift()"]}
    const lamps = new Map([["hall", { open: () => new Output(2) }]]);
    const doors = new Map([["hall", { isLocked: false, open: () => 1 }]]);
    show(lamps.size, doors.get("hall")?.open());`).concat('import { Output } from "tardigrade/firmware";'),
  );
  const { diagnostics, warnings } = translation(comparison.folder);
  expect(diagnostics).toEqual([]);
  expect(warnings).toEqual([expect.stringMatching(/^cases\.ts:\d+: This value may not be of the type/)]);
});
