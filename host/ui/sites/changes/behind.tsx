/** Asks what to keep while the server's database may be older than what the sites have. */
import type { BehindView } from "../../../fleet/types.ts";
import { useAction } from "../../action.ts";
import { useAnswer } from "../../answer.ts";
import { Failure } from "../../components/fields.tsx";
import { useRefusal } from "../../refusal.ts";
import { ask } from "../../store.ts";
import { REFRESH_MS } from "../lists.tsx";
import { DifferenceTable } from "./preview.tsx";

const PATH = "api/fleet/behind";
const CAUSES: Readonly<Record<BehindView["cause"], string>> = {
  restored: "The database was restored from a dump.",
  recovered:
    "The database may have lost changes in a crash or a failover, and some sites are too old to say.",
  site: "A site has taken a change that the database does not know.",
};

export function Behind() {
  const { answer, reload } = useAnswer<{ behind: BehindView | null }>(PATH, { againMs: REFRESH_MS });
  const { run, failure, isBusy } = useAction();
  const refusal = useRefusal();
  if (!answer?.behind) return null;
  const { cause, seen, sites } = answer.behind;
  const guard = { disabled: refusal !== undefined || isBusy, title: refusal };
  const choose = (keep: string): void =>
    run(() => ask(PATH, { method: "POST", body: { keep, seen } }).finally(reload));
  return (
    <section class="panel" aria-label="Choice">
      <h2>
        The server waits for your choice <span class="pill bad">behind</span>
      </h2>
      <p>
        {CAUSES[cause]} Its desired states and jobs may be out of date, so it sends none of them. You can
        correct them before you choose.
      </p>
      <DifferenceTable sites={sites.map((one) => ({ ...one, note: noteOf(one) }))} />
      <p class="quiet">Keeping what the sites have stops all desired states and unfinished jobs.</p>
      <div class="actions">
        <button type="button" class="primary" {...guard} onClick={() => choose("sites")}>
          Keep what the sites have
        </button>
        <button
          type="button"
          {...guard}
          onClick={() => confirm("Replace what the sites have, even if it is newer?") && choose("server")}
        >
          Send what the server has
        </button>
        <Failure text={failure} />
      </div>
    </section>
  );
}

function noteOf({ isAhead, isHeard }: BehindView["sites"][number]): string {
  const ahead = isAhead ? "The site has a change that the database lacks. " : "";
  if (isHeard) return ahead;
  const later = isAhead
    ? "Your choice also applies to it."
    : "If it has a newer change, you will be asked again.";
  return `${ahead}The site has not reported since, so more may differ. ${later}`;
}
