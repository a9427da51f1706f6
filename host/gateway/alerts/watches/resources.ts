/** What boards report of their own resources. A full outbox follows from an outage, which has its alert. */
import { ON_EVENTS } from "../../../io/every.ts";
import { nameOf } from "../../data/state/summary.ts";
import type { Watch, WatchParts } from "./watch.ts";

const STACK_SHARE_MAX = 0.9;

export function resourcesWatch({ findings }: WatchParts): Watch {
  return {
    dueMs: ON_EVENTS,
    look: (_served, due) => {
      for (const row of due) {
        const { stackUsedBytes = 0, stackBytes } = row.resources ?? {};
        if (!stackBytes || stackUsedBytes < STACK_SHARE_MAX * stackBytes) findings.clear(`stack ${row.id}`);
        else
          findings.ofDevice(`stack ${row.id}`, row, {
            ...{
              code: "STACK_LOW",
              group: "stack",
              ofMany: "are running out of stack",
              slackMs: 300_000,
              follows: [`app ${row.id}`],
            },
            summary: `${nameOf(row)} has used ${stackUsedBytes} of its ${stackBytes} bytes of stack`,
          });
      }
    },
  };
}
