/** A store for transactions that needs no folder. */
import type { Store } from "../../host/exports/transactions.ts";

export function memoryStore(): Store {
  const values = new Map<string, string>();
  return {
    get: async (key) => values.get(key),
    range: async ({ from, to, limit }) =>
      [...values]
        .filter(([key]) => key >= from && key < to)
        .sort(([one], [other]) => (one < other ? -1 : 1))
        .slice(0, limit),
    swap: async (key, expected, next) => {
      if (values.get(key) !== expected) return false;
      if (next === undefined) values.delete(key);
      else values.set(key, next);
      return true;
    },
  };
}
