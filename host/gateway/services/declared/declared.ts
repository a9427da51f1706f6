/**
 * Carries the edits of the sections `devices` and `dashboards` into the gateway's own records, where people
 * edit them too. It merges by the rule of config/merge.ts. Each node has a baseline of its own, so nodes
 * whose files differ do not undo each other's work.
 */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import type { Store } from "../../../cluster/records/store.ts";
import { changedSide, isSame } from "../../../core/three-way.ts";
import { ON_EVENTS } from "../../../io/every.ts";
import { declaredForm } from "../../../model/dashboards/layout.ts";
import type { DashboardService } from "../../../model/dashboards/schemas.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import type { Serving } from "../../feature-api/declaration.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { SmallRecords } from "../../feature-api/small-records.ts";
import type { Declarations } from "./config.ts";
import {
  conflictAlert,
  type DeclaredDifference,
  type DeclaredService,
  FIELDS,
  noteOf,
  someOf,
  storedNote,
} from "./items.ts";

const NAME = "declared";

interface Item extends Omit<DeclaredDifference, "changed"> {
  /** The gateway has had this item, and somebody has removed it. */
  readonly wasRemoved: boolean;
  /** Gives the gateway the file's value. */
  write(): Promise<unknown>;
}

export function openDeclared(
  settings: () => Declarations,
  shared: Store | undefined,
): Serving<DeclaredService> {
  return (host) => {
    const service = new Declared(host, settings, shared);
    const known = new Set<string>();
    const onRecords = (applied: readonly Applied[]): void => {
      if (settings().devices === undefined) return;
      const before = known.size;
      for (const { row } of applied) known.add(row.id);
      if (known.size > before || applied.some(({ type }) => type === "edited")) service.mergeSoon();
    };
    return {
      name: NAME,
      service,
      applied: onRecords,
      copied: onRecords,
      brokerUp: () => service.tick(),
      ownershipGained: () => service.tick(),
      dueMs: ON_EVENTS,
      tick: () => service.tick(),
      close: () => service.close(),
    };
  };
}

class Declared implements DeclaredService {
  readonly #host: GatewayHost;
  readonly #settings: () => Declarations;
  readonly #baseline: SmallRecords;
  /** The ids of the declared dashboards that the site has had. A new node must not bring them back. */
  readonly #created: SmallRecords;
  /** The settings of which nothing is left to merge. */
  #merged: Declarations | undefined;
  #turn: Promise<unknown> = Promise.resolve();
  #next: Promise<readonly DeclaredDifference[]> | undefined;
  #isClosed = false;

  constructor(host: GatewayHost, settings: () => Declarations, shared: Store | undefined) {
    this.#host = host;
    this.#settings = settings;
    this.#baseline = new SmallRecords(NAME, host, undefined);
    this.#created = new SmallRecords("declared-dashboards", host, shared);
  }

  async differences(): Promise<readonly DeclaredDifference[]> {
    const found = await this.#queue();
    const keys = new Set(found.map(({ key }) => key));
    const settings = this.#settings();
    const others = [...this.#deviceItems(settings), ...(await this.#dashboardItems(settings, []))].filter(
      ({ key, file, gateway }) => !keys.has(key) && !isSame(file, gateway),
    );
    return [...found, ...others.map((item) => differenceOf(item, "gateway"))];
  }

