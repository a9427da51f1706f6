/**
 * Keeps up to 1,024 bytes in flash, where an entry has 512. The pieces are written under one of two sets of keys, and
 * then the head names that set. A power cut therefore leaves all old bytes or all new ones. Later versions must read:
 *
 *   head    key "setting:" and the name, value "p", the set as 0 or 1, and the count of pieces
 *   piece   key "setting:", the name's digest in hexadecimal, "#", the set, and the piece's number from 0
 *
 * If the head's key has a group of settings (saved-value.ts), that stays for a rollback. The head's key then is
 * "setting:", the digest and "#".
 */
import * as sdk from "tardigrade/firmware";
import { digestOf } from "./app-data.ts";
import { FlashWriter, type Source } from "./flash-writer.ts";
import { GROUP, keyOf } from "./saved-value.ts";

const PIECES = 0x70;
const PIECE_BYTES = 512;
const storage = new sdk.Storage();

export class SavedBytes implements Source {
  /** They are undefined if nothing is saved. */
  bytes: Uint8Array | undefined = undefined;
  readonly isBesideGroup: boolean;
  private readonly writer: FlashWriter;
  private readonly stem: string;
  private set = 0;

  constructor(name: string) {
    this.writer = new FlashWriter(name, this);
    const encoded = keyOf(name);
    this.stem = `${digestOf(encoded.bytes, encoded.length).toString(16)}#`;
    // A shorter buffer would get nothing of a group.
    const head = new Uint8Array(PIECE_BYTES);
    storage.getBytes(keyOf(name), head);
    this.isBesideGroup = head[0] === GROUP;
    if (storage.getBytes(this.keyOfHead(name), head) !== 3 || head[0] !== PIECES) return;
    this.set = head[1];
    this.bytes = this.load(head[2], head);
  }

  get isInFlash(): boolean {
    return !this.writer.hasFailed;
  }

  save(bytes: Uint8Array): void {
    this.bytes = bytes;
    this.writer.write();
  }

  /** Returns a status. If that is negative, the earlier bytes stand. */
  attempt(bytes: Uint8Array): number {
    const before = this.bytes;
    this.bytes = bytes;
    const status = this.writer.attempt();
    if (status >= 0) return status;
    this.bytes = before;
    this.removePieces(1 - this.set);
    return status;
  }

  store(name: string): number {
    const bytes = this.bytes ?? new Uint8Array(0);
    const set = 1 - this.set;
    const count = Math.ceil(bytes.length / PIECE_BYTES);
    for (let at = 0; at < count; at += 1) {
      const piece = bytes.slice(at * PIECE_BYTES, (at + 1) * PIECE_BYTES);
      const status = storage.setBytes(this.keyOfPiece(set, at), piece, piece.length);
      if (status < 0) return status;
    }
    const status = storage.setBytes(this.keyOfHead(name), new Uint8Array([PIECES, set, count]), 3);
    if (status < 0) return status;
    this.removePieces(this.set);
    this.set = set;
    return bytes.length + 32 * count;
  }

  private removePieces(set: number): void {
    for (let at = 0; at < 2; at += 1) storage.remove(this.keyOfPiece(set, at));
  }

  private load(count: number, piece: Uint8Array): Uint8Array | undefined {
    const bytes = new Uint8Array(count * PIECE_BYTES);
    let length = 0;
    for (let at = 0; at < count; at += 1) {
      const found = storage.getBytes(this.keyOfPiece(this.set, at), piece);
      if (found < 0) return undefined;
      for (let from = 0; from < found; from += 1) bytes[length + from] = piece[from];
      length += found;
    }
    return bytes.slice(0, length);
  }

  private keyOfHead(name: string): sdk.Text {
    return keyOf(this.isBesideGroup ? this.stem : name);
  }

  private keyOfPiece(set: number, piece: number): sdk.Text {
    return keyOf(this.stem).int(set).int(piece);
  }
}
