/** Go's select statement (The Go Programming Language Specification, "Select statements"). */

import { argument, checkWait, type WaitOptions } from "../../concurrency/waiting.ts";
import { seedWord } from "../../io/portable.ts";
import type { Case } from "./channel.ts";
import { Choice, type Chosen, type Operation, resultOf } from "./choice.ts";

type Cases = Readonly<Record<string, Case<unknown> | undefined>>;
type Selected<Given extends Cases, Otherwise> =
  | {
      [Name in keyof Given]-?: {
        readonly name: Name;
        readonly value: NonNullable<NonNullable<Given[Name]>["result"]>[0];
      };
    }[keyof Given]
  | { readonly name: Otherwise; readonly value: undefined };
type Named = Operation & { readonly name: string };

/** Waits until one case is ready, performs it, and returns its `name` and `value`. */
export async function select<Given extends Cases>(
  cases: Given,
  options?: WaitOptions,
): Promise<Selected<Given, "timeout">> {
  checkWait(options);
  const operations = shuffled(cases, "timeout");
  const chosen = await new Choice(operations).make(options);
  if (chosen === undefined) options?.signal?.throwIfAborted();
  return selected(operations, chosen, "timeout") as Selected<Given, "timeout">;
}

/** Performs a case that is ready, and never waits, like a select with a default case in Go. */
export function trySelect<Given extends Cases>(cases: Given): Selected<Given, "default"> {
  const operations = shuffled(cases, "default");
  return selected(operations, new Choice(operations).poll(), "default") as Selected<Given, "default">;
}

function selected(operations: readonly Named[], chosen: Chosen | undefined, otherwise: string): unknown {
  if (chosen === undefined) return { name: otherwise, value: undefined };
  const operation = operations[chosen.index] as Named;
  return { name: operation.name, value: resultOf(operation, chosen) };
}

/** The first that is ready of a uniform shuffle is uniform among those that are ready. */
function shuffled(cases: Cases, reserved: string): readonly Named[] {
  const operations: Named[] = [];
  for (const [name, one] of Object.entries(cases)) {
    if (name === reserved)
      throw argument(
        `The name "${name}" is reserved for the result when no case is ready; rename that case.`,
      );
    if (one === undefined) continue;
    if (one?.queues === undefined)
      throw argument(
        `The case "${name}" is neither channel.receiving(), channel.sending(value) nor undefined.`,
      );
    operations.splice(seedWord() % (operations.length + 1), 0, {
      name,
      queues: one.queues,
      value: one.value,
    });
  }
  return operations;
}
