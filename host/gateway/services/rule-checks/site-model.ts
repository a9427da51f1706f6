/** The devices against which rules are checked. Of devices that have the same values, one stands for all. */

import { matches } from "../../../model/alerts/match.ts";
import type { AlertSettings, Rule } from "../../../model/alerts/settings.ts";
import type { DeviceMatch } from "../../../model/service/alerts.ts";
import type { AutomationSettings } from "../../../model/service/automations.ts";
import type { SiteLocation } from "../../../model/site-location.ts";
import { outputOf } from "../../control/automations/computed/entry.ts";
import { SITE_DEVICE } from "../../control/expressions/functions.ts";
import { keyOfName } from "../../control/expressions/translation.ts";
import { type DeviceRow, newRow } from "../../data/state/device-row.ts";
import { eventNamesOf } from "../../data/state/event-names.ts";
import { declaredStatesOf, type GivenMeaning, Meanings } from "../../data/state/meanings.ts";
import { formerUnitOf } from "../../data/state/unit-changes.ts";

export interface RuleSettings extends AutomationSettings {
  readonly alerts?: { readonly rules: readonly Rule[]; readonly ignore?: AlertSettings["ignore"] };
  readonly meanings?: readonly GivenMeaning[];
  readonly location?: SiteLocation;
  readonly timeZone?: string;
  readonly plain?: { readonly birthMessage?: boolean };
}

/** A rule is checked against this many kinds of devices, and not against further ones. */
const KINDS_MAX = 32;

export class SiteModel {
  readonly settings: RuleSettings;
  readonly meanings: Meanings;
  readonly #rows: ReadonlyMap<string, DeviceRow>;
  readonly #isPartial: boolean;
  readonly #selections = new Map<string, readonly DeviceRow[]>();
  readonly #kinds = new Map<DeviceRow, string>();

  constructor(settings: RuleSettings, rows: ReadonlyMap<string, DeviceRow>, isPartial: boolean) {
    this.#isPartial = isPartial;
    this.settings = settings;
    this.meanings = new Meanings(settings.meanings);
    this.#rows = rows;
  }

  /** Returns whether it is worth saying that something lacks. A new site lacks everything. */
  canMiss({ device, tag, place }: DeviceMatch, key = ""): boolean {
    const { computed = [], variables = [] } = this.settings;
    const defined = [...computed.map(outputOf), ...variables.map(({ name }) => name)];
    if (defined.map(keyOfName).includes(key)) return false;
    const rows = this.#matching({ device, tag, place });
    if (this.#isPartial && (rows.length === 0 || (device ?? tag ?? place) === undefined)) return false;
    return rows.length === 0 ? this.#rows.size > 0 : rows.every(({ isOutOfService }) => !isOutOfService);
  }

  bridgeOf({ model }: DeviceRow): DeviceRow | undefined {
    return this.#rows.get(model?.via ?? "");
  }

  rowsOf({ device, tag, place }: DeviceMatch): readonly DeviceRow[] {
    const key = JSON.stringify([device, tag, place]);
    const known = this.#selections.get(key);
    if (known !== undefined) return known;
    const serving = this.#matching({ device, tag, place }).filter(({ isOutOfService }) => !isOutOfService);
    const kinds = [...Map.groupBy(serving, (row) => this.#kindOf(row)).values()];
    const rows = kinds.slice(0, KINDS_MAX).flatMap((same) => same.slice(0, 1));
    this.#selections.set(key, rows);
    return rows;
  }

  #matching(match: Record<keyof DeviceMatch, string | undefined>): readonly DeviceRow[] {
    const { device } = match;
    const named = this.#rows.get(device ?? "") ?? (device === SITE_DEVICE ? newRow(device) : []);
    return (device ? [named].flat() : [...this.#rows.values()]).filter(
      ({ id, tags = [], place = "", isRemoved }) =>
        !isRemoved && matches(match as DeviceMatch, { device: id, tags, place }),
    );
  }

  #kindOf(row: DeviceRow): string {
    let kind = this.#kinds.get(row);
    if (kind !== undefined) return kind;
    kind = `${row.app} ${row.version} ${row.model?.via} ${eventNamesOf(row)}`;
    for (const [name, { unit }] of Object.entries(row.values)) kind += ` ${name} ${unit}`;
    for (const [name, value] of Object.entries(row.reported.entries)) kind += ` ${name} ${typeof value}`;
    for (const state of declaredStatesOf(row) ?? []) {
      const { min, max, choices } = this.meanings.ofState(row, state.name).accepts ?? {};
      kind += ` ${state.class} ${state.unit} ${state.sentAs} ${choices} ${min} ${max}`;
    }
    for (const state of Object.keys(row.stateUnits ?? {})) kind += ` ${formerUnitOf(row, state)}`;
    this.#kinds.set(row, kind);
    return kind;
  }
}
