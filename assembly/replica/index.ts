/**
 * Raw exports of build/replica.wasm: a module of its own, so that the core and devices carry none of it. It
 * has no data and no heap; all memory is the caller's.
 */
export { counterAdd } from "./counter";
export { mapForget } from "./map";
export { registerWrite } from "./register";
export { setRemove } from "./set";
export { tableCheck, tableMerge } from "./table";
