/** All boards break one rule together. The site has one alert, of which each customer gets their part. */
import type { AlertView } from "../../host/model/service/alerts.ts";
import { ADMIN, BOARDS_OF_CUSTOMER, idOf } from "../requests/customer-site.ts";
import { until } from "../support/until.ts";
import { countIn, type TimedSite } from "./timed-site.ts";
import { requireCount, type Timings } from "./timings.ts";

const RULE = "overheated";
const LIMIT_CELSIUS = 50;
const RULES = [{ name: RULE, metric: "temperature", above: LIMIT_CELSIUS, forSeconds: 0 }];

/** No board counts as silent while the suite runs. */
export const ALERT_CONFIG = `alerts: ${JSON.stringify({ silentSeconds: 3600, rules: RULES })}`;

/** The alert stays open, because it would end only after five calm minutes. */
export async function timeSharedAlert(timed: TimedSite, timings: Timings): Promise<void> {
  const { site } = timed;
  const { length } = site.boards;
  const [token = ""] = site.tokens;
  const note = timings.of(length, "boards");
  const listed = async (asking: string): Promise<readonly AlertView[]> =>
    (await timed.get<{ alerts: AlertView[] }>("/api/alerts", asking)).alerts;
  const overheat = async (): Promise<void> => {
    for (const board of site.boards) board.telemetry([LIMIT_CELSIUS + 10]);
    await until("the readings are stored", () => site.boards.every(({ held }) => held === 0));
    await timed.until("the alert has all boards", async () => devicesIn(await listed(ADMIN)) === length);
  };

  note("a shared alert begins, MQTT", await timed.workMs(overheat));
  const bridge = await timed.bridge(token);
  const requests = {
    "a shared alert for an admin, HTTP": [() => listed(ADMIN), length],
    "a customer's part of it, HTTP": [() => listed(token), BOARDS_OF_CUSTOMER],
    "a customer's part of it, MQTT": [() => bridge.request("alerts"), BOARDS_OF_CUSTOMER],
  } as const;
  for (const [claim, [request, expected]] of Object.entries(requests))
    note(
      claim,
      await timed.requestMs(async () => requireCount("devices", devicesIn(await request()), expected)),
    );
  note(
    "a shared alert, tardi alerts list",
    await timed.commandMs(["alerts", "list"], ({ stdout }) =>
      requireCount("alerts", Math.sign(countIn(stdout, new RegExp(RULE))), 1),
    ),
  );
  let edits = 0;
  note(
    "a device's new label while that alert is open, HTTP",
    await timed.requestMs(async () => {
      const label = `Unit ${++edits}`;
      const answer = await site.ask(`/api/devices/${idOf(0)}`, ADMIN, "PATCH", { label });
      requireCount("new labels", countIn(answer, new RegExp(`"${label}"`)), 1);
    }),
  );
}

function devicesIn(alerts: readonly AlertView[]): number {
  return alerts
    .filter(({ rule, clearedMs }) => rule === RULE && clearedMs === undefined)
    .reduce((sum, { deviceCount = 0 }) => sum + deviceCount, 0);
}
