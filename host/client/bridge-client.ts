/**
 * Asks a gateway over MQTT, on whatever broker it uses: `bridge/request/<verb>`, answered on
 * `bridge/response/<verb>`.
 */
import type { MqttClient, OnMessageCallback } from "mqtt";
import { type Static, Type } from "typebox";
import { Value } from "typebox/value";
import { TardigradeError } from "../../protocols/error.ts";
import { errorFromJSON } from "../../protocols/error-from-json.ts";
import { bridgeTopic } from "../../protocols/topic.ts";
import { REFUSED_VERSIONS, TICKET_MS } from "../../protocols/uplink.ts";
import { type InputOf, type OutputOf, roleForVerb, type Verb } from "../gateway/assembly/operation-table.ts";
import { systemClock } from "../io/clock.ts";
import { loginProblem } from "../io/mqtt/connect-errors.ts";
import type { BrokerLogin } from "../io/mqtt/login.ts";
import { REASON } from "../io/mqtt/reason-codes.ts";
import { parseOutsideJson } from "../io/outside-json.ts";
import { systemRandom } from "../io/random.ts";
import type { Clock, Dispose } from "../io/seams.ts";
import { followBrokers } from "./broker-failover.ts";
import { logInPreferringVersion5 } from "./broker-login.ts";

export interface BridgeOptions extends BrokerLogin {
  readonly site: string;
  /** The site's `forward.topicPrefix`, if the broker is the one at the end of its uplink. */
  readonly topicPrefix?: string;
}

const ANSWER_MS = 5_000;
const REPEAT_AFTER_MS = [0, 250];
export const ANSWER_BYTES_MAX = 4 * 1024 * 1024;
/**
 * A site sends at most half of this in the parts of one response. Each part counts at least PART_CHARS_MIN.
 */
const PARTS_CHARS_MAX = 16 * 1024 * 1024;
const PART_CHARS_MIN = 64;

const Envelope = Type.Object({ transaction: Type.String(), status: Type.String() });
const Part = Type.Object({ index: Type.Integer(), of: Type.Integer(), text: Type.String() });
type Answer = Static<typeof Envelope> & Readonly<Record<string, unknown>>;

interface Pending {
  resolve(data: unknown): void;
  reject(error: Error): void;
  /** How far it is, where the answer takes long. */
  progressed(data: unknown): void;
  /** Sends the request again with the ticket that a site's uplink has issued. Only the first call counts. */
  confirm(ticket: string, generation: unknown): void;
  /** Adds a part of a long response, and returns the whole when it is complete. */
  assemble(part: Static<typeof Part>): string | undefined;
  cancelTimeout: Dispose;
  readonly repeat: (() => void) | undefined;
}

export interface RequestOptions {
  /** Without an answer, and without hearing how far it is. */
  readonly timeoutMs?: number;
  readonly onProgress?: (data: unknown) => void;
  /** Asking twice does no harm, so the request is sent again whenever the site announces a takeover. */
  readonly isRepeatable?: boolean;
}

export class BridgeClient {
  readonly client: MqttClient;
  readonly site: string;
  /** Runs when a site has issued a ticket. It adds fields to the request, or rejects to end it. */
  permit: ((offer: { readonly verb: string; readonly generation: unknown }) => Promise<object>) | undefined;
  readonly #clock: Clock;
  readonly #pending = new Map<string, Pending>();
  readonly #caller: string | undefined;
  readonly #onMessage: OnMessageCallback;
  readonly #prefix: string;
  /** Clients on other machines get the same responses, and may have the same process id. */
  readonly #name = crypto.randomUUID().slice(0, 13);
  #transactions = 0;
  #followsState = false;

  /** The connection must be subscribed to the responses. `caller` is for the site's audit log. */
  constructor(
    client: MqttClient,
    { site, topicPrefix = "" }: Omit<BridgeOptions, "url">,
    caller?: string,
    clock: Clock = systemClock(),
  ) {
    this.#clock = clock;
    // A user name without a password may be a token.
    this.#caller = caller ?? (client.options.password === undefined ? undefined : client.options.username);
    this.#prefix = topicPrefix;
    this.client = client;
    this.site = site;
    this.#onMessage = (topic, payload, { retain }) => {
      if (topic === bridgeTopic(site, "state") && !retain && payload.toString() === "online")
        this.#repeatAfterTakeover();
      if (
        topic.startsWith(topicPrefix + bridgeTopic(site, "response/")) &&
        payload.length <= ANSWER_BYTES_MAX
      )
        this.#answered(payload.toString());
    };
    client.on("message", this.#onMessage);
  }

