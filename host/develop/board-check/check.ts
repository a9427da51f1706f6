/**
 * What a check of a board is, and what it gives: figures, and what is wrong in words for somebody with a
 * soldering iron.
 */
import type { BoardSession } from "./session.ts";

export interface Figure {
  readonly name: string;
  readonly value: number;
  readonly unit: string;
}

export interface Finding {
  readonly saw: string;
  readonly expected: string;
  /** Likeliest first. */
  readonly causes: readonly string[];
}

export interface Outcome {
  readonly figures: readonly Figure[];
  readonly finding?: Finding;
}

/** What a check can do with any board, whether a cable or a gateway leads to it. */
export interface CheckSession extends Pick<BoardSession, "clock" | "ask"> {
  command(name: string): Promise<{ readonly code: number }>;
  until(ms: number, holds: () => boolean): Promise<boolean>;
}

export interface CheckContext<Session = BoardSession> {
  readonly session: Session;
  readonly isQuick: boolean;
  /** Where the board's clock and this machine's stood when the checks began. */
  readonly began: ClockReading;
  /** Asks the person for something, such as to pull the cable. */
  readonly ask: (text: string) => void;
}

export interface Check<Session = BoardSession> {
  readonly id: string;
  readonly title: string;
  /** Left out of the quick form. */
  readonly isLong?: boolean;
  /** Only when the person asked for it. */
  readonly isAskedFor?: boolean;
  /** The board restarts in it. */
  readonly restarts?: boolean;
  /** A check without which this one says nothing. */
  readonly needs?: string;
  readonly run: (context: CheckContext<Session>) => Promise<Outcome>;
}

export interface ClockReading {
  readonly boardUs: number;
  /** In the middle between question and answer. */
  readonly hostMs: number;
  readonly roundTripMs: number;
}

const READINGS = 12;

/** The reading whose answer came soonest says most. */
export async function readClock(session: CheckSession): Promise<ClockReading> {
  let best: ClockReading | undefined;
  for (let count = 0; count < READINGS; count += 1) {
    const sentMs = session.clock.monotonicMs();
    const boardUs = await session.ask("clock");
    const roundTripMs = session.clock.monotonicMs() - sentMs;
    if (best === undefined || roundTripMs < best.roundTripMs)
      best = { boardUs, hostMs: sentMs + roundTripMs / 2, roundTripMs };
  }
  return best as ClockReading;
}

/** Answers of firmware/apps/check that hold two figures. */
export function twoFigures(answer: number): readonly [number, number] {
  const second = 2 ** 26;
  return [Math.floor(answer / second), answer % second];
}
