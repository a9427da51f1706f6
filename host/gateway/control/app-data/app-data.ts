/** Exchanges the message `appData` with boards, stores what it brings, and ends the requests that an app refuses. */

import {
  type Refusal,
  readTimeQuestion,
  readTotal,
  type Table,
  type TableRow,
  textOfTable,
} from "../../../../protocols/app-data.ts";
import type { Shadow, Value } from "../../../../protocols/messages.generated.ts";
import { isOfStoppedApp } from "../../../../protocols/state-descriptions.ts";
import { SAVED_TOO_OFTEN } from "../../../../protocols/unsaved-settings.ts";
import { dueWhile } from "../../../io/every.ts";
import { Exchange, type Forms, offsetsOf, tableFormOf } from "../../../model/app-data/exchange.ts";
import { checkedTable, filledRow } from "../../../model/app-data/forms.ts";
import { hasSameUnits, tableFor, unitsOfTable } from "../../../model/app-data/table-units.ts";
import { presentValue, put, winnerOf } from "../../../model/arbiter/arbiter.ts";
import { type Decision, SLOTS } from "../../../model/arbiter/decisions.ts";
import type { Patch } from "../../../model/outside-values.ts";
import { reportError, unlessFull } from "../../../model/ports.ts";
import type { DesiredPatch, ShadowView } from "../../../model/service/shadows.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { Feature, GatewayHost } from "../../feature-api/feature.ts";
import { restated } from "../outputs/board-units.ts";
import { givenUp } from "../outputs/given-up.ts";
import { desire } from "../outputs/people.ts";
import type { Reconciler } from "../outputs/reconciler.ts";
import { invalid } from "../outputs/refusals.ts";
import { AppDataStore } from "./app-data-store.ts";
import { BoardClocks } from "./board-clocks.ts";
import { carriedRequests } from "./former-settings.ts";
import { Totals } from "./totals.ts";

/** A board sends the reason just before the command's result. */
const REASON_MS = 10_000;
/** With these reasons, a group of boards says that it cannot take a value just now (firmware/typescript/app/group/shared.ts). */
const PASSING_REASON = /^The group has (no majority|not confirmed it)\./;

export const appData: Feature = (host) => {
  const service = new AppData(host);
  return {
    name: "appData",
    service,
    greeted: (device) => {
      service.forget(device);
      service.clocks.greeted(device);
      service.totals.askIfKnown(device);
    },
    handedOver: (device) => service.forget(device),
    presence: (device) => service.totals.write(device),
    close: () => service.totals.writeDue(Number.POSITIVE_INFINITY),
    shadow: (device, report) => {
      // A stopped app offers no forms, but people may still need them to correct a setting.
      if (!isOfStoppedApp(report)) service.takeReport(device, report);
    },
    appData: (device, { bytes }) => service.take(device, bytes),
    dueMs: () => service.dueMs(),
    tick: () => service.repeat(),
  };
};

export class AppData {
  readonly clocks: BoardClocks;
  readonly store: AppDataStore;
  readonly totals: Totals;
  readonly #host: GatewayHost;
  readonly #exchanges = new Map<string, Exchange>();
  /** The last refusal of each setting, until somebody sets it again, and of a command, until its result comes. */
  readonly #refused = new Map<string, NonNullable<ShadowView["refused"]>>();
  readonly #reasons = new Map<string, Refusal & { readonly atMs: number }>();

  constructor(host: GatewayHost) {
    this.#host = host;
    this.clocks = new BoardClocks(host);
    this.store = new AppDataStore(host);
    this.totals = new Totals(host, this.store);
  }

  forget(device: string): void {
    this.#exchanges.delete(device);
    this.totals.forget(device);
  }

  /** Returns whether the stored forms are those of the app that has reported last. */
  hasForms(device: string): boolean {
    return this.#exchanges.get(device)?.hasForms ?? true;
  }

