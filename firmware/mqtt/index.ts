/**
 * A board's MQTT 3.1.1 client. It is a module of its own below the system, so a board on a cable does not
 * contain it. The board calls `connect` once, and `poll` when bytes have arrived, when the stream has room
 * again, and at the deadline that `poll` returned.
 *
 *   off --> waiting --> connecting --CONNACK--> subscribing --SUBACK--> online --> leaving --> off
 *              ^            |                       |                     |
 *              '------------'-------a cause---------'---------------------'
 *
 * Every session is clean, and the client repeats nothing. The system's outbox keeps each message until the
 * gateway has stored it, which is more than a broker's acknowledgement promises.
 */
import {
  MESSAGE_BYTES_MAX,
  TOPIC_BYTES_MAX,
  TOPIC_PAYLOAD_BYTES_MAX,
} from "../../assembly/codec/limits.generated";
import {
  ARGUMENT,
  LINK_DOWN,
  MQTT_LOGIN,
  MQTT_PROTOCOL,
  MQTT_REFUSED,
  MQTT_SETTINGS,
  MQTT_SILENT,
  MQTT_TOPIC_REFUSED,
  MQTT_UNREACHABLE,
  NETWORK_DOWN,
  PAYLOAD_OVERSIZE,
  QUEUE_FULL,
  TLS_CERTIFICATE_EXPIRED,
  TLS_CERTIFICATE_NAME,
} from "../../assembly/errors/codes.generated";
import { BACKOFF_EXPONENTIAL, backoffUs, JITTER_EQUAL } from "../../assembly/resilience/retry";
import {
  brokerNext,
  brokerOpen,
  brokerRewind,
  brokersAreSeveral,
  brokersConfigure,
  brokersLearn,
  brokersUseTls,
  brokerWorks,
} from "./brokers";
import {
  hal_mqtt_message,
  hal_mqtt_status,
  hal_mqtt_topic,
  hal_mqtt_warning,
  hal_now_us,
  hal_random,
  hal_stream_close,
} from "./hal";
import {
  CONNACK,
  DISCONNECT,
  ID_BROKERS,
  ID_DOWN,
  ID_FIRST,
  PINGREQ,
  PINGRESP,
  PUBACK,
  PUBLISH,
  putId,
  QOS_1,
  QOS_2,
  queueAvailability,
  queueConnect,
  queueEmpty,
  queueSubscription,
  RETAIN,
  SUBACK,
  SUBSCRIBE,
  WILL_NONE,
  willConfigure,
} from "./packets";
import { LEAVE, radioFailed, radioIsJoined, radioStart, radioStep, radioWorks } from "./radio";
import {
  BODY,
  BODY_BYTES,
  packetLength,
  packetType,
  packetU16,
  READ_NOTHING,
  READ_PACKET,
  readerClear,
  readerStep,
} from "./reader";
import { devicePrefixBytes, isTopic, settingsRead, sitePrefixBytes } from "./settings";
import {
  packetEnd,
  packetStart,
  putByte,
  putRoom,
  putString,
  putU16,
  QUEUE_BYTES,
  writerClear,
  writerFlush,
  writerQueued,
} from "./writer";

const OFF: u32 = 0;
const WAITING: u32 = 1;
const CONNECTING: u32 = 2;
const SUBSCRIBING: u32 = 3;
const ONLINE: u32 = 4;
const LEAVING: u32 = 5;

/** The actions of `begin_topic`, as in the protocol's message `topic`. */
const TOPIC_RETAIN: u32 = 1;
const TOPIC_SUBSCRIBE: u32 = 2;

const SECOND_US: u32 = 1_000_000;
const KEEP_ALIVE_S: u32 = 30;
const KEEP_ALIVE_MAX_S: u32 = 3600;
/** A node that loses power closes no connection. If there is another broker, a long wait is not worth it. */
const FAILOVER_S: u32 = 5;
const CONNECT_S: u32 = 30;
const LEAVE_S: u32 = 5;
/** The outbox fills while the client waits, so it waits long only for a cause that a person must remove. */
const BACKOFF_MAX_US: u32 = 8 * SECOND_US;
const BACKOFF_REFUSED_MAX_US: u32 = 60 * SECOND_US;
/** A connection that ends sooner counts as a failure. Clouds close one at a publish that they forbid. */
const STABLE_S: u32 = 10;
/** Beyond this many unacknowledged messages, the client takes no more and the outbox keeps them. */
const IN_FLIGHT_MAX: u32 = 64;
/** Limits one poll, so that a busy broker cannot starve the app. */
const READS_A_POLL: i32 = 64;
/** The send queue needs this much room for the PUBACK that any packet may require. */
const PUBACK_ROOM: i32 = 5;
const NEVER: u64 = u64.MAX_VALUE;