  tick(): void {
    if (this.#merged !== this.#settings()) this.mergeSoon();
  }

  mergeSoon(): void {
    void this.#queue();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([this.#baseline.close(), this.#created.close()]);
  }

  /** One merge runs, and at most one waits. */
  #queue(): Promise<readonly DeclaredDifference[]> {
    if (this.#next !== undefined) return this.#next;
    this.#next = this.#turn.then(() => {
      this.#next = undefined;
      return this.#merge();
    });
    // A failing disk or store has an alert of its own, and the next tick tries again.
    this.#turn = this.#next.catch(ignoring(OUTAGES, DISK_FAILURES));
    return this.#next;
  }

  /** Returns the file's edits that are not in force afterwards. */
  async #merge(): Promise<readonly DeclaredDifference[]> {
    const settings = this.#settings();
    this.#merged = undefined;
    const before = (await this.#baseline.read()) ?? "{}";
    const baseline: Record<string, unknown> = JSON.parse(before);
    const left: DeclaredDifference[] = [];
    try {
      if (settings.devices || before !== "{}")
        left.push(...(await this.#mergeItems(this.#deviceItems(settings), baseline)));
      if (settings.dashboards || Object.keys(baseline).some((key) => key.startsWith("dashboards")))
        left.push(...(await this.#mergeDashboards(settings, baseline)));
    } finally {
      const after = JSON.stringify(baseline);
      if (after !== before) await this.#baseline.change(() => after);
    }
    const conflicts = left.filter(({ changed }) => changed === "both").map(({ key }) => key);
    if (conflicts.length > 0) this.#host.monitor.raise(NAME, conflictAlert(conflicts));
    else this.#host.monitor.clear(NAME);
    if (left.length === 0) this.#merged = settings;
    return left;
  }

  async #mergeDashboards(settings: Declarations, baseline: Record<string, unknown>) {
    const created: string[] = JSON.parse((await this.#created.readShared()) ?? "[]");
    const items = await this.#dashboardItems(settings, created);
    const left: DeclaredDifference[] = [];
    const ids = new Set(created);
    // All dashboards are one record, so they are written in turn.
    for (const item of items) {
      const wasAgreed = baseline[item.key] !== undefined;
      left.push(...(await this.#mergeItems([item], baseline)));
      if (baseline[item.key] !== undefined) ids.add(item.id);
      else if (wasAgreed) ids.delete(item.id);
    }
    if (!isSame([...ids], created)) await this.#created.change(() => JSON.stringify([...ids]));
    return left;
  }

  async #mergeItems(items: readonly Item[], baseline: Record<string, unknown>) {
    const left: DeclaredDifference[] = [];
    const written: string[] = [];
    const merge = async (item: Item): Promise<void> => {
      const { key, file, gateway } = item;
      // In the baseline, null records that both sides have removed a device's field.
      const isUnseen = item.wasRemoved && baseline[key] === undefined;
      const changed = changedSide(isUnseen ? {} : baseline[key], file, gateway);
      if (changed === "gateway") return;
      if (changed === "both" || (changed === "file" && !(await this.#write(item))))
        return void left.push(differenceOf(item, changed));
      if (changed === "file") written.push(key);
      baseline[key] = file ?? (item.field && (changed || item.wasRemoved) ? null : undefined);
    };
    await Promise.all(items.map(merge));
    if (written.length > 0) this.#host.logger.info(`took ${someOf(written)} from the settings`);
    return left;
  }

  async #write({ key, write }: Item): Promise<boolean> {
    const { ownership, monitor } = this.#host;
    // A node that is catching up may not have seen the newest edit.
    if (this.#isClosed || !ownership.isCaughtUp) return false;
    try {
      await write();
      return true;
    } catch (error) {
      const message = `The setting ${key} is not in force yet. ${(error as Error).message}`;
      monitor.report("CONFIG_CONFLICT", { component: NAME, message });
      return false;
    }
  }

  #deviceItems({ devices = [] }: Declarations): Item[] {
    const declared = new Map(devices.map((device) => [device.id, device]));
    return [...this.#host.projection.rows.values()].flatMap((row) =>
      FIELDS.flatMap((field) => {
        const { id } = row;
        const stored = field === "label" ? row.givenLabel : row[field];
        const given = declared.get(id)?.[field];
        if (row.isRemoved || (given ?? stored) === undefined) return [];
        return {
          key: `devices "${id}" ${field}`,
          id,
          field,
          file: storedNote(given),
          gateway: storedNote(stored),
          wasRemoved: stored?.length === 0,
          write: () => this.#host.queries.note(id, noteOf(field, given)),
        };
      }),
    );
  }

  async #dashboardItems({ dashboards = [] }: Declarations, created: readonly string[]): Promise<Item[]> {
    const service = this.#host.serviceOf("dashboards") as DashboardService;
    const saved = await service.list();
    return [...new Set([...[...dashboards, ...saved].map(({ id }) => id), ...created])].map((id) => {
      const file = dashboards.find((one) => one.id === id);
      const found = saved.find((one) => one.id === id);
      return {
        key: `dashboards "${id}"`,
        id,
        file: file && declaredForm(file),
        gateway: found && declaredForm(found),
        wasRemoved: found === undefined && created.includes(id),
        write: () => (file ? service.save({ ...file, version: found?.version ?? 0 }) : service.remove(id)),
      };
    });
  }
}

function differenceOf(item: Item, changed: DeclaredDifference["changed"]): DeclaredDifference {
  const { write: _write, wasRemoved: _wasRemoved, ...shown } = item;
  return { ...shown, changed };
}
