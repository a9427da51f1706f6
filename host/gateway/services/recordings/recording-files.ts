/**
 * Keeps recordings as files in the folder `recordings`. A file's name says all that a list needs, so a start reads no file:
 *
 *   DEVICE_ID_CAUSE_RECEIVED_BOOT_UPTIME.rec
 */
import { TardigradeError } from "../../../../protocols/error.ts";
import { replaceFile } from "../../../io/replace-file.ts";
import type { Disk } from "../../../io/seams.ts";
import type { Recording } from "../../../model/service/crashes.ts";

const FOLDER = "recordings";
const NAME = /^(.+)_([0-9a-f]{8})_(asked|hang|trap)_(\d+)_(\d+)_(\d+)\.rec$/;
const PARTIAL = ".partial";
/** Those that somebody has asked for count apart, so they do not push out those of crashes. */
const A_BOARD_MAX = 3;
const ALL_MAX = 500;

export class RecordingFiles {
  readonly #disk: Disk;
  /** The oldest is first. */
  #all: readonly Recording[];
  #byDevice: ReadonlyMap<string, readonly Recording[]>;

  private constructor(disk: Disk, all: readonly Recording[]) {
    this.#disk = disk;
    this.#all = all;
    this.#byDevice = Map.groupBy(all, ({ device }) => device);
  }

  static async open(disk: Disk): Promise<RecordingFiles> {
    const names = await disk.list(FOLDER);
    for (const name of names.filter(
      (one) => one.endsWith(PARTIAL) && NAME.test(one.slice(0, -PARTIAL.length)),
    ))
      await disk.remove(`${FOLDER}/${name}`);
    return new RecordingFiles(
      disk,
      names.flatMap(recordingIn).sort((a, b) => a.receivedMs - b.receivedMs),
    );
  }

  get devices(): Iterable<string> {
    return this.#byDevice.keys();
  }

  /** The oldest is first. */
  of(device: string): readonly Recording[] {
    return this.#byDevice.get(device) ?? [];
  }

  /** The file is durable when this resolves. */
  async add(recording: Recording, file: Uint8Array): Promise<void> {
    await this.#disk.makeFolder(FOLDER);
    // A power cut must not take the new folder, because the board forgets a recording that has been stored.
    await this.#disk.syncFolder(".");
    await replaceFile(this.#disk, pathOf(recording), file);
    this.#keep([...this.#all, recording]);
    const isAsked = ({ cause }: Recording): boolean => cause === "asked";
    const alike = this.of(recording.device).filter((one) => isAsked(one) === isAsked(recording));
    await this.remove(alike.slice(0, -A_BOARD_MAX));
    await this.remove(this.#all.slice(0, -ALL_MAX));
  }

  async remove(recordings: readonly Recording[]): Promise<void> {
    this.#keep(this.#all.filter((one) => !recordings.includes(one)));
    for (const one of recordings) await this.#disk.remove(pathOf(one));
  }

  /** Throws NOT_FOUND. */
  async read(device: string, id: string): Promise<Uint8Array> {
    const recording = this.of(device).find((one) => one.id === id);
    if (recording === undefined)
      throw new TardigradeError(
        "NOT_FOUND",
        `The gateway has no recording "${id.slice(0, 40)}" of ${device}. It keeps the last ${A_BOARD_MAX}, and \`tardi crashes --device ${device}\` shows them.`,
      );
    const file = await this.#disk.open(pathOf(recording));
    return file.read(0, file.sizeBytes()).finally(() => file.close());
  }

  #keep(all: readonly Recording[]): void {
    this.#all = all;
    this.#byDevice = Map.groupBy(all, ({ device }) => device);
  }
}

function pathOf({ device, id, cause, receivedMs, boot, uptimeMs }: Recording): string {
  return `${FOLDER}/${[device, id, cause, receivedMs, boot, uptimeMs].join("_")}.rec`;
}

function recordingIn(name: string): Recording[] {
  const [, device, id = "", cause, ...numbers] = NAME.exec(name) ?? [];
  const [receivedMs = 0, boot = 0, uptimeMs = 0] = numbers.map(Number);
  return device === undefined
    ? []
    : [{ id, device, cause: cause as Recording["cause"], receivedMs, boot, uptimeMs }];
}
