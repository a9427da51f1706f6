/**
 * A board that has nothing new to say about itself opens its session with the message `shortHello`. The gateway makes the
 * long form from its last copies.
 *
 * The checksum is the CRC-32 of the encoded hello, shadow, pins and update status in that order, as far as the board sends
 * them. All that differs from one session to the next is 0 or absent in them. firmware/system/checksum.ts is the board's side.
 */
import { crc32 } from "./crc.ts";
import { encodeMessage } from "./message.ts";
import type { Hello, Message, PinStatus, Shadow, ShortHello, UpdateStatus } from "./messages.generated.ts";
import { LIMITS, RESET_REASONS } from "./table.ts";

/** What a board has said last about itself. */
export interface Opening {
  readonly hello: Hello;
  readonly shadow?: Shadow;
  readonly pinStatus?: PinStatus;
  readonly updateStatus?: UpdateStatus;
}

const HAS_BACKLOG = 1 << LIMITS.HAS_BACKLOG_BIT;
const NO_SESSION = { boot: 0, session: 0, uptimeUs: 0, oldestBoot: 0, oldestSeq: 0, reason: 0 } as const;

/** Returns what the short hello stands for, or undefined if the board has changed since `last`. */
export function longFormOf(short: ShortHello, last: Opening): Opening | undefined {
  const { kind: _kind, checksum, backlog, ...session } = short;
  const { lostBoot: _boot, lostTo: _to, powerCuts: _cuts, ...lasting } = last.hello;
  const isSameBoot = short.boot === lasting.boot;
  const capabilities = (lasting.capabilities & ~HAS_BACKLOG) >>> 0;
  const shadow = last.shadow && withoutTimes(last.shadow, isSameBoot);
  const updateStatus = last.updateStatus && { ...last.updateStatus, request: 0 };
  const summed: readonly (Message | undefined)[] = [
    { ...lasting, ...NO_SESSION, capabilities },
    shadow && { ...shadow, version: 0 },
    last.pinStatus && { ...last.pinStatus, boot: 0, uptimeUs: 0 },
    updateStatus,
  ];
  if (summed.reduce((crc, one) => (one ? crc32(encodeMessage(one), crc) : crc), 0) !== checksum)
    return undefined;
  // Only the end of a power-down begins a boot with a short hello.
  const reason = isSameBoot ? lasting.reason : RESET_REASONS.indexOf("software");
  return {
    hello: {
      ...lasting,
      ...session,
      reason,
      capabilities: (capabilities | (backlog ? HAS_BACKLOG : 0)) >>> 0,
    },
    ...(shadow && { shadow }),
    ...(last.pinStatus && { pinStatus: { ...last.pinStatus, boot: short.boot, uptimeUs: short.uptimeUs } }),
    ...(updateStatus && { updateStatus }),
  };
}

/** The times of the app's own changes are uptimes, and end with their boot. */
function withoutTimes({ hlc: _hlc, changes, ...rest }: Shadow, isSameBoot: boolean): Shadow {
  return isSameBoot && changes ? { ...rest, changes } : rest;
}
