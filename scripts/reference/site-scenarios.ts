/** The section of docs/reference/testing.md about the scenarios that test a site's rules. */
import { table } from "./markdown.ts";

const INTRO: readonly string[] = [
  "A scenario with `site: tardigrade.yaml` runs that file's rules on the real gateway in virtual time, and notifies nobody. [The examples](../examples/automations) have one. `start` is a local time, which is noon on Monday, 5 January 2026 by default, and `location` replaces the site's.",
  "Each entry under `devices` can have `metrics`, their `units`, `states`, `commands`, `tags` and a `place`. It obeys each action, and repeats its metrics each minute, or as often as `every` says. The gateway and the devices begin 40 s before `start`.",
  "A scenario uses only the settings `site`, `timeZone`, `location`, `meanings`, `devices`, `computed`, `variables`, `automations`, `outputs`, `interlocks` and `alerts`, without `alerts.receivers` and `alerts.thresholds`. A state also has the class that `plain.rules` gives it.",
];

const STEPS: readonly (readonly [example: string, meaning: string])[] = [
  ["`delay: 10m`", "It lets time pass."],
  [
    "`report: { bed: { moisture: 40 } }`",
    "It changes metrics or states, and `null` removes a state. This step and the next three kinds take a second.",
  ],
  ["`set: { site.holiday: true, tank: { target: 4 } }`", "It sets variables or outputs, as a person does."],
  [
    "`event: { device: door, name: press, value: long }`",
    "It sends an event. With `report: { lux: 5 }`, those values are in the same message.",
  ],
  ["`offline: pump`, `online: pump`", "It disconnects or connects a device."],
  ["`power-cut: 10m`", "It stops the gateway for that time."],
  ['`expect: device("pump").running`', "It fails unless the [expression](expressions.md) is true."],
  [
    "`expect-actions: [publish shop/siren ON]`",
    "It fails unless exactly these actions came since the last such step. Write `none` for no action. Setting a variable is no action, so check it with `expect`. A command is written as `pump dose ml=5`, and a step that sets two states as `[ac set mode=cool, ac set target=21]`.",
  ],
  [
    "`expect-notices: [It is 21 °C, Leak (to ann)]`",
    "It works in the same way for the messages of `notify`. A step's other keys follow in brackets, in the order `(title Door) (link URL) (picture URL) (to ann)`.",
  ],
  [
    "`expect-standing: [The door is open]`",
    "It fails unless exactly these notices with a `key` are neither replaced nor withdrawn, the oldest first. Write `none` for no notice.",
  ],
  [
    "`expect-running: [water]`",
    "It fails unless exactly these automations have a run, in the order of the settings. Write `none` for no run.",
  ],
  [
    "`expect-retained: { shop/sign: '{\"open\":true}' }`",
    "It fails unless the broker retains this payload. Write `none` for no payload.",
  ],
  [
    "`expect-alert: too warm`",
    "It fails unless an open alert has the text in its code, id, summary or effects. Write `none` for no alert, apart from `GATEWAY_ABSENT` and the notices that `expect-notices` has matched.",
  ],
  ["`expect-no-alert: RULE_MISMATCH`", "It fails if an open alert has the text in its code or summary."],
];

export function siteScenarioParts(): readonly string[] {
  const steps = table(STEPS, [
    { title: "step", of: ([example]) => example },
    { title: "what it does", of: ([, meaning]) => meaning },
  ]);
  return ["## Scenarios of a site", ...INTRO, steps];
}
