import { IS_HUNT } from "./tier.ts";

/** The counters of `npm run coverage` make emulators several times slower. */
export const SLOWDOWN: number = process.env.NODE_V8_COVERAGE === undefined ? 1 : 5;

/** The hunt stops a piece of work after this time. */
export const PIECE_MS_MAX: number = 15 * 60_000;

/** A test's timeout is there to end a hang. It says nothing of speed: a busy machine must not reach it. */
export const TIMEOUT_MS: number = IS_HUNT ? PIECE_MS_MAX : 240_000 * SLOWDOWN;

/** For a test whose work grows with a count, as of seeds in the hunt. */
export const timeoutFor = (count: number, eachMs: number): number => TIMEOUT_MS + count * eachMs;
