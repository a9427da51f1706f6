// @module-tag slow
/** Changes of a YAML text that keep its comments. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { rewriteYaml } from "../../../host/io/yaml/rewrite.ts";

const read = (text: string) => JSON.parse(JSON.stringify(parse(text, { merge: true }) ?? {}));

test.each([
  ["a:   1  # one\r\nb: 2\r\n", "a:   3  # one\r\nb: 2\r\n"],
  ["# only\n", "# only\na:\n  b: [1, 2]\n"],
  ["a: # none\nb: 1", "a: [1] # none\nb: 1\n"],
  ["a:\n- name: x\n# why\n- name: z # last\n", "a:\n# why\n- name: z # last\n- { name: w }\n"],
  ["a:\n- 1\nb: 2\n", "a:\n  []\nb: 2\n"],
  ["a: [1, # one\n  2]\n", "# one\na: [1]\n"],
  ["a: [1, 2 # two\n  ] # all\n", "# two\na: [1] # all\n"],
  ["a: &x { b: 1 }\nc: *x\n", "a: &x { b: 2 }\nc: { b: 1 }\n"],
  ["<<:\n  a: [1, 2]\nb: 1\n", "<<:\n  a: [1, 2]\nb: 1\na: [1]\n"],
  ["a: |\n  long\n# next\nb: x\n", 'a: "!on, off"\n# next\nb: "1"\n'],
  ["a:\n  b: 1\n  # c: 2\n\n# next\nd: 1\n", "a:\n  b: 1\n  e: 3\n  # c: 2\n\n# next\nd: 1\n"],
])("%j becomes %j", (before, after) => {
  expect(rewriteYaml(before, read(after), read)).toBe(after);
});

test.each(["automations", "cold-chain", "irrigation"])("random changes of %s keep its headings", (name) => {
  const text = readFileSync(`docs/examples/${name}/tardigrade.yaml`, "utf8");
  let state = 1;
  const isPicked = (): boolean => {
    state = (state * 48_271) % 2_147_483_647;
    return state % 25 === 0;
  };
  const change = (value: unknown): unknown => {
    if (typeof value !== "object" || value === null) return isPicked() ? "a: #b" : value;
    const entries = Object.entries(value).flatMap(([key, one]) => [
      ...(isPicked() ? [] : [[key, change(one)]]),
      ...(isPicked() ? [[`new${key}`, { list: [{ name: key }] }]] : []),
    ]);
    return Array.isArray(value) ? entries.map(([, one]) => one) : Object.fromEntries(entries);
  };
  for (let round = 0; round < 20; round += 1) {
    const wanted = change(read(text));
    const rewritten = rewriteYaml(text, wanted, read) ?? "";
    expect(read(rewritten)).toEqual(wanted);
    expect(rewritten.match(/^#.*/gm)).toEqual(text.match(/^#.*/gm));
  }
});
