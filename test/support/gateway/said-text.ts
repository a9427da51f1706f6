/** Writes what a decoder has made of a message in one line, for tables of expected results. */
import type { Decoded, Decoder } from "../../../host/gateway/devices/plain/decoder.ts";
import type { Value } from "../../../protocols/messages.generated.ts";

/**
 * A reading is "name=value unit kind class", a state "name:value class", an event "name!value class", and an
 * ignored field "-path". A state ends with "ro" if it cannot be set, and with "rw" if it has a control.
 */
export function saidText(all: readonly Decoded[]): string {
  const words = (...parts: unknown[]): string => parts.filter(Boolean).join(" ");
  return all
    .flatMap(({ readings, states, events = [], notes = [], presence, version, uptimeMs }) => [
      ...readings.map((one) => words(`${one.metric}=${one.value}`, one.unit, one.kind, one.class)),
      ...states.map((one) =>
        words(
          `${one.name}:${JSON.stringify(one.value)}`,
          one.class,
          one.unit,
          one.control ? "rw" : one.isSettable === false && "ro",
        ),
      ),
      ...events.map((one) => words(`${one.name}!${one.value}`, one.class)),
      ...notes.filter(({ isIgnored }) => isIgnored).map(({ path }) => `-${path}`),
      presence,
      version && `version ${version}`,
      uptimeMs && `up ${uptimeMs}`,
    ])
    .filter(Boolean)
    .join(", ");
}

/** A payload that is no string is sent as JSON. */
export function payloadBytes(payload: unknown): Uint8Array {
  return new TextEncoder().encode(typeof payload === "string" ? payload : JSON.stringify(payload));
}

export function decodedBy(decoder: Decoder, topic: string, payload: unknown): readonly Decoded[] {
  return [decoder.decode(topic, payloadBytes(payload)) ?? []].flat() as Decoded[];
}

/** Returns "topic payload" for each state that takes this value. */
export function sentFor(all: readonly Decoded[], value: Value): string[] {
  const sent = all.flatMap(({ states }) => states.flatMap(({ control }) => control?.(value) ?? []));
  return sent.map(({ topic, payload }) => `${topic} ${payload}`);
}
