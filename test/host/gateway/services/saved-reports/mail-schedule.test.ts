/** Each week's report reaches each address once, whatever happens to the nodes, the server and the clock. */
import { expect, test } from "vitest";
import {
  CATCH_UP_MAX,
  MailSchedule,
} from "../../../../../host/gateway/services/saved-reports/mail-schedule.ts";
import type { ReportPlan } from "../../../../../host/model/schemas/saved-reports.ts";

const HOUR_MS = 3_600_000;
const PLAN: ReportPlan = { id: "log", title: "Log", on: "last-week", mail: { receiver: "office" } };

/** It starts on Wednesday of week 10. The nodes share one record, and the last one started is in charge. */
function openSite() {
  const site = {
    wallMs: Date.parse("2026-03-04T12:00Z"),
    monotonicMs: 0,
    text: undefined as string | undefined,
    isWritable: true,
    addresses: ["a"] as string[] | undefined,
    refusing: [] as string[],
    onSend: () => {},
    mails: [] as string[],
    failure: undefined as string | undefined,
    nodes: [] as MailSchedule[],
    start(): void {
      const read = async () => site.text;
      const node: MailSchedule = new MailSchedule({
        record: {
          read,
          readShared: read,
          change: async (edit) => {
            if (!site.isWritable) throw new Error("The disk is full.");
            site.text = edit(site.text);
          },
        },
        clock: { wallMs: () => site.wallMs, monotonicMs: () => site.monotonicMs },
        timeZone: () => "Europe/Berlin",
        isInCharge: () => site.nodes.at(-1) === node,
        addressesOf: () => site.addresses,
        prepare:
          async (_, { name }) =>
          async (to) => {
            site.mails.push(
              ...to.filter((one) => !site.refusing.includes(one)).map((one) => `${name.slice(5)} ${one}`),
            );
            site.onSend();
            const refused = to.filter((one) => site.refusing.includes(one));
            const byAddress = new Map(refused.map((one) => [one, new Error(`${one} was refused.`)]));
            if (refused.length > 0) throw Object.assign(new Error("Some were refused."), { byAddress });
          },
        onOutcome: (_, failure) => {
          site.failure = failure;
        },
      });
      site.nodes.push(node);
    },
    /** Sets the clock, and then runs for some hours. Returns the mails of that time. */
    async runFrom(time: string, hours = 1): Promise<string[]> {
      site.wallMs = Date.parse(time);
      for (let step = 0; step < 12 * hours; step += 1) {
        for (const node of site.nodes) await node.look([PLAN]);
        site.wallMs += HOUR_MS / 12;
        site.monotonicMs += HOUR_MS / 12;
      }
      return site.mails.splice(0);
    },
  };
  site.start();
  return site;
}

async function runningSite() {
  const site = openSite();
  expect(await site.runFrom("2026-03-04T12:00Z")).toEqual([]);
  return site;
}

test("a week is mailed at six on Monday by the site's clock, and not again by another node or after a step back", async () => {
  const site = await runningSite();
  expect((await site.nodes[0]?.nextTimes([PLAN]))?.get("log")).toBe(Date.parse("2026-03-09T05:00Z"));
  expect(await site.runFrom("2026-03-09T04:00Z")).toEqual([]);
  expect(await site.runFrom("2026-03-09T05:00Z")).toEqual(["W10 a"]);
  site.start();
  expect(await site.runFrom("2026-03-08T20:00Z", 12)).toEqual([]);
});

test("after an outage the missed weeks follow in order, once the devices have had time to deliver", async () => {
  const site = await runningSite();
  site.start();
  expect(await site.runFrom("2026-03-25T12:00Z", 2 / 12)).toEqual([]);
  expect(await site.runFrom("2026-03-25T12:10Z")).toEqual(["W10 a", "W11 a", "W12 a"]);
  expect(await site.runFrom("2027-03-25T12:00Z")).toHaveLength(CATCH_UP_MAX);
});

test("a node that loses its charge during a mail records it, and the next one sends the rest", async () => {
  const site = await runningSite();
  site.onSend = () => void (site.nodes.length === 1 && site.start());
  expect(await site.runFrom("2026-03-17T12:00Z")).toEqual(["W10 a", "W11 a"]);
});

test("an address that refuses holds up no other, raises an alert, and its correction gets what it has missed", async () => {
  const site = await runningSite();
  Object.assign(site, { addresses: ["a", "typo"], refusing: ["typo"] });
  expect([await site.runFrom("2026-03-17T12:00Z"), site.failure]).toEqual([
    ["W10 a", "W11 a"],
    "typo was refused.",
  ]);
  site.addresses = ["a", "b"];
  expect([await site.runFrom("2026-03-17T13:00Z"), site.failure]).toEqual([["W10 b", "W11 b"], undefined]);
});

test("mails wait for a receiver that is missing", async () => {
  const site = await runningSite();
  site.addresses = undefined;
  expect([await site.runFrom("2026-03-10T12:00Z"), site.failure]).toEqual([
    [],
    expect.stringContaining("no receiver"),
  ]);
  site.addresses = ["a"];
  expect(await site.runFrom("2026-03-10T13:00Z")).toEqual(["W10 a"]);
});

test("nothing is sent while it cannot be recorded, and what was sent just before is not repeated", async () => {
  const site = await runningSite();
  site.isWritable = false;
  expect([await site.runFrom("2026-03-10T12:00Z"), site.failure]).toEqual([[], "The disk is full."]);
  site.isWritable = true;
  site.onSend = () => Object.assign(site, { isWritable: false });
  expect(await site.runFrom("2026-03-10T13:00Z")).toEqual(["W10 a"]);
  site.isWritable = true;
  expect([await site.runFrom("2026-03-10T14:00Z"), site.failure]).toEqual([[], undefined]);
});

test("a clock that was years ahead does not silence the real weeks", async () => {
  const site = await runningSite();
  await site.runFrom("2030-01-01T12:00Z");
  expect(await site.runFrom("2026-03-05T12:00Z", 7)).toEqual([]);
  expect(await site.runFrom("2026-03-09T05:00Z")).toEqual(["W10 a"]);
});
