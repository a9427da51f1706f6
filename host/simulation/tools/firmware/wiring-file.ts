/** `wiring.yaml` beside an app: its parts by name. */

import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { wifiBoard } from "../../../../boards/definitions/targets.ts";
import { type Manifest, readManifest } from "../../../../boards/toolchain/manifest.ts";
import { shown } from "../../../io/yaml/path.ts";
import { findPartModule } from "./part-modules.ts";
import { type Control, floatControl, type OptionType, PART_TYPES, type PartTypeName } from "./part-types.ts";
import { CURRENT, POWER_KEYS, powerIn, type StatedPower } from "./stated-power.ts";
import { controlsOf, partTypeOf, type WiredPart, type Wiring } from "./wiring.ts";
import { type Fields, readYaml, type YamlEntry } from "./yaml-entry.ts";

export const PIN_MAX = 29;
const PART = "{ type: button, pin: 15 }";
const FLOAT = "{ address: 0, value: 230 }";
const TYPE_NAMES = Object.keys(PART_TYPES) as readonly PartTypeName[];

/** A hardware revision has wiring-NAME.yaml, or shares wiring.yaml. Empty where the app has none. Throws CONFIG_INVALID, FILE_UNREADABLE. */
export function wiringBeside(app: string, revision?: string): Wiring {
  const file = wiringFileOf(app, revision);
  if (file === undefined) return [];
  const { get, need } = readYaml(file).fields(["parts", ...POWER_KEYS], `parts: { up: ${PART} }`);
  const parts = POWER_KEYS.some((key) => get(key)) ? get("parts") : need("parts");
  return parts?.entries(`up: ${PART}`).map((entry) => wiredPart(entry, file)) ?? [];
}

/** Reads what the same file states about the battery, the currents and the link. Throws as `wiringBeside` does. */
export function powerBeside(app: string, revision?: string): StatedPower {
  const file = wiringFileOf(app, revision);
  return file === undefined ? {} : powerIn(readYaml(file));
}

export function wiringFileOf(app: string, revision = manifestBeside(app)?.revision): string | undefined {
  return [...(revision === undefined ? [] : [`wiring-${revision}`]), "wiring"]
    .flatMap((name) => [`${name}.yaml`, `${name}.yml`])
    .map((name) => join(dirname(app), name))
    .find(existsSync);
}

/** Returns the highest pin of the board that app.json names, and at least a Pico's. */
export function pinMaxBeside(file: string): number {
  return Math.max(PIN_MAX, (wifiBoard(manifestBeside(file)?.board)?.pins ?? 0) - 1);
}

/** Returns undefined if app.json is missing or wrong. */
export function manifestBeside(file: string): Manifest | undefined {
  try {
    return readManifest(file);
  } catch {
    // The build reports what is wrong with app.json.
    return undefined;
  }
}

/** 15, GP15 or GPIO15. */
export function pinIn(entry: YamlEntry, pinMax: number): number {
  const pin = Number(/^(?:GP|GPIO)?(\d+)$/i.exec(entry.text())?.[1]);
  if (pin <= pinMax) return pin;
  return entry.refuse(`"${entry.text()}" is not a pin; write its GP number, 0 to ${pinMax}`);
}

export function valueIn(entry: YamlEntry, control: Control): number {
  return control.isSwitch ? entry.bit() : entry.number(control);
}

function typeIn(entry: YamlEntry, file: string): WiredPart["type"] {
  const text = entry.text();
  const included = TYPE_NAMES.find((name) => name === text.toLowerCase());
  if (included !== undefined) return included;
  const module = findPartModule(text, file);
  if (module !== undefined) return { module };
  if (text.startsWith(".")) entry.refuse(`there is no file ${shown(text)}`);
  return entry.refuse(
    `"${shown(text)}" is not a known type; write one of ${TYPE_NAMES.join(", ")}, the name of an installed driver package that exports ./part, or a path such as ./part.mjs`,
  );
}

function wiredPart(entry: YamlEntry, file: string): WiredPart {
  const named =
    entry.entries(PART).find(({ name }) => name === "type") ??
    entry.refuse(`${entry.name} needs a type, one of: ${TYPE_NAMES.join(", ")}`);
  const type = typeIn(named, file);
  const { needs, takes } = partTypeOf(type);
  const controls = controlsOf({ type });
  const own = [...Object.keys({ ...needs, ...takes }), ...(type === "modbus" ? ["floats"] : [])];
  const example = `{ type: ${named.text()}, ${Object.keys(needs).join(": …, ")}: … }`;
  const fields = entry.fields(["type", ...own, ...controls.keys(), "note", "ma", "poweredBy"], example);
  const options: Record<string, number | string> = {};
  for (const [name, option] of Object.entries({ ...needs, ...takes })) {
    const given = name in needs ? fields.need(name) : fields.get(name);
    if (given !== undefined) options[name] = optionIn(given, option, file);
  }
  const initial: Record<string, number> = {};
  for (const [name, control] of controls) {
    const given = fields.get(name);
    if (given !== undefined) initial[name] = valueIn(given, control);
  }
  const floats: Record<string, number> = {};
  for (const float of fields.get("floats")?.entries(`voltage: ${FLOAT}`) ?? []) {
    const { need, get } = float.fields(["address", "value"], FLOAT);
    const address = need("address").number({ low: 0, high: 0xfffe, isWhole: true });
    floats[float.name] = address;
    initial[float.name] = get("value")?.number(floatControl(address)) ?? 0;
  }
  const note = fields.get("note")?.text();
  // A part of the user's own may have a key of that name.
  const supply = own.includes("ma") || controls.has("ma") ? undefined : supplyIn(fields, file);
  return {
    name: entry.name,
    type,
    options,
    initial,
    floats,
    ...(note && { note }),
    ...(supply && { supply }),
  };
}

function supplyIn({ get }: Fields, file: string): WiredPart["supply"] {
  const [ma, pin] = [get("ma"), get("poweredBy")];
  if (ma === undefined) return pin?.refuse("poweredBy needs the part's current; add it in mA, as in ma: 8");
  return { ma: ma.number(CURRENT), ...(pin && { pin: pinIn(pin, pinMaxBeside(file)) }) };
}

function optionIn(entry: YamlEntry, option: OptionType, file: string): number | string {
  if (option === "pin") return pinIn(entry, pinMaxBeside(file));
  return "choices" in option ? entry.oneOf(option.choices, `value of ${entry.name}`) : entry.number(option);
}
