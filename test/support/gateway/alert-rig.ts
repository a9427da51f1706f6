/** A simulated gateway with receivers that keep what they get, and devices that speak by themselves. */

import type { GatewayOptions } from "../../../host/gateway/assembly/options.ts";
import { every } from "../../../host/io/every.ts";
import type { AlertSettings, Notification, Receiver } from "../../../host/model/alerts/settings.ts";
import { SkewedClock } from "../../../host/simulation/machine/skewed-clock.ts";
import { GatewayWorld, SITE } from "./gateway-world.ts";
import { SparseRoutine } from "./sparse-routine.ts";

export const MINUTE = 60_000;
export const HOUR = 60 * MINUTE;

export function pager(name: string, more: Partial<Receiver> = {}) {
  const got: Notification[] = [];
  const receiver = {
    ...{ name, got, isDown: false, ...more },
    lines: () => got.map(({ status, alert }) => `${status} ${alert.summary}`),
    send: async (notification: Notification) => {
      if (receiver.isDown) throw new Error("It is down.");
      got.push(notification);
    },
  };
  return receiver;
}

/** With `tickMs`, the gateway ticks only that often. */
export async function alertRig(
  settings: Partial<AlertSettings> = {},
  { tickMs, ...more }: Partial<GatewayOptions> & { readonly tickMs?: number } = {},
) {
  const world = new GatewayWorld(1, { isPure: true });
  const phone = pager("phone");
  const alerts = { settings: () => ({ ...settings, receivers: [phone, ...(settings.receivers ?? [])] }) };
  const newClock = () => (tickMs ? new SparseRoutine(world.clock, tickMs) : new SkewedClock(world.clock));
  let clock = newClock();
  await world.open({ alerts, clock, ...more });
  const dead = new Set<string>();
  return {
    ...{ world, phone },
    pass: (ms: number) => world.clock.advance(ms),
    open: () => world.gateway.alerts().filter(({ clearedMs }) => clearedMs === undefined),
    jumpWall: (ms: number) => clock.jumpWall(ms),
    powerCut: async (clockOffMs = 0) => {
      clock.end();
      clock = newClock();
      clock.jumpWall(clockOffMs);
      await world.crash("power", { alerts, clock, ...more });
    },
    device: async (
      id: string,
      { app = "test", everyMs = 10_000, value = (): number => 4 + world.random.unit() } = {},
    ) => {
      const publish = (channel: string, payload: Uint8Array | string) => {
        if (!dead.has(id)) world.devices.get(id)?.client.publish(`tardi/${SITE}/${id}/${channel}`, payload);
      };
      const model = await world.device(id, {
        app,
        metrics: [{ name: "temperature", unit: "Cel" }],
        send: (bytes) => publish("up", bytes),
      });
      model.connect();
      every(everyMs, world.clock, () => dead.has(id) || model.telemetry([value()]));
      return {
        freeze: () => void dead.add(id),
        die: () => {
          publish("availability", "offline");
          dead.add(id);
          model.disconnect();
        },
        revive: () => {
          dead.delete(id);
          model.connect();
        },
      };
    },
  };
}
