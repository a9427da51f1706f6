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
 *          11 switches                           for each switch, u8: its entry's index, and u8: its status
 *   status 1 held off, 2 held on, 4 tripped, 8 waits for the hold's end, 16 its safe state is on, 32 keeps a hold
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
  readonly accepts?: {
    readonly min?: number;
    readonly max?: number;
    readonly step?: number;
    readonly choices?: readonly string[];
  };
}

const SWITCHES = 11;
const decoder = new TextDecoder();

export function statesDescribedIn({ entries, descriptions = new Uint8Array(0) }: Shadow): StateDescription[] {
  const states = new Map<string, StateDescription>();
  for (let at = 0; at + 2 <= descriptions.length; ) {
    const [head = 0, length = 0] = descriptions.subarray(at, at + 2);
    const contents = descriptions.subarray(at + 2, at + 2 + length);
    const name = entries[head >> 4]?.key;
    if ((head & 15) === SWITCHES) addSwitches(states, entries, contents);
    else if (name !== undefined && contents.length === length)
      states.set(name, { name, ...states.get(name), ...itemOf(head & 15, contents) });
    at += 2 + length;
  }
  return [...states.values()];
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
      isSafeOn: has(16),
      keepsHold: has(32),
    };
    if (name !== undefined) states.set(name, { name, ...states.get(name), switch: status });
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
