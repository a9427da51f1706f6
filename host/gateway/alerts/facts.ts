/** Everything that one step in the life of alerts depends on. */
import type { Condition, KeptAlert, Tables } from "../../model/alerts/records.ts";
import type { AlertSettings } from "../../model/alerts/settings.ts";

export interface Facts {
  readonly alerts: ReadonlyMap<string, KeptAlert>;
  readonly conditions: ReadonlyMap<string, Condition>;
  readonly acknowledgements: ReadonlyMap<string, Tables["acknowledgements"]>;
  readonly silences: ReadonlyMap<string, Tables["silences"]>;
  /** Returns the silences with the occurrences that the recurring ones had at a time. */
  readonly silencesAt: (timeMs: number) => Facts["silences"];
  readonly closed: ReadonlyMap<string, Tables["closed"]>;
  readonly hasTaken: (receiver: string, serial: number) => boolean;
  readonly settings: AlertSettings;
  /** The highest that was given. */
  readonly serial: number;
  readonly nowMs: number;
  readonly uptimeMs: number;
  /** How long ago a step of an alert was, whatever the wall clock did since. */
  readonly ageOf: (id: string, timeMs: number) => number;
}
