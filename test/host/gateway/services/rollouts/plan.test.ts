/** What a plan says of each device, and when it refuses a request. */
import { expect, test } from "vitest";
import { settersOf } from "../../../../../host/gateway/control/automations/setters.ts";
import { standingOf } from "../../../../../host/gateway/services/rollouts/plan/awaiting.ts";
import type { PlanTerms } from "../../../../../host/gateway/services/rollouts/plan/plan.ts";
import type { Unit } from "../../../../../host/gateway/services/rollouts/plan/unit.ts";
import { planText } from "../../../../../host/terminal/plan-text.ts";
import type { BuildNeeds, PinUse, SavedDeclaration } from "../../../../../protocols/release-needs.ts";
import { range } from "../../../../support/small-fakes.ts";
import { FIRMWARE, linesOf, plan, releaseOf, set, UNIT } from "../../../../support/updates/plans.ts";

const START: SavedDeclaration = {
  name: "start",
  kind: "setting",
  type: "number",
  unit: "cm",
  initial: 120,
  min: 20,
  max: 300,
};
const IN_MM = { unit: "mm", initial: 1200, min: 200, max: 3000 };
const NIGHT = [{ by: "automation night", state: "start" }];

test.each<[string, Partial<Unit>, Partial<SavedDeclaration>, RegExp]>([
  ["stays", set(250), {}, /^$/],
  ["is converted", set(250), IN_MM, /^change: `start` is converted from cm to mm. 250 cm becomes 2500 mm$/],
  ["is renamed", set(250), { name: "on", wasNamed: "start" }, /^change: `start` is renamed to `on`.$/],
  ["is dropped", set(250), { name: "on" }, /^left-out: `start` has a value .*`wasNamed: "start"`.* now 250$/],
  [
    "was set at the board, and is dropped",
    { reported: { start: 250 } },
    { name: "on" },
    /^left-out: `start` has/,
  ],
  ["was set to its default, and is dropped", set(120), { name: "on" }, /^left-out: `start` has/],
  [
    "was never set, and is dropped",
    { reported: { start: 120 } },
    { name: "on" },
    /^change: `start` is no longer used/,
  ],
  ["is out of range", set(250), { max: 200 }, /^left-out: `start` does not fit.* 20 to 200, not 250$/],
  ["is out of range once converted", set(250), { ...IN_MM, max: 2000 }, /^left-out: .* not 2500$/],
  ["is at a limit in single precision", set(Math.fround(200.1)), { max: 200.1 }, /^$/],
  ["is migrated", set(250), { max: 200, migrates: true }, /^change: `start` is migrated by the app/],
  ["changes its type", set(250), { type: "string" }, /^left-out: .* is a number, and must be a string$/],
  [
    "has a unit that does not convert",
    set(250),
    { unit: "kg", migrates: true },
    /^left-out: .* does not convert to kg/,
  ],
  [
    "is migrated to such a unit under a new name",
    set(250),
    { unit: "kg", name: "on", wasNamed: "start", migrates: true },
    /renamed.*\nchange: `on` is migrated/,
  ],
  ["is shared and changes its unit", set(250), { ...IN_MM, isShared: true }, /^left-out: .* never converted/],
  ["becomes a total", set(250), { kind: "total" }, /^left-out: .* `wasNamed: "start"`.$/],
  ["is asked for", { ...set(50), desired: { start: 250 } }, { max: 200 }, /^left-out: .* has not reached/],
  [
    "was never set",
    { reported: { start: 120 } },
    { initial: 80, max: 100 },
    /^change: The default .* 120 cm to 80 cm/,
  ],
  ["was set to its default", set(120), { initial: 80, max: 100 }, /^left-out/],
  ["has a check", set(250), { hasCheck: true }, /^unchecked: .* only the board can run/],
  [
    "is set by a rule",
    { ...set(250), rules: NIGHT },
    IN_MM,
    /^change: The automation night sets .* keeps its present meaning/,
  ],
  ["is set by a rule and keeps its unit", { ...set(250), rules: NIGHT }, {}, /^$/],
  ["is hidden by a stopped app", { stopped: "APP_ISOLATED" }, {}, /^unchecked: The app is stopped/],
])("a value of a kept release that %s", (_, unit, next, wanted) => {
  const [kept, release] = [
    [releaseOf(1, { saved: [START] })],
    releaseOf(5, { saved: [{ ...START, ...next }] }),
  ];
  expect(linesOf(unit, { kept, release })).toMatch(wanted);
});

