/**
 * Gateways that share devices in simulated clusters, with clocks that run apart: they come and go, die, stand
 * still with a device in their hands, and are slow to let go. No device ever has two owners, what is accepted
 * has epochs that rise, and when all is well each device has one.
 */
import { describe, expect, test } from "vitest";
import { DeviceOwnership } from "../../../../host/cluster/ownership/device-ownership.ts";
import type { PolicyClock } from "../../../../host/core/policy/policy.ts";
import {
  runWorld,
  type WorldUser,
  type WorldUserContext,
} from "../../../../host/simulation/workloads/cluster/world.ts";
import { openTestCore } from "../../../support/core.ts";
import { IS_HUNT, seedsByTier } from "../../../support/tier.ts";

const core = openTestCore();
const GATEWAYS = 4;
const DEVICES = Array.from({ length: 24 }, (_, number) => `device-${number}`);
const FOR_MS = 40_000;
const LEASE_MS = 3_000;
const DRIFT = 0.02;
/** Nodes of a world run up to 5 % fast or slow, and leaders change. */
const CLOCK_SHARE = 0.2;
const LOOK_MS = 100;
const EVERY_MS = 25;
const CONVERGED_MS = 20_000;

/**
 * Clock of one life of a gateway: it runs fast or slow, stands still while it is paused, and is silent when
 * it is dead.
 */
class LifeClock implements PolicyClock {
  readonly #context: WorldUserContext;
  readonly #rate: number;
  #pausedUntilMs = 0;
  isDead = false;

  constructor(context: WorldUserContext, rate: number) {
    this.#context = context;
    this.#rate = rate;
  }
  monotonicMs(): number {
    return 1e6 + this.#context.nowMs() * this.#rate;
  }
  alarm(delayMs: number, call: () => void): () => void {
    let isWanted = true;
    void this.#ring(delayMs / this.#rate, () => isWanted && call());
    return () => {
      isWanted = false;
    };
  }
  async #ring(delayMs: number, call: () => void): Promise<void> {
    await this.#context.sleep(delayMs);
    const leftMs = this.#pausedUntilMs - this.#context.nowMs();
    if (leftMs > 0) await this.#context.sleep(leftMs);
    if (!this.isDead) call();
  }
  pause(ms: number): Promise<void> {
    this.#pausedUntilMs = this.#context.nowMs() + ms;
    return this.#context.sleep(ms);
  }
}

class Site {
  readonly living: (DeviceOwnership | undefined)[] = Array.from({ length: GATEWAYS });
  readonly #accepted = new Map<string, { readonly epoch: number; readonly by: number }>();
  /** Gateways that have come to their end, and then those that have looked at all. */
  ended = 0;
  looked = 0;
  seen = 0;
  accepted = 0;
  refused = 0;
  changes = 0;

  /** Throws where anyone else has it, too. */
  check(device: string, by: number): number {
    const own = this.living[by] as DeviceOwnership;
    const epoch = own.epoch(device);
    if (epoch === 0) return 0;
    this.seen += 1;
    for (const [other, ownership] of this.living.entries()) {
      if (other === by || ownership === undefined) continue;
      if (ownership.epoch(device) > 0)
        throw new Error(
          `${device} is owned by gateways ${by} (${epoch}) and ${other} (${ownership.epoch(device)})`,
        );
    }
    return epoch;
  }

  /** The device, which remembers the highest epoch. */
  accept(device: string, effect: { readonly epoch: number; readonly by: number }): void {
    const last = this.#accepted.get(device) ?? { epoch: 0, by: -1 };
    if (effect.epoch < last.epoch) {
      this.refused += 1;
      return;
    }
    if (effect.epoch === last.epoch && effect.by !== last.by)
      throw new Error(`${device}: epoch ${effect.epoch} was given to gateways ${last.by} and ${effect.by}`);
    if (effect.by !== last.by) this.changes += 1;
    this.accepted += 1;
    this.#accepted.set(device, effect);
  }
}

interface Habits {
  readonly restless: boolean;
}

