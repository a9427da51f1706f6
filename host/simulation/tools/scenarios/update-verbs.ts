/** The steps with which a scenario tests an update: values, power cuts, the update itself and its rollback. */
import { existsSync } from "node:fs";
import { dirname, isAbsolute, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { parseDocument } from "yaml";
import { parseDuration } from "../firmware/test-clock.ts";
import { CUT_PHASES } from "../firmware/test-updates.ts";
import type { YamlEntry } from "../firmware/yaml-entry.ts";
import type { Reading, Step } from "./step.ts";

export const VALUE = "{ name: start, value: 250 }";
export const UPDATE = "{ to: app.ts, cut-power: sending }";

/** Returns the path that an entry names, relative to the scenario's file. */
export function pathIn(entry: YamlEntry, file: string): string {
  const named = entry.text().replaceAll("\\", "/");
  return isAbsolute(named) ? named : join(dirname(file), named);
}

export function setValue(entry: YamlEntry, { releases }: Reading): Step {
  const { name, value } = valueIn(entry);
  return async ({ gateway }) => {
    await gateway.setDesired({ [name]: value });
    const { states = [], reported = {} } = gateway.device();
    // An update may add the setting, and an app that describes no states may take any name.
    if (releases.size > 0 || states.length === 0) return undefined;
    const known = [...new Set([...states.map((one) => one.name), ...Object.keys(reported)])];
    return known.includes(name) ? undefined : unknownText(name, known);
  };
}

export function expectValue(entry: YamlEntry): Step {
  const { name, value } = valueIn(entry);
  return async ({ gateway }) => {
    const { reported = {} } = gateway.device();
    if (!Object.hasOwn(reported, name)) return unknownText(name, Object.keys(reported));
    const table = gateway.shadow().tables?.[name]?.reported;
    // YAML reads JSON, and also any other text that a scenario may have in its place.
    const [is, wanted] =
      table === undefined ? [reported[name], value] : [table, parseDocument(String(value)).toJS()];
    if (isDeepStrictEqual(is, wanted)) return undefined;
    return `${name} is ${JSON.stringify(is)}, not ${JSON.stringify(wanted)}.`;
  };
}

function unknownText(name: string, known: readonly string[]): string {
  return `The board reports no setting or state "${name}". It has ${known.join(", ") || "none"}.`;
}

export function update(entry: YamlEntry, { file, releases }: Reading): Step {
  const { need, get } = entry.fields(["to", "cut-power"], UPDATE);
  const path = pathIn(need("to"), file);
  if (!existsSync(path)) need("to").refuse(`there is no ${path}; name an app.ts or a released file`);
  releases.add(path);
  const cut = get("cut-power");
  const cutMs = parseDuration(cut?.text() ?? "");
  const cutPower = cutMs >= 0 ? cutMs : cut?.oneOf(CUT_PHASES, "phase of an update");
  return async ({ board, releaseAt }) =>
    void (await board.update(await releaseAt(path), cutPower === undefined ? {} : { cutPower }));
}

export function rollBack(entry: YamlEntry, { releases }: Reading): Step {
  if (entry.bit() !== 1) entry.refuse("write roll-back: true");
  if (releases.size === 0) entry.refuse("a rollback needs an update before it");
  return async ({ board }) => void (await board.rollBack());
}

function valueIn(entry: YamlEntry): { name: string; value: boolean | number | string } {
  const { need } = entry.fields(["name", "value"], VALUE);
  return { name: need("name").text(), value: need("value").json() ?? need("value").value() };
}
