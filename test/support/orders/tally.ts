/** Groups the failures of many stories by their kind, and keeps the shortest orders of each. */
import type { FailureKind } from "./judge.ts";
import { type Story, textOf } from "./orders.ts";
import type { Verdict } from "./play.ts";

/** So many orders are listed for one kind and one family. */
const SHOWN_MAX = 6;

interface Failed {
  readonly story: Story;
  readonly kind: FailureKind;
  readonly detail: string;
}

export class Tally {
  failed = 0;
  #played = 0;
  readonly #failures: Failed[] = [];
  readonly #needless: string[] = [];

  add(story: Story, { failures, needless }: Verdict): void {
    this.#played += 1;
    if (failures.size > 0) this.failed += 1;
    for (const [kind, detail] of failures) this.#failures.push({ story, kind, detail });
    this.#needless.push(...needless);
  }

  /** An order is left out if a part of it fails in the same way. */
  listFailures(): string[] {
    const sorted = this.#failures.toSorted((one, other) => one.story.steps.length - other.story.steps.length);
    return [...Map.groupBy(sorted, ({ kind }) => kind)].flatMap(([kind, ofKind]) => [
      `${kind}: ${ofKind.length} orders`,
      ...[...Map.groupBy(ofKind, ({ story }) => story.family).values()].flatMap((failures) => {
        const own: Failed[] = [];
        for (const one of failures) if (!own.some(({ story }) => isPartOf(story, one.story))) own.push(one);
        const lines = own.slice(0, SHOWN_MAX).map(({ story, detail }) => `  ${textOf(story)} (${detail})`);
        return own.length > SHOWN_MAX
          ? [...lines, `    and ${own.length - SHOWN_MAX} more of this family`]
          : lines;
      }),
    ]);
  }

  summary(): string {
    const codes = [...Map.groupBy(this.#needless, (code) => code)].map(
      ([code, all]) => `${all.length} ${code}`,
    );
    const needless = `${this.#needless.length} notifications were needless${codes.length > 0 ? ": " : ""}`;
    return `${this.failed} of ${this.#played} orders failed. ${needless}${codes.join(", ")}.`;
  }
}

function isPartOf(part: Story, whole: Story): boolean {
  let found = 0;
  for (const { event } of whole.steps) if (event === part.steps[found]?.event) found += 1;
  return found === part.steps.length;
}
