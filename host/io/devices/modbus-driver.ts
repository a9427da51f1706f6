/** What the gateway needs of a Modbus library. modbus.ts supplies it. */

export interface ModbusRequest {
  readonly table: "holding" | "input" | "coil" | "discrete";
  /** The first address, as it is sent. */
  readonly start: number;
  readonly count: number;
  /** The words to write, or a 0 or 1 for a coil. A request without them is a read. */
  readonly words?: readonly number[];
  /** Writes even one register with function 16. */
  readonly isMultiple?: boolean;
}

/** The words that were read (none for a write), or the code of the device's exception. */
export type ModbusAnswer = { readonly words: readonly number[] } | { readonly exception: number };

export interface ModbusDriver {
  /** Passes the request to `send` as an RTU frame, and decodes the RTU frame that `send` returns. */
  exchange(
    unitId: number,
    request: ModbusRequest,
    send: (frame: Uint8Array) => Promise<Uint8Array>,
  ): Promise<ModbusAnswer>;
  /** Returns the checksum that ends an RTU frame, where its low byte comes first. */
  crc(bytes: Uint8Array): number;
}
