/**
 * Remembers the generation of the last change that a fleet server has made here, and refuses older ones. The
 * record is the site's, so it outlasts a restart and a failover, and a restore rolls it back with the data.
 */

import { handledElsewhere } from "../../../../protocols/dropped-errors.ts";
import { requestError, TardigradeError } from "../../../../protocols/error.ts";
import { type Generation, isGeneration } from "../../../../protocols/uplink.ts";
import { ON_EVENTS } from "../../../io/every.ts";
import { reportError } from "../../../model/ports.ts";
import { type FleetGenerationService, READ_EVERY_MS } from "../../../model/service/fleet-rules.ts";
import type { Feature } from "../../feature-api/feature.ts";
import { SmallRecords } from "../../feature-api/small-records.ts";

const NAME = "fleet-generation";

export const fleetGeneration: Feature<keyof FleetGenerationService, { readonly forwarder?: object }> = async (
  host,
) => {
  const { transactions: shared, forwarder } = host;
  const record = new SmallRecords(NAME, host, shared);
  let present: Generation | null = null;
  const load = async (reading: Promise<string | undefined>): Promise<void> => {
    try {
      present = JSON.parse((await reading) ?? "null");
    } catch (error) {
      reportError(host.monitor, NAME, error);
    }
  };
  const take = async (given: unknown): Promise<void> => {
    if (!isGeneration(given)) throw requestError("A generation needs an epoch and a whole number.");
    const next = { epoch: given.epoch, number: given.number };
    await record.change((before = "null") => {
      present = JSON.parse(before);
      if (mayFollow(present, given)) return JSON.stringify(next);
      throw new TardigradeError(
        "TIMED_OUT",
        "The request was not carried out, because a later change reached the site first.",
      );
    });
    present = next;
  };
  if (forwarder !== undefined) await load(record.readFolder());
  let dueMs = 0;
  let last: Promise<unknown> = Promise.resolve();
  return {
    name: NAME,
    dueMs: ON_EVENTS,
    tick: () => {
      if (forwarder === undefined || shared === undefined || host.clock.monotonicMs() < dueMs) return;
      dueMs = host.clock.monotonicMs() + READ_EVERY_MS;
      void load(record.read());
    },
    answers: {
      fleetGeneration: () => present,
      // Changes must begin in the order of their generations. The uplink limits how many can wait.
      takeFleetGeneration: (given) => {
        const taken = last.then(() => take(given));
        last = taken.catch(handledElsewhere);
        return taken;
      },
    },
    close: () => record.close(),
  };
};

/** The numbers of two epochs cannot be compared, so a new epoch must name the generation that it follows. */
function mayFollow(present: Generation | null, { epoch, number, after }: Generation): boolean {
  if (present === null) return true;
  if (epoch === present.epoch) return number > present.number;
  return after?.epoch === present.epoch && after.number === present.number;
}
