/** Several leaders: each member has every key, answers from its own disk, and tells the others afterwards. */
import type { Parts } from "./replicated.ts";
import { type MergeOptions, openCopy, STORE, type WithSiblings, withSiblings } from "./versioned-copy.ts";

export interface MultiLeader<Value> extends WithSiblings<Value> {
  /** This member's name in what it writes; another for each new disk. */
  readonly writer: string;
}

export async function multiLeader<Value>(
  parts: Parts,
  { merge }: MergeOptions<Value>,
): Promise<MultiLeader<Value>> {
  const copy = await openCopy(parts, { isStrict: false });
  const { calls, rows, writer } = copy;
  const store = withSiblings(parts, copy, {
    merge,
    read: async (key) => rows.get(key),
    context: async () => undefined,
    spread: async (key, versions) => {
      for (const member of parts.members)
        if (member !== parts.id && parts.transport.isUp(member))
          calls.background(calls.ask(member, STORE, [[key, versions]]));
    },
  });
  return { ...store, writer };
}
