/** What must hold of a site's logs at the end. Each check yields what is violated. */
import type { LogRecord } from "../../gateway/ingest/record.ts";
import type { DeliveryRecord } from "./delivery-record.ts";
import type { SiteBoard } from "./site-board.ts";
import type { SiteReceiver } from "./site-receiver.ts";

/** What a gateway had at its end. */
export interface FinalState {
  readonly name: string;
  readonly records: readonly LogRecord[];
  readonly boards: readonly {
    readonly board: SiteBoard;
    readonly account: DeliveryRecord;
    /** Readings by the device's counter, and points in its history. */
    readonly counted: number;
    readonly charted: number;
  }[];
}

export function* checkGateway({ name, boards }: FinalState, isCopied: boolean): Generator<string> {
  for (const { board, account, counted, charted } of boards) {
    const wrong = board.ledger.judge(account, { isCopied });
    if (wrong !== undefined) yield `${wrong} at ${name}`;
    const logged = `readings of ${board.id}, and its log has ${account.readingsOnce}`;
    if (counted !== account.readingsOnce) yield `${name} counts ${counted} ${logged}`;
    if (charted !== account.readingsOnce) yield `the history of ${name} has ${charted} ${logged}`;
  }
}

/** All hold the same messages, and the same bytes of a later version. */
export function* checkSame(gateways: readonly FinalState[]): Generator<string> {
  const held = gateways.map(({ name, records, boards }) => ({
    name,
    items: new Set([
      ...boards.flatMap(({ board, account }) => account.keys.map((key) => `message ${board.id} ${key}`)),
      ...records.flatMap(({ body, stamp }) =>
        body.type === "unknown" ? [`record ${stamp} of type ${body.number} [${body.bytes}]`] : [],
      ),
    ]),
  }));
  for (const one of held)
    for (const other of held)
      for (const item of one.items)
        if (!other.items.has(item)) yield `${other.name} lacks ${item}, which ${one.name} has`;
}

export function* checkForwarded({ boards }: FinalState, receiver: SiteReceiver): Generator<string> {
  for (const { board, account } of boards)
    for (const key of account.keys) {
      const times = receiver.messages.get(`${board.id} ${key}`) ?? 0;
      // A successor that does not hear that forwarder cannot know what it sent. The report counts these.
      if (times > 1 && receiver.withOneCopy.has(`${board.id} ${key}`)) continue;
      if (times !== 1) yield `message ${board.id} ${key} was forwarded ${times} times`;
    }
}
