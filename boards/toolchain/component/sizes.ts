/** What a component takes of a chip's RAM and flash, by part, and the settings that change it. */
import type { BuiltApp } from "../build.ts";
import type { Parts } from "./parts.ts";
import { slotRamBytes } from "./update-sources.ts";

export interface SizeRow {
  readonly part: string;
  readonly ramBytes: number;
  /** This is an estimate for a Cortex-M3 with -Os. */
  readonly flashBytes: number;
  readonly setting: string;
}

/** What the translated modules have said about their memory. */
export interface ModuleBytes {
  readonly system: number;
  readonly records: number;
  readonly dataFlash: number;
  readonly mqtt: number;
}

/** Each is the macro TARDI_NAME of tardigrade.h or component.h, and the option TARDIGRADE_NAME of Kconfig. */
export const SIZE_SETTINGS = {
  OUTBOX_BYTES: {
    initial: 8192,
    min: 4096,
    max: 49_152,
    prompt: "Outbox in RAM, in bytes (a multiple of 8)",
  },
  QUEUE_BYTES: { initial: 1024, min: 256, max: 65_536, prompt: "Queue for the program's readings, in bytes" },
  BACKLOG: {
    initial: 1,
    min: 0,
    max: 1,
    prompt: "1 keeps unsent messages in flash, and 0 leaves that code out",
  },
  POSTS_MAX: { initial: 32, min: 1, max: 1024, prompt: "Events from C that can wait for the app" },
  EDGES_MAX: { initial: 512, min: 1, max: 4096, prompt: "Edges that can wait for the app (a power of two)" },
  APP_RAM_BYTES: {
    initial: 0,
    min: 0,
    max: 262_144,
    prompt: "RAM for this app and later ones, in bytes (0: as printed)",
  },
} as const;

const POST_BYTES = 32;
const EDGE_BYTES = 8;
/**
 * The RAM of variables, and the flash, of each part. They were read from the linker's output for a Cortex-M3, and
 * test/firmware/component/sizes.test.ts compares their sums with it.
 */
const MEASURED = {
  system: { ram: 3850, flash: 37_000 },
  program: { ram: 250, flash: 4400 },
  backlog: { ram: 0, flash: 10_000 },
  updates: { ram: 320, flash: 16_900 },
  /** This is the system's code that only an app needs. */
  app: { ram: 250, flash: 8500 },
  laterApps: { ram: 140, flash: 15_000 },
  enrolment: { ram: 280, flash: 8100 },
  /** It takes the place of the serial link's buffer. */
  mqtt: { ram: -1320, flash: 4500 },
} as const;
const FLASH_PER_WASM_BYTE = 1.72;

export function sizeRows(app: BuiltApp, parts: Parts, modules: ModuleBytes): readonly SizeRow[] {
  const row = (part: string, name: keyof typeof MEASURED, moreRam: number, setting = ""): SizeRow => ({
    part,
    ramBytes: MEASURED[name].ram + moreRam,
    flashBytes: MEASURED[name].flash,
    setting,
  });
  const buffer = (part: string, name: keyof typeof SIZE_SETTINGS, bytesEach = 1): SizeRow => ({
    part,
    ramBytes: SIZE_SETTINGS[name].initial * bytesEach,
    flashBytes: 0,
    setting: `TARDI_${name}`,
  });
  const appRamBytes = app.arenaBytes - (app.heapBytes ?? 0);
  const ofApp = {
    ...row("app", "app", appRamBytes),
    flashBytes: MEASURED.app.flash + Math.round(FLASH_PER_WASM_BYTE * app.wasm.length),
  };
  const heap = {
    part: "app's heap",
    ramBytes: app.heapBytes ?? 0,
    flashBytes: 0,
    setting: '"heapBytes" in app.json',
  };
  return [
    row("system", "system", modules.system + (parts.hasApp ? 0 : app.arenaBytes)),
    buffer("outbox", "OUTBOX_BYTES"),
    row("backlog", "backlog", modules.dataFlash, "TARDI_BACKLOG"),
    buffer("queue for C's readings", "QUEUE_BYTES"),
    row("C's settings and commands", "program", 0, "only if the program adds any"),
    parts.usesMqtt && row("MQTT client", "mqtt", modules.mqtt, "--mqtt"),
    parts.takesUpdates && row("updates and enrolment", "updates", modules.records, "--trust"),
    parts.hasRecord && !parts.takesUpdates && row("enrolment", "enrolment", modules.records, "--enrol"),
    parts.hasApp && ofApp,
    app.heapBytes !== undefined && heap,
    parts.hasAppSlots &&
      row(
        "room for later apps",
        "laterApps",
        slotRamBytes(app) - app.arenaBytes,
        "TARDI_APP_RAM_BYTES, with the app",
      ),
    parts.mayImport("host_listen") && buffer("events from C", "POSTS_MAX", POST_BYTES),
    (parts.mayImport("edge_watch") || parts.mayImport("uart_open")) &&
      buffer("edges, if the port has any", "EDGES_MAX", EDGE_BYTES),
  ].filter((one) => one !== false);
}

/** Returns the options for a Kconfig file. */
export function sizeOptions(): string {
  return Object.entries(SIZE_SETTINGS)
    .map(
      ([name, { initial, min, max, prompt }]) =>
        `config TARDIGRADE_${name}\n\tint "${prompt}"\n\trange ${min} ${max}\n\tdefault ${initial}\n\n`,
    )
    .join("");
}

/** Returns the lines of CMake that pass the options on, if they are changed. `command` gets each definition. */
export function sizeDefinitions(command: (definition: string) => string): string {
  return Object.entries(SIZE_SETTINGS)
    .map(([name, { initial }]) => {
      const option = `CONFIG_TARDIGRADE_${name}`;
      return `if(DEFINED ${option} AND NOT ${option} EQUAL ${initial})\n  ${command(`TARDI_${name}=\${${option}}`)}\nendif()\n`;
    })
    .join("");
}
