/**
 * What a module can tell the compiler. The passes of this folder trade flash for speed, so they run only for a module
 * that says which of its functions may grow. No hint weakens the sandbox.
 */
import type { Module, Node } from "../decode.ts";

/** A module asks with a custom section of this name, which has a byte for each function. */
export const TUNING_SECTION = "tardigrade.tuning.1";

/** A module with recursion asks for a board's spare stack with an empty custom section of this name. */
export const SPARE_STACK_SECTION = "tardigrade.stack.1";

/** The byte of a function that may grow for the sake of speed. That of any other is 0. */
export const MAY_GROW = 1;

/** Whether a node marks its way as seldom taken: it stores a zero byte at address 0, or calls just that. */
export function isRareMark(module: Module, nodes: readonly Node[], at: number): boolean {
  const node = nodes[at];
  if (node?.op !== "call") return storesZero(nodes, at);
  const callee = module.functions[node.index];
  return callee?.body.length === 3 && callee.signature.key === ":undefined" && storesZero(callee.body, 2);
}

function storesZero(nodes: readonly Node[], at: number): boolean {
  const store = nodes[at];
  const isZero = (node: Node | undefined): boolean => node?.op === "const" && node.words[0] === 0;
  return (
    store?.op === "store" &&
    store.bytes === 1 &&
    store.offset === 0 &&
    isZero(nodes[at - 1]) &&
    isZero(nodes[at - 2])
  );
}
