/**
 * Puts the blocks of a function in order. A check that passes costs one branch that is not taken. The call
 * that reports its trap waits for a place that nothing runs into, and all checks of one line share that call.
 */
import type { TrapKind } from "../../../../protocols/table.ts";
import {
  type Block,
  CONDITIONS,
  type Code,
  type Instruction,
  type Label,
  type Site,
  type Test,
} from "../ir.ts";
import type { BlockEncoder } from "./back-end.ts";
import type { Mark } from "./link.ts";

/** An epilogue of at most so many halfwords is repeated. A function has only one copy of a longer one. */
const REPEATED_HALFWORDS_MAX = 2;

const trapOf = ({ instructions: [first] }: Block) => (first?.op === "trap" ? first : undefined);

/** With `outOfBounds`, all bounds checks branch to that label. */
export function encodeBlocks<Part>(
  code: Code,
  encoder: BlockEncoder<Part>,
  outOfBounds?: Label,
): readonly (Part | Mark)[] {
  const writer = new BlockWriter(encoder, outOfBounds);
  const blocks = code.blocks.filter((block, index) => index === 0 || trapOf(block) === undefined);
  for (const [index, block] of blocks.entries()) {
    writer.items.push({ label: block });
    for (const one of block.instructions) writer.add(one, blocks[index + 1]);
  }
  return writer.items;
}

class BlockWriter<Part> {
  readonly items: (Part | Mark)[] = [];
  readonly #encoder: BlockEncoder<Part>;
  readonly #outOfBounds: Label | undefined;
  readonly #traps = new Map<string, Label>();
  readonly #waiting: (Part | Mark)[] = [];
  #exit: Label | undefined;

  constructor(encoder: BlockEncoder<Part>, outOfBounds: Label | undefined) {
    this.#outOfBounds = outOfBounds;
    this.#encoder = encoder;
  }

  add(one: Instruction, next: Block | undefined): void {
    switch (one.op) {
      case "parameters":
        return;
      case "check":
        return void this.items.push(...this.#encoder.branchIf(one, this.#trapLabel(one)));
      case "branch":
        return this.#branch(one, one.targets as [Block, Block], next);
      case "jump":
        return this.#jump(one.targets[0] as Block, next);
      case "trap":
        return this.#end(this.#encoder.trap(one.kind), { site: one.site });
      case "return":
        return this.#return();
      default:
        this.items.push(...this.#encoder.straight(one));
    }
  }

  #branch({ condition, uses }: Test, [yes, no]: readonly [Block, Block], next: Block | undefined): void {
    const trap = trapOf(yes);
    if (yes === no) return this.#jump(no, next);
    if (trap === undefined && (yes === next || trapOf(no)))
      return this.#branch({ condition: CONDITIONS[condition].not, uses }, [no, yes], next);
    this.items.push(...this.#encoder.branchIf({ condition, uses }, trap ? this.#trapLabel(trap) : yes));
    this.#jump(no, next);
  }

  #jump(to: Block, next: Block | undefined): void {
    if (to === next) return;
    const [first] = to.instructions;
    if (first?.op === "trap" || first?.op === "return") this.add(first, next);
    else this.#end(this.#encoder.jump(to));
  }

  #return(): void {
    const epilogue = this.#encoder.epilogue();
    if (epilogue.length <= REPEATED_HALFWORDS_MAX) return this.#end(...epilogue);
    if (this.#exit !== undefined) return this.#end(this.#encoder.jump(this.#exit));
    this.#exit = {};
    this.#end({ label: this.#exit }, ...epilogue);
  }

  #trapLabel({ kind, site }: { readonly kind: TrapKind; readonly site: Site }): Label {
    if (kind === "memory" && this.#outOfBounds !== undefined) return this.#outOfBounds;
    const key = JSON.stringify([kind, site]);
    const known = this.#traps.get(key);
    if (known !== undefined) return known;
    const label = {};
    this.#traps.set(key, label);
    this.#waiting.push({ label }, this.#encoder.trap(kind), { site });
    return label;
  }

  /** Adds items behind which nothing runs on. */
  #end(...last: (Part | Mark)[]): void {
    this.items.push(...last, ...this.#waiting.splice(0));
  }
}
