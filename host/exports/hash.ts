/**
 * tardigrade/hash: assigns keys to nodes so that few keys move when nodes join or leave.
 *
 *     using before = placement({ kind: "maglev", nodes: [{ id: "gateway-a" }, { id: "gateway-b" }] });
 *     before.owner("greenhouse-01");
 */
import { type Core, openCore } from "../core/core.ts";
import { readCoreBytes } from "../core/core-bytes.ts";
import { createPlacement, type Placement, type PlacementOptions } from "../core/placement.ts";
import { checkOptions, type Kinds } from "../core/policy/options.ts";

export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export {
  KEY_BYTES_MAX,
  MAGLEV_SLOTS,
  type Move,
  migrationPlan,
  NODES_MAX,
  type Node,
  type Placement,
  type PlacementKind,
  type PlacementOptions,
  RING_POINTS,
} from "../core/placement.ts";

const OPTIONS: Kinds<PlacementOptions> = {
  kind: ["ring", "maglev", "rendezvous", "jump"],
  nodes: "object",
  points: "number",
  slots: "number",
};

let core: Core | undefined;

/** Creates an assignment of keys to nodes. Dispose of it (`using`) to free its memory. Throws ARGUMENT. */
export function placement(options: PlacementOptions): Placement {
  checkOptions("placement", options, OPTIONS);
  core ??= openCore(readCoreBytes());
  return createPlacement(core, options);
}
