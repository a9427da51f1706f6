/** `npm run orders`: plays every order of events, or one, and groups the failures. README.md explains it. */
import { parseArgs } from "node:util";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { enumerateDistinct } from "./equivalents.ts";
import { drawStory, enumerate, SETTINGS, type Story, storyOf, textOf } from "./orders.ts";
import { play } from "./play.ts";
import { Tally } from "./tally.ts";

const ROUNDS = 59;
const PROGRESS_EVERY = 1000;
const USAGE = `npm run orders -- [FAMILY] [BROKER] [options]    plays every order
npm run orders -- FAMILY BROKER EVENT...         plays one order, and prints what happens
  --length N    plays orders of up to N events (3)
  --all         plays also the orders for which an equivalent one stands
  --wet         begins on a wet floor
  --with EVENT  plays only the orders that have this event
  --part K/N    plays every Nth order, beginning with the Kth
  --draw N      plays N longer orders, drawn from --seed (1), on --nodes (1 or 3)
  --verbose     prints each order that fails`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    length: { type: "string", default: "3" },
    all: { type: "boolean" },
    wet: { type: "boolean" },
    with: { type: "string", multiple: true, default: [] },
    part: { type: "string", default: "1/1" },
    draw: { type: "string" },
    seed: { type: "string", default: "1" },
    nodes: { type: "string", default: "1" },
    verbose: { type: "boolean" },
    help: { type: "boolean" },
  },
});
const words = positionals.flatMap((text) => text.split(" "));

if (values.help) console.log(USAGE);
else if (words.length > 2) {
  const { failures } = await play(storyOf(words.join(" ")), (line) => console.log(line.slice(11)));
  console.log(
    failures.size === 0 ? "The order passes." : `The order fails: ${[...failures.keys()].join(", ")}.`,
  );
  process.exitCode = Math.min(failures.size, 1);
} else {
  const stories = chooseStories();
  if (stories.length === 0) throw new Error(`No order matches.\n${USAGE}`);
  console.log(`Playing ${stories.length} orders.`);
  const tally = new Tally();
  for (const [at, story] of stories.entries()) {
    if (at > 0 && at % PROGRESS_EVERY === 0)
      console.log(`${tally.failed} of ${at} orders have failed so far.`);
    const verdict = await play(story);
    tally.add(story, verdict);
    if (values.verbose && verdict.failures.size > 0)
      console.log(`${textOf(story)} => ${[...verdict.failures.keys()].join(", ")}`);
  }
  const { user, system } = process.cpuUsage();
  console.log(
    [
      ...tally.listFailures(),
      tally.summary(),
      `That took ${Math.round((user + system) / 1e6)} CPU seconds.`,
    ].join("\n"),
  );
  process.exitCode = Math.min(tally.failed, 1);
}

function chooseStories(): Story[] {
  const random = seededRandom(Number(values.seed));
  if (values.draw !== undefined)
    return Array.from({ length: Number(values.draw) }, () => drawStory(random, values.nodes === "3" ? 3 : 1));
  const [part = 1, parts = 1] = values.part.split("/").map(Number);
  const stories = SETTINGS.filter(({ family, broker }) =>
    words.every((word) => word === family || word === broker),
  )
    .flatMap((setting) =>
      (values.all ? enumerate : enumerateDistinct)(setting, Number(values.length), values.wet ? ["wet"] : []),
    )
    .filter(({ steps }) => values.with.every((wanted) => steps.some(({ event }) => event === wanted)))
    .filter((_, at) => at % parts === part - 1);
  // A run that is interrupted has then seen some orders of every family.
  return [...Map.groupBy(stories, (_, at) => at % ROUNDS).values()].flat();
}
