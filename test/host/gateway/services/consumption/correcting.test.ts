/** Which corrections of a meter are accepted, and which reading they are about. */
import { expect, test } from "vitest";
import type { GatewayHost } from "../../../../../host/gateway/feature-api/feature.ts";
import { correctionOf } from "../../../../../host/gateway/services/consumption/correcting.ts";
import type { CorrectionRequest } from "../../../../../host/model/service/consumption.ts";
import { FakeClock, fake } from "../../../../support/small-fakes.ts";

const NOW = Date.UTC(2026, 2, 1, 12);
const AT = NOW - 600_000;

function correct(
  request: Partial<CorrectionRequest>,
  offsetsMs = [0],
  kind: "counter" | "total" = "counter",
) {
  const points = offsetsMs.map((ms, at) => ({ timeMs: AT + ms, value: 10 + at }));
  const host = fake<GatewayHost>({
    clock: new FakeClock(NOW),
    random: { u32: () => 255 },
    timeZone: "Europe/Berlin",
    history: {
      retentionMs: { raw: 3_600_000 },
      raw: (_, { fromMs, toMs }) => ({
        points: points.filter(({ timeMs }) => timeMs >= fromMs && timeMs < toMs),
      }),
    },
  });
  return correctionOf(
    host,
    { device: "d", metric: "m", kind: "exclude", at: AT, by: "ann", ...request },
    fake({ kind }),
  );
}

test("a correction is about the nearest reading, and reaches halfway to its neighbours", () => {
  expect(correct({ kind: "value", value: 0, comment: "x".repeat(200) }, [-9000, 1000, 30_000])).toEqual({
    id: "000000ff",
    metric: "m",
    kind: "value",
    value: 0,
    original: 11,
    by: "ann",
    madeMs: NOW,
    comment: "x".repeat(200),
    timeMs: AT + 1000,
    fromMs: AT - 4000,
    toMs: AT + 6000,
  });
  expect(correct({}, [-59_999, -99_999])).toMatchObject({ fromMs: AT - 79_999, original: 10 });
  expect(correct({}, [59_999, 99_999])).toMatchObject({ toMs: AT + 79_999 });
  expect(correct({}, [0, 1])).toMatchObject({ fromMs: AT, toMs: AT });
  expect(correct({ at: NOW, kind: "value", value: -1 }, [], "total")).toMatchObject({
    fromMs: NOW - 30_000,
    toMs: NOW,
  });
  expect(correct({ at: NOW - 3_600_000 })).not.toHaveProperty("original");
});

test("a range and a replacement need no reading", () => {
  expect(correct({ until: AT + 5 }, [])).toMatchObject({ timeMs: AT, fromMs: AT, toMs: AT + 5 });
  expect(correct({ kind: "replaced" })).toMatchObject({ fromMs: AT, toMs: AT });
});

test.each([
  [" 2026-03-01 12:50", AT],
  ["2026-03-01T11:50:00.5Z", AT + 500],
  ["2026-03-01 09:50 -02:00", AT],
  [String(AT), AT],
  ["1970-01-01 00:00Z", 0],
])("%j is a time", (at, timeMs) => {
  expect(correct({ kind: "replaced", at }).timeMs).toBe(timeMs);
});

test.each<[Partial<CorrectionRequest>, string]>([
  [{ kind: "other" as never }, "The kind must be"],
  [{ kind: "value" }, "needs the true value"],
  [{ value: 1 }, "take none"],
  [{ kind: "value", value: -1 }, "cannot be negative"],
  [{ kind: "replaced", until: AT }, "Only an exclusion"],
  [{ comment: "x".repeat(201) }, "200 characters"],
  [{ until: AT - 1 }, "before the start"],
  [{ at: AT + 60_000 }, "no reading within a minute"],
  [{ at: "2026-02-30 10:00" }, "is not a time"],
  [{ at: 12_345 }, "is not a time"],
  [{ at: NOW + 1 }, "in the future"],
])("the request of row %# is refused", (request, message) => {
  expect(() => correct(request)).toThrow(message);
});
