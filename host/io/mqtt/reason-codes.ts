/** Reason codes of MQTT 5 (section 2.4), as far as they say what to do with a publish or a connection. */
import type { ErrorCode } from "../../../protocols/table.ts";

export const REASON = {
  unspecified: 0x80,
  malformed: 0x81,
  protocolError: 0x82,
  versionUnsupported: 0x84,
  idInvalid: 0x85,
  notAuthorized: 0x87,
  busy: 0x89,
  banned: 0x8a,
  shuttingDown: 0x8b,
  methodUnknown: 0x8c,
  keepAliveOver: 0x8d,
  takenOver: 0x8e,
  filterInvalid: 0x8f,
  topicInvalid: 0x90,
  idInUse: 0x91,
  receiveMaximum: 0x93,
  aliasInvalid: 0x94,
  packetTooLarge: 0x95,
  rateTooHigh: 0x96,
  quotaExceeded: 0x97,
  administrative: 0x98,
  payloadInvalid: 0x99,
} as const;

const TEXTS: Readonly<Record<number, string>> = {
  [REASON.notAuthorized]: "not authorized",
  [REASON.busy]: "server busy",
  [REASON.takenOver]: "session taken over",
  [REASON.topicInvalid]: "topic name invalid",
  [REASON.receiveMaximum]: "receive maximum exceeded",
  [REASON.packetTooLarge]: "packet too large",
  [REASON.rateTooHigh]: "message rate too high",
  [REASON.quotaExceeded]: "quota exceeded",
  [REASON.payloadInvalid]: "payload format invalid",
};

export function reasonText(reason: number): string {
  return TEXTS[reason] ?? `reason code 0x${reason.toString(16)}`;
}

/** The same packet may be taken later. */
export function isTemporary(reason: number): boolean {
  return (
    reason === REASON.busy ||
    reason === REASON.receiveMaximum ||
    reason === REASON.rateTooHigh ||
    reason === REASON.quotaExceeded
  );
}

/** The gateway refused a message for a reason that passes, so the broker makes the sender repeat it. */
export function isStoredLater(code: ErrorCode): boolean {
  return code === "QUEUE_FULL" || code === "DISK_FULL" || code === "LINK_DOWN";
}

export function isSize(reason: number): boolean {
  return reason === REASON.packetTooLarge;
}

/** It is this packet that is not wanted, now and later. */
export function isAboutPacket(reason: number): boolean {
  return (
    reason === REASON.notAuthorized ||
    reason === REASON.topicInvalid ||
    reason === REASON.packetTooLarge ||
    reason === REASON.payloadInvalid
  );
}
