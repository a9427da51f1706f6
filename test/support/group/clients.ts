/** Gives the boards of the fixture's app reads and writes of a setting and a total, and notes their history. */
import type { HostFunction } from "../../../host/exports/testing.ts";
import type { Model, Operation } from "../../../host/simulation/workloads/linearizability/checker.ts";

/** An operation's id is its input. Its remainder by 4 is its place in this list, and a write writes or adds the id. */
const KINDS = ["set", "fetch the setting", "add", "fetch the total"] as const;
/** More writes would use up the boards' shares of the flash. */
const ORDER = [0, 1, 3, 2, 3, 1, 1, 3];

export const SHARED_VALUES: Model<number, number, number> = {
  initial: 0,
  key: String,
  partition: (id) => (id % 4 < 2 ? "setting" : "total"),
  describe: (id, output) => `${KINDS[id % 4]} ${id}: ${output}`,
  step: (state, id, output) => {
    if (id % 2 === 0) return id % 4 === 0 ? id : state + id;
    return output === undefined || output === state ? state : undefined;
  },
};

export function clients(): {
  readonly hostFunctions: Record<string, HostFunction>;
  history(): Operation<number, number>[];
} {
  const operations = new Map<number, Operation<number, number>>();
  // The calls of all boards come one after the other, so their count is a common clock.
  let ticks = 0;
  const next = (): number => {
    const id = 4 * (operations.size + 1) + (ORDER[operations.size % ORDER.length] as number);
    ticks += 1;
    operations.set(id, { input: id, output: undefined, calledAt: ticks, returnedAt: Infinity });
    return id;
  };
  const done = (id: number, output: number): number => {
    ticks += 1;
    operations.set(id, { ...(operations.get(id) as Operation<number, number>), output, returnedAt: ticks });
    return 0;
  };
  return {
    hostFunctions: { next, done },
    // A read without an answer says nothing.
    history: () =>
      [...operations.values()].filter(({ input, output }) => input % 2 === 0 || output !== undefined),
  };
}
