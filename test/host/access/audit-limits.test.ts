/** The limits of the audit log in memory: lengths, repeats and floods. */
import { expect, test } from "vitest";
import { Audit, type AuditEntry, audited } from "../../../host/access/audit.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";

const ENTRY = { who: "anna", via: "cli", action: "a", target: "t", outcome: "ok" } as const;

function log() {
  const clock = new SimulatedClock({ wallMs: 0 });
  const written: AuditEntry[] = [];
  return { clock, written, audit: new Audit({ clock, write: (entry) => written.push(entry) }) };
}

test("texts have 120 characters and arguments 2000, and the last 200 entries are kept", () => {
  const { audit, written } = log();
  for (const length of [1998, 1999])
    audit.add({ ...ENTRY, from: "f".repeat(121), args: "x".repeat(length), code: "C", more: 2 });
  const kept = { ...ENTRY, timeMs: 0, from: "f".repeat(120), code: "C", more: 2 };
  expect(written).toEqual([
    { ...kept, args: "x".repeat(1998) },
    { ...kept, args: `"${"x".repeat(1999)}…` },
  ]);
  for (let count = 0; count < 199; count += 1) audit.add(ENTRY);
  expect([audit.last().length, audit.last().at(-1)]).toEqual([200, written[1]]);
});

test.each([{ action: "connect" }, { action: "read info" }, { outcome: "403", code: "FORBIDDEN" }])(
  "repeats of %j are counted, and written after each hour",
  (kind) => {
    const { audit, written, clock } = log();
    for (const times of [3, 1, 2]) {
      for (let count = 0; count < times; count += 1) audit.add({ ...ENTRY, ...kind, args: count });
      clock.advanceSync(3_600_000);
    }
    expect(written.map(({ timeMs, more }) => [timeMs / 3_600_000, more])).toEqual([
      [0, undefined],
      [1, 2],
      [1, undefined],
      [2, undefined],
      [3, 1],
    ]);
  },
);

test("beyond 50 different refusals, the others are counted together", () => {
  const { audit, written, clock } = log();
  for (let count = 0; count < 53; count += 1)
    audit.add({ ...ENTRY, who: `${count}`, outcome: "UNAUTHORIZED" });
  audit.flush();
  expect([written.slice(49), clock.pendingAlarms]).toMatchObject([
    [{ who: "49" }, { who: "others", more: 3 }],
    0,
  ]);
});

test.each([
  [999, ["ok"]],
  [1000, ["asked", "ok"]],
])("what takes %d ms is written as %j", (ms, outcomes) => {
  const { audit, written, clock } = log();
  const end = audited(audit, clock, ENTRY);
  clock.advanceSync(ms);
  end({ outcome: "ok" });
  clock.advanceSync(5000);
  expect(written.map(({ outcome }) => outcome)).toEqual(outcomes);
});
