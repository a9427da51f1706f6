/** Loads LIBSVM, on demand. */
import { createRequire } from "node:module";

export interface Svm {
  train(points: readonly (readonly number[])[], labels: readonly number[]): void;
  serializeModel(): string;
  free(): void;
}
export type SvmClass = new (options: Readonly<Record<string, unknown>>) => Svm;

export function loadSvm(): SvmClass {
  const before = process.listeners("unhandledRejection");
  const svm = createRequire(import.meta.url)("libsvm-js/asm") as SvmClass;
  // Its listener would end the process without a word.
  for (const listener of process.listeners("unhandledRejection"))
    if (!before.includes(listener)) process.off("unhandledRejection", listener);
  return svm;
}
