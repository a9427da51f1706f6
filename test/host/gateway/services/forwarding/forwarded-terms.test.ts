/** The terms of a site's forwarder, where worlds found messages lost or sent twice. */
import { expect, test } from "vitest";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { Forwarded } from "../../../../../host/gateway/data/state/forwarded.ts";
import { SiteRuns } from "../../../../../host/gateway/data/state/site-runs.ts";
import {
  SharedJournal,
  type SharedJournalParts,
} from "../../../../../host/gateway/services/forwarding/shared-journal.ts";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";

/** A term on a log that refuses so many records at first. */
function begin(term: number, forwarded: Forwarded, refusals = 0) {
  const clock = new SimulatedClock();
  const written: string[] = [];
  let left = refusals;
  const append = ({ json }: { readonly json: string }): number => {
    left -= 1;
    if (left >= 0 || Buffer.byteLength(json) > 4096) throw new Error("The log is full.");
    return written.push(json);
  };
  const done = async (): Promise<void> => undefined;
  const parts = {
    clock,
    term,
    forwarded,
    runs: new SiteRuns(),
    log: { start: 0, syncedEnd: 0, recordBytesMax: 4096 },
    appender: { append, durable: done },
    confirm: done,
    row: newRow,
  };
  return { clock, written, journal: new SharedJournal(parts as unknown as SharedJournalParts, []) };
}

test("a first record that the log refused is not overtaken", async () => {
  const { clock, written, journal } = begin(1, new Forwarded(), 1);
  journal.setSession("client", () => undefined);
  await clock.advance(1_000);
  expect(written.map((json) => JSON.parse(json))).toMatchObject([{ flows: [] }, { session: "client" }]);
});

test("what was never sent stays void at a node that hears of the third term before the second", () => {
  const [level, late, row] = [new Forwarded(), new Forwarded(), newRow("one")];
  const apply = (to: Forwarded, [run, place]: readonly [number, number], json = ""): void =>
    to.apply(json, { run, place, wallMs: 0 }, () => (to === late ? row : newRow("one")));
  const begun = (seq: number): string => JSON.stringify({ term: 1, begun: [["one", 1, seq]] });
  for (const node of [level, late]) apply(node, [1, 10], begun(1));
  apply(late, [1, 20], begun(2));
  apply(level, [2, 10], begin(2, level).written[0]);
  apply(late, [3, 10], begin(3, level).written[0]);
  expect([row.forwarded, late.recent(() => row)]).toEqual([undefined, [["one", 1, 1, 0]]]);
});

test("what only a void term took over is void, too: after a leap of the clock and a restart", async () => {
  const [attic, barn, row] = [new Forwarded(), new Forwarded(), newRow("one")];
  const apply = (to: Forwarded, [run, place]: readonly [number, number], json = ""): void =>
    to.apply(json, { run, place, wallMs: run * 3_600_000 }, () => row);
  const begun = (seq: number): string =>
    JSON.stringify({ term: 1, begun: [["one", 1, seq]], seen: [[1, seq]] });
  for (const node of [attic, barn]) apply(node, [1, 10], begun(1));
  apply(attic, [1, 20], begun(2));
  apply(attic, [2, 10], begin(2, attic).written[0]);
  const [state, restarted] = [memoryState(), new Forwarded()];
  await state.transaction((transaction) => attic.save(transaction));
  restarted.load(state);
  apply(restarted, [3, 10], begin(3, barn).written[0]);
  expect([row.forwarded, restarted.recent(() => row), restarted.seen.get(1)]).toEqual([
    undefined,
    [["one", 1, 1, 0]],
    1,
  ]);
});

test("what was void stays so when its term's cut is forgotten", () => {
  const [node, row] = [new Forwarded(), newRow("one")];
  const apply = (run: number, place: number, json = ""): void =>
    node.apply(json, { run, place, wallMs: 0 }, () => row);
  apply(1, 10, JSON.stringify({ term: 1, begun: [["one", 1, 1]] }));
  apply(2, 10, begin(2, node).written[0]);
  apply(1, 20, JSON.stringify({ term: 1, begun: [["one", 1, 2]] }));
  for (let term = 3; term < 50; term += 1) apply(term, 10, begin(term, node).written[0]);
  expect([row.forwarded, node.recent(() => row)]).toEqual([[{ boot: 1, to: 1 }], []]);
});

test("a record that is too large for the log is written in pieces, and counts with the last one", async () => {
  const { clock, written, journal } = begin(1, new Forwarded());
  const [session, state] = ['€"😀'.repeat(2000), memoryState()];
  let calls = 0;
  journal.setSession(session, () => calls++);
  await clock.advance(1_000);
  const sessions: unknown[] = [];
  // The reader restarts after each piece.
  for (const [place, json] of written.entries()) {
    const forwarded = new Forwarded();
    forwarded.load(state);
    forwarded.apply(json, { run: 1, place, wallMs: 0 }, newRow);
    await state.transaction((transaction) => forwarded.save(transaction));
    sessions.push(forwarded.session);
  }
  expect([calls, sessions.indexOf(session)]).toEqual([1, written.length - 1]);
});
