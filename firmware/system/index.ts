/**
 * The resident base's brain: what a board's thin port drives. A port calls `boot` once, feeds `link_*`, and
 * calls `poll` whenever something came in or the deadline that `poll` returned has come; in between it may
 * sleep. The rest is the app's import module `tardi` (app.ts, app-peripherals.ts).
 */

import {
  HandshakeKey,
  HelloRequestKey,
  HoldKey,
  ShadowKey,
  TopicKey,
  WelcomeKey,
} from "../../assembly/codec/keys.generated";
import {
  KIND_APP_DATA,
  KIND_BACKLOG,
  KIND_COMMAND,
  KIND_DURABLE_ACK,
  KIND_HANDSHAKE,
  KIND_HELLO_REQUEST,
  KIND_HOLD,
  KIND_LINK_RECEIPT,
  KIND_SEALED,
  KIND_SHADOW,
  KIND_SLEEP,
  KIND_TOPIC,
  KIND_UPDATE,
  KIND_WELCOME,
} from "../../assembly/codec/schema.generated";
import {
  APP_TRAP,
  BOARD_PANIC,
  CBOR_RANGE,
  INPUT_LOST,
  MESSAGE_KIND,
  SEVERITY_CRITICAL,
  SEVERITY_WARNING,
} from "../../assembly/errors/codes.generated";
import { appAdvanceTime, appEnter, appLeave, IN_COMMAND, IN_SHADOW, IN_TIMER, IN_TOPIC } from "./app";
import { appDataLength } from "./app-data";
import { expandersRelease } from "./app-peripherals";
import { appRetry } from "./app-retry";
import { bootCount, bootStart } from "./boot";
import { hasShortHello } from "./checksum";
import { clockHear } from "./clock";
import { commandAnswer, commandId, commandIsAnswered, commandIsRestart, commandRun } from "./commands";
import { crashJournalPoll } from "./crash-journal";
import {
  crashLogHealthy,
  crashLogOpen,
  crashLogReport,
  hasHung,
  SYSTEM,
  SYSTEM_BYTES,
  systemCrashesInARow,
} from "./crash-log";
import {
  noteUptime,
  RUNS_ALARM,
  RUNS_EDGE,
  RUNS_NOTHING,
  RUNS_SETTINGS,
  RUNS_TIMER,
  RUNS_TOPIC,
} from "./crash-note";
import { edgeTake, edgeTime } from "./edges";
import { ENROLMENT_BYTES, enrolmentBoot, hasKey, isEnrolled, unseal } from "./enrolment";
import { failSafeDeadline } from "./fail-safe";
import { figureOf } from "./figures";
import { backlogAcknowledged, backlogOpen, backlogPoll, backlogSave, backlogSend } from "./flash/backlog";
import { wearOpen, wearUpdate } from "./flash/wear";
import { backlogLeaveClosed, flashMemoryBytes, hasBacklog, hasValues } from "./flash-area";
import {
  hal_app_shadow,
  hal_app_timer,
  hal_has_app_data,
  hal_link_kind,
  hal_now_us,
  hal_panic,
  hal_program_changed,
  hal_program_open,
  hal_record_read,
} from "./hal";
import { hasLargeTables } from "./large-tables";
import { leavingHear, leavingPoll, leavingSend } from "./leaving";
import {
  linkBuffer,
  linkCapacity,
  linkDeadline,
  linkFilled,
  linkIsUp,
  linkMessage,
  linkNext,
  linkReceipt,
  linkState,
} from "./link";
import { RETAINED_BASE, retainedBytes } from "./memory";
import { parse, parseFind, parseLength, parsePointer, parseUint } from "./parse";
import { pinsDeadline, pinsOpen, pinsTrip } from "./pins";
import { saveForStop } from "./planned-stop";
import { canPowerDown, powerDownPoll } from "./power-down";
import { hasApp } from "./program";
import {
  recordingAfterTrap,
  recordingHung,
  recordingOpen,
  recordingSend,
  takeRecordingRequest,
} from "./recording";
import { greet, greetOnReturn, serveLink } from "./serve-link";
import {
  sessionAcknowledged,
  sessionDeadline,
  sessionGeneration,
  sessionHandshake,
  sessionHelloRequested,
  sessionHold,
  sessionIsOpen,
  sessionLinkDown,
  sessionLinkUp,
  sessionTakesStates,
  sessionWelcome,
} from "./session";
import { shadowAnnounce, shadowApply, shadowDeadline, shadowExpire, shadowHasNumber } from "./shadow";
import { IS_COMPACT, IS_COMPONENT } from "./sizes";
import { plansSleep, sleepHasEnded, sleepIsQuiet } from "./sleep";
import { stateChangesFlush, stateChangesOpen, stateChangesPoll } from "./state-changes";
import { stoppedSleeperPoll } from "./stopped-sleeper";
import { appBegin, appRecover, appRelease, appStopped, appTrapped, CRASHES_MAX } from "./supervisor";
import { takeTableRequest } from "./table-requests";
import { batchRecover, errorAdd, errorSeldom, showBatches } from "./telemetry";
import {
  CALLBACK_EDGE,
  CALLBACK_HOST,
  CALLBACK_TOPICS,
  NEVER,
  timerDeadline,
  timerFirst,
  timerPeriodMs,
  timerTake,
} from "./timers";
import { hasTopics, topicsBrokerState, topicsNeedApp, topicsReceive } from "./topics";
import { updateBoot, updatePoll, updateReceive } from "./update/update";
import { hasRecord, takesUpdates, WORK_BYTES, work } from "./update-record";

