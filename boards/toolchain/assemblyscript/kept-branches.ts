/**
 * Keeps a slow way behind its branch. To save a few bytes of WebAssembly, Binaryen turns `test ? a : b` into a
 * `select`, which computes both. On a chip without floating point, that can cost hundreds of cycles where the
 * test would have chosen an integer. Our back ends need a branch for a `select` anyway.
 */
export class KeptBranches {
  declare readonly binaryen: { setPassArgument(name: string, value: string): void };
  declare readonly program: { readonly module: { clearPassArguments(): void } };

  afterCompile(): void {
    const { module } = this.program;
    const clear = module.clearPassArguments.bind(module);
    // AssemblyScript clears the arguments just before it optimizes.
    module.clearPassArguments = () => {
      clear();
      this.binaryen.setPassArgument("remove-unused-brs-never-unconditionalize", "1");
    };
  }
}
