/** The retained topics of devices, and the checks of the section `meanings`. */
import { expect, test, vi } from "vitest";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";
import { checkMeanings } from "../../../../host/gateway/services/devices/config.ts";
import { deviceTopics } from "../../../../host/gateway/services/devices/device-topics.ts";
import { FakeClock, fake, opened } from "../../../support/small-fakes.ts";

function open({ isShared = false, isLazy = false } = {}) {
  const [clock, said] = [new FakeClock(), [] as string[]];
  const rows = new Map(
    ["own", "new", "other", "gone"].map((id) => [id, { ...newRow(id), isRemoved: id === "gone" }]),
  );
  const feature = opened(
    deviceTopics(
      fake({
        site: "lab",
        clock,
        limits: { stateIntervalMs: 100 },
        projection: { rows },
        ownership: { isShared, serves: (id) => id !== "other" },
        session: (id) => (id === "new" ? undefined : {}),
        isAsleep: () => false,
        presence: (id) => (id === "new" ? "unknown" : "online"),
        broker: {
          retainLazily: () => isLazy,
          publish: (topic, payload, options) =>
            void said.push(
              `${topic.slice(10)} ${String(payload).slice(0, 8)}${options?.retain && options.qos === 1 ? "" : " loosely"}`,
            ),
        },
      }),
    ),
  );
  const after = async (ms = 1000) => {
    await clock.pass(ms);
    return said.splice(0);
  };
  return { feature, rows, after };
}

test.each([
  [
    {},
    [
      "own/availability online",
      "other/availability online",
      'own {"state"',
      'new {"state"',
      'other {"state"',
    ],
  ],
  [{ isShared: true }, ["own/availability online", 'own {"state"']],
  [{ isLazy: true }, []],
])("with %j, a broker that is back gets what this node knows best", async (options, wanted) => {
  const { feature, after } = open(options);
  feature.brokerUp?.();
  expect((await after()).sort()).toEqual(wanted.toSorted());
});

test("only the owner says whether a device is there, and a removal clears both topics", async () => {
  const { feature, rows, after } = open({ isShared: true });
  for (const id of ["own", "other"]) feature.presence?.(id, "offline");
  expect(await after()).toEqual(["own/availability offline", 'own {"state"']);
  feature.applied?.(
    fake([
      { type: "edited", row: rows.get("own") },
      { type: "readings", row: rows.get("gone") },
      { type: "edited", row: rows.get("gone") },
    ] as never),
  );
  expect((await after()).sort()).toEqual(["gone ", "gone/availability ", 'own {"state"']);
  feature.stateWanted?.("own");
  expect(await after(0)).toHaveLength(1);
});

test.each<[object, string?]>([
  [{ metric: "m", kind: "counter", wrapsAt: 9, class: "water" }],
  [{ state: "s", class: "door", isInverted: true }],
  [{ state: "s", isReadOnly: false }],
  [{ label: "L" }, "either a metric or a state"],
  [{ metric: "m", state: "s" }, "either a metric or a state"],
  [{ state: "s", wrapsAt: 9 }, "no kind or wrapsAt"],
  [{ metric: "m", isInverted: true }, "cannot be inverted"],
  [{ metric: "m", isReadOnly: true }, "always read-only"],
  [{ state: "s", isInverted: true }, "because it has isInverted"],
  [{ metric: "m" }, "a kind or a class"],
  [{ state: "s" }, "or isReadOnly"],
  [{ metric: "m", kind: "total", wrapsAt: 9 }, "needs kind: counter"],
  [{ state: "s", class: "dor" }, 'did you mean "door"'],
  [{ metric: "m", class: "door" }, "unknown class"],
])("the meaning %j", (entry, ...words) => {
  const add = vi.fn();
  checkMeanings([entry], add);
  expect(add.mock.calls).toEqual(words.map((part = "") => [["meanings", 0], expect.stringContaining(part)]));
});
