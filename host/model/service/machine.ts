/** What the gateway's machine has left. A figure that the system does not tell is absent. */
export interface MachineResources {
  /** The data folder's file system. */
  readonly diskFreeBytes?: number;
  readonly diskBytes?: number;
  /** It is present if that storage may lose or damage what the gateway has acknowledged. */
  readonly unsafeStorage?: "temporary storage" | "network share";
  /** What all programs have written to its disk, over the last day. */
  readonly diskWrittenPerDayBytes?: number;
  /** For an SD card or eMMC: the wear that it reports, and an estimate of how long it lasts at that rate. */
  readonly cardWornShare?: number;
  readonly cardLifeLeftYears?: number;
  /** The machine's, or the container's where that has less. */
  readonly memoryFreeBytes?: number;
  readonly memoryBytes?: number;
  /** This process. */
  readonly residentBytes?: number;
  /** Over the last seconds: what this process took of one core, and all processes of all cores; 0 to 1. */
  readonly processShare?: number;
  readonly machineShare?: number;
  /** 99th percentile over the same time. */
  readonly eventLoopDelayMs?: number;
  readonly openFiles?: number;
  readonly openFilesMax?: number;
}
