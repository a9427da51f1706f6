/** The ways in which people and their programs decide: desired values, overrides and the command `set`. */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import {
  decide,
  decisionIn,
  deliveryName,
  expire,
  isOff,
  isRunning,
  ordinaryWinnerOf,
  type Proposal,
  presentValue,
  put,
  winnerOf,
  withdraw,
} from "../../../model/arbiter/arbiter.ts";
import { type Decision, type Output, SLOTS } from "../../../model/arbiter/decisions.ts";
import type { Patch } from "../../../model/outside-values.ts";
import { OVERRIDE_SECONDS_MAX } from "../../../model/service/outputs.ts";
import type { DesiredOptions } from "../../../model/service/shadows.ts";
import { isAction } from "../../../model/value-answers.ts";
import { duration } from "../../../model/wording/amounts.ts";
import { newId } from "../../feature-api/neighbours.ts";
import { proposalFor } from "./desired-values.ts";
import type { DeviceReconciler } from "./device-reconciler.ts";
import { inDeviceTerms, nameInDeviceTerms, valueInDeviceTerms } from "./device-terms.ts";
import type { Reconciler } from "./reconciler.ts";
import { mustAccept, rangeRefusalOf } from "./refusals.ts";
import { BY_DEVICE } from "./reports.ts";
import { mustBeUnambiguous } from "./unit-refusals.ts";
import { nameOf } from "./witnessed.ts";

type Values = Readonly<Record<string, Value>>;

const BY_CHARS_MAX = 100;

/** Gives an output that nobody has decided the device's own value, so that it has one to return to. */
export function withBaseline(output: Output, reported: Value | undefined, nowMs: number): Output {
  const last = ordinaryWinnerOf(output);
  if (reported === undefined || presentValue(last) !== undefined) return output;
  return put(
    output,
    { ...BY_DEVICE, value: reported, atMs: last?.atMs ?? 0, order: (last?.order ?? 0) + 1 },
    nowMs,
  );
}

/** Changes the stored desired values, decides them, and resolves when both are on disk. A copy keeps its decision's `atMs`. */
export function desire(
  reconciler: Reconciler,
  id: string,
  patch: Patch,
  options: DesiredOptions,
  atMs?: number,
): Promise<void> {
  const { host, store } = reconciler;
  const device = openFor(reconciler, id, patch);
  const { row } = device;
  mustAccept(host, row, patch);
  if (options.yieldToAutomations) mustBeUnambiguous(host, row, patch);
  const isSafe = options.ifVersion === undefined && Object.values(patch).every(isOff);
  // An "off" applies even if the log refuses the shadow.
  const offset = isSafe ? store.tryToChange(row, patch) : store.change(row, patch, options.ifVersion);
  const slot = offset === undefined ? "unstored" : SLOTS.desired;
  const writer = {
    by: options.yieldToAutomations ? "head office" : nameOfWriter(options.by),
    source: options.yieldToAutomations ? "fleet" : "person",
  } as const;
  const decided = Object.entries(patch).map(([state, given]) => {
    const output = device.change(state, (before, nowMs) => {
      const proposal: Proposal = {
        ...proposalFor(host, row, state, given ?? undefined, atMs ?? nowMs),
        ...writer,
        ...(options.enforce && given !== null && { isEnforced: true }),
        id: slot,
      };
      const last = ordinaryWinnerOf(before);
      const isUnderWay =
        last && last.id !== SLOTS.desired && (isRunning(last) || before.seen?.answers !== deliveryName(last));
      const removed = decisionIn(before, SLOTS.desired);
      // Removing a desired value must neither stop a later decision, nor bring back an earlier one.
      const after =
        given === null && isUnderWay
          ? put(before, { ...proposal, order: removed && !removed.hasYielded ? removed.order : 0 }, nowMs)
          : decide(before, proposal, nowMs);
      return winnerOf(after)?.rank === "override"
        ? withBaseline(after, presentValue(ordinaryWinnerOf(before)), nowMs)
        : after;
    });
    return [state, decisionIn(output, slot) as Decision] as const;
  });
  return storeAndSend(reconciler, device, decided, offset);
}

export function override(
  reconciler: Reconciler,
  id: string,
  given: Values,
  { forSeconds, by }: { readonly forSeconds: number; readonly by?: string },
): Promise<void> {
  const { host } = reconciler;
  if (!(forSeconds >= 1 && forSeconds <= OVERRIDE_SECONDS_MAX) || Object.keys(given).length === 0)
    throw new TardigradeError(
      "REQUEST_INVALID",
      "An override needs a value, and a time from one second to seven days.",
    );
  const device = openFor(reconciler, id, given);
  const values = inDeviceTerms(host, device.row, given, valueInDeviceTerms);
  mustAccept(host, device.row, values);
  for (const [state, value] of Object.entries(values)) mustBeSettable(reconciler, device, state, value);
  const forMs = Math.round(forSeconds * 1000);
  const decided = Object.entries(values).map(([state, value]) => {
    const output = device.change(state, (before, nowMs) =>
      decide(
        withBaseline(before, device.reported(state), nowMs),
        {
          id: SLOTS.override,
          rank: "override",
          source: "person",
          by: nameOfWriter(by),
          value,
          atMs: nowMs,
          forMs,
          untilMs: nowMs + forMs,
        },
        nowMs,
      ),
    );
    return [state, decisionIn(output, SLOTS.override) as Decision] as const;
  });
  return storeAndSend(reconciler, device, decided);
}