test.each<[string, string | undefined, Partial<SavedDeclaration>, boolean, RegExp]>([
  ["needs wasUnit", "cm", IN_MM, true, /^left-out: .* Declare it with `wasUnit: "cm"`.$/],
  ["needs it despite migrate", "cm", { ...IN_MM, migrates: true }, true, /^left-out: .*wasUnit/],
  [
    "converts with it",
    "cm",
    { ...IN_MM, wasUnit: "cm" },
    true,
    /^change: .* 2500 mm\nunchecked: .* noted the units/,
  ],
  ["is not converted twice", "mm", { ...IN_MM, wasUnit: "cm" }, true, /^left-out: .*`wasUnit: "mm"`/],
  ["may have no unit", undefined, {}, true, /^left-out: `start` was saved without a unit/],
  [
    "cannot go to an app without checks",
    "cm",
    { ...IN_MM, wasUnit: "cm" },
    false,
    /^left-out: .* does not check/,
  ],
])("a value that an old app has not noted %s", (_, unit, next, checksSavedValues, wanted) => {
  const states = [{ name: "start", kind: "state", ...(unit && { unit }) }] as const;
  const release = releaseOf(5, { saved: [{ ...START, ...next }], checksSavedValues });
  expect(linesOf({ ...set(250), states }, { release })).toMatch(wanted);
});

test.each<[string, Partial<Unit>, Partial<SavedDeclaration>, boolean, RegExp]>([
  [
    "is left out",
    set(250),
    {},
    false,
    /^left-out: `start` was saved without a unit.*`wasUnit: "mm"`. now 250$/,
  ],
  ["passes with wasUnit", set(250), { wasUnit: "mm" }, false, /^$/],
  ["passes by force", set(250), {}, true, /^$/],
  ["passes if nobody has set it", { reported: { start: 120 } }, {}, false, /^change: The default/],
])("a value that gains a unit %s", (_, unit, next, force, wanted) => {
  const { unit: _unit, ...bare } = START;
  const release = releaseOf(5, { saved: [{ ...START, ...IN_MM, ...next }] });
  expect(linesOf(unit, { kept: [releaseOf(1, { saved: [bare] })], release, force })).toMatch(wanted);
});

const RECORD = { name: "band", type: "record", fields: [{ name: "low", type: "number" }] } as const;
const TAKER = { wasNamed: "start", migrates: true };
const SHAPES = {
  number: { name: "start", type: "number", initial: 50 },
  field: { name: "start", type: "number", group: "pit" },
  text: { name: "start", type: "string" },
  total: { name: "start", type: "number", kind: "total" },
  record: { ...RECORD, name: "start" },
} as const;

