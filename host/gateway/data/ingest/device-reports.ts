/** What ingest reports of devices whose messages it took, in sentences that say what to do. */
import type { Hello } from "../../../../protocols/messages.generated.ts";
import type { ErrorCode } from "../../../../protocols/table.ts";
import type { Report } from "../../../model/ports.ts";
import type { Gap } from "./record.ts";
import { chipIdOf, isOtherBoard, isOtherJournal, type Session } from "./session.ts";

export function driftReport(device: string, aheadMs: number): Report {
  const message = `The timestamps of ${device} are ${aheadMs} ms ahead of this gateway's clock. The gateway stores its messages but ignores those timestamps. If the gateway's clock was set back, or the device came from another gateway, this ends by itself. Otherwise, restart the device so that it asks for the time again.`;
  return { component: "ingest", device, message, context: { aheadMs } };
}

export function gapText(device: string, { boot, from, toBoot, to, reason }: Gap): string {
  const upTo = toBoot === boot ? to : `${to} of boot ${toBoot}`;
  return `${device} may have lost the messages from number ${from} of boot ${boot} to number ${upTo} (${reason}).`;
}

/** The device of a session is another one, or has lost its memory. */
export function replacedReport(
  session: Session,
  hello: Hello,
): readonly [code: ErrorCode, device: string, message: string] {
  const { device, chipId, helloBoot } = session;
  if (isOtherBoard(session, hello)) {
    const message = `A different board now uses the name ${device}: chip ${chipIdOf(hello)} replaced chip ${chipId}. Its readings are added to the same history.`;
    return ["BOARD_REPLACED", device, message];
  }
  // Only the same chip id shows that this is still the old board. A virtual board has none.
  if (isOtherJournal(session, hello) && (chipId === "" || chipId !== chipIdOf(hello))) {
    const message = `A new or erased board now uses the name ${device}. Its readings are added to the same history.`;
    return ["BOARD_REPLACED", device, message];
  }
  const sign = hello.boot < helloBoot ? `went back from ${helloBoot} to ${hello.boot}` : "has started again";
  const message = `The boot counter of ${device} ${sign}, probably because its flash was erased. The gateway treats it as a replacement, and adds its readings to the same history.`;
  return ["BOOT_STALE", device, message];
}
