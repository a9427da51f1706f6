/**
 * Reads what a board's report says about its states. firmware/sdk/state-description.ts writes it as a list of
 * items. A later item replaces an earlier one of the same kind, and an item of an unknown kind is skipped.
 *
 * ```
 *   item   u8: the entry's index x 16 + kind     u8: the length of the contents     contents
 *   kind   0 read-only, 1 settable               no contents
 *          2 class, 3 label, 4 unit              UTF-8
 *          5 range                               min, max and step as little-endian f32; a step of 0 is none
 *          6 choices                             UTF-8, separated by a comma and any number of spaces
 *          7 and 8: a label                      UTF-8; the index is that of a metric, and that of a command
 *          11 switches                           for each switch, u8: its entry's index, and u8: its status
 *          15 page                               no contents; later items add 16 x this index to theirs
 *   status 1 held off, 2 held on, 4 tripped, 8 waits for the hold's end, 16 its safe state is on, 32 keeps a hold
 *          64 it is no switch, but a settable state that is no setting either
 * ```
 */
import type { Shadow } from "./messages.generated.ts";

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

const METRIC_LABEL = 7;
const COMMAND_LABEL = 8;
const SWITCHES = 11;
const PAGE = 15;
const SAFE_ON = 16;
const PLAIN_STATE = 64;
const decoder = new TextDecoder();

/** What the report says is added to `declared`, which an app with large tables has sent beforehand. */
export function statesDescribedIn(
  { entries, descriptions }: Partial<Shadow> & Pick<Shadow, "entries">,
  declared: readonly StateDescription[] = [],
): StateDescription[] {
  const states = new Map(declared.map((state) => [state.name, state]));
  for (const { index, kind, contents } of itemsIn(descriptions)) {
    const name = entries[index]?.key;
    if (kind === SWITCHES) addSwitches(states, entries, contents);
    else if (name !== undefined && kind !== METRIC_LABEL && kind !== COMMAND_LABEL)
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
    const name = kind === METRIC_LABEL ? metrics[index]?.name : kind === COMMAND_LABEL && commands[index];
    if (!name || contents.length === 0) continue;
    labels ??= { metrics: {}, commands: {} };
    labels[kind === METRIC_LABEL ? "metrics" : "commands"][name] = decoder.decode(contents);
  }
  return labels;
}

/** Returns the report of a stopped app. The board has put its switches into their safe states, and the rest is unknown. */
export function stoppedReport(
  states: readonly StateDescription[] = [],
): Shadow & { readonly isOfStoppedApp: true } {
  const entries = states.flatMap((one) => (one.switch ? { key: one.name, value: one.switch.isSafeOn } : []));
  const pairs = entries.flatMap(({ value }, index) => [index, value ? SAFE_ON : 0]);
  return {
    kind: "shadow",
    role: 1,
    isOfStoppedApp: true,
    version: 0,
    entries,
    descriptions: Uint8Array.of(SWITCHES, pairs.length, ...pairs),
  };
}

export function isOfStoppedApp(report: Shadow): boolean {
  return "isOfStoppedApp" in report;
}

function* itemsIn(
  bytes: Uint8Array = new Uint8Array(0),
): Generator<{ index: number; kind: number; contents: Uint8Array }> {
  let page = 0;
  for (let at = 0; at + 2 <= bytes.length; ) {
    const [head = 0, length = 0] = bytes.subarray(at, at + 2);
    const contents = bytes.subarray(at + 2, at + 2 + length);
    if ((head & 15) === PAGE) page = head & 0xf0;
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
    const has = (bit: number): boolean => (bits & bit) !== 0;
    const status: SwitchStatus = {
      ...((has(1) || has(2)) && { heldAt: !has(1) }),
      isTripped: has(4),
      waitsForRelease: has(8),
      isSafeOn: has(SAFE_ON),
      keepsHold: has(32),
    };
    const said = has(PLAIN_STATE) ? { isPlainState: true } : { switch: status };
    if (name !== undefined) states.set(name, { name, ...states.get(name), ...said });
  }
}

function itemOf(kind: number, contents: Uint8Array): Omit<StateDescription, "name"> {
  if (kind <= 1) return { isReadOnly: kind === 0 };
  if (contents.length === 0) return {};
  if (kind === 5) return contents.length < 12 ? {} : { accepts: rangeIn(contents) };
  const text = decoder.decode(contents);
  if (kind === 6) return { accepts: { choices: text.split(/, */) } };
  return [{ class: text }, { label: text }, { unit: text }][kind - 2] ?? {};
}

function rangeIn({ buffer, byteOffset }: Uint8Array): NonNullable<StateDescription["accepts"]> {
  const numberAt = (at: number): number => shortest(new DataView(buffer, byteOffset).getFloat32(at, true));
  const range = { min: numberAt(0), max: numberAt(4), step: numberAt(8) || Number.NaN };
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
