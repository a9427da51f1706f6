/** `tardi gossip [device...]`: what the gateway here has heard of nodes and devices. */
import { askOwnGossip } from "../../client/gossip-client.ts";
import type { ConfigPlace } from "../../config/config-file.ts";
import type { Fact } from "../../exports/gossip.ts";
import { systemClock } from "../../io/clock.ts";
import { age, dim, green, note, print, printJson, red, table, yellow } from "../../terminal/output.ts";

const COLOURS = { alive: green, suspect: yellow, dead: red, left: dim } as const;

/** Exit code 1 where a device that was asked for is unknown. */
export async function gossipCommand(
  devices: readonly string[],
  options: ConfigPlace & { readonly json?: boolean },
): Promise<number> {
  const view = await askOwnGossip(options);
  const isNamed = ({ key }: Fact, device: string): boolean => key === device || key.endsWith(`/${device}`);
  const facts = view.facts.filter(
    (fact) => devices.length === 0 || devices.some((one) => isNamed(fact, one)),
  );
  const unknown = devices.filter((device) => !facts.some((fact) => isNamed(fact, device)));
  if (options.json) {
    const heard = facts.map(({ key, value, atMs }) => ({ device: key, box: value, heardMs: atMs }));
    printJson({ boxes: view.members, devices: heard, isWhole: view.isWhole });
    return unknown.length === 0 ? 0 : 1;
  }
  const nodes = view.members.map(({ name, address, state }) => [name, address, COLOURS[state](state)]);
  const nowMs = systemClock().wallMs();
  const heard = facts.map(({ key, value, atMs }) => [key, value, `${age(nowMs - atMs)} ago`]);
  const tables = [
    ...(devices.length === 0 ? [table(["node", "address", "state"], nodes)] : []),
    ...(heard.length > 0 ? [table(["device", "heard by", "last told"], heard)] : []),
  ];
  if (tables.length > 0) print(tables.join("\n\n"));
  for (const device of unknown)
    note(`No node of the gossip group has heard from "${device}" in the last week.`);
  if (!view.isWhole) note("Updates arrived faster than they could be fetched, so some may be missing.");
  return unknown.length === 0 ? 0 : 1;
}
