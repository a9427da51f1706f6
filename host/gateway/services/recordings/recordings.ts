/**
 * Puts the pieces of recordings together, and stores them. protocols/recording.ts draws the messages. A board keeps the recording of a
 * crash until the gateway names its end as the next offset, which the gateway does only when the file is on the disk.
 */

import { crc32 } from "../../../../protocols/crc.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import {
  encodeRecordingRequest,
  RECORDER_BYTES,
  type RecordingPiece,
  readRecordingHeader,
  readRecordingPiece,
  recordingFile,
} from "../../../../protocols/recording.ts";
import { ON_EVENTS } from "../../../io/every.ts";
import { knownDevice } from "../../../model/known-device.ts";
import { reportError } from "../../../model/ports.ts";
import { type Recording, type RecordingService, TAKE_RECORDING_MS } from "../../../model/service/crashes.ts";
import type { ReleaseSources } from "../../../model/service/rollouts.ts";
import type { StoredRestart } from "../../data/state/board-past.ts";
import type { Feature, GatewayHost } from "../../feature-api/feature.ts";
import { RecordingFiles } from "./recording-files.ts";

/** Further boards repeat their first piece until there is room, so a fleet in a crash loop takes no more of the link and the memory. */
const TRANSFERS_MAX = 8;
const MINOR_OF_RECORDINGS = 20;
const STALLED_MS = 30_000;
/** A board that has a recorder begins to answer sooner than this. */
const FIRST_PIECE_MS = 15_000;

interface Transfer {
  readonly crc: number;
  readonly bytes: Uint8Array;
  filled: number;
  heardMs: number;
}

interface Asker {
  readonly device: string;
  end(outcome: Recording | Error): void;
}

export const recordings: Feature<keyof RecordingService> = async (host) => {
  const files = await RecordingFiles.open(host.disk);
  const service = new Recordings(host, files);
  const known = (device: string): string => knownDevice(host.queries, device).id;
  return {
    name: "recordings",
    service,
    answers: {
      recordings: (device) => files.of(known(device)).toReversed(),
      takeRecording: async (device) => service.take(known(device)),
      recordingFile: async (device, id) => files.read(known(device), id),
      releaseFile: (id) => (host.serviceOf("rollouts") as ReleaseSources).file(id),
    },
    appData: (device, { bytes }) => {
      const piece = readRecordingPiece(bytes);
      if (piece !== undefined) service.hear(device, piece);
    },
    keepsAwake: (device) => service.isReceiving(device),
    dueMs: ON_EVENTS,
    tick: () => service.forgetRemovedDevices(),
    close: () => service.close(),
  };
};

export class Recordings {
  readonly #host: GatewayHost;
  readonly #files: RecordingFiles;
  readonly #transfers = new Map<string, Transfer>();
  readonly #askers = new Set<Asker>();
  /** The folder changes by one step at a time. */
  #writing: Promise<void> = Promise.resolve();

  constructor(host: GatewayHost, files: RecordingFiles) {
    this.#host = host;
    this.#files = files;
  }

  /** The record of a hang has the number of the boot after it. */
  ofCrash(device: string, { reason, boot, uptimeMs }: StoredRestart): Recording | undefined {
    return this.#files
      .of(device)
      .find((one) =>
        reason === "hang"
          ? one.cause === "hang" && one.boot === boot - 1
          : one.cause === "trap" && one.boot === boot && one.uptimeMs === uptimeMs,
      );
  }

  take(device: string): Promise<Recording> {
    const { clock, session, isProxied } = this.#host;
    if (isProxied(device)) throw noRecorder(device);
    const { minor } = session(device) ?? {};
    if (minor === undefined)
      throw new TardigradeError("LINK_DOWN", `${device} is offline. Ask again when it is back.`);
    if (minor < MINOR_OF_RECORDINGS) throw noRecorder(device);
    return new Promise((resolve, reject) => {
      const asker: Asker = {
        device,
        end: (outcome) => {
          for (const cancel of alarms) cancel();
          this.#askers.delete(asker);
          return outcome instanceof Error ? reject(outcome) : resolve(outcome);
        },
      };
      const late = (advice: string): void =>
        asker.end(new TardigradeError("TIMED_OUT", `${device} has not sent its recording. ${advice}`));
      const alarms = [
        clock.alarm(
          FIRST_PIECE_MS,
          () => this.#transfers.has(device) || late(`It may have gone offline. ${NEEDS_RECORDER}`),
        ),
        clock.alarm(TAKE_RECORDING_MS, () => late("Its link may be slow or busy, so ask again.")),
      ];
      this.#askers.add(asker);
      this.#host.send(device, { kind: "appData", bytes: encodeRecordingRequest() });
    });
  }

