/** Decides how the board greets its gateway, and in which order it sends what is due. */
import { bootLost } from "./boot";
import { checksumBegin, checksumEnd, hasShortHello } from "./checksum";
import { commandsSend } from "./commands";
import { hasKey } from "./enrolment";
import { backlogGoesFirst } from "./flash/backlog";
import { hasBacklog } from "./flash-area";
import { hal_now_us, hal_power_ms } from "./hal";
import { hasLargeTables } from "./large-tables";
import { linkIsUp, linkPoll } from "./link";
import { pinsAnnounce, pinsSend } from "./pins";
import { hasApp } from "./program";
import { resourcesSend } from "./resources";
import {
  sessionGeneration,
  sessionGreetShortly,
  sessionHelloRequested,
  sessionIsOpen,
  sessionIsShort,
  sessionPoll,
  sessionSend,
  sessionSumHello,
  sessionTakesStates,
} from "./session";
import { shadowAnnounce, shadowSend } from "./shadow";
import { plansSleep, sleepIsQuiet } from "./sleep";
import { GATEWAY_KNOWS_SLEEP, IS_SLEEPER, sleepNotes } from "./sleep-notes";
import { updateAnnounce, updateSend } from "./update/update";
import { takesUpdates } from "./update-record";

let announced: u32 = 0;

/** Greets when the link is back. A board that sleeps has probably nothing new to say about itself. */
export function greetOnReturn(): void {
  if (!plansSleep()) return sessionHelloRequested();
  const notes = sleepNotes();
  const hasGreeted = sessionGeneration() != 0 || hal_power_ms(1) != 0;
  if (!sleepIsQuiet()) greet(hasGreeted && notes.has(IS_SLEEPER) && notes.has(GATEWAY_KNOWS_SLEEP));
}

export function greet(mayBeShort: bool): void {
  if (!hasShortHello() || !mayBeShort || !linkIsUp() || hasKey() || hasLargeTables() || bootLost() != 0)
    return sessionHelloRequested();
  checksumBegin();
  sessionSumHello();
  announce();
  shadowSend();
  if (hasApp()) pinsSend(hal_now_us());
  if (takesUpdates()) updateSend();
  sessionGreetShortly(checksumEnd());
}

function announce(): void {
  shadowAnnounce();
  pinsAnnounce();
  if (takesUpdates()) updateAnnounce();
}

export function serveLink(now: u64): void {
  sessionPoll(now);
  if (sessionIsOpen()) {
    if (announced != sessionGeneration()) {
      announced = sessionGeneration();
      if (!sessionIsShort()) announce();
    }
    // Before a backlog fills the link.
    resourcesSend(now);
    if (takesUpdates()) updateSend();
    if (!(hasBacklog() && backlogGoesFirst())) sessionSend(now);
    commandsSend();
  }
  if (sessionTakesStates()) shadowSend();
  if (hasApp() && sessionIsOpen()) pinsSend(now);
  linkPoll(now);
}
