/**
 * Up to version 0.2.0, a refused declaration only returned a status, and the virtual board reserved no pins.
 * Apps of that time still build, with warnings, and keep those pins on the virtual board.
 */
import { isStrict, type Manifest } from "../manifest.ts";
import { checkRefusals, type RehearsalOptions, type Rehearsed, rehearse } from "./rehearse.ts";

/** Later boards have always checked declarations during the build. */
const OLDER_BOARDS = ["virtual", "pico", "posix", "mps2"];

export interface CheckedApp extends Rehearsed {
  /** The virtual board must give this app the pins and ADC channels that a Pico refuses. */
  readonly needsAllPins: boolean;
}

/** Rehearses the app. Throws as rehearse() does, and BUILD_DECLARATION unless it is an older app. */
export async function checkDeclarations(manifest: Manifest, options: RehearsalOptions): Promise<CheckedApp> {
  const { board } = options;
  if (isStrict(manifest) || !OLDER_BOARDS.includes(board.name)) {
    const rehearsed = await rehearse(options);
    checkRefusals(rehearsed);
    return { ...rehearsed, needsAllPins: false };
  }
  const onBoard = await rehearse(options).catch((error: Error) => error);
  const allPins = {
    ...options,
    board: { ...board, reservedPins: [], adcChannels: Number.POSITIVE_INFINITY },
  };
  if (onBoard instanceof Error) {
    if (board.name !== "virtual") throw onBoard;
    // The app may insist on its pin, as with assert(led.status == 0).
    const unreserved = await rehearse(allPins);
    const warning = `This app runs only on the virtual board. With a Pico's pins, ${onBoard.message}`;
    return {
      ...unreserved,
      warnings: [warning, ...unreserved.refusals, ...unreserved.warnings],
      needsAllPins: true,
    };
  }
  if (onBoard.refusals.length === 0) return { ...onBoard, needsAllPins: false };
  const unreserved = await rehearse(allPins).catch(() => onBoard);
  const placeOf = (refusal: string): string => refusal.slice(0, refusal.indexOf(": "));
  const stillRefused = new Set(unreserved.refusals.map(placeOf));
  const warnings = onBoard.refusals.map((refusal) =>
    stillRefused.has(placeOf(refusal))
      ? `${refusal} The declaration has no effect.`
      : `${refusal} As app.json has no "language", the virtual board still allows it, but real boards do not.`,
  );
  return {
    ...onBoard,
    arenaBytes: Math.max(onBoard.arenaBytes, unreserved.arenaBytes),
    warnings: [...warnings, ...onBoard.warnings],
    needsAllPins: true,
  };
}
