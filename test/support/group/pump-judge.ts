/** Judges a group by its relays alone: how long no pump runs, how often one starts, and whether two run together. */
import { type Pumps, running } from "./rig.ts";

type Member = Pumps["members"][number];

export class PumpJudge {
  starts = 0;
  /** Counts the starts of another pump than the one that ran last. */
  takeovers = 0;
  overlaps = 0;
  onChange: (member: Member, isOn: boolean) => void = () => undefined;
  readonly #group: Pumps;
  readonly #startMs: number;
  #endedIdleMs = 0;
  #idleSinceMs: number | undefined;
  #last: number | undefined;

  constructor(group: Pumps) {
    this.#group = group;
    this.#startMs = group.clock.nowMs;
    [this.#last] = running(group);
    this.#idleSinceMs = this.#last === undefined ? this.#startMs : undefined;
    for (const member of group.members) this.watch(member);
  }

  /** The time without a pump so far. */
  get idleMs(): number {
    const { nowMs } = this.#group.clock;
    return this.#endedIdleMs + nowMs - (this.#idleSinceMs ?? nowMs);
  }

  /** The share of the time in which a pump has run. */
  get availability(): number {
    return 1 - this.idleMs / (this.#group.clock.nowMs - this.#startMs);
  }

  watch(member: Member): void {
    member.parts.pump.onChange = (isOn) => {
      const count = running(this.#group).length;
      this.#endedIdleMs = this.idleMs;
      this.#idleSinceMs = count === 0 ? this.#group.clock.nowMs : undefined;
      if (count > 1) this.overlaps += 1;
      if (isOn) {
        this.starts += 1;
        if (this.#last !== undefined && this.#last !== member.number) this.takeovers += 1;
        this.#last = member.number;
      }
      this.onChange(member, isOn);
    };
  }
}

export interface LooseWire {
  readonly number: number;
  readonly openMs: number;
  readonly closedMs: number;
  readonly direction?: "send" | "receive";
}

/** Opens and closes a board's wire, in whole periods, for at least this time. */
export async function shake({ line, clock }: Pumps, wire: LooseWire, forMs: number): Promise<void> {
  for (const endMs = clock.nowMs + forMs; clock.nowMs < endMs;) {
    line.cut(wire.number, wire.direction);
    await clock.advance(wire.openMs);
    line.repair();
    await clock.advance(wire.closedMs);
  }
}
