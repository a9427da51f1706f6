/** docs/reference/alerts.md: the kinds of alert, and the table that the drill holds them to. */
import { KINDS } from "../../host/gateway/features/alerts/kinds.ts";
import { FAULTS } from "../../host/world/drill/faults.ts";
import { code, page, prose, table } from "./markdown.ts";

export function alertsPage(): string {
  return page("host/gateway/features/alerts/kinds.ts and host/world/drill/faults.ts", "Alerts", [
    "Other [error codes](errors.md) are alerts while they last, such as `DISK_FULL`, or by their rate: one `fatal` or `critical`, 10 `error` or 600 `warning` a minute, unless `alerts.thresholds` says otherwise.",
    table(Object.entries(KINDS), [
      { title: "code", of: ([name]) => code(name) },
      { title: "severity", of: ([, { severity }]) => severity },
      { title: "when", of: ([, { when }]) => prose(when) },
      { title: "likely cause and next step", of: ([, { cause, advice }]) => prose(`${cause} ${advice}`) },
    ]),
    "## The drill",
    "`tardi start --drill` runs three gateways and the shipped firmware in simulated time; network, disks, the replicated store, the machine's figures and the plugin's thread are simulated. Boards send every 30 s. Each fault must give one alert, and a week without faults none.",
    table(FAULTS, [
      { title: "fault", of: ({ name }) => name },
      { title: "alert", of: (fault) => code(fault.code) },
      { title: "sent within", of: ({ withinMinutes }) => `${withinMinutes} min` },
      { title: "ends after the repair within", of: ({ endsMinutes }) => `${endsMinutes} min` },
    ]),
  ]);
}
