/** Fields. They are the arguments of a command, and the columns of a list or a record. */
import { announceNumber, announceObject, forEachField, setFactWord } from "../library/primitives";
import { DECLARATION, digestOf, PACKET_BYTES_MAX, Packet } from "./app-data.ts";
import { onRequest } from "./requests.ts";
import type { Plain } from "./shadow-entry.ts";
import { FORM, FORM_BYTES } from "./versions.ts";

/**
 * An argument is required, unless it has a `default` or `isOptional`. A string has up to 48 bytes. The dashboard's
 * form shows the label, the unit, the choices and the default.
 */
export type Argument = { readonly isOptional?: boolean; readonly label?: string; readonly unit?: string } & (
  | { readonly type: "number"; readonly min: number; readonly max: number; readonly default?: number }
  | { readonly type: "boolean"; readonly default?: boolean }
  | {
      readonly type: "string";
      readonly choices?: readonly string[];
      readonly maxBytes?: number;
      readonly default?: string;
    }
);

/** A column of a list or a record is declared like an argument. It can also be a time of day, such as "08:30". */
export type Column =
  | (Argument & {
      /** The unit of a column that an earlier version of the app has saved without one. */
      readonly wasUnit?: string;
    })
  | {
      readonly type: "time";
      readonly isOptional?: boolean;
      readonly label?: string;
      readonly default?: string;
    };

/** The values that a handler gets for its declared arguments, and the app for a row. */
export type ArgumentValues<Declared extends Record<string, Column>> = {
  [Name in keyof Declared]:
    | (Declared[Name] extends { choices: readonly (infer Choice)[] }
        ? Choice
        : { number: number; boolean: boolean; string: string; time: string }[Declared[Name]["type"]])
    | (Declared[Name] extends { type: string; isOptional?: false } | { default: NonNullable<unknown> }
        ? never
        : undefined);
};

/** A row as the app writes it. It may leave out the columns that have a default or are optional. */
export type WrittenRow<Declared extends Record<string, Column>> = Partial<ArgumentValues<Declared>> & {
  [Name in keyof Declared as Declared[Name] extends { isOptional: true } | { default: NonNullable<unknown> }
    ? never
    : Name]: ArgumentValues<Declared>[Name];
};

/** The properties of all types of fields. */
export interface FieldOptions {
  readonly type: string;
  readonly min?: number;
  readonly max?: number;
  readonly choices?: readonly string[];
  readonly maxBytes?: number;
  readonly default?: Plain;
  readonly isOptional?: boolean;
  readonly label?: string;
  readonly unit?: string;
  readonly wasUnit?: string;
}

const DECLARATIONS_WORD = 1;
let count = 0;
/** It begins as the digest of no bytes. */
let digest = 0x811c9dc5 | 0;

/** Booleans arrive in a command as 0 and 1. */
export function isAllowed(value: unknown, { min, max, choices }: FieldOptions): boolean {
  if (typeof value === "string") return choices === undefined || choices.includes(value);
  if (typeof value !== "number") return true;
  return min === undefined || max === undefined ? value === 0 || value === 1 : value >= min && value <= max;
}

/**
 * Lets the gateway ask for these fields, from which it makes a form. `letter` says whether they belong to a command, a
 * list or a record. Returns false if they do not fit into a message.
 */
export function offerFields(
  letter: string,
  name: string,
  fields: Readonly<Record<string, FieldOptions>>,
): boolean {
  const index = count;
  // The packet is written again for each request, so that it takes no memory meanwhile.
  const write = (): Packet => {
    const packet = new Packet(DECLARATION, PACKET_BYTES_MAX);
    packet.addByte(index);
    packet.addByte(count);
    packet.add(letter, name);
    forEachField(fields, describe, packet);
    return packet;
  };
  const { fits, bytes, length } = write();
  if (!fits) return false;
  announceNumber(FORM_BYTES, length);
  announceObject(FORM, bytes);
  count = (count + 1) | 0;
  digest = digestOf(bytes, length, digest) | 0;
  setFactWord(DECLARATIONS_WORD, digest || 1);
  onRequest(DECLARATION, index, () => void write().send());
  return true;
}

function describe(name: string, field: FieldOptions, packet: Packet): void {
  packet.add("f", name);
  packet.add("t", field.type);
  packet.add("l", field.label);
  packet.add("u", field.unit);
  packet.add("n", field.min);
  packet.add("x", field.max);
  packet.add("b", field.maxBytes);
  packet.add("d", field.default);
  packet.add("o", field.isOptional);
  const { choices } = field;
  if (choices !== undefined) for (const choice of choices) packet.add("c", choice);
}
