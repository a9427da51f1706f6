/** Several boards with one app on one RS-485 line, in one virtual time. Each has its own parts and its own gateway. */
import { Jumpers } from "../../../../boards/parts/jumpers.ts";
import { Rs485 } from "../../../../boards/parts/rs485.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Bench, BenchBoard, BoardSeat } from "./bench.ts";
import { DriftingClock } from "./drifting-clock.ts";
import type { TestBoard } from "./test-board.ts";
import type { TestClock } from "./test-clock.ts";
import type { TestGateway } from "./test-gateway.ts";
import { SharedLine, type TestLine } from "./test-line.ts";
import type { Assembled, Parts } from "./wiring.ts";

/** One board of a group under test. Its own methods take no time, so that faults can overlap. */
export interface TestMember<Named> {
  readonly number: number;
  readonly board: TestBoard<keyof Named & string>;
  readonly parts: Named;
  readonly gateway: TestGateway;
  powerOff(): void;
  powerOn(): void;
  /** Stops the processor with its pins as they are, until the watchdog resets the board. That does not fail the test. */
  hang(): void;
  /** Makes the board's clock so many percent fast, or with a negative number slow, up to 10. */
  setDrift(percent: number): void;
}

export interface GroupTest<Named> {
  readonly clock: TestClock;
  readonly line: TestLine;
  /** All boards that are on the line now. */
  readonly members: readonly TestMember<Named>[];
  /** Returns the first board with this number. */
  member(number: number): TestMember<Named>;
  /** Takes a board away, and starts one with blank flash and new parts in its place. */
  replace(number: number): Promise<TestMember<Named>>;
  /** Starts a further blank board, even if its number is in use. */
  add(number: number): Promise<TestMember<Named>>;
}

const DRIFT_PERCENT_MAX = 10;
/** An emulated board runs in steps of half a character, so that the others hear it in time. */
export const STEP_MS = 0.25;

export async function startGroup(options: {
  readonly bench: Bench;
  readonly size: number;
  readonly assemble: (number: number) => Assembled;
  readonly open: (seat: BoardSeat) => Promise<BenchBoard>;
}): Promise<GroupTest<Parts>> {
  const { bench, size } = options;
  if (size !== 3 && size !== 5) refuse(`A group has 3 or 5 boards, not ${size}.`);
  const line = new SharedLine(bench.clock, bench.random.fork("line"));
  const removals = new Map<TestMember<Parts>, () => Promise<void>>();
  const members = (): TestMember<Parts>[] => [...removals.keys()].sort((a, b) => a.number - b.number);
  const member = (number: number): TestMember<Parts> =>
    members().find((one) => one.number === number) ??
    refuse(`There is no board ${number}; the group has 1 to ${size}.`);
  let startCount = 0;
  const add = async (number: number): Promise<TestMember<Parts>> => {
    const assembled = options.assemble(number);
    const transceiver = prepareMember(assembled.parts, number);
    startCount += 1;
    const clock = new DriftingClock(bench.clock);
    const random = bench.random.fork(`member ${startCount}`);
    const opened = await options.open({ ...assembled, random, boardClock: clock, stepMs: STEP_MS });
    const { target, board, gateway } = opened;
    const detach = line.attach({ number, transceiver, target, clock });
    const now = (act: () => void) => (): void => {
      target.catchUp?.();
      act();
      target.catchUp?.();
    };
    const added: TestMember<Parts> = {
      number,
      board,
      parts: assembled.parts,
      gateway,
      powerOff: now(() => target.board.powerCut()),
      powerOn: now(() => target.board.powerOn()),
      hang: now(opened.hang),
      setDrift: (percent) => {
        if (!(Math.abs(percent) <= DRIFT_PERCENT_MAX))
          refuse(`A drift is -10 to 10 percent, not ${percent}.`);
        clock.setRate(1 + percent / 100);
      },
    };
    removals.set(added, () => {
      added.powerOff();
      detach();
      removals.delete(added);
      return opened.close();
    });
    await opened.start();
    return added;
  };
  for (let number = 1; number <= size; number += 1) await add(number);
  return {
    clock: bench.time,
    line,
    get members() {
      return members();
    },
    member,
    add,
    replace: async (number) => {
      await removals.get(member(number))?.();
      return add(number);
    },
  };
}

/** Sets a board's jumpers to its number, and returns its transceiver. */
export function prepareMember(named: Parts, number: number): Rs485 {
  const parts = Object.values(named);
  const transceiver =
    parts.find((part) => part instanceof Rs485) ??
    refuse(
      "A board of a group needs a transceiver. Add `line: { type: rs485, tx: 8, rx: 9, baud: 19200 }` to wiring.yaml.",
    );
  for (const part of parts) if (part instanceof Jumpers) part.number = number;
  return transceiver;
}

function refuse(message: string): never {
  throw new TardigradeError("ARGUMENT", message);
}
