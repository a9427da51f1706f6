/** Finds the rules for a state or an event by its name, so that a message costs no pass over all rules. */
import type { DeviceRow } from "../../../state/device-row.ts";
import { matches } from "../match.ts";
import type { AlertSettings, Rule } from "../settings.ts";

const NONE: readonly Rule[] = [];

export class RuleIndex {
  readonly #settings: () => AlertSettings;
  readonly #nameOf: (rule: Rule) => string | undefined;
  #json = "";
  #byName: ReadonlyMap<string | undefined, readonly Rule[]> = new Map();

  /** `nameOf` returns the name that a rule watches, or undefined for a rule that does not belong here. */
  constructor(settings: () => AlertSettings, nameOf: (rule: Rule) => string | undefined) {
    this.#settings = settings;
    this.#nameOf = nameOf;
    this.renew();
  }

  /** Reads the settings again. Returns whether the rules have changed. */
  renew(): boolean {
    const { rules } = this.#settings();
    const json = JSON.stringify(rules);
    if (json === this.#json) return false;
    this.#json = json;
    this.#byName = Map.groupBy(rules, (rule) => this.#nameOf(rule)?.toLowerCase());
    return true;
  }

  of({ id: device, tags = [], place = "" }: DeviceRow, name: string): readonly Rule[] {
    const named = this.#byName.get(name.toLowerCase());
    return named?.filter((rule) => matches(rule, { device, tags, place })) ?? NONE;
  }
}
