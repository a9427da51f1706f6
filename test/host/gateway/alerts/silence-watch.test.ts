// @module-tag slow
/** When a device counts as silent. Only the watch and the presence board run here, so hours are cheap. */
import { expect, test } from "vitest";
import { Findings } from "../../../../host/gateway/alerts/findings.ts";
import { silenceWatch } from "../../../../host/gateway/alerts/watches/silence.ts";
import type { WatchParts } from "../../../../host/gateway/alerts/watches/watch.ts";
import { PresenceBoard } from "../../../../host/gateway/data/presence/presence.ts";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";
import { every } from "../../../../host/io/every.ts";
import type { Finding } from "../../../../host/model/alerts/records.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const ID = "device";

/** A gateway with one device. The row, the records and the conditions outlast a restart. */
class Rig {
  readonly clock = new SimulatedClock({ isPure: true });
  readonly row = newRow(ID);
  readonly conditions = new Map<string, Partial<Finding> | { code: string; sinceMs: number }>();
  readonly silences: Finding[] = [];
  presence!: PresenceBoard;
  /** What the device does when it is asked for a sign of life. */
  onAsked = (): void => undefined;
  stop = (): void => undefined;
  readonly #tables = { patience: new Map(), waited: new Map() };

  constructor() {
    this.restart();
  }

  restart(): void {
    this.stop();
    const { clock } = this;
    const watch = silenceWatch(this.#parts());
    this.presence = new PresenceBoard({
      clock,
      silenceMs: MINUTE,
      onChange: (device, state) => watch.presence?.(device, state),
      onOverdue: () => this.onAsked(),
    });
    const stopLooking = every(10_000, clock, () => watch.look([this.row], [this.row]));
    this.stop = () => {
      stopLooking();
      this.presence.close();
    };
  }

  pass(ms: number): Promise<void> {
    return this.clock.advance(ms);
  }

  hear(message: "hello" | "reading"): void {
    this.row.lastSeenMs = this.clock.wallMs();
    if (message === "reading") this.row.counts.readings += 1;
    this.presence.heard(ID, message === "reading");
  }

  /** The device is a sleeper without a last will, which wakes every 20 minutes. */
  async sleep(times: number): Promise<void> {
    for (let count = 0; count < times; count += 1) {
      this.hear("reading");
      await this.pass(20 * MINUTE);
    }
  }

  /** The device is a board that stays awake and answers questions, but has nothing to report. */
  connectIdleBoard(): void {
    this.onAsked = () => this.hear("hello");
    this.hear("hello");
  }

  #parts(): WatchParts {
    const { clock, conditions } = this;
    const tables = this.#tables;
    const records = {
      isLoaded: true,
      all: (table: keyof typeof tables) => tables[table],
      write: async (table: keyof typeof tables, key: string, value: unknown) =>
        value === undefined ? tables[table].delete(key) : tables[table].set(key, value),
    };
    return Object({
      host: {
        clock,
        heard: () => this.presence.lastHeard(ID),
        presence: () => this.presence.state(ID),
        row: () => this.row,
        isGone: () => this.presence.isGone(ID),
        isCabled: () => false,
      },
      findings: {
        conditions: { all: () => conditions },
        own: (id: string) => id,
        outagesOf: Findings.prototype.outagesOf,
        has: (id: string) => conditions.has(id),
        clear: (id: string) => void conditions.delete(id),
        devices: () => new Set(conditions.has(`silent ${ID}`) ? [ID] : []),
        ofDevice: (id: string, _row: unknown, finding: Finding) => {
          conditions.set(id, finding);
          this.silences.push(finding);
        },
      },
      alerting: { site: { records }, own: { conditions } },
      sources: { switchesLoads: () => false },
      settings: () => ({ silentSeconds: 60 }),
    });
  }
}

/** Returns a gateway that has just heard a third-party sensor, which must report every hour. */
async function withHourlySensor(): Promise<Rig> {
  const rig = new Rig();
  rig.presence.setFree(ID);
  rig.presence.setSilence(ID, HOUR);
  rig.hear("reading");
  await rig.pass(10_000);
  return rig;
}

test("a sleeper's quick messages after a restart of the gateway are not taken for its rhythm", async () => {
  const rig = new Rig();
  await rig.sleep(6);
  rig.restart();
  for (let count = 0; count < 3; count += 1) {
    rig.hear("reading");
    await rig.pass(1000);
  }
  await rig.sleep(3);
  expect(rig.silences).toEqual([]);
});

