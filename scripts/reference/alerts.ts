/** docs/reference/alerts.md: the kinds of alert, and the table that the drill holds them to. */
import { KINDS } from "../../host/model/alerts/kinds.ts";
import { FAULTS } from "../../host/simulation/workloads/drill/faults.ts";
import { code, page, prose, table } from "./markdown.ts";

export function alertsPage(): string {
  return page("host/model/alerts/kinds.ts and host/simulation/workloads/drill/faults.ts", "Alerts", [
    "The gateway raises the alerts in this table by itself. [Set up alerts](../guides/alerts.md) explains how to get notified. Other [error codes](errors.md) become alerts too. Some, such as `DISK_FULL`, are an alert for as long as the condition lasts. The rest become an alert at a rate of one `fatal` or `critical` error, 10 of severity `error`, or 600 of severity `warning` a minute. `alerts.thresholds` changes those rates.",
    table(Object.entries(KINDS), [
      { title: "code", of: ([name]) => code(name) },
      { title: "severity", of: ([, { severity }]) => severity },
      { title: "when", of: ([, { when }]) => prose(when) },
      { title: "likely cause and next step", of: ([, { cause, advice }]) => prose(`${cause} ${advice}`) },
    ]),
    "## The drill",
    "`tardi start --drill` injects the faults below into three gateways and the included firmware, in simulated time. The network, the disks, the external MQTT broker, the machines' resource measurements and the plugin's thread are simulated. The nodes' heartbeats are sparse: they run at full speed only around each fault and repair. Each board sends every 30 s. Each fault must raise exactly one alert, and a week without faults must raise none.",
    table(FAULTS, [
      { title: "fault", of: ({ name }) => name },
      { title: "alert", of: (fault) => code(fault.code) },
      { title: "sent within", of: ({ withinMinutes }) => `${withinMinutes} min` },
      { title: "ends after the repair within", of: ({ endsMinutes }) => `${endsMinutes} min` },
    ]),
  ]);
}
