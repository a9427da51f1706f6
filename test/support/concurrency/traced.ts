/** Actors for a thread without OpenTelemetry. */
import type { Context, Ref } from "../../../host/exports/actors.ts";

/** Fails each order once, and then passes it on. */
export function checkout(_: Context, orders: Ref<{ place(order: string): Promise<string> }>) {
  const seen = new Set<string>();
  return {
    async submit(order: string): Promise<string | undefined> {
      if (seen.has(order)) return orders.ask("place", order, { timeoutMs: 60_000 });
      seen.add(order);
      return undefined;
    },
  };
}
