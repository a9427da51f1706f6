/** What an app records when nothing happens to it: the measure of what a site's run has tested. */
import { VirtualBoard } from "../../../../boards/simulators/virtual/board.ts";
import { SimulatedClock } from "../../machine/clock.ts";
import { seededRandom } from "../../machine/random.ts";
import type { SiteWorldOptions } from "./types.ts";

const STEP_MS = 10_000;
/** Either is enough to go on by the rule of three. */
const SAMPLE = { readings: 1000, ms: 3_600_000 } as const;

/** Readings of all boards in `forMs`, estimated from one board without a gateway. */
export function undisturbedReadings(
  options: Pick<SiteWorldOptions, "system" | "image" | "circuit" | "boards" | "forMs">,
): number {
  const { system, image, circuit, boards, forMs } = options;
  const clock = new SimulatedClock();
  const { u32, unit } = seededRandom(1);
  const board = new VirtualBoard({
    id: "undisturbed",
    system,
    image,
    clock,
    random: u32,
    analog: unit,
    ...(circuit && { circuit: circuit() }),
    link: { kind: "message", send: () => false },
  });
  board.powerOn();
  const endMs = Math.min(forMs, SAMPLE.ms);
  while (clock.monotonicMs() < endMs && board.figures().readingsProduced < SAMPLE.readings)
    clock.advanceSync(Math.min(STEP_MS, endMs - clock.monotonicMs()));
  return Math.round((boards * board.figures().readingsProduced * forMs) / clock.monotonicMs());
}
