/**
 * Finds what an app needs of a unit, by watching its setup(). Pins and settings show in its calls to the system. What
 * only `tardigrade/app` knows of a saved value, it announces (firmware/typescript/app/versions.ts).
 */
import { readAppAnswer } from "../../../protocols/app-data.ts";
import type { Value } from "../../../protocols/messages.generated.ts";
import type { BuildNeeds, PinUse, SavedDeclaration } from "../../../protocols/release-needs.ts";
import { statesDescribedIn } from "../../../protocols/state-descriptions.ts";
import { converted } from "../../../protocols/units.ts";

export type Needs = Omit<BuildNeeds, "checksSavedValues">;

type Draft = { -readonly [Key in keyof SavedDeclaration]?: SavedDeclaration[Key] };

export const WATCHED_CALLS = [
  ...["pin_mode", "pin_output", "pin_claim", "uart_open"],
  ...["shadow_declare", "shadow_report", "shadow_report_text", "stored_declare", "stored_read", "value_read"],
];

/** By the numbers of firmware/sdk/announce.ts, and then those of versions.ts. */
const ANNOUNCED = {
  ...{ adcChannel: 1, pin: 2, name: 32, unit: 33, wasNamed: 34, wasUnit: 35, migrates: 36, hasCheck: 37 },
  ...{
    isShared: 38,
    reference: 39,
    wasReference: 40,
    formBytes: 41,
    form: 42,
    isTotal: 44,
    column: 45,
  },
} as const;
/** By the number that announces the name of a group of boards. */
const GROUP_SIZES: Readonly<Record<number, number>> = { 46: 3, 47: 5 };
const NUMBERS: readonly number[] = [ANNOUNCED.reference, ANNOUNCED.wasReference, ANNOUNCED.formBytes];
const MODES: Readonly<Record<number, PinUse["use"]>> = { 1: "input", 2: "output", 3: "pwm" };
const [BOOLEAN, TEXT] = [1, 3];
const DESCRIPTION_SLOT = -1;
const SETTING_KEY = "setting:";

export class NeedsWatcher {
  readonly #bytes: (at: number, length: number) => Uint8Array;
  readonly #pins = new Map<string, PinUse>();
  readonly #entries: { key: string; value: Value }[] = [];
  readonly #totals: { name: string; initial?: number }[] = [];
  /** The names under which the app has looked for a setting in flash. */
  readonly #loaded = new Set<string>();
  readonly #readsStored = new Set<string>();
  readonly #announced = new Map<string, Draft>();
  #last: Draft = {};
  #group: Needs["group"];
  #descriptions: Uint8Array = new Uint8Array(0);
  #lowWord: number | undefined;
  #formBytes = 0;
  #hasInitial = true;
  #column: object | undefined;
  #lastTotal: { readonly index: number; readonly total: { initial?: number } } | undefined;

  constructor(bytes: (at: number, length: number) => Uint8Array) {
    this.#bytes = bytes;
  }

