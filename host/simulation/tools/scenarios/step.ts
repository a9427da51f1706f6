/** What the steps of an app's scenario get, while they are read and while they run. */
import type { FirmwareTest } from "../firmware/firmware.ts";
import type { TestRelease } from "../firmware/test-updates.ts";
import type { Parts, Wiring } from "../firmware/wiring.ts";
import type { MeasuredCost } from "./junit.ts";
import type { SerialOutput } from "./serial-output.ts";

export interface Stage extends FirmwareTest<Parts> {
  readonly output: SerialOutput;
  readonly timeoutMs: number;
  /** The results of the measurements so far. */
  readonly costs: MeasuredCost[];
  readonly releaseAt: (path: string) => Promise<TestRelease>;
}

/** What the steps of one file share while it is read. */
export interface Reading {
  readonly file: string;
  readonly app: string;
  readonly wiring: Wiring;
  /** The apps and released files to which its steps have updated so far. */
  readonly releases: Set<string>;
}

/** Answers why it failed. */
export type Step = (stage: Stage) => Promise<string | undefined>;
