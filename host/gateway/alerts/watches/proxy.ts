/** Raises alerts for the problems that `tardi proxy` reports on this node. */

import { ERRORS } from "../../../../protocols/table.ts";
import { ON_EVENTS } from "../../../io/every.ts";
import { KINDS } from "../../../model/alerts/kinds.ts";
import { reportError } from "../../../model/ports.ts";
import type { Watch, WatchParts } from "./watch.ts";

const PREFIX = "proxy ";

export function proxyWatch({ host, findings, proxyProblems }: WatchParts): Watch {
  const look = (): void => {
    // A newer proxy may have codes that this gateway does not know.
    const problems = proxyProblems?.()?.filter(({ code }) => code in KINDS || code in ERRORS);
    if (problems === undefined) return;
    for (const { id, ...finding } of problems) findings.ofNode(PREFIX + id, finding);
    for (const [key, { id }] of findings.conditions.all())
      if (
        id.startsWith(PREFIX) &&
        key === findings.own(id) &&
        !problems.some((one) => PREFIX + one.id === id)
      )
        findings.clear(key);
  };
  return {
    dueMs: ON_EVENTS,
    look: () => {
      try {
        look();
      } catch (error) {
        reportError(host.monitor, "alerts", error);
      }
    },
  };
}