test.each<[keyof typeof SHAPES, Partial<SavedDeclaration>, RegExp]>([
  ["number", { ...RECORD, ...TAKER }, /^change: .* renamed .*\nchange: `band` is migrated/],
  ["number", { ...RECORD, wasNamed: "start" }, /^left-out: .* needs a new name, with .* `migrate`/],
  ["number", { ...RECORD, ...TAKER, name: "start" }, /^left-out: .* needs a new name/],
  ["number", { ...RECORD, kind: "calibration", wasNamed: "start" }, /^left-out: .* cannot become a calib/],
  ["field", { ...RECORD, ...TAKER, name: "start" }, /^change: `start` is migrated/],
  ["field", { ...RECORD, ...TAKER, type: "list", wasNamed: "pit" }, /^left-out: .* names the group `pit`/],
  ["text", { name: "runs", kind: "total", ...TAKER }, /^left-out: .* cannot become a total/],
  ["total", { type: "string", migrates: true }, /^left-out: .* needs a new name/],
  ["total", { ...RECORD, ...TAKER }, /^change: .* renamed .*\nchange: `band` is migrated/],
  ["record", { migrates: true }, /^left-out: .* cannot become a single value/],
  ["record", { name: "low", ...TAKER }, /^left-out: .* cannot become a single value/],
])("a %s that changes its shape is migrated only if the board can do that (%#)", (shape, next, wanted) => {
  const kept = [releaseOf(1, { saved: [{ kind: "setting", ...SHAPES[shape] }] })];
  const release = releaseOf(5, { saved: [{ name: "start", kind: "setting", type: "number", ...next }] });
  const unit = { ...set(shape === "text" ? "low" : 35), checksSavedValues: true };
  expect(linesOf(unit, { kept, release })).toMatch(wanted);
});

test.each<[Partial<SavedDeclaration>, string]>([
  [{ initial: 4, unit: "cm" }, "from 50 to 4 cm"],
  [{ initial: 4, unit: "cm", wasUnit: "mm" }, "from 50 mm to 4 cm"],
  [RECORD, "from 50 to a record"],
])("a default without a unit is shown as it was (%#)", (next, wanted) => {
  const kept = [releaseOf(1, { saved: [{ kind: "setting", ...SHAPES.number }] })];
  const release = releaseOf(5, {
    saved: [{ name: "low", kind: "setting", type: "number", ...TAKER, ...next }],
  });
  expect(linesOf({ reported: { start: 50 } }, { kept, release })).toContain(wanted);
});

test("a table is checked row by row, also while it is on its way", () => {
  const fields = [{ name: "grams", type: "number", min: 0, max: 200 }];
  const release = releaseOf(5, { saved: [{ name: "plan", kind: "setting", type: "list", fields }] });
  const lines = (reported: number, desired: number) =>
    linesOf(
      {
        checksSavedValues: true,
        reported: { plan: "list of 2 (1a)" },
        desired: { plan: "list of 1 (2b)" },
        tables: { plan: { reported: [{ grams: 10 }, { grams: reported }], desired: [{ grams: desired }] } },
      },
      { release },
    );
  expect(lines(200, 200)).toBe("");
  expect(lines(250, 200)).toMatch(/^left-out: `plan` does not fit.* grams in row 2 must be .* not 250$/);
  expect(lines(200, 250)).toMatch(/^left-out: A value of `plan` that has not reached/);
});

test("a table's fields are converted like values, and a field cannot leave its group unannounced", () => {
  const table = (unit: string, more = {}): SavedDeclaration => ({
    name: "plan",
    kind: "setting",
    type: "list",
    fields: [{ name: "feed", type: "number", max: 200, min: 0, unit, ...more }],
  });
  const lines = (kilos: number, next: SavedDeclaration, checksSavedValues = true) =>
    linesOf(
      { ...set(250), tables: { plan: { reported: [{ feed: kilos }] } } },
      {
        kept: [
          releaseOf(1, {
            saved: [next.fields ? table("kg") : { ...START, group: "pit" }],
            checksSavedValues,
          }),
        ],
        release: releaseOf(5, { saved: [next] }),
      },
    );
  expect(lines(0.2, table("g"))).toBe("change: `feed` in `plan` is converted from kg to g.");
  expect(lines(0.3, table("g"))).toMatch(/^left-out: .* not 300$/);
  expect(lines(0.2, table("g"), false)).toMatch(/^left-out: .* `wasUnit: "kg"`.$/);
  expect(lines(0.2, table("g", { wasUnit: "kg" }), false)).toMatch(/^change/);
  expect(lines(0, START)).toMatch(/^left-out: `start` leaves its group/);
  expect(lines(0, { ...START, wasNamed: "start" })).toBe("");
});

