/** Objects that histories are judged against. */
import type { Model } from "./checker.ts";

export type KvInput =
  | { readonly kind: "get" | "delete"; readonly key: string }
  | { readonly kind: "put"; readonly key: string; readonly value: number }
  | { readonly kind: "compare-and-set"; readonly key: string; readonly from: number; readonly to: number };
/** The value of a get (null: none), or whether a write was done. */
export type KvOutput = number | null | boolean;

/** The keys of a store, each by itself; null is a key that is not there. */
export const kvModel: Model<number | null, KvInput, KvOutput> = {
  initial: null,
  step(state, input, output) {
    switch (input.kind) {
      case "get":
        return output === undefined || output === state ? state : undefined;
      case "put":
        return input.value;
      case "delete":
        return null;
      case "compare-and-set": {
        const done = state === input.from;
        if (output !== undefined && output !== done) return undefined;
        return done ? input.to : state;
      }
    }
  },
  key: (state) => String(state),
  partition: ({ key }) => key,
  describe(input, output) {
    const answer = output === undefined ? "?" : String(output);
    if (input.kind === "put") return `put ${input.key} ${input.value} -> ${answer}`;
    if (input.kind === "compare-and-set")
      return `compare-and-set ${input.key} ${input.from} to ${input.to} -> ${answer}`;
    return `${input.kind} ${input.key} -> ${answer}`;
  },
};