let state: u32 = OFF;
/** Ends the wait, the attempt, the time for a ping's response, or the time for leaving. */
let deadline: u64 = NEVER;
let sentAt: u64 = 0;
let receivedAt: u64 = 0;
let configuredKeepAliveS: u32 = KEEP_ALIVE_S;
/** What CONNECT told the broker. The client may ping more often than that, but not less. */
let promisedKeepAliveS: u32 = KEEP_ALIVE_S;
/** Counts the rounds through all brokers that have failed since the last connection. */
let rounds: u32 = 0;
/** Counts the connections in a row that ended before `stableAt`. */
let shortConnections: u32 = 0;
let stableAt: u64 = 0;
/** Is true if no other broker answered. A slow broker is then better than none. */
let isPatient: bool = false;
let hasWritten: bool = false;
let inFlight: u32 = 0;
/** The first byte of the packet that `commit` ends. */
let begun: u32 = 0;
/** A cause that `commit` met. The next poll handles it, so that the board's calls never nest. */
let writeFailure: i32 = 0;

/** Returns the bytes of memory that the module uses. */
export function memory_end(): usize {
  return __heap_base;
}

/** Reads the settings, and lets the next poll connect. 0 seconds mean 30. Returns 0 or -MQTT_SETTINGS. */
export function connect(keepAliveSeconds: u32, will: u32): i32 {
  if (state != OFF) return 0;
  configuredKeepAliveS = keepAliveSeconds == 0 ? KEEP_ALIVE_S : keepAliveSeconds;
  writerClear();
  willConfigure(will);
  if (
    will > WILL_NONE ||
    keepAliveSeconds > KEEP_ALIVE_MAX_S ||
    settingsRead() != 0 ||
    brokersConfigure() != 0 ||
    !queueConnect(0)
  )
    return -MQTT_SETTINGS;
  state = WAITING;
  deadline = 0;
  rounds = 0;
  isPatient = false;
  radioStart();
  return 0;
}

/** Publishes "offline" and disconnects. The client has finished when `poll` returns the greatest u64. */
export function disconnect(): void {
  if (state == ONLINE && queueAvailability("offline")) {
    state = LEAVING;
    inFlight += 1;
    deadline = secondsFromNow(LEAVE_S);
  } else if (state != LEAVING) stop();
}

/** Does what is due, and returns the latest time for the next call, in microseconds since boot. */
export function poll(): u64 {
  if (state == WAITING && hal_now_us() >= deadline) attempt();
  if (state <= WAITING) return deadline;
  let status = exchange();
  if (status >= 0 && state > WAITING) status = checkTime(status);
  if (status < 0) fail(-status);
  else if (status > 0) return 0;
  return state == ONLINE && deadline == NEVER ? pingAt() : deadline;
}

/** A board with a radio calls this before each poll, and once a second. It returns an action of radio.ts. */
export function supervise(radioStatus: i32): u32 {
  if (state == OFF || state == LEAVING) return 0;
  const wasJoined = radioIsJoined();
  const action = radioStep(radioStatus, state == ONLINE, hal_now_us());
  if (action >= LEAVE && state > WAITING) fail(NETWORK_DOWN);
  // Attempts without a network say nothing about the brokers, and a battery would pay for the wait.
  if (!wasJoined && radioIsJoined() && state == WAITING) {
    deadline = 0;
    rounds = 0;
    isPatient = false;
    brokerRewind();
  }
  return action;
}

/** The board calls this if its radio refuses to join, and then switches the radio off. */
export function radio_failed(): void {
  if (state > WAITING) fail(NETWORK_DOWN);
  radioFailed(hal_now_us());
}

/** Returns 1 while bytes wait for the stream. A board that is not told of new room must then poll often. */
export function is_writing(): u32 {
  return state > WAITING && writerQueued() > 0 ? 1 : 0;
}

/**
 * Begins a message to the gateway. Returns the address to which the board copies its bytes before it calls
 * `commit`, or -LINK_DOWN, -QUEUE_FULL or -ARGUMENT.
 */
export function begin_message(length: i32): i32 {
  if (state != ONLINE || sitePrefixBytes() == 0) return -LINK_DOWN;
  if (<u32>length > <u32>MESSAGE_BYTES_MAX) return -ARGUMENT;
  if (inFlight >= IN_FLIGHT_MAX) return -QUEUE_FULL;
  begun = PUBLISH | QOS_1;
  packetStart();
  putString(devicePrefixBytes(), "up");
  putId();
  const at = putRoom(length);
  return at == 0 ? -QUEUE_FULL : <i32>at;
}

