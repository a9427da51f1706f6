/**
 * A broker without a gateway, in a process of its own: the embedded one, or with `aedes` as argument aedes as
 * it comes.
 */
import { createServer } from "node:net";
import { Aedes } from "aedes";
import { openEmbeddedBroker } from "../../host/broker/embedded-broker.ts";

const port = process.argv[2] === "aedes" ? await startAedes() : await startOurs();
process.stdout.write(`${JSON.stringify({ type: "ready", port })}\n`);

async function startAedes(): Promise<number> {
  const aedes = await Aedes.createBroker({ concurrency: 0 });
  const server = createServer({ noDelay: true }, (socket) => aedes.handle(socket));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  return typeof address === "object" && address !== null ? address.port : 0;
}

async function startOurs(): Promise<number> {
  const { port: own } = await openEmbeddedBroker({
    port: 0,
    rules: { publish: () => "route", subscribe: () => undefined, receive: () => true, name: () => "" },
    authenticate: () => ({}),
    meter: { count: ignore, gauge: ignore, duration: ignore },
    logger: { debug: ignore, info: ignore, warn: ignore, error: ignore },
  });
  return own;
}

function ignore(): void {}
