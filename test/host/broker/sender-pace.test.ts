// @module-tag slow
/**
 * Senders of several kinds, for a simulated hour, against a disk that is synced every 750 ms or on demand.
 */
import { expect, test } from "vitest";
import { SenderPace } from "../../../host/broker/sender-pace.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";

const HOUR_MS = 3_600_000;
const SYNC_MS = 5;
const SHARED_MS = 750;

interface Sender {
  /** It waits when this many messages are in flight. */
  readonly window: number;
  /** It also waits after these messages. */
  readonly endsBatch?: (sent: number) => boolean;
  /** The pause before its next message, which begins when it has stopped waiting. */
  readonly pauseMs: (sent: number) => number;
}

function live({ window, pauseMs, endsBatch }: Sender, isShared: boolean) {
  const pace = new SenderPace();
  let [nowMs, syncedMs, inFlight, sent, waited] = [0, Infinity, 0, 0, 0];
  while (nowMs < HOUR_MS) {
    if (syncedMs <= nowMs) {
      pace.acknowledged(syncedMs);
      [inFlight, syncedMs] = [0, Infinity];
    }
    inFlight += 1;
    sent += 1;
    const mayWait = pace.arrived(nowMs, inFlight) && isShared;
    waited += Number(mayWait);
    syncedMs = Math.min(syncedMs, (mayWait ? Math.ceil(nowMs / SHARED_MS) * SHARED_MS : nowMs) + SYNC_MS);
    nowMs = (inFlight >= window || endsBatch?.(sent) ? syncedMs : nowMs) + pauseMs(sent);
  }
  return { sent, waited };
}

test.each<[string, Sender, number]>([
  ["for each acknowledgement", { window: 1, pauseMs: () => 1 }, 1],
  ["for each, over a slow network", { window: 1, pauseMs: () => 100 }, 0.995],
  ["for each, and then sleeps for a second", { window: 1, pauseMs: () => 1000 }, 0.995],
  ["for each of a burst", { window: 1, pauseMs: (sent) => (sent % 20 === 0 ? 10_000 : 1) }, 0.98],
  [
    "after batches of several sizes",
    { window: 50, pauseMs: () => 3, endsBatch: (sent) => [0, 5, 15].includes(sent % 45) },
    0.98,
  ],
  ["when its window is full", { window: 20, pauseMs: () => 4 }, 0.995],
])("a sender that waits %s keeps its rate", (_, sender, share) => {
  expect(live(sender, true).sent / live(sender, false).sent).toBeGreaterThanOrEqual(share);
});

const random = seededRandom(1);

test.each<[string, Sender["pauseMs"]]>([
  ["a device with a timer", () => 10_000 + random.below(20)],
  ["a bridge with an even stream", () => 100],
  ["a bridge with a random stream", () => -100 * Math.log(1 - random.unit())],
  [
    "a bridge on a machine that pauses",
    (sent) => (sent % 300 === 0 ? 400 : sent % 300 < 50 ? 0 : 1 + random.below(15)),
  ],
  ["a busy bridge", () => -10 * Math.log(1 - random.unit())],
])("nearly all messages of %s share syncs", (_, pauseMs) => {
  const { sent, waited } = live({ window: Infinity, pauseMs }, true);
  expect(waited / sent).toBeGreaterThan(0.95);
});

test("a bridge shares syncs after its first two seconds, and a sleeper never waits", () => {
  const pace = new SenderPace();
  const waits = Array.from({ length: 30 }, (_, at) => {
    if (at > 0) pace.acknowledged(100 * at - 95);
    return pace.arrived(100 * at, 1);
  });
  expect([waits.indexOf(true), waits.lastIndexOf(false)]).toEqual([20, 19]);
});
