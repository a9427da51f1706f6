/** What must hold of a site's logs at the end. Each check yields what is violated. */
import { decodeRecord, isCarried, type LogRecord } from "../../../gateway/data/ingest/record.ts";
import type { RawPoint } from "../../../store/history/history.ts";
import { openSegmentLog } from "../../../store/segment-log.ts";
import type { SimulatedNode } from "../../tools/site/node.ts";
import { DeliveryRecord } from "./delivery-record.ts";
import { SEGMENT_BYTES } from "./gateways.ts";
import { METER_METRIC, type SimulatedMeter } from "./simulated-meter.ts";
import type { SiteBoard } from "./site-board.ts";
import type { SiteReceiver } from "./site-receiver.ts";

const READ_BYTES = 1024 * 1024;
const ALL_TIME = { fromMs: 0, toMs: 8e15 };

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
  readonly meters: readonly { readonly meter: SimulatedMeter; readonly points: readonly RawPoint[] }[];
}

/** Reads a gateway's counters and histories, shuts it down gracefully, and reads its log. */
export async function closeAndRead(
  node: SimulatedNode,
  ownBoards: readonly SiteBoard[],
  ownMeters: readonly SimulatedMeter[],
): Promise<FinalState> {
  const { name, gateway, host } = node;
  await gateway.settled();
  const counts = ownBoards.map((board) => {
    const summary = gateway.device(board.id);
    const query = { ...ALL_TIME, device: board.id, limit: 10_000, resolution: "hour" } as const;
    const hours = (summary?.metrics ?? []).flatMap(({ name: metric }) =>
      gateway.history({ ...query, metric }),
    );
    const charted = hours.reduce((sum, { count = 1 }) => sum + count, 0);
    return { board, counted: summary?.counts.readings ?? 0, charted };
  });
  const meters = ownMeters.map((meter) => {
    const query = { ...ALL_TIME, device: meter.id, metric: METER_METRIC, limit: Number.POSITIVE_INFINITY };
    return { meter, points: host?.history.raw(host.state, query).points ?? [] };
  });
  await gateway.close();
  const records = await readLog(node);
  const boards = counts.map((one) => ({ ...one, account: new DeliveryRecord(records, one.board.id) }));
  return { name, records, boards, meters };
}

/** Each node has every reading that a third-party device saw acknowledged, and it was forwarded. */
export function* checkMeters(gateways: readonly FinalState[], receiver: SiteReceiver): Generator<string> {
  const textOf = (points: readonly RawPoint[] = []): string =>
    points
      .map(({ value }) => value)
      .sort()
      .join();
  for (const { name, meters } of gateways)
    for (const [index, { meter, points }] of meters.entries()) {
      const wrong = meter.judge(points.map(({ value }) => value));
      if (wrong !== undefined) yield `${wrong} at ${name}`;
      if (textOf(points) !== textOf(gateways[0]?.meters[index]?.points))
        yield `${name} and ${gateways[0]?.name} have different histories of ${meter.id}`;
    }
  for (const { meter } of gateways[0]?.meters ?? []) {
    const forwarded = [...receiver.readings].filter(([key]) => key.startsWith(`${meter.id} `));
    const wrong = meter.judge(forwarded.flatMap(([, values]) => values));
    if (wrong !== undefined) yield `${wrong} at the receiver`;
    for (const [key] of forwarded) {
      const times = receiver.messages.get(key) ?? 0;
      if (times > 1 && !receiver.withOneCopy.has(key)) yield `message ${key} was forwarded ${times} times`;
    }
  }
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

async function readLog({ storage: { disk }, process: { clock } }: SimulatedNode): Promise<LogRecord[]> {
  const log = await openSegmentLog({ disk, folder: "log", clock, segmentBytes: SEGMENT_BYTES });
  const records: LogRecord[] = [];
  for (let next = log.start; next < log.syncedEnd;) {
    const page = await log.read(next, READ_BYTES);
    if (page.records.length === 0) break;
    for (const { payload } of page.records) if (!isCarried(payload)) records.push(decodeRecord(payload));
    next = page.next;
  }
  await log.close();
  return records;
}