  /** Rejects with BROKER_UNREACHABLE or PEER_VERSION. `reconnect` keeps the connection alive for long-running commands. */
  static async open(given: BridgeOptions, reconnect = false): Promise<BridgeClient> {
    // mqtt.js sends no password without a user name, and a token is accepted under any name.
    const lacksName = given.password !== undefined && (given.username ?? given.token) === undefined;
    const options = lacksName ? { ...given, username: "token" } : given;
    const name = `tardi-cli-${process.pid}-${systemRandom().u32().toString(16)}`;
    try {
      const client = await logInPreferringVersion5(options, {
        clientId: name,
        reconnectPeriod: reconnect ? 1_000 : 0,
      });
      client.on("error", () => {
        // Requests time out with their own error.
      });
      if (reconnect) followBrokers(client, options.site, () => systemRandom().unit());
      const bridge = new BridgeClient(client, options);
      const version = watchVersion(client, options);
      await client
        .subscribeAsync(bridge.#prefix + bridgeTopic(options.site, "response/#"), { qos: 1 })
        .catch((error) => {
          client.end(true);
          throw isForbidden(error) ? missingRole(client, "Reading the gateway's status", "viewer") : error;
        });
      const found = version();
      if (!REFUSED_VERSIONS.test(found)) return bridge;
      await bridge.close();
      throw new TardigradeError(
        "PEER_VERSION",
        `The gateway of site "${options.site}" runs Tardigrade ${found}, and this \`tardi\` needs 0.7.0 or later. Upgrade the gateway, or use the \`tardi\` that is installed with it.`,
      );
    } catch (cause) {
      if (cause instanceof TardigradeError) throw cause;
      const { detail, advice, isRefused } = loginProblem(cause, options);
      if (isRefused) {
        const message = `${detail}. Give --username, and its password in TARDIGRADE_MQTT_PASSWORD. \`tardi login\` remembers both, and in the gateway's folder \`tardi token local\` replaces them.`;
        throw new TardigradeError("UNAUTHORIZED", message, { cause });
      }
      throw new TardigradeError(
        "BROKER_UNREACHABLE",
        `No MQTT broker answers at ${detail}. ${advice} Start a gateway with \`tardi gateway run\`, or give ` +
          "another broker with --url.",
        { cause },
      );
    }
  }

  /** Rejects with the gateway's own error, or GATEWAY_UNREACHABLE when no gateway answers for this site. */
  request<V extends Verb, Input extends InputOf<V>>(
    verb: V,
    input?: Input,
    options: RequestOptions = {},
  ): Promise<OutputOf<V, Input>> {
    // The gateway's handler for this verb has the same type, because both come from the operation's row.
    return this.#send(verb, input ?? {}, options) as Promise<OutputOf<V, Input>>;
  }

  #send(
    verb: Verb,
    body: object,
    { timeoutMs = ANSWER_MS, onProgress, isRepeatable = false }: RequestOptions,
  ): Promise<unknown> {
    if (isRepeatable && !this.#followsState) {
      this.#followsState = true;
      // Without the subscription the request only waits for its timeout.
      this.client.subscribe(bridgeTopic(this.site, "state"), () => undefined);
    }
    this.#transactions += 1;
    const transaction = `${this.#name}-${this.#transactions}`;
    return new Promise((resolve, reject) => {
      let confirmation: object | undefined;
      const parts = new Map<unknown, unknown>();
      // A confirmed request may begin until its ticket expires, so it has not failed before then.
      const timeOut = (): Dispose =>
        this.#clock.alarm(timeoutMs + (confirmation ? TICKET_MS : 0), () => {
          this.#pending.delete(transaction);
          reject(
            new TardigradeError(
              "GATEWAY_UNREACHABLE",
              `No gateway of site "${this.site}" answered the request "${verb}" within ${timeoutMs / 1000} s. ` +
                (confirmation
                  ? "It may have been carried out, so check before you repeat it."
                  : "Check the site name (--site), and that this user may make the request. Through an upstream broker, the site needs forward.requests."),
            ),
          );
        });
      const topic = this.#prefix + bridgeTopic(this.site, `request/${verb}`);
      const asked = (): string => JSON.stringify({ ...body, transaction, ...confirmation });
      const fail = (error: Error): void => {
        this.#pending.delete(transaction);
        pending.cancelTimeout();
        reject(error);
      };
      const send = (): void =>
        void this.client.publish(topic, asked(), { qos: 1 }, (error) => {
          if (!isForbidden(error)) return;
          const role = roleForVerb(verb);
          fail(missingRole(this.client, `The request "${verb}" in site "${this.site}"`, role));
        });
      const waitAgain = (): void => {
        pending.cancelTimeout();
        pending.cancelTimeout = timeOut();
      };
      let partsChars = 0;
      let hasTicket = false;
      const pending: Pending = {
        resolve,
        reject,
        cancelTimeout: timeOut(),
        repeat: isRepeatable ? send : undefined,
        progressed: (data) => {
          waitAgain();
          onProgress?.(data);
        },
        confirm: (ticket, generation) => {
          if (hasTicket) return;
          hasTicket = true;
          const proceed = (fields: object): void => {
            if (!this.#pending.has(transaction)) return;
            confirmation = { ...fields, ticket, caller: this.#caller };
            waitAgain();
            send();
          };
          if (this.permit === undefined) proceed({});
          else this.permit({ verb, generation }).then(proceed).catch(fail);
        },
        assemble: ({ index, of, text }) => {
          partsChars += Math.max(text.length, PART_CHARS_MIN);
          if (partsChars > PARTS_CHARS_MAX) return undefined;
          waitAgain();
          if (parts.set(index, text).size !== of) return undefined;
          const whole = Array.from({ length: parts.size }, (_, at) => parts.get(at)).join("");
          parts.clear();
          return whole;
        },
      };
      this.#pending.set(transaction, pending);
      send();
    });
  }

