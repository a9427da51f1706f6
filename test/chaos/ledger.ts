/**
 * The ledger is what the devices themselves saw: what they sent, and what was acknowledged to them. Each
 * device counts 1, 2, 3 and so on, so a device and a value name one reading. The verdict compares the ledger
 * with what the nodes store and what the uplink received. Nothing in it comes from a gateway's own counters.
 */

export interface DeviceLedger {
  readonly id: string;
  readonly kind: "board" | "meter";
  /** The device can reach one node only. */
  readonly isConfined: boolean;
  readonly produced: number;
  readonly acknowledged: readonly number[];
  /** How often a meter sent a value, where it sent it more than once because no PUBACK came. */
  readonly repeated: Readonly<Record<number, number>>;
  /** Readings that a board gave up because its outbox was full. */
  readonly dropped: number;
  /** Readings that a broker refused with a reason code of MQTT 5. */
  readonly refused: number;
  /** Messages that still wait for their acknowledgement. */
  readonly waiting: number;
}

export interface Evidence {
  readonly devices: readonly DeviceLedger[];
  /** The rows of each node's `tardi export`, as "time,device,metric,value". */
  readonly exports: Readonly<Record<string, readonly string[]>>;
  /** Each reading that reached the uplink, as "device value". */
  readonly forwarded: readonly string[];
  /** The node of the confined devices was down, removed or out of disk space for some time. */
  readonly wasConfinedNodeUnable: boolean;
}

/** Each is a number of readings, and must be 0. */
export const NO_VIOLATIONS = {
  /** Acknowledged, but missing on at least one node. */
  lost: 0,
  /** Rows that some nodes export and others do not. */
  unequal: 0,
  storedTwice: 0,
  forwardedTwice: 0,
  notForwarded: 0,
  /** Dropped by boards that could reach a node with free disk space. */
  dropped: 0,
  /** Still not acknowledged, although the device can reach a healthy node. */
  stuck: 0,
};
export type Violations = typeof NO_VIOLATIONS;

export interface Verdict {
  readonly acknowledged: number;
  readonly violations: Violations;
  /** What happened to devices without breaking a promise. */
  readonly tolerated: { readonly repeated: number; readonly refused: number; readonly dropped: number };
  /** The first few cases of each violation. */
  readonly examples: Partial<Record<keyof Violations, readonly string[]>>;
}

const EXAMPLES_MAX = 8;

export function judge({ devices, exports, forwarded, wasConfinedNodeUnable }: Evidence): Verdict {
  const violations = { ...NO_VIOLATIONS };
  const tolerated = { repeated: 0, refused: 0, dropped: 0 };
  const examples: Partial<Record<keyof Violations, string[]>> = {};
  const add = (kind: keyof Violations, example: string, count = 1): void => {
    if (count <= 0) return;
    violations[kind] += count;
    examples[kind] = [...(examples[kind] ?? []), example].slice(0, EXAMPLES_MAX);
  };
  const nodes = Object.entries(exports).map(([name, rows]) => ({
    name,
    rows: tally(rows),
    readings: tally(rows.map(readingOf)),
  }));
  const atUplink = tally(forwarded);
  for (const device of devices) {
    const acknowledged = new Set(device.acknowledged);
    for (let value = 1; value <= device.produced; value += 1) {
      const reading = `${device.id} ${value}`;
      const allowed = device.repeated[value] ?? 1;
      const stored = nodes.map(({ readings }) => readings.get(reading) ?? 0);
      const arrived = atUplink.get(reading) ?? 0;
      add("storedTwice", reading, Math.max(...stored) - allowed);
      add("forwardedTwice", reading, arrived - allowed);
      if (!acknowledged.has(value)) continue;
      const lacking = nodes.filter((_, at) => stored[at] === 0).map(({ name }) => name);
      if (lacking.length > 0) add("lost", `${reading} on ${lacking.join(", ")}`);
      if (arrived === 0) add("notForwarded", reading);
    }
    const isExcused = device.isConfined && wasConfinedNodeUnable;
    if (isExcused) tolerated.dropped += device.dropped;
    else add("dropped", device.id, device.dropped);
    add("stuck", device.id, device.waiting);
    tolerated.repeated += Object.keys(device.repeated).length;
    tolerated.refused += device.refused;
  }
  for (const row of new Set(Object.values(exports).flat())) {
    const counts = nodes.map(({ rows }) => rows.get(row) ?? 0);
    if (new Set(counts).size > 1) add("unequal", `${row} (${counts.join("/")})`);
  }
  const acknowledged = devices.reduce((sum, device) => sum + device.acknowledged.length, 0);
  return { acknowledged, violations, tolerated, examples };
}

export function isClean({ violations }: Verdict): boolean {
  return Object.values(violations).every((count) => count === 0);
}

function readingOf(row: string): string {
  const [, device, , value] = row.split(",");
  return `${device} ${value}`;
}

function tally(texts: readonly string[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const text of texts) counts.set(text, (counts.get(text) ?? 0) + 1);
  return counts;
}
