/**
 * Derives the types of a transaction's steps and results from `Services`, which maps names to participants.
 * Nothing is checked if the participants are unknown, or if a name is only known to be some string.
 */
import type { Branch, Endpoint } from "./messages.ts";

type TypesOf<Services, Name> = Name extends keyof Services
  ? Services[Name] extends Endpoint<infer Data, infer Result>
    ? { data: Data; result: Result }
    : { data: unknown; result: unknown }
  : { data: unknown; result: unknown };

export type DataOf<Services, Name> = TypesOf<Services, Name>["data"];
export type ResultOf<Services, Name> = TypesOf<Services, Name>["result"];

/** A misspelt name becomes the union of the right ones, which the compiler's error then lists. */
export type NameIn<Services, Name> = unknown extends Services
  ? Name
  : string extends Name
    ? Name
    : Name extends keyof Services
      ? Name
      : keyof Services & string;

/** A list of steps with these participants, each with the data that its participant takes. */
export type Steps<Services, Names extends readonly string[]> = {
  readonly [At in keyof Names]: Branch & {
    readonly participant: NameIn<Services, Names[At]>;
    readonly data?: NoInfer<DataOf<Services, Names[At]>>;
  };
};

export type LastResult<Services, Names extends readonly string[]> = Names extends readonly [
  ...string[],
  infer Last,
]
  ? ResultOf<Services, Last>
  : unknown;
