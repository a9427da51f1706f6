/** What changed in the site, as this node saw it. */

import { CHANGES_MAX, type Change } from "../../../model/service/insight.ts";
import { firmwareChange, settingsChange } from "../../../model/wording/changes.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { SavedLists } from "../../data/state/saved-lists.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

const TOGETHER_MS = 30_000;
const PARTS_MAX = 50;

interface Seen {
  readonly boot: number;
  readonly firmware: string;
  readonly desired: Readonly<Record<string, unknown>> | undefined;
}

export class Changes {
  readonly #host: GatewayHost;
  readonly #lists: SavedLists<Change>;
  readonly #seen = new Map<string, Seen>();
  #all: readonly Change[];

  constructor(host: GatewayHost, lists: SavedLists<Change>) {
    this.#host = host;
    this.#lists = lists;
    this.#all = lists.get("changes");
    for (const row of host.projection.rows.values()) this.#seen.set(row.id, this.#seenOf(row));
  }

  get all(): readonly Change[] {
    return this.#all;
  }

  add(part: string, kind: Change["kind"], what: string, setting?: Change["setting"]): void {
    const timeMs = this.#host.clock.wallMs();
    const same = this.#all.find((one) => one.what === what && Math.abs(timeMs - one.timeMs) < TOGETHER_MS);
    if (same?.parts.includes(part)) return;
    this.#all = same
      ? this.#all.map((one) =>
          one === same
            ? { ...one, parts: [...one.parts, part].slice(0, PARTS_MAX), count: one.count + 1 }
            : one,
        )
      : [
          { timeMs, kind, what, ...(setting && { setting }), parts: [part], count: 1 },
          ...withRoom(this.#all),
        ];
    this.#lists.set("changes", this.#all);
  }

  applied(applied: readonly Applied[]): void {
    for (const { type, row } of applied)
      if (type === "hello" || type === "desired" || type === "replica") this.#look(row);
  }

  #look(row: DeviceRow): void {
    const [before, now, part] = [this.#seen.get(row.id), this.#seenOf(row), `device:${row.id}`];
    this.#seen.set(row.id, now);
    if (before === undefined) return;
    if (now.firmware !== before.firmware)
      this.add(part, "firmware", firmwareChange(before.firmware, now.firmware));
    else if (now.boot !== before.boot) this.add(part, "restart", "restarted");
    const keys = Object.keys({ ...before.desired, ...now.desired }).filter(
      (key) => JSON.stringify(before.desired?.[key]) !== JSON.stringify(now.desired?.[key]),
    );
    const [key] = keys;
    if (key === undefined) return;
    const value = now.desired?.[key];
    const setting = keys.length === 1 && typeof value === "number" ? { key, value } : undefined;
    this.add(part, "setting", settingsChange(keys, now.desired ?? {}), setting);
  }

  #seenOf({ id, helloBoot, app, version, isRemoved }: DeviceRow): Seen {
    const desired = isRemoved ? {} : this.#host.queries.shadow(id).desired;
    return {
      boot: helloBoot,
      firmware: `${app} ${version}`,
      desired: Object.keys(desired).length > 0 ? desired : undefined,
    };
  }
}

/** The oldest of the commonest kind goes: a link that flaps does not push out last week's update. */
function withRoom(changes: readonly Change[]): readonly Change[] {
  if (changes.length < CHANGES_MAX) return changes;
  const [commonest] = [...Map.groupBy(changes, ({ kind }) => kind).values()].sort(
    (a, b) => b.length - a.length,
  );
  return changes.filter((one) => one !== commonest?.at(-1));
}
