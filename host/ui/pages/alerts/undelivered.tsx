/** The notifications that have failed to reach a recipient. */
import type { Undelivered } from "../../../model/service/alerts.ts";
import { useAnswer } from "../../answer.ts";
import { nowMs } from "../../clock.ts";
import { timeText } from "../../format.ts";

const SHOWN_MAX = 20;

export function UndeliveredList() {
  const { answer } = useAnswer<{ undelivered: readonly Undelivered[] }>("api/receivers/undelivered");
  const failed = answer?.undelivered.filter(({ reason }) => reason !== undefined) ?? [];
  if (failed.length === 0) return null;
  return (
    <section class="panel" aria-labelledby="undelivered">
      <h2 id="undelivered">Undelivered notifications</h2>
      <ul class="silences">
        {failed
          .slice(0, SHOWN_MAX)
          .map(({ receiver, address, alert, summary, status, timeMs, state, reason }) => (
            <li key={`${receiver} ${address} ${alert} ${timeMs} ${summary}`}>
              <span class="pill warned">{state}</span>
              <span class="grow">
                <strong>{address ?? receiver}</strong> {status === "resolved" && "Resolved: "}
                {summary}{" "}
                <small>
                  {timeText(timeMs, nowMs())}. {reason}
                </small>
              </span>
            </li>
          ))}
      </ul>
      {failed.length > SHOWN_MAX && <p>There are {failed.length - SHOWN_MAX} more.</p>}
    </section>
  );
}
