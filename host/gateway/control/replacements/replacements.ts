/**
 * Makes a new board the unit that it replaces. Before the log gets the new board's hello, it gets a list of the old
 * board's values. The device's owner then goes through that list again and again, and strikes out what is done:
 *
 *   a setting       becomes a decision, which the reconciler delivers
 *   a total         is sent with a ticket until the board reports that ticket
 *   a calibration   waits for a person, and then goes like a setting
 *
 * The new board's loads wait until no setting and no calibration is left (waiting-loads.ts).
 *
 * Each step can be repeated, so a restart or another node simply goes on. A value that has no place in the new board's
 * app stays in the list, because an update may give it one.
 */

import {
  type AskedAmount,
  encodeTotal,
  readStartQuestion,
  textOfTable,
} from "../../../../protocols/app-data.ts";
import { requestError } from "../../../../protocols/error.ts";
import type { Hello, Shadow, Value } from "../../../../protocols/messages.generated.ts";
import type { SavedDeclaration } from "../../../../protocols/release-needs.ts";
import { changesIn } from "../../../../protocols/shadow-times.ts";
import { dueWhile } from "../../../io/every.ts";
import type { Inherited, Replacement } from "../../../model/app-data/stored.ts";
import { unitsOfTable } from "../../../model/app-data/table-units.ts";
import { ordinaryWinnerOf, presentValue, put } from "../../../model/arbiter/arbiter.ts";
import type { Output } from "../../../model/arbiter/decisions.ts";
import { reportError, unlessFull } from "../../../model/ports.ts";
import { COMMAND_TIMEOUT_MS_MAX } from "../../../model/service/commands.ts";
import type { ReplacementService } from "../../../model/service/replacements.ts";
import { lifeOfIds } from "../../data/ingest/life.ts";
import { chipIdOf } from "../../data/ingest/session.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { findLife } from "../../data/state/lives.ts";
import { changesBefore } from "../../data/state/state-history.ts";
import { allowedAbsenceMs } from "../../data/state/stated-sleep.ts";
import type { Feature, GatewayHost } from "../../feature-api/feature.ts";
import type { AlertParts } from "../alert-parts.ts";
import type { AppData } from "../app-data/app-data.ts";
import { reportedIn } from "../outputs/device-terms.ts";
import type { Reconciler } from "../outputs/reconciler.ts";
import { BY_DEVICE } from "../outputs/reports.ts";
import {
  type Board,
  cautionOf,
  fitOf,
  hasTaken,
  inheritanceOf,
  isChangeKept,
  isSetting,
} from "./inheritance.ts";
import { hasFormerStates, RenamedDecisions } from "./renamed-decisions.ts";
import { Declarations, renamed, successorsOf, underFormerName } from "./renames.ts";
import { raiseReplacementAlert } from "./replacement-alert.ts";
import {
  answerUnfitQuestion,
  dueAmounts,
  hasDecisions,
  lastReadingsOf,
  sendStartAnswer,
} from "./waiting-loads.ts";

/** A new board gets this long after its hello to report its states and totals, before they count as missing. */
const REPORTS_MS = 90_000;
/** Totals that a new board reports later than this are taken for those of a later app, which the old one never had. */
const FIRST_TOTALS_MS = 86_400_000;

const TOTALS_SINCE_MINOR = 20;

type Entries = DeviceRow["reported"]["entries"];

interface Greeting {
  readonly life: number;
  readonly atMs: number;
  readonly offset: number;
  /** The board's first report after its hello. A value that differs from it has been changed since. */
  first?: Entries;
  /** The daily amounts in the board's last question. It is absent unless the board's loads wait. */
  amounts?: readonly AskedAmount[];
  /** The values that the app says it has changed itself. That may have happened before this hello. */
  readonly changed: Set<string>;
}

export const replacements: Feature<keyof ReplacementService> = (host) => {
  const service = new Replacements(host);
  return {
    name: "replacements",
    replacing: (device, hello, life) => service.begin(device, hello, life),
    greeted: (device) => service.greeted(device),
    shadow: (device, report) => service.takeReport(device, report),
    appData: (device, { bytes }) => {
      service.takeQuestion(device, bytes);
      answerUnfitQuestion(host, device, bytes);
    },
    applied: (applied) => service.applied(applied),
    dueMs: () =>
      dueWhile(
        host.projection.rows
          .values()
          .some((row) => row.appData?.replacement !== undefined || hasFormerStates(row)),
      ),
    tick: () => service.tick(),
    answers: { settleReplacement: (device, choice, names) => service.settle(device, choice, names) },
  };
};