export function release(reconciler: Reconciler, id: string, given: readonly string[]): Promise<void> {
  const device = openFor(reconciler, id, {});
  const states = given.map((name) => nameInDeviceTerms(device.row, name));
  for (const state of states)
    if (!Object.hasOwn(device.outputs, state)) mustBeSettable(reconciler, device, state);
  for (const state of states)
    device.change(state, (output, nowMs) => withdraw(output, SLOTS.override, nowMs));
  return storeAndSend(reconciler, device, []);
}

export interface SetCommand {
  readonly args: Values;
  readonly by: string | undefined;
  readonly isStep: boolean;
  readonly timeoutMs: number;
}

/**
 * Decides the values of a command `set`, which delivers them itself. Returns what to call when the command
 * has ended. Throws COMMAND_REJECTED if a higher rank holds one of them.
 */
export function decideCommand(
  reconciler: Reconciler,
  id: string,
  { args, by, isStep, timeoutMs }: SetCommand,
): () => void {
  const device = openFor(reconciler, id, {});
  const values = Object.entries(inDeviceTerms(reconciler.host, device.row, args, valueInDeviceTerms));
  for (const [state, value] of values) {
    const refusal = rangeRefusalOf(reconciler.host.meanings, device.row, state, value);
    if (refusal !== undefined) throw rejected(id, refusal);
    const { decisions } = device.change(state, (output) => output);
    // A command cannot wait, so a machine that must still rest refuses it.
    const restMs = device.relays.restMs(state, "ordinary", value);
    if (restMs > 0)
      throw rejected(
        id,
        `its minimum off time holds ${state} for another ${duration(restMs)}. To start it now, override it.`,
      );
    // A person's command ends an override.
    const holder = winnerOf({ decisions: decisions.filter(({ rank }) => isStep || rank !== "override") });
    if (holder === undefined || holder.rank === "ordinary" || holder.value === value) continue;
    const remedy = holder.rank === "condition" && !isStep ? " To change it for a time, override it." : "";
    throw rejected(id, `${holder.by} holds ${state} at ${holder.value}.${remedy}`);
  }
  const writer = {
    id: newId(reconciler.host.random),
    rank: "ordinary",
    source: isStep ? "automation" : "person",
    by: nameOfWriter(by),
    delivery: "command",
  } as const;
  const states = values.filter(
    ([state, value]) =>
      device.reported(state) !== undefined && !isAction(state, value, device.reported(state)),
  );
  for (const [state, value] of states)
    device.change(state, (output, nowMs) =>
      decide(
        isStep ? output : withdraw(output, SLOTS.override, nowMs),
        { ...writer, value, atMs: nowMs, giveUpMs: nowMs + timeoutMs },
        nowMs,
      ),
    );
  device.pass();
  return () => {
    for (const [state] of states)
      device.change(state, (output, nowMs) =>
        decisionIn(output, writer.id)?.wasApplied ? output : withdraw(output, writer.id, nowMs),
      );
    device.pass();
  };
}

function rejected(device: string, reason: string): TardigradeError {
  return new TardigradeError("COMMAND_REJECTED", `${device} was not changed, because ${reason}`, {
    context: { component: "outputs", device },
  });
}

/** Throws SHADOW_INVALID unless the device reports such a state, and takes a value of this type for it. */
export function mustBeSettable(
  { host }: Reconciler,
  device: DeviceReconciler,
  state: string,
  value?: Value,
): void {
  const readOnly = host.readOnly(device.id);
  const states = Object.keys(device.row.reported.entries).filter((one) => !readOnly.includes(one));
  const reported = device.reported(state);
  if (!states.includes(state))
    throw new TardigradeError(
      "SHADOW_INVALID",
      `${device.id} has no state "${state.slice(0, 40)}" that can be set. It has: ${states.slice(0, 20).join(", ") || "none"}.`,
    );
  if (value !== undefined && typeof reported !== "string" && typeof value !== typeof reported)
    throw new TardigradeError(
      "SHADOW_INVALID",
      `${state} of ${device.id} is a ${typeof reported}, so it cannot be ${JSON.stringify(value)}.`,
    );
}

/** Switching off needs no majority. */
function openFor(reconciler: Reconciler, id: string, values: Patch): DeviceReconciler {
  const isSafe = Object.keys(values).length > 0 && Object.values(values).every(isOff);
  if (!isSafe || !reconciler.isCutOff) reconciler.host.ownership.mustServe(id);
  const device = reconciler.open(id);
  // Just after a start, an end that is overdue may still be waiting for its run.
  if (device.adoptDesired()) for (const state of Object.keys(device.outputs)) device.change(state, expire);
  return device;
}

/** Sends "off" at once, and any other value when it is on disk. */
async function storeAndSend(
  { host, book }: Reconciler,
  device: DeviceReconciler,
  decided: readonly (readonly [string, Decision])[],
  earlierOffset = -1,
): Promise<void> {
  const offset = book.write(device.id);
  const isSafe = decided.every(([, { value }]) => isOff(value));
  const waiting = isSafe ? [] : decided.map(([state, decision]) => nameOf(state, decision));
  for (const [state, decision] of decided) device.witness(state, decision);
  for (const name of waiting) device.unstored.add(name);
  try {
    device.pass();
    await book.reserve.keep(() =>
      offset === undefined ? undefined : host.appender.durable(Math.max(offset, earlierOffset)),
    );
  } finally {
    for (const name of waiting) device.unstored.delete(name);
    device.pass();
  }
}

function nameOfWriter(by: string | undefined): string {
  return (by || "somebody").slice(0, BY_CHARS_MAX).toWellFormed();
}
