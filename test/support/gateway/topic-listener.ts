/** A client of a simulated site's broker that hears all topics. */
import { type GatewayWorld, SITE } from "./gateway-world.ts";

/** The function returns the JSON that has come on a topic below `tardi/SITE/`. */
export async function listenTo({ broker }: GatewayWorld): Promise<(path: string) => unknown[]> {
  const all: (readonly [topic: string, payload: Uint8Array])[] = [];
  await broker
    .connect({ clientId: "listener" })
    .subscribe(`tardi/${SITE}/#`, ({ topic, payload }) => void all.push([topic, payload]));
  return (path) =>
    all
      .filter(([topic]) => topic === `tardi/${SITE}/${path}`)
      .map(([, payload]) => JSON.parse(new TextDecoder().decode(payload)));
}
