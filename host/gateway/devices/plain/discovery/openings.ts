/** The values of covers and valves. Their positions are on the device's own scale, and a template gets percent too. */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { fieldsOf, numberOf, readPayload } from "../payload.ts";
import { classOf } from "./configs.ts";
import { asNumber, type Command, type Entity, type EntityValue, wordOf } from "./entity-keys.ts";

export function cover(entity: Entity): EntityValue[] {
  const topic = entity.text("set_position_topic");
  const template = entity.text("set_position_template");
  const ends = endsOf(entity);
  const moveTo = (value: Value): Command | undefined => {
    if (topic === undefined || typeof value !== "number") return undefined;
    const position = percentOf(value, ends.position_closed, ends.position_open);
    return { topic, payload: String(value), template, variables: { value, position, ...ends } };
  };
  return [
    movement(entity),
    {
      ...entity.shown("position", "position", "setting"),
      template: entity.text("position_template"),
      pick: (text) => partOf(text, "position"),
      command: topic === undefined ? undefined : moveTo,
    },
    {
      ...entity.shown("tilt", "tilt_status", "setting"),
      template: entity.text("tilt_status_template"),
      command: entity.command("tilt_", asNumber, (value) => ({
        tilt_position: percentOf(Number(value), ends.tilt_min, ends.tilt_max),
        ...ends,
      })),
    },
  ];
}

/** One topic has a valve's word, its position, or JSON with both. ESPHome gives a valve the topics of a cover. */
export function valve(entity: Entity): EntityValue[] {
  const [word, ...parts] = cover(entity) as [EntityValue, ...EntityValue[]];
  if (entity.config.reports_position !== true)
    return [{ ...word, pick: (text) => partOf(text, "state") }, ...parts];
  const ends = endsOf(entity);
  const { position_open: open, position_closed: closed } = ends;
  const moveTo = entity.command("", asNumber, (value) => ({
    position: percentOf(Number(value), closed, open),
    ...ends,
  }));
  const positionIn = (text: string): number | undefined => numberOf(partOf(text, "position"));
  const wordIn = (text: string): string | undefined => {
    const [state, position] = [partOf(text, "state"), positionIn(text)];
    if (state !== undefined && numberOf(state) === undefined) return state;
    return position === undefined ? undefined : position === closed ? "closed" : "open";
  };
  const move = (value: Value): Command | undefined =>
    value === "open" ? moveTo?.(open) : value === "closed" ? moveTo?.(closed) : word.command?.(value);
  return [
    { ...word, pick: wordIn, command: moveTo && move },
    {
      ...entity.state,
      part: "position",
      sort: "setting",
      pick: (text) => positionIn(text)?.toString(),
      command: moveTo,
    },
  ];
}

function movement(entity: Entity): EntityValue {
  const states = ["open", "opening", "closed", "closing", "stopped"];
  return {
    ...entity.state,
    sort: "word",
    words: new Map(states.map((state) => [wordOf(entity.payload(`state_${state}`, state)), state])),
    meaning: classOf(entity.config),
    command: entity.worded({
      open: ["payload_open", "OPEN"],
      closed: ["payload_close", "CLOSE"],
      stopped: ["payload_stop", "STOP"],
    }),
  };
}

function endsOf({ config }: Entity) {
  return {
    position_open: Number(config.position_open ?? 100),
    position_closed: Number(config.position_closed ?? 0),
    tilt_min: Number(config.tilt_min ?? 0),
    tilt_max: Number(config.tilt_max ?? 100),
  };
}

function percentOf(value: number, closed: number, open: number): number {
  return open === closed ? value : Math.round((100 * (value - closed)) / (open - closed));
}

/** Returns a key's value if the text is a JSON object, and otherwise the text. */
function partOf(text: string, key: string): string | undefined {
  if (!text.startsWith("{")) return text;
  const part = fieldsOf(readPayload(new TextEncoder().encode(text)))[key];
  return part === undefined || part === null ? undefined : String(part);
}
