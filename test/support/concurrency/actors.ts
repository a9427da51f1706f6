/** The actors of the tests, the same wherever they run. */
import type { Context, Ref } from "../../../host/exports/actors.ts";

export function counter(context: Context, start: number = 0) {
  let count = start;
  return {
    /** Loses counts if two run at once. */
    async add(amount: number) {
      const before = count;
      await undefined;
      count = before + amount;
      return count;
    },
    echo: (value: unknown) => value,
    fail() {
      throw Object.assign(new RangeError("too far"), { code: "E_FAR" });
    },
    relay: ({ to }: { to: Ref<{ add(amount: number): unknown }> }) => to.ask("add", count),
    self: () => context.self,
    child: (): unknown => context.spawn(counter, 100),
  };
}

/** Asks another actor while it starts. */
export async function dependent(_: Context, other: Ref<{ port(): Promise<number> }>) {
  const port = await other.ask("port");
  return { port: () => port };
}