  /** One node announces a takeover, and another may begin to serve its new devices a moment later. */
  #repeatAfterTakeover(): void {
    for (const transaction of this.#pending.keys())
      for (const delayMs of REPEAT_AFTER_MS)
        this.#clock.alarm(delayMs, () => this.#pending.get(transaction)?.repeat?.(), { background: true });
  }

  #answered(text: string): void {
    const answer = parse(text);
    const pending = this.#pending.get(answer?.transaction ?? "");
    if (answer === undefined || pending === undefined) return;
    if (answer.status === "progress") return pending.progressed(answer.data);
    if (answer.status === "part")
      return this.#answered((Value.Check(Part, answer) && pending.assemble(answer)) || "");
    if (typeof answer.ticket === "string") return pending.confirm(answer.ticket, answer.generation);
    this.#pending.delete(answer.transaction);
    pending.cancelTimeout();
    if (answer.status === "ok") return pending.resolve(answer.data);
    pending.reject(errorFromJSON(answer.error));
  }

  /** Stops listening, and leaves the connection to its owner. */
  detach(): void {
    this.client.off("message", this.#onMessage);
  }

  async close(): Promise<void> {
    for (const { cancelTimeout } of this.#pending.values()) cancelTimeout();
    this.#pending.clear();
    await this.client.endAsync(true);
  }
}

/**
 * Subscribes to the gateway's retained `bridge/info`, which a broker sends before it answers the next subscription.
 * The result ends that, and returns the version. It is empty where nothing came, as at an upstream broker.
 */
function watchVersion(client: MqttClient, { site, topicPrefix }: BridgeOptions): () => string {
  if (topicPrefix) return () => "";
  const topic = bridgeTopic(site, "info");
  let version = "";
  const take: OnMessageCallback = (from, payload) => {
    if (from === topic) version = /"version":"(\d[\w.-]{0,30})"/.exec(payload.toString())?.[1] ?? "";
  };
  client.on("message", take).subscribe(topic, () => undefined);
  return () => {
    client.off("message", take);
    return version;
  };
}

/** mqtt.js has the broker's reason in `code` for a publish, and in the SUBACK for a subscription. */
function isForbidden(error: unknown): boolean {
  const { code, packet } = Object(error) as { code?: unknown; packet?: { granted?: readonly unknown[] } };
  return (packet?.granted?.[0] ?? code) === REASON.notAuthorized;
}

function missingRole(client: MqttClient, what: string, role: string): TardigradeError {
  const who = client.options.username ?? "this client";
  return new TardigradeError(
    "FORBIDDEN",
    `${what} needs the role ${role}, and the broker refused it for ${who}. Log in with --username as a user who has it. An admin makes one with \`tardi user add\`, or gives the role with \`tardi user role\`. A wrong --site is refused in the same way.`,
  );
}

/** Returns undefined for anything that cannot be a response to one of this client's requests. */
function parse(text: string): Answer | undefined {
  try {
    const value = parseOutsideJson(text);
    return Value.Check(Envelope, value) ? value : undefined;
  } catch {
    return undefined;
  }
}