  takeReport(device: string, report: Shadow): void {
    const hasForms = Boolean(this.#host.row(device)?.appData?.forms?.digest);
    if (report.role === 1 && (report.facts !== undefined || hasForms))
      this.#exchangeOf(device)?.takeReport(report);
  }

  take(device: string, bytes: Uint8Array): void {
    const total = readTotal(bytes);
    if (total !== undefined) return this.totals.take(device, total);
    const question = readTimeQuestion(bytes);
    if (question !== undefined) {
      this.clocks
        .answer(device, question)
        .catch((error: unknown) => reportError(this.#host.monitor, "appData", error));
      return;
    }
    const refusal = this.#exchangeOf(device)?.take(bytes);
    if (refusal?.of === "setting") this.#refuse(device, refusal);
    else if (refusal) this.#reasons.set(device, { ...refusal, atMs: this.#host.clock.monotonicMs() });
  }

  repeat(): void {
    this.totals.repeat();
    this.totals.writeDue(this.#host.clock.monotonicMs());
    for (const [device, exchange] of this.#exchanges)
      if (this.#host.session(device) !== undefined) {
        exchange.repeat();
        if (exchange.hasForms) this.#carryRequests(device);
      }
  }

  dueMs(): number {
    return dueWhile(this.#exchanges.size > 0 || this.totals.isBusy);
  }

  /** Returns why the app has just refused this command. */
  reasonOf(device: string, command: string): string | undefined {
    const { name, reason, atMs = 0 } = this.#reasons.get(device) ?? {};
    return name === command && this.#host.clock.monotonicMs() - atMs < REASON_MS ? reason : undefined;
  }

  /** Stores the tables of a change, and returns it with their texts. Throws SHADOW_INVALID or QUEUE_FULL. */
  patchOf(device: string, given: DesiredPatch): Patch {
    const forms = this.#formsOf(device);
    const tables = Object.entries(given).flatMap(([name, value]) => {
      const form = tableFormOf(forms, name);
      const isKnown = typeof value === "string" && this.#tableOf(device, value) !== undefined;
      if (form === undefined || value === null || isKnown) return [];
      const checked = checkedTable(form, value);
      if ("problem" in checked) throw invalid(checked.problem, device);
      return { name, json: checked.json, text: textOfTable(checked.json) as string };
    });
    for (const { name, text, json } of tables) this.#keepTable(device, text, json, name);
    const refused = Object.entries(this.#refused.get(device) ?? {}).filter(
      ([name]) => !Object.hasOwn(given, name),
    );
    if (refused.length > 0) this.#refused.set(device, Object.fromEntries(refused));
    else this.#refused.delete(device);
    return { ...(given as Patch), ...Object.fromEntries(tables.map(({ name, text }) => [name, text])) };
  }

  /** Returns what a device's shadow shows of its tables and refusals. */
  viewOf(
    { id, reported }: DeviceRow,
    desired: ShadowView["desired"],
  ): Pick<ShadowView, "tables" | "refused"> {
    const refused = this.#refused.get(id);
    const tables = (this.#formsOf(id)?.list ?? []).flatMap(({ kind, name, fields }) => {
      const contentOf = (text: Value | undefined): Table | undefined => {
        const json = typeof text === "string" ? this.#tableOf(id, text) : undefined;
        const table = json === undefined ? undefined : (JSON.parse(json) as TableRow | TableRow[]);
        return Array.isArray(table)
          ? table.map((row) => filledRow(fields, row))
          : table && filledRow(fields, table);
      };
      if (kind === "command") return [];
      const [has, wanted] = [contentOf(reported.entries[name]), contentOf(desired[name])];
      return [[name, { ...(has && { reported: has }), ...(wanted && { desired: wanted }) }] as const];
    });
    return { ...(tables.length > 0 && { tables: Object.fromEntries(tables) }), ...(refused && { refused }) };
  }

  /**
   * A person's request ends with a refusal that judges its value. Other decisions stay, and their alert gives the reason.
   * So does a request that was made for another version of the app, because a rollback must find it.
   */
  #refuse(id: string, { name, reason, refused, kept }: Refusal): void {
    const { monitor, logger } = this.#host;
    const reconciler = this.#reconciler;
    const device = reconciler.driven(id);
    const output = device && Object.hasOwn(device.outputs, name) ? device.outputs[name] : undefined;
    const winner = output && winnerOf(output);
    if (!device || refused === undefined || winner === undefined || presentValue(winner) !== refused) return;
    if (PASSING_REASON.test(reason) || reason === SAVED_TOO_OFTEN) {
      const delivery = device.deliveryOf(name);
      delivery.failure = `${id} cannot take it yet: ${reason}`;
      device.change(name, (before) => delivery.postponed(before, device.now));
      return device.passSoon();
    }
    this.#refused.set(id, { ...this.#refused.get(id), [name]: { value: refused, reason } });
    logger.info(`${id} has refused ${JSON.stringify(refused)} for ${name}: ${reason}`, { device: id });
    const isRequest = winner.id === SLOTS.desired && winner.source === "person" && !winner.isEnforced;
    if (!isRequest || !isForPresentApp(device.row, winner)) {
      device.deliveryOf(name).failure ??= `${id} has refused it: ${reason}`;
      return;
    }
    // The kept value stays desired only if it was decided, for it may be a fallback. An "off" would reset a trip.
    const wasDecided =
      output?.seen?.value === kept && output?.seen?.answers !== undefined && !output.seen.isDifferent;
    const patch = { [name]: wasDecided && typeof kept !== "boolean" ? (kept ?? null) : null };
    const end = async (): Promise<void> => desire(reconciler, id, patch, { by: winner.by });
    end().catch((error: unknown) => reportError(monitor, "appData", error));
    device.change(name, (after, nowMs) => givenUp(after, refused, `${id} has refused it: ${reason}`, nowMs));
    device.passSoon();
  }

  #carryRequests(id: string): void {
    const forms = this.store.get(id, "forms");
    const device = forms?.list.some(({ kind }) => kind === "record")
      ? this.#reconciler.driven(id)
      : undefined;
    if (device === undefined || forms === undefined) return;
    const { row, outputs } = device;
    // An app that is on trial may be gone in a minute, and the former one then needs the request.
    if ((row.firmware?.isOnTrial && row.takesUpdates) || this.#host.copies?.isCatchingUp) return;
    for (const { patch, by } of carriedRequests(row, outputs, forms, (text) => this.#tableOf(id, text))) {
      const carry = async (): Promise<void> => desire(this.#reconciler, id, this.patchOf(id, patch), { by });
      carry().catch((error: unknown) => reportError(this.#host.monitor, "appData", error));
    }
  }

  #exchangeOf(device: string): Exchange | undefined {
    const host = this.#host;
    if (host.session(device) === undefined) return undefined;
    const exchange =
      this.#exchanges.get(device) ??
      new Exchange({
        forms: () => this.#formsOf(device),
        keepForms: (forms) => unlessFull(() => this.#keepForms(device, forms)),
        table: (text) => this.#tableOf(device, text),
        tableToSend: (name, text) => this.#tableToSend(device, name, text),
        keepTable: (text, json, name) => unlessFull(() => this.#keepTable(device, text, json, name)),
        offsets: () => (host.time.isSet ? offsetsOf(host.timeZone, host.clock.wallMs()) : undefined),
        send: (bytes) => host.send(device, { kind: "appData", bytes }),
      });
    this.#exchanges.set(device, exchange);
    return exchange;
  }

  #formsOf(device: string): Forms | undefined {
    return this.store.get(device, "forms");
  }

  #tableOf(device: string, text: string): string | undefined {
    return this.store.table(device, text)?.json;
  }

  #keepTable(device: string, text: string, json: string, name: string): void {
    this.store.keepTable(device, text, { json, units: unitsOfTable(this.#formsOf(device), name) });
  }

  /** Decided tables that an older gateway has stored get the units of the forms that are now replaced. */
  #keepForms(device: string, forms: Forms): void {
    for (const [name, output] of Object.entries(this.#reconciler.book.all(device))) {
      const text = String(presentValue(winnerOf(output)));
      const table = this.store.table(device, text);
      if (table !== undefined && table.units === undefined) this.#keepTable(device, text, table.json, name);
    }
    this.store.write(device, { forms: { ...forms, atMs: this.#host.clock.wallMs() } });
  }

  /** A table that was decided in other units is never sent. Its decision gets the converted table, if there is one. */
  #tableToSend(id: string, name: string, text: string): string | undefined {
    const [table, forms] = [this.store.table(id, text), this.#formsOf(id)];
    const units = unitsOfTable(forms, name);
    if (!table?.units || !units || hasSameUnits(table.units, units)) return table?.json;
    const device = this.#reconciler.driven(id);
    const fit = tableFor(forms, name, table);
    if ("problem" in fit) {
      if (device)
        device.deliveryOf(name).failure = `It does not suit this version of the app. ${fit.problem}`;
      return undefined;
    }
    const value = textOfTable(fit.json) as string;
    unlessFull(() => {
      this.#keepTable(id, value, fit.json, name);
      device?.change(name, (output, nowMs) => {
        const winner = winnerOf(output);
        if (winner?.value !== text || value === text) return output;
        return put(output, { ...restated(winner, value), order: winner.order + 1 }, nowMs);
      });
    });
    device?.passSoon();
    return value === text ? fit.json : undefined;
  }

  get #reconciler(): Reconciler {
    return this.#host.serviceOf("outputs") as Reconciler;
  }
}

/** Returns whether the decision was made while the board ran its present version, as far as the row remembers. */
function isForPresentApp({ boots, version }: DeviceRow, { atMs }: Decision): boolean {
  return boots.findLast((boot) => boot.originMs <= atMs && boot.version !== undefined)?.version === version;
}
