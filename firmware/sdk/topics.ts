/**
 * The app's own MQTT topics, which need the capability `topics`. A board with a network uses its broker, and
 * the gateway relays for a board on a cable. A message is delivered at most once, and is not stored.
 */
import { TOPIC_BYTES_MAX, TOPIC_PAYLOAD_BYTES_MAX } from "../../assembly/codec/limits.generated";
import { ARGUMENT, LINK_DOWN, QUEUE_FULL } from "../../assembly/errors/codes.generated";
import * as tardi from "./tardi";
import { ERROR } from "./telemetry";
import { textAppend, textEnter, textLeave } from "./text";
import { Text } from "./text-buffer";
import { CALLBACK_TOPICS, setCallback } from "./timer";

const PUBLISH: u32 = 0;
const RETAIN: u32 = 1;
const SUBSCRIBE: u32 = 2;
const EVENT_CONNECTED: i32 = -1;
/** The system copies nothing to this address, because it is outside every app's memory. */
const NOWHERE: usize = 0x7fff_0000;
/** A buffer has room for one more character than is allowed, so that a text that is too long is noticed. */
const SPARE_BYTES: i32 = 4;
const NAME_BYTES_MAX: i32 = 24;
const SLASH: i32 = 0x2f;
const PLUS: i32 = 0x2b;
const HASH: i32 = 0x23;

class Subscription {
  next: Subscription | null = null;
  constructor(
    readonly filter: Text,
    readonly handler: (topic: Text, payload: Text) => void,
  ) {}
}

let first: Subscription | null = null;
let last: Subscription | null = null;
/** The first subscription that this connection does not have yet. */
let unsent: Subscription | null = null;
let isReadyDue: bool = false;
let ready: (() => void) | null = null;
let receivedTopic: Text | null = null;
let receivedPayload: Text | null = null;

/**
 * Publishes a string of up to 1,024 bytes on a topic of up to 128 bytes. The topic must not begin with
 * `tardi/` or `$`. Returns 0 if the link took the message. Otherwise it returns -LINK_DOWN, -QUEUE_FULL,
 * -ARGUMENT, -CAPABILITY_DENIED, or -NOT_SUPPORTED on a micro:bit.
 */
export function publish(topic: string, payload: string, retain: bool = false): i32 {
  const bytes = memory.data(TOPIC_PAYLOAD_BYTES_MAX + SPARE_BYTES);
  return send(topic, bytes, encode(payload, bytes, TOPIC_PAYLOAD_BYTES_MAX), retain);
}

/** Works like `publish`, for the first `count` of `bytes`. For a Text, pass its `bytes` and its `length`. */
export function publishBytes(topic: string, bytes: StaticArray<u8>, count: i32, retain: bool = false): i32 {
  return <u32>count > <u32>bytes.length ? -ARGUMENT : send(topic, changetype<usize>(bytes), count, retain);
}

/** Works like `publishBytes`, for a topic that is kept in a Text. */
export function publishOn(topic: Text, payload: usize, count: i32): i32 {
  return tardi.topic_send(PUBLISH, changetype<usize>(topic.bytes), topic.length, payload, count);
}

/**
 * Calls `handler` for each message that matches `filter`, which may have the wildcards + and # after its
 * first level. The topic and the payload are valid only during that call. The board subscribes again after
 * each reconnect. Call this in setup() only. Returns 0, -ARGUMENT or -CAPABILITY_DENIED.
 */
export function subscribe(filter: string, handler: (topic: Text, payload: Text) => void): i32 {
  const length = encode(filter, topicBuffer(), TOPIC_BYTES_MAX);
  const status = length == 0 ? -ARGUMENT : listen(length);
  if (status < 0) return status;
  const subscription = new Subscription(new Text(length).text(filter), handler);
  const before = last;
  if (before === null) {
    first = subscription;
    receivedTopic = new Text(TOPIC_BYTES_MAX);
    receivedPayload = new Text(TOPIC_PAYLOAD_BYTES_MAX);
  } else before.next = subscription;
  last = subscription;
  return 0;
}

/**
 * Sets the callback that runs each time the board has connected and sent its subscriptions. Publish the
 * app's retained state there. Call this in setup() only. Returns 0 or -CAPABILITY_DENIED.
 */
export function onTopicsReady(callback: () => void): i32 {
  const status = listen(0);
  if (status == 0) ready = callback;
  return status;
}

function listen(filterLength: i32): i32 {
  setCallback(CALLBACK_TOPICS, takeEvent);
  return tardi.topic_listen(topicBuffer(), filterLength);
}

function send(topic: string, payload: usize, count: i32, retain: bool): i32 {
  const length = encode(topic, topicBuffer(), TOPIC_BYTES_MAX);
  return tardi.topic_send(retain ? RETAIN : PUBLISH, topicBuffer(), length, payload, count);
}

function encode(text: string, to: usize, bytesMax: i32): i32 {
  textEnter(to, bytesMax + SPARE_BYTES, 0);
  textAppend(text);
  return textLeave();
}

function takeEvent(): void {
  const topic = receivedTopic;
  const payload = receivedPayload;
  if (topic === null || payload === null) return sendSubscriptions(tardi.topic_take(NOWHERE, NOWHERE));
  const event = tardi.topic_take(changetype<usize>(topic.bytes), changetype<usize>(payload.bytes));
  if (event <= 0) return sendSubscriptions(event);
  let one = first;
  while (one !== null) {
    topic.length = event & 0xff;
    payload.length = event >> 8;
    if (matches(one.filter, topic)) one.handler(topic, payload);
    one = one.next;
  }
}

function sendSubscriptions(event: i32): void {
  if (event == EVENT_CONNECTED) {
    unsent = first;
    isReadyDue = true;
  }
  // The system calls again after each attempt to subscribe, when the link has room.
  if (unsent === null) return becomeReady();
  for (let one: Subscription | null = unsent; one !== null; one = unsent) {
    const filter = changetype<usize>(one.filter.bytes);
    const status = tardi.topic_send(SUBSCRIBE, filter, one.filter.length, 0, 0);
    if (status == -QUEUE_FULL || status == -LINK_DOWN) return;
    if (status < 0) tardi.error(-status, ERROR, filter, min(one.filter.length, NAME_BYTES_MAX), 0);
    unsent = one.next;
  }
}

function becomeReady(): void {
  const callback = ready;
  if (!isReadyDue || callback === null) return;
  isReadyDue = false;
  callback();
}

/** Follows MQTT 3.1.1, section 4.7. */
function matches(filter: Text, topic: Text): bool {
  let at = 0;
  for (let index = 0; index < filter.length; index += 1) {
    const wanted = filter.at(index);
    if (wanted == HASH) return true;
    if (wanted == PLUS) while (at < topic.length && topic.at(at) != SLASH) at += 1;
    else if (wanted == topic.at(at)) at += 1;
    // "a/#" matches "a" too.
    else return at == topic.length && wanted == SLASH && filter.at(index + 1) == HASH;
  }
  return at == topic.length;
}

// This is a function, because a constant would take its memory in apps that never use it.
function topicBuffer(): usize {
  return memory.data(TOPIC_BYTES_MAX + SPARE_BYTES);
}
