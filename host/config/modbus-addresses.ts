/** Finds Modbus addresses that were copied from a hexadecimal table without 0x, which YAML misreads. */
import { type Document, isMap, isScalar, type LineCounter, visit } from "yaml";

/** A configuration is loaded many times in one process, and each warning is given once. */
const warned = new Set<string>();

/**
 * Corrects an address such as 01E2, which can only be hexadecimal, and warns of those that may be. They are
 * not refused, because a gateway must start with the maps that it has been running with.
 */
export function reviewAddresses(document: Document, fileName: string, lines: LineCounter): void {
  visit(document, {
    Pair: (_key, { key, value }, ancestors) => {
      const isAddress = isScalar(key) && (key.value === "address" || key.value === "exponentAt");
      if (!isAddress || !isScalar(value) || typeof value.value !== "number") return;
      const numbering = ancestors
        .filter(isMap)
        .findLast((map) => map.has("numbering"))
        ?.get("numbering");
      const { source = "" } = value;
      const isPadded = /^0\d+$/.test(source) && value.value > 9 && numbering !== "modicon";
      if (numbering === undefined || !(isPadded || /^\d+e\d+$/i.test(source))) return;
      const isHexadecimal = /^0\d*e/i.test(source);
      if (isHexadecimal) value.value = Number.parseInt(source, 16);
      const advice = isHexadecimal
        ? `is taken as hexadecimal; write 0x${source}, and check the map's other addresses`
        : `is read as the decimal number ${value.value}; write 0x${source} if it is hexadecimal, or else ${value.value}`;
      const warning = `${fileName}, line ${lines.linePos(value.range?.[0] ?? 0).line}: the address ${source} ${advice}`;
      if (!warned.has(warning)) process.emitWarning(warning, { code: "MODBUS_MAP" });
      warned.add(warning);
    },
  });
}
