/**
 * A gateway's part in a site that several gateways share: its devices are those that the replicated store's
 * roster gives it.
 */

import { statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isTardigradeError } from "../../../protocols/error.ts";
import type { SharedStore } from "../../cluster/client/shared-store.ts";
import { Feed } from "../../cluster/coordination/feed.ts";
import { DeviceOwnership, type DeviceOwnershipOptions } from "../../cluster/ownership/device-ownership.ts";
import {
  readMembership as readRoster,
  membershipRange as rosterRange,
} from "../../cluster/ownership/membership.ts";
import type { Core } from "../../core/core.ts";
import { createBackoff } from "../../core/policy/backoff.ts";
import type { DeviceShare, OpenShare } from "../../gateway/data/storing/ownership-gate.ts";
import { readText } from "../../io/access-store.ts";
import type { Clock, Logger, Meter, Random } from "../../io/seams.ts";
import type { SiteAccess } from "./site-access.ts";

const LEASE_FILE = "lease";
/** For the store's word on who is left, when the gateway closes. */
const LOOK_MS = 1_000;
const WATCH_AGAIN = { baseMs: 100, capMs: 2_000 } as const;

/** Before a site's keys in the store. */
export function prefixOf(site: string): string {
  return `sites/${site}`;
}

/**
 * `leaseSeconds` is the time within which a dead gateway's devices are served again. The lease ends after
 * four fifths of it, which leaves time for the handover and for work, also where gateways die at that very
 * pace. It is renewed so often that it still rides out a store that is silent for 63 % of `leaseSeconds`.
 */
export function leaseOf(leaseSeconds: number): { readonly leaseMs: number; readonly renewals: number } {
  return { leaseMs: Math.max(1_000, leaseSeconds * 800), renewals: 8 };
}

export interface ShareParts {
  /** The gateway's data folder, which nobody else has open. */
  readonly data: string;
  readonly core: Core;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly meter: Meter;
}

export function shareOf(
  site: string,
  { gateway, weight, leaseSeconds, quickLeaseMs, openKv }: SiteAccess,
  { data, core, clock, random, logger, meter }: ShareParts,
): OpenShare {
  return ({ devices, local, release }): DeviceShare => {
    const kv = openKv();
    const ownership = new DeviceOwnership(
      { core, clock, random },
      {
        ...{ kv, id: gateway, weight, prefix: prefixOf(site) },
        ...leaseOf(leaseSeconds),
        ...(quickLeaseMs === undefined ? {} : { quickLeaseMs }),
        ...{ devices, local, release, meter, name: "device-ownership" },
        isWatched: true,
        ...keptLease(data),
      },
    );
    const prefix = `${prefixOf(site)}/`;
    const feed = new Feed({
      kv,
      clock,
      prefix,
      backoff: createBackoff({ core, random }, WATCH_AGAIN),
    });
    feed.listen(prefix, () => ownership.look());
    ownership.on("settled", ({ members, epoch }) =>
      logger.info("device ownership is settled among the gateways", {
        gateways: members.map(({ id }) => id).join(", "),
        epoch,
      }),
    );
    ownership.on("released", ({ devices: gone }) =>
      logger.info("devices moved to other gateways", { devices: gone.length }),
    );
    ownership.on("lost", () =>
      logger.warn(
        "this node has lost its lease; it keeps storing readings, but cannot command devices until it has another",
      ),
    );
    let told = "";
    ownership.on("settled", () => {
      told = "";
    });
    ownership.on("problem", ({ error }) => {
      // It is tried again and again: said once.
      if (error.message === told) return;
      told = error.message;
      const isExpected = isTardigradeError(error) && error.code === "MEMBER_TAKEN";
      if (isExpected) logger.info("this gateway does not own any devices yet", { reason: error.message });
      else
        logger.warn("coordinating device ownership through the replicated store failed", {
          error: error.message,
        });
    });
    return {
      serves: (device) => ownership.owns(device),
      owner: (device) => ownership.owner(device),
      holder: (device) => ownership.holder(device),
      state: () => {
        const { members, isSettled } = ownership.state;
        return { gateway, gateways: members.map(({ id }) => id), isSettled };
      },
      onGained: (listener) => {
        const heard = [ownership.on("gained", listener), ownership.on("settled", listener)];
        return () => {
          for (const one of heard) one[Symbol.dispose]();
        };
      },
      close: async () => {
        feed.close();
        await ownership.close();
        const isLast = await Promise.race([isEmpty(kv, site), patience(clock)]);
        kv.close();
        return { isLast };
      },
    };
  };
}

/**
 * A gateway that was killed takes its devices up again at once, instead of when its lease has ended: whoever
 * has the data folder open is its only run. A copy of the folder has another number, and waits.
 */
function keptLease(data: string): Pick<DeviceOwnershipOptions, "formerLease" | "onLease"> {
  const path = join(data, LEASE_FILE);
  const folder = String(statSync(data, { bigint: true }).ino);
  const [lease, writtenIn] = readText(path)?.split(" ") ?? [];
  return {
    ...(writtenIn === folder ? { formerLease: Number(lease) } : {}),
    onLease: (given) => {
      try {
        writeFileSync(path, `${given} ${folder}`);
      } catch {
        // The next run waits a little longer.
      }
    },
  };
}

/** No gateway of the site lives. */
async function isEmpty(kv: SharedStore, site: string): Promise<boolean> {
  const prefix = prefixOf(site);
  try {
    return readRoster(prefix, await kv.range(rosterRange(prefix))).live.length === 0;
  } catch {
    // Who does not know says nothing.
    return false;
  }
}

function patience(clock: Clock): Promise<false> {
  return new Promise((resolve) => clock.alarm(LOOK_MS, () => resolve(false)));
}
