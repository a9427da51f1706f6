/** Checks the pins that the source of an app in TypeScript names, without running it. */
import { missingPin } from "./refusals.ts";
import { checkRefusals, isExpected, type RehearsalOptions } from "./rehearse.ts";

export interface LiteralPin {
  readonly pin: number;
  readonly file: string;
  readonly line: number;
  /** Every start of the app asks the board for this pin. */
  readonly isCertain: boolean;
}

type Board = RehearsalOptions["board"];

/** Throws BUILD_DECLARATION at once for the pins that the rehearsal would refuse seconds later. */
export function checkCertainPins(pins: readonly LiteralPin[], board: Board): void {
  // A board without peripherals only warns of a Uart.
  const certain = pins.filter(({ isCertain }) => isCertain && board.hasPeripherals);
  checkRefusals({ refusals: problemsOf(certain, board) });
}

/** Warns of the pins in code that the rehearsal has not run. It leaves out the lines that `told` has. */
export function pinWarningsOf(pins: readonly LiteralPin[], board: Board, told: readonly string[]): string[] {
  const untold = pins.filter(({ file, line }) => !told.some((one) => one.startsWith(`${file}:${line}: `)));
  return problemsOf(untold, board);
}

function problemsOf(pins: readonly LiteralPin[], board: Board): string[] {
  return pins.flatMap(({ pin, file, line }) => {
    const problem = missingPin(pin, board);
    return problem === undefined || isExpected({ file, line }) ? [] : `${file}:${line}: ${problem}`;
  });
}
