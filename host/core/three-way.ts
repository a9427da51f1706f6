/** Tells which of two sides has changed a value since they last agreed on it. */

export type Side = "file" | "gateway" | "both";

/** Returns undefined if the sides agree. An absent value is undefined. */
export function changedSide(agreed: unknown, file: unknown, gateway: unknown): Side | undefined {
  if (isSame(file, gateway)) return undefined;
  if (isSame(agreed, gateway)) return "file";
  return isSame(agreed, file) ? "gateway" : "both";
}

export function isSame(one: unknown, other: unknown): boolean {
  return one === other || sortedJson(one) === sortedJson(other);
}

/** Returns JSON that does not depend on the order of keys. */
export function sortedJson(value: unknown): string {
  return JSON.stringify(value ?? null, (_key, inside: unknown) =>
    typeof inside !== "object" || inside === null || Array.isArray(inside)
      ? inside
      : Object.fromEntries(Object.entries(inside).sort(([a], [b]) => (a < b ? -1 : 1))),
  );
}
