/** Whether a gateway still reaches what it reached before a change of its settings. */

import type { Version } from "../../config/versions.ts";
import type { Gateway } from "../../gateway/assembly/options.ts";

type Examined = Pick<Gateway, "health" | "info">;

/** Connections, and the sections that decide on them: a change is not to blame for another's trouble. */
const DECIDED_BY: Readonly<Record<string, readonly string[]>> = {
  broker: ["mqtt"],
  forwarder: ["forward"],
  cluster: ["cluster", "mqtt"],
};

/** Names of the connections that stand. */
export function wellNow(gateway: Examined): readonly string[] {
  const isForwarding = gateway.info().forwarder?.connected;
  return gateway
    .health()
    .checks.filter(({ name, ok }) => ok && name in DECIDED_BY)
    .map(({ name }) => name)
    .filter((name) => name !== "forwarder" || isForwarding === true);
}

/** What the version has cut off; undefined when nothing. */
export function unwell(gateway: Examined, { wellBefore = [], changes }: Version): string | undefined {
  const changed = new Set(changes.map(({ key }) => key.split(/[.[]/, 1)[0]));
  const well = new Set(wellNow(gateway));
  const { checks } = gateway.health();
  const lost = wellBefore.find(
    (name) =>
      !well.has(name) &&
      checks.some((check) => check.name === name) &&
      DECIDED_BY[name]?.some((section) => changed.has(section)),
  );
  if (lost === undefined) return undefined;
  const detail = checks.find(({ name }) => name === lost)?.detail ?? "";
  return `the ${lost} was reachable before the change, but is not now (${detail})`;
}
