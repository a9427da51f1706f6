/** Messages of a device that have no number: the newest counts. */
import { crc32 } from "../../../../protocols/crc.ts";
import type { UpdateStatus } from "../../../../protocols/messages.generated.ts";
import type { Meter } from "../../../io/seams.ts";
import type { ErrorReports } from "../../../model/ports.ts";
import type { MessageOf, NewestKind } from "./message-kinds.ts";

export interface UnsequencedParts {
  /** Passes the message to the features that subscribe to its kind. */
  readonly notify: (device: string, message: MessageOf<NewestKind>) => void;
  readonly isFirmwareNews: (device: string, status: UpdateStatus) => boolean;
  /** What the device reported last. */
  readonly reported: (device: string) => Reported | undefined;
  readonly monitor: ErrorReports;
  readonly meter: Meter;
}

interface Reported {
  readonly version: number;
  readonly entries: Readonly<Record<string, unknown>>;
}

type Handlers = {
  readonly [Kind in NewestKind]?: (
    parts: UnsequencedParts,
    device: string,
    message: MessageOf<Kind>,
  ) => boolean;
};

/** Each answers whether the message should be logged. The other kinds are not logged here. */
const HANDLERS: Handlers = {
  pinStatus: () => true,
  resources: () => true,
  updateStatus: ({ isFirmwareNews }, device, status) => isFirmwareNews(device, status),
  shadow: ({ reported, monitor }, device, { role, version, entries }) => {
    if (role !== 1) {
      const message = `${device} sent a desired state, which only a gateway may send.`;
      monitor.report("SHADOW_INVALID", { component: "ingest", device, message });
      return false;
    }
    const known = reported(device);
    // A report that says nothing new is not worth a record.
    return (
      known === undefined ||
      known.version !== version ||
      Object.keys(known.entries).length !== entries.length ||
      entries.some(({ key, value }) => known.entries[key] !== value)
    );
  },
};

export function crcOfReport({ version, entries, descriptions }: MessageOf<"shadow">): number {
  return crc32(
    new TextEncoder().encode(JSON.stringify([version, entries, descriptions && crc32(descriptions)])),
  );
}

/** True when the message should be logged. */
export function takeUnsequenced(
  parts: UnsequencedParts,
  device: string,
  message: MessageOf<NewestKind>,
): boolean {
  parts.notify(device, message);
  return HANDLERS[message.kind]?.(parts, device, message as never) ?? false;
}
