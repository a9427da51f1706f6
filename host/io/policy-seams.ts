/** The core, clock and dice of policies in other people's programs. */
import { type Core, openCore } from "../core/core.ts";
import { readCoreBytes } from "../core/core-bytes.ts";
import { isCoreCertain, LateCore } from "../core/policy/late-core.ts";
import type { PolicyClock, PolicyRandom, PolicySeams } from "../core/policy/policy.ts";
import { turnClock } from "../core/turn-clock.ts";
import { xoshiro128 } from "../core/xoshiro.ts";
import { portableClock, seedWord } from "./portable.ts";

export interface SeamOptions {
  /**
   * The clock. The default is the system's monotonic clock, which is read once in each turn of the event
   * loop, and before each refusal.
   */
  readonly clock?: PolicyClock;
  /** Whether to read the default clock for each decision, which costs about 50 to 150 ns. */
  readonly exactTime?: boolean;
  /** The random number generator. The default is the system's. */
  readonly random?: PolicyRandom;
}

const late = /* @__PURE__ */ new LateCore(() => openCore(readCoreBytes()));

/** One core a process, opened when the first policy needs it. */
class Seams implements PolicySeams {
  readonly clock: PolicyClock;
  readonly random: PolicyRandom;
  readonly #canWait: boolean;

  constructor(clock: PolicyClock, random: PolicyRandom, canWait: boolean) {
    this.clock = clock;
    this.random = random;
    this.#canWait = canWait;
  }

  get core(): Core {
    return late.core;
  }

  enterLater(enter: (core: Core) => void): boolean {
    return this.#canWait && late.enterLater(enter);
  }
}

interface Defaults {
  /** Of policies that are given none. */
  readonly seams: Seams;
  readonly exact: PolicyClock;
}

let shared: Defaults | undefined;

function defaults(): Defaults {
  const exact = portableClock();
  // Jitter is no secret.
  const random: PolicyRandom = { u32: xoshiro128(Uint32Array.from({ length: 4 }, seedWord)) };
  return { exact, seams: new Seams(turnClock(exact), random, isCoreCertain()) };
}

export function seamsOf(given: SeamOptions | undefined): PolicySeams {
  shared ??= defaults();
  const { exact, seams } = shared;
  // Left out where they must not be, they are told of by the policy.
  const { clock, exactTime, random } = given ?? {};
  if (clock === undefined && !exactTime && random === undefined) return seams;
  // The core checks what a clock of the caller's tells, and is asked at once.
  return new Seams(clock ?? (exactTime ? exact : seams.clock), random ?? seams.random, false);
}