/**
 * Works like `begin_message` for one of the app's topics, at QoS 0. The board copies the topic to the
 * address, and the payload right behind it. A subscription has no payload.
 */
export function begin_topic(action: u32, topicLength: i32, payloadLength: i32): i32 {
  if (state != ONLINE) return -LINK_DOWN;
  if (topicLength < 1 || payloadLength < 0 || <u32>(topicLength + payloadLength) > <u32>MESSAGE_BYTES_MAX)
    return -ARGUMENT;
  const isSubscription = action == TOPIC_SUBSCRIBE;
  begun = isSubscription ? SUBSCRIBE : action == TOPIC_RETAIN ? PUBLISH | RETAIN : PUBLISH;
  packetStart();
  if (isSubscription) putId();
  putU16(<u32>topicLength);
  const at = putRoom(topicLength + payloadLength);
  if (isSubscription) putByte(0);
  return putRoom(0) == 0 ? -QUEUE_FULL : <i32>at;
}

/** Sends what was begun. */
export function commit(): void {
  packetEnd(begun);
  if (begun == (PUBLISH | QOS_1)) inFlight += 1;
  flush();
}

function attempt(): void {
  state = CONNECTING;
  hasWritten = false;
  readerClear();
  writerClear();
  promisedKeepAliveS = shortenedForFailover(configuredKeepAliveS);
  queueConnect(promisedKeepAliveS);
  const failoverS = isPatient ? 3 * FAILOVER_S : brokersUseTls() ? 2 * FAILOVER_S : FAILOVER_S;
  deadline = secondsFromNow(brokersAreSeveral() ? failoverS : CONNECT_S);
  writeFailure = brokerOpen();
}

function fail(code: i32): void {
  if (state == LEAVING) return stop();
  hal_stream_close();
  const needsPerson = code == MQTT_LOGIN || (code >= TLS_CERTIFICATE_EXPIRED && code <= TLS_CERTIFICATE_NAME);
  if (needsPerson || code == MQTT_REFUSED || code == MQTT_TOPIC_REFUSED) radioWorks();
  isPatient = brokerNext();
  if (state == ONLINE && hal_now_us() < stableAt) shortConnections += 1;
  // If no broker can be reached, they were restarting, and `rounds` takes over.
  else if (state == ONLINE || isPatient) shortConnections = 0;
  state = WAITING;
  if (isPatient && rounds < u32.MAX_VALUE) rounds += 1;
  // The wait grows only between rounds. Within a round, the next broker may well be there.
  const capUs = needsPerson ? BACKOFF_REFUSED_MAX_US : BACKOFF_MAX_US;
  const failures = max<u32>(isPatient ? rounds : 1, shortConnections);
  deadline =
    hal_now_us() + backoffUs(BACKOFF_EXPONENTIAL, SECOND_US, capUs, failures, JITTER_EQUAL, hal_random(), 0);
  hal_mqtt_status(code);
}

function stop(): void {
  if (state > WAITING) hal_stream_close();
  state = OFF;
  deadline = NEVER;
}

/** Writes and reads. Returns 0, 1 if there may be more to read, or a cause. */
function exchange(): i32 {
  for (let reads = 0; reads < READS_A_POLL; reads += 1) {
    flush();
    // After a write that failed, it still reads, because a broker may have said why it closed.
    if (writeFailure < 0 && !hasWritten) return writeFailure;
    if (writerQueued() > QUEUE_BYTES - PUBACK_ROOM && state != CONNECTING) return writeFailure;
    const result = readerStep();
    if (result == READ_NOTHING) return writeFailure;
    if (result < 0) return result;
    receivedAt = hal_now_us();
    if (state == ONLINE) deadline = NEVER;
    const status = result == READ_PACKET ? takePacket() : 0;
    if (status < 0 || state == OFF) return status;
  }
  return 1;
}

function flush(): void {
  if (writeFailure < 0) return;
  const written = writerFlush();
  if (written < 0) writeFailure = written;
  if (written <= 0) return;
  hasWritten = true;
  sentAt = hal_now_us();
}

/** Sends a ping when one is due. Returns the cause if time has run out, and otherwise `status`. */
function checkTime(status: i32): i32 {
  const now = hal_now_us();
  if (now >= deadline) return hasWritten ? -MQTT_SILENT : -MQTT_UNREACHABLE;
  if (state != ONLINE || deadline != NEVER || now < pingAt()) return status;
  // If the queue is full, the bytes in it need a response just as a ping does.
  queueEmpty(PINGREQ);
  sentAt = now;
  deadline = now + keepAliveS() * (SECOND_US / 2);
  return 1;
}

