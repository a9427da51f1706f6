/**
 * The app's own MQTT topics. A board with an MQTT client sends them to its broker, and any other board sends
 * them to its gateway, which relays them. Nothing is stored or repeated: `topic_send` says at once whether
 * the link took a message. The app keeps its subscriptions, and is called to send them for each connection.
 */
import { TopicKey } from "../../assembly/codec/keys.generated";
import {
  CAPABILITY_TOPICS,
  KIND_TOPIC,
  MESSAGE_BYTES_MAX,
  TOPIC_BYTES_MAX,
  TOPIC_PAYLOAD_BYTES_MAX,
} from "../../assembly/codec/schema.generated";
import {
  ARGUMENT,
  CAPABILITY_DENIED,
  LINK_DOWN,
  NOT_SUPPORTED,
  QUEUE_FULL,
} from "../../assembly/errors/codes.generated";
import { allowed, setupStatus } from "./app";
import { buildBytes, buildEnd, buildStart, buildText, buildUint, built } from "./build";
import { hal_app_read, hal_app_write, hal_topic_route, hal_topic_send } from "./hal";
import { linkIsIdle, linkSend } from "./link";
import { sessionGeneration, sessionIsOpen } from "./session";
import { IS_COMPACT } from "./sizes";
import { sleepIsQuiet } from "./sleep";
import { appStarts, appStopped } from "./supervisor";

const ROUTE_NONE: u32 = 0;
const ROUTE_BROKER: u32 = 2;
const ACTION_SUBSCRIBE: u32 = 2;

/** What `topic_take` returns in place of a message. */
const EVENT_NONE: i32 = 0;
const EVENT_CONNECTED: i32 = -1;

const SLASH: u8 = 0x2f;
const PLUS: u8 = 0x2b;
const HASH: u8 = 0x23;
const DOLLAR: u8 = 0x24;
/** The first four bytes of "tardi", which is the first level of the gateway's own topics. */
const TARD: u32 = 0x64726174;
const LETTER_I: u8 = 0x69;

/** The start of the app in which it asked for its callback. */
let listeningStart: u32 = 0;
/** Counts the connections to the broker, and whether the last one is up. */
let connections: u32 = 0;
let isBrokerUp: bool = false;
/** The connection or session that the app has last been told of. */
let announced: u32 = 0;
let isSubscribing: bool = false;
/** The event for the running callback: a constant above, or the lengths of the message at these addresses. */
let pending: i32 = EVENT_NONE;
let pendingTopic: usize = 0;
let pendingPayload: usize = 0;

/** This is a constant in a base without topics, whose compiler then drops most of this file. */
export function hasTopics(): bool {
  return !IS_COMPACT && hal_topic_route() != ROUTE_NONE;
}

export function topicsBrokerState(isUp: bool): void {
  isBrokerUp = isUp;
  connections += 1;
}

/**
 * Returns true if the app must be called now, to go on subscribing. On a serial link that is one subscription
 * at a time, so that the window has room for what the app publishes in response, and when it is ready.
 */
export function topicsNeedApp(): bool {
  if (!isListening() || !isConnected() || !linkIsIdle()) return false;
  const connection = goesToBroker() ? connections : sessionGeneration();
  if (connection == announced && !isSubscribing) return false;
  pending = connection == announced ? EVENT_NONE : EVENT_CONNECTED;
  announced = connection;
  isSubscribing = false;
  return true;
}

/** Keeps a message for `topic_take`. Returns true if the app must be called for it. */
export function topicsReceive(topic: usize, topicLength: u32, payload: usize, payloadLength: u32): bool {
  if (!isListening() || topicLength == 0) return false;
  pendingTopic = topic;
  pendingPayload = payload;
  pending = <i32>((payloadLength << 8) | topicLength);
  return true;
}

/** Asks for the topics' callback, and checks a filter unless it is empty. It is allowed only in setup(). */
export function topic_listen(filter: usize, length: u32): i32 {
  if (IS_COMPACT) return -NOT_SUPPORTED;
  let status = setupStatus(CAPABILITY_TOPICS);
  if (status == 0) status = length > <u32>TOPIC_BYTES_MAX ? -ARGUMENT : hal_app_read(filter, built(), length);
  if (status < 0) return status;
  if (!isAllowed(built(), length, true)) return -ARGUMENT;
  listeningStart = appStarts();
  pending = EVENT_NONE;
  announced = 0;
  return 0;
}

