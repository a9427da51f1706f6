/** What a site keeps for its fleet server: alert rules, and the generation of the last change. */
import { crc32 } from "../../../protocols/crc.ts";
import type { Generation } from "../../../protocols/uplink.ts";
import type { Rule } from "./alerts.ts";

/** The other nodes of a site read a change within this time. */
export const READ_EVERY_MS = 10_000;

export interface FleetGenerationService {
  /** Returns the generation of a fleet server's last change, as far as this node knows. */
  fleetGeneration(): Generation | null;
  /** Stores the generation of a change that is about to begin. Rejects with TIMED_OUT if it is outdated. */
  takeFleetGeneration(given: unknown): Promise<void>;
}

export interface RulesInForce {
  /** The site's own rules, and those of its fleet server. */
  readonly rules: readonly Rule[];
  /** The digest of the fleet's rules for each tag. It is absent if the site accepts none. */
  readonly fleet?: Readonly<Record<string, number>>;
}

export interface FleetRuleService {
  rules(): RulesInForce;
  /** Replaces the fleet's rules for a tag. Rejects with FORBIDDEN or PAYLOAD_OVERSIZE. */
  setFleetRules(tag: string, rules: readonly Rule[]): Promise<void>;
}

export function digestOfRules(rules: readonly object[] = []): number | undefined {
  return rules.length === 0 ? undefined : crc32(new TextEncoder().encode(JSON.stringify(rules)));
}
