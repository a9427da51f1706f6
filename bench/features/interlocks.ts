/** Each of many interlocks holds a board's pump off. They are checked, and their removal is previewed. */
import { readFileSync, writeFileSync } from "node:fs";
import { ADMIN, idOf } from "../requests/customer-site.ts";
import { until } from "../support/until.ts";
import { countIn, type TimedSite } from "./timed-site.ts";
import { requireCount, type Timings } from "./timings.ts";

const SENTENCE = /dry-\d+ would no longer hold|unit-\d+ would switch/g;

export async function timeInterlocks(timed: TimedSite, count: number, timings: Timings): Promise<void> {
  const { site, configFile } = timed;
  const note = timings.of(count, "interlocks");
  const boards = site.boards.slice(0, count);
  for (const board of boards) {
    board.onDesired = () => board.report();
    board.raw({ kind: "shadow", role: 1, version: 0, entries: [{ key: "pump", value: true }] });
  }
  const interlocks = boards.map((_, at) => ({
    name: `dry-${at}`,
    device: idOf(at),
    state: "pump",
    while: "humidity < 100",
  }));
  const without = readFileSync(configFile, "utf8");
  writeFileSync(configFile, `${without}interlocks: ${JSON.stringify(interlocks)}\n`);
  note(
    "new interlocks, tardi config apply",
    await timed.commandMs(["config", "apply"], ({ hasFailed }) =>
      requireCount("failures", Number(hasFailed), 0),
    ),
  );
  await until("all pumps are off", () => boards.every(({ desired }) => desired?.entries[0]?.value === false));
  note(
    "a check of the site, tardi doctor",
    await timed.commandMs(["doctor"], ({ stdout }) =>
      requireCount("checks of the configuration", countIn(stdout, /^configuration +ok/), 1),
    ),
  );

  const bridge = await timed.bridge();
  const ended = interlocks.map(({ name }) => `interlock ${name}`);
  note(
    "what their removal would switch, MQTT",
    await timed.requestMs(async () => {
      const { sentences } = await bridge.request("rules/switching", {
        ended,
        unsure: [],
        interlocks: [],
        outputs: [],
      });
      requireSentences(sentences.join(), count);
    }),
  );
  note(
    "what their removal would switch, HTTP",
    await timed.requestMs(async () => {
      const refusal = await site
        .ask("/api/config", ADMIN, "PATCH", { set: { interlocks: [] } })
        .catch(String);
      requireSentences(refusal, count);
    }),
  );
  writeFileSync(configFile, without);
  note(
    "what their removal would switch, tardi config apply",
    await timed.commandMs(["config", "apply"], ({ stderr }) => requireSentences(stderr, count)),
  );
}

/** Each interlock would end, and its pump would start. A long question counts the sentences that it leaves out. */
function requireSentences(question: string, interlocks: number): void {
  const leftOut = Number(/leaves out (\d+) more/.exec(question)?.[1] ?? 0);
  requireCount("sentences", new Set(question.match(SENTENCE)).size + leftOut, 2 * interlocks);
}