/** A client that only sends must ping too, or it would not notice a half-open connection. */
function pingAt(): u64 {
  return min(sentAt, receivedAt) + keepAliveS() * SECOND_US;
}
function keepAliveS(): u32 {
  return shortenedForFailover(promisedKeepAliveS);
}
function shortenedForFailover(seconds: u32): u32 {
  return brokersAreSeveral() && !isPatient ? min(seconds, FAILOVER_S) : seconds;
}
function secondsFromNow(seconds: u32): u64 {
  return hal_now_us() + seconds * SECOND_US;
}

/** Returns 0 or a cause. */
function takePacket(): i32 {
  const type = packetType();
  const length = packetLength();
  if (state == CONNECTING) return type == CONNACK && length == 2 ? takeConnack() : -MQTT_PROTOCOL;
  if (type >> 4 == PUBLISH >> 4) return takePublish(type, length);
  if (type == SUBACK && length == 3) return takeSuback();
  if (type == PINGRESP && length == 0) return 0;
  if (type != PUBACK || length != 2) return -MQTT_PROTOCOL;
  if (inFlight > 0) inFlight -= 1;
  if (state == LEAVING && inFlight == 0) {
    queueEmpty(DISCONNECT);
    flush();
    stop();
  }
  return 0;
}

function takeConnack(): i32 {
  const code = load<u8>(BODY, 1);
  // 4 is a wrong user name or password, and 5 is "not authorized" (MQTT 3.1.1, 3.2.2.3).
  if (code != 0) return code == 4 || code == 5 ? -MQTT_LOGIN : -MQTT_REFUSED;
  if (writerQueued() > 0) return -MQTT_PROTOCOL;
  state = SUBSCRIBING;
  // The subscriptions go first, because a broker may keep its responses in order while it stores "online".
  if (sitePrefixBytes() > 0) {
    queueSubscription(ID_DOWN, devicePrefixBytes(), "down", 1);
    queueSubscription(ID_BROKERS, sitePrefixBytes(), "bridge/brokers", 0);
  }
  inFlight = u32(queueAvailability("online"));
  return sitePrefixBytes() > 0 ? 0 : becomeOnline();
}

function takeSuback(): i32 {
  const id = packetU16(0);
  const isRefused = load<u8>(BODY, 2) > 2;
  if (id == ID_DOWN && state == SUBSCRIBING) return isRefused ? -MQTT_TOPIC_REFUSED : becomeOnline();
  // A broker that refuses the list of brokers has none to offer.
  if (isRefused && id >= ID_FIRST) hal_mqtt_warning(MQTT_TOPIC_REFUSED);
  return 0;
}

function becomeOnline(): i32 {
  const remedy = radioWorks();
  // If every broker has failed again since the remedy, something else has helped.
  if (remedy != 0 && rounds == 0) hal_mqtt_warning(remedy);
  state = ONLINE;
  deadline = NEVER;
  rounds = 0;
  stableAt = secondsFromNow(STABLE_S);
  brokerWorks();
  hal_mqtt_status(0);
  return 0;
}

function takePublish(type: u32, length: i32): i32 {
  const topic = BODY + 2;
  const topicLength = <i32>packetU16(0);
  const hasId = (type & QOS_1) != 0;
  const start = 2 + topicLength + (hasId ? 2 : 0);
  if ((type & QOS_2) != 0 || start > length || (hasId && start > BODY_BYTES)) return -MQTT_PROTOCOL;
  if (hasId) {
    packetStart();
    putU16(packetU16(start - 2));
    packetEnd(PUBACK);
  }
  const payload = BODY + <usize>start;
  const bytes = length - start;
  if (length > BODY_BYTES || bytes > MESSAGE_BYTES_MAX) hal_mqtt_warning(PAYLOAD_OVERSIZE);
  else if (sitePrefixBytes() > 0 && isTopic(topic, topicLength, sitePrefixBytes(), "bridge/brokers"))
    brokersLearn(payload, bytes);
  else deliver(topic, topicLength, payload, bytes);
  return 0;
}

function deliver(topic: usize, topicLength: i32, payload: usize, bytes: i32): void {
  const isDown = sitePrefixBytes() > 0 && isTopic(topic, topicLength, devicePrefixBytes(), "down");
  // A broker may deliver a subscription's messages before it acknowledges it (MQTT 3.1.1, 3.8.4).
  if (isDown && state == SUBSCRIBING) becomeOnline();
  if (state != ONLINE) return;
  if (isDown) return hal_mqtt_message(payload, bytes);
  if (topicLength > TOPIC_BYTES_MAX || bytes > TOPIC_PAYLOAD_BYTES_MAX)
    return hal_mqtt_warning(PAYLOAD_OVERSIZE);
  memory.copy(topic + <usize>topicLength, payload, bytes);
  hal_mqtt_topic(topic, topicLength, bytes);
}
