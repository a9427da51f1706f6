/** Writes the values of variables to the log, on the node that owns their device. */
import { TardigradeError } from "../../../../protocols/error.ts";
import { KeyedTurns } from "../../../core/keyed-turns.ts";
import type { Patch } from "../../../model/outside-values.ts";
import { isToggle } from "../../../model/value-answers.ts";
import { acceptedValue, misfitText, type VariableStep } from "../../../model/variable-values.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { isVariable } from "../../data/state/variables.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { nameInDeviceTerms } from "../outputs/device-terms.ts";
import { invalid } from "../outputs/refusals.ts";

/** A change fails if this node has not applied it within this time. */
const APPLY_MS = 5000;

/** Separates the values of variables, under their declared names, from those that the device must get. */
export function splitVariables<Given>(
  row: DeviceRow | undefined,
  values: Readonly<Record<string, Given>>,
): { readonly variables?: Record<string, Given>; readonly others?: Record<string, Given> } {
  if (row?.variables === undefined) return { others: values };
  const { variables, others } = Object.groupBy(Object.entries(values), ([name]) =>
    isVariable(row.reported, nameInDeviceTerms(row, name)) ? "variables" : "others",
  );
  if (variables === undefined) return { others: values };
  return {
    variables: Object.fromEntries(variables.map(([name, value]) => [nameInDeviceTerms(row, name), value])),
    ...(others && { others: Object.fromEntries(others) }),
  };
}

/** Returns the values as they are stored. Throws SHADOW_INVALID. */
export function acceptedValues(row: DeviceRow, patch: Patch): Patch {
  const accepted = Object.entries(patch).map(([name, given]) => {
    const declared = row.variables?.declared[name]?.content;
    if (!declared) throw invalid(`it has no variable "${name.slice(0, 40)}".`, row.id);
    if (given === null) return [name, null];
    const isFlipped = declared.type === "boolean" && isToggle(given);
    const value = isFlipped ? !row.reported.entries[name] : acceptedValue(declared, given);
    if (value === undefined) throw invalid(`"${name}" ${misfitText(declared, given)}.`, row.id);
    return [name, value];
  });
  return Object.fromEntries(accepted);
}

export class VariableStore {
  readonly turns = new KeyedTurns();
  readonly #host: GatewayHost;
  readonly #waiting = new Set<() => void>();
  /** The offset of each device's last change. */
  readonly #offsets = new Map<string, number>();

  constructor(host: GatewayHost) {
    this.#host = host;
  }

  /** Resolves when the values are on disk and in the row. */
  set(row: DeviceRow, patch: Patch, step?: VariableStep): Promise<void> {
    const { appender, ownership, projection } = this.#host;
    const isApplied = (): boolean => projection.applied >= (this.#offsets.get(row.id) ?? -1);
    return this.turns.run(row.id, async () => {
      // A change that has timed out may still be on its way.
      await this.until(isApplied);
      ownership.mustServe(row.id);
      if (step !== undefined && row.variables?.steps.includes(step.id)) return;
      if (Object.entries(step?.expected ?? {}).some(([name, value]) => row.reported.entries[name] !== value))
        throw new TardigradeError("SHADOW_VERSION", "Somebody else has just changed the variable.");
      const variables = { values: acceptedValues(row, patch), step: step?.id };
      const offset = appender.append({ type: "edit", edit: { variables } }, { device: row.id });
      this.#offsets.set(row.id, offset);
      await this.until(isApplied);
      await appender.durable(offset);
    });
  }

  /** Resolves when records have made the condition true. Rejects with TIMED_OUT. */
  async until(isMet: () => boolean): Promise<void> {
    if (isMet()) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const check = (): void => void (isMet() && resolve());
    const stop = this.#host.clock.alarm(APPLY_MS, resolve, { background: true });
    this.#waiting.add(check);
    await promise;
    this.#waiting.delete(check);
    stop();
    if (!isMet())
      throw new TardigradeError("TIMED_OUT", "The variable is not stored yet. Check the gateway's disk.");
  }

  applied(): void {
    for (const check of this.#waiting) check();
  }
}
