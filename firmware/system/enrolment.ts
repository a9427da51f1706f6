/**
 * The board's key, and its sealed link (host/gateway/devices/enrolment/sealed-links.ts draws the exchange).
 *
 *   off      flashed --first boot--> keyed --a site accepts it--> enrolled
 *
 * It belongs to the first site that accepts it, and obeys nobody else until it is flashed again. What it
 * keeps is in the boot record, so updates leave it alone.
 */
import { HandshakeKey, SealedKey } from "../../assembly/codec/keys.generated";
import { KIND_HANDSHAKE, KIND_SEALED, MESSAGE_BYTES_MAX } from "../../assembly/codec/schema.generated";
import { isSame } from "../../assembly/crypto/bytes";
import { aeadOpen, aeadSeal, aeadStart } from "../../assembly/crypto/chacha20-poly1305";
import {
  DH_BYTES,
  EPHEMERAL_SECRET,
  NOISE_BYTES,
  noiseAnswer,
  noiseFinish,
  noiseStart,
  PAYLOAD_BYTES,
  RECEIVE_KEY,
  SECOND_BYTES,
  SEND_KEY,
  STATIC_SECRET,
  THIRD_BYTES,
} from "../../assembly/crypto/noise";
import { TAG_BYTES } from "../../assembly/crypto/poly1305";
import { sha512Add, sha512AddByte, sha512End, sha512Start } from "../../assembly/crypto/sha512";
import { LINK_DOWN } from "../../assembly/errors/codes.generated";
import { bootNumber } from "./boot";
import { buildBytes, buildEnd, buildStart, buildUint } from "./build";
import { hal_chip_id, hal_now_us, hal_random } from "./hal";
import { parse, parseFind, parseLength, parsePointer, parseUint } from "./parse";
import { ENROLMENT, hasRecord, recordSave, WORK_BYTES, work } from "./update-record";

/** Behind the updates' memory: the handshake's state, and a message being sealed. */
export const ENROLMENT_BYTES: usize = NOISE_BYTES + MESSAGE_BYTES_MAX + TAG_BYTES;

/**
 * In the record: the standing, the secret, and the one-time code or, once enrolled, the hash of the site's
 * key.
 */
const SECRET: usize = ENROLMENT + 4;
const SECRET_BYTES: u32 = 28;
const TOKEN: usize = SECRET + SECRET_BYTES;
const FLASHED: u32 = 1;
const KEYED: u32 = 2;
const ENROLLED: u32 = 3;

const CLOSED: u8 = 0;
const GREETED: u8 = 1;
const ANSWERED: u8 = 2;
const SEALED: u8 = 3;
/** A Pico's dice add one weak bit a throw. */
const THROWS: u32 = 512;

let link: u8 = CLOSED;
/** The next nonce to use, and the lowest that is still taken. */
let sendCounter: u64 = 0;
let receiveCounter: u64 = 0;

/** This is a constant in a base without a boot record, whose compiler then drops all of this. */
export function hasKey(): bool {
  return hasRecord() && standing() != 0;
}
export function isEnrolled(): bool {
  return hasKey() && standing() == ENROLLED;
}

/** The flasher's random bytes and the board's own make the secret, so neither alone has to be good. */
export function enrolmentBoot(): void {
  if (standing() != FLASHED) return;
  memory.copy(work() + SECRET, freshSecret(), SECRET_BYTES);
  become(KEYED);
}

/** A hello is not sealed; as the prologue it is proved by the handshake. */
export function enrolmentGreeted(hello: usize, length: i32): void {
  noiseStart(noise(), hello, length);
  link = GREETED;
}

/** Takes the parsed `handshake`. Returns the length of the answer that it has built, or 0. */
export function enrolmentHandshake(): i32 {
  const bytes = parsePointer(parseFind(HandshakeKey.bytes));
  const length = <u32>parseLength(parseFind(HandshakeKey.bytes));
  if (link == ANSWERED && length == THIRD_BYTES) finish(bytes);
  if (link != GREETED || length != DH_BYTES) return 0;
  memory.copy(noise() + STATIC_SECRET, hashOf(work() + SECRET, SECRET_BYTES), DH_BYTES);
  memory.copy(noise() + EPHEMERAL_SECRET, freshSecret(), DH_BYTES);
  noiseAnswer(noise(), bytes, work() + TOKEN, buffer());
  link = ANSWERED;
  buildStart(KIND_HANDSHAKE);
  buildBytes(HandshakeKey.bytes, buffer(), SECOND_BYTES);
  return buildEnd();
}

/** Builds `sealed` around a message: its length, or the negative of a code. */
export function seal(message: usize, length: i32): i32 {
  if (link != SEALED) return -LINK_DOWN;
  memory.copy(buffer(), message, length);
  aeadStart(noise(), noise() + SEND_KEY, sendCounter, 0, 0);
  aeadSeal(noise(), buffer(), length);
  buildStart(KIND_SEALED);
  buildBytes(SealedKey.bytes, buffer(), length + TAG_BYTES);
  buildUint(SealedKey.counter, sendCounter);
  sendCounter += 1;
  return buildEnd();
}

/** Parses what the parsed `sealed` holds, as parse() does; 0 for one that is forged, or came before. */
export function unseal(): i32 {
  const text = parsePointer(parseFind(SealedKey.bytes));
  const length = <i32>parseLength(parseFind(SealedKey.bytes)) - <i32>TAG_BYTES;
  const counter = parseUint(SealedKey.counter);
  if (link != SEALED || length <= 0 || counter < receiveCounter) return 0;
  aeadStart(noise(), noise() + RECEIVE_KEY, counter, 0, 0);
  if (!aeadOpen(noise(), text, length)) return 0;
  receiveCounter = counter + 1;
  return parse(text, length);
}

function finish(third: usize): void {
  link = CLOSED;
  if (!noiseFinish(noise(), third)) return;
  const site = hashOf(third, DH_BYTES);
  if (standing() != ENROLLED) {
    memory.copy(work() + TOKEN, site, PAYLOAD_BYTES);
    become(ENROLLED);
  } else if (!isSame(site, work() + TOKEN, PAYLOAD_BYTES)) return;
  sendCounter = 0;
  receiveCounter = 0;
  link = SEALED;
}

/** Boot and time keep it from repeating where the dice are stuck. */
function freshSecret(): usize {
  store<u64>(buffer(), hal_chip_id());
  store<u64>(buffer(), hal_now_us(), 8);
  store<u32>(buffer(), bootNumber(), 16);
  sha512Start(noise());
  sha512Add(noise(), work() + SECRET, SECRET_BYTES);
  sha512Add(noise(), buffer(), 20);
  for (let count: u32 = 0; count < THROWS; count += 1) sha512AddByte(noise(), hal_random());
  return sha512End(noise());
}

function hashOf(from: usize, length: u32): usize {
  sha512Start(noise());
  sha512Add(noise(), from, length);
  return sha512End(noise());
}

function standing(): u32 {
  return load<u32>(work(), ENROLMENT);
}
function become(next: u32): void {
  store<u32>(work(), next, ENROLMENT);
  recordSave();
}
function noise(): usize {
  return work() + WORK_BYTES;
}
function buffer(): usize {
  return noise() + NOISE_BYTES;
}
