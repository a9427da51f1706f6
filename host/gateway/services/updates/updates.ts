/** Updates of the devices that this gateway serves: one sender a device at most. */

import { APP_DATA } from "../../../../protocols/app-data.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { ERRORS, LIMITS, PROTOCOL_MINOR, UPDATE_ACTIONS } from "../../../../protocols/table.ts";
import { dueWhile } from "../../../io/every.ts";
import { membershipIn } from "../../../model/board-groups.ts";
import type { UpdateOptions, UpdateOutcome, UpdateService } from "../../../model/service/updates.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { Answering, GatewayHost } from "../../feature-api/feature.ts";
import { ended, InstallPlan, type Plan, revertPlan } from "./plans.ts";
import { repairReporter } from "./repairs.ts";
import { UpdateSender } from "./sender.ts";

export function updates(host: GatewayHost): Answering<keyof UpdateService> {
  const senders = new Map<string, UpdateSender>();
  const reportRepairs = repairReporter(host);
  const closing = () =>
    new TardigradeError(
      "UPDATE_BUSY",
      "The gateway is shutting down; repeat the request later to continue the update.",
    );
  let isClosed = false;

  /** A row that an earlier version has stored does not say it before the device's next hello. */
  const dismissUnfit = (device: string): void => {
    const row = host.row(device);
    if (row === undefined || row.isRemoved)
      senders
        .get(device)
        ?.fail(
          new TardigradeError(
            "DEVICE_UNKNOWN",
            `There is no device ${device}; \`tardi devices\` lists them.`,
          ),
        );
    else if (row.takesUpdates === false) senders.get(device)?.end(ended("refused", "UPDATE_UNSUPPORTED"));
  };

  const run = async (device: string, plan: Plan, options: UpdateOptions = {}): Promise<UpdateOutcome> => {
    options.signal?.throwIfAborted();
    if (isClosed) throw closing();
    if (plan.sequence >>> 0 !== plan.sequence)
      throw new TardigradeError(
        "ARGUMENT",
        `${plan.sequence} is not a valid release sequence number, which must be 0 to 4294967295.`,
      );
    host.ownership.mustServe(device);
    senders
      .get(device)
      ?.fail(new TardigradeError("UPDATE_BUSY", `This update of ${device} was replaced by a newer one.`));
    const sender = new UpdateSender({
      ...{ ...options, plan, clock: host.clock, firstRequest: host.random.u32() },
      send: (message) => {
        if (host.session(device) !== undefined && !(host.isGone(device) && host.isAsleep(device)))
          host.send(device, message);
      },
    });
    senders.set(device, sender);
    dismissUnfit(device);
    sender.ask();
    host.waitingChanged(device);
    try {
      return await sender.outcome;
    } finally {
      if (senders.get(device) === sender) senders.delete(device);
      host.waitingChanged(device);
    }
  };

  /** Returns the boards that can be reached, and that have not said that their trial is over. */
  const toAsk = (): readonly DeviceRow[] =>
    [...host.projection.rows.values()].filter(
      ({ id, takesUpdates, firmware }) =>
        takesUpdates &&
        firmware?.isOnTrial !== false &&
        !senders.has(id) &&
        host.session(id) &&
        !host.isGone(id) &&
        !host.isAsleep(id),
    );
  return {
    name: "updates",
    answers: {
      updateDevice: async (device, update, options) =>
        update.manifest.length > LIMITS.UPDATE_CHUNK_BYTES
          ? ended("refused", "UPDATE_MANIFEST")
          : run(device, new InstallPlan(update, options), options),
      revertDevice: (device, sequence, options) => run(device, revertPlan(sequence), options),
    },
    greeted: (device) => senders.get(device)?.ask(),
    keepsAwake: (device) => senders.get(device)?.awaitsAnswer ?? false,
    waitingFor: ({ id }) => (senders.has(id) ? { update: true } : undefined),
    updateStatus: (device, status) => {
      reportRepairs(device, status);
      // Without a session nothing is sent, and the next hello makes the sender ask again.
      senders.get(device)?.hear(status, host.session(device)?.minor ?? PROTOCOL_MINOR);
      // A board of a group holds its restart back while it has the duty.
      const isHeld = senders.has(device) && status.code === ERRORS.UPDATE_HELD.number;
      if (isHeld && membershipIn(host.row(device)?.reported.entries))
        host.send(device, { kind: "appData", bytes: Uint8Array.of(APP_DATA.handOver, 0) });
    },
    applied: (applied) => {
      if (senders.size === 0) return;
      for (const { type, row } of applied) if (type === "hello" || type === "edited") dismissUnfit(row.id);
    },
    // What a board says unasked may be lost.
    dueMs: () => dueWhile(toAsk().length > 0),
    tick: () => {
      for (const { id } of toAsk())
        host.send(id, { kind: "update", request: 1, action: UPDATE_ACTIONS.indexOf("ask"), sequence: 0 });
    },
    handedOver: (device, error) => senders.get(device)?.fail(error),
    close: () => {
      isClosed = true;
      for (const sender of senders.values()) sender.fail(closing());
    },
  };
}