export {
  adc_read,
  alarm,
  command,
  command_argument,
  command_result,
  command_text,
  command_text_argument,
  error,
  event,
  every,
  exact_us,
  histogram,
  host_call,
  host_listen,
  large_tables,
  log,
  metric,
  now_us,
  pin_mode,
  pin_output,
  pin_read,
  pin_write,
  random,
  reading,
  retain,
  send_batch,
  shadow_declare,
  shadow_report,
  shadow_report_text,
  shadow_text,
  shadow_value,
  sleep,
  stored_declare,
  stored_read,
  stored_write,
  wall_ms,
} from "./app";
export {
  edge,
  edge_watch,
  i2c_transfer,
  onewire_bits,
  onewire_reset,
  pin_claim,
  pulses_read,
  pwm_frequency,
  spi_transfer,
  strip_write,
  uart_flush,
  uart_open,
  uart_read,
  uart_select,
  uart_write,
} from "./app-peripherals";
export { clock_ms, clock_set } from "./clock";
export { command_defer, command_finish, command_progress } from "./deferred-commands";
export { cycle_begin, cycle_sleep } from "./duty-cycle";
export { output_is_off_high, output_left_us } from "./fail-safe";
export { outbox_keep } from "./flash/backlog";
export { value_next_key, value_read, value_remove, value_write } from "./flash/values";
export { retained_compact } from "./outbox";
export { power_down, power_down_for } from "./power-down";
export { retained_origin_us } from "./retained";
export { link_connecting } from "./sleep";
export { appStopped as app_stopped } from "./supervisor";
export { topic_listen, topic_send, topic_take } from "./topics";
export { update_health, update_hold } from "./update-wishes";

/** Callbacks run in one poll at most, so that the link is served however busy the app is. */
const CALLBACKS_A_POLL: i32 = 16;
/** One call subscribes, and the next tells the app that it is ready. One more allows for a full link. */
const TOPIC_CALLS_A_POLL: i32 = 3;

let refused: u32 = 0;
let isNewerReported: bool = false;

