/** The alert of a node that acknowledges readings which are only on its own disk. */
import type { Raised } from "../../../model/ports.ts";

export const ONE_COPY_ALERT = "one copy";

export const NO_REPLICA: Raised = {
  code: "ONE_COPY",
  message:
    "No other node keeps a replica now, so new readings are stored only on this node's disk. " +
    "Check the other nodes and the network.",
};

export const STILL_COPYING: Raised = {
  code: "ONE_COPY",
  message:
    "The other nodes are still copying this node's log, so some readings are stored only on this node's " +
    "disk. This ends when one of them is in sync, which `tardi cluster status` shows.",
};
