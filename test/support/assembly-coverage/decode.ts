/**
 * Stands in for the toolchain's WebAssembly decoder, and hides the counters. A virtual board then charges no
 * cycles for them, and a Pico's machine code does not contain them.
 */
import * as plain from "../../../boards/toolchain/back-end/decode.ts";

export const { flatten } = plain;

export function decode(wasm: Uint8Array<ArrayBuffer>): plain.Module {
  const module = plain.decode(wasm);
  const isCounter = (node: plain.Node | undefined): boolean =>
    node?.op === "call" && module.functions[node.index]?.imported?.from === "coverage";
  const hide = (nodes: readonly plain.Node[]): plain.Node[] =>
    nodes.flatMap((node, index): plain.Node[] => {
      if ("body" in node) return [{ ...node, body: hide(node.body), otherwise: hide(node.otherwise) }];
      if (node.op === "const" && isCounter(nodes[index + 1])) return [];
      if (!isCounter(node)) return [node];
      // The optimizer can merge two counters into one call with a computed id.
      return nodes[index - 1]?.op === "const" ? [] : [{ op: "drop", at: node.at }];
    });
  for (const one of module.functions) one.body = hide(one.body);
  return module;
}
