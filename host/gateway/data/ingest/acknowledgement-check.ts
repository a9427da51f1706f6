/**
 * Asserts the main promise at the last moment: what a message to a device acknowledges is on this disk.
 *
 * The check shares no bookkeeping with the code that acknowledges. It sees only the records that are appended, how
 * far the log is synced, and the messages that are sent. A breach is a fault of this program, so the message is
 * withheld, and an uncaught error ends the process, the test or the simulation. The device still has its readings.
 */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Message } from "../../../../protocols/messages.generated.ts";
import type { IngestOptions } from "./ingest-options.ts";
import type { Entry } from "./log-appender.ts";
import { isAfter, type Numbered, type Session, type Watermark } from "./session.ts";

/** What the log has of one session. */
interface Ledger {
  /** The highest watermark on the disk. */
  synced: Watermark;
  /** The records that are not known to be synced, oldest first. DEVICE_PENDING_MAX limits its messages. */
  readonly unsynced: Entry[];
  /** The offset of the last message from the board's backlog. */
  backlogOffset: number;
}

/** Returns `options.send` with the assertion in front of it. */
export function checkedSend(
  { appender, clock, send }: IngestOptions,
  sessions: ReadonlyMap<string, Session>,
): IngestOptions["send"] {
  const ledgers = new WeakMap<Session, Ledger>();

  function ledgerOf(session: Session): Ledger {
    let ledger = ledgers.get(session);
    if (ledger === undefined) {
      // A session begins with nothing, or with what the state has read from the disk.
      const synced = { boot: session.durableBoot, seq: session.durableSeq };
      ledger = { synced, unsynced: [], backlogOffset: -1 };
      ledgers.set(session, ledger);
    }
    const { unsynced } = ledger;
    while (unsynced[0] !== undefined && unsynced[0].offset < appender.log.syncedEnd) {
      const watermark = watermarkOf(unsynced.shift() as Entry);
      if (watermark !== undefined && isAfter(watermark, ledger.synced)) ledger.synced = watermark;
    }
    return ledger;
  }

  function isOnDisk(session: Session, message: Message): boolean {
    if (message.kind === "backlog") return ledgerOf(session).backlogOffset < appender.log.syncedEnd;
    const acknowledges = message.kind === "durableAck" || (message.kind === "welcome" && message.code === 0);
    return !acknowledges || !isAfter(message, ledgerOf(session).synced);
  }

  appender.onAppend = (entry) => {
    if (entry.session !== undefined) return void ledgerOf(entry.session).unsynced.push(entry);
    // Only the numbered messages of a backlog are appended without a session.
    const session = watermarkOf(entry) && sessions.get(entry.device);
    if (session !== undefined) ledgerOf(session).backlogOffset = entry.offset;
  };

  return (device, message) => {
    const session = sessions.get(device);
    if (session === undefined || isOnDisk(session, message)) return send(device, message);
    const text = `A ${message.kind} for ${device} would have acknowledged messages that are not on disk. Please report this fault.`;
    // Whatever is thrown here and now would count as the fault of the device's message.
    clock.alarm(0, () => {
      throw new TardigradeError("INTERNAL", text);
    });
  };
}

function watermarkOf({ body }: Entry): Watermark | undefined {
  if (body.type === "hello") return { boot: body.boot, seq: body.seq };
  if (body.type === "gap") return { boot: body.gap.toBoot, seq: body.gap.to };
  if (body.type !== "message" && body.type !== "later") return undefined;
  const { boot, seq } = body.message as Numbered;
  return seq > 0 ? { boot, seq } : undefined;
}
