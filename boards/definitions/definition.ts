/** Definitions of boards: a JSON file for each beside this one, all of one shape, checked when read. */

import { TardigradeError } from "../../protocols/error.ts";
import type { BoardPins } from "./board-pins.ts";
import microbit from "./microbit.json" with { type: "json" };
import mps2 from "./mps2.json" with { type: "json" };
import pico from "./pico.json" with { type: "json" };
import pico2 from "./pico2.json" with { type: "json" };
import posix from "./posix.json" with { type: "json" };
import { WIFI_BOARD_NAMES } from "./targets.ts";
import virtual from "./virtual.json" with { type: "json" };

export type { BoardPins };

export const BOARDS = ["virtual", "pico", "pico2", "posix", "mps2", "microbit"] as const;
export type BoardName = (typeof BOARDS)[number];

/** The boards that boards/simulators/pico emulates. */
export const PICO_BOARDS = ["pico", "pico2"] as const;
export type PicoName = (typeof PICO_BOARDS)[number];
export const isPico = (name: string): name is PicoName => PICO_BOARDS.some((pico) => pico === name);

/** A part of flash or RAM, as an offset into it. */
export interface FlashRegion {
  readonly offset: number;
  readonly bytes: number;
}

/** How far a board was tried; docs/status.md shows it. */
export interface TestedOn {
  readonly simulated: "yes" | "no";
  readonly emulated: "yes" | "no";
  readonly silicon: "yes" | "not yet";
}

interface Common extends BoardPins {
  readonly name: BoardName;
  readonly title: string;
  readonly tried: TestedOn;
  /** RAM that keeps unacknowledged messages over a warm reset. */
  readonly retainedBytes: number;
}

/** The app runs as WebAssembly. */
export interface VirtualDefinition extends Common {
  readonly kind: "virtual";
}
/** Base and app are compiled into one program of the operating system. */
export interface HostedDefinition extends Common {
  readonly kind: "hosted";
  readonly journalBytes: number;
}
/** Base and app are images of their own in flash. */
export interface NativeDefinition extends Common {
  readonly kind: "native";
  /** Folder of firmware/ports/bare. */
  readonly port: string;
  readonly flash: {
    readonly address: number;
    readonly bytes: number;
    readonly base: FlashRegion;
    readonly metadata: readonly FlashRegion[];
    readonly journal: FlashRegion;
    readonly slots: readonly (FlashRegion & { readonly name: string })[];
    /**
     * With updates a loader has the place of `base`. These are where the base runs then, and three slots for
     * stored images. The third is the spare one (firmware/system/update/spare.ts), one sector larger.
     */
    readonly updates?: { readonly base: FlashRegion; readonly slots: readonly FlashRegion[] };
    /** The app's key-value storage. A board without it has no backlog in flash either. */
    readonly values?: FlashRegion;
    /** The first part of the backlog. */
    readonly storage: FlashRegion;
    /** Settings of a Wi-Fi module, which no image overwrites. */
    readonly wifi?: FlashRegion;
  };
  readonly ram: {
    readonly address: number;
    readonly bytes: number;
    readonly base: FlashRegion;
    readonly app: FlashRegion;
  };
  readonly stackBytes: number;
  /** Part of the stack that calls into the system and interrupts need; an app may not touch it. */
  readonly stackReserveBytes: number;
  /** Rings between the link's interrupt and the base. */
  readonly linkInBytes: number;
  readonly linkOutBytes: number;
  /** The subfolder of the port `rp2` for the board's chip. Its image begins with a second boot stage. */
  readonly chip?: "rp2040" | "rp2350";
  /** A board without flash for data has a small base too, unless this says that every app gets the extended one. */
  readonly hasExtendedBaseOnly: boolean;
  /** Of a board whose boot loader is a drive: its chip's family, and what the drive calls itself. */
  readonly uf2?: { readonly family: number; readonly boardId: string };
  /** The board is flashed with an Intel HEX file. */
  readonly takesHex: boolean;
  /** Apps are compiled to Thumb-2, and not for a Cortex-M0+. */
  readonly runsThumb2: boolean;
  readonly isLarge: boolean;
  /** The same board in its large layout (layouts.ts). The JSON file lists only what differs. */
  readonly large?: NativeDefinition;
}
export type BoardDefinition = VirtualDefinition | HostedDefinition | NativeDefinition;

