/** Send window: how many packets are out at once, and under which ids. */

export const IN_FLIGHT_MAX = 64;
/** After each refusal the window grows more slowly; half of that is forgotten in some 700 packets. */
const GROWTH_MIN = 1 / 1024;
const GROWTH_RECOVERY = 1.001;
const MESSAGE_IDS = 65_535;
/**
 * Ids are taken from a block, so that a client that shares our session by mistake hardly ever has the same.
 */
const BLOCK_IDS = 128;

/** Additive increase, as TCP has it; what a receiver says of its room is a limit beside it. */
export class SendWindow {
  #size = IN_FLIGHT_MAX;
  #growth = 1;

  get size(): number {
    return this.#size;
  }

  /** There was room for so many. */
  narrow(size: number): void {
    this.#size = Math.max(size, 1);
    this.#growth = Math.max(this.#growth / 4, GROWTH_MIN);
  }

  /** A packet is through. */
  widen(): void {
    this.#size = Math.min(this.#size + this.#growth / this.#size, IN_FLIGHT_MAX);
    this.#growth = Math.min(this.#growth * GROWTH_RECOVERY, 1);
  }
}

export class PacketIds {
  readonly #unit: () => number;
  #next = 0;

  /** `unit` is uniform in [0, 1). */
  constructor(unit: () => number) {
    this.#unit = unit;
    this.#newBlock();
  }

  /** Undefined when none is free. */
  allocate(isFree: (id: number) => boolean): number | undefined {
    for (let tried = 0; tried < MESSAGE_IDS; tried += 1) {
      // The block may be full of what was set aside.
      if (tried > 0 && tried % BLOCK_IDS === 0) this.#newBlock();
      const id = this.#next;
      this.#next = id % BLOCK_IDS === BLOCK_IDS - 1 ? id - (BLOCK_IDS - 2) : id + 1;
      if (isFree(id)) return id;
    }
    return undefined;
  }

  /** No packet has id 0. */
  #newBlock(): void {
    this.#next = Math.floor(this.#unit() * Math.floor(MESSAGE_IDS / BLOCK_IDS)) * BLOCK_IDS + 1;
  }
}

/**
 * Ids that an earlier sender may have left open. The receiver would take a new message under one for a
 * repetition and drop it (MQTT 5, section 4.3.3), so each is released before its first use.
 */
export class InheritedIds {
  readonly #used = new Set<number>();
  /** Their PUBCOMP has not come yet. */
  readonly releasing = new Set<number>();

  /** True when it has to be released first. */
  claim(id: number): boolean {
    if (this.#used.has(id)) return false;
    this.#used.add(id);
    this.releasing.add(id);
    return true;
  }
}