function gateway(number: number, site: Site, { restless }: Habits): WorldUser {
  return async (context) => {
    const { random, sleep } = context;
    const dice = (sides: number): number => random.u32() % sides;
    const rate = 1 + DRIFT * ((number % 3) - 1);
    const open = () => {
      const clock = new LifeClock(context, rate);
      const ownership = new DeviceOwnership(
        { core, clock, random },
        {
          ...{ kv: context.kv, id: `gateway-${number}`, weight: number + 1, leaseMs: LEASE_MS },
          ...{ clockShare: CLOCK_SHARE, lookMs: LOOK_MS },
          devices: () => DEVICES,
          release: async () => {
            if (restless && dice(4) === 0) throw new Error("not now");
            if (restless && dice(3) === 0) await sleep(dice(1_500));
          },
        },
      );
      site.living[number] = ownership;
      return { clock, ownership };
    };
    /** One look at all devices, and what is done for them. */
    const serve = async (clock: LifeClock): Promise<void> => {
      for (const device of DEVICES) {
        const epoch = site.check(device, number);
        if (epoch === 0) continue;
        // Its time is over when it goes on; it has only the epoch then.
        if (restless && dice(1_500) === 0) await clock.pause(2_000 + dice(6_000));
        site.accept(device, { epoch, by: number });
      }
    };
    while (context.isRunning()) {
      const { clock, ownership } = open();
      const endsMs = restless ? context.nowMs() + 1_000 + dice(20_000) : Number.POSITIVE_INFINITY;
      while (context.isRunning() && context.nowMs() < endsMs) {
        await serve(clock);
        await sleep(EVERY_MS);
      }
      if (!context.isRunning()) {
        await converge(context, site, ownership);
        return;
      }
      site.living[number] = undefined;
      if (dice(2) === 0) clock.isDead = true;
      else void ownership.close();
      await sleep(dice(3_000));
    }
    const { ownership } = open();
    await converge(context, site, ownership);
  };
}

/** The cluster is whole, and every gateway lives: each device has one owner, the one that all name. */
async function converge(context: WorldUserContext, site: Site, own: DeviceOwnership): Promise<void> {
  const untilMs = context.nowMs() + CONVERGED_MS;
  const isWhole = (one: DeviceOwnership | undefined): boolean =>
    (one?.state.isSettled ?? false) && one?.state.members.length === GATEWAYS;
  site.ended += 1;
  while (site.ended < GATEWAYS || !site.living.every(isWhole)) {
    if (context.nowMs() > untilMs)
      throw new Error(
        `not settled: ${JSON.stringify(site.living.map((one) => [one?.state.status, one?.state.isSettled, one?.state.members.length]))}`,
      );
    await context.sleep(50);
  }
  for (const device of DEVICES) {
    const owners = site.living.flatMap((one, number) => (one?.owns(device) === true ? [number] : []));
    const named = own.owner(device);
    if (owners.length !== 1 || named !== `gateway-${owners[0]}`)
      throw new Error(`${device} is owned by ${owners.join(", ")}, and ${named} is named`);
  }
  site.looked += 1;
  while (site.looked < GATEWAYS) await context.sleep(50);
  await own.close();
}

async function run(seed: number, faults: "all" | "none", habits: Habits): Promise<Site> {
  const site = new Site();
  const users = Array.from({ length: GATEWAYS }, (_, number) => gateway(number, site, habits));
  const { violation } = await runWorld(core, { seed, forMs: FOR_MS, clients: 0, users, faults });
  expect({ seed, violation }).toEqual({ seed, violation: undefined });
  return site;
}

async function runSeeds(
  seeds: readonly number[],
  faults: "all" | "none",
): Promise<Record<"share" | "changes" | "refused", number>> {
  const all = { share: 0, changes: 0, refused: 0 };
  const count = seeds.length;
  for (const seed of seeds) {
    const { seen, refused, changes } = await run(seed, faults, { restless: true });
    all.share += (seen * EVERY_MS) / (count * DEVICES.length * FOR_MS);
    all.refused += refused;
    all.changes += changes / (count * DEVICES.length);
  }
  return all;
}

describe("gateways that share devices", () => {
  test("with all faults, deaths and pauses, never two at a device", async () => {
    const { share, changes, refused } = await runSeeds(seedsByTier({ short: [3, 4], hunt: 50 }), "all");
    // Devices are served part of the time, change hands, and old hands are refused now and then.
    expect(share).toBeGreaterThan(0.1);
    expect(changes).toBeGreaterThan(1);
    expect(refused).toBeGreaterThan(0);
  });

  test.runIf(IS_HUNT)(
    "with deaths and pauses alone, each device changes hands and is served half of the time",
    async () => {
      const { share, changes } = await runSeeds([1, 2, 3], "none");
      expect(share).toBeGreaterThan(0.3);
      expect(changes).toBeGreaterThan(3);
    },
    300_000,
  );

  test("without faults and restarts, each device is served nearly all of the time", {
    tags: "slow",
  }, async () => {
    const { seen } = await run(1, "none", { restless: false });
    expect((seen * EVERY_MS) / (DEVICES.length * FOR_MS)).toBeGreaterThan(0.9);
  });
});
