/** Forms, tables, refusals and zones between an app and its gateway. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Exchange, type Forms, offsetsOf } from "../../host/model/app-data/exchange.ts";
import { checkedTable } from "../../host/model/app-data/forms.ts";
import { type StoredAppData, takeAppData } from "../../host/model/app-data/stored.ts";
import { digestOf, type Form, factsIn, readAppAnswer, textOfTable } from "../../protocols/app-data.ts";
import type { Shadow } from "../../protocols/messages.generated.ts";
import { seedOr } from "../support/tier.ts";

const text = (letter: string, value: string) => [letter.charCodeAt(0), value.length, ...Buffer.from(value)];
const number = (letter: string, value: number) => [
  letter.charCodeAt(0),
  0xfe,
  ...new Uint8Array(Float64Array.of(value).buffer),
];
const PLAN: Form = {
  kind: "list",
  name: "plan",
  fields: [
    { name: "at", type: "time" },
    { name: "grams", type: "number", min: 5, max: 500, default: 50 },
  ],
};
const PLAN_ITEMS = [
  text("L", "plan"),
  text("f", "at"),
  text("t", "time"),
  text("f", "grams"),
  text("t", "number"),
  number("n", 5),
  number("x", 500),
  number("d", 50),
].flat();

function report(value: string, { waiting = 0, forms = 0, zone = 0 }): Shadow {
  const facts = new Uint8Array(Uint32Array.of(waiting << 16, forms, zone).buffer);
  return { kind: "shadow", role: 1, version: 0, entries: [{ key: "plan", value }], facts };
}

test("the digest is FNV-1a, with the values of its specification", () => {
  expect(["", "a", "foobar"].map((one) => digestOf(Buffer.from(one)))).toEqual([
    0x811c9dc5, 0xe40c292c, 0xbf9cf968,
  ]);
});

test("no bytes make a reader throw", () => {
  const bytes = fc.tuple(fc.integer({ min: 0, max: 5 }), fc.uint8Array(), fc.nat(PLAN_ITEMS.length));
  const property = fc.property(bytes, ([type, noise, cut]) => {
    const answer = readAppAnswer(Uint8Array.of(type, 0, 1, ...PLAN_ITEMS.slice(0, cut), ...noise));
    expect(factsIn({ ...report("", {}), facts: noise }) === undefined).toBe(noise.length < 12);
    if (type === 1 && cut >= 6) expect(answer).toMatchObject({ form: { kind: "list", name: "plan" } });
  });
  fc.assert(property, { seed: seedOr(1), numRuns: 300 });
});

test.each([
  ['[{"grams":50,"at":"8:05"}]', { json: '[{"at":"08:05"}]' }],
  [[{ at: "23:59", grams: 7.5 }], { json: '[{"at":"23:59","grams":7.5}]' }],
  ["08:00=120", { problem: '"plan" must be JSON such as [{"at": …, "grams": …}].' }],
  [{ at: "08:00" }, { problem: expect.stringContaining("must be JSON such as [") }],
  [[{ at: "08:00" }, {}], { problem: 'In row 2 of "plan", at is missing.' }],
  [[{ at: "24:00" }], { problem: expect.stringContaining('a time of day such as "08:30", not "24:00"') }],
  [[{ at: "08:00", gram: 5 }], { problem: expect.stringContaining("did you mean grams?") }],
  [[{ at: "08:00", grams: "5" }], { problem: expect.stringContaining('from 5 to 500, not "5"') }],
])("the table %j is spelt in one way, or refused with its remedy", (given, result) => {
  expect(checkedTable(PLAN, given)).toEqual(result);
});

test.each([
  ["Europe/Berlin", ["1970-01-01T00:00 60", "2026-03-29T01:00 120", "2026-10-25T01:00 60"], 21],
  ["Australia/Lord_Howe", ["1970-01-01T00:00 660", "2026-04-04T15:00 630", "2026-10-03T15:30 660"], 21],
  ["America/Phoenix", ["1970-01-01T00:00 -420"], 1],
])("the offsets of %s are those of the IANA database", (zone, first, count) => {
  const bytes = Buffer.from(offsetsOf(zone, Date.UTC(2026, 6)));
  const at = (index: number) =>
    `${new Date(60_000 * bytes.readUint32LE(6 * index)).toISOString().slice(0, 16)} ${bytes.readUint16LE(6 * index + 4) - 1440}`;
  expect([first.map((_, index) => at(index)), bytes.length / 6]).toEqual([first, count]);
});

test("a gateway asks for one thing at a time, repeats what is lost, and rests when both agree", () => {
  const [sent, tables, offsets] = [[] as string[], new Map<string, string>(), Uint8Array.of(7)];
  let forms: Forms | undefined;
  const exchange = new Exchange({
    forms: () => forms,
    keepForms: (given) => (forms = given),
    table: (name) => tables.get(name),
    keepTable: (name, json) => tables.set(name, json),
    offsets: () => offsets,
    send: (bytes) => sent.push(bytes.subarray(0, 2).join()),
  });
  const json = '[{"at":"08:00"}]';
  const [name, agreed] = [textOfTable(json) as string, { forms: 9, zone: digestOf(offsets) }];
  for (const zone of [1, 1, agreed.zone]) exchange.takeReport(report(name, { ...agreed, zone }));
  exchange.repeat();
  exchange.take(Uint8Array.of(1, 0, 1, ...PLAN_ITEMS));
  exchange.take(Uint8Array.of(2, 0, ...Buffer.from("[]")));
  exchange.take(Uint8Array.of(2, 0, ...Buffer.from(json)));
  exchange.repeat();
  expect([sent.splice(0), forms?.list, [...tables]]).toEqual([
    ["4,0", "1,0", "1,0", "5,0"],
    [PLAN],
    [[name, json]],
  ]);
  exchange.takeReport(report(`receiving ${name}`, { ...agreed, waiting: 1 }));
  // An update has replaced the app with one that has no forms.
  exchange.takeReport(report("", {}));
  expect([sent, forms?.list]).toEqual([["2,0"], []]);
});

test("a row keeps the tables that its shadow names, and only the newest others", () => {
  const row = {
    desired: { entries: { plan: "t0" } },
    reported: { entries: { plan: "t1" } },
    appData: {} as StoredAppData,
  };
  for (let atMs = 0; atMs < 20; atMs += 1)
    takeAppData(row, { tables: { [`t${atMs}`]: { json: "[]", atMs } } });
  expect(Object.keys(row.appData.tables ?? {}).join(" ")).toBe("t0 t1 t12 t13 t14 t15 t16 t17 t18 t19");
});
