/**
 * The brokers that the client may use, and the order in which it tries them. The configured ones always stay,
 * because they may be names or virtual addresses that outlive a node. The others come from the list that a
 * site retains on its topic `bridge/brokers`.
 *
 * When a connection ends, the client tries each other broker once, in random order, so that a fleet spreads
 * over the nodes that are left. It then tries its home, which is the broker that it was last connected to.
 *
 *   TABLE: entries of [port, high byte][port, low byte][host][zero]
 */
import { MQTT_SETTINGS } from "../../assembly/errors/codes.generated";
import { hal_mqtt_setting, hal_random, hal_stream_open } from "./hal";
import { SETTING_BROKERS } from "./settings";
import { startsWith } from "./text";
import { QUEUE, QUEUE_BYTES } from "./writer";

/** A site's brokers that do not fit within these two limits are left out. */
const BROKERS_MAX: u32 = 20;
const TABLE_BYTES: usize = 448;
const TABLE: usize = memory.data(<i32>TABLE_BYTES);

const COLON: u8 = 0x3a;

let isTls: bool = false;
let count: u32 = 0;
let configured: u32 = 0;
let current: u32 = 0;
let home: u32 = 0;
/** Has a bit for each broker that is still to be tried in this round. */
let untried: u32 = 0;

/** Reads the configured brokers, using the empty send queue for their text. Returns 0 or MQTT_SETTINGS. */
export function brokersConfigure(): u32 {
  const length = hal_mqtt_setting(SETTING_BROKERS, QUEUE, QUEUE_BYTES);
  if (length > QUEUE_BYTES) return MQTT_SETTINGS;
  isTls = startsWith(QUEUE, length, "mqtts");
  count = 0;
  current = 0;
  home = 0;
  const isValid = addAll(QUEUE, length);
  configured = count;
  return isValid && count > 0 ? 0 : MQTT_SETTINGS;
}

/**
 * Takes a site's list, which is a JSON array of URLs. It uses only those with the configured scheme, so that
 * a password that was sent over TLS is never sent without it.
 */
export function brokersLearn(list: usize, length: i32): void {
  count = configured;
  // The broker in use stays too, whatever the list says.
  if (current >= configured) {
    const entry = entryOf(current);
    memory.copy(entryOf(configured), entry, after(entry) - entry);
    current = configured;
    count += 1;
  }
  home = current;
  addAll(list, length);
}

export function brokersAreSeveral(): bool {
  return count > 1;
}
export function brokersUseTls(): bool {
  return isTls;
}

/** Starts to connect to the current broker. Returns 0 or a cause. */
export function brokerOpen(): i32 {
  const entry = entryOf(current);
  return hal_stream_open(entry + 2, ((<u32>load<u8>(entry)) << 8) | load<u8>(entry, 1), <u32>isTls);
}

/** Makes the current broker the home. */
export function brokerWorks(): void {
  home = current;
}

/** Begins a new round at the home. */
export function brokerRewind(): void {
  current = home;
}

/** Moves on to the next broker. Returns true if that is the home, which ends a round. */
export function brokerNext(): bool {
  if (current == home) untried = ((1 << count) - 1) & ~(1 << home);
  current = home;
  if (untried == 0) return true;
  // Counts round the untried ones, and stops at a random one.
  for (let steps = (hal_random() >> 24) + 1; steps > 0; steps -= (untried >> current) & 1)
    current = current + 1 < count ? current + 1 : 0;
  untried &= ~(1 << current);
  return false;
}

function entryOf(index: u32): usize {
  let entry = TABLE;
  for (let skipped: u32 = 0; skipped < index; skipped += 1) entry = after(entry);
  return entry;
}
function after(entry: usize): usize {
  let at = entry + 2;
  while (load<u8>(at) != 0) at += 1;
  return at + 1;
}

/** Adds the words between commas, quotes and spaces. Returns false if it could not add one of them. */
function addAll(text: usize, length: i32): bool {
  let isValid = true;
  let from = 0;
  for (let at = 0; at <= length; at += 1) {
    const byte = at < length ? load<u8>(text + <usize>at) : 0;
    if (byte > 0x20 && byte != 0x22 && byte != 0x2c) continue;
    if (at > from && !add(text + <usize>from, at - from)) isValid = false;
    from = at + 1;
  }
  return isValid;
}

/** Adds `scheme://host`, or `scheme://host:port`. An IPv6 address is in brackets. */
function add(url: usize, length: i32): bool {
  const scheme = isTls ? "mqtts://" : "mqtt://";
  if (length == scheme.length || !startsWith(url, length, scheme)) return false;
  const end = url + <usize>length;
  const brackets: usize = load<u8>(url + <usize>scheme.length) == 0x5b ? 1 : 0;
  const host = url + <usize>scheme.length + brackets;
  let at = host;
  while (at < end && isHostCharacter(load<u8>(at), brackets != 0)) at += 1;
  const hostBytes = at - host;
  if (hostBytes == 0 || (brackets != 0 && (at == end || load<u8>(at) != 0x5d))) return false;
  const port = portOf(at + brackets, end);
  const entry = entryOf(count);
  if (port == 0 || count == BROKERS_MAX || entry + hostBytes + 3 > TABLE + TABLE_BYTES) return false;
  store<u8>(entry, <u8>(port >> 8));
  store<u8>(entry, <u8>port, 1);
  memory.copy(entry + 2, host, hostBytes);
  store<u8>(entry + hostBytes, 0, 2);
  if (!isKnown(entry, hostBytes + 3)) count += 1;
  return true;
}

function isHostCharacter(byte: u8, isInBrackets: bool): bool {
  const isLetter = <u32>(byte | 0x20) - 0x61 < 26;
  const isDigit = <u32>byte - 0x30 < 10;
  // The others are "-", "." and "_".
  return (
    isLetter || isDigit || byte == 0x2d || byte == 0x2e || byte == 0x5f || (byte == COLON && isInBrackets)
  );
}

/** Reads what follows the host. Returns 0 if that is not a port. */
function portOf(from: usize, end: usize): u32 {
  if (from == end) return isTls ? 8883 : 1883;
  if (load<u8>(from) != COLON) return 0;
  let port: u32 = 0;
  for (let at = from + 1; at < end; at += 1) {
    const digit = <u32>load<u8>(at) - 0x30;
    port = port * 10 + digit;
    if (digit > 9 || port > 0xffff) return 0;
  }
  return port;
}

function isKnown(entry: usize, bytes: usize): bool {
  for (let other = TABLE; other < entry; other = after(other)) {
    let same: usize = 0;
    while (same < bytes && load<u8>(other + same) == load<u8>(entry + same)) same += 1;
    if (same == bytes) return true;
  }
  return false;
}
