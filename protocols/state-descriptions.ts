/**
 * Reads what a board's report says about its states. firmware/sdk/state-description.ts writes it as a list of
 * items. A later item replaces an earlier one of the same kind, and an item of an unknown kind is skipped.
 *
 * ```
 *   u8: the entry's index x 16 + kind     u8: the length of the contents     contents
 * ```
 *
 * DESCRIPTION_ITEMS in table.ts has the kinds and their contents.
 */
import type { Shadow } from "./messages.generated.ts";
import { changesIn, encodeChanges } from "./shadow-times.ts";
import { DESCRIPTION_ITEMS as ITEM, RANGE_FIELDS, SWITCH_STATUS } from "./table.ts";

/** What a `Switch` of tardigrade/app says about itself. The gateway can hold and reset such a switch. */
export interface SwitchStatus {
  /** The level at which the board holds it for an interlock. */
  readonly heldAt?: boolean;
  /** It takes the other level when that hold ends. */
  readonly waitsForRelease: boolean;
  readonly isTripped: boolean;
  readonly isSafeOn: boolean;
  /** The board keeps a hold in flash, so that it outlasts a restart. */
  readonly keepsHold: boolean;
}

export interface StateDescription {
  readonly name: string;
  readonly isReadOnly?: boolean;
  readonly class?: string;
  readonly label?: string;
  readonly unit?: string;
  readonly switch?: SwitchStatus;
  /** It can be set, but is no setting, so it may start something. Only an app that checks its saved values says this. */
  readonly isPlainState?: boolean;
  /** All boards of its group have this setting in common. */
  readonly isShared?: boolean;
  /** It belongs to the C program around the app, and so goes on while the app is stopped. */
  readonly isOfProgram?: boolean;
  readonly accepts?: {
    readonly min?: number;
    readonly max?: number;
    readonly step?: number;
    readonly choices?: readonly string[];
  };
}

/** The names that people see for an app's metrics and commands. */
export interface AppLabels {
  readonly metrics: Readonly<Record<string, string>>;
  readonly commands: Readonly<Record<string, string>>;
}

/** These items are about no state. */
const OF_APP: readonly number[] = [ITEM.metricLabel, ITEM.commandLabel, ITEM.events];
const decoder = new TextDecoder();

/** What the report says is added to `declared`, which an app with large tables has sent beforehand. */
export function statesDescribedIn(
  { entries, descriptions }: Partial<Shadow> & Pick<Shadow, "entries">,
  declared: readonly StateDescription[] = [],
): StateDescription[] {
  const states = new Map(declared.map((state) => [state.name, state]));
  for (const { index, kind, contents } of itemsIn(descriptions)) {
    const name = entries[index]?.key;
    if (kind === ITEM.switches) addSwitches(states, entries, contents);
    else if (name !== undefined && !OF_APP.includes(kind))
      states.set(name, { name, ...states.get(name), ...itemOf(kind, contents) });
  }
  return [...states.values()];
}

/** Returns undefined if no metric or command has a label. */
export function labelsIn(
  descriptions: Uint8Array | undefined,
  metrics: readonly { readonly name: string }[],
  commands: readonly string[],
): AppLabels | undefined {
  let labels: { metrics: Record<string, string>; commands: Record<string, string> } | undefined;
  for (const { index, kind, contents } of itemsIn(descriptions)) {
    const name =
      kind === ITEM.metricLabel ? metrics[index]?.name : kind === ITEM.commandLabel && commands[index];
    if (!name || contents.length === 0) continue;
    labels ??= { metrics: {}, commands: {} };
    labels[kind === ITEM.metricLabel ? "metrics" : "commands"][name] = decoder.decode(contents);
  }
  return labels;
}

/** Returns undefined if the app has not listed its events. */
export function eventsIn(descriptions: Uint8Array | undefined): readonly string[] | undefined {
  const item = [...itemsIn(descriptions)].find(({ kind }) => kind === ITEM.events);
  return item && decoder.decode(item.contents).split(",");
}

/**
 * Returns the report of a stopped app. The board has put its switches into their safe states, and the app's other states are
 * unknown. Those of a C program keep what `live` says about them.
 */
export function stoppedReport(
  states: readonly StateDescription[] = [],
  live?: Shadow,
): Shadow & { readonly isOfStoppedApp: true } {
  if (live !== undefined && states.some(({ isOfProgram }) => isOfProgram)) return withProgram(states, live);
  const entries = states.flatMap((one) => (one.switch ? { key: one.name, value: one.switch.isSafeOn } : []));
  const pairs = entries.flatMap(({ value }, index) => [index, value ? SWITCH_STATUS.isSafeOn : 0]);
  return {
    kind: "shadow",
    role: 1,
    isOfStoppedApp: true,
    version: 0,
    entries,
    descriptions: Uint8Array.of(ITEM.switches, pairs.length, ...pairs),
  };
}

