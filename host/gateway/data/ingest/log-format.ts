/**
 * Decides when a gateway begins to write data that earlier versions cannot read. A single gateway
 * begins at once, and a node when every node of its site reads it. It never goes back, because a node that
 * has just started does not know its peers yet, and needs the contexts most then.
 *
 * The decision is saved in the version of the stamps' file. Earlier versions check that file at each start,
 * so they refuse the data folder instead of failing later on a record.
 */
import { type DurableStamps, FOLDER_VERSIONS } from "./stamps.ts";

type Format = "compact" | "files" | "sharedTimes" | "compressed";

export class LogFormat {
  readonly #stamps: DurableStamps;
  readonly #isReadByAll: (format: Format) => boolean;

  constructor(stamps: DurableStamps, isReadByAll: (format: Format) => boolean) {
    this.#stamps = stamps;
    this.#isReadByAll = isReadByAll;
  }

  /** Returns whether to write compact records and packed history, which version 0.3.0 cannot read. */
  isCompact(): boolean {
    return this.#mayWrite("compact");
  }

  /** Returns whether to write what version 0.4.0 cannot read, such as the history's files. */
  isNewest(): boolean {
    return this.#mayWrite("files");
  }

  /** Returns whether the history's files may store a message's time once, which version 0.5.0 cannot read. */
  sharesTimes(): boolean {
    return this.#mayWrite("sharedTimes");
  }

  /** Returns whether the log may be compressed and rows may share their models, which version 0.6.0 cannot read. */
  isCompressed(): boolean {
    return this.#mayWrite("compressed");
  }

  /** Call it when a compact record of another node enters this log. */
  beginCompact(): void {
    this.#stamps.raiseFolderVersion(FOLDER_VERSIONS.compact);
  }

  #mayWrite(format: Format): boolean {
    const version = FOLDER_VERSIONS[format];
    if (this.#stamps.folderVersion < version && this.#isReadByAll(format))
      this.#stamps.raiseFolderVersion(version);
    return this.#stamps.folderVersion >= version;
  }
}
