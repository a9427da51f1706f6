/** Which boards a node disconnects when it is cut off. test/host/simulation/tools/site.test.ts follows them. */
import { expect, test } from "vitest";
import { SendAway } from "../../../../host/gateway/data/storing/send-away.ts";
import type { Broker, Clock } from "../../../../host/io/seams.ts";

test.each([
  ["pico_w", 17, true],
  ["esp32c3", 17, false],
  ["esp32c3", 18, true],
])("the board %s with protocol 1.%i is sent away: %s", (board, minor, isExpected) => {
  let nowMs = 0;
  const answers: boolean[] = [];
  const broker: Partial<Broker> = {
    disconnectSubscribers: (isChosen) => answers.push(isChosen("tardi/home/pot/down")),
  };
  const clock = { monotonicMs: () => nowMs } as Clock;
  const sendAway = new SendAway({
    broker: broker as Broker,
    clock,
    boardOf: () => board,
    minorOf: () => minor,
  });
  for (nowMs of [0, 5000]) sendAway.tick(true);
  expect(answers).toEqual([isExpected]);
});
