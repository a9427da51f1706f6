/** An ESP32-C3 on a development board, as far as Espressif's "Serial Protocol" describes its boot ROM. */
import { hash } from "node:crypto";
import { inflateSync } from "node:zlib";
import type { FlashPort } from "../../../boards/flashers/flash-port.ts";

const COMMAND = { memoryEnd: 6, sync: 8, read: 10, begin: 16, data: 17, end: 18, md5: 19, security: 20 };
/** Only the stub has this command. */
const ERASE_FLASH = 0xd0;
const SLIP_END = 0xc0;
const SPI_W0 = 0x60002058;
const MAC_EFUSE = 0x60008844;
/** JEDEC id of a flash of 4 MB. */
const FLASH_ID = 0x1640ef;
export const CHIP_ID = 5;

export class EspRom implements FlashPort {
  readonly path = "COM4";
  readonly flash = Buffer.alloc(4 * 2 ** 20, 0xff);
  mode: "app" | "reset" | "download" = "app";
  isWorn = false;
  /** The chip's own USB port remembers DTR until both lines are off, in place of an adapter's boot pin. */
  hasOwnUsb = false;
  /** It leaves this many beginnings of a write unanswered, as happened on a busy computer. */
  lostPackets = 0;
  readonly baudRates: number[] = [];
  mac = Buffer.of(0x84, 0xf7, 3, 0, 0, 1);
  #hear = (_bytes: Uint8Array) => {};
  #wantsDownload = false;
  #address = 0;
  #packed: Buffer[] = [];

  onData(listener: (bytes: Uint8Array) => void) {
    this.#hear = listener;
    return () => {};
  }

  /** Serves a port that has no lines to reset the chip, and that may split or join its packets. */
  serve(port: { write(bytes: Uint8Array): unknown; onData(listener: (bytes: Uint8Array) => void): unknown }) {
    let pending = Buffer.alloc(0);
    this.mode = "download";
    this.onData((bytes) => port.write(bytes));
    port.onData((bytes) => {
      pending = Buffer.concat([pending, bytes]);
      for (;;) {
        const start = pending.indexOf(SLIP_END);
        const end = pending.indexOf(SLIP_END, start + 1);
        if (end < 0) return;
        this.write(pending.subarray(start, end + 1));
        pending = pending.subarray(end + 1);
      }
    });
  }

  async setBaudRate(baudRate: number) {
    this.baudRates.push(baudRate);
  }

  /** RTS holds EN low, DTR the boot pin. */
  async setLines({ dtr, rts }: { dtr: boolean; rts: boolean }) {
    const downloads = this.hasOwnUsb ? this.#wantsDownload : dtr;
    if (rts && !dtr) this.mode = "reset";
    else if (this.mode === "reset") this.mode = downloads ? "download" : "app";
    if (!rts) this.#wantsDownload = dtr;
  }

  write(frame: Uint8Array) {
    if (this.mode !== "download") return;
    const slip = Buffer.from(frame.subarray(1, -1)).toString("latin1");
    const packet = Buffer.from(slip.replaceAll("\xdb\xdc", "\xc0").replaceAll("\xdb\xdd", "\xdb"), "latin1");
    const command = packet.readUInt8(1);
    const word = (n: number) => packet.readUInt32LE(8 + 4 * n);
    switch (command) {
      case COMMAND.sync:
        for (let n = 0; n < 8; n += 1) this.#answer(command, 0x20120707);
        return;
      case COMMAND.read:
        if (word(0) === MAC_EFUSE) return this.#answer(command, this.mac.readUInt32BE(2));
        if (word(0) === MAC_EFUSE + 4) return this.#answer(command, this.mac.readUInt16BE(0));
        return this.#answer(command, word(0) === SPI_W0 ? FLASH_ID : 0);
      case COMMAND.security:
        return this.#answer(command, 0, new Uint8Array(20).with(12, CHIP_ID));
      case COMMAND.md5:
        return this.#answer(
          command,
          0,
          hash("md5", this.flash.subarray(word(0), word(0) + word(1)), "buffer"),
        );
      case COMMAND.begin:
        if (this.lostPackets-- > 0) return;
        this.#address = word(3);
        this.#packed = [];
        break;
      case ERASE_FLASH:
        this.flash.fill(0xff);
        break;
      case COMMAND.data:
        this.#packed.push(packet.subarray(24));
        break;
      case COMMAND.end:
        if (!this.isWorn) this.flash.set(inflateSync(Buffer.concat(this.#packed)), this.#address);
    }
    this.#answer(command, 0);
    if (command === COMMAND.memoryEnd) this.#send(Buffer.from("OHAI"));
  }

  #answer(command: number, value: number, data: Uint8Array = new Uint8Array()) {
    const packet = Buffer.of(1, command, data.length + 2, 0, 0, 0, 0, 0, ...data, 0, 0);
    packet.writeUInt32LE(value, 4);
    this.#send(packet);
  }

  #send(packet: Buffer) {
    const slip = packet.toString("latin1").replaceAll("\xdb", "\xdb\xdd").replaceAll("\xc0", "\xdb\xdc");
    this.#hear(Buffer.from(`\xc0${slip}\xc0`, "latin1"));
  }
}
