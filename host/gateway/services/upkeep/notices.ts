/** Tells people what the budgets have cost. */
import { DAY_MS } from "../../../store/history/streams.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { BudgetOptions } from "./budgets.ts";
import type { FilingOptions } from "./filing.ts";

const ALERT = "history-shortened";
const BUDGET_ALERT = "history-budget";

export function upkeepNotices({
  history,
  log,
  logger,
  monitor,
}: GatewayHost): Pick<
  BudgetOptions & FilingOptions,
  "onNearBudget" | "onBudget" | "onShort" | "onRoom" | "onShrinkDue"
> {
  const days = (): string =>
    `single readings and minutes are kept for at most ${Math.floor(Math.max(history.retentionMs.raw, history.retentionMs.minute) / DAY_MS)} days`;
  return {
    onNearBudget: (isNear) => {
      if (!isNear) return monitor.clear(BUDGET_ALERT);
      const message =
        "The history has nearly reached store.history.maxMb. At that size, its oldest days lose their single readings early. Raise that setting, or lower store.history.rawDays and store.history.minuteDays.";
      monitor.raise(BUDGET_ALERT, { code: "HISTORY_SHORTENED", message });
    },
    onBudget: (isMet) => {
      const message = `The history has reached store.history.maxMb, so ${days()}.`;
      if (isMet) logger.warn(message);
      else
        monitor.report("CONFIG_INVALID", {
          component: "history",
          message: `${message} It is still too large. Raise that setting, or lower store.history.hourDays.`,
        });
    },
    onRoom: () => monitor.clear(ALERT),
    onShort: (parts) => {
      const costs = [
        ...(parts.has("log") ? [`the log is cut to ${Math.ceil((log.end - log.start) / 2 ** 20)} MB`] : []),
        ...(parts.has("history") ? [days()] : []),
      ];
      const cost =
        costs.join(", and ") ||
        "the oldest part of the log and the oldest single readings may be deleted in an hour";
      const message = `The disk is nearly full, so ${cost}. Hourly values stay. Free some disk space, or lower store.history.maxMb and store.retentionMb.`;
      logger.warn(message);
      monitor.raise(ALERT, { code: "HISTORY_SHORTENED", message });
    },
    onShrinkDue: () =>
      logger.info(
        "the history is moving from the database into files; the next start gives the database's space back",
      ),
  };
}