test("the plan says what the load does while a group is created or removed", () => {
  const group = { name: "pumps", size: 3 };
  const member = { reported: { "pumps-members": "3f2a9c01/1 duty ready voter" } };
  expect(linesOf({}, { release: releaseOf(5, { group }) })).toMatch(
    /^change: .* off until all 3 boards have the release/,
  );
  expect(linesOf(member, { release: releaseOf(5, {}) })).toMatch(
    /^left-out: .* several loads can run together/,
  );
  expect(linesOf(member, { release: releaseOf(5, { group }) })).toBe("");
});

const DAY = {
  name: "day",
  kind: "setting",
  type: "record",
  fields: [{ name: "from", type: "number", min: 0, max: 600, unit: "min" }],
  wasNamed: "day",
} as const;
const FROM = {
  name: "dayFrom",
  kind: "setting",
  type: "number",
  unit: "h",
  initial: 6,
  group: "day",
} as const;
const { wasNamed: _, ...NEW_DAY } = DAY;

test.each<[string, SavedDeclaration, number, RegExp]>([
  ["takes it over", DAY, 7, /^change: `dayFrom` is renamed to `day.from`.\nchange: .* 7 h becomes 420 min$/],
  ["has a smaller range", DAY, 11, /^left-out: `day.from` does not fit/],
  ["lacks wasNamed", NEW_DAY, 7, /^left-out: `day` is a group .* `wasNamed: "day"`.$/],
  [
    "has other fields",
    { ...DAY, fields: [{ name: "a", type: "number" }] },
    7,
    /^left-out: .* names the group/,
  ],
  ["migrates it", { ...DAY, fields: [{ name: "a", type: "number" }], migrates: true }, 7, /^change/],
])("a group of 0.7.0 becomes a record that %s", (_, next, dayFrom, wanted) => {
  const terms = { kept: [releaseOf(1, { saved: [FROM] })], release: releaseOf(5, { saved: [next] }) };
  expect(linesOf({ reported: { dayFrom }, desired: { dayFrom } }, terms)).toMatch(wanted);
});

test("a setting that is or may be a stored number is named, unless the new app reads that", () => {
  const lines = (running: Partial<BuildNeeds>, readsStored: string[], unit: Partial<Unit> = {}) =>
    linesOf(
      { checksSavedValues: true, reported: { start: 250 }, ...unit },
      { kept: [releaseOf(1, running)], release: releaseOf(5, { saved: [START], readsStored }) },
    );
  const total = { saved: [{ ...START, kind: "total" as const }] };
  expect(lines(total, [])).toMatch(/^left-out: `start` is a total .* `wasStoredAs: "start"`.$/);
  expect(lines({ saved: [START] }, [])).toMatch(/^unchecked: .* `wasStoredAs: "start"`.* now 250$/);
  expect([
    lines(total, ["start"]),
    lines({ saved: [START] }, ["start"]),
    lines({ saved: [START] }, [], set(250)),
    lines({ saved: [START] }, [], { reported: { start: 120 } }),
    lines({ saved: [START], readsStored: [] }, []),
  ]).toEqual(["", "", "", "", ""]);
});

test("a calibration's new references need the former ones, unless the app has noted them", () => {
  const forms = [
    {
      kind: "command",
      name: "calibrate-scale",
      fields: [{ name: "reference", type: "string", choices: ["0", "20"] }],
    },
  ] as const;
  const lines = (next: Partial<SavedDeclaration>, checksSavedValues = false) => {
    const saved = [
      { name: "scale", kind: "calibration", type: "record", references: [0, 25], ...next },
    ] as const;
    return linesOf(
      { forms, checksSavedValues, reported: { scale: "record (1a)" } },
      { release: releaseOf(5, { saved }) },
    );
  };
  expect(lines({})).toMatch(/^left-out: .* `wasReferences: \[0, 20\]`.$/);
  expect(lines({ wasReferences: [0, 10] })).toMatch(/^left-out/);
  for (const text of [lines({ wasReferences: [0, 20] }), lines({}, true)])
    expect(text).toMatch(/^change: The references of `scale` change from 0 and 20 to 0 and 25/);
});

