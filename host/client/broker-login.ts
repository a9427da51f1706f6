/** Logs in at a broker, once: for `tardi doctor` and for every command that asks a gateway. */
import type { IClientOptions, MqttClient } from "mqtt";
import { connectBroker } from "../io/mqtt/connect.ts";
import { type LoginProblem, loginProblem } from "../io/mqtt/connect-errors.ts";
import type { BrokerLogin } from "../io/mqtt/login.ts";
import { sendAtOnce } from "../io/mqtt/no-delay.ts";
import { systemRandom } from "../io/random.ts";

const CONNECT_MS = 5_000;

/**
 * Rejects with the first reason, and also when the broker hangs up without one, where mqtt.js waits for ever.
 */
export function logIn(login: BrokerLogin, options: IClientOptions): Promise<MqttClient> {
  return new Promise((resolve, reject) => {
    const client = connectBroker(login, { connectTimeout: CONNECT_MS, ...options });
    sendAtOnce(client);
    const fail = (error: Error): void => {
      client.end(true);
      reject(error);
    };
    const hangUp = (): void => fail(new Error("connection closed"));
    // Without a listener a second one would be thrown.
    client.on("error", () => {});
    client.once("error", fail);
    client.once("close", hangUp);
    client.once("connect", () => {
      client.off("error", fail);
      client.off("close", hangUp);
      resolve(client);
    });
  });
}

/**
 * Logs in with MQTT 5, in which a broker says when it refuses a message. Falls back to MQTT 3.1.1 where the
 * broker answers, but does not speak that version.
 */
export async function logInPreferringVersion5(
  login: BrokerLogin,
  options: IClientOptions,
): Promise<MqttClient> {
  try {
    return await logIn(login, { ...options, protocolVersion: 5 });
  } catch (error) {
    const isAbsent = /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UNREACH|timeout/i.test(String(error));
    if (isAbsent || loginProblem(error, login).isRefused) throw error;
    return logIn(login, options);
  }
}

/** Logs in and out again. */
export async function tryBroker(login: BrokerLogin): Promise<LoginProblem | undefined> {
  try {
    const clientId = `tardi-doctor-${systemRandom().u32().toString(16)}`;
    const client = await logIn(login, { clientId, reconnectPeriod: 0 });
    await client.endAsync();
    return undefined;
  } catch (error) {
    return loginProblem(error, login);
  }
}
