/**
 * The steps `withdraw` and `stop`, which change the records of other runners. Each runner alone writes its
 * record, so such a step lasts until they have, and a node that takes over before that repeats it.
 */
import type { Automation, Step } from "../../../../model/service/automations.ts";
import { withdrawNotices } from "./notices.ts";
import type { StateRecord } from "./records.ts";

/** What these steps need of a runner (runner.ts). */
export interface OtherRunner {
  readonly name: string;
  readonly device: string;
  readonly automation: Automation | undefined;
  readonly record: StateRecord;
  readonly run: object | undefined;
  cancel(reason: string, isMeant: boolean): void;
  touch(): IsSettled;
}

/** Returns whether a step has had its whole effect. */
export type IsSettled = () => boolean;

/**
 * The next step waits for a stopped run's steps with `always`, because they would undo it. It waits no
 * longer than this, since their device may be offline.
 */
const STOPPING_MS = 3000;

export function isAboutRunners({ withdraw, stop }: Step): boolean {
  return withdraw !== undefined || stop !== undefined;
}

export function withdrawEverywhere(runners: Iterable<OtherRunner>, key: string): IsSettled {
  const saves = [...runners]
    .filter(({ record }) => withdrawNotices(record.alerts, key))
    .map((runner) => runner.touch());
  return () => saves.every((isSaved) => isSaved());
}

export function stopRuns(
  runners: Iterable<OtherRunner>,
  { stop, device }: Step,
  by: { readonly limits: Omit<Automation, "steps">; readonly device: string },
  monotonicMs: () => number,
): IsSettled {
  const isMeant = ({ name, automation, device: own }: OtherRunner): boolean => {
    if (name !== stop) return false;
    if (device !== undefined) return own === device;
    return own === by.device || !isForEachDevice(by.limits) || !isForEachDevice(automation ?? {});
  };
  const stopped = [...runners]
    .filter((runner) => isMeant(runner) && (runner.run ?? runner.record.queued?.[0]) !== undefined)
    .map((runner) => {
      runner.cancel(`The automation ${by.limits.name} has stopped it.`, true);
      return { runner, run: runner.run, isSaved: runner.touch() };
    });
  const untilMs = monotonicMs() + STOPPING_MS;
  return () =>
    stopped.every(
      ({ runner, run, isSaved }) => isSaved() && (!run || runner.run !== run || monotonicMs() >= untilMs),
    );
}

function isForEachDevice({ tag, place }: Pick<Automation, "tag" | "place">): boolean {
  return (tag ?? place) !== undefined;
}
