/** Keeps an open form from undoing what somebody else has changed meanwhile. */
import { labelOf, textOf, type Values } from "./values.ts";

export class Edit {
  /** What the form was opened with. */
  readonly opened: Values;
  /** The newest version of which the user knows. */
  #seen: Values;

  constructor(opened: Values) {
    this.opened = opened;
    this.#seen = opened;
  }

  /** Returns `latest` with the user's own changes. It first throws once for each change of somebody else, and names that. */
  merge(mine: Values, latest: Values | undefined): Values {
    if (latest === undefined) throw new Conflict("Somebody else has removed this since you opened it.");
    const changes = differences(this.#seen, latest).map(
      (key) => `${labelOf(key, {})} from ${shown(this.#seen[key])} to ${shown(latest[key])}`,
    );
    this.#seen = latest;
    if (changes.length > 0)
      throw new Conflict(
        `Nothing is saved, because somebody else has just changed ${changes.join(", and ")}. Save again to add your own changes to that.`,
      );
    const own = differences(this.opened, mine).map((key) => [key, mine[key]]);
    return JSON.parse(JSON.stringify({ ...latest, ...Object.fromEntries(own) }));
  }
}

/** It is about the whole form, and not about a field that it names. */
export class Conflict extends Error {}

function differences(one: Values, other: Values): string[] {
  return Object.keys({ ...one, ...other }).filter(
    (key) => JSON.stringify(one[key]) !== JSON.stringify(other[key]),
  );
}

const shown = (value: unknown): string => (textOf(value) === "" ? "nothing" : `"${textOf(value)}"`);
