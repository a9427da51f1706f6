/** Flags that save CPU time in processes that compile or simulate while every core is busy. */
export const V8_FLAGS = [
  // Each boot of an emulated chip reserves 16 MB, which would start a full collection every few boots.
  "--external-memory-accounted-in-global-limit",
  "--min-semi-space-size=32",
  "--initial-old-space-size=512",
  // Every core is busy: helpers of the collector would only wait for each other.
  "--single-threaded-gc",
  // A worker that waits for a process would seem idle, and collect its whole heap twice.
  "--no-memory-reducer",
  // What a file has compiled, a later one needs again.
  "--no-flush-bytecode",
  // On the 10 MB of the compiler's WebAssembly these cost more than they gain.
  "--no-wasm-inlining",
  "--no-wasm-loop-unrolling",
  "--no-wasm-loop-peeling",
  // The compilers have much code that is only warm, and optimizing it costs more than it gains.
  "--wasm-tiering-budget=300000000",
  "--invocation-count-for-turbofan=30000",
  // A test that set this flag later would make the compile cache useless for the rest of its process.
  "--expose-gc",
];
