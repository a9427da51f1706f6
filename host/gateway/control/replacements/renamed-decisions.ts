/**
 * A renamed setting is one value, so its latest decision wins under either name. A board takes over only what it has saved
 * itself, and only from the old name to the new one. The gateway adds the rest: a value that was set under the new name
 * before a rollback or a replacement, and one that was set under the old name and has not reached the old app.
 *
 * The copy of a decision keeps the time of its original, so it is never copied back, and this can be repeated on any node.
 */
import { textOfTable } from "../../../../protocols/app-data.ts";
import { unitsOfTable } from "../../../model/app-data/table-units.ts";
import { ordinaryWinnerOf, presentValue, put, withSeen } from "../../../model/arbiter/arbiter.ts";
import type { Decision, Output } from "../../../model/arbiter/decisions.ts";
import { unlessFull } from "../../../model/ports.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { changesBefore } from "../../data/state/state-history.ts";
import { unitOfState } from "../../data/state/unit-changes.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { AppData } from "../app-data/app-data.ts";
import type { Reconciler } from "../outputs/reconciler.ts";
import { BY_DEVICE, isAnswered } from "../outputs/reports.ts";
import { type Board, fitOf } from "./inheritance.ts";
import type { Rename } from "./renames.ts";

/** An output has at most one copy. */
const COPY_ID = "renamed";

type Choice = Pick<Decision, "by" | "source" | "atMs" | "value" | "unit" | "isEnforced">;

/** Returns whether the device has had a state that its app lacks now. Only then are its releases worth reading. */
export function hasFormerStates({ takesUpdates, outputs, stateWords, reported }: DeviceRow): boolean {
  const isGone = (name: string): boolean => !Object.hasOwn(reported.entries, name);
  return takesUpdates === true && [outputs, stateWords].some((all) => Object.keys(all ?? {}).some(isGone));
}

export class RenamedDecisions {
  readonly #host: GatewayHost;
  readonly #appData: AppData;
  readonly #reconciler: Reconciler;
  /** The boot of each board for which the history has been read. */
  readonly #readBoots = new Map<string, string>();

  constructor(host: GatewayHost) {
    this.#host = host;
    this.#appData = host.serviceOf("appData") as AppData;
    this.#reconciler = host.serviceOf("outputs") as Reconciler;
  }

  /** Gives each setting of the board's app the decision that was made later under its other name. */
  copy(board: Board, renames: readonly Rename[]): void {
    const { row } = board;
    const boot = `${row.life} ${row.helloBoot} ${renames.length}`;
    const readsHistory = this.#readBoots.get(row.id) !== boot;
    for (const rename of renames) {
      const choice = rename.isMigrated ? undefined : this.#laterChoice(row, rename, readsHistory);
      if (choice !== undefined) this.#decide(board, rename, choice);
    }
    this.#readBoots.set(row.id, boot);
  }

  #laterChoice(
    row: DeviceRow,
    { name, other, isOtherNewer }: Rename,
    readsHistory: boolean,
  ): Choice | undefined {
    const { book } = this.#reconciler;
    const [own, output] = [ordinaryWinnerOf(book.get(row.id, name)), book.get(row.id, other)];
    const decided = lastingChoiceOf(output);
    // The board has taken that value over by itself.
    const hasArrived = isAnswered(output, output.seen?.boot) && !output.seen?.isDifferent;
    if (!isOtherNewer && own === undefined && hasArrived) return undefined;
    const choice = decided ?? (isOtherNewer && readsHistory ? this.#lastChange(row, other) : undefined);
    if (choice === undefined || choice.atMs <= (own?.atMs ?? 0)) return undefined;
    // Without a decision, only the history shows a change at the board.
    const changedMs = own === undefined ? this.#lastChange(row, name)?.atMs : undefined;
    return choice.atMs > (changedMs ?? 0) ? choice : undefined;
  }

  /** The first value of a state is no change, because the app may have had it from its default. */
  #lastChange(row: DeviceRow, state: string): Choice | undefined {
    const changes = changesBefore(this.#host, row, state, this.#host.clock.wallMs()).take(3).toArray();
    const [last, before] = changes[0]?.value === null ? changes.slice(1) : changes;
    if (last === undefined || last.value === null || (before?.value ?? null) === null) return undefined;
    return {
      by: BY_DEVICE.by,
      source: "device",
      atMs: last.timeMs,
      value: last.value,
      unit: unitOfState(row, state),
    };
  }

  /** A value that the app does not accept waits under its own name for the app that does. */
  #decide(board: Board, { name, other, otherUnit }: Rename, { unit: given, ...choice }: Choice): void {
    const { row, forms } = board;
    const units = unitsOfTable(forms, name);
    const table = units && board.table(String(choice.value));
    // A calibration may belong to a sensor that has gone with its board.
    if (choice.value === undefined || (units !== undefined && (table === undefined || units.references)))
      return;
    const unit = given ?? unitOfState(row, other, choice.atMs) ?? otherUnit;
    const one = {
      name,
      kind: "setting",
      value: choice.value,
      ...(unit && { unit }),
      ...(table && { table }),
    } as const;
    const fit = fitOf(one, board, this.#host.meanings);
    if ("problem" in fit) return;
    const { json } = fit;
    const value = json === undefined ? fit.value : (textOfTable(json) as string);
    const device = this.#reconciler.open(row.id);
    unlessFull(() => {
      if (json !== undefined) this.#appData.store.keepTable(row.id, String(value), { json, units });
      device.change(name, (output, nowMs) => {
        const order = Math.max(0, ...output.decisions.map((decision) => decision.order)) + 1;
        return put(output, { ...choice, id: COPY_ID, rank: "ordinary", value, order }, nowMs);
      });
      // The original waits for a rollback, even if the board has never had it, and is no failed delivery.
      device.change(other, (output, nowMs) =>
        output.decisions.length > 0 && output.seen?.value === undefined
          ? withSeen(output, { value: choice.value }, nowMs)
          : output,
      );
    });
    device.passSoon();
  }
}

/** A step that lasts only for a time, or that is given up unless it arrives, stays with its own name. */
function lastingChoiceOf(output: Output): Choice | undefined {
  const winner = ordinaryWinnerOf(output);
  const value = presentValue(winner);
  if (winner === undefined || value === undefined || winner.isUncertain) return undefined;
  if (winner.outcome === undefined && (winner.forMs ?? winner.giveUpMs) !== undefined) return undefined;
  const { by, source, atMs, unit, isEnforced } = winner;
  return { by, source, atMs, value, unit, isEnforced };
}
