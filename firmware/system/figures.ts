/** Lets a port or a test look at the system's counters. */
import { backlogHasMessages } from "./backlog-status";
import { bootNumber } from "./boot";
import { linkDamaged } from "./link";
import { outboxCount, outboxDropped, outboxInFlight, outboxNextSequence } from "./outbox";
import { sessionIsOpen } from "./session";
import { appStopped, appTraps } from "./supervisor";
import { readingsBatched, readingsProduced } from "./telemetry";

/**
 * Figures for tests and status lines: 0 boot, 1 readings produced, 2 readings dropped, 3 messages held, 4 in
 * flight, 5 traps, 6 next sequence, 7 session open, 8 readings in the batch, 9 damaged frames, 10 refused
 * messages and stamps, 11 why the app is stopped, 12 messages wait in flash.
 */
export function figureOf(which: u32, refused: u32): f64 {
  switch (which) {
    case 0:
      return <f64>bootNumber();
    case 1:
      return <f64>readingsProduced();
    case 2:
      return <f64>outboxDropped();
    case 3:
      return <f64>outboxCount();
    case 4:
      return <f64>outboxInFlight();
    case 5:
      return <f64>appTraps();
    case 6:
      return <f64>outboxNextSequence();
    case 7:
      return sessionIsOpen() ? 1 : 0;
    case 8:
      return <f64>readingsBatched();
    case 9:
      return <f64>linkDamaged();
    case 10:
      return <f64>refused;
    case 11:
      return <f64>appStopped();
    case 12:
      return backlogHasMessages() ? 1 : 0;
    default:
      return NaN;
  }
}
