/**
 * The devices that a wall screen may read: those that its dashboard shows at this moment. They must include all
 * that the page looks for (ui/pages/dashboards/directory.ts).
 */
import { screenTags } from "../../../access/principal.ts";
import { FIRST_DASHBOARD, findDashboard } from "../../../model/dashboards/layout.ts";
import type { Card, Dashboard } from "../../../model/dashboards/schemas.ts";
import type { ScreenService, Visible } from "../../../model/visible.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { labelOf } from "../../data/state/summary.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

/** Every event asks who may see its device, so the places of a dashboard's devices are kept for this long. */
const KEEP_MS = 1000;
/** A card without items shows the devices that are inside its own, whatever their tags are. */
const ANY_TAG = "*";

interface Shown {
  readonly untilMs: number;
  readonly devices: ReadonlySet<string | undefined>;
  readonly tags: ReadonlySet<string | undefined>;
  /** The related devices, as "TAG PLACE". */
  readonly related: ReadonlySet<string>;
}

export class Screens implements ScreenService {
  readonly #host: Pick<GatewayHost, "projection" | "clock">;
  readonly #shown = new WeakMap<Dashboard, Shown>();
  #text: string | undefined;
  /** Until they have been read, a screen has no device. */
  #dashboards: readonly Dashboard[] | undefined;

  constructor(host: Pick<GatewayHost, "projection" | "clock">) {
    this.#host = host;
  }

  /** Takes the record of all dashboards, whenever it has been read. */
  take(text = "[]"): void {
    if (text !== this.#text) this.#dashboards = JSON.parse(text);
    this.#text = text;
  }

  visibleOn(dashboard: string): Visible {
    const has = (device: string): boolean => this.#shows(dashboard, device);
    return { tags: screenTags(dashboard), dashboard, has, hasTag: () => false };
  }

  #shows(id: string, device: string): boolean {
    const row = this.#host.projection.rows.get(device);
    if (row === undefined || this.#dashboards === undefined) return false;
    const dashboard = findDashboard(this.#dashboards, id);
    // The automatic dashboard is made from all devices.
    if (dashboard === undefined) return id === FIRST_DASHBOARD;
    const { devices, tags, related } = this.#shownOn(dashboard);
    const { tags: own = [], place } = row;
    if (devices.has(device) || own.some((tag) => tags.has(tag))) return true;
    return !!place && [ANY_TAG, ...own].some((tag) => related.has(keyOf(tag, place)));
  }

  #shownOn(dashboard: Dashboard): Shown {
    const nowMs = this.#host.clock.monotonicMs();
    const known = this.#shown.get(dashboard);
    if (known !== undefined && nowMs < known.untilMs) return known;
    const cards = dashboard.sections?.flatMap((section) => section.cards) ?? [];
    const parts = [...cards, ...cards.flatMap(({ items = [] }) => items), ...dashboard.tiles];
    const shown = {
      untilMs: nowMs + KEEP_MS,
      devices: new Set(parts.map(({ device }) => device)),
      tags: new Set(cards.map(({ tag }) => tag)),
      related: new Set(cards.flatMap((card) => this.#rowsOf(card).flatMap((row) => relatedTo(row, card)))),
    };
    this.#shown.set(dashboard, shown);
    return shown;
  }

  #rowsOf({ tag, device = "" }: Card): DeviceRow[] {
    const { rows } = this.#host.projection;
    return (tag === undefined ? [device] : rows.ids([tag])).flatMap((id) => rows.get(id) ?? []);
  }
}

function relatedTo(row: DeviceRow, { items = [] }: Card): string[] {
  const within = (tag: string): string[] => [keyOf(tag, row.id), keyOf(tag, labelOf(row).label ?? row.id)];
  if (items.length === 0) return within(ANY_TAG);
  return items.flatMap(({ inside, beside }) => {
    if (inside !== undefined) return within(inside);
    return beside !== undefined && row.place ? keyOf(beside, row.place) : [];
  });
}

function keyOf(tag: string, place: string): string {
  return `${tag} ${place.toLowerCase()}`;
}
