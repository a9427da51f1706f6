/** Scenario files that test a site's alert rules, computed values and automations in virtual time. */

import { existsSync, readFileSync } from "node:fs";
import { dirname, isAbsolute, join } from "node:path";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { savedText } from "../../../../protocols/saved-text.ts";
import { ANY_ENVIRONMENT, type Config, loadConfig } from "../../../config/load.ts";
import { timeOfLocal, zoneOffsetMs } from "../../../core/time-zone.ts";
import { compile, expressionProblem } from "../../../gateway/control/expressions/expression.ts";
import { keyOfName } from "../../../gateway/control/expressions/translation.ts";
import { FAR } from "../../../io/yaml/schema-parts.ts";
import { DEFAULTS } from "../../../model/service/automations.ts";
import { shownInputs } from "../../../model/wording/inputs.ts";
import { rulesNotInForce } from "../../../server/settings/file-findings.ts";
import { doubtsOf } from "../../../server/settings/rule-warnings.ts";
import type { YamlEntry } from "../firmware/yaml-entry.ts";
import { expectAlert, forbidAlert } from "./alert-expectations.ts";
import type { ScenarioResult } from "./junit.ts";
import { durationIn } from "./scenario.ts";
import { type ScriptedDevice, ScriptedSite } from "./scripted-site.ts";

/** It resolves with a string if it has failed. */
type Step = (site: ScriptedSite) => unknown;
type Verb = (entry: YamlEntry, devices: readonly ScriptedDevice[]) => Step;

/** After each input, the gateway gets this long to react. */
const REACTION_MS = 1000;
const LINES_KEPT = 1000;
const READING = { low: FAR.minimum, high: FAR.maximum };
const DEVICE = "plug: { states: { power: true }, metrics: { watts: 40 } }";

const VERBS: Readonly<Record<string, Verb>> = {
  delay: (entry) => {
    const ms = durationIn(entry);
    return ({ clock }) => clock.advance(ms);
  },
  report,
  set,
  event: (entry, devices) => {
    const { get, need } = entry.fields(
      ["device", "name", "value", "report"],
      "{ device: button, name: press }",
    );
    const [device, name, value] = [
      deviceIn(need("device"), devices),
      need("name").text(),
      get("value")?.value(),
    ];
    const values = get("report");
    if (values === undefined) return input((site) => site.event(device, name, value));
    const change = changeIn(values, device);
    return input((site) => {
      change();
      site.report(device, [name, value]);
    });
  },
  offline: connection,
  online: connection,
  "power-cut": (entry) => {
    const ms = durationIn(entry);
    return (site) => site.cutPower(ms);
  },
  expect,
  "expect-actions": (entry) => expectList(entry, "actions", ({ actions }) => actions.splice(0)),
  "expect-notices": (entry) => expectList(entry, "notices", (site) => site.takeNotices()),
  "expect-standing": (entry) => expectList(entry, "standing notices", (site) => site.standingNotices()),
  "expect-running": (entry) => expectList(entry, "running automations", (site) => site.running()),
  "expect-retained": (entry) => {
    const wanted = entry.entries("{ shop/sign: open }").map((one) => [one.name, one.text()] as const);
    return ({ broker }) =>
      wanted.flatMap(([topic, payload]) => {
        const seen = new TextDecoder().decode(broker.retained(topic)) || "none";
        return seen === payload ? [] : `expected ${payload} to be retained on ${topic}, but saw ${seen}`;
      })[0];
  },
  "expect-alert": expectAlert,
  "expect-no-alert": forbidAlert,
};

