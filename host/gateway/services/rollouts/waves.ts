/** Which devices come in which wave. */
import type { DeviceSummary } from "../../../model/service/devices.ts";
import type { RolloutPolicy } from "../../../model/service/rollouts.ts";

export interface Waves {
  readonly devices: readonly string[];
  readonly ends: readonly number[];
}

type Planned = Pick<DeviceSummary, "id" | "state" | "board" | "revision" | "version" | "tags">;

/** Each next multiple of it falls into the widest gap of those before. */
const GOLDEN = (Math.sqrt(5) - 1) / 2;

/**
 * A fault shows on the devices that differ in something, so the canary begins with one of each board, revision,
 * version and tag. The others are spread over the names, and those that are away come last.
 */
export function wavesOf(
  devices: readonly Planned[],
  { waves, waveSizes }: Pick<RolloutPolicy, "waves" | "waveSizes">,
): Waves {
  const spread = devices
    .map((device, at) => ({ device, rank: ((at * GOLDEN) % 1) + (device.state === "offline" ? 1 : 0) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ device }) => device);
  const present = spread.filter(({ state }) => state !== "offline");
  const kinds = [
    ...Map.groupBy(present, ({ board }) => board).values(),
    ...Map.groupBy(present, ({ revision }) => revision).values(),
    ...Map.groupBy(present, ({ version }) => version).values(),
    ...byTag(present).sort((a, b) => b.length - a.length),
  ];
  const chosen = new Set<Planned>();
  for (const kind of kinds) if (!kind.some((device) => chosen.has(device))) chosen.add(kind[0] as Planned);
  const sizes = waveSizes ?? waves.map((percent) => Math.ceil((percent * devices.length) / 100));
  return {
    devices: Array.from(new Set([...chosen, ...spread]), ({ id }) => id),
    ends: [...sizes.filter((size, at) => size < devices.length && size !== sizes[at - 1]), devices.length],
  };
}

function byTag(devices: readonly Planned[]): Planned[][] {
  const pairs = devices.flatMap((device) => (device.tags ?? []).map((tag) => ({ tag, device })));
  return Array.from(Map.groupBy(pairs, ({ tag }) => tag).values(), (all) => all.map(({ device }) => device));
}
