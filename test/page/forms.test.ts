/** How generated forms read what people type, and where they show the gateway's errors. */
import { expect, test } from "vitest";
import { problemsIn, readForm, valueFrom } from "../../host/ui/forms/values.ts";

test.each(["4,5", "1,500", "5 °C", "0x10", "1e999", "1 000"])("%s is refused as a number", (text) => {
  expect(() => valueFrom(text, { type: "number" })).toThrow("Enter ");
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
