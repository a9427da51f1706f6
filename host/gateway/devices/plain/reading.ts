/** Builds a family's decoder from its topics and from the functions that read their payloads. */

import { TardigradeError } from "../../../../protocols/error.ts";
import { topicMatches } from "../../../../protocols/topic-filter.ts";
import { JSON_DEPTH_MAX } from "../../../io/outside-json.ts";
import type { Decoder } from "./decoder.ts";
import { type Json, PATH_CHARS_MAX, readPayload } from "./payload.ts";
import { Said } from "./said.ts";
import { type Captured, filterOf, topicPattern } from "./topic-pattern.ts";

export interface TopicNames extends Captured {
  readonly device: string;
  /** The part of the topic that the layout covers, such as `shellies/plug`. */
  readonly base: string;
}

/** Collects what the payload says. */
export type Read = (said: Said, payload: Json, names: TopicNames) => void;

export type Topics = readonly (readonly [topic: string, read: Read])[];

/** Each topic follows each layout, such as `shellies/{device}`. */
export function familyDecoder(
  family: string,
  { layouts, topics }: { readonly layouts: readonly string[]; readonly topics: Topics },
  isDevice: (name: string) => boolean = () => true,
): Decoder & Required<Pick<Decoder, "reads">> {
  const compiled = layouts.flatMap((layout) =>
    topics.map(([rest, read]) => ({
      layout,
      topic: `${layout}/${rest}`,
      match: topicPattern(`${layout}/${rest}`),
      read,
    })),
  );
  const find = (topic: string): { readonly read: Read; readonly names: TopicNames } | undefined => {
    for (const { layout, match, read } of compiled) {
      const names = match(topic);
      const { device = "" } = names ?? {};
      if (names !== undefined && isDevice(device))
        return { read, names: { ...names, device, base: layout.replace("{device}", () => device) } };
    }
    return undefined;
  };
  return {
    filters: distinctFilters(compiled.map(({ topic }) => filterOf(topic))),
    reads: (topic) => find(topic) !== undefined,
    decode: (topic, payload) => {
      const found = find(topic);
      if (found === undefined) return undefined;
      const said = new Said(family, found.names.device);
      found.read(said, payloadOf(payload), found.names);
      return said.decoded();
    },
  };
}

/** Leaves out the filters that another one covers, because a message would come once for each. */
export function distinctFilters(filters: readonly string[]): readonly string[] {
  const all = [...new Set(filters)];
  return all.filter((filter) => !all.some((other) => other !== filter && topicMatches(other, filter)));
}

/** Throws PAYLOAD_UNREADABLE. */
export function payloadOf(payload: Uint8Array): Json {
  const value = readPayload(payload);
  if (value !== undefined) return value;
  throw new TardigradeError(
    "PAYLOAD_UNREADABLE",
    `is neither text, JSON nor CBOR, or it has over ${JSON_DEPTH_MAX} levels or a path of over ${PATH_CHARS_MAX} characters`,
  );
}
