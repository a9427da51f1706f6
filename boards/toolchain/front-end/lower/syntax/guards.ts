/** Lowers code inside the constructs that a jump or an exception can leave. */
import type { Body, Enclosing } from "../../infer/body.ts";

/** Lowers something inside further constructs. */
export function within(body: Body, added: readonly Enclosing[], lower: () => void): void {
  const outer = body.enclosing;
  body.enclosing = [...outer, ...added];
  try {
    lower();
  } finally {
    body.enclosing = outer;
  }
}

/** Lowers `attempt`, and then `handle` for the exceptions that come out of it. */
export function guarded(
  body: Body,
  attempt: () => void,
  handle: () => void,
  around: readonly Enclosing[] = [],
): void {
  body.enclose("block", (end) => {
    body.enclose("block", (target) => {
      within(body, [...around, { kind: "catch", target }], attempt);
      body.jump(end);
    });
    body.emit("$.isThrown = false;");
    if (body.isReachable) handle();
  });
}