test("the plan says what it cannot know of totals and of an old release", () => {
  const release = releaseOf(5, { saved: [{ name: "hours", kind: "total", type: "number" }] });
  const totals = [{ name: "runTime", value: 8, unit: "" }];
  expect(linesOf({ totals }, { release })).toMatch(/^left-out: `runTime` has a value .* now 8$/);
  expect(linesOf({ totals }, { release, force: true })).toMatch(/^change: `runTime` is no longer used/);
  expect(linesOf({}, { release })).toMatch(/totals, so they are not compared.$/);
  expect(linesOf({ pins: [{ pin: 6, mode: 2 }] }, { release: releaseOf(5) })).toMatch(
    /^unchecked: The release was made by/,
  );
});

const pins = (uses: Readonly<Record<number, PinUse["use"]>>): PinUse[] =>
  Object.entries(uses).map(([pin, use]) => ({ pin: Number(pin), use }));
/** Pin 6 is an output, pin 14 an input, and channel 0 is read. */
const WIRED_A = [
  { pin: 6, mode: 2 },
  { pin: 14, mode: 1 },
  { pin: 128, mode: 4 },
  { pin: 9, mode: 0 },
];

test.each<[Parameters<typeof pins>[0], RegExp]>([
  [{ 6: "output", 14: "input", 7: "output" }, /^$/],
  [{ 6: "output", 0: "output" }, /^$/],
  [{ 6: "output", 14: "bus" }, /^$/],
  [
    { 14: "output" },
    /^left-out: .* pin 6 is no longer driven, pin 14 changes from an input to an output.* --force.$/,
  ],
])("flashed firmware is compared with the pins %j", (uses, wanted) => {
  const release = releaseOf(5, { pins: pins(uses) });
  expect(linesOf({ pins: WIRED_A }, { release })).toMatch(wanted);
  expect(plan([{ pins: WIRED_A }], { release, force: true }).takers).toHaveLength(1);
});

test("each device gets the build of its revision, of its pins, or of the operator's word", () => {
  const builds = [
    { revision: "a", pins: pins({ 6: "output", 14: "input", 0: "analog" }) },
    { revision: "b", pins: pins({ 6: "output", 14: "input", 1: "analog" }) },
  ];
  const units = [
    { id: "says-b", revision: "b" },
    { id: "wired-a", pins: WIRED_A },
    { id: "mute" },
    { id: "says-c", revision: "c" },
  ];
  const chosen = (terms: Partial<PlanTerms>) =>
    plan(units, { release: releaseOf(5, ...builds), ...terms }).takers.map(
      ({ unit, revision }) => `${unit.id} ${revision}`,
    );
  expect(chosen({ force: true })).toEqual(["says-b b", "wired-a a"]);
  expect(chosen({ revision: "a" })).toEqual(["says-b b", "wired-a a", "mute a"]);
  expect(linesOf({}, { release: releaseOf(5, ...builds) })).toContain("--revision (a, b)");
  expect(linesOf({ revision: "a" }, { release: releaseOf(5) })).toMatch(/^left-out: .* no build for/);
});

test.each([
  [6, /^left-out: .* signed later/],
  [5, /^$/],
])("a board that has confirmed the release %i", (floor, wanted) => {
  expect(linesOf({ firmware: { ...FIRMWARE, floor } }, {})).toMatch(wanted);
});

test("another app or more capabilities refuse the whole request, unless it skips such devices or means it", () => {
  const units = [{ app: "fan" }, { id: "b" }];
  expect(plan(units, {}).view.refusal).toMatch(/^a runs fan, not lift.* --skip-unfit.$/);
  expect(plan(units, { skipUnfit: true })).toMatchObject({
    view: { leftOut: 1 },
    takers: [{ unit: { id: "b" } }],
  });
  expect([{ skipUnfit: true }, { force: true }].map((terms) => plan(units, terms).view.refusal)).toEqual([
    undefined,
    undefined,
  ]);
  expect(plan([{}], { kept: [{ ...releaseOf(1), capabilities: [] }] }).view.refusal).toContain(
    "gain the capabilities pins",
  );
  expect(plan([{ pins: WIRED_A }], {}).view.refusal).toMatch(/^No device can take lift 1.5.0. a: .* pin 6/);
});