test.each([false, true])(
  "a sleeper's outage soon after a start does not hide its next one, with a restart between: %s",
  async (restarts) => {
    const rig = new Rig();
    await rig.sleep(6);
    rig.restart();
    await rig.sleep(2);
    await rig.pass(160 * MINUTE);
    await rig.sleep(3);
    if (restarts) rig.restart();
    await rig.pass(80 * MINUTE);
    expect(rig.silences).toHaveLength(2);
  },
);

test.each([
  [["hello"], true],
  [["reading"], undefined],
  [["hello", "reading"], undefined],
] as const)("a board that sends %j just when it is asked stays awake: %s", async (messages, isAwake) => {
  const rig = new Rig();
  rig.hear("hello");
  rig.onAsked = () => {
    for (const message of messages) rig.hear(message);
  };
  await rig.pass(6 * MINUTE);
  expect([rig.presence.state(ID), rig.presence.lastHeard(ID)?.isAwake]).toEqual(["online", isAwake]);
});

test("a dead sensor is missed although its gateway restarts more often than the sensor must report", async () => {
  const rig = await withHourlySensor();
  for (let minutes = 14; minutes <= 70; minutes += 14) {
    rig.restart();
    await rig.pass(14 * MINUTE);
    expect(rig.silences, `after ${minutes} minutes`).toHaveLength(minutes < 60 ? 0 : 1);
  }
});

test("the time in which no gateway listened does not make a sensor silent", async () => {
  const rig = await withHourlySensor();
  rig.stop();
  await rig.pass(48 * HOUR);
  rig.restart();
  await rig.pass(3 * MINUTE);
  rig.restart();
  await rig.pass(50 * MINUTE);
  expect(rig.silences).toEqual([]);
  await rig.pass(15 * MINUTE);
  expect(rig.silences).toHaveLength(1);
});

test.each([0, 1])(
  "an awake board with %i readings that dies together with its gateway is missed within minutes",
  async (readings) => {
    const rig = new Rig();
    rig.row.counts.readings = readings;
    rig.connectIdleBoard();
    await rig.pass(HOUR);
    rig.restart();
    await rig.pass(7 * MINUTE);
    expect(rig.silences).toHaveLength(1);
  },
);

test("a board that reports every five minutes is missed soon after the gateway's start", async () => {
  const rig = new Rig();
  for (let count = 0; count < 12; count += 1) {
    rig.hear("reading");
    // Its report of resources shows that it stays awake.
    await rig.pass(59_000);
    rig.presence.alive(ID);
    await rig.pass(5 * MINUTE - 59_000);
  }
  rig.restart();
  await rig.pass(6 * MINUTE);
  expect(rig.silences).toHaveLength(1);
});

test.each([
  [0, true],
  [4, false],
])("a partition explains a last will that comes %i minutes later: %s", async (minutes, isExplained) => {
  const rig = new Rig();
  rig.connectIdleBoard();
  await rig.pass(3 * HOUR);
  rig.conditions.set("box barn", { code: "BOX_GONE", sinceMs: rig.clock.wallMs() });
  await rig.pass(minutes * MINUTE);
  rig.presence.hint(ID, "offline");
  await rig.pass(2 * MINUTE);
  expect(rig.silences.map(({ follows }) => follows?.includes("box barn"))).toEqual([isExplained]);
});

test("a board that hangs after an idle day, without a last will, is missed within 90 minutes", async () => {
  const rig = new Rig();
  rig.connectIdleBoard();
  await rig.pass(24 * HOUR);
  expect(rig.silences).toEqual([]);
  rig.onAsked = () => undefined;
  await rig.pass(90 * MINUTE);
  expect(rig.silences).toHaveLength(1);
});

test("an idle board that has missed a question is asked again", async () => {
  const rig = new Rig();
  rig.connectIdleBoard();
  await rig.pass(HOUR);
  const answer = rig.onAsked;
  rig.onAsked = () => undefined;
  await rig.clock.runUntil(() => rig.presence.state(ID) === "offline", { limitMs: 2 * HOUR });
  rig.onAsked = answer;
  await rig.pass(10 * MINUTE);
  expect([rig.presence.state(ID), rig.silences]).toEqual(["online", []]);
});
