/** The power of the boards of `tardi boards run`, which keys or lines on standard input cut and restore. */
import { Relay } from "../../../../boards/parts/relay.ts";
import type { VirtualBoard } from "../../../../boards/simulators/virtual/board.ts";
import type { Parts } from "../firmware/wiring.ts";

/** The first boards get these keys. */
const KEYS = "abcde";

export interface PoweredBoard {
  readonly id: string;
  readonly board: VirtualBoard;
  readonly parts: Parts;
  /** Keeps the figures of the boot that is about to end. */
  keepFigures(): void;
}

export class PowerSwitches {
  readonly #boards: readonly PoweredBoard[];

  constructor(boards: readonly PoweredBoard[]) {
    this.#boards = boards;
  }

  /** Returns false if no board has this id. */
  set(id: string, isOn: boolean): boolean {
    const one = this.#boards.find((board) => board.id === id);
    if (one === undefined || one.board.isPowered === isOn) return one !== undefined;
    const { board } = one;
    if (isOn) board.powerOn();
    else {
      one.keepFigures();
      board.powerCut();
    }
    return true;
  }

  key(key: string): void {
    const one = key.length === 1 ? this.#boards[KEYS.indexOf(key)] : undefined;
    if (one !== undefined) this.set(one.id, !one.board.isPowered);
  }

  lines(): readonly string[] {
    return this.#boards.slice(0, KEYS.length).map(({ id, board, parts }, at) => {
      const loads = Object.entries(parts).flatMap(([name, part]) =>
        part instanceof Relay && part.isOn ? `, ${name} on` : [],
      );
      return `  ${id} has ${board.isPowered ? "power" : "no power"}${loads.join("")}  [${KEYS[at]}]`;
    });
  }
}
