/** Each kind of saved value with each kind of change, as three versions of one app. */

export interface Case {
  /** The declaration in the first version, in the second, and in one that must be refused. */
  readonly first: string;
  /** Without it, the second version does not have the value. */
  readonly second?: string;
  readonly refused?: string;
  /** The name with which that is refused, unless it is the case's own. */
  readonly refusedAs?: string;
  /** What people set in the first version, and what the second then has. */
  readonly set: readonly [first: unknown, second?: unknown];
  /** What people then set in the second version, and what the first has after a rollback. */
  readonly setAgain?: readonly [second: unknown, first: unknown];
  /** The first version does not accept that, and must say so. */
  readonly losesChange?: true;
}

const number = (name: string, options: string) => `setting("${name}", 20, { ${options} })`;
const choice = (name: string, options: string) => `setting("${name}", "off", { ${options} })`;
const list = (name: string, fields: string, options = "") =>
  `setting("${name}", [], { fields: { ${fields} }, ${options} })`;
const column = (max: number, more = "") => `{ type: "number", min: 0, max: ${max}, ${more} }`;
const record = (name: string, options: string) =>
  `setting("${name}", { a: 1 }, { fields: { a: ${column(9)} }, ${options} })`;
const meals = (max: number, more = "") =>
  `schedule("meals", [], { fields: { grams: ${column(max)} }, catchUpMs: 0, ${more} }, () => {})`;
const line = (name: string, point: string, options: string) =>
  `line(calibration("${name}", [[0.1, 0], ${point}], { ${options} }))`;

