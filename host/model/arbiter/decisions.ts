/**
 * What is stored about a device's outputs. Each part has a revision, so records and rows merge in any order.
 * The rules that choose among the decisions are in arbiter.ts.
 */
import type { Value } from "../../../protocols/messages.generated.ts";
import type { DecisionView } from "../service/outputs.ts";

interface Revised {
  /** It is above all revisions that the writing node knew, and at least the time of writing. */
  readonly revision: number;
}

export interface Decision extends Revised, Pick<DecisionView, "by" | "source" | "rank" | "atMs"> {
  /** A decision replaces the one with the same id. Each step and each command has an id of its own. */
  readonly id: string;
  /** It is `atMs`, or more if a clock was set back. */
  readonly order: number;
  /** A decision without a value leaves the output to the device. */
  readonly value?: Value | undefined;
  /** The desired value as it was written, if the device has another word or unit for it. */
  readonly given?: Value | undefined;
  /** The unit that a board's state had when its numbers were decided or last converted. */
  readonly unit?: string | undefined;
  /** The length of a timed decision. That of a step counts from the device's confirmation. */
  readonly forMs?: number | undefined;
  readonly untilMs?: number | undefined;
  /** The value of a timed step from its end on. */
  readonly after?: Value | undefined;
  /** What a followed condition leaves when it is removed from the settings. */
  readonly otherwise?: Value | undefined;
  /** The expression of an interlock. */
  readonly condition?: string | undefined;
  /** It is given up at this time unless the device has confirmed it. */
  readonly giveUpMs?: number | undefined;
  /** The command `set` delivers itself, and an action is sent only once. */
  readonly delivery?: "command" | "action" | undefined;
  readonly outcome?: "ended" | "withdrawn" | undefined;
  readonly wasApplied?: boolean | undefined;
  readonly isEnforced?: boolean | undefined;
  /** Nobody knows whether it was meant to last, so it never switches anything on. */
  readonly isUncertain?: boolean | undefined;
  /** It only repeats an automation's value, so head office still yields to it. */
  readonly repeatsAutomation?: boolean | undefined;
  /** It is head office's, and found an automation's value. */
  readonly hasYielded?: boolean | undefined;
}

/** The last report that confirmed or changed something. */
export interface Seen extends Revised {
  readonly atMs: number;
  readonly value?: Value | undefined;
  /** Names the decision that it answers. */
  readonly answers?: string | undefined;
  readonly isDifferent?: boolean | undefined;
  /** The value has moved towards the decision and stopped, so the device does not need it again. */
  readonly hasMoved?: boolean | undefined;
  /** Names the timer that the device was given. */
  readonly timer?: string | undefined;
  /** A board's boot, and its uptime at the last change that its app made. */
  readonly boot?: number | undefined;
  readonly changeUptimeMs?: number | undefined;
}

/** Something that a person should check. */
export interface Doubt extends Revised {
  readonly atMs: number;
  readonly reason?:
    | "unwatched"
    | "sent-again"
    | "replaced"
    | "cut-short"
    | "shortened"
    | "not-restored"
    | "restored"
    | "given-up"
    | undefined;
  /** The value that was given up, and why. */
  readonly lost?: { readonly value: Value; readonly cause: string };
}

export interface Output {
  /** The latest comes first. */
  readonly decisions: readonly Decision[];
  readonly seen?: Seen | undefined;
  readonly doubt?: Doubt | undefined;
}

/** By the name of the state. */
export type Outputs = Readonly<Record<string, Output>>;

/** The ids of the decisions of which an output has only one. */
export const SLOTS = {
  desired: "desired",
  device: "device",
  override: "override",
  condition: "condition",
} as const;
export const NO_OUTPUT: Output = { decisions: [] };
/** So many lasting decisions are kept, and so many withdrawn ones, beside those that can still win. */
const PAST_MAX = 4;
/** Of the outputs that have been left to the device, the older ones are forgotten. */
const RELEASED_MAX = 32;

