/** Stand-ins for the neighbours of a module under test. */
import type { SeededRandom } from "../../host/simulation/machine/random.ts";

/** Treats an object as a `T`. It needs only the members that the module under test uses. */
export function standIn<T>(members: object): T {
  return members as T;
}

/** Returns a generator that draws these numbers from [0, 1) in turn, and then repeats the last. */
export function loadedDice(...draws: number[]): SeededRandom {
  const unit = (): number => (draws.length > 1 ? draws.shift() : draws[0]) ?? 0;
  const random: SeededRandom = {
    unit,
    u32: () => Math.floor(unit() * 2 ** 32),
    bytes: (length) => new Uint8Array(length).fill(7),
    below: (bound) => Math.floor(unit() * bound),
    chance: (probability) => unit() < probability,
    fork: () => random,
  };
  return random;
}
