/** What devices do, as whoever listens to the gateway hears it. */
import type { GatewayEvent } from "../../../model/service/service.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import { shownEvent } from "../../data/state/events.ts";
import type { GatewayHost, OpenFeature } from "../../feature-api/feature.ts";

export function deviceEvents({ events, queries }: GatewayHost): OpenFeature {
  const emit = (id: string, offset: number): void => {
    if (!events.hasClients) return;
    const device = queries.device(id);
    if (device !== undefined) events.emit({ type: "device", offset, device });
  };
  /** A board describes its states in its reports, and not in its hello. */
  const described = new WeakMap<object, unknown>();
  const tell = (applied: readonly Applied[]): void => {
    if (!events.hasClients) return;
    for (const one of applied) {
      const { offset, row } = one;
      switch (one.type) {
        case "readings":
          events.emit({
            type: "readings",
            offset,
            device: row.id,
            total: row.counts.readings,
            readings: one.readings,
          } satisfies GatewayEvent);
          break;
        case "event":
        case "log":
        case "error":
          events.emit(shownEvent(one));
          break;
        case "edited":
          if (row.isRemoved) events.emit({ type: "removed", offset, device: row.id });
          else emit(row.id, offset);
          break;
        case "reported":
          if (described.get(row) !== row.reported.states) emit(row.id, offset);
          described.set(row, row.reported.states);
          break;
        case "outputs":
        case "desired":
          if (row.sleep !== undefined) emit(row.id, offset);
          break;
        case "hello":
        case "sleep":
        case "model":
        case "doubts":
        case "pins":
        case "resources":
        case "firmware":
        case "drop":
          emit(row.id, offset);
      }
    }
  };
  return {
    name: "events",
    presence: (device) => emit(device, -1),
    presenceElsewhere: (device) => emit(device, -1),
    handedOver: (device) => emit(device, -1),
    waitingChanged: (device) => emit(device, -1),
    unstored: (device) => emit(device, -1),
    applied: tell,
    copied: tell,
  };
}
