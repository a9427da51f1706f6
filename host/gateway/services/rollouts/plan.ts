/** Whether devices can take a release, and which of them come in which wave. */
import { keyIdOf, layoutMismatch } from "../../../../protocols/manifest.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import type { KeptRelease } from "../../../model/service/rollouts.ts";
import { isLower } from "./version-order.ts";

export interface Plan {
  readonly devices: readonly string[];
  readonly ends: readonly number[];
}

type Planned = Pick<DeviceSummary, "id" | "state" | "board" | "version" | "tags">;

/** Each next multiple of it falls into the widest gap of those before. */
const GOLDEN = (Math.sqrt(5) - 1) / 2;

/**
 * A fault shows on the devices that differ in something, so the canary begins with one of each board, version
 * and tag. The others are spread over the names, and those that are away come last.
 */
export function planOf(devices: readonly Planned[], waves: readonly number[]): Plan {
  const spread = devices
    .map((device, at) => ({ device, rank: ((at * GOLDEN) % 1) + (device.state === "offline" ? 1 : 0) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ device }) => device);
  const present = spread.filter(({ state }) => state !== "offline");
  const kinds = [
    ...Map.groupBy(present, ({ board }) => board).values(),
    ...Map.groupBy(present, ({ version }) => version).values(),
    ...byTag(present).sort((a, b) => b.length - a.length),
  ];
  const chosen = new Set<Planned>();
  for (const kind of kinds) if (!kind.some((device) => chosen.has(device))) chosen.add(kind[0] as Planned);
  return {
    devices: Array.from(new Set([...chosen, ...spread]), ({ id }) => id),
    ends: [...new Set([...waves, 100].map((percent) => Math.ceil((percent * devices.length) / 100)))],
  };
}

function byTag(devices: readonly Planned[]): Planned[][] {
  const pairs = devices.flatMap((device) => (device.tags ?? []).map((tag) => ({ tag, device })));
  return Array.from(Map.groupBy(pairs, ({ tag }) => tag).values(), (all) => all.map(({ device }) => device));
}

export function runs({ app, firmware }: DeviceSummary, { name, sequence }: KeptRelease): boolean {
  return app === name && firmware?.sequence === sequence;
}

/** What the board would refuse, said before any device is touched. */
export function whyNot(
  { firmware, board, takesLargeTables }: DeviceSummary,
  release: KeptRelease,
): string | undefined {
  if (firmware === undefined) return "does not accept updates: flash it once with --trust KEY";
  if (firmware.keyId !== keyIdOf(release.key))
    return `trusts a different key: sign the release with the key that begins with ${firmware.keyId}`;
  if (!release.boards.includes(board))
    return layoutMismatch(release, board) ?? `is a ${board}: build the release for that board too`;
  if (release.needsLargeTablesOn?.includes(board) && !takesLargeTables)
    return "has firmware without room for so many metrics, settings or commands: flash this app once over USB, or release it with --firmware for an ESP32";
  if (firmware.sequence >= release.sequence)
    return "runs a release that was built later: revert its rollout, or run `tardi release` again for this version";
  return undefined;
}

/** What is more often a slip than meant. */
export function whyAsk(
  device: DeviceSummary,
  release: KeptRelease,
  kept: readonly KeptRelease[],
): string | undefined {
  if (device.app !== release.name)
    return `runs ${device.app}, not ${release.name}: add --force to install it anyway`;
  const { capabilities } = kept.find((one) => runs(device, one)) ?? release;
  const gained = release.capabilities.filter((one) => !capabilities.includes(one));
  return gained.length === 0
    ? undefined
    : `would gain the capabilities ${gained.join(", ")}: add --force to allow that`;
}

export function isDowngrade({ app, version }: DeviceSummary, release: KeptRelease): boolean {
  return app === release.name && isLower(release.version, version);
}
