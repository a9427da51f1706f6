/** What a gateway asks of a board next, for each answer during an update or a revert. */
import { expect, test, vi } from "vitest";
import type { Applied } from "../../../../host/gateway/data/state/apply-message.ts";
import type { DeviceRow } from "../../../../host/gateway/data/state/device-row.ts";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";
import type { GatewayHost } from "../../../../host/gateway/feature-api/feature.ts";
import {
  InstallPlan,
  type Plan,
  type Request,
  revertPlan,
} from "../../../../host/gateway/services/updates/plans.ts";
import { updates } from "../../../../host/gateway/services/updates/updates.ts";
import { crc32 } from "../../../../protocols/crc.ts";
import type { PreparedUpdate } from "../../../../protocols/manifest.ts";
import type { UpdateStatus } from "../../../../protocols/messages.generated.ts";
import { ERRORS, PROTOCOL_MINOR, UPDATE_STATES } from "../../../../protocols/table.ts";
import { settle } from "../../../support/manual-clock.ts";
import { countingRandom, FakeClock, fake, range } from "../../../support/small-fakes.ts";

const UPDATE = fake<PreparedUpdate>({
  sequence: 7,
  manifest: Uint8Array.of(1, 2),
  image: new Uint8Array(1500),
});
type Answer = Partial<Omit<UpdateStatus, "state">> & { state?: (typeof UPDATE_STATES)[number] };
const TAKEN = { state: "receiving", target: 7 } as const;
const RUNS = { running: 7, manifestCrc: crc32(UPDATE.manifest) };
const TRAPPED = { failed: 7, failedCode: ERRORS.APP_TRAP.number };
const [HELD, DIGEST] = [{ code: ERRORS.UPDATE_HELD.number }, { code: ERRORS.UPDATE_DIGEST.number }];
const RESTART = { state: "restarting" } as const;

/** Returns the steps in words. Each answer is to the request of the step before. */
function steps(plan: Plan, answers: Answer[]): string {
  let answered: Request = { action: "ask" };
  return answers
    .map(({ state = "idle", ...answer }) => {
      const status = fake<UpdateStatus>({
        code: 0,
        offset: 0,
        running: 1,
        target: 0,
        failed: 0,
        failedCode: 0,
        ...answer,
        state: UPDATE_STATES.indexOf(state),
      });
      const step = plan.next(status, answered, PROTOCOL_MINOR);
      if ("outcome" in step) return "code" in step ? `${step.outcome} ${step.code}` : step.outcome;
      answered = step.request ?? { action: "ask" };
      return [
        step.request?.action ?? step.phase,
        step.request?.offset ?? step.sentBytes,
        step.request?.bytes?.length,
      ]
        .filter((one) => one !== undefined)
        .join(" ");
    })
    .join(", ");
}

test.each<[Answer[], string]>([
  [
    [
      {},
      TAKEN,
      { ...TAKEN, offset: 1024 },
      { state: "checking", target: 7, offset: 2048 },
      RESTART,
      { state: "trial", ...RUNS },
      RUNS,
    ],
    "offer 2, chunk 0 1024, chunk 1024 476, sending 1500, restarting, trial 1500, confirmed",
  ],
  [[{ running: 7 }], "offer 2"],
  [[TAKEN], "offer 2"],
  [[{ state: "trial" }], "waiting"],
  [[{}, HELD, {}, DIGEST], "offer 2, held, offer 2, refused UPDATE_DIGEST"],
  [[{}, {}], "offer 2, refused UPDATE_MANIFEST"],
  [[{}, TAKEN, { ...TAKEN, ...HELD }], "offer 2, chunk 0 1024, held 0"],
  [
    [{}, TAKEN, TAKEN, TAKEN, TAKEN],
    "offer 2, chunk 0 1024, chunk 0 1024, chunk 0 1024, refused UPDATE_SIZE",
  ],
  [
    [DIGEST, TAKEN, {}, TAKEN, DIGEST, TAKEN, DIGEST],
    "offer 2, chunk 0 1024, offer 2, chunk 0 1024, offer 2, chunk 0 1024, refused UPDATE_DIGEST",
  ],
  [
    [{}, ...range(3).flatMap(() => [TAKEN, RESTART, RESTART, {}])],
    `${"offer 2, chunk 0 1024, restarting, restarting, ".repeat(3)}refused UPDATE_DAMAGED`,
  ],
  [[TRAPPED], "reverted APP_TRAP"],
  [[{ ...TRAPPED, failed: 6 }], "offer 2"],
  [[{ ...TRAPPED, ...RUNS }], "refused UPDATE_NO_WAY_BACK"],
])("the answers of row %# drive an update", (answers, wanted) => {
  expect(steps(new InstallPlan(UPDATE), answers)).toBe(wanted);
});

