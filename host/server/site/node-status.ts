/** What a gateway says of itself when a node of its site asks. */
import type { NodeStatus } from "../../cluster/members/site-nodes.ts";
import type { Gateway } from "../../gateway/assembly/options.ts";

export function nodeStatus(service: Gateway): Pick<NodeStatus, "gateway"> {
  const { shared, forwarder } = service.info();
  const alone = service.errorMonitor.raised().find(({ code }) => code === "ONE_COPY");
  return {
    gateway: {
      serves: shared?.serves ?? 0,
      forwards: forwarder !== undefined,
      copies: shared?.copies ?? [],
      ...(alone === undefined ? {} : { oneCopySinceMs: alone.raisedMs }),
    },
  };
}
