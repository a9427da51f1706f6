/** Exchanges the message `appData` with boards, stores what it brings, and ends the requests that an app refuses. */

import {
  type Refusal,
  readTimeQuestion,
  type Table,
  type TableRow,
  textOfTable,
} from "../../../../protocols/app-data.ts";
import type { Shadow, Value } from "../../../../protocols/messages.generated.ts";
import { isOfStoppedApp } from "../../../../protocols/state-descriptions.ts";
import { Exchange, type Forms, offsetsOf, tableFormOf } from "../../../model/app-data/exchange.ts";
import { checkedTable, filledRow } from "../../../model/app-data/forms.ts";
import type { StoredAppData } from "../../../model/app-data/stored.ts";
import { presentValue, winnerOf } from "../../../model/arbiter/arbiter.ts";
import { SLOTS } from "../../../model/arbiter/decisions.ts";
import type { Patch } from "../../../model/outside-values.ts";
import { reportError, unlessFull } from "../../../model/ports.ts";
import type { DesiredPatch, ShadowView } from "../../../model/service/shadows.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { Feature, GatewayHost } from "../../feature-api/feature.ts";
import { desire } from "../outputs/people.ts";
import type { Reconciler } from "../outputs/reconciler.ts";
import { invalid } from "../outputs/refusals.ts";
import { BoardClocks } from "./board-clocks.ts";

/** A board sends the reason just before the command's result. */
const REASON_MS = 10_000;

export const appData: Feature = (host) => {
  const service = new AppData(host);
  return {
    name: "appData",
    service,
    greeted: (device) => {
      service.forget(device);
      service.clocks.greeted(device);
    },
    handedOver: (device) => service.forget(device),
    shadow: (device, report) => {
      // A stopped app offers no forms, but people may still need them to correct a setting.
      if (!isOfStoppedApp(report)) service.takeReport(device, report);
    },
    appData: (device, { bytes }) => service.take(device, bytes),
    tick: () => service.repeat(),
  };
};

export class AppData {
  readonly clocks: BoardClocks;
  readonly #host: GatewayHost;
  readonly #exchanges = new Map<string, Exchange>();
  /** What is in the log, but not yet in the rows. */
  #written: { readonly device: string; readonly offset: number; readonly data: StoredAppData }[] = [];
  /** The last refusal of each setting, until somebody sets it again, and of a command, until its result comes. */
  readonly #refused = new Map<string, NonNullable<ShadowView["refused"]>>();
  readonly #reasons = new Map<string, Refusal & { readonly atMs: number }>();

  constructor(host: GatewayHost) {
    this.#host = host;
    this.clocks = new BoardClocks(host);
  }

  forget(device: string): void {
    this.#exchanges.delete(device);
  }

  takeReport(device: string, report: Shadow): void {
    const hasForms = Boolean(this.#host.row(device)?.appData?.forms?.digest);
    if (report.role === 1 && (report.facts !== undefined || hasForms))
      this.#exchangeOf(device)?.takeReport(report);
  }

  take(device: string, bytes: Uint8Array): void {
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
    for (const [device, exchange] of this.#exchanges)
      if (this.#host.session(device) !== undefined) exchange.repeat();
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
    for (const { text, json } of tables) this.#keepTable(device, text, json);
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

  /** A person's request ends with the refusal. Other decisions stay, and their alert gives the reason. */
  #refuse(id: string, { name, reason, refused, kept }: Refusal): void {
    const { monitor, logger, serviceOf } = this.#host;
    const reconciler = serviceOf("outputs") as Reconciler;
    const device = reconciler.driven(id);
    const output = device && Object.hasOwn(device.outputs, name) ? device.outputs[name] : undefined;
    const winner = output && winnerOf(output);
    if (refused === undefined || winner === undefined || presentValue(winner) !== refused) return;
    this.#refused.set(id, { ...this.#refused.get(id), [name]: { value: refused, reason } });
    logger.info(`${id} has refused ${JSON.stringify(refused)} for ${name}: ${reason}`, { device: id });
    if (device && (winner.id !== SLOTS.desired || winner.source !== "person" || winner.isEnforced)) {
      device.deliveryOf(name).failure = `${id} has refused it: ${reason}`;
      return;
    }
    // A replaced board should get the value that this one has kept. An "off" would reset a switch that has tripped.
    const patch = { [name]: typeof kept === "boolean" ? null : (kept ?? null) };
    const end = async (): Promise<void> => desire(reconciler, id, patch, { by: winner.by });
    end().catch((error: unknown) => reportError(monitor, "appData", error));
  }

  #exchangeOf(device: string): Exchange | undefined {
    const host = this.#host;
    if (host.session(device) === undefined) return undefined;
    const exchange =
      this.#exchanges.get(device) ??
      new Exchange({
        forms: () => this.#formsOf(device),
        keepForms: (forms) =>
          unlessFull(() => this.#write(device, { forms: { ...forms, atMs: host.clock.wallMs() } })),
        table: (text) => this.#tableOf(device, text),
        keepTable: (text, json) => unlessFull(() => this.#keepTable(device, text, json)),
        offsets: () => (host.time.isSet ? offsetsOf(host.timeZone, host.clock.wallMs()) : undefined),
        send: (bytes) => host.send(device, { kind: "appData", bytes }),
      });
    this.#exchanges.set(device, exchange);
    return exchange;
  }

  #formsOf(device: string): Forms | undefined {
    return this.#dataOf(device).findLast(({ forms }) => forms)?.forms;
  }

  #tableOf(device: string, text: string): string | undefined {
    const found = this.#dataOf(device).findLast(({ tables = {} }) => Object.hasOwn(tables, text));
    return found?.tables?.[text]?.json;
  }

  #dataOf(device: string): readonly StoredAppData[] {
    const { projection, row } = this.#host;
    if (this.#written.length > 0)
      this.#written = this.#written.filter(({ offset }) => offset > projection.applied);
    const written = this.#written.flatMap((one) => (one.device === device ? one.data : []));
    return [row(device)?.appData ?? {}, ...written];
  }

  #keepTable(device: string, text: string, json: string): void {
    this.#write(device, { tables: { [text]: { json, atMs: this.#host.clock.wallMs() } } });
  }

  #write(device: string, data: StoredAppData): void {
    const offset = this.#host.appender.append({ type: "edit", edit: { appData: data } }, { device });
    this.#written.push({ device, offset, data });
  }
}
