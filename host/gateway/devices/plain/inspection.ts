/** Explains what became of each field of a third-party device's message. */
import type { InspectedField, InspectedMessage } from "../../../model/service/raw-messages.ts";
import type { Announcement, Decoded } from "./decoder.ts";
import type { KeptMessage } from "./kept-messages.ts";
import { leavesOf, readPayload } from "./payload.ts";
import { type PlainDevice, TOO_MANY } from "./plain-device.ts";

const PAYLOAD_CHARS_SHOWN = 16_384;
const FIELDS_SHOWN = 2000;

export function inspectedMessage(
  device: PlainDevice,
  { topic, payload, timeMs, isRetained, note, isStored }: KeptMessage,
  message: Decoded | undefined,
): InspectedMessage {
  const fields =
    message === undefined ? [] : fieldsOf(device, device.sorted(message), isStored ? undefined : note);
  // A plugin does not say which bytes it has read.
  const leaves = device.decoder.isSlow
    ? []
    : [...leavesOf(readPayload(payload) ?? null)].slice(0, FIELDS_SHOWN);
  for (const [path, value] of leaves) {
    const isWhole = path === "" && fields.length > 0;
    if (isWhole || fields.some((field) => field.became !== "unread" && covers(field.path, path))) continue;
    fields.push({ path, became: "unread", value, note: `Nothing in ${device.app} reads this field.` });
  }
  return { timeMs, topic, payload: shownPayload(payload), isRetained, ...(note && { note }), fields };
}

export function inspectedAnnouncement({ topic, text, timeMs, ignored }: Announcement): InspectedMessage {
  return {
    timeMs,
    topic,
    payload: text.slice(0, PAYLOAD_CHARS_SHOWN),
    isRetained: false,
    note: "The device has announced this. The gateway ignores the keys that are listed.",
    fields: ignored
      .slice(0, FIELDS_SHOWN)
      .map(({ key, effect = "Nothing reads this key." }) => ({ path: key, became: "ignored", note: effect })),
  };
}

/** `unstored` says why the message's readings and events were not stored. */
function fieldsOf(
  { values }: PlainDevice,
  { readings, states, events = [], notes = [] }: Decoded,
  unstored: string | undefined,
): InspectedField[] {
  const ignored = (path: string, note = TOO_MANY): InspectedField => ({ path, became: "ignored", note });
  return [
    ...readings.map((reading): InspectedField => {
      const path = reading.path ?? reading.field ?? reading.metric;
      const placed = values.place(reading);
      if (placed === undefined || unstored !== undefined) return ignored(path, unstored);
      const { name, unit, sentUnit } = placed.metric;
      const note =
        unit === "" ? "The device declares no unit." : sentUnit && `It was converted from ${sentUnit}.`;
      return { path, became: "metric", name, value: placed.value, unit, ...(note && { note }) };
    }),
    ...states.map((state): InspectedField => {
      const [path, model] = [state.path ?? state.field ?? state.name, values.state(state)];
      if (model === undefined) return ignored(path);
      return {
        path,
        became: "state",
        name: model.name,
        value: state.value,
        ...(model.unit && { unit: model.unit }),
      };
    }),
    ...events.map((event): InspectedField => {
      const [path, name] = [event.path ?? event.field ?? event.name, values.event(event)?.name];
      if (name === undefined || unstored !== undefined) return ignored(path, unstored);
      return { path, became: "event", name, ...(event.value === undefined ? {} : { value: event.value }) };
    }),
    ...notes.map(
      ({ path, isIgnored, note }): InspectedField => ({ path, became: isIgnored ? "ignored" : "used", note }),
    ),
  ];
}

/**
 * A decoder's path may lack the envelope around it, have a part of the topic before it, or name an object.
 */
function covers(decoded: string, leaf: string): boolean {
  return `.${leaf}.`.includes(`.${decoded}.`) || decoded.endsWith(`.${leaf}`);
}

/** Returns text as it is, and other bytes in hexadecimal. */
export function shownPayload(payload: Uint8Array): string {
  const start = payload.subarray(0, PAYLOAD_CHARS_SHOWN);
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(start, { stream: true });
  } catch {
    return `hex ${Array.from(start, (byte) => byte.toString(16).padStart(2, "0")).join("")}`;
  }
}
