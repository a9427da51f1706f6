/** Releases and their rollouts, loaded by the gateways that have some; and the alert of one that stopped. */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { requestError, TardigradeError } from "../../../../protocols/error.ts";
import { dueWhile } from "../../../io/every.ts";
import type { AlertView } from "../../../model/service/alerts.ts";
import {
  isOpen,
  type ReleaseSources,
  type ReleaseTools,
  type RolloutService,
} from "../../../model/service/rollouts.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import type { Feature, GatewayHost } from "../../feature-api/feature.ts";
import type { RolloutDriver } from "./driver.ts";
import type { OpenRollouts } from "./open-rollouts.ts";
import { isEndedCatchUp, isInForce, LIST_KEY, parseList, type Rollout } from "./records.ts";
import { RolloutNews } from "./rollout-news.ts";
import { flashedOf } from "./view.ts";

const FOLDER = "rollouts";
const ALERT_MS = 86_400_000;

/** `shared`: the site's store; without it they are in the data folder. */
export const rollouts: Feature<keyof RolloutService, { readonly releases?: ReleaseTools }> = async (host) => {
  const { transactions: shared, releases: tools } = host;
  let opened: Promise<OpenRollouts> | undefined;
  let driver: RolloutDriver | undefined;
  let isClosed = false;
  const open = async (): Promise<OpenRollouts> => {
    if (tools === undefined || (host.ownership.isShared && shared === undefined))
      throw requestError(
        "Rollouts need a gateway that is opened with the option `releases`, and also `transactions` if " +
          "several gateways share devices.",
      );
    opened ??= import("./open-rollouts.ts")
      .then(({ openRollouts }) => openRollouts(host, shared ?? FOLDER, tools))
      .catch((error: unknown) => {
        opened = undefined;
        throw error;
      });
    return opened;
  };
  const hasFolder = tools !== undefined && (await host.disk.list(FOLDER)).length > 0;
  const mayHaveAny = (): boolean =>
    tools !== undefined && (shared !== undefined || hasFolder || opened !== undefined);
  const showAlerts = alertsOf(host);
  const news = new RolloutNews(host, async () => (await open()).requests.rollouts());
  const look = async (): Promise<void> => {
    const read = async (): Promise<readonly Rollout[]> =>
      parseList(await (shared ?? (await open()).store).get(LIST_KEY));
    const list = await read();
    if (isClosed) return;
    showAlerts(list);
    if (list.some(isOpen)) await drive();
    news.look(list).catch(ignoring(OUTAGES, DISK_FAILURES));
    if (!list.some((one) => isInForce(one) || isEndedCatchUp(one)) || !host.ownership.isSpokesman) return;
    await (await open()).catchUp.look();
    if ((await read()).some(isOpen)) await drive();
  };
  const drive = async (): Promise<void> => {
    driver = (await open()).driver;
    driver.wake();
  };
  const judge = (applied: readonly Applied[]): void => driver?.applied(applied);
  // A store that does not answer has its own alert, and is asked again at the next tick.
  const tick = (): void => void (mayHaveAny() && look().catch(ignoring(OUTAGES, DISK_FAILURES)));
  const announce = (): void => {
    news.retainAgain();
    tick();
  };
  const sources: ReleaseSources = {
    releases: async () =>
      mayHaveAny() && tools?.crashFrames && !isClosed ? (await open()).records.releases() : [],
    file: async (id) => {
      if ((await sources.releases()).some((one) => one.id === id)) return (await open()).records.file(id);
      throw new TardigradeError("NOT_FOUND", `The gateway has no release "${id.slice(0, 40)}".`);
    },
    framesOf: async ({ id, needs }, { board, revision, imageCrc, buildId }, places) => {
      const file = await (await open()).records.file(id);
      // A release with one build for all hardware knows no revision.
      const chosen = needs?.[0]?.revision === undefined ? undefined : revision;
      return (await tools?.crashFrames?.({ file, board, revision: chosen, imageCrc, buildId, places })) ?? [];
    },
  };
  const answers: RolloutService = {
    firmware: async () =>
      mayHaveAny()
        ? (await open()).requests.firmware()
        : {
            releases: [],
            rollouts: [],
            ...(tools && { flashed: flashedOf(host.queries.devices({ withoutMetrics: true })) }),
          },
    addRelease: async (file) => (await open()).requests.addRelease(file),
    inspectRelease: async (id) => (await open()).requests.inspectRelease(id),
    planRollout: async (request) => (await open()).requests.planRollout(request),
    startRollout: async (...asked) => (await open()).requests.startRollout(...asked).finally(tick),
    steerRollout: async (...asked) => (await open()).requests.steerRollout(...asked).finally(tick),
  };
  return {
    name: "rollouts",
    answers,
    service: sources,
    dueMs: () => dueWhile(mayHaveAny()),
    tick,
    brokerUp: announce,
    ownershipGained: announce,
    applied: judge,
    copied: judge,
    close: async () => {
      isClosed = true;
      await (await opened)?.close();
    },
  };
};

/**
 * A stopped rollout has an alert for a day, or until the same devices get another rollout. Every node raises
 * it, so that it outlasts any of them.
 */
function alertsOf(host: GatewayHost): (list: readonly Rollout[]) => void {
  const { monitor, clock } = host;
  let raised: readonly string[] = [];
  const expired = new Set<Rollout["id"]>();
  const storedAlertsOf = (id: Rollout["id"]): readonly AlertView[] =>
    host.queries.alerts().filter((one) => one.id === `rollout ${id}`);
  // A clock that is set back, or that starts in 1970, must not bring an old alert back.
  const isRecent = ({ id, sinceMs }: Rollout): boolean => {
    if (expired.has(id)) return false;
    const ageMs = clock.wallMs() - sinceMs;
    // After a restart, only the stored alert shows that its day had passed.
    const stored = raised.includes(`rollout ${id}`) ? [] : storedAlertsOf(id);
    if (ageMs >= ALERT_MS || stored.some(({ clearedMs = 0 }) => clearedMs - sinceMs >= ALERT_MS))
      expired.add(id);
    if (ageMs > -ALERT_MS) return !expired.has(id);
    return storedAlertsOf(id).some(({ clearedMs }) => clearedMs === undefined);
  };
  return (list) => {
    const alarming = list.filter(
      (one) =>
        one.isAlarming &&
        !isEndedCatchUp(one) &&
        list.find(
          (later) => later === one || (later.target === one.target && later.catchesUp === undefined),
        ) === one &&
        (isOpen(one) || isRecent(one)),
    );
    const ids = alarming.map(({ id }) => `rollout ${id}`);
    for (const id of raised) if (!ids.includes(id)) monitor.clear(id);
    for (const one of alarming)
      monitor.raise(`rollout ${one.id}`, {
        code: "ROLLOUT_STOPPED",
        message: `The rollout of ${one.firmware} to ${one.target} has stopped. ${one.reason}`,
        advice: adviceOf(one),
      });
    raised = ids;
  };
}

function adviceOf({ id, state, target, release, catchesUp }: Rollout): string {
  if (state === "paused")
    return `Bring the devices online, and then run \`tardi rollout resume ${id}\`. If their apps postpone the update, add \`--ignore-holds\`.`;
  return catchesUp === undefined
    ? "Run `tardi rollout` to see which devices failed. Correct the app, and roll out a new release."
    : `No further device catches up. Run \`tardi rollout\` to see which one failed. To begin again, run \`tardi update ${target} ${release} --keep\`.`;
}
