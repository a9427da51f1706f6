/** Which runners a step `stop` cancels. */
import { expect, test, vi } from "vitest";
import {
  type OtherRunner,
  stopRuns,
} from "../../../../../host/gateway/control/automations/runs/other-runners.ts";

test.each([
  { name: "feed", queued: [{}], isCancelled: true },
  { name: "feed", queued: [], isCancelled: false },
  { name: "other", queued: [{}], isCancelled: false },
])(
  "stopping feed cancels the idle runner $name with the queue $queued: $isCancelled",
  ({ name, queued, isCancelled }) => {
    const cancel = vi.fn();
    const runner: object = { name, device: "", record: { queued }, cancel, touch: () => () => true };
    stopRuns([runner as OtherRunner], { stop: "feed" }, { limits: { name: "guard" }, device: "" }, () => 0);
    expect(cancel.mock.calls.length > 0).toBe(isCancelled);
  },
);
