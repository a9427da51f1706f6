/** The readings by hand, the notes and the alerts of a report's devices and time. */
import type { LogEntry, ReportLog } from "../../../model/service/report-log.ts";
import { useAnswer } from "../../answer.ts";
import { Failure } from "../../components/fields.tsx";
import { valueText } from "../../format.ts";
import { withQuery } from "../../route.ts";
import type { Choices } from "./report-form.tsx";

const READ_AGAIN_MS = 300_000;
const KINDS = [
  ["reading", "Readings by hand", "Entered by"],
  ["note", "Notes", "Written by"],
  ["alert", "Alerts", "Acknowledged by"],
] as const;

export function Log({ choices: { target, by, from, to } }: { readonly choices: Choices }) {
  const { answer, failure } = useAnswer<ReportLog>(withQuery("api/report/log", { target, by, from, to }), {
    againMs: READ_AGAIN_MS,
  });
  if (answer === undefined) return <Failure text={failure} />;
  const { entries, timeZone, lacksAlertsUntilMs, lacksEntriesUntilMs } = answer;
  // The figures above are in the site's time zone, and Swedish writes dates as ISO 8601 does.
  const { format } = new Intl.DateTimeFormat("sv", { timeZone, dateStyle: "short", timeStyle: "short" });
  const timeOf = ({ fromMs, toMs, isOpen }: LogEntry): string =>
    format(fromMs) + (isOpen ? ", not ended" : toMs === undefined ? "" : ` to ${format(toMs)}`);
  return (
    <>
      {lacksEntriesUntilMs && (
        <p class="said warned">
          The log is too long, so its entries before {format(lacksEntriesUntilMs)} are left out.
        </p>
      )}
      {KINDS.map(([kind, title, byWords]) => {
        const own = entries.filter((one) => one.kind === kind);
        return (
          <section key={kind} class="panel report report-log" aria-label={title}>
            <h2>{title}</h2>
            {kind === "alert" && lacksAlertsUntilMs && (
              <p class="said warned">Alerts that ended before {format(lacksAlertsUntilMs)} may be missing.</p>
            )}
            {own.length === 0 ? (
              <p class="quiet">There are none in this time.</p>
            ) : (
              <table class="plain cards">
                <thead>
                  <tr>
                    {[timeZone, "Device", "What", byWords].map((head) => (
                      <th key={head} scope="col">
                        {head}
                      </th>
                    ))}
                  </tr>
                </thead>
                <tbody>
                  {own.map((entry, at) => (
                    <tr key={at}>
                      <th scope="row" class="whole remarks">
                        {timeOf(entry)}
                      </th>
                      <td class="remarks" data-label="Device">
                        {entry.devices.join(", ") || "the site"}
                      </td>
                      <td class="whole remarks">{textOf(entry)}</td>
                      <td data-label={byWords}>{entry.by ?? "–"}</td>
                    </tr>
                  ))}
                </tbody>
              </table>
            )}
          </section>
        );
      })}
    </>
  );
}

function textOf({ metric, value, unit = "", severity, text }: LogEntry): string {
  return [severity, metric && `${metric} ${valueText(value, unit)}`, text].filter(Boolean).join(" · ");
}
