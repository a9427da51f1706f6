// @needs jinja2 python
/** The template engine gives what Python's Jinja2 gives. Home Assistant's own filters have other tests. */
import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { openTemplates } from "../../host/io/templates.ts";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { seedsByTier } from "../support/tier.ts";

const PYTHON = `
import json, sys, jinja2.sandbox
variables, templates = json.load(sys.stdin)
environment = jinja2.sandbox.ImmutableSandboxedEnvironment()
def render(text):
    try: return environment.from_string(text).render(variables).strip()
    except Exception: return None
json.dump([render(text) for text in templates], sys.stdout)
`;
const VARIABLES = {
  value: "12.5;ON",
  value_json: {
    events: [{ event: "push", id: 3 }],
    grid: [
      [1, 2],
      [-7, 4.25],
    ],
    t1: [21.5],
    on: true,
    nil: null,
    "a:0": { b: 6 },
  },
};
const EXPRESSIONS = `
j.events.0.event ¦ j.grid.1.0 ¦ j.t1.0 + 0.5 ¦ j['a:0'].b ¦ value.split(';').1 ¦ j.grid.5 ¦ j.no.0 ¦ j.grid[-1].1
'v1.0.x' ~ j.t1.0 ¦ "}} a.0" ¦ {'a': {'b': [5]}}.a.b.0 ¦ 1.5e3 ¦ j.on ¦ j.nil ¦ j.no ¦ j.no | default(3) ¦ j.no is defined
j.get('no') ¦ j.get('no', 4) ¦ j.get('nil', 4) ¦ j.get('no', {}).get('b', 2) ¦ j.get('a:0', {}).b ¦ j.get(value, 1)
j.get('t1', [0])[0] ¦ value[:4] | float * 2 ¦ value.lower() ¦ value.replace(';', ' ') ¦ value.startswith('12') ¦ 'ON' in value
value | length ¦ j.grid.0 | join(',') ¦ j.grid.0 | sum ¦ j.grid.0 | max ¦ j.grid.1.0 | abs
j.grid.1.0 // 2 ¦ j.grid.1.0 % 3
j.events | map(attribute='id') | first ¦ j.events | selectattr('id', 'eq', 3) | list | count ¦ 'a' if j.nil ¦ 2 ** 10
'%02x%02x' | format(255, 9) ¦ '%.1f' | format(j.t1.0) ¦ '%5d|%-4s|%%' | format(3, 'a') ¦ '%04d %X' | format(-7, 171) ¦ j.on | int ¦ j.on | lower ¦ j.nil is none
j.t1.0 is number ¦ j.events.0.event | title ¦ j.events.0.event | tojson ¦ j.on == 1 ¦ [j.t1.0, 30] | min ¦ j.events.0.keys() | list | length`;
const TEMPLATES = [
  ...EXPRESSIONS.trim()
    .split(/ ¦ |\n/)
    .map((one) => `{{ ${one} }}`),
  "it's v1.0 {# a.0 ' #}{{ j.t1.0 }} a.1 {% raw %}{{ a.0 }}{% endraw %} x.get('a', 1)",
  '{% set e = j.events.0 %}{%- if e.id > 2 -%} {"e":{"n":{{ e.id }}}} {%- else %}no{% endif %}',
  "{% for row in j.grid %}{{ row.0 }}{{ ',' if not loop.last }}{% endfor %}",
];

function generated(seed: number): string {
  const random = seededRandom(seed);
  const pick = (text: string): string => text.split(" ")[random.below(text.split(" ").length)] ?? "";
  const term = (depth: number): string => {
    if (depth === 0)
      return pick("j.grid.0.1 j.grid[1].0 j['grid'].1[1] j.t1.0 j.events.0.id j.get('no',8) 0.5 3");
    const [a, b] = [term(depth - 1), term(random.below(depth))];
    const forms = [
      `${a} ${pick("+ - *")} ${b}`,
      `(${a}) / 4`,
      `(${a}) | ${pick("int float abs")}`,
      `[${a}, ${b}].1`,
      `(${a} if ${b} ${pick("< >= ==")} 3 else 1)`,
    ];
    return forms[random.below(forms.length)] ?? "";
  };
  return `{{ ${term(3)} }}`;
}

/** The decoder reads 2.0 as 2, True as true and None as none, so those spellings may differ. */
function asRead(text: string | Error | null | undefined): string | number | null {
  if (typeof text !== "string") return null;
  if (/^-?[\d.]+$/.test(text)) return Number(text) + 0;
  return /^(True|False|None)$/.test(text) ? text.toLowerCase() : text;
}

test("written and generated templates give the same values in both engines", () => {
  const random = seedsByTier({ short: 300, hunt: 20_000 }).map((seed) => generated(seed));
  const all = [...TEMPLATES, ...random].map((one) => one.replaceAll(/\bj\b/g, "value_json"));
  const input = JSON.stringify([VARIABLES, all]);
  const theirs: (string | null)[] = JSON.parse(
    execFileSync("/usr/bin/python3", ["-c", PYTHON], { input, encoding: "utf8" }),
  );
  const render = openTemplates().with(VARIABLES);
  const differing = all.flatMap((one, at) =>
    asRead(render(one)) === asRead(theirs[at]) ? [] : `${one}: ${render(one)}, not ${theirs[at]}`,
  );
  expect(differing.slice(0, 20)).toEqual([]);
  expect(theirs.filter((one) => one === null)).toHaveLength(1);
});