const FILES: Readonly<Record<BoardName, unknown>> = { virtual, pico, pico2, posix, mps2, microbit };
const SECTOR = 4096;

/** Throws BUILD_BOARD naming the boards there are. */
export function boardNamed(name: string): BoardDefinition {
  const known = BOARDS.find((board) => board === name);
  if (known === undefined) {
    throw new TardigradeError(
      "BUILD_BOARD",
      `There is no board "${name}". The boards are: ${BOARDS.join(", ")}. The boards with Wi-Fi are: ${WIFI_BOARD_NAMES.join(", ")}.`,
    );
  }
  return parseDefinition(FILES[known], `${known}.json`);
}

type Json = Readonly<Record<string, unknown>>;

/** Reads addresses from hexadecimal text. Throws BUILD_BOARD naming file and key. */
export function parseDefinition(value: unknown, file: string): BoardDefinition {
  const wrong = (what: string) => new TardigradeError("BUILD_BOARD", `boards/definitions/${file}: ${what}.`);
  const object = (of: Json, key: string): Json => {
    const found = of[key];
    if (typeof found !== "object" || found === null || Array.isArray(found))
      throw wrong(`"${key}" must be an object`);
    return found as Json;
  };
  const number = (of: Json, key: string): number => {
    const found = of[key];
    const parsed = typeof found === "string" && /^0x[0-9a-f]+$/.test(found) ? Number(found) : found;
    if (typeof parsed !== "number" || !Number.isSafeInteger(parsed) || parsed < 0)
      throw wrong(`"${key}" must be a whole number, 0 or more`);
    return parsed;
  };
  const list = (of: Json, key: string): readonly Json[] => {
    const found = of[key];
    if (!Array.isArray(found)) throw wrong(`"${key}" must be a list`);
    return found as readonly Json[];
  };
  const text = (of: Json, key: string): string => {
    const found = of[key];
    if (typeof found !== "string" || found === "") throw wrong(`"${key}" must be a string that is not empty`);
    return found;
  };
  const area = (of: Json): FlashRegion => ({ offset: number(of, "offset"), bytes: number(of, "bytes") });
  const top = object({ file: value }, "file");
  const tried = object(top, "tried");
  const common = {
    name: text(top, "name") as BoardName,
    title: text(top, "title"),
    tried: {
      simulated: text(tried, "simulated"),
      emulated: text(tried, "emulated"),
      silicon: text(tried, "silicon"),
    } as TestedOn,
    pins: number(top, "pins"),
    reservedPins: ("reservedPins" in top ? list(top, "reservedPins") : []).map((pin) =>
      number({ reservedPins: pin }, "reservedPins"),
    ),
    adcChannels: number(top, "adcChannels"),
    ...("firstAdcPin" in top && { firstAdcPin: number(top, "firstAdcPin") }),
    hasPeripherals: top.hasPeripherals === true,
    isCompact: top.isCompact === true,
    retainedBytes: number(top, "retainedBytes"),
  };
  const retainedMin = common.isCompact ? 2560 : 4096;
  if (common.retainedBytes < retainedMin || common.retainedBytes % 8 !== 0)
    throw wrong(`"retainedBytes" must be a multiple of 8, and at least ${retainedMin}`);
  const kind = text(top, "kind");
  if (kind === "virtual") return { ...common, kind };
  if (kind === "hosted") return { ...common, kind, journalBytes: number(top, "journalBytes") };
  if (kind !== "native") throw wrong(`"kind" must be virtual, hosted or native, not "${kind}"`);
  const { chip } = top;
  if (chip !== undefined && chip !== "rp2040" && chip !== "rp2350")
    throw wrong(`"chip" must be rp2040 or rp2350`);
  const flash = object(top, "flash");
  const ram = object(top, "ram");
  const definition: NativeDefinition = {
    ...common,
    kind,
    port: text(top, "port"),
    flash: {
      address: number(flash, "address"),
      bytes: number(flash, "bytes"),
      base: area(object(flash, "base")),
      metadata: list(flash, "metadata").map(area),
      journal: area(object(flash, "journal")),
      slots: list(flash, "slots").map((slot) => ({ ...area(slot), name: text(slot, "name") })),
      ...("updates" in flash && {
        updates: {
          base: area(object(object(flash, "updates"), "base")),
          slots: list(object(flash, "updates"), "slots").map(area),
        },
      }),
      ...("values" in flash && { values: area(object(flash, "values")) }),
      storage: area(object(flash, "storage")),
      ...("wifi" in flash && { wifi: area(object(flash, "wifi")) }),
    },
    ram: {
      address: number(ram, "address"),
      bytes: number(ram, "bytes"),
      base: area(object(ram, "base")),
      app: area(object(ram, "app")),
    },
    stackBytes: number(top, "stackBytes"),
    stackReserveBytes: number(top, "stackReserveBytes"),
    linkInBytes: number(top, "linkInBytes"),
    linkOutBytes: number(top, "linkOutBytes"),
    ...(chip && { chip }),
    hasExtendedBaseOnly: top.hasExtendedBaseOnly === true,
    takesHex: top.takesHex === true,
    runsThumb2: top.runsThumb2 === true,
    isLarge: top.isLarge === true,
    hasLargeTables: top.isLarge === true,
    ...("uf2Family" in top && {
      uf2: { family: number(top, "uf2Family"), boardId: text(top, "uf2BoardId") },
    }),
  };
  const { base, metadata, journal, slots, storage, values, updates, wifi } = definition.flash;
  const inFlash = [
    base,
    ...metadata,
    journal,
    ...slots,
    storage,
    ...(updates ? [updates.base, ...updates.slots] : []),
    ...(values ? [values] : []),
    ...(wifi ? [wifi] : []),
  ];
  if (inFlash.some(({ offset, bytes }) => offset % SECTOR !== 0 || bytes % SECTOR !== 0 || bytes === 0))
    throw wrong(`flash areas must begin and end at multiples of ${SECTOR}`);
  if (overlap(inFlash, definition.flash.bytes))
    throw wrong("flash areas overlap, or extend beyond the flash");
  if (overlap([definition.ram.base, definition.ram.app], definition.ram.bytes))
    throw wrong("RAM areas overlap, or extend beyond the RAM");
  if (journal.bytes < 2 * SECTOR) throw wrong("the journal needs at least two sectors");
  if (definition.stackReserveBytes >= definition.stackBytes)
    throw wrong("no stack space is left for the app");
  return "large" in top ? { ...definition, large: largeLayout(top, file) } : definition;
}

