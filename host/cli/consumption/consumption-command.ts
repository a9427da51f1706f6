/** `tardi consumption`. */
import { type ConsumptionQuery, remarksOf } from "../../model/service/consumption.ts";
import { nextStep } from "../../terminal/next-step.ts";
import { print, printJson, table } from "../../terminal/output.ts";
import { type SiteOptions, withBridge } from "../site/site-commands.ts";

/** Years of readings take a small machine some seconds. */
const PATIENCE = { timeoutMs: 60_000 };

export async function consumptionCommand(
  device: string,
  metric: string,
  options: SiteOptions & Pick<ConsumptionQuery, "by" | "from" | "to"> & { readonly on?: string },
): Promise<void> {
  const { by, on, from = on, to = on } = options;
  const answer = await withBridge(options, (bridge) =>
    bridge.request("consumption", { device, metric, by, from, to }, PATIENCE),
  );
  if (options.json) return printJson(answer);
  const { unit, timeZone, total, periods, doubts = [] } = answer;
  const textOf = (amount: number | undefined): string => amount?.toFixed(3) ?? "-";
  const width = Math.max(...[total, ...periods.map(({ amount }) => amount)].map((one) => textOf(one).length));
  const rows = periods.map((period) => [
    period.name,
    textOf(period.amount).padStart(width),
    remarksOf(period),
  ]);
  const heading = unit === "" || unit === "1" ? "amount" : unit.replace(/[.[\]]/g, "");
  print(
    table(
      [`${answer.by} in ${timeZone}`, heading, ""],
      [...rows, ["total", textOf(total).padStart(width), ""]],
    ),
  );
  if (!periods.some(({ isUncertain }) => isUncertain)) return;
  const help = nextStep`tardi corrections --help`;
  print(`\nCheck these readings. If the gateway has judged one wrongly, see \`${help}\`.`);
  const listed = doubts.map(({ timeMs, value, verdict }) => [
    new Date(timeMs).toISOString(),
    String(value),
    verdict,
  ]);
  print(table(["time", "value", "verdict"], listed));
}
