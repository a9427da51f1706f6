/** How generated forms read what people type, and where they show the gateway's errors. */
import { expect, test, vi } from "vitest";
import { problemsIn, readForm, valueFrom } from "../../host/ui/forms/values.ts";
import { expressionOf } from "../../host/ui/pages/setup/rules/clauses.ts";
import { fieldText, numberIn } from "../../host/ui/typed-number.ts";

test.each(["1,5,0", "1.2,3", "5 °C", "0x10", "1e999", "10 00"])("%s is refused as a number", (text) => {
  expect(() => valueFrom(text, { type: "number" })).toThrow("Enter ");
});

test.each([
  ["en-US", { "4,5": 4.5, "0,500": 0.5, "1,500": 1500, "1.050": 1.05, "−1 000": -1000 }],
  ["de-DE", { "4.5": 4.5, "1,500": 1.5, "1.050": "That has two readings. Enter 1050 or 1,050." }],
  ["fr-FR", { "4.5": 4.5, "1 500": 1500, "1.050": 1.05 }],
  ["de-CH", { "4,5": 4.5 }],
])("a reader in %s can type what the page prints", (locale, typed) => {
  const format = new Intl.NumberFormat(locale);
  using _ = vi.spyOn(Intl, "NumberFormat").mockImplementation(
    class {
      formatToParts = format.formatToParts.bind(format);
    } as never,
  );
  for (const value of [22.5, -0.25, 1234.5, 1_234_567])
    expect([numberIn(format.format(value)), numberIn(fieldText(value))]).toEqual([value, value]);
  expect(Object.keys(typed).map(numberIn)).toEqual(Object.values(typed));
});

test("a comparison takes a decimal comma", () => {
  const list = [{ device: "", name: "air", op: ">", limit: "22,5" }];
  expect(expressionOf({ joiner: "and", list })).toBe("air > 22.5");
});

test("a form keeps zeros, false, spaces in passwords and untouched values", () => {
  const [number, string] = [{ type: "number" }, { type: "string" }];
  const properties = {
    above: number,
    below: number,
    place: string,
    password: string,
    equals: {},
    notEquals: {},
    to: { type: "array", items: string },
    name: string,
  };
  const typed = {
    above: "0",
    below: " −18.5",
    place: "007",
    password: " a ",
    notEquals: "false",
    to: "a@b; c@d,",
    name: "",
  };
  expect(readForm({ properties, required: ["name"] }, { equals: "1", name: "old" }, typed)).toEqual({
    values: {
      above: 0,
      below: -18.5,
      place: "007",
      password: " a ",
      equals: "1",
      notEquals: false,
      to: ["a@b", "c@d"],
    },
    problems: { name: "Fill in this field." },
  });
});

test.each([
  ["settings: alerts.receivers[2].to[1] must be a string", { to: "It must be a string." }],
  ["settings: alerts.receivers[0] needs a url", { url: "It needs a url." }],
  [
    "body/name: must be short; body/url: must be long",
    { name: "It must be short.", url: "It must be long." },
  ],
  ['"url" is not a valid name.', { name: '"url" is not a valid name.' }],
  ["Nothing to do.", { "": "Nothing to do." }],
])("the error %s finds its field", (message, problems) => {
  expect(problemsIn(message, ["name", "url", "to"])).toEqual(problems);
});
