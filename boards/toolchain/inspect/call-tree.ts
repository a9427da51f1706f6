/**
 * What a callback can do if nothing is known of any value: all that its calls can reach. The analysis falls
 * back on this where following the values would take too long.
 */
import { flatten, type WasmFunction } from "../back-end/decode.ts";
import type { Footprint } from "./memory.ts";
import { type Imports, type Trace, UNSURE } from "./state.ts";
import { anything } from "./values.ts";

export function followCalls(root: WasmFunction, imports: Imports, footprint: Footprint): Trace {
  const { functions, table, types } = root.module;
  const trace: Trace = { calls: new Map(), turns: new Map() };
  const reached = new Set([root]);
  for (const one of reached) {
    if (one.imported) {
      const values = one.signature.parameters.map(() => anything());
      imports(one.imported.name, values, UNSURE);
      continue;
    }
    const callees = new Set<WasmFunction>();
    for (const node of flatten(one.body)) {
      if (node.op === "call") callees.add(functions[node.index] as WasmFunction);
      else if (node.op === "global.get") footprint.globalsRead.add(node.index);
      else if (node.op === "global.set") footprint.globalsWritten.add(node.index);
      else if (node.op === "loop") trace.turns.set(one, Number.POSITIVE_INFINITY);
      else if (node.op === "call_indirect")
        for (const entry of table.values())
          if (entry.signature.key === types[node.index]?.key) callees.add(entry);
    }
    trace.calls.set(one, callees);
    for (const callee of callees) reached.add(callee);
  }
  footprint.read.fill(1);
  footprint.written.fill(1);
  return trace;
}
