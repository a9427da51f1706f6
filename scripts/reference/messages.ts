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

const INTRO = `This is protocol version ${PROTOCOL_MAJOR}.${PROTOCOL_MINOR}, and the [protocol page](protocol.md) explains how the messages are used. A message is a CBOR map. Key 0 is its kind, and the tables list the other keys. Numbered messages have \`boot\`, \`seq\` and \`uptimeUs\` under the keys 1 to 3. A field's range is its largest value, or its maximum number of bytes or entries. *Since* gives the minor version that introduced a field.`;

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
    { title: "description", of: ({ field }) => prose(field.doc) },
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
