/** What must be known of a loop before its body is lowered. */
import { flatten, type Node } from "./decode.ts";

const localSetBy = (node: Node): number[] =>
  node.op === "local.set" || node.op === "local.tee" ? [node.index] : [];

/** Locals that the loop sets, once for each place that does. */
export const localsSetIn = (body: readonly Node[]): number[] => flatten(body).flatMap(localSetBy);

/**
 * The `i` of `for (…; i < n; ++i)`, if nothing else sets it. It grows only while it is less than something,
 * so it cannot overflow: if it begins at zero or above, it stays there.
 */
export function counterOf(body: readonly Node[]): number | undefined {
  const [counter, limit, less, guarded] = body;
  if (counter?.op !== "local.get" || (limit?.op !== "const" && limit?.op !== "local.get")) return undefined;
  if (!isNumeric(less, "lt_s") || guarded?.op !== "if") return undefined;
  const { index } = counter;
  const [get, one, add, set] = guarded.body.slice(-5);
  const isStepped =
    get?.op === "local.get" &&
    get.index === index &&
    one?.op === "const" &&
    one.words[0] === 1 &&
    isNumeric(add, "add") &&
    set?.op === "local.set" &&
    set.index === index;
  return isStepped && localsSetIn(body).filter((local) => local === index).length === 1 ? index : undefined;
}

const isNumeric = (node: Node | undefined, name: string) =>
  node?.op === "numeric" && node.type === "i32" && node.name === name;