/** Buffer of the port for received bytes, before `link_receive`; it changes with each call. */
export function receive_buffer(): usize {
  return linkBuffer();
}
export function receive_capacity(): i32 {
  return linkCapacity();
}
/** The region that a port keeps over a warm reset. */
export function retained_base(): usize {
  return RETAINED_BASE;
}
export function retained_bytes(): usize {
  return retainedBytes();
}
/** Memory behind that region which a board with a boot record must give. */
export function update_bytes(): usize {
  return WORK_BYTES + ENROLMENT_BYTES;
}
/** Memory behind that, which a board with flash for data must give. It includes room for alignment. */
export function data_bytes(): usize {
  return flashMemoryBytes() + 8;
}

export function boot(): void {
  const kept = bootStart();
  // The outputs come first, because work on flash can take seconds.
  if (hasApp()) {
    pinsOpen(kept);
    expandersRelease();
  }
  if (hasBacklog()) stateChangesOpen();
  if (kept) batchRecover();
  if (IS_COMPONENT) hal_program_open(u32(kept));
  crashLogOpen();
  bootCount(kept);
  if (hasRecord()) hal_record_read(work());
  crashLogReport(kept);
  const panic = hal_panic();
  if (panic != 0) errorAdd(BOARD_PANIC, SEVERITY_CRITICAL, SYSTEM, SYSTEM_BYTES, <i64>panic, hal_now_us());
  if (takesUpdates()) updateBoot();
  if (hasKey()) enrolmentBoot();
  // A board that crashes even without its app may do so in reading the backlog, and would never reach its gateway.
  if (systemCrashesInARow() > CRASHES_MAX) backlogLeaveClosed();
  if (hasBacklog()) {
    backlogOpen();
    if (hasApp()) recordingOpen();
    if (hasApp() && hasHung()) recordingHung();
  }
  if (hasValues()) wearOpen();
  appBegin();
}

function afterCallback(status: i32): void {
  if (hasApp() && status == -APP_TRAP) {
    appTrapped();
    if (hasBacklog()) {
      recordingAfterTrap();
      stateChangesFlush();
    }
    appRecover();
    sessionHelloRequested();
  }
  appLeave();
}

/** Runs the app's handler for the call that a component has put into its memory. Returns 0 or a status. */
export function host_deliver(): i32 {
  if (appStopped() != 0) return -(<i32>appStopped());
  appEnter(hal_now_us(), IN_TIMER, RUNS_TOPIC, 1);
  const status = hal_app_timer(CALLBACK_HOST);
  afterCallback(status);
  return status;
}

/** Moves the waiting messages to flash now, if the board has a backlog. */
export function backlog_save(): void {
  if (hasBacklog()) backlogSave();
}

export function link_up(): void {
  linkState(true);
  sessionLinkUp();
  greetOnReturn();
}
export function link_down(): void {
  linkState(false);
  sessionLinkDown();
}

/** Records why the link failed, for the gateway to see once it is back. */
export function link_failed(code: u32, detail: u32): void {
  errorSeldom(code, SEVERITY_WARNING, SYSTEM, SYSTEM_BYTES, detail, hal_now_us());
}

/** The board's MQTT client has connected, or has lost its connection. */
export function broker_state(isUp: u32): void {
  topicsBrokerState(isUp != 0);
}
/** Takes a topic of up to 128 bytes from the receive buffer, and a payload of up to 1,024 behind it. */
export function broker_receive(topicLength: u32, payloadLength: u32): void {
  if (topicsReceive(linkBuffer(), topicLength, linkBuffer() + topicLength, payloadLength)) callTopics();
}

function relayTopic(): void {
  const topic = parseFind(TopicKey.topic);
  const payload = parseFind(TopicKey.payload);
  if (topicsReceive(parsePointer(topic), parseLength(topic), parsePointer(payload), parseLength(payload)))
    callTopics();
}
function callTopics(): void {
  appEnter(hal_now_us(), IN_TOPIC, RUNS_TOPIC);
  afterCallback(hal_app_timer(CALLBACK_TOPICS));
}

/** Takes what the port put into the receive buffer: one message, or bytes of the stream. */
export function link_receive(length: i32): void {
  if (length < 0 || length > linkCapacity() || sleepIsQuiet()) return;
  if (hal_link_kind() == 0) return dispatch(linkBuffer(), length);
  linkFilled(length);
  for (let message = linkNext(); message > 0; message = linkNext()) dispatch(linkMessage(), message);
}

