/** Makes one group of the boards of `tardi boards run`, if their app has a `Group`. */
import { Jumpers } from "../../../../boards/parts/jumpers.ts";
import type { BoardClock, BoardImage, VirtualBoard } from "../../../../boards/simulators/virtual/board.ts";
import { systemClock } from "../../../io/clock.ts";
import { systemRandom } from "../../../io/random.ts";
import type { Dispose } from "../../../io/seams.ts";
import { note } from "../../../terminal/output.ts";
import { SimulatedClock } from "../../machine/clock.ts";
import { keepPace } from "../../machine/paced-clock.ts";
import { seededRandom } from "../../machine/random.ts";
import { prepareMember } from "../firmware/test-group.ts";
import { SharedLine } from "../firmware/test-line.ts";
import type { Parts, Wiring } from "../firmware/wiring.ts";

const SIZE_MAX = 5;

export interface GroupOfBoards {
  readonly clock: BoardClock;
  /** Gives the board the next number, and joins it to the line. Call it before the board gets power. */
  join(board: VirtualBoard, parts: Parts): void;
  close: Dispose;
}

/** Returns undefined if the app has no group, or after it has said why the boards cannot form one. */
export function groupOfBoards(image: BoardImage, wiring: Wiring, count: number): GroupOfBoards | undefined {
  const uses = (path: string): boolean => image.functions?.some((name) => name.includes(path)) === true;
  const has = (type: string): boolean => wiring.some((part) => part.type === type);
  if (!uses("sdk/group/") || count < 2) return undefined;
  const needsLine = uses("sdk/group/line/");
  const problem =
    count > SIZE_MAX
      ? `A group has at most ${SIZE_MAX} boards, so run this command once for each group.`
      : needsLine && !has("rs485")
        ? "Add an `rs485` part to wiring.yaml, and build the image again."
        : undefined;
  if (problem !== undefined) return void note(`These boards cannot form the group of their app. ${problem}`);
  if (!has("jumpers"))
    note(
      "The image has no `jumpers` part, so the app itself must give each board of its group another number.",
    );
  const paced = needsLine ? new SimulatedClock() : undefined;
  const line = paced && new SharedLine(paced, seededRandom(systemRandom().u32()));
  let number = 0;
  return {
    clock: paced ?? systemClock(),
    join: (board, parts) => {
      number += 1;
      for (const part of Object.values(parts)) if (part instanceof Jumpers) part.number = number;
      if (paced)
        line?.attach({ number, transceiver: prepareMember(parts, number), target: { board }, clock: paced });
    },
    close: paced ? keepPace(paced, systemClock()) : () => undefined,
  };
}
