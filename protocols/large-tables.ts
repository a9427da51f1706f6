/**
 * A hello lists an app's metrics and commands, and a report names and describes each state. For a large app neither
 * fits into a message, and a board has no RAM for longer messages. Such an app's hello therefore has empty lists, and
 * the gateway fetches the tables before it answers. Reports then need only the values, and still fit into one message.
 *
 * ```
 *   board                                   gateway
 *     ├─ hello, with LARGE_TABLES_MAJOR ─────►│  held back
 *     │◄─────────────────── appData: head ────┤  asks for what follows the bytes that it has
 *     ├─ appData: head, piece ───────────────►│  again, until a piece is short
 *     │◄───────────────────────── welcome ────┤
 *
 *   head     u8 TABLES_DATA_TYPE, u8 0, u16 offset, u32 the hello's session, u32 from the board: the tables' CRC-32
 *   tables   four lists, each after its count as u8, and then the descriptions (state-descriptions.ts)
 *              metric     name, unit
 *              command    name
 *              argument   u8 1 for a string, f64 low, f64 high, u8 its command's index, name
 *              entry      u8 1 boolean, 2 number or 3 string, name
 *   values   u32 the tables' CRC-32, then for each entry a u8, an f64 or a string
 * ```
 *
 * Numbers are little-endian, and a string follows its length as u8. Tables that the gateway has already cost one round
 * trip. If a message is lost, the board repeats its hello, and the transfer goes on where it was.
 * The board's side is firmware/system/large-tables.ts.
 */
import { crc32 } from "./crc.ts";
import type { AppData, Hello, Message, Shadow, Value } from "./messages.generated.ts";
import {
  type AppLabels,
  eventsIn,
  labelsIn,
  type StateDescription,
  statesDescribedIn,
} from "./state-descriptions.ts";
import { LIMITS, PROTOCOL_MAJOR } from "./table.ts";

/** What large tables say beyond the lists of a hello. */
export interface AppTables {
  readonly states: readonly StateDescription[];
  readonly labels?: AppLabels | undefined;
  readonly events?: readonly string[] | undefined;
}

/** A hello as the rest of the gateway sees it. With `tables`, its lists may be longer than a message allows. */
export interface WholeHello extends Hello {
  readonly arguments?: readonly (NonNullable<Hello["arguments"]>[number] & { readonly isText?: boolean })[];
  readonly tables?: AppTables;
}

export type TableStep =
  | { readonly type: "send"; readonly message: AppData }
  | { readonly type: "deliver"; readonly message: WholeHello | Shadow }
  /** The message is repeated or late. */
  | { readonly type: "ignore" }
  /** A report belongs to tables that this side lacks. */
  | { readonly type: "needs-hello" }
  | { readonly type: "damaged" };

interface Tables {
  readonly checksum: number;
  readonly lists: Pick<WholeHello, "metrics" | "commands" | "arguments" | "tables">;
  readonly entries: readonly { readonly key: string; readonly type: number }[];
}

const HEAD = { offset: 2, session: 4, checksum: 8, bytes: 12 };
/** Full tables with the longest names have 18,340 bytes. Longer ones count as damaged. */
const TABLES_BYTES_MAX = 20_480;
const BOOLEAN = 1;
const NUMBER = 2;
const NOTHING = new Uint8Array(0);
const decoder = new TextDecoder();

/** Returns whether a message must pass through a TableReceiver. */
export function isOfLargeTables(message: Message): boolean {
  if (message.kind === "hello")
    return (
      message.major === LIMITS.LARGE_TABLES_MAJOR &&
      (message.capabilities & (1 << LIMITS.HAS_LARGE_TABLES_BIT)) !== 0
    );
  if (message.kind === "shadow") return message.values !== undefined;
  return message.kind === "appData" && message.bytes[0] === LIMITS.TABLES_DATA_TYPE;
}

/** Fetches the tables of one board, and completes its hellos and reports with them. */
export class TableReceiver {
  #held: { readonly hello: Hello; readonly sinceMs: number } | undefined;
  /** The pieces so far, and the checksum that the board has given for the whole. */
  #bytes = NOTHING;
  #checksum = 0;
  #tables: Tables | undefined;

  take(message: Message, monotonicMs: number): TableStep {
    try {
      if (message.kind === "shadow") return this.#takeReport(message);
      if (message.kind === "appData") return this.#takePiece(message.bytes, monotonicMs);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      this.#bytes = NOTHING;
      return { type: "damaged" };
    }
    if (message.kind !== "hello") return { type: "ignore" };
    this.#held = { hello: message, sinceMs: monotonicMs };
    return this.#request(message);
  }

