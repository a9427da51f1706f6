/**
 * Commands that go on after their handler has returned. Only bases that offer these calls contain this file.
 *
 * Deferring a command stores the answer COMMAND_INTERRUPTED for it, and holds that answer back (commands.ts).
 * So a repeated command does not run twice, and if the app stops, the right answer is ready to go. While an
 * answer is held, its value has +0 the app's handle u32 and +4 the percentage that was last sent u32.
 */
import { CommandProgressKey } from "../../assembly/codec/keys.generated";
import { KIND_COMMAND_PROGRESS } from "../../assembly/codec/schema.generated";
import { ARGUMENT, POOL_FULL } from "../../assembly/errors/codes.generated";
import { buildEnd, buildStart, buildUint, built } from "./build";
import {
  ANSWER_BYTES,
  ANSWERS_MAX,
  answer,
  answerAt,
  answerHold,
  commandRunning,
  HELD,
  NO_COMMAND,
  NOT_DEFERRED,
  SENT,
} from "./commands";
import { linkSend } from "./link";
import { sessionIsOpen } from "./session";

/** Half of the kept answers, so that the others still cover repetitions. */
const DEFERRED_MAX: u32 = 4;

/** Keeps the running command open. Returns its handle, or a status. */
export function command_defer(): i32 {
  const running = commandRunning();
  if (running == NO_COMMAND) return -ARGUMENT;
  if (running != NOT_DEFERRED) return load<u8>(running, 23) == HELD ? load<i32>(running) : -ARGUMENT;
  let held: u32 = 0;
  for (let index: u32 = 0; index < ANSWERS_MAX; index += 1)
    held += u32(load<u8>(answerAt(index), 23) == HELD);
  if (held == DEFERRED_MAX) return -POOL_FULL;
  const handle = answerHold();
  store<i32>(commandRunning(), handle);
  store<i32>(commandRunning(), -1, 4);
  command_progress(handle, 0);
  return handle;
}

/** Sends the percentage if it has changed. One that the link does not take is left to the next call. */
export function command_progress(handle: i32, percent: u32): i32 {
  const at = heldAnswer(handle);
  if (at == 0 || percent > 100) return -ARGUMENT;
  if (!sessionIsOpen() || load<u32>(at, 4) == percent) return 0;
  buildStart(KIND_COMMAND_PROGRESS);
  buildUint(CommandProgressKey.id, load<u32>(at, 16));
  buildUint(CommandProgressKey.percent, percent);
  if (linkSend(built(), buildEnd()) == 0) store<u32>(at, percent, 4);
  return 0;
}

/** The final answer is stored as the newest one, because the held one may be the next to be overwritten. */
export function command_finish(handle: i32, status: i32, type: u32, value: f64): i32 {
  const old = heldAnswer(handle);
  if (old == 0) return -ARGUMENT;
  const at = answer(load<u32>(old, 16), status);
  store<f64>(at, value);
  store<u8>(at, <u8>type, 22);
  // A repeated command may find either. Nothing is forgotten with the older one, so it has no uptime.
  memory.copy(old, at, ANSWER_BYTES);
  store<u64>(old, 0, 8);
  store<u8>(old, SENT, 23);
  return 0;
}

function heldAnswer(handle: i32): usize {
  const at = answerAt(<u32>(handle - 1) % ANSWERS_MAX);
  return load<u8>(at, 23) == HELD && load<i32>(at) == handle ? at : 0;
}
