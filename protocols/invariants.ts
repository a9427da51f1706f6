/** The host's side of the invariants that checked builds of the core and the system import (assembly/README.md). */

/** The compiler's flags for a checked build. */
export const CHECK_FLAGS: readonly string[] = ["--use", "CHECK_INVARIANTS=1"];

/** Serves the import module `invariants`. Each of its functions throws with its own name if it gets false. */
export const INVARIANTS: Record<string, (holds: number) => void> = new Proxy(
  {},
  {
    get: (_, name: string) => (holds: number) => {
      if (!holds) throw new Error(`The invariant ${name} does not hold. That is a bug in Tardigrade.`);
    },
  },
);
