/** Records since when the site has had each rule, so that a new rule does not report the past. */
import type { Clock } from "../../../io/seams.ts";
import type { Records } from "../../../model/alerts/records.ts";
import type { Rule } from "../../../model/alerts/settings.ts";
import { WriteBehind } from "../write-behind.ts";
import { BUILT_IN_VERSION } from "./built-in-checks.ts";
import { versionOf } from "./checks.ts";

export class RuleAges {
  readonly #table: WriteBehind<"rules">;
  readonly #clock: Clock;
  #versions: ReadonlySet<string> = new Set();
  #loadedMs = 0;
  #isPruned = false;

  constructor(records: Records, clock: Clock) {
    this.#table = new WriteBehind(records, "rules");
    this.#clock = clock;
  }

  setRules(rules: readonly Rule[]): void {
    this.#versions = new Set(rules.map(versionOf));
    this.#loadedMs = this.#clock.wallMs();
    this.#isPruned = false;
  }

  /** The records must be loaded. */
  sinceMs(version: string): number {
    const sinceMs = this.#table.get(version) ?? this.#loadedMs;
    this.#table.set(version, sinceMs);
    return sinceMs;
  }

  /** The leader forgets other rules only once for each change, because another node may still have them. */
  save(leads: boolean): void {
    for (const version of this.#versions) this.sinceMs(version);
    for (const version of leads && !this.#isPruned ? this.#table.all().keys() : [])
      if (version !== BUILT_IN_VERSION && !this.#versions.has(version)) this.#table.set(version, undefined);
    this.#isPruned ||= leads;
    void this.#table.write();
  }
}
