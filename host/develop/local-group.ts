/** All boards of an app's group in this process, in real time, on the same simulated RS-485 line that tests use. */
import type { BuiltApp } from "../../boards/toolchain/build.ts";
import { systemClock } from "../io/clock.ts";
import { systemRandom } from "../io/random.ts";
import type { Dispose } from "../io/seams.ts";
import type { DeclaredGroup } from "../model/board-groups.ts";
import { SimulatedClock } from "../simulation/machine/clock.ts";
import { keepPace } from "../simulation/machine/paced-clock.ts";
import { seededRandom } from "../simulation/machine/random.ts";
import { prepareMember, STEP_MS } from "../simulation/tools/firmware/test-group.ts";
import { SharedLine } from "../simulation/tools/firmware/test-line.ts";
import type { Wiring } from "../simulation/tools/firmware/wiring.ts";
import { type LocalBoard, wiredBoard } from "./local-board.ts";

export interface LocalGroup {
  readonly name: string;
  /** Board 1 comes first. */
  readonly boards: readonly LocalBoard[];
  isOnLine(number: number): boolean;
  /** Cuts a board's wire to the others, or joins it again. */
  setOnLine(number: number, isOn: boolean): void;
  /** Stops the time of all boards. */
  close: Dispose;
}

const NEEDED_PARTS = {
  rs485: "`line: { type: rs485, tx: 8, rx: 9, baud: 19200 }`",
  jumpers: "`number: { type: jumpers, first: 2, second: 3 }`",
} as const;

/** Returns a warning if the wiring lacks the parts that join the boards and give them their numbers. */
export function whyNoGroup({ name }: DeclaredGroup, wiring: Wiring): string | undefined {
  const lacking = Object.entries(NEEDED_PARTS).flatMap(([type, example]) =>
    wiring.some((part) => part.type === type) ? [] : example,
  );
  if (lacking.length === 0) return undefined;
  return `Only one board of the group "${name}" runs. To run them all, add ${lacking.join(" and ")} to the parts in wiring.yaml, with your app's pins.`;
}

export async function localGroup(
  app: BuiltApp,
  wiring: Wiring,
  { name, size }: DeclaredGroup,
): Promise<LocalGroup> {
  const clock = new SimulatedClock();
  const line = new SharedLine(clock, seededRandom(systemRandom().u32()));
  const boards: LocalBoard[] = [];
  for (let number = 1; number <= size; number += 1) {
    const board = await wiredBoard(app, wiring, { clock, stepMs: STEP_MS });
    const transceiver = prepareMember(board.parts, number);
    line.attach({ number, transceiver, target: board.target, clock });
    boards.push(board);
  }
  const cuts = new Set<number>();
  return {
    name,
    boards,
    isOnLine: (number) => !cuts.has(number),
    setOnLine: (number, isOn) => {
      if (isOn) cuts.delete(number);
      else cuts.add(number);
      line.repair();
      for (const cut of cuts) line.cut(cut);
    },
    close: keepPace(clock, systemClock()),
  };
}
