/**
 * What control needs of the alerts, which are a layer above it. Their feature offers this as its service.
 */
import type { Condition, Finding, Records } from "../../model/alerts/records.ts";
import type { AlertSettings } from "../../model/alerts/settings.ts";
import type { DeviceRow } from "../data/state/device-row.ts";
import type { GatewayHost } from "../feature-api/feature.ts";
import type { Sources } from "./expressions/sources.ts";

export interface AlertParts {
  readonly host: GatewayHost;
  /** Control and the alert rules read the same values, so they share these. */
  readonly sources: Sources;
  readonly settings: () => AlertSettings;
  /** When this node had last run before its start. */
  readonly lastAliveMs: number | undefined;
  readonly findings: {
    readonly conditions: {
      get(key: string): Condition | undefined;
      all(): ReadonlyMap<string, Condition>;
      set(key: string, condition: Condition | undefined): void;
    };
    own(id: string): string;
    has(key: string): boolean;
    explains(cause: string): boolean;
    outagesOf(row: DeviceRow): readonly string[];
    keysConcerning(reader: string): readonly string[];
    ofNode(id: string, finding: Finding): void;
    ofSite(id: string, finding: Finding): void;
    clear(key: string): void;
    conditionOf(id: string, finding: Finding, known: Condition | undefined): Condition;
  };
  readonly alerting: {
    readonly site: { readonly records: Records };
    /** Turns the findings into alerts at once. */
    step(): void;
  };
}
