/** What a gateway says of itself when a box of its site asks. */
import type { BoxStatus } from "../../cluster/members/site-boxes.ts";
import type { Gateway } from "../../gateway/assembly/options.ts";

export function boxStatus(service: Gateway): Pick<BoxStatus, "gateway"> {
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