export const CASES: Readonly<Record<string, Case>> = {
  length: {
    first: number("length", 'min: 2, max: 300, unit: "cm"'),
    second: number("length", 'min: 20, max: 3000, unit: "mm"'),
    refused: number("length", 'unit: "kg"'),
    set: [250, 2500],
    setAgain: [2601, 260.1],
  },
  warmth: {
    first: number("warmth", 'unit: "Cel"'),
    second: number("warmth", 'unit: "[degF]"'),
    refused: number("warmth", 'unit: "steps"'),
    set: [21, 69.8],
    setAgain: [0, -17.7777777777778],
  },
  // The first version notes nothing about its kelvins, like the apps of 0.7.0.
  gap: {
    first: number("gap", ""),
    second: number("gap", 'unit: "[degF]", wasUnit: "K"'),
    set: [2, 3.6],
    setAgain: [9, 5],
  },
  bands: {
    first: list("bands", `a: ${column(9, 'unit: "[degF]"')}`),
    second: list("bands", `a: ${column(9, 'unit: "K"')}`),
    set: [[{ a: 9 }], [{ a: 5 }]],
    setAgain: [[{ a: 2 }], [{ a: 3.6 }]],
  },
  labelled: {
    first: number("labelled", ""),
    second: number("labelled", 'unit: "s", wasUnit: "min"'),
    set: [2, 120],
    setAgain: [90, 1.5],
  },
  narrow: {
    first: number("narrow", "min: 0, max: 300"),
    second: number("narrow", "min: 0, max: 200, migrate: (saved) => Math.min(saved as number, 200)"),
    refused: number("narrow", "min: 0, max: 200, migrate: (saved) => saved as number"),
    set: [250, 200],
    setAgain: [150, 150],
  },
  wide: {
    first: number("wide", "min: 0, max: 300"),
    second: number("wide", "min: 0, max: 900"),
    refused: number("wide", "min: 0, max: 200"),
    set: [250, 250],
    setAgain: [800, 250],
    losesChange: true,
  },
  checked: {
    first: number("checked", ""),
    second: number("checked", "check: (one) => one % 2 === 0, migrate: (saved) => (saved as number) + 1"),
    refused: number("checked", "check: (one) => one % 2 === 0"),
    set: [7, 8],
    setAgain: [10, 10],
  },
  renamed: {
    first: number("renamed", 'unit: "cm"'),
    second: number("named", 'unit: "m", wasNamed: "renamed"'),
    refused: number("named", 'unit: "s", wasNamed: "renamed"'),
    refusedAs: "named",
    set: [250, 2.5],
    setAgain: [3, 250],
  },
  share: {
    first: number("share", 'unit: "%"'),
    second: number("depth", 'unit: "cm", wasNamed: "share", migrate: (saved) => 4 * (saved as number)'),
    set: [50, 200],
    setAgain: [30, 50],
  },
  removed: { first: number("removed", ""), set: [3] },
  flag: {
    first: 'setting("flag", false)',
    second: 'setting("isSet", false, { wasNamed: "flag" })',
    refused: number("flag", ""),
    set: [true, true],
    setAgain: [false, true],
  },
  mode: {
    first: 'state("mode", false, { isSaved: true })',
    second:
      'state("mode", "off", { isSaved: true, choices: ["off", "auto", "on"], migrate: (saved) => (saved ? "auto" : "off") })',
    refused: choice("mode", ""),
    set: [true, "auto"],
    setAgain: ["on", true],
    losesChange: true,
  },
  program: {
    first: choice("program", 'choices: ["off", "eco"]'),
    second: choice(
      "program",
      'choices: ["off", "saving", "boost"], migrate: (saved) => (saved === "eco" ? "saving" : undefined)',
    ),
    refused: choice("program", 'choices: ["off", "saving"]'),
    set: ["eco", "saving"],
    setAgain: ["boost", "eco"],
    losesChange: true,
  },
  text: {
    first: choice("text", ""),
    second: 'setting("text", 0, { migrate: (saved) => (saved as string).length })',
    refused: choice("text", "check: (text) => text.length < 4"),
    set: ["cellar", 6],
    setAgain: [2, "cellar"],
    losesChange: true,
  },
  doses: {
    first: list("doses", `a: ${column(900, 'unit: "g"')}`),
    second: list("doses", `a: ${column(0.9, 'unit: "kg"')}, b: ${column(9, "default: 5")}`),
    refused: list("doses", `a: ${column(900, 'unit: "L"')}`),
    set: [
      [{ a: 250 }, { a: 20 }],
      [
        { a: 0.25, b: 5 },
        { a: 0.02, b: 5 },
      ],
    ],
    setAgain: [[{ a: 0.3, b: 1 }], [{ a: 300 }]],
  },
  columns: {
    first: list("columns", `a: ${column(9, "default: 1")}`),
    second: list(
      "columns",
      `b: ${column(9, "default: 1")}`,
      "migrate: (rows) => rows.map((row) => ({ b: row.a }))",
    ),
    refused: list("columns", `b: ${column(9)}`),
    set: [[{ a: 7 }], [{ b: 7 }]],
    setAgain: [[{ b: 8 }], [{ a: 7 }]],
    losesChange: true,
  },
  steps: {
    first: list("steps", `a: ${column(9)}`),
    second: list("stages", `a: ${column(9)}`, 'wasNamed: "steps"'),
    refused: list("steps", `a: ${column(9)}`, "check: (rows) => rows.length < 2"),
    set: [
      [{ a: 1 }, { a: 2 }],
      [{ a: 1 }, { a: 2 }],
    ],
    setAgain: [[{ a: 3 }], [{ a: 1 }, { a: 2 }]],
  },
  record: {
    first: `setting("record", { a: 1 }, { fields: { a: ${column(9)} } })`,
    second: list("record", `a: ${column(9)}`, "migrate: (saved) => [saved]"),
    refused: number("record", ""),
    set: [{ a: 4 }, [{ a: 4 }]],
    setAgain: [[{ a: 5 }], { a: 4 }],
    losesChange: true,
  },
  single: { first: number("single", ""), refused: list("single", `a: ${column(9)}`), set: [4] },
  goal: {
    first: number("goal", ""),
    second: record("span", 'wasNamed: "goal", migrate: (saved: unknown) => ({ a: Number(saved) / 10 })'),
    refused: record("span", 'wasNamed: "goal"'),
    refusedAs: "span",
    set: [35, { a: 3.5 }],
    setAgain: [{ a: 4 }, 35],
  },
  pair: {
    first: record("pair", ""),
    refused: number("half", 'wasNamed: "pair", migrate: () => 1'),
    refusedAs: "half",
    set: [{ a: 4 }],
  },
  runs: {
    first: 'total(stored("runs", 0))',
    second: choice("wear", 'wasNamed: "runs", migrate: (saved) => (Number(saved) > 5 ? "worn" : "new")'),
    refused: record("wear", 'wasNamed: "runs"'),
    refusedAs: "wear",
    set: [8, "worn"],
    setAgain: ["new", 8],
  },
  meals: {
    first: meals(300),
    second: meals(200, "migrate: (rows) => rows.map((row) => ({ at: row.at, grams: 200 }))"),
    refused: meals(200),
    set: [[{ at: "18:00", grams: 250, isOn: true }], [{ at: "18:00", grams: 200, isOn: true }]],
    setAgain: [[{ at: "19:00", grams: 20, isOn: true }], [{ at: "19:00", grams: 20, isOn: true }]],
  },
  // The value is what the scale shows for the reading 0.52. Setting it calibrates the second point with this reading.
  scale: {
    first: line("scale", "[0.5, 20]", 'unit: "kg"'),
    second: line("scale", "[0.6, 25000]", 'unit: "g"'),
    refused: line("scale", "[0.5, 200]", 'unit: "kg"'),
    set: [20, 20_000],
    setAgain: [25_000, 25],
  },
  probe: {
    first: line("probe", "[0.5, 20]", ""),
    second: line("sensor", "[0.6, 25]", 'wasNamed: "probe"'),
    set: [20, 20],
    setAgain: [25, 20],
  },
  hours: {
    first: 'total(stored("hours", 0, { unit: "h" }))',
    second: 'total(stored("hours", 0, { unit: "min" }))',
    refused: 'total(stored("hours", 0, { unit: "L" }))',
    set: [540, 32_400],
    setAgain: [32_430, 540.5],
  },
  starts: {
    first: 'total(stored("starts", 0))',
    second: 'total(stored("cycles", 0, { wasNamed: "starts" }))',
    set: [17, 17],
    setAgain: [18, 17],
  },
  count: {
    first: 'total(stored("count", 0))',
    second: number("count", 'wasStoredAs: "count"'),
    set: [9, 9],
    setAgain: [10, 9],
  },
  litres: { first: 'total(stored("litres", 0))', set: [12] },
  fed: {
    first: 'daily(dailyAmount("fed", "g", { max: () => 1e6 }))',
    second: 'daily(dailyAmount("fed", "kg", { max: () => 1e6 }))',
    refused: 'daily(dailyAmount("fed", "L", { max: () => 1e6 }))',
    set: [250, 0.25],
    setAgain: [0.75, 750],
  },
};

