/** Formats that LoRaWAN servers and others put around a device's bytes: JSON, base64 and ISO 8601. */

/**
 * The value at a path such as `uplink_message.frm_payload` or `rxInfo.0.rssi`: a text without its quotes,
 * anything else as it is written. Null when there is none. Written for messages that a JSON library made; it
 * does not check the rest of the text.
 */
export function jsonAt(json: string, path: string): string | null {
  const keys = path.split(".");
  let at = space(json, 0);
  for (let index = 0; index < keys.length; ++index) {
    at = member(json, at, keys[index]);
    if (at < 0) return null;
  }
  const end = valueEnd(json, at);
  // At least a bracket follows a value, unless the message was cut off.
  if (end >= json.length) return null;
  if (json.charCodeAt(at) == 0x22) return unescaped(json.substring(at + 1, end - 1));
  return json.substring(at, end).trimEnd();
}

/**
 * Returns the number at a path, which may be in a string and have a unit behind it. Returns NaN if there is
 * none, or if only a part of it could be read, as in "21,5" or "12:30".
 */
export function jsonNumber(json: string, path: string): f64 {
  const text = jsonAt(json, path);
  return text === null || text.length == 0 || hasSeveralParts(text.trim()) ? NaN : F64.parseFloat(text);
}

function hasSeveralParts(text: string): bool {
  if (text.startsWith("0x") || text.startsWith("0X")) return true;
  let at = text.startsWith("-") || text.startsWith("+") ? 1 : 0;
  while (isDigit(text.charCodeAt(at))) ++at;
  if (text.charAt(at) == ".") ++at;
  while (isDigit(text.charCodeAt(at))) ++at;
  return isDigit(text.charCodeAt(at + 1)) && ",.:-/'_ \u00a0\u202f".includes(text.charAt(at));
}

/** Bytes of base64, with either alphabet; what is none of its letters is skipped. */
export function base64(text: string): Uint8Array {
  const bytes = new Uint8Array(((text.length + 3) >> 2) * 3);
  let bits: u32 = 0;
  let held = 0;
  let length = 0;
  for (let at = 0; at < text.length; ++at) {
    const sextet = sextetOf(text.charCodeAt(at));
    if (sextet < 0) continue;
    bits = (bits << 6) | <u32>sextet;
    held += 6;
    if (held < 8) continue;
    held -= 8;
    bytes[length++] = <u8>(bits >> held);
  }
  return bytes.slice(0, length);
}

const ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/** Bytes as base64, for a message to a network's server. */
export function base64Text(bytes: Uint8Array): string {
  let text = "";
  for (let at = 0; at < bytes.length; at += 3) {
    const left = bytes.length - at;
    const bits =
      ((<u32>bytes[at]) << 16) |
      (left > 1 ? (<u32>bytes[at + 1]) << 8 : 0) |
      (left > 2 ? <u32>bytes[at + 2] : 0);
    text += ALPHABET.charAt(bits >> 18) + ALPHABET.charAt((bits >> 12) & 63);
    text += left > 1 ? ALPHABET.charAt((bits >> 6) & 63) : "=";
    text += left > 2 ? ALPHABET.charAt(bits & 63) : "=";
  }
  return text;
}

/** Milliseconds since 1970 of an ISO 8601 time, UTC where it names no zone; NaN for anything else. */
export function isoTime(text: string): f64 {
  if (text.charCodeAt(4) != 0x2d || text.charCodeAt(13) != 0x3a) return NaN;
  const hasSeconds = text.charCodeAt(16) == 0x3a;
  const hour = digits(text, 11, 2);
  const minute = digits(text, 14, 2);
  const second = hasSeconds ? digits(text, 17, 2) : 0;
  const seconds = hour * 3600 + minute * 60 + second;
  // A leap second is number 60, and 24:00:00 is the end of the day.
  if ((hour | minute | second) < 0 || minute > 59 || second > 60 || seconds > 86400) return NaN;
  let ms = seconds * 1000;
  let at = hasSeconds ? 19 : 16;
  if (hasSeconds && (text.charCodeAt(at) == 0x2e || text.charCodeAt(at) == 0x2c)) {
    for (let unit = 100; isDigit(text.charCodeAt(++at)); unit /= 10) ms += digits(text, at, 1) * unit;
  }
  const days = daysSince1970(digits(text, 0, 4), digits(text, 5, 2), digits(text, 8, 2));
  return days * 86400000 + <f64>ms - offsetMinutes(text.substring(at).trim()) * 60000;
}

/** Returns NaN for a date that the calendar does not have. */
function daysSince1970(year: i32, month: i32, day: i32): f64 {
  if (year < 1 || month < 1 || month > 12 || day < 1) return NaN;
  const days = firstDayOf(year, month) + day - 1;
  return days < firstDayOf(year, month + 1) ? <f64>days : NaN;
}

