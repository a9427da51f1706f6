/** A broker that lets everybody do everything, on this machine. */
import { type EmbeddedBroker, type EmbeddedBrokerOptions, openEmbeddedBroker } from "./embedded-broker.ts";

/** Port 0 takes a free one. Without a port, clients come through accept() alone. */
export function openPlainBroker(
  port: number | undefined,
  host = "127.0.0.1",
  seams: Pick<EmbeddedBrokerOptions<object>, "clock" | "random" | "limits"> = {},
): Promise<EmbeddedBroker<object>> {
  return openEmbeddedBroker<object>({
    ...seams,
    host,
    port,
    rules: { publish: () => "route", subscribe: () => undefined, receive: () => true, name: () => "" },
    authenticate: () => ({}),
    meter: { count: ignore, gauge: ignore, duration: ignore },
    logger: { debug: ignore, info: ignore, warn: ignore, error: ignore },
  });
}

function ignore(): void {}