  hear(device: string, piece: RecordingPiece): void {
    const { crc, length } = piece;
    if (length === 0) return this.#tell(device, noRecorder(device));
    // A board may have missed the last answer. No recorder makes a longer one, and such a board should stop sending.
    if (length > RECORDER_BYTES.max || this.#files.of(device).some(({ id }) => id === idOf(crc)))
      return this.#ask(device, crc, length);
    const transfer = this.#transferOf(device, piece);
    if (transfer === undefined || transfer.filled === length) return;
    if (piece.offset === transfer.filled && piece.bytes.length <= length - transfer.filled) {
      transfer.bytes.set(piece.bytes, transfer.filled);
      transfer.filled += piece.bytes.length;
      transfer.heardMs = this.#host.clock.monotonicMs();
    }
    if (transfer.filled < length) this.#ask(device, crc, transfer.filled);
    else this.#write(() => this.#store(device, transfer).finally(() => this.#transfers.delete(device)));
  }

  /** The board deletes its recording only when the gateway has confirmed the last piece. */
  isReceiving(device: string): boolean {
    const transfer = this.#transfers.get(device);
    return transfer !== undefined && transfer.filled === transfer.bytes.length;
  }

  forgetRemovedDevices(): void {
    for (const device of this.#files.devices)
      if (this.#host.row(device)?.isRemoved) this.#write(() => this.#files.remove(this.#files.of(device)));
  }

  close(): Promise<void> {
    for (const asker of this.#askers)
      asker.end(new TardigradeError("GATEWAY_UNREACHABLE", "The gateway is stopping."));
    return this.#writing;
  }

  #transferOf(device: string, { crc, length }: RecordingPiece): Transfer | undefined {
    const known = this.#transfers.get(device);
    if (known?.crc === crc && known.bytes.length === length) return known;
    const nowMs = this.#host.clock.monotonicMs();
    if (known === undefined && this.#transfers.size >= TRANSFERS_MAX) {
      const [stalled] = [...this.#transfers].find(([, { heardMs }]) => nowMs - heardMs > STALLED_MS) ?? [];
      if (stalled === undefined) return undefined;
      this.#transfers.delete(stalled);
    }
    const transfer = { crc, bytes: new Uint8Array(length), filled: 0, heardMs: nowMs };
    this.#transfers.set(device, transfer);
    return transfer;
  }

  async #store(device: string, { crc, bytes }: Transfer): Promise<void> {
    const file = recordingFile(bytes);
    // The link has checksums of its own, so the damage is in the board's flash, and a second try would bring the same.
    if (crc32(bytes) !== crc) {
      this.#ask(device, crc, bytes.length);
      const error = new TardigradeError(
        "RECORDING_INVALID",
        `${device} has sent a damaged recording, which is dropped.`,
      );
      this.#tell(device, error);
      throw error;
    }
    const { cause, boot, uptimeUs } = readRecordingHeader(file);
    const receivedMs = Math.round(this.#host.clock.wallMs());
    const recording = {
      id: idOf(crc),
      device,
      cause,
      receivedMs,
      boot,
      uptimeMs: Math.round(uptimeUs / 1000),
    };
    await this.#files.add(recording, file);
    this.#ask(device, crc, bytes.length);
    if (cause === "asked") this.#tell(device, recording);
  }

  #write(step: () => Promise<void>): void {
    this.#writing = this.#writing
      .then(step)
      .catch((error: unknown) => reportError(this.#host.monitor, "recordings", error));
  }

  #ask(device: string, crc: number, offset: number): void {
    this.#host.send(device, { kind: "appData", bytes: encodeRecordingRequest({ crc, offset }) });
  }

  #tell(device: string, outcome: Recording | Error): void {
    for (const asker of this.#askers) if (asker.device === device) asker.end(outcome);
  }
}

const NEEDS_RECORDER = 'Its app needs "recorder": true in app.json, and must be running.';

function noRecorder(device: string): TardigradeError {
  return new TardigradeError("NOT_SUPPORTED", `${device} has no recording to give. ${NEEDS_RECORDER}`);
}

function idOf(crc: number): string {
  return crc.toString(16).padStart(8, "0");
}