/** What a board with a key makes of the parsed message: the kind to act on, or 0. */
function admitted(kind: i32): i32 {
  if (kind == <i32>KIND_SEALED) return unseal();
  if (kind == <i32>KIND_HANDSHAKE) {
    sessionHandshake(<u32>parseUint(HandshakeKey.session));
    return 0;
  }
  const isRefusal = kind == <i32>KIND_WELCOME && parseUint(WelcomeKey.code) != 0;
  const isNeverSealed = isRefusal || kind == <i32>KIND_LINK_RECEIPT || kind == <i32>KIND_HELLO_REQUEST;
  return isNeverSealed || !isEnrolled() ? kind : 0;
}

function dispatch(ptr: usize, length: i32): void {
  let kind = parse(ptr, length);
  if (hasKey()) {
    kind = admitted(kind);
    if (kind == 0) return;
  }
  leavingHear(kind);
  if (plansSleep() && kind == <i32>KIND_SLEEP) return;
  let status = kind;
  if (kind == <i32>KIND_DURABLE_ACK) sessionAcknowledged();
  else if (kind == <i32>KIND_WELCOME) sessionWelcome();
  else if (kind == <i32>KIND_HELLO_REQUEST) greet(hasShortHello() && parseUint(HelloRequestKey.short) != 0);
  else if (kind == <i32>KIND_HOLD) {
    sessionHold(<u32>parseUint(HoldKey.ms));
    if (!IS_COMPACT) showBatches(parseUint(HoldKey.readings) != 0);
    shadowAnnounce();
  } else if (kind == <i32>KIND_LINK_RECEIPT) linkReceipt();
  else if (kind == <i32>KIND_SHADOW && parseUint(ShadowKey.role) == 0) {
    status = clockHear();
    // A stopped app is not asked. It reports version 0, so it gets the values after its start.
    if ((IS_COMPONENT || appStopped() == 0) && !mayBeForFormerApp() && shadowApply()) callShadow(0);
  } else if (kind == <i32>KIND_COMMAND) {
    status = clockHear();
    runCommand();
  } else if (kind == <i32>KIND_APP_DATA && hal_has_app_data() != 0) {
    if (!hasApp()) return;
    const isTaken = (hasLargeTables() && takeTableRequest()) || (hasBacklog() && takeRecordingRequest());
    if (!isTaken && appStopped() == 0) callShadow(appDataLength());
  } else if (kind == <i32>KIND_UPDATE && takesUpdates()) updateReceive();
  else if (kind == <i32>KIND_TOPIC && hasTopics()) relayTopic();
  else if (kind == <i32>KIND_BACKLOG && hasBacklog()) backlogAcknowledged();
  else if (kind >= 0) status = -MESSAGE_KIND;
  if (status < 0) refuse(-status);
}

/**
 * Until the gateway has answered a hello of this boot, its numbers may be in the units of the firmware that ran before. It
 * sends them again when it knows this one.
 */
function mayBeForFormerApp(): bool {
  return takesUpdates() && sessionGeneration() == 0 && !sessionTakesStates() && shadowHasNumber();
}

/**
 * Counts a message or a stamp that is not taken, and reports each power of two of a code, so that noise on
 * the line is no flood of records. A kind or a word that this table lacks is of a later protocol, and comes
 * again and again: the first of a boot is reported, the others leave no trace.
 */
function refuse(code: i32): void {
  refused += 1;
  if (code == MESSAGE_KIND || code == CBOR_RANGE) {
    if (isNewerReported) return;
    isNewerReported = true;
  }
  errorSeldom(<u32>code, SEVERITY_WARNING, SYSTEM, SYSTEM_BYTES, 0, hal_now_us());
}

