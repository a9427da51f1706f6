import { expect, test } from "vitest";
import { ElectionTimeout } from "../../../host/cluster/driver/election-timeout.ts";

test("the timeout is short only after calm, and until an election has ended or drags on", () => {
  const timeout = new ElectionTimeout(1000, 350);
  let nowMs = 0;
  const after = (ms: number, leader: number, term: number, tickMs = 50) => {
    for (const endMs = nowMs + ms; nowMs < endMs; nowMs += tickMs) timeout.tick(nowMs, { leader, term });
    return timeout.tick(nowMs, { leader, term });
  };
  expect([after(19_000, 1, 1), after(2000, 1, 1)]).toEqual([1000, 350]);
  expect([after(1000, 0, 2), after(50, 2, 3), after(21_000, 2, 3)]).toEqual([350, 1000, 350]);
  expect([after(500, 2, 3, 500), after(21_000, 2, 3), after(3000, 0, 4)]).toEqual([1000, 350, 1000]);
});
