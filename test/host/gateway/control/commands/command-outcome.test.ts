import { expect, test } from "vitest";
import { timeoutText } from "../../../../../host/gateway/control/commands/command-outcome.ts";

test.each([
  [0, "coop was still running open after 10000 ms"],
  [25, "coop had done 25 % of open after 10000 ms"],
])(
  "a command that times out at %i percent names a share only if its app reports progress",
  (percent, text) => {
    const command = { kind: "command", id: 1, name: "open", args: [] } as const;
    const unanswered = { device: "coop", command, key: undefined, wasSent: true };
    expect(timeoutText({ ...unanswered, percent }, 10_000)).toContain(text);
  },
);