/** Runs up to the first step that fails. Throws CONFIG_INVALID before the first step if the file is wrong. */
export async function runSiteScenario(
  file: string,
  root: YamlEntry,
): Promise<Omit<ScenarioResult, "file" | "seconds">> {
  const { get, need } = root.fields(
    ["name", "description", "site", "start", "location", "devices", "steps"],
    "site, devices and steps",
  );
  const name = get("name")?.text() ?? file;
  const { config, notInForce } = configIn(need("site"), file);
  const devices =
    get("devices")
      ?.entries(DEVICE)
      .map((one) => deviceOf(one, config)) ?? [];
  const steps = need("steps")
    .items('"- delay: 1s"')
    .map((item) => ({ place: item.place, run: stepOf(item, devices) }));
  const meanings = [...(config.meanings ?? []), ...devices.flatMap(({ id }) => classesOf(id, config))];
  const settings = { ...config, meanings, ...locationIn(get("location")) };
  const lines: string[] = [];
  await using site = new ScriptedSite(
    settings,
    devices,
    timeOfLocal(config.timeZone, localMsIn(get("start"))),
    (line) => {
      const nowMs = site.clock.wallMs();
      const local = new Date(nowMs + zoneOffsetMs(config.timeZone, nowMs)).toISOString().slice(0, 19);
      if (lines.push(`${local.replace("T", " ")} ${line}`) > LINES_KEPT) lines.shift();
    },
  );
  await site.start();
  for (const { place, run } of steps) {
    const failure = await run(site);
    if (typeof failure === "string")
      return {
        name,
        failure: `${place}: ${failure}.`,
        output: lines.join("\n"),
        ...warningsOf(settings, site, notInForce),
      };
  }
  return {
    name,
    output: lines.join("\n"),
    ...warningsOf(settings, site, notInForce),
  };
}

function warningsOf(
  config: Config,
  { rows }: ScriptedSite,
  others: readonly string[],
): Pick<ScenarioResult, "warnings"> {
  const doubts = doubtsOf(config, rows, { isPartial: true }).map((doubt) => doubt.message);
  const warnings = [...doubts, ...others];
  return warnings.length > 0 ? { warnings } : {};
}

function configIn(entry: YamlEntry, file: string): { config: Config; notInForce: readonly string[] } {
  const named = entry.text().replaceAll("\\", "/");
  const path = isAbsolute(named) ? named : join(dirname(file), named);
  if (!existsSync(path)) entry.refuse(`there is no ${path}; name the site's tardigrade.yaml`);
  // The scenario opens no port, so it needs neither users nor secrets.
  const config = loadConfig(savedText(readFileSync(path), { name: path }), path, ANY_ENVIRONMENT, () => ({
    people: true,
    clients: true,
  }));
  return { config, notInForce: rulesNotInForce(path) };
}

function localMsIn(entry: YamlEntry | undefined): number {
  if (entry === undefined) return Date.UTC(2026, 0, 5, 12);
  const text = entry.text().replace(" ", "T");
  const date = new Date(`${text}Z`);
  const isExact = text >= "2000" && date.toJSON()?.slice(0, 16) === text;
  return isExact ? date.getTime() : entry.refuse("start must be a local time such as 2026-03-29 05:30");
}

function deviceOf(entry: YamlEntry, { devices }: Config): ScriptedDevice {
  const declared = devices?.find(({ id }) => id === entry.name);
  const { get } = entry.fields(["tags", "place", "metrics", "units", "states", "commands", "every"], DEVICE);
  const list = (key: string): string[] =>
    get(key)
      ?.items("[one, two]")
      .map((one) => one.text()) ?? [];
  const every = get("every");
  if (every && durationIn(every) < 1000) every.refuse("every must be at least 1s");
  return {
    id: entry.name,
    tags: get("tags") ? list("tags") : (declared?.tags ?? []),
    place: get("place")?.text() ?? declared?.place ?? "",
    commands: list("commands"),
    everyMs: every ? durationIn(every) : 60_000,
    metrics: new Map(
      get("metrics")
        ?.entries(DEVICE)
        .map((one) => [one.name, one.number(READING)]),
    ),
    units: new Map(
      get("units")
        ?.entries("{ power: kW }")
        .map((one) => [one.name, one.text()]),
    ),
    states: new Map(
      get("states")
        ?.entries(DEVICE)
        .map((one) => [one.name, stateIn(one)]),
    ),
    isOnline: true,
  };
}

/** A real device gets these classes from the rule that decodes its messages, but a scripted one sends none. */
function classesOf(device: string, { plain }: Config): NonNullable<Config["meanings"]> {
  return plain.rules
    .filter(({ family }) => device.startsWith(`${family}-`))
    .flatMap(({ fields }) => fields)
    .flatMap(({ state, class: named }) => (state && named ? { device, state, class: named } : []));
}

function stateIn(entry: YamlEntry): Value | null {
  return entry.isNull ? null : entry.value();
}

function deviceIn(entry: YamlEntry, devices: readonly ScriptedDevice[], id = entry.text()): ScriptedDevice {
  return devices.find((one) => one.id === id) ?? entry.refuse(`${id} is not listed under devices`);
}

