/** The last discovery message of each topic, from any node of the site. devices/links/descriptions.ts writes them. */
import { crc32 } from "../../../../protocols/crc.ts";
import type { StateReader, StateTransaction } from "../../../store/state-store.ts";
import { decodeJson, encodeJson } from "./checkpoint.ts";

const PREFIX = "gateway/description/";
/** "0" is the character after "/". */
const END = "gateway/description0";
const KEY_CHARS = 256;

export interface Description {
  readonly topic: string;
  /** It is empty if the device has withdrawn its description. */
  readonly text: string;
}

interface Stamped extends Description {
  readonly stamp: string;
}

/** Another node's record can arrive late, so the higher stamp wins. */
export function applyDescription(transaction: StateTransaction, json: string, stamp: bigint): void {
  const { topic, text } = JSON.parse(json) as Description;
  if (BigInt(storedDescription(transaction, topic)?.stamp ?? -1) < stamp)
    transaction.put(keyOf(topic), encodeJson({ topic, text, stamp: String(stamp) }));
}

export function storedDescription(state: StateReader, topic: string): Stamped | undefined {
  return decodeJson(state.get(keyOf(topic))) as Stamped | undefined;
}

/** Returns them in the order of their arrival, because a device's first description gives it its address. */
export function storedDescriptions(state: StateReader): Description[] {
  return [...state.range({ from: PREFIX, to: END })]
    .map(([, value]) => decodeJson(value) as Stamped)
    .sort((a, b) => Number(BigInt(a.stamp) - BigInt(b.stamp)));
}

/** A topic can be longer than a key. */
function keyOf(topic: string): string {
  return `${PREFIX}${crc32(new TextEncoder().encode(topic))} ${topic.slice(0, KEY_CHARS).toWellFormed()}`;
}
