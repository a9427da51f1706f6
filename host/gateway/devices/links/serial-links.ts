/** The links of the serial ports that the configuration names, tied to the gateway's parts. */
import { decodeMessage } from "../../../../protocols/message.ts";
import { ERRORS, type ErrorCode } from "../../../../protocols/table.ts";
import type { Backoff } from "../../../core/policy/backoff.ts";
import type { Clock, Meter, SerialPorts } from "../../../io/seams.ts";
import type { ErrorReports, PresenceSink } from "../../../model/ports.ts";
import type { Supervisor } from "../../../model/service/recovery.ts";
import type { StateStore } from "../../../store/state-store.ts";
import type { Ingest } from "../../data/ingest/ingest.ts";
import { chipIdOf } from "../../data/ingest/session.ts";
import { DeviceLinks, type SerialBinding } from "./device-links.ts";
import { SerialLink, SILENCE_MS } from "./serial-link.ts";
import { SerialNames } from "./serial-names.ts";

/** Devices at serial ports. */
export interface SerialOptions {
  readonly ports: SerialPorts;
  readonly links: readonly SerialBinding[];
  /** A link whose device is silent for so long is opened again; 15 s by default. */
  readonly silenceMs?: number;
  /** Waits between openings of a port. */
  readonly backoff: Backoff;
}

export function serialLinks(
  serial: SerialOptions | undefined,
  parts: {
    readonly clock: Clock;
    readonly meter: Meter;
    readonly state: StateStore;
    readonly monitor: ErrorReports;
    readonly supervisor: Supervisor;
    readonly accepts: () => boolean;
    readonly ingest: Pick<Ingest, "sessions">;
    readonly receive: Ingest["receive"];
    readonly presence: PresenceSink;
    readonly allowedAbsenceMs?: (device: string) => number;
    readonly onError: (error: unknown) => void;
  },
): DeviceLinks {
  if (serial === undefined) return new DeviceLinks([]);
  const { ports, links, silenceMs = SILENCE_MS, backoff } = serial;
  const { clock, meter, state, monitor, accepts, ingest, presence, supervisor, onError } = parts;
  const cables = links.filter(({ isProven }) => !isProven);
  const names = new SerialNames(cables, {
    state,
    chipOf: (device) => ingest.sessions.get(device)?.chipId ?? "",
  });

  /** False for a hello that has to be repeated before it is clear whose it is. */
  const isClear = ({ device: bound, port }: SerialBinding, payload: Uint8Array): boolean => {
    const decoded = decodeMessage(payload);
    if (!decoded.ok || decoded.message.kind !== "hello") return true;
    const chipId = chipIdOf(decoded.message);
    const verdict = names.hear(bound, {
      chipId,
      nowMs: clock.monotonicMs(),
      isHeard: (device) => all.isUp(device),
    });
    const report = (code: ErrorCode, device: string, message: string): void =>
      monitor.report(code, { component: "serial", device, message });
    switch (verdict.kind) {
      case "is":
        return true;
      case "wait":
        return false;
      case "ask":
        all.send(verdict.device, { kind: "helloRequest", code: ERRORS.SESSION_UNKNOWN.number });
        return false;
      case "twin": {
        const message = `Another board reports the same chip ID ${chipId} as ${verdict.device}, so the two are identified by their ports only.`;
        report("CHIP_ID_TWICE", verdict.device, message);
        return true;
      }
      case "moved": {
        const { device, other } = verdict;
        all.exchange(device, other);
        if (!all.isUp(other)) presence.hint(other, "offline");
        const message =
          device === bound
            ? `The board of ${device} (chip ${chipId}) is back at its configured port ${port}.`
            : `The board of ${device} (chip ${chipId}) has moved to ${port}, which is configured for ${bound}. ` +
              `It keeps the id ${device}, and a board at its old port becomes ${other}.`;
        report("BOARD_MOVED", device, message);
        return true;
      }
    }
  };

  const linkOf = (binding: SerialBinding): SerialLink =>
    new SerialLink({
      ...{ binding, ports, clock, backoff, meter, silenceMs, monitor, accepts, supervisor },
      receive: (payload) => {
        try {
          if (binding.isProven || !isHello(payload) || isClear(binding, payload))
            parts.receive(names.at(binding.device), payload);
        } catch (error) {
          onError(error);
        }
      },
      allowedAbsenceMs: () => parts.allowedAbsenceMs?.(names.at(binding.device)) ?? 0,
      heard: () => {
        const device = names.at(binding.device);
        if (ingest.sessions.get(device)?.open) presence.heard(device);
      },
      onDown: () => presence.hint(names.at(binding.device), "offline"),
    });
  const all = new DeviceLinks(links.map(linkOf));
  return all;
}

/** By its first bytes, so that no other message is decoded twice: a map whose key 0 has 1. */
function isHello(payload: Uint8Array): boolean {
  return payload[1] === 0 && payload[2] === 1;
}
