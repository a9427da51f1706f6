/** Bugs in what happens to outputs after a backup was restored. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "decisions: an overruled value ends the alert about a restore",
    file: "host/gateway/arbiter/arbiter.ts",
    find: "isOverruled ? output : withoutDoubt(output, nowMs)",
    replace: "withoutDoubt(output, nowMs)",
    test: "test/host/gateway/outputs/arbiter.test.ts",
  },
  {
    name: "decisions: a restore ends an override that keeps a pump off",
    file: "host/gateway/features/outputs/caution.ts",
    find: 'else if (one.rank !== "override")',
    replace: "else",
    test: "test/host/gateway/outputs/arbiter.test.ts",
  },
  {
    name: "decisions: a restore switches on",
    file: "host/gateway/features/outputs/reconciler.ts",
    find: "this.book.change(id, state, afterRestore)",
    replace: "void state",
    test: "test/host/gateway/outputs/guarantees.test.ts",
  },
  {
    name: "decisions: an app's own on is restored without its end",
    file: "host/gateway/features/outputs/delivery.ts",
    find: "return isOwnOn ?",
    replace: "return false ?",
    test: "test/host/gateway/outputs/guarantees.test.ts",
  },
  {
    name: "decisions: head office yields to a restored value that had been replaced",
    file: "host/gateway/features/outputs/caution.ts",
    find: "if (!hadIt ||",
    replace: "if (true ||",
    test: "test/host/gateway/outputs/guarantees.test.ts",
  },
  {
    name: "decisions: head office undoes an automation after any restore",
    file: "host/gateway/features/outputs/caution.ts",
    find: " || isNearAnswer(value as Value, reported)",
    replace: "",
    test: "test/host/gateway/outputs/guarantees.test.ts",
  },
  {
    name: "decisions: a press from before a restore ends the doubt",
    file: "host/gateway/arbiter/arbiter.ts",
    find: "isFirm && !precedesRestore",
    replace: "isFirm",
    test: "test/host/gateway/outputs/arbiter.test.ts",
  },
  {
    name: "decisions: an undelivered decision ends the alert about a restore",
    file: "host/gateway/features/outputs/output-alerts.ts",
    find: "yield { ...uncertain, isDue: false };",
    replace: "return;",
    test: "test/host/gateway/outputs/guarantees.test.ts",
  },
];