test("the plan of many devices is short, even if each differs", () => {
  const [kept, release] = [
    [releaseOf(1, { saved: [START] })],
    releaseOf(5, { saved: [{ ...START, ...IN_MM, max: 2000 }] }),
  ];
  const units = range(280).map((at) => ({ id: `u${at}`, ...set(at + 20) }));
  expect(
    planText(plan([...units, { firmware: { ...FIRMWARE, sequence: 5 } }], { kept, release }).view).split(
      "\n",
    ),
  ).toEqual([
    "Plan for lift 1.5.0 to tag:all: 181 devices take it, 1 runs it already, and 99 are left out.",
    expect.stringMatching(/To be updated: u0, .* and 175 more$/),
    "  Left out:",
    expect.stringContaining("`start` does not fit"),
    expect.stringMatching(/u181 \(.* not 2010\).* and 96 more$/),
    "  What changes:",
    expect.stringContaining("is converted"),
    expect.stringMatching(/and 178 more$/),
  ]);
  const checked = releaseOf(5, { saved: [{ ...START, hasCheck: true }] });
  expect(planText(plan(units, { kept, release: checked }).view)).toMatch(/only the board can run.$/);
  const { findings } = plan(
    range(100).map((pin) => ({ id: `u${pin}`, pins: [{ pin, mode: 2 }] })),
    {},
  ).view;
  expect([findings.length, findings.at(-1)?.count]).toEqual([41, 60]);
});

test.each<[string, number, boolean, string]>([
  ["APP_TRAP", 5, false, "left-out"],
  ["APP_TRAP", 6, false, "left-out"],
  ["APP_TRAP", 4, false, "awaits"],
  ["APP_TRAP", 5, true, "awaits"],
  ["UPDATE_STOPPED", 5, true, "left-out"],
])(
  "after %s of release %i, where a failure stops all: %s, a device %s",
  (code, sequence, stopsAtFailure, state) => {
    const unit = { ...UNIT, firmware: { ...FIRMWARE, reverted: { code, sequence } } };
    expect(standingOf(unit, { release: releaseOf(5, {}), kept: [], stopsAtFailure }).state).toBe(state);
  },
);

test("the rules that set a value are found with their devices", () => {
  const steps = [{ set: { start: 250 } }, { device: ["a", "b"], set: { stop: 1 } }];
  const outputs = [{ name: "rain", place: "pit", state: "speed", while: "true" }];
  expect(settersOf({ automations: [{ name: "night", tag: "all", steps }], outputs })).toEqual([
    { by: "automation night", state: "start", match: { tag: "all" } },
    { by: "automation night", state: "stop", match: { device: "a" } },
    { by: "automation night", state: "stop", match: { device: "b" } },
    { by: "output rain", state: "speed", match: { place: "pit" } },
  ]);
});

test.each<[BuildNeeds["group"], boolean, RegExp]>([
  [{ name: "pumps", size: 3 }, false, /^$/],
  [
    { name: "wells", size: 3 },
    false,
    /^left-out: .* group `pumps` of 3 boards, but the release has `wells` of 3/,
  ],
  [{ name: "pumps", size: 5 }, false, /^left-out: .* has `pumps` of 5/],
  [undefined, false, /^left-out: .* has none/],
  [undefined, true, /^change: .* The group stops/],
])("a member of a group and a release with the group %o, forced: %s", (group, force, expected) => {
  const reported = { "pumps-members": "3f2a9c01/2 duty ready voter" };
  expect(linesOf({ reported }, { release: releaseOf(5, group ? { group } : {}), force })).toMatch(expected);
});