/** Counts the year from March on, so that a leap day is its last. Month 13 is the next January. */
function firstDayOf(year: i32, month: i32): i32 {
  if (month <= 2) year -= 1;
  const dayOfYear = (153 * (month + (month > 2 ? -3 : 9)) + 2) / 5;
  return year * 365 + year / 4 - year / 100 + year / 400 + dayOfYear - 719468;
}

/** Returns NaN for a zone that has only a name, such as CEST. A name behind the offset is ignored. */
function offsetMinutes(zone: string): f64 {
  let at = zone.startsWith("UTC") || zone.startsWith("GMT") ? 3 : 0;
  const sign = zone.charAt(at);
  if (sign == "" || sign == "Z" || sign == "z") return 0;
  if (sign != "+" && sign != "-") return NaN;
  const hours = digits(zone, at + 1, 2);
  const hasColon = zone.charCodeAt(at + 3) == 0x3a;
  at += hasColon ? 4 : 3;
  const minutes = hasColon || isDigit(zone.charCodeAt(at)) ? digits(zone, at, 2) : 0;
  if ((hours | minutes) < 0 || hours > 23 || minutes > 59) return NaN;
  return <f64>((hours * 60 + minutes) * (sign == "+" ? 1 : -1));
}

/** Returns -1 unless there are `count` digits. */
function digits(text: string, at: i32, count: i32): i32 {
  let number = 0;
  for (let end = at + count; at < end; ++at) {
    if (!isDigit(text.charCodeAt(at))) return -1;
    number = number * 10 + text.charCodeAt(at) - 0x30;
  }
  return number;
}

function isDigit(char: i32): bool {
  return char >= 0x30 && char <= 0x39;
}

function sextetOf(char: i32): i32 {
  if (char >= 0x41 && char <= 0x5a) return char - 0x41;
  if (char >= 0x61 && char <= 0x7a) return char - 0x61 + 26;
  if (isDigit(char)) return char - 0x30 + 52;
  if (char == 0x2b || char == 0x2d) return 62;
  return char == 0x2f || char == 0x5f ? 63 : -1;
}

function space(json: string, at: i32): i32 {
  while (at < json.length && json.charCodeAt(at) <= 0x20) ++at;
  return at;
}

/** Position of the member's value in the object or list that begins at `at`; below 0 when there is none. */
function member(json: string, at: i32, key: string): i32 {
  const open = at < json.length ? json.charCodeAt(at) : 0;
  const isList = open == 0x5b;
  if (!isList && open != 0x7b) return -1;
  at = space(json, at + 1);
  for (let index = 0; at < json.length; ++index) {
    const char = json.charCodeAt(at);
    if (char == 0x5d || char == 0x7d) return -1;
    let isWanted = isList && index.toString() == key;
    if (!isList) {
      const end = valueEnd(json, at);
      isWanted = unescaped(json.substring(at + 1, end - 1)) == key;
      // Behind the colon.
      at = space(json, space(json, end) + 1);
    }
    if (isWanted) return at;
    at = space(json, valueEnd(json, at));
    if (at < json.length && json.charCodeAt(at) == 0x2c) at = space(json, at + 1);
  }
  return -1;
}

/** Behind the value that begins at `at`. */
function valueEnd(json: string, at: i32): i32 {
  let depth = 0;
  for (; at < json.length; ++at) {
    const char = json.charCodeAt(at);
    if (char == 0x22) {
      for (++at; at < json.length && json.charCodeAt(at) != 0x22; ++at) if (json.charCodeAt(at) == 0x5c) ++at;
      if (depth == 0) return at + 1;
    } else if (char == 0x5b || char == 0x7b) ++depth;
    else if (char == 0x5d || char == 0x7d) {
      if (depth == 0) return at;
      if (--depth == 0) return at + 1;
    } else if (char == 0x2c && depth == 0) return at;
  }
  return at;
}

function unescaped(text: string): string {
  if (text.indexOf("\\") < 0) return text;
  let plain = "";
  for (let at = 0; at < text.length; ++at) {
    if (text.charCodeAt(at) != 0x5c) {
      plain += text.charAt(at);
      continue;
    }
    const char = text.charCodeAt(++at);
    if (char == 0x75) {
      plain += String.fromCharCode(<i32>U32.parseInt(text.substring(at + 1, at + 5), 16));
      at += 4;
    } else if (char == 0x6e) plain += "\n";
    else if (char == 0x74) plain += "\t";
    else if (char == 0x72) plain += "\r";
    else if (char == 0x62) plain += "\b";
    else if (char == 0x66) plain += "\f";
    else plain += text.charAt(at);
  }
  return plain;
}
