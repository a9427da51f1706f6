import type { GatewayWorld } from "../../../support/gateway/gateway-world.ts";

export async function fleet(world: GatewayWorld, count: number) {
  const devices = await Promise.all(Array.from({ length: count }, (_, at) => world.device(`d${at}`)));
  for (const device of devices) device.connect();
  await world.clock.advance(500);
  return devices;
}
