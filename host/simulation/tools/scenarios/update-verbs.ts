/** The steps with which a scenario tests an update: values, power cuts, the update itself and its rollback. */
import { existsSync } from "node:fs";
import { dirname, isAbsolute, join } from "node:path";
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

export function setValue(entry: YamlEntry): Step {
  const { name, value } = valueIn(entry);
  return async ({ gateway }) => void (await gateway.setDesired({ [name]: value }));
}

export function expectValue(entry: YamlEntry): Step {
  const { name, value } = valueIn(entry);
  return async ({ gateway }) => {
    const reported = gateway.device().reported?.[name];
    if (reported === value) return undefined;
    return `${name} is ${JSON.stringify(reported) ?? "not reported"}, not ${JSON.stringify(value)}.`;
  };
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
  return { name: need("name").text(), value: need("value").value() };
}
