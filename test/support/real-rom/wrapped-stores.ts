/** rp2350js does not wrap an address that is the sum of two registers, and then overwrites a whole word. */

type Write = (address: number, value: number) => void;

export function wrapStores(chip: { writeUint8: Write; writeUint16: Write }): void {
  for (const name of ["writeUint8", "writeUint16"] as const) {
    const write = chip[name].bind(chip);
    chip[name] = (address, value) => write(address >>> 0, value);
  }
}
