/** When a payload says that it was measured. */
import type { Value } from "../../../../protocols/messages.generated.ts";

export interface PayloadTime {
  readonly ms: number;
  /** False when the text names no zone: then it is the device's own, whatever that is, read here as UTC. */
  readonly hasZone: boolean;
  /** The device keeps no old values, so a time long ago comes from a wrong clock. */
  readonly isOfSending?: boolean;
  /** How a user can say which zone it is. */
  readonly remedy?: string;
}

const LOCAL = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)?$/;

/** ISO 8601, or seconds or milliseconds since 1970; undefined for anything else. */
export function payloadTimeOf(value: Value): PayloadTime | undefined {
  const number = typeof value === "string" && /^\d{10,13}(\.\d+)?$/.test(value) ? Number(value) : value;
  if (typeof number === "number") {
    // Seconds until the year 5138, milliseconds from 1973 on.
    const ms = number < 1e11 ? number * 1000 : number;
    return ms >= 1e12 && ms < 1e13 ? { ms, hasZone: true } : undefined;
  }
  if (typeof value !== "string") return undefined;
  const text = value.trim();
  const isLocal = LOCAL.test(text);
  const ms =
    isLocal || /^\d{4}-\d\d-\d\d[T ]/.test(text)
      ? Date.parse(isLocal ? `${text.replace(" ", "T")}Z` : text)
      : Number.NaN;
  return Number.isNaN(ms) ? undefined : { ms, hasZone: !isLocal };
}