function stepOf(item: YamlEntry, devices: readonly ScriptedDevice[]): Step {
  item.fields(Object.keys(VERBS), '"- delay: 1s"');
  const [entry, second] = item.entries('"- delay: 1s"');
  second?.refuse(`a step can have only one verb; put "- " before ${second.name}`);
  return (entry && VERBS[entry.name]?.(entry, devices)) ?? item.refuse("this step has no verb");
}

function input(give: (site: ScriptedSite) => void): Step {
  return (site) => {
    give(site);
    return site.clock.advance(REACTION_MS);
  };
}

function expectList(
  entry: YamlEntry,
  what: string,
  take: (site: ScriptedSite) => readonly string[] | Promise<readonly string[]>,
): Step {
  const items = entry.isList ? entry.items("[one, two], or none") : [entry];
  const wanted = items.map((one) => one.text()).join("; ");
  return async (site) => {
    const seen = (await take(site)).join("; ") || "none";
    return seen === wanted ? undefined : `expected the ${what} ${wanted}, but saw ${seen}`;
  };
}

/** Returns a function that gives the device these values. */
function changeIn(values: YamlEntry, device: ScriptedDevice): () => void {
  const changes = values.entries("{ temperature: -5 }").map((one) => {
    if (device.metrics.has(one.name)) return [one.name, one.number(READING)] as const;
    return device.states.has(one.name)
      ? ([one.name, stateIn(one)] as const)
      : one.refuse(`${device.id} has no metric or state ${one.name} under devices`);
  });
  return () => {
    for (const [name, value] of changes)
      if (device.metrics.has(name)) device.metrics.set(name, Number(value));
      else device.states.set(name, value);
  };
}

function report(entry: YamlEntry, devices: readonly ScriptedDevice[]): Step {
  const reports = entry.entries("{ freezer: { temperature: -5 } }").map((values) => {
    const device = deviceIn(values, devices, values.name);
    return { device, change: changeIn(values, device) };
  });
  return input((site) => {
    for (const { device, change } of reports) {
      change();
      site.report(device);
    }
  });
}

/** Sets variables and states as a person does. */
function set(entry: YamlEntry, devices: readonly ScriptedDevice[]): Step {
  const example = "{ site.holiday: true, tank: { target: 18 } }";
  const changes = entry.entries(example).flatMap((one) => {
    const [owner, name] = one.name.split(".");
    const isSite = owner === "site" && !devices.some(({ id }) => id === owner);
    const id = isSite ? DEFAULTS.virtualDevice : deviceIn(one, devices, owner).id;
    return (name ? [one] : one.entries(example)).map((given) => ({
      id,
      owner,
      name: name ?? given.name,
      value: stateIn(given),
    }));
  });
  return async ({ gateway, clock }) => {
    for (const { id, owner, name, value } of changes) {
      const state = Object.keys(gateway.device(id)?.reported ?? {}).find(
        (one) => keyOfName(one) === keyOfName(name),
      );
      if (state === undefined) return `${owner} has no variable or state ${name}`;
      const result = await clock.finish(
        gateway.setDesired(id, { [state]: value }, { by: "a person" }).catch((error: Error) => error),
      );
      if (result instanceof Error) return result.message.replace(/\.$/, "");
    }
    return clock.advance(REACTION_MS);
  };
}

function locationIn(entry: YamlEntry | undefined): Pick<Config, "location"> {
  if (entry === undefined) return {};
  const { need } = entry.fields(["latitude", "longitude"], "{ latitude: 52.5, longitude: 13.4 }");
  return {
    location: {
      latitude: need("latitude").number({ low: -90, high: 90 }),
      longitude: need("longitude").number({ low: -180, high: 180 }),
    },
  };
}

function connection(entry: YamlEntry, devices: readonly ScriptedDevice[]): Step {
  const device = deviceIn(entry, devices);
  return input((site) => {
    device.isOnline = entry.name === "online";
    site.report(device);
  });
}

function expect(entry: YamlEntry): Step {
  const text = entry.text();
  const problem = expressionProblem(text, "truth", false);
  if (problem !== undefined) entry.refuse(`expect ${problem.replace("add device, tag or place, or ", "")}`);
  return (site) => {
    using formula = site.formulaOf(compile(text, "truth"));
    const nowMs = formula.presentMs();
    return formula.at(nowMs) ? undefined : `expected ${text}, but ${shownInputs(formula.inputsAt(nowMs))}`;
  };
}
