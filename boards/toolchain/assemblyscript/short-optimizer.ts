/**
 * Replaces AssemblyScript's 105 passes of Binaryen with these, which take two thirds of the time. In our
 * examples and benchmarks, cycles and flash grow by at most 1 %. An app that must save flash keeps all passes.
 *
 * Without the `-optimizing` passes, some programs need a third more cycles. So compare `npm run bench -- ordinary`
 * after a change.
 */
const PASSES = [
  "duplicate-function-elimination remove-unused-module-elements inlining simplify-globals dce remove-unused-names",
  "remove-unused-brs precompute optimize-instructions simplify-locals vacuum merge-blocks generate-global-effects dae",
  // These work across functions, and each can give the others more to do.
  "inlining-optimizing simplify-globals-optimizing dae-optimizing gufa-optimizing",
  "inlining-optimizing simplify-globals-optimizing dae-optimizing inlining-optimizing",
  "ssa-nomerge precompute-propagate dce remove-unused-brs remove-unused-names optimize-instructions pick-load-signs",
  "simplify-locals-nostructure vacuum local-cse coalesce-locals simplify-locals vacuum code-folding merge-blocks",
  "remove-unused-brs optimize-instructions coalesce-locals reorder-locals rse vacuum",
  "duplicate-function-elimination merge-similar-functions remove-unused-module-elements memory-packing",
].flatMap((line) => line.split(" "));

export class ShortOptimizer {
  declare readonly program: { readonly module: { runPasses(passes: readonly string[]): void } };

  afterCompile(): void {
    const { module } = this.program;
    const run = module.runPasses.bind(module);
    // Only the optimizer's own list has this pass.
    module.runPasses = (passes) => run(passes.includes("gufa-optimizing") ? PASSES : passes);
  }
}
