/**
 * docs/reference/messages.md: every message between device and gateway with its fields, from
 * protocols/table.ts.
 */
import {
  type Field,
  LIMITS,
  MESSAGES,
  type MessageRow,
  PROTOCOL_MAJOR,
  PROTOCOL_MINOR,
} from "../../protocols/table.ts";
import { code, page, prose, table } from "./markdown.ts";

const WAYS = { up: "Device to gateway", down: "Gateway to device", both: "Both ways" } as const;

const INTRO = `Version ${PROTOCOL_MAJOR}.${PROTOCOL_MINOR}. A message is a CBOR map: key 0 is the kind, the others are below. How they are used: [protocol](protocol.md). Numbered messages have
boot, seq and uptimeUs under 1 to 3. A range is the largest value, or the bytes or entries at most; *since* is the minor version that a field came with.`;

export function messagePage(): string {
  const sections = (MESSAGES as readonly MessageRow[]).map((message) => {
    const since = message.since === undefined ? "" : ` Since ${PROTOCOL_MAJOR}.${message.since}.`;
    return `## ${message.kind} ${message.name}

${prose(message.doc)} ${WAYS[message.direction]}.${since}

${fieldTable(message.fields)}`;
  });
  const limits = table(Object.entries(LIMITS), [
    { title: "limit", of: ([name]) => code(name) },
    { title: "value", of: ([, value]) => value.toLocaleString("en-US") },
  ]);
  return page("protocols/table.ts", "Messages", [INTRO, ...sections, "## Limits", limits]);
}

function fieldTable(fields: readonly Field[]): string {
  return table(fields.flatMap(flatten), [
    { title: "key", of: ({ path }) => path },
    { title: "field", of: ({ field }) => code(field.optional === true ? `${field.name}?` : field.name) },
    { title: "type, range", of: ({ field }) => rangeOf(field) },
    { title: "since", of: ({ field }) => (field.since === undefined ? "" : `1.${field.since}`) },
    { title: "what", of: ({ field }) => prose(field.doc) },
  ]);
}

function flatten(field: Field): readonly { readonly path: string; readonly field: Field }[] {
  const inside = (field.of ?? []).flatMap(flatten);
  return [
    { path: String(field.key), field },
    ...inside.map(({ path, field: sub }) => ({ path: `${field.key}.${path}`, field: sub })),
  ];
}

function rangeOf({ type, max }: Field): string {
  if (max === undefined) return type;
  return max === Number.MAX_SAFE_INTEGER ? `${type}, 2^53 - 1` : `${type}, ${max.toLocaleString("en-US")}`;
}
