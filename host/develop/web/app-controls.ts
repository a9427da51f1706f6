/** The settings and commands of the running app, as the page shows and uses them. */
import { TardigradeError } from "../../../protocols/error.ts";
import type { Value } from "../../../protocols/messages.generated.ts";
import { statesDescribedIn } from "../../../protocols/state-descriptions.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { refusalByState } from "../../gateway/control/outputs/refusals.ts";
import { declaredArguments } from "../../gateway/data/state/device-row.ts";
import { problemOf } from "../../model/outside-values.ts";
import type { BoardSession } from "../board-check/session.ts";
import type { BoardMonitor } from "../board-monitor.ts";
import type { AppView } from "./types.ts";

export interface RunningApp {
  readonly monitor: BoardMonitor;
  readonly lastTrap: string | undefined;
  /** The last warning or error that the board's console has printed, other than a trap. */
  readonly lastProblem: string | undefined;
  /** Runs a command such as `water seconds=5`, and logs its result. Resolves to undefined if it has none. */
  command(line: string): Promise<{ readonly isDone: boolean; readonly text: string } | undefined>;
}

/** Adds the app's problems to its settings and commands. */
export function runningViewOf({ monitor, lastTrap, lastProblem }: RunningApp): AppView {
  const code = monitor.stoppedBy;
  const stopped =
    code && (code === "APP_ISOLATED" ? "It has failed in setup(), or too often." : ERRORS[code].help);
  return { ...appViewOf(monitor.session), stopped, trap: lastTrap, problem: lastProblem };
}

export function appViewOf({ hello, report, appData }: BoardSession): AppView {
  const described = report === undefined ? [] : statesDescribedIn(report, hello?.tables?.states);
  const usageOf = (name: string): string =>
    (hello === undefined ? [] : declaredArguments(hello))
      .filter(({ command }) => command === name)
      .map((one) => `${one.name}=${one.text ? "TEXT" : `${one.low}…${one.high}`}`)
      .join(" ");
  return {
    settings: (report?.entries ?? []).map(({ key, value }) => ({
      name: key,
      ...described.find(({ name }) => name === key),
      value: appData.shown(value),
    })),
    commands: (hello?.commands ?? []).map(({ name }) => ({ name, usage: usageOf(name) })),
  };
}

/** Throws ARGUMENT for a value that the board would not take. */
export function changeSetting(session: BoardSession, key: string, given: Value): void {
  const value = session.appData.desired(key, given);
  const setting = appViewOf(session).settings.find(({ name }) => name === key);
  if (setting === undefined) throw new TardigradeError("ARGUMENT", `The app has no setting "${key}".`);
  const problem =
    typeof value === typeof setting.value ? problemOf(key, value) : `must be a ${typeof setting.value}`;
  const refusal = problem === undefined ? refusalByState(setting, value) : `"${key}" ${problem}.`;
  if (refusal !== undefined) throw new TardigradeError("ARGUMENT", refusal);
  session.desire(key, value);
}
