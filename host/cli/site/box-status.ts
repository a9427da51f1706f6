/** What a gateway says of itself when a box of its site asks. */
import type { BoxStatus } from "../../cluster/members/site-boxes.ts";
import type { GatewayService } from "../../gateway/service.ts";

export function boxStatus(service: GatewayService): Pick<BoxStatus, "gateway"> {
  const { shared, forwarder } = service.info();
  const alone = service
    .alerts()
    .find(({ code, clearedMs }) => code === "ONE_COPY" && clearedMs === undefined);
  return {
    gateway: {
      serves: shared?.serves ?? 0,
      forwards: forwarder !== undefined,
      copies: shared?.copies ?? [],
      ...(alone === undefined ? {} : { oneCopySinceMs: alone.raisedMs }),
    },
  };
}
