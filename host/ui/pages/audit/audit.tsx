/** The audit, for admins: search, and export as a table. */

import { type AuditEntry, argumentsOf, deedOf, targetOf, whoOf } from "../../../io/audit/entry.ts";
import { submitTo } from "../../action.ts";
import { ONCE, useAnswer } from "../../answer.ts";
import { Input } from "../../components/fields.tsx";
import { Empty, TableHead } from "../../components/parts.tsx";
import { deviceIdOf } from "../../device-names.ts";
import { dateTimeText } from "../../format.ts";
import { showProgress } from "../../presses.ts";
import { type Params, setParams, useRoute, withQuery } from "../../route.ts";

const FIELDS = [
  ["who", "User or address"],
  ["device", "Device"],
  ["text", "Command or argument"],
] as const;

/** Rows at once; more would help nobody who looks for something. */
const ROWS = 200;

export function Audit() {
  const { params } = useRoute();
  const query = queryOf(params);
  const { answer, failure, reload } = useAnswer<{ entries: readonly AuditEntry[] }>(
    `api/audit?limit=${ROWS}&${query}`,
    { againMs: ONCE },
  );
  const entries = answer?.entries;
  const search = (form: HTMLFormElement): void => {
    const fields = { failed: "", ...(Object.fromEntries(new FormData(form)) as Params) };
    const typed = queryOf(new URLSearchParams(withQuery("", fields)));
    if (typed === query) showProgress(reload());
    else setParams(fields);
  };
  return (
    <>
      <h1>Audit</h1>
      <form class="filters" onSubmit={submitTo(search)}>
        {FIELDS.map(([name, label]) => (
          <Input key={name} label={label} name={name} defaultValue={params.get(name) ?? ""} />
        ))}
        <Input label="From" name="from" type="date" defaultValue={params.get("from") ?? ""} />
        <Input label="To" name="to" type="date" defaultValue={params.get("to") ?? ""} />
        <label class="tick">
          <input name="failed" type="checkbox" value="true" defaultChecked={params.has("failed")} /> refused
          or failed only
        </label>
        <button type="submit">Search</button>
        <a class="button" href={`api/audit.csv?${query}`} download="audit.csv">
          Download all matches as CSV
        </a>
      </form>
      <p role="alert" class="status">
        {failure}
      </p>
      {entries?.length === 0 ? (
        <Empty title="Nothing found">The audit log has no entry that matches this search.</Empty>
      ) : null}
      {entries?.length === ROWS ? (
        <p>Showing the newest {ROWS}. Narrow the search, or download the CSV to see all.</p>
      ) : null}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must scroll by keys, too */}
      <section class="audit" aria-label="Entries, newest first" tabIndex={0}>
        <table class="plain">
          <TableHead columns={["When", "Who", "From", "Action", "Target", "Arguments", "Outcome"]} />
          <tbody>
            {entries?.map((entry, at) => (
              <Row key={`${entry.timeMs} ${at}`} entry={entry} />
            ))}
          </tbody>
        </table>
      </section>
    </>
  );
}

function Row({ entry }: { readonly entry: AuditEntry }) {
  const { timeMs, from, outcome, code, more } = entry;
  const ended = code ?? outcome;
  return (
    <tr>
      <td>{dateTimeText(timeMs)}</td>
      <td>{whoOf(entry)}</td>
      <td>{from}</td>
      <td>{deedOf(entry)}</td>
      <td>{targetOf(entry)}</td>
      <td>{argumentsOf(entry)}</td>
      <td class={ended === "ok" || ended === "asked" ? "" : "warned"}>
        {ended}
        {more === undefined ? "" : `, and ${more} more`}
      </td>
    </tr>
  );
}

/** Days are those of whoever looks; the last one belongs to them whole. */
function queryOf(fields: URLSearchParams): string {
  const query = new URLSearchParams();
  for (const [name, value] of fields) {
    const text = value.trim();
    if (text === "") continue;
    const day = new Date(`${text}T00:00:00`);
    if (name === "to") day.setDate(day.getDate() + 1);
    query.set(name, name === "from" || name === "to" ? String(day.getTime()) : text);
  }
  if (query.has("device")) query.set("device", deviceIdOf(query.get("device") as string));
  query.sort();
  return query.toString();
}