/**
 * Returns the event of the running callback: -1 for a new connection, 0 to go on subscribing, or a
 * message. It copies a message into the app's buffers, and returns payload length << 8 | topic length.
 */
export function topic_take(topic: usize, payload: usize): i32 {
  const event = pending;
  pending = EVENT_NONE;
  if (event <= EVENT_NONE) return event;
  const isCopied =
    hal_app_write(topic, pendingTopic, event & 0xff) == 0 &&
    hal_app_write(payload, pendingPayload, event >> 8) == 0;
  return isCopied ? event : EVENT_NONE;
}

/** Publishes (0), publishes a retained message (1), or subscribes (2). */
export function topic_send(
  action: u32,
  topic: usize,
  topicLength: u32,
  payload: usize,
  payloadLength: u32,
): i32 {
  if (IS_COMPACT) return -NOT_SUPPORTED;
  if (!allowed(CAPABILITY_TOPICS)) return -CAPABILITY_DENIED;
  const isSubscription = action == ACTION_SUBSCRIBE;
  if (action > ACTION_SUBSCRIBE || topicLength - 1 >= <u32>TOPIC_BYTES_MAX) return -ARGUMENT;
  if (payloadLength > <u32>(isSubscription ? 0 : TOPIC_PAYLOAD_BYTES_MAX)) return -ARGUMENT;
  // The encoder writes from the start of this buffer, and never overtakes what it still has to read.
  const at = built() + MESSAGE_BYTES_MAX - topicLength - payloadLength;
  let status = hal_app_read(topic, at, topicLength);
  if (status == 0) status = hal_app_read(payload, at + topicLength, payloadLength);
  if (status < 0) return status;
  if (!isAllowed(at, topicLength, isSubscription)) return -ARGUMENT;
  if (isSubscription) isSubscribing = true;
  return isSubscription && !linkIsIdle() ? -QUEUE_FULL : send(action, at, topicLength, payloadLength);
}

function send(action: u32, at: usize, topicLength: u32, payloadLength: u32): i32 {
  if (!isConnected()) return -LINK_DOWN;
  if (goesToBroker()) return hal_topic_send(action, at, topicLength, payloadLength);
  buildStart(KIND_TOPIC);
  buildUint(TopicKey.action, action);
  buildText(TopicKey.topic, at, topicLength);
  buildBytes(TopicKey.payload, at + topicLength, payloadLength);
  const length = buildEnd();
  return length < 0 ? -ARGUMENT : linkSend(built(), length);
}

function isListening(): bool {
  return appStopped() == 0 && listeningStart == appStarts();
}
function goesToBroker(): bool {
  return hal_topic_route() == ROUTE_BROKER;
}
function isConnected(): bool {
  return goesToBroker() ? isBrokerUp : sessionIsOpen() && !sleepIsQuiet();
}

/**
 * A broker closes the connection for a malformed topic, which would cut the board off from its gateway too.
 * The first level must be a plain word other than "tardi", so that no filter matches the gateway's topics.
 */
function isAllowed(topic: usize, length: u32, isFilter: bool): bool {
  const end = topic + length;
  let word: u32 = 0;
  for (let at = topic; at < end; at += 1) {
    const byte = load<u8>(at);
    const endsLevel = at + 1 == end || load<u8>(at, 1) == SLASH;
    if (byte < 0x20 || byte == 0x7f || (at == topic && byte == DOLLAR)) return false;
    if (at == topic + 4 && word == TARD && byte == LETTER_I && endsLevel) return false;
    word = (word >> 8) | ((<u32>byte) << 24);
    if (byte != PLUS && byte != HASH) continue;
    if (!isFilter || at == topic || load<u8>(at - 1) != SLASH) return false;
    if (byte == PLUS ? !endsLevel : at + 1 != end) return false;
  }
  return true;
}
