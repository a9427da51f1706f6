/**
 * Counts the cycles of an emulated processor for each chain of calls. It follows calls and returns by the
 * program counter and the stack pointer alone, so the code that it measures needs no change.
 */

/** Machine code from `address` to just before `end`. */
export interface CodeRange {
  readonly address: number;
  readonly end: number;
  /** It only leads into code that has no range, whose cycles it gets. */
  readonly isGate?: boolean;
}

export interface Call<Range> {
  /** This is undefined for the root, and for code outside all ranges, such as an interrupt's handler. */
  readonly range: Range | undefined;
  /** The cycles without those of the callees. A function that calls itself directly is one call. */
  cycles: number;
  readonly callees: Map<Range | undefined, Call<Range>>;
}

/** Deeper calls count as part of their caller, so that recursion cannot make the tree grow without end. */
const DEPTH_MAX = 64;

export class CallTree<Range extends CodeRange> {
  readonly root: Call<Range> = { range: undefined, cycles: 0, callees: new Map() };
  readonly #byAddress = new Map<number, Range>();
  /** The calls that have not returned, each with the stack pointer at its first instruction. */
  readonly #stack: { readonly call: Call<Range>; readonly sp: number }[] = [];

  constructor(ranges: readonly Range[]) {
    for (const range of ranges)
      for (let address = range.address; address < range.end; address += 2)
        this.#byAddress.set(address, range);
  }

  /** Counts one instruction. `pc` and `sp` are the registers before it. */
  count(pc: number, sp: number, cycles: number): void {
    const range = this.#byAddress.get(pc);
    while (this.#hasReturned(range, sp)) this.#stack.pop();
    let call = this.#stack.at(-1)?.call ?? this.root;
    const isInside = range === undefined ? call.range?.isGate : call.range === range;
    if (!isInside && this.#stack.length < DEPTH_MAX) {
      call = calleeOf(call, range);
      if (range !== undefined) this.#stack.push({ call, sp });
    }
    call.cycles += cycles;
  }

  #hasReturned(running: Range | undefined, sp: number): boolean {
    const top = this.#stack.at(-1);
    if (top === undefined || top.call.range === running) return false;
    // The code behind a gate begins with the gate's own stack pointer.
    return running === undefined && top.call.range?.isGate ? sp > top.sp : sp >= top.sp;
  }
}

function calleeOf<Range>({ callees }: Call<Range>, range: Range | undefined): Call<Range> {
  const known = callees.get(range);
  if (known !== undefined) return known;
  const call = { range, cycles: 0, callees: new Map() };
  callees.set(range, call);
  return call;
}
