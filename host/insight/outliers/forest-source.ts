/** A trained forest as a module for an app. */
import type { IsolationForest, Tree } from "./isolation-forest.ts";

const LEAF = 0x8000;
const FEATURE_SHIFT = 10;

/**
 * Returns AssemblyScript source that exports `isOdd(x0: f32, x1: f32, …)` with the forest's verdicts. Each
 * tree node takes six bytes, so 20 trees with a sample of 64 take about 5 KB.
 */
export function forestSource({ features, trees, oddBelow, fences = [] }: IsolationForest): string {
  const [nodes, cuts]: [number[], number[]] = [[], []];
  const lay = (tree: Tree): number => {
    const at = nodes.push(typeof tree === "number" ? LEAF | tree : tree.feature << FEATURE_SHIFT) - 1;
    cuts.push(typeof tree === "number" ? 0 : tree.cut);
    if (typeof tree === "number") return at;
    lay(tree.below);
    const above = lay(tree.above);
    nodes[at] = (nodes[at] as number) | (above - at);
    return at;
  };
  const roots = trees.map(lay);
  const names = Array.from({ length: features }, (_, at) => `x${at}`);
  const checks = fences.map(
    ([low, high], at) =>
      `  if (x${at} < <f32>${low.toExponential(8)} || x${at} > <f32>${high.toExponential(8)}) return true;\n`,
  );
  return `// An isolation forest that tardigrade/insight has trained. Train it anew instead of editing it.
const ROOTS: usize = memory.data<u32>([${roots.join(", ")}]);
// A leaf: bit 15 and the path's length. Else the feature, and in ten bits how far on the side above begins.
const NODES: usize = memory.data<u16>([${nodes.join(", ")}]);
const CUTS: usize = memory.data<f32>([${cuts.map((cut) => cut.toExponential(8)).join(", ")}]);
const POINT: usize = memory.data(${4 * features}, 4);

export function isOdd(${names.map((name) => `${name}: f32`).join(", ")}): bool {
${checks.join("")}${names.map((name, at) => `  store<f32>(POINT, ${name}, ${4 * at});`).join("\n")}
  let sum: u32 = 0;
  for (let tree: u32 = 0; tree < ${roots.length}; ++tree) {
    let at = load<u32>(ROOTS + 4 * tree);
    let node = <u32>load<u16>(NODES + 2 * at);
    while (node < ${LEAF}) {
      const isAbove = load<f32>(POINT + 4 * (node >> ${FEATURE_SHIFT})) >= load<f32>(CUTS + 4 * at);
      at += isAbove ? node & ${2 ** FEATURE_SHIFT - 1} : 1;
      node = <u32>load<u16>(NODES + 2 * at);
    }
    sum += node - ${LEAF};
  }
  return sum < ${oddBelow};
}
`;
}
