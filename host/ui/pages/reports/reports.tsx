/** A report by day, week or month, at a gateway or a fleet server. Its address has all of its choices. */
import { useEffect, useState } from "preact/hooks";
import {
  allSeries,
  type ReportPage,
  type ReportSeries,
  WHOLE_ROWS_MAX,
} from "../../../model/service/reports.ts";
import { messageOf } from "../../action.ts";
import { Failure } from "../../components/fields.tsx";
import { Empty } from "../../components/parts.tsx";
import { setParams, useRoute, withQuery } from "../../route.ts";
import { ask, store } from "../../store.ts";
import { type Choices, choicesIn, ReportForm } from "./report-form.tsx";
import { Log } from "./report-log.tsx";
import { SavedReports } from "./saved-reports.tsx";
import { Series } from "./series-table.tsx";

const SHOWN_MAX = 200;

export function Reports() {
  const { params } = useRoute();
  const choices = choicesIn(params);
  const query = withQuery("", choices).slice(1);
  const { series, failure, isLoading, reload, reloads } = useReport(query);
  // A fleet server has neither notes nor saved reports.
  const isGateway = !store.fleet;
  const [edit, setEdit] = useState<{ readonly query: string; readonly choices: Choices }>();
  const initial = query === "" ? { ...choices, from: "this-month", to: "this-month" } : choices;
  const inForm = edit?.query === query ? edit.choices : initial;
  // What is downloaded, printed or saved must be what the form shows.
  const isCurrent = !isLoading && withQuery("", inForm).slice(1) === query;
  const isShown = query !== "" && !isLoading && failure === "";
  const hasLog = isGateway && isShown && series.flatMap(({ rows }) => rows).length <= WHOLE_ROWS_MAX;
  return (
    <>
      <h1>Report</h1>
      <ReportForm
        choices={inForm}
        onChange={(changed) => setEdit({ query, choices: changed })}
        onShow={() => {
          setParams(inForm);
          setEdit(undefined);
          reload();
        }}
      >
        {isCurrent && series.length > 0 && (
          <>
            <a class="button" href={`api/report.xlsx?${query}${hasLog ? "&log=true" : ""}`} download>
              Excel
            </a>
            <a class="button" href={`api/report.csv?${query}`} download>
              CSV
            </a>
            <button type="button" onClick={() => print()}>
              Print
            </button>
          </>
        )}
      </ReportForm>
      {isGateway && !store.isLimited && <SavedReports shown={isShown && isCurrent ? choices : undefined} />}
      <Failure text={failure} />
      {isLoading && <p role="status">Calculating …</p>}
      {!isLoading && failure === "" && series.length === 0 && (
        <Empty title={query === "" ? "Choose devices and a time" : "No device has readings"}>
          A report has the minimum, maximum and mean of each day, week or month, the time beyond the limits,
          the gaps and the consumption.
        </Empty>
      )}
      {series.map((one) => (
        <Series key={`${one.site} ${one.device} ${one.metric}`} series={one} />
      ))}
      {isGateway && isShown && <Log key={`${query} ${reloads}`} choices={choices} />}
    </>
  );
}

function useReport(query: string) {
  const [state, setState] = useState({
    query: "",
    series: [] as ReportSeries[],
    failure: "",
    isLoading: false,
  });
  const [reloads, setReloads] = useState(0);
  useEffect(() => {
    const asking = new AbortController();
    const series: ReportSeries[] = [];
    const show = (isLoading: boolean, failure = ""): void =>
      void (asking.signal.aborted || setState({ query, series, failure, isLoading }));
    const read = (after = "") =>
      ask<ReportPage>(withQuery("api/report", { after }, new URLSearchParams(query)), {
        signal: asking.signal,
      });
    const load = async (): Promise<void> => {
      for await (const one of allSeries(read)) {
        if (series.length === SHOWN_MAX)
          throw new Error(`This page has only the first ${SHOWN_MAX} metrics. The downloads have all.`);
        series.push(one);
        show(true);
      }
      show(false);
    };
    show(query !== "");
    if (query !== "") load().catch((error: unknown) => show(false, messageOf(error)));
    return () => asking.abort();
  }, [query, reloads]);
  return {
    ...state,
    isLoading: state.isLoading || state.query !== query,
    reloads,
    reload: () => setReloads(reloads + 1),
  };
}
