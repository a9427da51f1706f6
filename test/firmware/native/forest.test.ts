// @module-tag hunt
// @module-tag release
/** A forest that was trained on the host, compiled into an app. */
import { mkdirSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { forestSource, isolationForest } from "../../../host/exports/insight.ts";
import { dice } from "../../../host/insight/numbers.ts";
import { picoTarget } from "../../support/boards/pico-target.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";

const FOLDER = "build/test-forest";
const APP = `import { Args, onCommand } from "tardigrade/firmware";
import { isOdd } from "./forest";

function judge(args: Args): i32 {
  const y = <f32>args.number("y", 0);
  let verdicts: u32 = 0;
  for (let at: u32 = 0; at < 24; ++at) if (isOdd(<f32>at * 0.25 - 3, y)) verdicts |= 1 << at;
  args.answer(verdicts);
  return 0;
}

export function setup(): void {
  onCommand("judge", judge);
}
`;

test("an emulated Pico gives the host's verdicts, also on the cuts themselves", async () => {
  const unit = dice(2);
  const points = Array.from({ length: 500 }, () => [0, 1].map(() => 2 * (unit() + unit() + unit()) - 3));
  const forest = isolationForest(points, { trees: 20, sample: 64, share: 0.3 });
  mkdirSync(FOLDER, { recursive: true });
  writeFileSync(`${FOLDER}/forest.ts`, forestSource(forest));
  writeFileSync(`${FOLDER}/app.ts`, APP);
  writeFileSync(
    `${FOLDER}/app.json`,
    '{ "name": "forest", "version": "1.0.0", "language": "assemblyscript", "capabilities": ["commands"] }',
  );
  const board = await picoTarget({ app: `${FOLDER}/app.ts` });
  const rig = new StreamRig(board);
  await board.powerOn();
  await rig.open();
  const cuts = forest.trees.flatMap((tree) =>
    typeof tree !== "number" && tree.feature === 1 ? tree.cut : [],
  );
  const fence = forest.fences[1] ?? [];
  const seen = new Set<unknown>();
  for (const y of [
    ...cuts,
    ...fence,
    ...fence.map((edge) => edge * 1.000001),
    ...points.slice(0, 30).map(([, value = 0]) => value),
  ]) {
    const odd = Array.from({ length: 24 }, (_, at) => +forest.isOdd([at * 0.25 - 3, y]) << at);
    const { result } = await rig.command("judge", { y });
    expect(result).toBe(odd.reduce((all, one) => all | one));
    seen.add(result);
  }
  expect(seen.size).toBeGreaterThan(5);
  await board.close();
});
