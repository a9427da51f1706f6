/** A message that has waited at the broker may state a local time without its zone. */
import { expect, onTestFinished, test, vi } from "vitest";
import { timeOfMessage } from "../../../../../host/gateway/devices/plain/message-time.ts";

test.each([
  ["2026-03-08T01:30", "-05:00"],
  ["2026-03-08T04:30", "-04:00"],
  ["2026-11-01T03:30", "-05:00"],
])("%s in New York, close to a change of daylight saving time, has the offset %s", (local, offset) => {
  vi.stubEnv("TZ", "America/New_York");
  onTestFinished(() => void vi.unstubAllEnvs());
  const timeMs = Date.parse(local + offset);
  const stated = { ms: Date.parse(`${local}Z`), hasZone: false };
  expect(timeOfMessage({}, stated, { arrivedMs: timeMs + 7_200_000, isLate: true })).toEqual({ timeMs });
});
