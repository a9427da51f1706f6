/** A dashboard for a screen that nobody attends. It has no controls, and says when its data is stale. */
import { useEffect, useReducer, useRef } from "preact/hooks";
import { every, monotonicMs, nowMs } from "../../clock.ts";
import { Failure } from "../../components/fields.tsx";
import { Empty } from "../../components/parts.tsx";
import { agoText, counted, timeText } from "../../format.ts";
import { withQuery } from "../../route.ts";
import { useStore } from "../../store.ts";
import { openAlerts } from "../../triage.ts";
import { Board, useDashboards } from "../dashboards/board.tsx";
import { Login } from "../login/login.tsx";
import { useScreenLogin } from "./screen-login.tsx";

/** `open` reloads the page's data. */
export function Wall({ open }: { readonly open: () => Promise<void> }) {
  const store = useStore();
  const { connection, answeredMs } = store;
  const { hasToken, refusal } = useScreenLogin(open);
  const [, paint] = useReducer((count: number) => count + 1, 0);
  // A fleet's page paints only after a request has ended.
  useEffect(() => store.fleet && every(1000, () => paint(undefined)), []);
  const ageMs = answeredMs === undefined ? undefined : monotonicMs() - answeredMs;
  const content = () => {
    if (refusal !== undefined) return <Empty title="This screen is logged out">{refusal}</Empty>;
    if (connection === "login" && !hasToken) return <Login open={open} />;
    if (ageMs === undefined)
      return <Empty title="There is no data yet">This screen is waiting for the server.</Empty>;
    return <Screen open={open} ageMs={ageMs} isStale={connection === "lost" || connection === "login"} />;
  };
  return <main class="wall">{content()}</main>;
}

interface ScreenProps {
  readonly open: () => Promise<void>;
  readonly ageMs: number;
  readonly isStale: boolean;
}

function Screen({ open, ageMs, isStale }: ScreenProps) {
  const { all, shown, isAutomatic, directory, failure } = useDashboards();
  const { model, isLimited } = useStore();
  const alerts = openAlerts(model.alerts).length;
  // The screen's token has the devices of its dashboard, so an edit may give it others.
  const edition = shown && `${shown.id} ${shown.version}`;
  const loaded = useRef(edition);
  useEffect(() => {
    if (isLimited && loaded.current !== undefined) void open();
    loaded.current = edition ?? loaded.current;
  }, [edition]);
  return (
    <>
      {isStale && (
        <p class="banner">
          <strong role="alert">This data is out of date.</strong> The server last answered at{" "}
          {timeText(nowMs() - ageMs, nowMs())} ({agoText(ageMs)}).
        </p>
      )}
      <div class="dashboard-head">
        <h1 class="grow">{shown?.title ?? "Wall screen"}</h1>
        {alerts > 0 && <span class="pill bad">{counted(alerts, "open alert")}</span>}
        {!isStale && <span class="connection live">live at {timeText(nowMs(), nowMs())}</span>}
        <a href={withQuery("#/dashboards", { id: isAutomatic ? "" : (shown?.id ?? "") })}>Leave</a>
      </div>
      <div class={isStale ? "stale" : ""}>
        {all ? (
          <Board key={shown?.id} dashboard={shown} directory={directory} isWall />
        ) : (
          <Failure text={failure} />
        )}
      </div>
    </>
  );
}
