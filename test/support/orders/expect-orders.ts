/** Plays stories in a test. */
import { expectNoFindings } from "../findings.ts";
import { type Story, textOf } from "./orders.ts";
import { play } from "./play.ts";

/** Each line of the error is the command that shows one failure. */
export async function expectOrdersToPass(stories: readonly Story[]): Promise<void> {
  const findings: string[] = [];
  for (const story of stories)
    for (const [kind, detail] of (await play(story)).failures)
      findings.push(`npm run orders -- ${textOf(story)} # ${kind}: ${detail}`);
  expectNoFindings(findings);
}
