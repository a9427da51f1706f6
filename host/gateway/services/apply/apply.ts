/** `config apply`, loaded by the gateways that have use for it; and what devices were at a time. */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { requestError, TardigradeError } from "../../../../protocols/error.ts";
import { dueWhile } from "../../../io/every.ts";
import type { ApplyService } from "../../../model/service/apply.ts";
import { pastOf } from "../../data/state/device-past.ts";
import type { Feature } from "../../feature-api/feature.ts";
import type { GroupTransactions } from "./group-transactions.ts";

const FOLDER = "transactions";

/** `shared`: the site's store; without it the transactions are in the data folder. */
export const apply: Feature<keyof ApplyService> = async (host) => {
  const shared = host.transactions;
  let opened: Promise<GroupTransactions> | undefined;
  const open = (): Promise<GroupTransactions> => {
    opened ??= import("./group-transactions.ts")
      .then(({ openGroupTransactions }) => openGroupTransactions(host, shared ?? FOLDER))
      .catch((error: unknown) => {
        opened = undefined;
        throw error;
      });
    return opened;
  };
  const mayHaveWork = shared !== undefined || (await host.disk.list(FOLDER)).length > 0;
  const recover = (): void => {
    // A store that does not answer has its own alert, and is asked again at the next tick.
    if (mayHaveWork && host.ownership.isSpokesman)
      open()
        .then((all) => all.recover())
        .catch(ignoring(OUTAGES, DISK_FAILURES));
  };
  return {
    name: "apply",
    dueMs: () => dueWhile(mayHaveWork || opened !== undefined),
    tick: () => {
      opened?.then((all) => all.reviewAlerts()).catch(ignoring(OUTAGES, DISK_FAILURES));
      recover();
    },
    brokerUp: recover,
    ownershipGained: () => {
      opened?.then((all) => all.ownersChanged()).catch(ignoring(OUTAGES, DISK_FAILURES));
      recover();
    },
    answers: {
      applyGroup: async (tag, request) => {
        if (host.ownership.isShared && shared === undefined)
          throw requestError(
            "Gateways that share devices must be opened with the option `transactions` to apply settings to a group.",
          );
        return (await open()).apply(tag, request);
      },
      applyStep: async (device, id) => (await open()).step(device, id),
      deviceAt: (device, timeMs) => {
        if (host.row(device) === undefined)
          throw new TardigradeError("DEVICE_UNKNOWN", `There is no device "${device.slice(0, 40)}".`);
        return pastOf(host.state, device, timeMs);
      },
    },
    close: async () => (await opened)?.close(),
  };
};
