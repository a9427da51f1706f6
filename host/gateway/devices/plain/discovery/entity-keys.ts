/** What an entity's values are, and how the keys of its discovery message are read. */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { Accepted } from "../../../../model/device-model.ts";
import { sentAsOf, type Worded } from "../../../../model/value-words.ts";
import type { Json } from "../payload.ts";
import type { Measuring } from "../said.ts";
import { type Config, classOf, textOf } from "./configs.ts";

/** What to publish: the payload itself, or the variables for the command's template. */
export interface Command {
  readonly topic: string;
  readonly payload: string;
  readonly template?: string | undefined;
  readonly variables?: Readonly<Record<string, Json>>;
}

export interface EntityValue {
  readonly worded?: Worded;
  /** It is added to the entity's name, and is empty for the entity's main value. */
  readonly part: string;
  /**
   * - number: a reading, where anything else is an error.
   * - sensor: a reading if it is a number, or else a text.
   * - setting: a number that is a state.
   * - time: a state in milliseconds since 1970.
   */
  readonly sort: "number" | "sensor" | "setting" | "time" | "boolean" | "word" | "text" | "event";
  readonly topic?: string | undefined;
  readonly template?: string | undefined;
  /** The key of the JSON object that holds the value, after any template. */
  readonly key?: string;
  /** Returns the part of the text that is this value, or undefined if the message is about another. */
  readonly pick?: (text: string) => string | undefined;
  /** The field and the name that a family gives it, in the place of those from the entity's id and name. */
  readonly naming?: { readonly field: string; readonly name: string } | undefined;
  /** Its device sends a word such as "unknown" only as a value. */
  readonly isVerbatim?: boolean;
  /** It is one of Decoded.formerStates. */
  readonly isFormer?: boolean;
  /**
   * What the payloads stand for. A word or an event that is not listed stays as it is, unless `isOnlyListed`.
   */
  readonly words?: ReadonlyMap<string, Value>;
  readonly isOnlyListed?: boolean;
  readonly meaning?: Measuring;
  readonly expiresMs?: number;
  readonly accepts?: Accepted | undefined;
  readonly command?: ((value: Value) => Command | undefined) | undefined;
}

/** Home Assistant compares payloads as Python's texts, where true is "True". */
export function wordOf(value: Json | undefined): string {
  const text = String(value).trim();
  return text === "true" ? "True" : text === "false" ? "False" : text;
}

/** Read each key at once, and not when a command is sent, because ignored-keys.ts watches that. */
export class Entity {
  readonly config: Config;

  constructor(config: Config) {
    this.config = config;
  }

  text(...keys: readonly string[]): string | undefined {
    return keys.map((key) => textOf(this.config, key)).find((text) => text !== undefined);
  }

  /** Returns a payload as Home Assistant publishes it. */
  payload(key: string, usual: string): string {
    const value = this.config[key] ?? usual;
    return typeof value === "boolean" ? wordOf(value) : String(value);
  }

  get meaning(): Measuring {
    const unit = this.text("unit_of_measurement");
    return { ...classOf(this.config), ...(unit && { unit }) };
  }

  /** The topic and template of the entity's main value. */
  get state(): Pick<EntityValue, "part" | "topic" | "template"> {
    return {
      part: "",
      topic: this.text("state_topic"),
      template: this.text("state_value_template", "value_template"),
    };
  }

  /**
   * Returns a command that publishes what `payloadOf` gives, through the command's template if it has one.
   */
  command(
    prefix: string,
    payloadOf: (value: Value) => Value | undefined,
    variablesOf: (value: Value) => Command["variables"] = () => ({}),
  ): EntityValue["command"] {
    const topic = this.text(`${prefix}command_topic`);
    if (topic === undefined) return undefined;
    const template = this.text(`${prefix}command_template`);
    return (wanted) => {
      const value = payloadOf(wanted);
      return value === undefined
        ? undefined
        : { topic, payload: String(value), template, variables: { value, ...variablesOf(value) } };
    };
  }

  /**
   * Returns a command that takes a state's word, such as `closed`, or the payload that leads there, in any case.
   * `keys` has the key and the default of each word's payload. A payload of null turns that command off.
   */
  worded(
    keys: Readonly<Record<string, readonly [key: string, usual: string]>>,
    variablesOf?: (value: Value) => Command["variables"],
  ): EntityValue["command"] {
    const offered = Object.entries(keys)
      .filter(([, [key]]) => this.config[key] !== null)
      .map(([word, [key, usual]]) => [word, this.payload(key, usual)] as const);
    const payloads = new Map([...offered.map(([, one]) => [one.toLowerCase(), one] as const), ...offered]);
    return this.command(
      "",
      (value) => (typeof value === "string" ? payloads.get(value.toLowerCase()) : undefined),
      variablesOf,
    );
  }

  /** Returns a boolean. `keys` name the payloads that switch it, and `reported` those that it reports. */
  switched(
    keys: Pair,
    usual: Pair,
    reported: Pair = [this.payload(keys[0], usual[0]), this.payload(keys[1], usual[1])],
  ): EntityValue {
    const [on, off] = [this.payload(keys[0], usual[0]), this.payload(keys[1], usual[1])];
    return {
      ...this.state,
      sort: "boolean",
      words: new Map([
        [wordOf(reported[1]), false],
        [wordOf(reported[0]), true],
      ]),
      worded: sentAsOf(reported[1], reported[0]),
      meaning: classOf(this.config),
      command: this.command("", (value) => (typeof value === "boolean" ? (value ? on : off) : undefined)),
    };
  }

  /** Returns a value whose keys start with `prefix`, such as `brightness_state_topic`. */
  part(part: string, prefix: string, sort: "setting" | "word", meaning: Measuring = {}): EntityValue {
    const topic = this.text(`${prefix}_state_topic`);
    const template = this.text(`${prefix}_state_template`, `${prefix}_value_template`, "value_template");
    return {
      part,
      sort,
      topic,
      template,
      meaning,
      command: this.command(`${prefix}_`, sort === "word" ? asText : asNumber),
    };
  }

  /** Returns a value that cannot be set, whose keys are `<prefix>_topic` and `<prefix>_template`. */
  shown(part: string, prefix: string, sort: EntityValue["sort"], meaning: Measuring = {}): EntityValue {
    return {
      part,
      sort,
      meaning,
      topic: this.text(`${prefix}_topic`),
      template: this.text(`${prefix}_template`, "value_template"),
    };
  }
}

export type Pair = readonly [on: string, off: string];

export const asNumber = (value: Value): Value | undefined => (typeof value === "number" ? value : undefined);
export const asText = (value: Value): Value | undefined =>
  typeof value === "boolean" ? undefined : String(value);