  /** Takes one of WATCHED_CALLS with its result. */
  call(
    name: string,
    [first = 0, second = 0, third = 0, fourth = 0]: readonly number[],
    status: number,
  ): void {
    if (name === "value_read") {
      const key = this.#text(first, second);
      if (key.startsWith(SETTING_KEY)) this.#loaded.add(key.slice(SETTING_KEY.length));
    } else if (name === "stored_read") {
      if (first === this.#lastTotal?.index && !Number.isNaN(second)) this.#lastTotal.total.initial = second;
    } else if (name === "stored_declare" && third === 0) this.#readsStored.add(this.#text(first, second));
    else if (status >= 0) this.#declared(name, [first, second, third, fourth], status);
  }

  announce(what: number, word: number): void {
    if (what === ANNOUNCED.adcChannel) this.#usePin(word, "analog");
    else if (what === ANNOUNCED.pin) this.#usePin(word, "bus");
    else if (!NUMBERS.includes(what)) this.#announceObject(what, word);
    else if (this.#lowWord === undefined) this.#lowWord = word;
    else {
      this.#announceNumber(what, new Float64Array(Uint32Array.of(this.#lowWord, word).buffer)[0] as number);
      this.#lowWord = undefined;
    }
  }

  /** Only a switch looks for such an entry (firmware/typescript/app/switch-link.ts). */
  get hasSwitch(): boolean {
    return [...this.#loaded].some((name) => name.startsWith("#pin"));
  }

  get needs(): Needs {
    const described = statesDescribedIn({ entries: this.#entries, descriptions: this.#descriptions });
    const settings = this.#entries.flatMap(({ key: name, value }) => {
      const draft = this.#announced.get(name);
      if (draft === undefined && !this.#loaded.has(name)) return [];
      const { unit, accepts: { min, max, choices } = {} } = described.find((one) => one.name === name) ?? {};
      const type = typeof value as SavedDeclaration["type"];
      const plain = draft?.fields === undefined && { initial: value };
      return { name, kind: "setting", type, unit, min, max, choices, ...plain, ...draft };
    });
    const daily = [...this.#announced].flatMap(([name, { kind }]) =>
      kind === "total" ? { name, initial: 0 } : [],
    );
    const totals = [...this.#totals, ...daily].map((total) => ({
      ...{ ...total, kind: "total", type: "number" },
      ...(!settings.some(({ name }) => name === total.name) && this.#announced.get(total.name)),
    }));
    // JSON leaves out what is undefined.
    const needs = {
      pins: [...this.#pins.values()],
      saved: [...settings, ...totals],
      readsStored: [...this.#readsStored],
      group: this.#group,
    };
    return JSON.parse(JSON.stringify(needs));
  }

  #declared(
    name: string,
    [first, second, third, fourth]: readonly [number, number, number, number],
    status: number,
  ): void {
    if (name === "pin_mode" || name === "pin_output") {
      const use = MODES[second & 3];
      if (use !== undefined) this.#usePin(first, use);
    } else if (name === "pin_claim") this.#usePin(first, "bus");
    else if (name === "uart_open") for (const pin of [first, second]) this.#usePin(pin, "bus");
    else if (name === "shadow_declare") {
      const value = third === BOOLEAN ? fourth > 0 : third === TEXT ? "" : fourth;
      this.#entries[status] = { key: this.#text(first, second), value };
      this.#hasInitial = false;
    } else if (name === "stored_declare") {
      this.#totals.push({ name: this.#text(first, second) });
      this.#lastTotal = { index: status, total: this.#totals.at(-1) ?? {} };
    } else if (name === "shadow_report_text" && first === DESCRIPTION_SLOT)
      this.#descriptions = this.#bytes(second, third);
    else if (name.startsWith("shadow_report") && first === this.#entries.length - 1 && !this.#hasInitial) {
      // A state is declared empty, and then reports its initial value.
      const entry = this.#entries[first] as { value: Value };
      const type = typeof entry.value;
      entry.value = type === "string" ? this.#text(second, third) : type === "boolean" ? second > 0 : second;
      this.#hasInitial = true;
    }
  }

  #announceObject(what: number, address: number): void {
    if (what < ANNOUNCED.name) return;
    const last = this.#last;
    if (what === ANNOUNCED.form) {
      const answer = readAppAnswer(this.#bytes(address, this.#formBytes));
      if (answer?.type !== "form" || answer.form.kind === "command") return;
      Object.assign(last, { type: answer.form.kind, fields: answer.form.fields });
      return;
    }
    // The four bytes before a string have its size.
    const text = Buffer.from(
      this.#bytes(address, Buffer.from(this.#bytes(address - 4, 4)).readUInt32LE()),
    ).toString("utf16le");
    const size = GROUP_SIZES[what];
    if (size !== undefined) this.#group = { name: text, size };
    const column = this.#column;
    this.#column = what === ANNOUNCED.column ? last.fields?.find(({ name }) => name === text) : undefined;
    if (column !== undefined) {
      Object.assign(column, { wasUnit: text });
      return;
    }
    if (what === ANNOUNCED.name) {
      this.#last = {};
      this.#announced.set(text, this.#last);
    } else if (what === ANNOUNCED.isTotal) last.kind = "total";
    for (const key of ["unit", "wasNamed", "wasUnit"] as const) if (what === ANNOUNCED[key]) last[key] = text;
    for (const key of ["migrates", "hasCheck", "isShared"] as const)
      if (what === ANNOUNCED[key]) last[key] = true;
  }

  #announceNumber(what: number, value: number): void {
    const last = this.#last;
    if (what === ANNOUNCED.formBytes) this.#formBytes = value;
    else if (what === ANNOUNCED.wasReference) last.wasReferences = [...(last.wasReferences ?? []), value];
    else Object.assign(last, { kind: "calibration", references: [...(last.references ?? []), value] });
  }

  /** The first use counts, because a bus may set its pins itself. */
  #usePin(pin: number, use: PinUse["use"]): void {
    const key = `${use === "analog" ? "channel" : "pin"} ${pin}`;
    if (!this.#pins.has(key)) this.#pins.set(key, { pin, use });
  }

  #text(at: number, length: number): string {
    return new TextDecoder().decode(this.#bytes(at, length));
  }
}

/** Returns what is wrong with the options for earlier versions. The board would take a wrong value, or none. */
export function formerProblemsOf({ saved }: Needs): readonly string[] {
  return saved.flatMap(({ name, kind, wasNamed, wasUnit, unit }) => {
    const hasFormerName = (other: SavedDeclaration): boolean =>
      other.name === wasNamed && other.kind === kind;
    if (wasNamed !== undefined && wasNamed !== name && saved.some(hasFormerName))
      return `${name} has wasNamed: "${wasNamed}", but the app still declares ${wasNamed}. Give that value another name.`;
    if (
      wasUnit === undefined ||
      (wasNamed ?? name) !== name ||
      converted(1, wasUnit, unit ?? "") !== undefined
    )
      return [];
    return unit === undefined
      ? `${name} has wasUnit, so it needs a unit too.`
      : `${name} was saved in ${wasUnit}, which does not convert to ${unit}. Give it a new name, with wasNamed: "${name}" and migrate.`;
  });
}
