/** A rotary encoder with two contacts in quadrature, such as the KY-040 or EC11. */
import { EdgeListener, Edges, PULL_UP, reported } from "tardigrade/firmware";

/**
 * An encoder whose contacts `a` and `b` switch to ground. It counts up when `a` changes first. Most knobs
 * have 4 `edgesAClick`, and some have 2. A bouncing contact counts forth and back, so it needs no filter.
 * `status` is that of Edges.
 */
export class RotaryEncoder {
  readonly status: i32;
  /** The clicks since the start. You can set it. */
  position: i32 = 0;
  /** Bit 0 is the level of `a`, and bit 1 that of `b`. */
  private levels: i32;
  private edges: i32 = 0;
  private turned: ((direction: i32) => void) | null = null;

  constructor(
    a: u32,
    b: u32,
    private readonly edgesAClick: i32 = 4,
  ) {
    const first = new Edges(a, PULL_UP);
    const second = new Edges(b, PULL_UP);
    this.status = reported(min(first.status, second.status), "rotary-encoder", a);
    this.levels = i32(first.read()) | (i32(second.read()) << 1);
    first.listen(new Contact(this, 1));
    second.listen(new Contact(this, 2));
  }
  /** Calls `callback` for each click, with 1 or -1. */
  onTurn(callback: (direction: i32) => void): void {
    this.turned = callback;
  }
  /** @internal */
  change(bit: i32, level: bool): void {
    if (((this.levels & bit) != 0) == level) return;
    const wereEqual = this.levels == 0 || this.levels == 3;
    this.levels ^= bit;
    this.edges += wereEqual == (bit == 1) ? 1 : -1;
    // A knob with four edges rests with both contacts open, which puts the count in step again.
    if (this.edgesAClick == 4 ? this.levels != 3 : abs(this.edges) < this.edgesAClick) return;
    const direction = 2 * abs(this.edges) < this.edgesAClick ? 0 : this.edges > 0 ? 1 : -1;
    this.edges = 0;
    this.position += direction;
    const turned = this.turned;
    if (turned !== null && direction != 0) turned(direction);
  }
}

class Contact implements EdgeListener {
  constructor(
    private readonly encoder: RotaryEncoder,
    private readonly bit: i32,
  ) {}
  onEdge(level: bool, _atUs: u64): void {
    this.encoder.change(this.bit, level);
  }
}
