/** Reads a logic analyser's recording in sigrok's format, which is a ZIP file of samples. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { inflateRawSync } from "node:zlib";
import { publicData } from "../public-data.ts";

export const SIGROK = publicData("sigrok");

export interface Change {
  readonly us: number;
  /** The levels of the probes that were asked for, with the first in the lowest bit. */
  readonly levels: number;
}

/** Returns the first sample, and each change of the named probes, which must be among the first eight. */
export function changesIn(file: string, probes: readonly string[]): readonly Change[] {
  const entries = entriesOf(readFileSync(join(SIGROK.path, file)));
  const metadata = String(entries.get("metadata")?.());
  const field = (pattern: string) => Number(new RegExp(pattern, "m").exec(metadata)?.[1]);
  const unit = field("unitsize=(\\d)");
  const bytesAUs = unit * field("samplerate=(\\d+)") * (metadata.includes("kHz") ? 0.001 : 1);
  const bits = probes.map((name) => field(`^probe(\\d)=${name}$`) - 1);
  const changes: Change[] = [];
  let offset = 0;
  for (const [name, unpack] of entries) {
    if (!name.startsWith("logic")) continue;
    const samples = unpack();
    for (let at = 0; at < samples.length; at = nextChange(samples, at, unit)) {
      const levels = bits.reduce((all, bit, to) => all | (((samples.readUInt8(at) >> bit) & 1) << to), 0);
      if (levels !== changes.at(-1)?.levels) changes.push({ us: (offset + at) / bytesAUs, levels });
    }
    offset += samples.length;
  }
  return changes;
}

/** Returns each I2C transfer's bytes, beginning with its address byte. */
export function i2cTransfersIn(file: string): readonly { us: number; bytes: number[] }[] {
  const transfers: { us: number; bits: string }[] = [];
  let before = 0;
  for (const { us, levels } of changesIn(file, ["SDA", "SCL"])) {
    const last = transfers.at(-1);
    if (before === 3 && levels === 2) transfers.push({ us, bits: "" });
    else if (last && levels & ~before & 2) last.bits += levels & 1;
    before = levels;
  }
  const byteOf = (nineBits: string) => Number.parseInt(nineBits, 2) >> 1;
  return transfers.map(({ us, bits }) => ({ us, bytes: bits.match(/.{9}/g)?.map(byteOf) ?? [] }));
}

/** Returns the durations of a DHT's first answer, which begins high when the start signal ends. */
export function dhtAnswerIn(file: string): {
  readonly startUs: number;
  readonly phasesUs: readonly number[];
} {
  const changes = changesIn(file, ["SDA"]);
  const durations = changes.map(({ us }, at) => (changes[at + 1]?.us ?? us) - us);
  const start = durations.findIndex((us, at) => us > 500 && us < 30_000 && changes[at]?.levels === 0);
  return { startUs: durations[start] as number, phasesUs: durations.slice(start + 1, start + 85) };
}

function nextChange(samples: Buffer, from: number, unit: number): number {
  const sample = samples[from];
  let at = from;
  while (at < samples.length && samples[at] === sample) at += unit;
  return at;
}

function entriesOf(zip: Buffer): ReadonlyMap<string, () => Buffer> {
  const entries = new Map<string, () => Buffer>();
  for (let at = 0; zip.readUInt32LE(at) === 0x0403_4b50;) {
    const nameEnd = at + 30 + zip.readUInt16LE(at + 26);
    const start = nameEnd + zip.readUInt16LE(at + 28);
    const packed = zip.subarray(start, start + zip.readUInt32LE(at + 18));
    const isDeflated = zip.readUInt16LE(at + 8) === 8;
    entries.set(zip.toString("utf8", at + 30, nameEnd), () => (isDeflated ? inflateRawSync(packed) : packed));
    at = start + packed.length;
  }
  return entries;
}