/** The command `set` changes all values as people would in that version, and `get` logs one as JSON. */
export function sourceOf(version: "first" | "second" | "refused"): readonly string[] {
  const cases = Object.entries(CASES).flatMap(([name, one]) => (one[version] ? { name, ...one } : []));
  const setOf = ({ set, setAgain }: Case): string =>
    JSON.stringify(version === "first" ? set[0] : setAgain?.[0]);
  const start = [
    'import { calibration, command, dailyAmount, schedule, setting, state, stored } from "tardigrade/app";',
    'import type { DailyAmount, Filter, Stored } from "tardigrade/app";',
    "const total = (one: Stored) => ({ get value() { return one.value; }, set: (to: number) => one.add(to - one.value) });",
    "const daily = (one: DailyAmount) => ({ get value() { return one.total; }, set: (to: number) => one.take(to - one.total) });",
    "const line = (one: Filter) => ({ get value() { return Math.round((one(0.52, true) ?? 0) * 1e6) / 1e6; } });",
    ...cases.map((one) => `const ${one.name}Value = ${one[version]};`),
    "export function setup() {",
  ];
  if (version === "refused") return [...start, "}"];
  const settable = cases.filter(({ first }) => !first.startsWith("line"));
  return [
    ...start,
    `command("set", {}, () => { ${settable.map((one) => `${one.name}Value.set(${setOf(one)});`).join(" ")} });`,
    'command("get", { name: { type: "string" } }, ({ name }) => {',
    ...cases.map(
      ({ name }) => `if (name === "${name}") return console.log(JSON.stringify(${name}Value.value));`,
    ),
    'console.log("null"); }); }',
  ];
}
