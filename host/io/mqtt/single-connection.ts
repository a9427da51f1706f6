/**
 * MQTT connections that are not made again by themselves, for protocols in which each has a will of its own.
 */
import { ignoring, NETWORK_FAILURES, OUTAGES } from "../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import type { ConnectOnce } from "../seams.ts";
import { connectBroker, DOWN_BYTES_MAX } from "./connect.ts";
import { loginProblem } from "./connect-errors.ts";
import type { BrokerLogin } from "./login.ts";

const OPTIONS = {
  clean: true,
  reconnectPeriod: 0,
  keepalive: 30,
  connectTimeout: 10_000,
  reschedulePings: false,
};
/** For the last words to a broker that may not be reading. */
const END_MS = 1000;

export function connectingOnce(login: BrokerLogin, clientId: string): ConnectOnce {
  return async ({ will, signal, onUnreached }) => {
    signal.throwIfAborted();
    const client = connectBroker(
      login,
      {
        ...OPTIONS,
        clientId,
        will: { topic: will.topic, payload: Buffer.from(will.payload), qos: 1, retain: false },
      },
      DOWN_BYTES_MAX,
    );
    // Each write that has to wait listens for the drain.
    client.stream.setMaxListeners(0);
    const waiting = new Set<(error: Error) => void>();
    let failure: Error | undefined;
    const cutSoon = (): void => void setTimeout(() => client.stream.destroy(), END_MS).unref();
    let isReached = false;
    // An empty write completes after the CONNECT before it has left, whatever kind of stream this is.
    client.stream.write(new Uint8Array(0), (error) => {
      isReached ||= !error;
    });
    const fail = (cause: unknown): void => {
      if (failure === undefined && !isReached) onUnreached?.();
      const { detail, advice } = loginProblem(cause, login);
      failure ??= new TardigradeError("BROKER_UNREACHABLE", `${detail}. ${advice}`, { cause });
      signal.removeEventListener("abort", cutSoon);
      for (const reject of waiting) reject(failure);
      client.end(true);
    };
    // mqtt.js leaves promises open when the connection goes.
    const whileOpen = (work: () => Promise<unknown>): Promise<void> =>
      new Promise((resolve, reject) => {
        if (failure !== undefined) return reject(failure);
        waiting.add(reject);
        work()
          .then(() => resolve(), reject)
          .finally(() => waiting.delete(reject));
      });
    signal.addEventListener("abort", cutSoon);
    client.on("error", fail).once("close", () => fail(new Error("connection closed")));
    await whileOpen(() => new Promise((resolve) => client.once("connect", resolve)));
    return {
      get isOpen() {
        return failure === undefined;
      },
      publish: ({ topic, payload }) => whileOpen(() => client.publishAsync(topic, Buffer.from(payload))),
      subscribe: (wanted, listener) => {
        client.on(
          "message",
          (topic, payload) => topic === wanted && payload.length <= DOWN_BYTES_MAX && listener(payload),
        );
        return whileOpen(() => client.subscribeAsync(wanted, { qos: 1 }));
      },
      end: () => {
        cutSoon();
        return whileOpen(() => client.endAsync()).catch(ignoring(OUTAGES, NETWORK_FAILURES));
      },
    };
  };
}