function largeLayout({ large, ...classic }: Json, file: string): NativeDefinition {
  const changes = large as Json;
  const merged = (key: string): Json => ({ ...(classic[key] as Json), ...(changes[key] as Json) });
  const whole = { ...classic, ...changes, flash: merged("flash"), ram: merged("ram"), isLarge: true };
  return parseDefinition(whole, file) as NativeDefinition;
}

/** Returns where a board keeps data. The backlog also gets the flash that no image for updates needs. */
export function dataRegions(
  { flash }: NativeDefinition,
  takesUpdates: boolean,
): { readonly values: FlashRegion; readonly backlog: readonly [FlashRegion, FlashRegion] } | undefined {
  const { values, storage, updates, wifi } = flash;
  const last = (takesUpdates ? updates?.slots.at(-1) : undefined) ?? storage;
  const offset = last.offset + last.bytes;
  const end = (flash.slots.find((slot) => slot.offset >= offset) ?? wifi)?.offset ?? flash.bytes;
  return values && { values, backlog: [storage, { offset, bytes: end - offset }] };
}

function overlap(areas: readonly FlashRegion[], bytes: number): boolean {
  const sorted = [...areas].sort((a, b) => a.offset - b.offset);
  return sorted.some((area, index) => area.offset + area.bytes > (sorted[index + 1]?.offset ?? bytes));
}
