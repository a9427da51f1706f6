/** What a build says of a board without a backlog, against what the outbox of such a board holds. */
import { expect, test } from "vitest";
import { boardNamed } from "../../../boards/definitions/definition.ts";
import { outboxRoomOf } from "../../../boards/toolchain/rehearsal/outbox-room.ts";
import { FlashWorld } from "../../support/boards/flash-world.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { tardi } from "../../support/command-line.ts";

test.each([1, 3, 16])(
  "the outbox holds the estimated rounds of %i readings, and few more",
  async (metrics) => {
    let rounds = 0;
    const world: FlashWorld = await new FlashWorld().start(
      {
        setup: (call) => {
          for (let metric = 0; metric < metrics; metric += 1) call("metric", `m${metric}`, "1");
          call("every", 5_000_000n);
        },
        timer: (call) => {
          for (let metric = 0; metric < metrics; metric += 1)
            call("reading", metric, world.random.unit() / 3);
          call("send_batch");
          rounds += 1;
        },
      },
      0,
    );
    while (world.board.figures().readingsDropped === 0) await world.offline(5000);
    const room = outboxRoomOf({ metrics, periodsMs: [20, 60_000, 5000] }, boardNamed("virtual"));
    expect(room).toMatchObject({ metrics, periodMs: 5000 });
    expect(room?.rounds).toBeLessThan(rounds);
    expect(room?.rounds).toBeGreaterThan(0.8 * rounds);
  },
);

const APP = appWriter()([
  `import { every, metric } from "tardigrade/firmware";
  const level = metric("level", "1");
  export function setup(): void { every(5000, () => { level.record(1); }); }`,
]);

test("only a build for a board without a backlog says how long it holds its readings", {
  timeout: 120_000,
}, async () => {
  expect(await tardi(`build ${APP} --board microbit`)).toMatch(
    /backlog: none, so the board holds its readings for about 2 min without a gateway, at one reading every 5 s\n/,
  );
  expect(await tardi(`build ${APP} --board virtual`)).not.toContain("backlog");
});