/** The program's entries follow the switches. Its items and the times of its changes get their new indexes. */
function withProgram(states: readonly StateDescription[], live: Shadow): ReturnType<typeof stoppedReport> {
  const safe = stoppedReport(states);
  const own = live.entries.filter(({ key }) =>
    states.some(({ name, isOfProgram }) => isOfProgram && name === key),
  );
  // A board has the program's entries last.
  const first = live.entries.length - own.length;
  const moved = (index: number): number => index - first + safe.entries.length;
  const items = [...itemsIn(live.descriptions)]
    .filter(({ index, kind }) => index >= first && kind !== ITEM.switches && !OF_APP.includes(kind))
    .flatMap(({ index, kind, contents }) => [
      ...[(moved(index) & 0xf0) | ITEM.page, 0],
      ...[((moved(index) & 15) << 4) | kind, contents.length, ...contents],
    ]);
  const changedAt = changesIn(live);
  const changes = own.flatMap(({ key }, index) => {
    const uptimeMs = changedAt?.get(key);
    return uptimeMs === undefined ? [] : { index: moved(first + index), uptimeMs };
  });
  return {
    ...safe,
    version: live.version,
    entries: [...safe.entries, ...own],
    descriptions: Uint8Array.from([...(safe.descriptions ?? []), ...items]),
    ...(changes.length > 0 && { changes: encodeChanges(changes) }),
  };
}

export function isOfStoppedApp(report: Shadow): boolean {
  return "isOfStoppedApp" in report;
}

function* itemsIn(
  bytes: Uint8Array = new Uint8Array(0),
): Generator<{ index: number; kind: number; contents: Uint8Array }> {
  let page = 0;
  for (let at = 0; at + 2 <= bytes.length;) {
    const [head = 0, length = 0] = bytes.subarray(at, at + 2);
    const contents = bytes.subarray(at + 2, at + 2 + length);
    if ((head & 15) === ITEM.page) page = head & 0xf0;
    else if (contents.length === length) yield { index: page + (head >> 4), kind: head & 15, contents };
    at += 2 + length;
  }
}

function addSwitches(
  states: Map<string, StateDescription>,
  entries: Shadow["entries"],
  pairs: Uint8Array,
): void {
  for (let at = 0; at + 2 <= pairs.length; at += 2) {
    const [index = 0, bits = 0] = pairs.subarray(at, at + 2);
    const name = entries[index]?.key;
    const has = (bit: keyof typeof SWITCH_STATUS): boolean => (bits & SWITCH_STATUS[bit]) !== 0;
    const status: SwitchStatus = {
      ...((has("heldOff") || has("heldOn")) && { heldAt: !has("heldOff") }),
      isTripped: has("isTripped"),
      waitsForRelease: has("waitsForRelease"),
      isSafeOn: has("isSafeOn"),
      keepsHold: has("keepsHold"),
    };
    const plain = has("isShared") ? { isShared: true } : { isPlainState: true };
    const said = has("isPlainState") ? plain : { switch: status };
    if (name !== undefined) states.set(name, { name, ...states.get(name), ...said });
  }
}

function itemOf(kind: number, contents: Uint8Array): Omit<StateDescription, "name"> {
  if (kind === ITEM.readOnly || kind === ITEM.settable) return { isReadOnly: kind === ITEM.readOnly };
  if (kind === ITEM.ofProgram) return { isOfProgram: true };
  if (contents.length === 0) return {};
  if (kind === ITEM.range) return contents.length < RANGE_FIELDS.bytes ? {} : { accepts: rangeIn(contents) };
  const text = decoder.decode(contents);
  if (kind === ITEM.choices) return { accepts: { choices: text.split(/, */) } };
  const field = (["class", "label", "unit"] as const).find((name) => ITEM[name] === kind);
  return field === undefined ? {} : { [field]: text };
}

function rangeIn({ buffer, byteOffset }: Uint8Array): NonNullable<StateDescription["accepts"]> {
  const numberAt = (at: number): number => shortest(new DataView(buffer, byteOffset).getFloat32(at, true));
  const { min, max, step } = RANGE_FIELDS;
  const range = { min: numberAt(min), max: numberAt(max), step: numberAt(step) || Number.NaN };
  return Object.fromEntries(Object.entries(range).filter(([, value]) => Number.isFinite(value)));
}

/** Returns the number that the app most likely wrote, such as 0.1 for 0.10000000149. */
export function shortest(single: number): number {
  for (let digits = 1; digits < 10; digits += 1) {
    const rounded = Number(single.toPrecision(digits));
    if (Math.fround(rounded) === single) return rounded;
  }
  return single;
}