export function outputIn(outputs: Outputs | undefined, state: string): Output {
  return outputs !== undefined && Object.hasOwn(outputs, state) ? (outputs[state] as Output) : NO_OUTPUT;
}

export function revisionOf({ decisions, seen, doubt }: Output): number {
  return Math.max(seen?.revision ?? 0, doubt?.revision ?? 0, ...decisions.map(({ revision }) => revision));
}

export function mergeOutput(own: Output, other: Output): Output {
  const byId = new Map(own.decisions.map((one) => [one.id, one]));
  for (const one of other.decisions) byId.set(one.id, finalOf(byId.get(one.id) ?? one, one));
  const sorted = [...byId.values()].sort(
    (a, b) => b.order - a.order || b.atMs - a.atMs || (a.id < b.id ? 1 : -1),
  );
  const seen = newerOf(own.seen, other.seen);
  const doubt = newerOf(own.doubt, other.doubt);
  return {
    decisions: pruned(sorted.filter((one) => !isOutlived(one, sorted))),
    ...(seen && { seen }),
    ...(doubt && { doubt }),
  };
}

export function mergeOutputs(own: Outputs | undefined, other: Outputs): Outputs {
  const all = new Map(Object.entries(own ?? {}));
  for (const [state, output] of Object.entries(other))
    all.set(state, mergeOutput(outputIn(own, state), output));
  const released = [...all]
    .filter(([, { decisions }]) =>
      decisions.every((one) => one.value === undefined || one.outcome === "withdrawn"),
    )
    .sort(([, a], [, b]) => revisionOf(b) - revisionOf(a));
  for (const [state] of released.slice(RELEASED_MAX)) all.delete(state);
  return Object.fromEntries(all);
}

/** Takes the outputs of a record, or of another node's row. */
export function takeOutputs(row: { outputs?: Outputs }, other: Outputs | undefined): void {
  if (other !== undefined) row.outputs = mergeOutputs(row.outputs, other);
}

/** The first end of a timed step counts, whatever a node that has not heard of it writes later. */
function finalOf(one: Decision, other: Decision): Decision {
  const newer = newerOf(one, other);
  const older = newer === one ? other : one;
  const isConverted =
    older.unit !== newer.unit && older.order === newer.order && older.outcome === newer.outcome;
  return !isConverted && older.after !== undefined && older.outcome !== undefined ? older : newer;
}

function newerOf<Part extends Revised | undefined>(one: Part, other: Part): Part {
  if (one === undefined || other === undefined || one === other) return one ?? other;
  if (one.revision !== other.revision) return one.revision > other.revision ? one : other;
  return JSON.stringify(one) >= JSON.stringify(other) ? one : other;
}

/**
 * An old record can bring a timed step back after its end has been forgotten. A lasting decision from after
 * its deadline shows that it is over, whatever this node's clock says.
 */
function isOutlived(
  { rank, outcome, untilMs, order, revision }: Decision,
  all: readonly Decision[],
): boolean {
  if (rank !== "ordinary" || outcome !== undefined || untilMs === undefined) return false;
  return all.some(
    (one) =>
      isLasting(one) && !one.hasYielded && one.atMs > untilMs && one.order > order && one.revision > revision,
  );
}

function isLasting({ rank, outcome, forMs, giveUpMs }: Decision): boolean {
  return outcome === "ended" || (rank === "ordinary" && (outcome ?? forMs ?? giveUpMs) === undefined);
}

function pruned(sorted: readonly Decision[]): readonly Decision[] {
  if (sorted.length <= PAST_MAX) return sorted;
  const withdrawn = sorted
    .filter(({ outcome }) => outcome === "withdrawn")
    .sort((a, b) => b.revision - a.revision);
  const lasting = sorted.filter(isLasting);
  // This one keeps the timed decisions before it from winning again.
  const lastPlain = lasting.find(({ outcome, hasYielded }) => outcome === undefined && !hasYielded);
  const old = new Set([...withdrawn.slice(PAST_MAX), ...lasting.slice(PAST_MAX)]);
  return sorted.filter((one) => !old.has(one) || one === lastPlain || Object.hasOwn(SLOTS, one.id));
}
