// @module-tag slow
// @module-tag release
/** Units, windows, since() and values that do not apply, on a simulated gateway. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { joinLabels } from "../../../../../host/gateway/control/expressions/functions.ts";
import { readYaml } from "../../../../../host/simulation/tools/firmware/yaml-entry.ts";
import { runSiteScenario } from "../../../../../host/simulation/tools/scenarios/site-scenario.ts";
import { IS_HUNT } from "../../../../support/tier.ts";

/** Runs a scenario that must pass, and returns its warnings. */
async function passes(site: string, devices: string, steps: string): Promise<readonly string[] | undefined> {
  const folder = mkdtempSync(join(tmpdir(), "expressions-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "scenario.yaml");
  writeFileSync(join(folder, "t.yaml"), `timeZone: UTC\n${site}`);
  writeFileSync(file, `site: t.yaml\ndevices: { ${devices} }\nsteps:${steps}`);
  const { failure, warnings } = await runSiteScenario(file, readYaml(file));
  expect(failure).toBeUndefined();
  expect(warnings?.join() ?? "").not.toContain("expected no alert");
  return warnings;
}

test("a tag's members are converted, and a word reaches the state beside a metric", () =>
  passes(
    `computed: [{ name: total, formula: sum(tag("m").power), unit: kW }]`,
    `a: { tags: [m], metrics: { power: 1000 }, units: { power: W }, states: { power: true } },
     b: { tags: [m], metrics: { power: 2 }, units: { power: kW }, states: { power: false } }`,
    `
    - delay: 3m
    - expect: site.total == 3 and count(tag("m").power > 1.5 kW) == 1
    - expect: device("a").power == on and device("a").power > 999 and count(tag("m").power == off) == 1
    - expect-alert: none`,
  ));

test("a window is unknown until most of it is covered, which raises no alert", () =>
  passes(
    "computed: [{ name: mean, device: a, formula: 'movingMean(t, 1h)' }]\nalerts: { rules: [{ name: r, metric: mean, above: 9 }] }",
    "a: { metrics: { t: 5 } }",
    `
    - delay: 45m
    - expect: !known(device("a").mean)
    - expect-alert: none
    - delay: 5m
    - expect: device("a").mean == 5`,
  ));

test("after a long outage, one reading proves a limit of a window, but not its opposite", () =>
  passes(
    `computed:
    - { name: calm, state: calm, formula: 'movingMax(device("a").t, 1h) - movingMin(device("a").t, 1h) < 1' }
alerts: { rules: [{ name: hot, device: a, when: 'movingMax(t, 1h) > 80' }] }
automations: [{ name: stop, device: a, when: 'movingMax(t, 1h) > 80', steps: [publish: stop] }]`,
    "a: { metrics: { t: 20 } }",
    `
    - delay: 2m
    - power-cut: 3h
    - delay: 5m
    - expect: !known(site.calm)
    - report: { a: { t: 90 } }
    - delay: 3m
    - expect-alert: hot
    - expect-actions: publish stop
    - expect: site.calm == false and 21 > movingMin(device("a").t, 2d)`,
  ));

test("a sensor with long pauses fills a window", () =>
  passes(
    "",
    "a: { metrics: { t: 5 }, every: 2h }",
    `
    - delay: 370m
    - expect: movingMean(device("a").t, 6h) == 5`,
  ));

test("a long chain of computed values waits for a window quickly, and without an alert", () => {
  const chain = Array.from(
    { length: 30 },
    (_, at) => `{ name: v${at + 1}, formula: site.v${at} + site.v${at} }`,
  );
  return passes(
    `computed: [{ name: v0, formula: 'movingMean(device("a").t, 1h)' }, ${chain},
      { name: warm, state: warm, formula: site.v30 > 1 }]
alerts: { rules: [{ name: r, state: warm, equals: true }] }`,
    "a: { metrics: { t: 5 } }",
    " [delay: 15m, expect-alert: none]",
  );
});

test.runIf(IS_HUNT)("a window of days is weighted by time, and survives a power cut", () =>
  passes(
    `computed: [{ name: top, state: top, formula: 'movingMax(device("a").t, 2d)' }]`,
    "a: { metrics: { t: 30 }, states: { pump: true }, every: 20m }",
    `
    - delay: 750m
    - report: { a: { t: 10, pump: false } }
    - delay: 24h
    - expect: !known(site.top)
    - power-cut: 1m
    - delay: 719m
    - expect: abs(movingMean(device("a").t, 2d) - 15) < 0.02 and change(device("a").t, 2d) == -20
    - expect: abs(movingMean(device("a").pump, 2d) - 0.25) < 0.001
    - expect: abs(since(device("a").t) - 36h) < 5s and abs(since(device("a").pump) - 36h) < 5s
    - delay: 715m
    - expect: site.top == 30
    - delay: 10m
    - expect: site.top == 10`,
  ),
);

test("since() and online() start runs while the device is quiet", () =>
  passes(
    `automations:
    - { name: a, device: a, when: door and since(door) > 20s, steps: [publish: open] }
    - { name: b, device: a, when: not online(), steps: [publish: gone] }`,
    "a: { states: { door: false }, every: 1h }",
    `
    - report: { a: { door: true } }
    - delay: 17s
    - expect-actions: none
    - delay: 13s
    - expect-actions: publish open
    - offline: a
    - delay: 2m
    - expect-actions: publish gone`,
  ));

test("a value that does not apply raises no alert in the rules that read it, but an unknown one does", () =>
  passes(
    `computed:
    - { name: abv, tag: tank, formula: 'full ? gravity : null' }
    - { name: total, formula: sum(tag("tank").abv) }
alerts: { rules: [{ name: strong, tag: tank, when: abv > 5 and t > 0 }] }`,
    `a: { tags: [tank], metrics: { t: 9, gravity: 2 }, states: { full: true } },
     b: { tags: [tank], metrics: { t: 9, gravity: 7 }, states: { full: true } },
     c: { tags: [tank], metrics: { t: 9 }, states: { full: false } }`,
    `
    - delay: 30m
    - expect-alert: strong
    - report: { b: { full: false } }
    - delay: 30m
    - expect-alert: none
    - power-cut: 1m
    - delay: 90m
    - expect: site.total == 2
    - expect-alert: none
    - report: { c: { full: true } }
    - delay: 15m
    - expect-alert: VALUE_UNKNOWN`,
  ));

test("an input that was not evaluated is not blamed", () =>
  passes(
    "computed: [{ name: x, tag: k, formula: 'known(rain) ? rain : movingMean(t, 1h)' }]",
    "a: { tags: [k], metrics: { t: 5 } }, b: { tags: [k], metrics: { rain: 1 } }",
    " [delay: 20m, expect-alert: none]",
  ));

test("a rule that does not suit a device raises an alert, and the test names its line", async () => {
  const warnings = await passes(
    "alerts: { rules: [{ name: r, device: a, when: t > 5 kW }, { name: s, device: other, when: t > 5 }] }",
    "a: { metrics: { t: 1 }, units: { t: Cel } }",
    " [delay: 1m, expect-alert: RULE_MISMATCH]",
  );
  expect(warnings).toEqual([expect.stringContaining("t.yaml:2: alerts.rules[0].when: 5 kW is in kW")]);
});

const LAMPS = "a: { states: { lit: false } }, b: { states: { lit: false } }, c: { states: { level: 1 } }";
const PRESS = "event: { device: c, name: press }";
const onPress = (steps: string): string =>
  `automations: [{ name: x, device: c, event: press, steps: [${steps}] }]`;
const listed = (...steps: readonly string[]): string => ["", ...steps].join("\n  - ");

test("each random() of a run is drawn once, and stays within its limits", () =>
  passes(
    onPress(`{ waitSeconds: 'random(1m, 2m)' },
      { notify: '{{ random() != random() and random(1,2) in [1, 2] and not (0.5 < random() < 0.5) }}' }`),
    LAMPS,
    listed(PRESS, "delay: 58s", "expect-notices: none", "delay: 63s", "expect-notices: ['true']"),
  ));

test("a deadline is punctual, and can be moved and cancelled", () =>
  passes(
    `variables: [{ name: end, initial: 0 }]
automations:
  - { name: start, device: c, event: press, steps: [set: { site.end: "{{ now() + 65s }}" }] }
  - { name: end, when: site.end > 0 and now() >= site.end, steps: [notify: "{{ time(site.end) }}"] }`,
    LAMPS,
    listed(
      PRESS,
      "delay: 1m",
      PRESS,
      "delay: 63s",
      "expect-notices: none",
      "delay: 11s",
      "expect-notices: ['12:02']",
      PRESS,
      "set: { site.end: null }",
      "delay: 3m",
      "expect-notices: none",
    ),
  ));

test("a message has labels and times, and is no alert once it is matched", () =>
  passes(
    onPress(
      `notify: '{{ label(trigger.device) }} {{ label("a") }} {{ date(now() + 1d) }} {{ time(06:20) }} {{ second() }}'`,
    ),
    LAMPS,
    listed("delay: 7s", PRESS, "expect-notices: [c a 2026-01-06 06:20 7]", "expect-alert: none"),
  ));

test("a value that known() guards may be absent", () =>
  passes(
    onPress("{ notify: '{{ known(level) ? level : 7 }}' }, { if: known(hue), notify: '{{ hue }}' }"),
    LAMPS,
    listed(
      "report: { c: { level: null } }",
      "delay: 20m",
      "expect-alert: none",
      PRESS,
      "expect-notices: ['7']",
    ),
  ));

test("a misspelt value of the trigger's device gets a warning", async () => {
  const warnings = await passes(onPress("notify: '{{ device(trigger.device).levl }}'"), LAMPS, listed(PRESS));
  expect(warnings?.join()).toContain("did you mean level?");
});

test("an offline device holds up the next step, but not its list", () =>
  passes(
    onPress("{ device: [a, b], set: { lit: on } }, waitSeconds: 60, { device: [a, b], set: { lit: off } }"),
    LAMPS,
    listed(
      "offline: a",
      PRESS,
      "expect-actions: b set lit=true",
      "delay: 2m",
      "online: a",
      "delay: 55s",
      "expect-actions: a set lit=true",
      "delay: 10s",
      "expect-actions: [a set lit=false, b set lit=false]",
    ),
  ));

test.each([true, false])(
  "a run goes on after lit=%s has failed, and only off arrives late",
  async (value) => {
    await passes(
      onPress(`{ device: a, set: { lit: ${value} }, onFailure: continue }, { device: b, set: { lit: on } }`),
      LAMPS,
      listed(
        `report: { a: { lit: ${!value} } }`,
        "offline: a",
        PRESS,
        "delay: 4s",
        "expect-actions: b set lit=true",
        "expect-alert: AUTOMATION_FAILED",
        "online: a",
        "delay: 1m",
        "expect-actions: a set lit=false",
      ),
    );
  },
);

test("onFailure: continue switches nothing on after a long outage", () =>
  passes(
    onPress("{ device: a, set: { lit: on }, onFailure: continue }, { device: b, set: { lit: on } }"),
    LAMPS,
    listed(
      "offline: a",
      PRESS,
      "power-cut: 20m",
      "online: a",
      "delay: 1m",
      "expect-actions: a set lit=false",
    ),
  ));

test("labels() names the members for which a condition holds", async () => {
  const warnings = await passes(
    `automations:
    - name: low
      at: ["12:01:30"]
      onlyIf: labels(tag("b").battery < 20) != ""
      steps: [{ publish: low, payload: '{{ labels(tag("b").battery < 20) }}' }]`,
    [10, 80, 15].map((level, at) => `b${at}: { tags: [b], metrics: { battery: ${level} } }`).join(),
    listed(
      "delay: 150s",
      'expect-actions: ["publish low b0, b2"]',
      'expect: labels(tag("b").battery < 5) == ""',
      "offline: b0",
      "delay: 70m",
      'expect: labels(tag("b").battery < 20) == "b2" and not known(labels(tag("b").battery < 5))',
    ),
  );
  expect(warnings ?? []).toEqual([]);
  expect(joinLabels(new Array(100).fill("Bathroom"))).toMatch(/^.{198} and 80 more$/);
});

test("a bare name that only the step's device has gets advice", async () => {
  const warnings = await passes(
    `automations: [{ name: a, device: m, at: [start], steps: [{ device: l, set: { power: "{{ not power }}" } }] }]`,
    "m: { states: { motion: false } }, l: { states: { power: false } }",
    listed("delay: 1s"),
  );
  expect(warnings?.join()).toContain('bare names belong to m, so write device("l").power');
  expect(warnings?.join()).toContain("gateway: starts");
});

test.runIf(IS_HUNT)(
  "a window is full when it has what a sleeping device usually sends, but not after an outage",
  async () => {
    const site = `alerts: { rules: [{ name: idle, device: solar, when: 'movingMax(power, "6h") < 100', forSeconds: 0 }] }`;
    const device = "solar: { metrics: { power: 900 }, every: 30m }";
    const away = (hours: number) => [
      "offline: solar",
      `delay: ${hours}h`,
      "report: { solar: { power: 0 } }",
      "online: solar",
      "delay: 2h",
    ];
    await passes(site, device, listed("delay: 2h", ...away(22), "expect-alert: CONDITION"));
    await passes(site, device, listed("delay: 24h", ...away(7), "expect-no-alert: CONDITION"));
  },
);
