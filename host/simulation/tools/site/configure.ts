/** Changes the settings of a simulated site, as `tardi config set` does. */

import { TardigradeError } from "../../../../protocols/error.ts";
import { KvCoordination } from "../../../cluster/coordination/kv-coordination.ts";
import type { Overrides } from "../../../config/overrides.ts";
import { refused } from "../../../config/versions.ts";
import { readVersions } from "../../../config/versions-file.ts";
import { threadCore } from "../../../core/thread-core.ts";
import { editSettings } from "../../../server/settings/edit.ts";
import { editSite } from "../../../server/site/settings/edit.ts";
import type { FaultySite } from "./faults.ts";
import type { SimulatedNode } from "./node.ts";

/** The next node takes a version up within this time after the last has confirmed it. */
const LOOK_MS = 2000;

/** In a site of several nodes, one node after the other takes the change up. */
export async function configure(site: FaultySite, node: SimulatedNode, set: Overrides): Promise<void> {
  const { world, name } = site;
  const { clock, random } = node.process.machine;
  const author = { who: "operator", via: "cli", timeMs: clock.wallMs() } as const;
  const kv = node.running?.shared?.openKv();
  world.note(`An operator changes ${Object.keys(set).join(", ")} at ${name}.`);
  site.wake();
  if (kv === undefined) await world.clock.outside(() => editSettings(node.openConfig(), { set }, author));
  else {
    const coordination = new KvCoordination({ core: threadCore(), clock, random }, { kv, site: name });
    const editing = editSite(node.openConfig(), coordination, { set }, author);
    await world.clock.finish(editing, "the change of the settings").finally(() => kv.close());
  }
  const readStates = (): string =>
    site.nodes
      .map(
        (one) =>
          one.down.isActive ||
          one.frozen.isActive ||
          readVersions(one.data).versions.map(({ number, state }) => `${number} ${state}`),
      )
      .join();
  let before: string;
  do {
    before = readStates();
    site.wake();
    await world.pass(LOOK_MS);
  } while (readStates() !== before || /waiting|trial/.test(before));
  for (const { data } of site.nodes) {
    const { reason } = refused(readVersions(data)) ?? {};
    if (reason)
      throw new TardigradeError("CONFIG_TAKEN_BACK", `The change was rolled back: ${reason.message}`);
  }
}
