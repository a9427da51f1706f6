/**
 * Works around a wrong optimization in AssemblyScript 0.28.20 with Binaryen 131.
 *
 * The compiler marks the load of an `i32` as signed, which means nothing for a load of all 32 bits. The
 * optimizer keeps that mark when it merges the load with an unsigned conversion to 64 bits. `u64(u32(p.x))`
 * then has its upper half set whenever `p.x` is negative.
 */

type Load = (bytes: number, isSigned: boolean, address: number, type: number, ...rest: unknown[]) => number;

/** A transform for the compiler that leaves the mark off. Every optimized build needs it. */
export class UnsignedWordLoads {
  /** The compiler sets this. */
  declare readonly binaryen: { readonly i32: number };

  afterInitialize({ module }: { readonly module: { load: Load } }): void {
    const load = module.load.bind(module);
    module.load = (bytes, isSigned, address, type, ...rest) => {
      const isWholeWord = bytes === 4 && type === this.binaryen.i32;
      return load(bytes, isSigned && !isWholeWord, address, type, ...rest);
    };
  }
}