/** With `appDataBytes`, the call is for a message `appData` of that length, and no value has changed. */
function callShadow(appDataBytes: i32): void {
  if (IS_COMPONENT) hal_program_changed();
  if (IS_COMPONENT && appStopped() != 0) return appAdvanceTime();
  appEnter(hal_now_us(), IN_SHADOW, RUNS_SETTINGS);
  afterCallback(hal_app_shadow(0, appDataBytes));
}
function runCommand(): void {
  if (commandIsAnswered()) return;
  if (commandIsRestart()) {
    const id = commandId();
    appRelease();
    saveForStop();
    appRetry();
    commandAnswer(id, appStopped());
    return sessionHelloRequested();
  }
  appEnter(hal_now_us(), IN_COMMAND, RUNS_NOTHING);
  afterCallback(commandRun(appStopped()));
}

/** Runs what is due; returns when to call again at the latest, in microseconds since boot. */
export function poll(): u64 {
  const now = hal_now_us();
  // An app that has trapped in setup() is not started again, so its memory is still there.
  if (hasBacklog() && hasApp()) recordingAfterTrap();
  crashLogHealthy(now);
  noteUptime(now);
  if (hasValues()) wearUpdate();
  let runs = 0;
  while (hasApp() && runs < CALLBACKS_A_POLL && runCallback(now)) runs += 1;
  if (shadowDeadline() <= now && shadowExpire(now)) callShadow(0);
  for (let calls = 0; hasTopics() && calls < TOPIC_CALLS_A_POLL && topicsNeedApp(); calls += 1) callTopics();
  if (hasApp()) pinsTrip(now);
  let deadline = hasApp() ? stoppedSleeperPoll(now) : NEVER;
  if (hasApp())
    deadline = min(
      min(deadline, min(timerDeadline(timerFirst()), edgeTime())),
      min(failSafeDeadline(now), leavingPoll(now)),
    );
  const updateAt = takesUpdates() ? updatePoll(now) : NEVER;
  deadline = min(deadline, min(min(updateAt, shadowDeadline()), crashJournalPoll(now)));
  if (hasBacklog() && (IS_COMPONENT || appStopped() == 0))
    deadline = min(deadline, stateChangesPoll(now, false));
  // An image on trial needs its clock, to confirm itself or to give up.
  if (canPowerDown() && updateAt == NEVER) powerDownPoll(appStopped() == 0);
  if (hasBacklog()) deadline = min(deadline, backlogPoll(now));
  if (sleepIsQuiet()) return deadline;
  if (sleepHasEnded()) greetOnReturn();
  if (linkIsUp()) serveLink(now);
  if (hasBacklog()) deadline = min(deadline, min(backlogSend(now), hasApp() ? recordingSend(now) : NEVER));
  deadline = min(deadline, leavingSend(now));
  if (sessionDeadline() < deadline) deadline = sessionDeadline();
  if (linkDeadline() < deadline) deadline = linkDeadline();
  if (hasApp() && sessionIsOpen() && pinsDeadline() < deadline) deadline = pinsDeadline();
  return deadline;
}

/** Runs the earliest timer or edge; false when none is due. */
function runCallback(now: u64): bool {
  let id = timerFirst();
  let at = timerDeadline(id);
  const edgeAt = edgeTime();
  if (min(at, edgeAt) > now) return false;
  if (edgeAt < at) {
    id = CALLBACK_EDGE;
    // Whole milliseconds, so that an interrupt's latency does not show in what the app says.
    at = edgeAt - (edgeAt % 1000);
    if (edgeTake()) errorSeldom(INPUT_LOST, SEVERITY_WARNING, SYSTEM, SYSTEM_BYTES, 0, at);
    appEnter(at, IN_TIMER, RUNS_EDGE);
  } else {
    timerTake(id, now);
    const periodMs = timerPeriodMs(id);
    appEnter(at, IN_TIMER, periodMs == 0 ? RUNS_ALARM : RUNS_TIMER, periodMs);
  }
  afterCallback(hal_app_timer(id));
  return true;
}

/** Returns one of the figures that figures.ts lists. */
export function figure(which: u32): f64 {
  return figureOf(which, refused);
}
