/** As much of Sparkplug B's payload as an edge node with readings needs (Sparkplug 3.0, chapter 6). */
import protobuf from "protobufjs/light.js";

export const DATA_TYPE = { int64: 4, double: 10, boolean: 11, string: 12 } as const;

export interface Metric {
  readonly name?: string;
  readonly alias?: number;
  readonly timestamp?: number;
  readonly datatype?: number;
  readonly isHistorical?: boolean;
  readonly isNull?: boolean;
  readonly properties?: {
    readonly keys: readonly string[];
    readonly values: readonly { readonly type: number; readonly stringValue: string }[];
  };
  readonly longValue?: number;
  readonly doubleValue?: number;
  readonly booleanValue?: boolean;
  readonly stringValue?: string;
}

export interface Payload {
  readonly timestamp?: number;
  readonly metrics: readonly Metric[];
  readonly seq?: number;
}

const one = (id: number, type: string) => ({ id, type });
const many = (id: number, type: string) => ({ id, type, rule: "repeated" });
/** In proto2 a field that is 0 or false is still sent. */
const message = (fields: Record<string, protobuf.IField>) => ({ fields, edition: "proto2" });

const PAYLOAD = protobuf.Root.fromJSON({
  nested: {
    Payload: message({ timestamp: one(1, "uint64"), metrics: many(2, "Metric"), seq: one(3, "uint64") }),
    Metric: message({
      name: one(1, "string"),
      alias: one(2, "uint64"),
      timestamp: one(3, "uint64"),
      datatype: one(4, "uint32"),
      isHistorical: one(5, "bool"),
      isNull: one(7, "bool"),
      properties: one(9, "PropertySet"),
      longValue: one(11, "uint64"),
      doubleValue: one(13, "double"),
      booleanValue: one(14, "bool"),
      stringValue: one(15, "string"),
    }),
    PropertySet: message({ keys: many(1, "string"), values: many(2, "PropertyValue") }),
    PropertyValue: message({ type: one(1, "uint32"), stringValue: one(8, "string") }),
  },
}).lookupType("Payload");

export function encodePayload(payload: Payload): Uint8Array {
  return PAYLOAD.encode(payload).finish();
}

/** Without metrics where it is none. */
export function decodePayload(bytes: Uint8Array): Payload {
  try {
    return PAYLOAD.toObject(PAYLOAD.decode(bytes), { longs: Number, arrays: true }) as Payload;
  } catch {
    return { metrics: [] };
  }
}
