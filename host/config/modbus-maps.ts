/** Gives each Modbus device of the configuration its register map, and reads the maps that are files. */
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { TardigradeError } from "../../protocols/error.ts";
import { savedText } from "../../protocols/saved-text.ts";
import { LIMITS } from "../../protocols/table.ts";
import {
  type DeviceConfig,
  isMapFile,
  type MapConfig,
  MapFile,
  type ModbusConfig,
} from "../gateway/devices/modbus/config.ts";
import { registersOf } from "../gateway/devices/modbus/register-map.ts";
import type { UnitBinding } from "../gateway/devices/modbus/unit.ts";
import { loadDocument } from "./load.ts";

type LoadedMap = Pick<UnitBinding, "mapName" | "map" | "registers">;

/** The returned function reads each file once, and throws CONFIG_INVALID or FILE_UNREADABLE. */
export function mapBinder({ maps }: ModbusConfig): (device: DeviceConfig) => UnitBinding {
  const loaded = new Map<string, LoadedMap>();
  return ({ map: named, ...device }) => {
    if (!loaded.has(named)) {
      const map = isMapFile(named) ? readMap(named) : (maps.find(({ name }) => name === named) as MapConfig);
      const mapName = basename(named)
        .replace(/\.ya?ml$/i, "")
        .replaceAll(/[^\w.-]/g, "-")
        .slice(0, LIMITS.NAME_BYTES_MAX);
      // Both kinds of map have been checked by now.
      loaded.set(named, { mapName, map, registers: registersOf(map, [], () => {}) });
    }
    return { ...device, ...(loaded.get(named) as LoadedMap) };
  };
}

function readMap(file: string): MapConfig {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(file);
  } catch (cause) {
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `The register map ${file} cannot be read: ${(cause as Error).message}. A relative path starts at the ` +
        `folder in which the gateway runs, ${process.cwd()}, or else at that of its configuration.`,
      { cause },
    );
  }
  return loadDocument(MapFile, savedText(bytes, { name: file }), file, (map, add) =>
    registersOf(map, [], add),
  );
}