  #request({ session }: Hello): TableStep {
    const head = new DataView(new ArrayBuffer(HEAD.bytes));
    head.setUint8(0, LIMITS.TABLES_DATA_TYPE);
    head.setUint16(HEAD.offset, this.#bytes.length, true);
    head.setUint32(HEAD.session, session, true);
    return { type: "send", message: { kind: "appData", bytes: new Uint8Array(head.buffer) } };
  }

  #takePiece(bytes: Uint8Array, monotonicMs: number): TableStep {
    const head = new Cursor(bytes).view(HEAD.bytes);
    const offset = head.getUint16(HEAD.offset, true);
    if (this.#held?.hello.session !== head.getUint32(HEAD.session, true) || offset !== this.#bytes.length)
      return { type: "ignore" };
    const { hello, sinceMs } = this.#held;
    const checksum = head.getUint32(HEAD.checksum, true);
    if (offset > 0 && checksum !== this.#checksum) {
      this.#bytes = NOTHING;
      return this.#request(hello);
    }
    const piece = bytes.subarray(HEAD.bytes);
    this.#checksum = checksum;
    this.#bytes = Uint8Array.from([...this.#bytes, ...piece]);
    if (this.#bytes.length > TABLES_BYTES_MAX) throw new RangeError("The tables are too long.");
    if (piece.length === LIMITS.TABLES_PIECE_BYTES) return this.#request(hello);
    if (crc32(this.#bytes) !== checksum) throw new RangeError("The checksum is wrong.");
    if (this.#tables?.checksum !== checksum) this.#tables = readTables(new Cursor(this.#bytes), checksum);
    this.#held = undefined;
    // The hello's uptime dates all readings of its boot, and is taken to be that of this moment.
    const uptimeUs = hello.uptimeUs + Math.round((monotonicMs - sinceMs) * 1000);
    return { type: "deliver", message: { ...hello, ...this.#tables.lists, major: PROTOCOL_MAJOR, uptimeUs } };
  }

  #takeReport({ values = NOTHING, ...report }: Shadow): TableStep {
    const cursor = new Cursor(values);
    const checksum = cursor.view(4).getUint32(0, true);
    if (this.#tables?.checksum !== checksum) return { type: "needs-hello" };
    const entries = this.#tables.entries.map(({ key, type }) => ({ key, value: cursor.value(type) }));
    return { type: "deliver", message: { ...report, entries } };
  }
}

function readTables(cursor: Cursor, checksum: number): Tables {
  const name = (): string => cursor.string(LIMITS.NAME_BYTES_MAX);
  const metrics = cursor.list(LIMITS.LARGE_METRICS_MAX, () => ({
    name: name(),
    unit: cursor.string(LIMITS.UNIT_BYTES_MAX),
  }));
  const commands = cursor.list(LIMITS.LARGE_COMMANDS_MAX, name);
  const declared = cursor.list(LIMITS.LARGE_DECLARED_ARGS_MAX, () => ({
    isText: cursor.byte() === 1,
    low: cursor.number(),
    high: cursor.number(),
    command: cursor.byte(),
    name: name(),
  }));
  const entries = cursor.list(LIMITS.LARGE_SHADOW_ENTRIES_MAX, () => ({ type: cursor.byte(), key: name() }));
  const descriptions = cursor.rest;
  const states = statesDescribedIn({ entries: entries.map(({ key }) => ({ key, value: 0 })), descriptions });
  const tables = {
    states,
    labels: labelsIn(descriptions, metrics, commands),
    events: eventsIn(descriptions),
  };
  const lists = { metrics, commands: commands.map((one) => ({ name: one })), arguments: declared, tables };
  return { checksum, lists, entries };
}

/** Each method throws a RangeError at the end of the bytes, or beyond its limit. */
class Cursor {
  rest: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.rest = bytes;
  }

  view(length: number): DataView {
    const { rest } = this;
    if (length > rest.length) throw new RangeError("The bytes end too early.");
    this.rest = rest.subarray(length);
    return new DataView(rest.buffer, rest.byteOffset, length);
  }
  byte(max = 255): number {
    const byte = this.view(1).getUint8(0);
    if (byte > max) throw new RangeError(`${byte} is above ${max}.`);
    return byte;
  }
  number(): number {
    return this.view(8).getFloat64(0, true);
  }
  string(bytesMax: number): string {
    return decoder.decode(this.view(this.byte(bytesMax)));
  }
  list<Item>(countMax: number, read: () => Item): Item[] {
    return Array.from({ length: this.byte(countMax) }, read);
  }
  value(type: number): Value {
    if (type === BOOLEAN) return this.byte() !== 0;
    return type === NUMBER ? this.number() : this.string(LIMITS.TEXT_VALUE_BYTES_MAX);
  }
}
