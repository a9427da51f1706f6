/** A format puts messages on the topics, and into the payloads, that the upstream broker expects. */
import { BRIDGE, bridgeTopic, stateTopic } from "../../../../protocols/topic.ts";
import type { PacketRefusal } from "../../../io/seams.ts";
import { splitMessage, type UplinkMessage, uplinkMessage } from "./forwarder-message.ts";

/** A publish needs at most this much beside its messages, for its header, its topic and a batch's frame. */
export const FRAME_BYTES = 400;

export interface Publish {
  readonly topic: string;
  readonly payload: Uint8Array;
}

export interface IncomingRequest {
  readonly verb: string;
  readonly payload: Uint8Array;
  /** Returns the topic of the response. */
  responseTopic(isError: boolean): string;
}

export interface UplinkFormat {
  /** Returns the publish for one stored message, or for a batch of them. */
  stored(messages: readonly UplinkMessage[], isBatch: boolean): Publish;
  /** Returns smaller payloads in place of one that stored() has made, or undefined if there are none. */
  split(payload: Uint8Array, size: NonNullable<PacketRefusal["size"]>): Uint8Array[] | undefined;
  /** Returns the publishes for one live message, or for a batch of one type. */
  live(messages: readonly UplinkMessage[], isBatch: boolean): readonly Publish[];
  /** Returns a publish without data that takes the way of the stored messages. */
  probe(isBatch: boolean): Publish;
  readonly requests: {
    readonly filter: string;
    /** A request can have only one response, so there are no progress reports and no parts. */
    readonly hasOneResponse: boolean;
    /** Returns undefined for a message that is no request. */
    read(topic: string, payload: Uint8Array): IncomingRequest | undefined;
  };
}

/** The last level of the topic, for the types that do not go to `telemetry`. */
const CHANNELS: Readonly<Record<string, string>> = {
  state: "reported",
  status: "status",
  alert: "alert",
  site: "site",
  batch: "batch",
};
const encoder = new TextEncoder();

/** Tardigrade's own JSON. `topicOf` replaces its topics. */
export function nativeFormat(
  site: string,
  prefix = "",
  topicOf = ({ type, device = BRIDGE }: UplinkMessage): string =>
    `${prefix}${stateTopic(site, device)}/${CHANNELS[type] ?? "telemetry"}`,
): UplinkFormat {
  const requestPrefix = prefix + bridgeTopic(site, "request/");
  const stored: UplinkFormat["stored"] = (messages, isBatch) => {
    const [first] = messages;
    const message =
      isBatch || first === undefined
        ? batchOf(
            site,
            messages.map(({ json }) => json),
          )
        : first;
    return { topic: topicOf(message), payload: encoder.encode(message.json) };
  };
  const empty = uplinkMessage({
    type: "telemetry",
    device: BRIDGE,
    boot: 0,
    seq: 0,
    readings: [],
    id: "probe",
  });
  return {
    stored,
    split: (payload, size) => splitNative(site, payload, size),
    live: (messages, isBatch) => [stored(messages, isBatch)],
    probe: (isBatch) => stored(isBatch ? [] : [empty], isBatch),
    requests: {
      filter: `${requestPrefix}#`,
      hasOneResponse: false,
      read: (topic, payload) => {
        if (!topic.startsWith(requestPrefix)) return undefined;
        const verb = topic.slice(requestPrefix.length);
        return { verb, payload, responseTopic: () => prefix + bridgeTopic(site, `response/${verb}`) };
      },
    },
  };
}

/** Returns the size of a text in UTF-8. */
export function bytesOf(text: string): number {
  return /^[ -~]*$/.test(text) ? text.length : encoder.encode(text).length;
}

export function halves<T>(items: readonly T[]): readonly (readonly T[])[] {
  const half = Math.ceil(items.length / 2);
  return [items.slice(0, half), items.slice(half)];
}

function batchOf(site: string, messages: readonly string[]): UplinkMessage {
  return { type: "batch", json: `{"type":"batch","site":"${site}","messages":[${messages.join()}]}` };
}

function splitNative(
  site: string,
  ...[payload, size]: Parameters<UplinkFormat["split"]>
): Uint8Array[] | undefined {
  const decoder = new TextDecoder();
  const { messages } = JSON.parse(decoder.decode(payload)) as { readonly messages?: readonly unknown[] };
  if (messages === undefined) return splitMessage(payload, size);
  const texts = messages.map((message) => JSON.stringify(message));
  const pack = (some: readonly string[]): Uint8Array => encoder.encode(batchOf(site, some).json);
  if (texts.length > 1) return halves(texts).map(pack);
  const room = { ...size, payloadBytesMax: size.payloadBytesMax - pack([]).length };
  return splitMessage(encoder.encode(texts[0] ?? "{}"), room)?.map((piece) => pack([decoder.decode(piece)]));
}
