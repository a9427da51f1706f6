// @module-tag slow
/** The templates of discovery messages give what Home Assistant's would, and cannot harm the gateway. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { describe, expect, test } from "vitest";
import { openTemplates } from "../../../host/io/templates.ts";

const templates = openTemplates();

describe("templates", () => {
  const render = (template: string) =>
    templates.with({ value: "2.5", value_json: { a: { b: 2.675 }, hex: "ff" } })(template);

  test.each([
    [
      "{{ value | round(0) }} {{ 3.5 | round }} {{ value_json.a.b | round(2) }} {{ 0.125 | round(2) }}",
      "2 4 2.67 0.12",
    ],
    [
      "{{ value | round(0, 'ceil') }} {{ value | multiply(4) }} {{ value_json.hex | int(base=16) }}",
      "3 10 255",
    ],
    [
      "{{ value_json.x | float(0) }} {{ value_json.x | int(default=7) }} {{ value_json.a.get('c', 1) }}",
      "0 7 1",
    ],
    ["{{ {'a': [value]} | to_json }} {{ iif(value | float > 2, 'y', 'n') }}", '{"a":["2.5"]} y'],
    ['{"on": {{ value | float > 2 }}, "all": {{ [value, false] }}}', '{"on": true, "all": ["2.5",false]}'],
    ["{{ value | e | float * 2 }} {{ value_json.x | float(none) is none }}", "5.0 true"],
  ])("%s", (template, text) => expect(render(template)).toBe(text));

  test("a template can search a list of 5,000 entries", () => {
    const list = Array.from({ length: 5000 }, (_, id) => ({ id, level: id / 2 }));
    expect(templates.with({ list })("{{ (list | selectattr('id', 'eq', 4999) | first).level }}")).toBe(
      "2499.5",
    );
  });

  test("the engine's memory does not grow beyond 32 MB", () => {
    expect(templates.with({ value: "a".repeat(40_000_000) })("{{ 1 }}")).toBeInstanceOf(Error);
    expect(render("{{ value }}")).toBe("2.5");
  });

  test("collecting an engine that has trapped does not end the process", async () => {
    const script = `import { openTemplates } from ${JSON.stringify(import.meta.resolve("../../../host/io/templates.ts"))};
      const templates = openTemplates();
      for (let count = 0; count < 3; count += 1) templates.with({ value: "a".repeat(4e7) })("{{ 1 }}");
      templates.with({ deep: JSON.parse("[".repeat(20000) + "]".repeat(20000)) })("{{ 1 }}");
      for (let count = 0; count < 3; count += 1) await new Promise((resolve) => setTimeout(resolve, 10, gc()));
      console.log(templates.with({})("{{ 1 + 1 }}"));`;
    const { stdout } = await promisify(execFile)(process.execPath, [
      "--expose-gc",
      "--input-type=module",
      "-e",
      script,
    ]);
    expect(stdout).toBe("2\n");
  });

  test("a payload that is nested too deeply does not disable the template", () => {
    const deep = JSON.parse(`${"[".repeat(20_000)}${"]".repeat(20_000)}`);
    expect(templates.with({ value_json: deep })("{{ value }}")).toBeInstanceOf(Error);
    expect(render("{{ value }}")).toBe("2.5");
  });

  test.each([
    ["{{ value_json.x | float }}", "is no number"],
    ["{% for a in range(9999) %}{% for b in range(9999) %}{% endfor %}{% endfor %}", "fuel"],
    ["{{ value * 900000000 }}", "fuel"],
    ["{% include '/etc/hostname' %}", "not found"],
    ["{{ value.constructor.constructor('return 1')() }}", "un"],
  ])("%s fails, and the next one works", (template, reason) => {
    expect(render(template)).toMatchObject({ message: expect.stringContaining(reason) });
    expect(render("{{ value }}")).toBe("2.5");
  });
});

test.each([
  ["{{ [range(99999)] * 9000 == [range(99999)] * 9000 }}", "too much time"],
  ["{{ (['x' * 1000000] * 200) | to_json | length }}", "32 MB"],
  ["{{ (['x' * 1000000] * 20) | float(0) }}", "32 MB"],
])("%s is stopped, and other templates go on", (template, reason) => {
  const render = openTemplates().with({ value: "2" });
  for (const _ of ["stopped", "refused"]) expect(`${render(template)}`).toContain(reason);
  expect(render("{{ value | int + 1 }}")).toBe("3");
});

test("a sender with many slow templates runs out of time, and other senders do not", () => {
  const shared = openTemplates();
  const render = shared.with({}, { sender: "slow" });
  const results = Array.from({ length: 12 }, (_, at) =>
    render(`{{ [range(99999)] * 900${at % 10} == [range(99999)] * 900${at % 10} }}${at}`),
  );
  expect(String(results.at(-1))).toContain("its sender's templates have taken too much time");
  expect(shared.with({ value: 2 }, { sender: "other" })("{{ value * 3 }}")).toBe("6");
});