test("a retry ignores the failure of the try before, but not its own", () => {
  const retry = (answers: Answer[]) => steps(new InstallPlan(UPDATE, { retry: true }), answers);
  expect(retry([TRAPPED, TAKEN, TRAPPED])).toBe("offer 2, chunk 0 1024, reverted APP_TRAP");
  expect(retry([{ ...TRAPPED, ...RUNS }])).toBe("refused UPDATE_NO_WAY_BACK");
});

test.each<[Answer[], string]>([
  [[RUNS, RUNS, RESTART, {}], "revert, waiting, restarting, reverted UPDATE_TAKEN_BACK"],
  [[TAKEN, { ...TAKEN, ...HELD }], "revert, held"],
  [[{ target: 8, ...TRAPPED }], "reverted APP_TRAP"],
])("the answers of row %# drive a revert", (answers, wanted) => {
  expect(steps(revertPlan(7), answers)).toBe(wanted);
});

function open(rows: Partial<DeviceRow>[]) {
  const all = new Map(rows.map((row, at) => [`d${at}`, { ...newRow(`d${at}`), ...row }]));
  const send = vi.fn();
  const feature = updates(
    fake<GatewayHost>({
      clock: new FakeClock(),
      random: countingRandom(),
      send,
      projection: { rows: all },
      row: (id) => all.get(id),
      ownership: { mustServe: () => {} },
      session: (id) => (id === "d4" ? undefined : {}),
      isGone: (id) => id === "d3",
      isAsleep: () => false,
      waitingChanged: () => {},
    }),
  );
  return { all, send, feature, update: (id: string) => feature.answers.updateDevice(id, UPDATE) };
}

test("a device has one update at a time, which ends when it can no longer succeed", async () => {
  const { update, feature, all } = open([{}, { takesUpdates: false }, {}]);
  expect(await update("d1")).toMatchObject({ code: "UPDATE_UNSUPPORTED" });
  const codes = [
    update("none"),
    update("d0"),
    update("d0"),
    update("d2"),
    feature.answers.revertDevice("d0", -1),
  ].map((one) => one.catch(({ code }) => code));
  await settle();
  feature.applied?.([
    fake<Applied>({ type: "edited", row: Object.assign(all.get("d0") ?? {}, { isRemoved: true }) }),
  ]);
  await feature.close?.();
  codes.push(update("d2").catch(({ code }) => code));
  expect(await Promise.all(codes)).toEqual([
    "DEVICE_UNKNOWN",
    "UPDATE_BUSY",
    "DEVICE_UNKNOWN",
    "UPDATE_BUSY",
    "ARGUMENT",
    "UPDATE_BUSY",
  ]);
});

test("each tick asks the reachable boards whose trial is not known to be over", () => {
  const able = { takesUpdates: true };
  const { feature, send } = open([able, {}, fake({ ...able, firmware: { isOnTrial: false } }), able, able]);
  feature.tick?.();
  expect(send.mock.calls).toEqual([["d0", { kind: "update", request: 1, action: 0, sequence: 0 }]]);
});