class Replacements {
  readonly #host: GatewayHost;
  readonly #appData: AppData;
  readonly #reconciler: Reconciler;
  readonly #declarations: Declarations;
  readonly #renamed: RenamedDecisions;
  /** The boards with an open list that have greeted. */
  readonly #greetings = new Map<string, Greeting>();
  readonly #restarting = new Set<string>();

  constructor(host: GatewayHost) {
    this.#host = host;
    this.#appData = host.serviceOf("appData") as AppData;
    this.#reconciler = host.serviceOf("outputs") as Reconciler;
    this.#declarations = new Declarations(host);
    this.#renamed = new RenamedDecisions(host);
  }

  begin(device: string, hello: Hello, life: number): void {
    const row = this.#host.row(device);
    const before = this.#appData.store.get(device, "replacement");
    if (row === undefined || row.model !== undefined || before?.life === life) return;
    // A board with another app, or in the place of a removed device, has another job.
    if (row.isRemoved || row.app !== hello.app) return;
    const old = this.#boardOf(row);
    const atMs = Math.floor(this.#host.clock.wallMs());
    const values = inheritanceOf(old, {
      ticket: (life ^ row.life) >>> 0 || 1,
      hasServed:
        life !== lifeOfIds(chipIdOf(hello), hello.journalId ?? 0) || this.#hasServedElsewhere(row, life),
      open: before?.life === row.life ? before.values : [],
      earlier: (state) => {
        const [last, before] = changesBefore(this.#host, row, state, atMs);
        return last?.value ?? before?.value ?? undefined;
      },
    });
    // The reconciler would send the old board's calibration without asking.
    for (const { name, kind, value } of values)
      if (kind === "calibration")
        this.#reconciler
          .find(device)
          ?.change(name, (output, nowMs) =>
            value !== undefined && presentValue(ordinaryWinnerOf(output)) === value
              ? withValue(output, undefined, nowMs)
              : output,
          );
    // A board whose loads were still waiting has given nothing.
    const lastReadings = (before?.life === row.life && before.lastReadings) || lastReadingsOf(row, atMs);
    this.#write(device, { life, atMs, values, lacksTotals: old.totals === undefined, lastReadings });
  }

  greeted(device: string): void {
    const { clock, log, session } = this.#host;
    const open = this.#appData.store.get(device, "replacement");
    if (open === undefined || open.life !== session(device)?.life) return;
    const { life } = open;
    const last = this.#greetings.get(device);
    // The list may lack the changes of the last moments.
    const unnoted = open.values.filter(
      ({ name, change }) => !change && last?.life === life && last.changed.has(name),
    );
    const changed = new Set(unnoted.map(({ name }) => name));
    const atMs = clock.monotonicMs();
    this.#greetings.set(device, { life, atMs, offset: log.end, changed });
    if (open.values.length > 0) this.#declarations.read();
  }

  takeReport(device: string, report: Shadow): void {
    const changed = this.#greetings.get(device)?.changed;
    if (changed !== undefined) for (const name of changesIn(report)?.keys() ?? []) changed.add(name);
    // A board that has been in service does not ask by itself. An app without facts would not understand.
    const hasAsked = this.#greetings.get(device)?.amounts !== undefined;
    if (!hasAsked && report.facts !== undefined && this.#waitingOf(device))
      sendStartAnswer(this.#host, device, "wait");
  }

  /** Answers a board that asks whether it may drive its loads. */
  takeQuestion(device: string, bytes: Uint8Array): void {
    const host = this.#host;
    const amounts = readStartQuestion(bytes);
    if (amounts === undefined || host.session(device) === undefined || host.copies?.isCatchingUp) return;
    const open = this.#waitingOf(device);
    sendStartAnswer(host, device, open ? "wait" : "start");
    const [row, greeting] = [host.row(device), this.#greetings.get(device)];
    if (open === undefined || row === undefined || greeting === undefined) return;
    greeting.amounts = amounts;
    if (!open.hasAsked) this.#write(device, { ...open, hasAsked: true });
    for (const amount of dueAmounts(host, open, amounts))
      host.send(device, { kind: "appData", bytes: amount });
    if (this.#mayAdvance(row)) this.#advance(row);
  }

  applied(applied: readonly Applied[]): void {
    for (const one of applied) {
      if (one.type !== "reported") continue;
      this.#followRenames(one.row);
      const greeting = this.#greetings.get(one.row.id);
      if (greeting === undefined || one.offset < greeting.offset) continue;
      greeting.first ??= one.entries;
      if (this.#mayAdvance(one.row) && this.#noteChanges(one.row, one.entries)) this.#advance(one.row);
    }
  }

  tick(): void {
    for (const row of this.#host.projection.rows.values()) {
      this.#followRenames(row);
      if (!this.#mayAdvance(row)) continue;
      this.#noteChanges(row, row.reported.entries);
      this.#advance(row);
      raiseReplacementAlert(
        this.#host.serviceOf("alerts") as AlertParts,
        row,
        this.#openOf(row)?.values ?? [],
        this.#loadsOf(row),
      );
    }
  }

  async settle(device: string, choice: "old" | "new", names?: readonly string[]): Promise<readonly string[]> {
    const row = this.#reconciler.rowOf(device);
    this.#host.ownership.mustServe(device);
    const open = this.#openOf(row);
    const all = open?.values ?? [];
    const offered = all.filter(
      ({ isAsked, problem }) => isAsked || (choice === "new" && problem !== undefined),
    );
    const wrong = names?.find((name) => !offered.some((one) => one.name === name));
    if (wrong !== undefined) {
      const { problem } = all.find(({ name }) => name === wrong) ?? {};
      const others = offered.map(({ name }) => name).join(", ") || "none";
      throw requestError(
        problem
          ? `The old ${wrong} cannot be taken over. ${problem}`
          : `No value "${wrong.slice(0, 40)}" of ${device} waits for a decision. These do: ${others}.`,
      );
    }
    const chosen = offered.filter(({ name }) => names?.includes(name) ?? true);
    if (open === undefined || chosen.length === 0) return [];
    const values = all.flatMap((one) =>
      !chosen.includes(one) ? one : choice === "old" ? { ...one, isAsked: false, isWanted: true } : [],
    );
    await this.#host.appender.durable(
      this.#appData.store.write(device, this.#revised(device, { ...open, values })),
    );
    this.#advance(row);
    return chosen.map(({ name }) => name);
  }

  /**
   * Stores at once what has been changed at the board, because a restart makes both the board and the gateway forget
   * it. Returns whether there is a new change.
   */
  #noteChanges(row: DeviceRow, entries: Entries): boolean {
    const open = this.#openOf(row);
    const greeting = this.#greetings.get(row.id);
    if (open === undefined || greeting?.life !== open.life) return false;
    const { first = {}, changed } = greeting;
    const values = open.values.map((one): Inherited => {
      const { name, kind, change } = one;
      if (kind === "total" || change !== undefined) return one;
      if (Object.hasOwn(first, name) && Object.hasOwn(entries, name) && entries[name] !== first[name])
        return { ...one, change: { original: first[name] } };
      return changed.has(name) ? { ...one, change: {} } : one;
    });
    if (values.every((one, at) => one === open.values[at])) return false;
    this.#write(row.id, { ...open, values });
    return true;
  }

  /** A board's life has the same number under each id. That of firmware without ids is 0. */
  #hasServedElsewhere({ id }: DeviceRow, life: number): boolean {
    return (
      life !== 0 && this.#host.projection.rows.values().some((row) => row.id !== id && findLife(row, life))
    );
  }

  #followRenames(row: DeviceRow): void {
    const { ownership, copies, session } = this.#host;
    if (!hasFormerStates(row) || row.isRemoved || row.stopped || row.firmware?.isOnTrial) return;
    if (copies?.isCatchingUp || !ownership.serves(row.id) || session(row.id)?.life !== row.life) return;
    if (this.#appData.hasForms(row.id))
      this.#renamed.copy(this.#boardOf(row), this.#declarations.renamesOf(row));
  }

  #mayAdvance(row: DeviceRow): boolean {
    const { ownership, copies } = this.#host;
    if (row.appData?.replacement === undefined || row.isRemoved) return false;
    return !copies?.isCatchingUp && ownership.serves(row.id);
  }

  #advance(row: DeviceRow): void {
    const { clock, session } = this.#host;
    const [open, greeting] = [this.#openOf(row), this.#greetings.get(row.id)];
    if (open === undefined || (open.values.length === 0 && !open.lacksTotals && !open.lastReadings))
      return void this.#greetings.delete(row.id);
    if (greeting === undefined || session(row.id)?.life !== open.life || row.stopped) return;
    // An app that is on trial may be gone in a minute, and with it what it has been given.
    if (row.firmware?.isOnTrial && row.takesUpdates) return;
    const isOverdue = clock.monotonicMs() - greeting.atMs >= REPORTS_MS;
    const hasStates = greeting.first !== undefined || isOverdue;
    if (!hasStates || !this.#appData.hasForms(row.id)) return;
    const board = this.#boardOf(row);
    const saved = this.#declarations.of(row);
    const renames = this.#declarations.renamesOf(row);
    this.#renamed.copy(board, renames);
    const fits = (one: Inherited): boolean => "value" in fitOf(one, board, this.#host.meanings);
    const listed = open.values.flatMap((one) => renamed(underFormerName(one, renames, fits), saved));
    const isWaiting = board.totals === undefined && !isOverdue;
    if (isWaiting && open.values.some(({ kind }) => kind === "total")) this.#appData.totals.ask(row.id);
    const lacksTotals = open.lacksTotals && clock.wallMs() - open.atMs < FIRST_TOTALS_MS;
    const unknown = (lacksTotals ? (board.totals ?? []) : [])
      .filter(({ name }) => !listed.some((one) => one.kind === "total" && one.name === name))
      .map(({ name }): Inherited => ({ name, kind: "total" }));
    const values = [...listed, ...unknown].flatMap((one) =>
      one.kind === "total" && isWaiting
        ? one
        : (this.#step(one, board, open, successorsOf(one, saved)) ?? []),
    );
    const { amounts } = greeting;
    // An app that has not asked by now has no loads that wait. An update must not stop them later.
    // A connection of a board that sleeps can end before its question.
    const hasLoads = amounts !== undefined || (open.hasAsked && row.sleep !== undefined);
    const lastReadings = isOverdue && !hasLoads ? undefined : open.lastReadings;
    const next = { ...open, values, lacksTotals: lacksTotals && board.totals === undefined, lastReadings };
    if (JSON.stringify(next) !== JSON.stringify(open)) this.#write(row.id, next);
    if (amounts === undefined || lastReadings === undefined || values.some((one) => isSetting(one, row)))
      return;
    const hasAmounts = dueAmounts(this.#host, open, amounts).length === 0;
    if (hasAmounts && hasDecisions(this.#reconciler.find(row.id), isOverdue)) this.#startLoads(row, open);
  }

  /** Restarts the app first, because its controllers and its setup() have worked with the defaults. */
  #startLoads(row: DeviceRow, { life }: Replacement): void {
    const { id: device } = row;
    if (this.#restarting.has(device)) return;
    this.#restarting.add(device);
    const timeoutMs = Math.min(Math.ceil(allowedAbsenceMs(row)), COMMAND_TIMEOUT_MS_MAX);
    this.#host.queries
      .command(device, { name: "restart-app", ...(timeoutMs > 0 && { timeoutMs }) })
      .then(() => {
        const open = this.#waitingOf(device);
        if (open?.life === life) this.#write(device, { ...open, lastReadings: undefined });
      })
      .catch((error: unknown) => reportError(this.#host.monitor, "replacements", error))
      .finally(() => this.#restarting.delete(device));
  }

  /** Returns the replacement for which the loads of the connected board must wait. */
  #waitingOf(device: string): Replacement | undefined {
    const open = this.#appData.store.get(device, "replacement");
    return open?.lastReadings && open.life === this.#host.session(device)?.life ? open : undefined;
  }

  #loadsOf(row: DeviceRow): "free" | "waiting" | "overdue" {
    const greeting = this.#greetings.get(row.id);
    if (greeting?.amounts === undefined || !this.#openOf(row)?.lastReadings) return "free";
    return this.#host.clock.monotonicMs() - greeting.atMs >= 2 * REPORTS_MS ? "overdue" : "waiting";
  }

  /** Returns undefined if nothing is left to do for this value. */
  #step(
    before: Inherited,
    board: Board,
    { atMs }: Replacement,
    successors: readonly SavedDeclaration[],
  ): Inherited | undefined {
    const { isAsked: _asked, problem: _problem, ...one } = before;
    const { row } = board;
    if (successors.length > 0) {
      const unset = successors.flatMap(({ name }) =>
        this.#isDecided(row, { ...one, name }, atMs) ? [] : name,
      );
      const problem = `Version ${row.version} of the app migrates it, which it can do only in an update. Set ${unset.join(" and ")} yourself.`;
      return unset.length === 0 ? undefined : { ...one, problem };
    }
    if (one.formerName !== undefined && this.#isSetSince(row, one.formerName, atMs)) return undefined;
    const present = one.kind === "total" ? undefined : reportedIn(row, one.name);
    if (one.kind === "total" ? hasTaken(board.totals, one) : this.#isDecided(row, one, atMs))
      return undefined;
    // Somebody has set or calibrated it at the new board. An update may only have converted it.
    const { first = {}, changed, amounts } = this.#greetings.get(row.id) ?? {};
    const atFirst = one.kind !== "total" && Object.hasOwn(first, one.name) ? first[one.name] : present;
    const found = one.found?.version === row.version ? one.found.value : atFirst;
    const wasChanged = changed?.has(one.name) || isChangeKept(one, row);
    const isChanged = found !== present || (one.kind !== "total" && wasChanged);
    if (isChanged && !one.isWanted) return undefined;
    const open = present === undefined ? one : { ...one, found: { version: row.version, value: present } };
    const fit = fitOf(one, board, this.#host.meanings);
    if ("problem" in fit) return { ...open, problem: fit.problem };
    const value = fit.json === undefined ? fit.value : (textOfTable(fit.json) as string);
    if (value === present) return undefined;
    const caution = cautionOf(one, board, amounts !== undefined);
    if (typeof caution === "string") return { ...open, problem: caution };
    if (caution && !one.isWanted) return { ...open, isAsked: true };
    if (one.kind !== "total") return this.#decide(board, one.name, value, fit.json) ? undefined : open;
    const total = board.totals?.find(({ name }) => name === one.name);
    const request = { ticket: one.ticket ?? 1, value: Number(value), isAdded: one.isCount === true };
    if (total !== undefined) this.#host.send(row.id, { kind: "appData", bytes: encodeTotal(total, request) });
    const isOld = (this.#host.session(row.id)?.minor ?? 0) < TOTALS_SINCE_MINOR;
    return isOld ? { ...open, problem: "The new board's base firmware is too old to take it." } : open;
  }

  /** The reconciler delivers what people and rules have decided, and what was changed at the new board stands. */
  #isDecided(row: DeviceRow, { name, isWanted, formerName }: Inherited, replacedMs: number): boolean {
    const winner = ordinaryWinnerOf(this.#reconciler.book.get(row.id, name));
    if (isWanted || reportedIn(row, name) === undefined || presentValue(winner) === undefined) return false;
    // What an update takes over from the former name looks like a change at the board.
    return winner?.source !== "device" || (winner.atMs > replacedMs && formerName === undefined);
  }

  #isSetSince({ id }: DeviceRow, name: string, replacedMs: number): boolean {
    const winner = ordinaryWinnerOf(this.#reconciler.book.get(id, name));
    const isDecided = presentValue(winner) !== undefined && (winner?.atMs ?? 0) > replacedMs;
    return isDecided || this.#greetings.get(id)?.changed.has(name) === true;
  }

  /** Returns whether the log has the decision. */
  #decide({ row, forms }: Board, name: string, value: Value, json: string | undefined): boolean {
    const device = this.#reconciler.open(row.id);
    const units = unitsOfTable(forms, name);
    const offset = unlessFull(() => {
      if (json !== undefined) this.#appData.store.keepTable(row.id, String(value), { json, units });
      device.change(name, (output, nowMs) => withValue(output, value, nowMs));
      return this.#reconciler.book.write(row.id);
    });
    device.passSoon();
    return offset !== undefined;
  }

  #boardOf(row: DeviceRow): Board {
    const { store, totals } = this.#appData;
    const known = totals.of(row.id, row.life);
    return {
      row,
      forms: store.get(row.id, "forms"),
      totals: known?.list,
      table: (text) => store.table(row.id, text),
    };
  }

  #openOf(row: DeviceRow): Replacement | undefined {
    const open = this.#appData.store.get(row.id, "replacement");
    return open?.life === row.life ? open : undefined;
  }

  /** If the log refuses the list, the next pass or the board's next hello writes it. */
  #write(device: string, replacement: Omit<Replacement, "revision">): void {
    this.#reconciler.book.write(device);
    unlessFull(() => this.#appData.store.write(device, this.#revised(device, replacement)));
  }

  #revised(
    device: string,
    replacement: Omit<Replacement, "revision">,
  ): { readonly replacement: Replacement } {
    const known = this.#appData.store.get(device, "replacement")?.revision ?? 0;
    return {
      replacement: { ...replacement, revision: Math.max(Math.floor(this.#host.clock.wallMs()), known + 1) },
    };
  }
}

/** Puts the value above the ordinary decisions. Unlike a person's decision, that ends no override. */
function withValue(output: Output, value: Value | undefined, nowMs: number): Output {
  const order = Math.max(0, ...output.decisions.map((one) => one.order)) + 1;
  return put(output, { ...BY_DEVICE, by: "the replaced board", value, atMs: nowMs, order }, nowMs);
}
